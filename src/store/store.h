/* The record store: an ordered map from record keys to opaque sealed values, which only
 * transactions change. It knows nothing about HSM keys, roles or Raft. It is pure: no I/O, no
 * clock, no randomness, no threads. Therefore equal histories of transactions give equal stores,
 * and equal stores encode to equal bytes.
 *
 * Thread: a store belongs to one thread. Another thread may read, encode and release a view
 * (store_freeze) while the owner applies transactions, but only the owner creates views. */
#ifndef QH_STORE_STORE_H
#define QH_STORE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

struct store;
struct store_view;
struct record; /* store/record.h */

/* The outcome of a transaction. A refused transaction is an answer, not an error. */
enum store_status {
    STORE_APPLIED,        /* all writes were done; @revision is the new revision */
    STORE_COMPARE_FAILED, /* compare number @compare_index does not hold */
    STORE_TOO_LATE,       /* the revision is past the transaction's valid_until */
    STORE_MALFORMED       /* it does not decode, so nothing was done */
};

struct store_answer {
    enum store_status status;
    unsigned compare_index; /* STORE_COMPARE_FAILED only, else 0 */
    uint64_t revision;      /* the store's revision after the transaction */
};

/* A record, valid until the next store_apply() or store_free(), or, from a
 * view, until the view is released. */
struct store_record {
    struct bytes key;
    struct bytes value;
    uint64_t create_revision;    /* of the put that created it, after it was last absent */
    uint64_t mod_revision;       /* of the last put */
    uint64_t expires_at;         /* revision at which it expires; 0: never */
    const struct record *origin; /* for store_record_hold(); NULL if it is not from a store */
};

/* The record whose origin is @origin. It is valid as long as @origin. Thread: any. */
struct store_record store_record_from(const struct record *origin);

/* Take a reference to a record from the store, which saves a copy. The store may replace or delete
 * the record meanwhile.
 * Owns: the caller owns the reference; release it with record_unref(), on any thread.
 * Thread: the store's, or any if the record is from a view. */
struct record *store_record_hold(const struct store_record *record);

/* Errors: QH_ENOMEM. Owns: release with store_free(). */
QH_RESULT store_new(struct store **ret_store);
void store_free(struct store *store); /* NULL is allowed. Its views stay valid. */

/* Apply one encoded transaction (txn.h).
 *
 * It costs O(log n) for each compare and write. A transaction with writes raises the revision by
 * one when it is applied; a refused one and one without writes change nothing. When the revision
 * reaches a record's expires_at, the record is deleted after this transaction's writes, so the next
 * transaction's compares and all readers find it absent. A put in the same transaction keeps it.
 *
 * This function cannot fail. If memory runs out it aborts the process, because a replica that skips
 * a committed transaction would differ from the others. */
struct store_answer store_apply(struct store *store, struct bytes encoded);

uint64_t store_revision(const struct store *store);
uint64_t store_record_count(const struct store *store);
uint64_t store_data_size(const struct store *store); /* keys and values, in bytes */

/* Find a record by its key. If it is absent, this returns false and leaves *ret_record
 * untouched. */
bool store_get(const struct store *store, struct bytes key, struct store_record *ret_record);

/* How many records have keys that begin with @prefix. O(log n). */
uint64_t store_count_prefix(const struct store *store, struct bytes prefix);

/* Visit the records whose keys begin with @prefix, in key order. Start at the first key that is
 * greater than @after (empty: at the first one). @visit returns false to stop, and must not change
 * the store. */
typedef bool (*store_visit)(void *data, const struct store_record *record);
void store_scan(const struct store *store, struct bytes prefix, struct bytes after,
                store_visit visit, void *data);

/* Visit the records that will have expired when the store reaches @revision, unless they are put
 * again. */
void store_each_expiring(const struct store *store, uint64_t revision, store_visit visit,
                         void *data);

/* From now on call @watch for each record that enters the store (@comes is true) or leaves it,
 * because of a write or because it expired. @watch must not use the store. NULL ends the watch. */
typedef void (*store_watch_cb)(void *data, const struct store_record *record, bool comes);
void store_watch(struct store *store, store_watch_cb watch, void *data);

/* Create an immutable view of the store in O(1). The view shares the tree's nodes and the records,
 * which have reference counts. Errors: QH_ENOMEM. Thread: the store's. */
QH_RESULT store_freeze(const struct store *store, struct store_view **ret_view);
void store_view_release(struct store_view *view); /* NULL is allowed. */
uint64_t store_view_revision(const struct store_view *view);
/* Visit the records in key order, until @visit returns false. Start at the first key that is
 * greater than @after (empty: at the first one). Thread: any, one at a time. */
void store_view_scan(const struct store_view *view, struct bytes after, store_visit visit,
                     void *data);
/* How many records have keys that begin with @prefix. O(log n). Thread: any, one at a time. */
uint64_t store_view_count(const struct store_view *view, struct bytes prefix);

/* An encoded snapshot as a list of pieces. Headers are in memory of the snapshot, and keys and
 * values stay where they are in the view, so a snapshot needs no second copy of the data. The first
 * bytes are the magic "QHSNAP1\0". The last piece is a BLAKE2b-256 checksum over everything before
 * it. */
struct store_piece {
    const void *base;
    size_t size; /* bytes; never 0 */
};
struct store_snapshot {
    struct store_piece *pieces;
    unsigned piece_count;
    uint64_t size; /* of all pieces, in bytes */
    void *arena;   /* memory of the pieces that are not in the view */
};

/* Errors: QH_ENOMEM, QH_ELIMIT (above 2 GiB - 64 KiB, which libraft cannot read back).
 * Owns:   release with store_snapshot_close(), before the view.
 * Thread: any, one at a time; it only reads the view. */
QH_RESULT store_snapshot_encode(const struct store_view *view, struct store_snapshot *ret_snapshot);
void store_snapshot_close(struct store_snapshot *snapshot);

/* The size in bytes of a snapshot of a store with these counts. Thread: any. */
uint64_t store_snapshot_size(uint64_t record_count, uint64_t data_size);

/* Check that @encoded is a complete and undamaged snapshot. This reads only the magic, the version
 * and the checksum.
 * Errors: QH_ECORRUPT, QH_EVERSION. Thread: any. */
QH_RESULT store_snapshot_verify(struct bytes encoded);

/* Rebuild a store from a snapshot. This checks the magic, version, checksum, key order, limits and
 * revisions, and that nothing follows the snapshot.
 * Errors: QH_ECORRUPT, QH_EVERSION, QH_ENOMEM.
 * Owns:   *ret_store; nothing in it points into @encoded. */
QH_RESULT store_snapshot_decode(struct bytes encoded, struct store **ret_store);
/* The same without the checksum, for a caller that runs store_snapshot_verify() on another
 * thread.
 */
QH_RESULT store_snapshot_decode_unverified(struct bytes encoded, struct store **ret_store);

/* Rebuild a store record by record, in the order of their keys. Each record keeps its revisions.
 * Errors: QH_ECORRUPT (a store at this revision cannot have the record, or the order is wrong),
 * QH_ENOMEM. After an error the store can only be released.
 * Owns: store_free(). */
QH_RESULT store_load_begin(uint64_t revision, struct store **ret_store);
QH_RESULT store_load_record(struct store *store, const struct store_record *record);

/* The checksum that a snapshot of the current state has. Equal states have equal digests.
 * Errors: those of store_snapshot_encode(). */
#define STORE_DIGEST_SIZE 32u
QH_RESULT store_digest(const struct store *store, uint8_t ret_digest[STORE_DIGEST_SIZE]);

#endif
