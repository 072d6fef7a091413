/* Calculates a hash over the whole store. Nodes with the cluster's key vouch for this hash.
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
 * Thread: the store's, except vouch_count(). */
#ifndef QH_GLUE_ENTRY_STORE_DIGEST_H
#define QH_GLUE_ENTRY_STORE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"
#include "store/store.h"

#define VOUCH_SUM_WORDS 4u
#define VOUCH_TRANSACTION_SIZE 98u /* bytes; all transactions that vouch have this size */

struct vouch_sum { /* the lowest word first */
    uint64_t words[VOUCH_SUM_WORDS];
};

struct vouch {
    const struct secret *key; /* NULL: inactive */
    struct store *store;
    struct vouch_sum sum; /* since vouch_begin(); after vouch_complete() of all records */
    bool whole;
    uint64_t number; /* increased by each vouch_begin() */
};

/* Begin to watch @store. vouch_count() calculates the sum of the existing records, from a view of
 * this moment. vouch_complete() then adds it. */
void vouch_begin(struct vouch *vouch, const struct secret *key, struct store *store);
void vouch_complete(struct vouch *vouch, struct vouch_sum counted);

/* The sum over all records of @view. Thread: any. */
struct vouch_sum vouch_count(const struct secret *key, const struct store_view *view);

/* Make the transaction that vouches for the state after it. It must be the only one in the log
 * entry @index, and no other entry may be in progress.
 * Errors: QH_EBUSY (the existing records are not counted yet), QH_ENOMEM.
 * Owns: release ret_transaction->base with free(). */
QH_RESULT vouch_build(const struct vouch *vouch, uint64_t index, struct bytes *ret_transaction);

/* Returns true if the store agrees with the record s/state that the log entry @index has just
 * written. Also true if there is no such record, or if this node cannot check it. */
bool vouch_agrees(const struct vouch *vouch, uint64_t index);

/* Returns true if the log entry @index, which must be the last one in the store, vouches for the
 * store. This needs no key. */
bool vouch_is_for(const struct store *store, uint64_t index);

/* Returns true if a node with @key vouches for this snapshot of the log up to @index. */
bool vouch_holds(const struct secret *key, uint64_t index, struct bytes snapshot);

#endif
