/* Brings a transaction into the replicated log exactly once, from any node. It reports the outcome
 * when this node's own replica has applied the transaction.
 *
 * Pure logic: the time, the network and libraft are behind struct propose_ops, so that the
 * simulator runs the same code.
 *
 *     QUEUED ------> SENT -------> done: applied, duplicate or refused
 *       ^   leader     |  applied here
 *       |   known      |
 *       +--------------+
 *        the leader changed, its connection closed, it refused, or it was
 *        silent for resend_ms: the outcome is unknown, so it is proposed again
 *
 * A node admits transactions by time (admit.h). Those that do not fit into its window wait in a
 * queue, where urgent ones overtake them, and where they can still be refused as busy.
 *
 * Proposing again is safe, because every transaction requires that r/<id> is absent, and stores its
 * answer there. See doc/decisions/ for why a refusal that follows a second copy needs a fence. */
#ifndef QH_GLUE_LOG_PROPOSE_H
#define QH_GLUE_LOG_PROPOSE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/limits.h"
#include "raft-glue/base/condition.h"
#include "store/store.h"

struct propose;

enum propose_outcome {
    PROPOSE_APPLIED,   /* done; @answer has its revision */
    PROPOSE_DUPLICATE, /* The request was already done: read r/<id> in the store. An answer of zero
                          bytes there means that it was refused for good. */
    PROPOSE_REFUSED,   /* Not done, and no copy of it will ever be: a compare failed, or it is too
                          late. @fenced: the id cannot be used again; compute the transaction again
                          under a new id. */
    PROPOSE_FAILED     /* @err is QH_ETIMEOUT (never sent), QH_EUNKNOWN (sent, outcome unknown),
                          QH_ECANCELED (never sent, and the node is stopping or the caller is gone)
                          or QH_EBUSY (it would be too late, and the leader has no copy of it) */
};

struct propose_result {
    enum propose_outcome outcome;
    enum qh_err err;         /* PROPOSE_FAILED only */
    uint32_t retry_after_ms; /* with QH_EBUSY: the time that it would have needed */
    bool fenced;             /* PROPOSE_REFUSED only */
    struct store_answer answer;
};

typedef void (*propose_cb)(void *data, const struct propose_result *result);

#define PROPOSE_URGENT_SIZE_MAX 8192u /* bytes */

/* What the caller says about a transaction. */
struct propose_terms {
    unsigned timeout_ms;
    /* It goes ahead of the others. Up to PROPOSE_URGENT_SIZE_MAX, it also has a window of its own,
     * and is never refused as busy. */
    bool urgent;
    uint8_t partition[PARTITION_ID_SIZE]; /* for which it is made; zeroes: none */
    /* Once this is true, the transaction is not begun any more. Any thread may set it. It must stay
     * valid until the callback. May be NULL. */
    const atomic_bool *gone;
};

struct propose_ops {
    void *data;
    /* Append one entry as leader. On QH_OK libraft owns the entry's memory, and a call of
     * propose_entry_done() follows later.
     * Errors: QH_ENOTLEADER, QH_EBUSY, QH_ENOMEM; it was not appended then. */
    enum qh_err (*append)(void *data, void *entry, size_t size);
    /* Allocate memory for an entry (raft_malloc). Returns NULL on failure. */
    void *(*alloc)(void *data, size_t size);
    void (*release)(void *data, void *entry);
    /* Send a transaction or a message of offer.h to @peer, for its propose_forwarded().
     * Errors: QH_ECONN, QH_EBUSY. */
    enum qh_err (*forward)(void *data, uint64_t peer, struct bytes message);
    /* Tell @peer that this node does not lead, for its propose_rejected(). Best effort. */
    void (*reject)(void *data, uint64_t peer, const uint8_t id[ONCE_ID_SIZE]);
    /* The replica's store, for looking up r/<id>. */
    const struct store *(*store)(void *data);
    /* An entry with a transaction that @peer forwarded is committed. Tell the peer now, so that its
     * replica applies the entry. Called only from propose_deliver() and propose_tick(). */
    void (*tell)(void *data, uint64_t peer);
    /* Results are ready: call propose_deliver() soon, directly from the loop. */
    void (*wake)(void *data);
    /* Returns true if @peer makes transactions. A witness and a locked node do not, because they
     * have no key. NULL: all peers do. */
    bool (*may_propose)(void *data, uint64_t peer);
    /* Make the transaction with the digest of this leader's store. It will be the only one of
     * the next entry. May be NULL.
     * Errors: QH_ENOTFOUND (the cluster does not use this yet). After any other error, the entry
     *   has no transaction and only covers the entries before it.
     * Owns: the caller releases *ret_transaction with buffer_free(). */
    enum qh_err (*store_digest)(void *data, struct buffer *ret_transaction);
    /* Returns true if @peer understands offer.h. NULL: no peer does. */
    bool (*reads_offers)(void *data, uint64_t peer);
};

struct propose_counters {
    /* Own proposals that have come back in the log, and the leader's other answers about them. */
    uint64_t answered;
    uint64_t busy; /* own proposals that have failed with QH_EBUSY */
    uint64_t appended_transactions, duplicates;
};

/* @resend_ms is the silence after which a sent proposal is sent again, 100 to 60,000.
 * Errors: QH_ENOMEM. */
QH_RESULT propose_new(struct propose_ops ops, unsigned resend_ms, struct propose **ret_propose);
void propose_set_resend(struct propose *propose, unsigned resend_ms);
/* Complete all pending proposals, with QH_ECANCELED if they were never sent, otherwise with
 * QH_EUNKNOWN. */
void propose_free(struct propose *propose);

/* Propose a transaction from txn_build_once() whose answer has at least one byte.
 *
 * @cb is called exactly once, and never from inside this call. It is called at the latest in the
 * first propose_tick() after its time-out.
 * Errors: QH_EINVAL (not a transaction that happens once), QH_EEXIST (its id is already pending
 *   here), QH_EBUSY (PROPOSE_PENDING_MAX or PROPOSE_QUEUE_SIZE_MAX is reached), QH_ECANCELED
 *   (called from a callback of propose_free()). After an error @cb is not called.
 * Owns: copies @transaction. */
QH_RESULT propose_submit(struct propose *propose, struct bytes transaction,
                         const struct propose_terms *terms, uint64_t now_ms, propose_cb cb,
                         void *data);

/* Let the pending proposals with the callback @cb fail as at their deadline, if @which returns true
 * for their data. @cb is not called from inside this call. */
void propose_abandon(struct propose *propose, propose_cb cb, bool (*which)(const void *data));

/* The node's role in the cluster. */
struct propose_role {
    bool leading;      /* this node leads; arriving transactions wait until it is ready */
    bool leader_ready; /* its barrier is applied, so entries may be appended */
    uint64_t leader;   /* the other node that leads; 0 if it is unknown or this node leads */
    uint64_t term;
};
void propose_role_changed(struct propose *propose, struct propose_role role, uint64_t now_ms);
void propose_peer_up(struct propose *propose, uint64_t peer, uint64_t now_ms); /* (re)connected */
void propose_forwarded(struct propose *propose, uint64_t from, struct bytes message);
void propose_rejected(struct propose *propose, uint64_t from, const uint8_t id[ONCE_ID_SIZE]);
void propose_written(struct propose *propose);    /* an entry of this node reached the local disk */
void propose_entry_done(struct propose *propose); /* one appended entry was applied or failed */
void propose_applied(struct propose *propose, struct bytes transaction,
                     const struct store_answer *answer);
void propose_restored(struct propose *propose);
/* Append an entry with a store digest, as soon as no other entry is in progress. This also
 * happens automatically when this node begins to lead, and after this many entries or bytes. */
#define PROPOSE_DIGEST_ENTRIES 512u
#define PROPOSE_DIGEST_BYTES (4u << 20)
void propose_digest(struct propose *propose);
/* The same after @count entries without transactions, which do not wait for each other's commit.
 * Such entries are only valid once the log has MACs. */
void propose_pad(struct propose *propose, unsigned count);

/* Call the callbacks of finished proposals, and continue with waiting ones. Callbacks may call
 * propose_submit(). */
void propose_deliver(struct propose *propose);
/* Handle deadlines, and send proposals again. Call this at least every 50 ms. It also does what
 * propose_deliver() does. */
void propose_tick(struct propose *propose, uint64_t now_ms);

/* Fail all pending proposals as if their deadlines had passed. */
void propose_expire(struct propose *propose);

/* A node reports congestion for this long after its end, so that the status does not flicker. */
#define PROPOSE_CONGESTION_END_MS 5000u
struct propose_load {
    /* Changes wait in a queue that moves, here or for this node at the leader. */
    bool changes_held;
    bool congested; /* The node has lately had more changes than the line or the disks carry. */
    uint8_t partition[PARTITION_ID_SIZE]; /* that has sent most of them; zeroes: none */
    bool commits_slowly; /* The node leads, and its entries take seconds but are committed. */
};
struct propose_load propose_load(const struct propose *propose);

unsigned propose_pending(const struct propose *propose);
const struct propose_counters *propose_counters(const struct propose *propose);

#endif
