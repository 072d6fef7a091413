/* Constants of the format in backup_file.h, which its writer and its reader share. */
#ifndef QH_CRYPTO_RECOVERY_BACKUP_FILE_PRIVATE_H
#define QH_CRYPTO_RECOVERY_BACKUP_FILE_PRIVATE_H

#include <sodium.h>

#include "crypto/recovery/backup_file.h"

#define BACKUP_MAGIC "QHBACKUP"
#define BACKUP_MAGIC_SIZE 8u
#define BACKUP_VERSION 1u
#define BACKUP_ZEROES 2u
#define BACKUP_CLEAR_SIZE 200u /* bytes of the head that are not sealed */
#define BACKUP_KEYS_SIZE (BACKUP_FILE_MASTER_KEY_SIZE + 32u)
#define BACKUP_BOX_SIZE (crypto_box_SEALBYTES + BACKUP_KEYS_SIZE)
#define BACKUP_STREAM_SIZE crypto_secretstream_xchacha20poly1305_HEADERBYTES
#define BACKUP_LAST 0x80000000u
#define BACKUP_RECORD_HEAD_SIZE 30u

#define BACKUP_SIGNATURE_KEY "~signature" /* sorts after the keys of all records */
#define BACKUP_SIGNATURE_KEY_SIZE (sizeof BACKUP_SIGNATURE_KEY - 1)
#define BACKUP_SIGNATURE_VALUE_SIZE (crypto_sign_PUBLICKEYBYTES + crypto_sign_BYTES)
#define BACKUP_SIGNATURE_TEXT_SIZE \
    (BACKUP_RECORD_HEAD_SIZE + BACKUP_SIGNATURE_KEY_SIZE + BACKUP_SIGNATURE_VALUE_SIZE)
/* Where the value is in the stream's message, which begins with one byte for its tag. */
#define BACKUP_SIGNER_AT (1u + BACKUP_RECORD_HEAD_SIZE + BACKUP_SIGNATURE_KEY_SIZE)
#define BACKUP_SIGNATURE_AT (BACKUP_SIGNER_AT + crypto_sign_PUBLICKEYBYTES)

/* The key also signs the audit trail and receipts, whose texts begin otherwise. */
#define BACKUP_PURPOSE "quadhsm backup 1"
#define BACKUP_SIGNED_SIZE (sizeof BACKUP_PURPOSE + BACKUP_FILE_END_SIZE)

/* Write the text that is signed. @hash has the bytes of the file so far, and @rest has the further
 * bytes up to the signature. */
void backup_file_signed_text(const crypto_generichash_state *hash, struct bytes rest,
                             uint8_t ret_text[BACKUP_SIGNED_SIZE]);

#endif
