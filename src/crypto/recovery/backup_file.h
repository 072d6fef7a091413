/* Writes and reads backups. A backup has all records of a cluster at one revision, and the keys to
 * use them, sealed to the owner's recovery secret (crypto/recovery/recovery.h). Inside, the records
 * are still sealed with the cluster's keys. Little-endian:
 *
 *   head   8 bytes "QHBACKUP", u32 version (1), u32 format version of the records
 *          16 bytes cluster, u64 time, revision, generation, record count
 *          5 bytes id of the recovery secret, u8 1 if the file is signed, 2 zeroes
 *          64 bytes cluster's name, 64 bytes node's name, both padded with zeroes
 *          112 bytes crypto_box_seal() of the cluster master key and the file's own key
 *          24 bytes header of the crypto_secretstream with that key
 *   parts  u32 size, with the highest bit set in the last part; then a message of the stream
 *          The first message also authenticates the head.
 *   end    32 bytes BLAKE2b of everything before, which finds damage without a secret
 *
 * The first part lists the partitions: u32 count; u8 name length, name, 16 bytes id, u64 count of
 * objects. The other parts hold whole records, in the order of their keys: u16 key size, u32 value
 * size, u64 create_revision, mod_revision, expires_at, key, value.
 *
 * A signed file has one more part. Released readers accept nothing but records, so this part is the
 * record "~signature", which the head's count includes. The writer chooses its value so that the
 * ciphertext is readable: 32 bytes public key, then 64 bytes Ed25519 signature over the BLAKE2b of
 * everything before the signature. This reader does not decrypt the part, and so ignores its 16
 * bytes of MAC, which the signature cannot cover.
 *
 * A file brings the key of its signature along, so a right signature alone proves no origin:
 * see hsm/restored.h. Pure: the caller passes a function that reads the file.
 * Thread: any, one at a time.
 */
#ifndef QH_CRYPTO_RECOVERY_BACKUP_FILE_H
#define QH_CRYPTO_RECOVERY_BACKUP_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"
#include "crypto/recovery/recovery.h"

#define BACKUP_FILE_HEAD_SIZE 336u
#define BACKUP_FILE_PART_SIZE_MAX 131072u /* bytes of plaintext in a part; any record fits */
#define BACKUP_FILE_PART_OVERHEAD 21u     /* bytes that a part has in addition */
#define BACKUP_FILE_END_SIZE 32u
#define BACKUP_FILE_SIGNATURE_SIZE 157u /* the part with the signature */
#define BACKUP_FILE_SIGNER_SIZE 32u
#define BACKUP_FILE_NAME_ROOM 64u
#define BACKUP_FILE_MASTER_KEY_SIZE 32u

struct backup_file_head {
    uint8_t cluster[16];
    char cluster_name[BACKUP_FILE_NAME_ROOM];
    char node[BACKUP_FILE_NAME_ROOM]; /* the node that made the backup */
    uint8_t key_id[RECOVERY_ID_SIZE];
    uint32_t format; /* src/hsm/formats.h */
    uint64_t made_unix_s, revision, generation;
    uint64_t record_count; /* without the record of the signature */
    bool is_signed;        /* the writer sets this itself */
};

struct backup_file_partition {
    uint8_t id[PARTITION_ID_SIZE];
    char name[PARTITION_NAME_LENGTH_MAX + 1];
    uint64_t object_count;
};

struct backup_file_record {
    struct bytes key, value;
    uint64_t create_revision, mod_revision, expires_at;
};

/* ---- writing ---- */

struct backup_writer;

/* Begin a file. @ret_head gets its first bytes. @master_key: of BACKUP_FILE_MASTER_KEY_SIZE bytes.
 * @signer is the 32-byte seed of the key that signs the file, or NULL.
 * Errors: QH_EINVAL (@public is not a key), QH_ENOMEM, QH_ESYSTEM. Owns: backup_writer_free(). */
QH_RESULT backup_writer_new(const struct backup_file_head *head,
                            const uint8_t public[RECOVERY_PUBLIC_SIZE],
                            const struct secret *master_key, const struct secret *signer,
                            uint8_t ret_head[BACKUP_FILE_HEAD_SIZE],
                            struct backup_writer **ret_writer);
void backup_writer_free(struct backup_writer *writer); /* NULL is allowed */

/* Seal the plaintext @text as the next part. @out must have room for text.size +
 * BACKUP_FILE_PART_OVERHEAD bytes, and for BACKUP_FILE_SIGNATURE_SIZE + BACKUP_FILE_END_SIZE more
 * with the last part. Returns the number of bytes written. */
size_t backup_writer_part(struct backup_writer *writer, struct bytes text, bool last, uint8_t *out);

/* Write the plaintext of the first part, or of a record. Without enough room, writer->failed is
 * set. */
void backup_write_partitions(struct bytes_writer *writer,
                             const struct backup_file_partition *partitions, unsigned count);
void backup_write_record(struct bytes_writer *writer, const struct backup_file_record *record);
size_t backup_record_size(const struct backup_file_record *record);

/* ---- reading ---- */

struct backup_reader;

/* Read up to @size bytes; fewer only at the end of the file. Errors: QH_EIO, ... */
typedef enum qh_err (*backup_read)(void *data, uint8_t *base, size_t size, size_t *ret_size);

/* Read the head. Nothing in it is authenticated yet.
 * Errors: QH_EMALFORMED (no backup), QH_EVERSION, QH_ENOMEM, and those of @read.
 * Owns: backup_reader_free(). */
QH_RESULT backup_reader_new(backup_read read, void *data, struct backup_reader **ret_reader);
void backup_reader_free(struct backup_reader *reader); /* NULL is allowed */
const struct backup_file_head *backup_reader_head(const struct backup_reader *reader);

/* Check a file without the secret: read it to its end, and check its checksum and its signature.
 * After this call the functions below cannot be used. Errors: QH_ECORRUPT (truncated or changed;
 * backup_reader_problem() says which), those of @read.
 */
QH_RESULT backup_reader_skim(struct backup_reader *reader);

/* Open the file's keys and its first part. Errors: QH_EPIN (it needs another secret), QH_ECORRUPT,
 * QH_ENOMEM, QH_ESYSTEM, those of @read. */
QH_RESULT backup_reader_unlock(struct backup_reader *reader, const struct secret *recovery);
const struct secret *backup_reader_master_key(const struct backup_reader *reader);
const struct backup_file_partition *backup_reader_partitions(const struct backup_reader *reader,
                                                             unsigned *ret_count);

/* Read the next record, which is valid until the next call. QH_ENOTFOUND means that there are no
 * more records. Only then is it certain that the file is unchanged and complete. Errors: also
 * QH_ECORRUPT, those of the read function. */
QH_RESULT backup_reader_next(struct backup_reader *reader, struct backup_file_record *ret_record);

/* The public key that has signed the file, of BACKUP_FILE_SIGNER_SIZE bytes. NULL if the file is
 * unsigned, or was not read to its end. */
const uint8_t *backup_reader_signer(const struct backup_reader *reader);

/* A hash of the head, which has random bytes and so tells one backup from all others. */
#define BACKUP_FILE_ID_ROOM 17u
void backup_reader_id(const struct backup_reader *reader, char ret_hex[BACKUP_FILE_ID_ROOM]);

/* What is wrong with the file, after QH_ECORRUPT. Owns: static storage. */
const char *backup_reader_problem(const struct backup_reader *reader);
/* The only problem that leaves the backup itself whole. */
#define BACKUP_READER_PADDED "something follows its end"

#endif
