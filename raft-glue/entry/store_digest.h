/* Calculates a digest of the whole store. Nodes with the cluster's key authenticate this digest.
 *
 * It is the sum, modulo 2^256, of a keyed BLAKE2b over each record. Therefore a change costs one or
 * two hashes, however large the store is. From time to time the leader writes the expected hash
 * into the record s/state, with a log entry of its own:
 *
 *   u64 index of that log entry   u64 revision that it makes
 *   32 bytes keyed BLAKE2b over both numbers and the hash of all other records at that revision
 *
 * Each node that applies the entry compares the hash with its own store. This detects replicas that
 * differ. A snapshot that was taken exactly there also proves itself, and a node with the key
 * accepts no other snapshot from a witness.
 *
 * Thread: the store's, except store_digest_count(). */
#ifndef QH_GLUE_ENTRY_STORE_DIGEST_H
#define QH_GLUE_ENTRY_STORE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/secret.h"
#include "store/store.h"

#define STORE_DIGEST_SUM_WORDS 4u
#define STORE_DIGEST_TRANSACTION_SIZE 98u /* bytes; all digest transactions have this size */

struct store_digest_sum { /* the lowest word first */
    uint64_t words[STORE_DIGEST_SUM_WORDS];
};

struct store_digest {
    const struct secret *key; /* NULL: inactive */
    struct store *store;
    struct store_digest_sum
        sum; /* since store_digest_begin(); after store_digest_complete() of all records */
    bool whole;
    uint64_t number; /* increased by each store_digest_begin() */
};

/* Begin to watch @store. store_digest_count() calculates the sum of the existing records, from a
 * view of this moment. store_digest_complete() then adds it. */
void store_digest_begin(struct store_digest *store_digest, const struct secret *key,
                        struct store *store);
void store_digest_complete(struct store_digest *store_digest, struct store_digest_sum counted);

/* The sum over all records of @view. Thread: any. */
struct store_digest_sum store_digest_count(const struct secret *key, const struct store_view *view);

/* Make the transaction with the digest of the state after it. It must be the only one in the log
 * entry @index, and no other entry may be in progress.
 * Errors: QH_EBUSY (the existing records are not counted yet), QH_ENOMEM.
 * Owns: release *ret_transaction with buffer_free(). */
QH_RESULT store_digest_build(const struct store_digest *store_digest, uint64_t index,
                             struct buffer *ret_transaction);

/* Returns true if the store agrees with the record s/state that the log entry @index has just
 * written. Also true if there is no such record, or if this node cannot check it. */
bool store_digest_agrees(const struct store_digest *store_digest, uint64_t index);

/* Returns true if the log entry @index, which must be the last one in the store, has the digest of
 * the store. This needs no key. */
bool store_digest_is_for(const struct store *store, uint64_t index);

/* Returns true if a node with @key made the digest in this snapshot of the log up to @index. */
bool store_digest_holds(const struct secret *key, uint64_t index, struct bytes snapshot);

#endif
