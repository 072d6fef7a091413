/* Constants of the format in backup_file.h, which its writer and its reader share. */
#ifndef QH_CRYPTO_RECOVERY_BACKUP_FILE_PRIVATE_H
#define QH_CRYPTO_RECOVERY_BACKUP_FILE_PRIVATE_H

#include <sodium.h>

#include "crypto/recovery/backup_file.h"

#define BACKUP_MAGIC "QHBACKUP"
#define BACKUP_MAGIC_SIZE 8u
#define BACKUP_VERSION 1u
#define BACKUP_ZEROES 3u
#define BACKUP_CLEAR_SIZE 200u /* bytes of the head that are not sealed */
#define BACKUP_KEYS_SIZE (BACKUP_FILE_MASTER_KEY_SIZE + 32u)
#define BACKUP_BOX_SIZE (crypto_box_SEALBYTES + BACKUP_KEYS_SIZE)
#define BACKUP_STREAM_SIZE crypto_secretstream_xchacha20poly1305_HEADERBYTES
#define BACKUP_LAST 0x80000000u
#define BACKUP_RECORD_HEAD_SIZE 30u

#endif
