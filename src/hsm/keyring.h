/* Derives keys from the cluster master key (CMK), and seals and signs records with them.
 *
 *   CMK -- "records"  record key: seals all values except objects
 *       -- "tickets"  ticket key: seals tickets of logins
 *       -- "members"  signs node records, which are not encrypted
 *       -- "wrapping" wraps partition keys
 *       -- "objects"  enters the keys that seal the objects of resealed partitions
 *       -- "once"     makes the ids of idempotent requests
 *       -- "receipts" authenticates proofs of revisions
 *       -- "history"  authenticates log entries and the state of the store
 *       -- "audit"    signs the audit trail and backups
 *
 * A keyring is immutable. Pure. Thread: any, also several at once. */
#ifndef QH_HSM_KEYRING_H
#define QH_HSM_KEYRING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"

struct keyring;

#define KEYRING_CMK_SIZE 32u

/* Errors: QH_EINVAL (size of @cmk), QH_ENOMEM, QH_ESYSTEM. Owns: keyring_free(); @cmk and @cluster
 * are copied. */
QH_RESULT keyring_new(const struct secret *cmk, const uint8_t cluster[16],
                      struct keyring **ret_keyring);
void keyring_free(struct keyring *keyring);                    /* NULL is allowed */
const uint8_t *keyring_cluster(const struct keyring *keyring); /* 16 bytes */
const struct secret *keyring_ticket_key(const struct keyring *keyring);
const struct secret *keyring_once_key(const struct keyring *keyring);    /* for seal_mac() */
const struct secret *keyring_receipt_key(const struct keyring *keyring); /* the same */
const struct secret *keyring_history_key(const struct keyring *keyring); /* for replica_set_key() */
const struct secret *keyring_audit_key(const struct keyring *keyring);   /* for audit_sign() */

/* Seal the value of the record @record_key with the record key. @counter: one more than that of the
 * value that it replaces, 0 for a new record.
 * Errors: QH_ELIMIT (above STORE_VALUE_SIZE_MAX), QH_EINVAL (@plain is empty), QH_ENOMEM.
 * Owns: buffer_free(). */
QH_RESULT keyring_seal(const struct keyring *keyring, struct bytes record_key, uint64_t counter,
                       struct bytes plain, struct buffer *ret_value);
/* Errors: those of seal_open(), QH_ENOMEM, QH_ESYSTEM. *ret_counter may be NULL. */
QH_RESULT keyring_open(const struct keyring *keyring, struct bytes record_key, struct bytes value,
                       struct secret **ret_plain, uint64_t *ret_counter);

/* The same into @room, which a caller that opens many records can reuse.
 * Errors: those of seal_open(). */
QH_RESULT keyring_open_in(const struct keyring *keyring, struct bytes record_key,
                          struct bytes value, struct secret *room, size_t *ret_size);

/* Sign a record that witnesses must read, instead of sealing it. The value is 32 bytes MAC over
 * record key and plaintext, then the plaintext. Opening with @keyring NULL skips the check, for
 * witnesses. Errors: those of keyring_seal() and keyring_open(). */
QH_RESULT keyring_sign(const struct keyring *keyring, struct bytes record_key, struct bytes plain,
                       struct buffer *ret_value);
QH_RESULT keyring_open_signed(const struct keyring *keyring, struct bytes record_key,
                              struct bytes value, struct bytes *ret_plain); /* in @value */

/* Create a partition key, and wrap it for the partition's record; only wrap one; or open one.
 * Errors: QH_ENOMEM, QH_ESYSTEM; for opening also those of seal_open().
 * Owns: secret_free(), buffer_free(). */
QH_RESULT keyring_partition_new(const struct keyring *keyring,
                                const uint8_t partition[PARTITION_ID_SIZE], struct secret **ret_key,
                                struct buffer *ret_wrapped);
QH_RESULT keyring_partition_wrap(const struct keyring *keyring,
                                 const uint8_t partition[PARTITION_ID_SIZE],
                                 const struct secret *key, struct buffer *ret_wrapped);
QH_RESULT keyring_partition_open(const struct keyring *keyring,
                                 const uint8_t partition[PARTITION_ID_SIZE], struct bytes wrapped,
                                 struct secret **ret_key);

/* Make the key that seals a partition's objects. At first it is @partition_key itself. A thief may
 * know that key, and a reseal must keep it for the ids of names. So if the partition was @resealed,
 * the result also depends on the master key. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT keyring_partition_seal_key(const struct keyring *keyring,
                                     const struct secret *partition_key, bool resealed,
                                     struct secret **ret_key);

#endif
