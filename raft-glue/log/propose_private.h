/* The state that propose.c and propose_queue.c share. Only these two files include it. */
#ifndef QH_GLUE_LOG_PROPOSE_PRIVATE_H
#define QH_GLUE_LOG_PROPOSE_PRIVATE_H

#include <sys/queue.h>

#include "raft-glue/log/propose.h"

#define TXN_ID_OFFSET 8u /* of the request id in an encoded transaction (store/txn.h) */

enum proposal_state {
    PROPOSAL_QUEUED, /* not sent yet, or its outcome is unknown */
    PROPOSAL_SENT    /* at the leader, or in this leader's log */
};

/* A proposal of this node. */
struct proposal {
    TAILQ_ENTRY(proposal) link; /* in @pending in the order of submission, then in @done */
    uint8_t id[ONCE_ID_SIZE];
    uint8_t *transaction;
    size_t size;
    enum proposal_state state;
    unsigned copies; /* how often it was sent or appended to this node's log */
    bool fence;      /* @transaction is the fence, and @refusal the answer to the original */
    struct store_answer refusal;
    uint64_t sent_ms;
    uint64_t deadline_ms;
    struct queue_item *queued; /* its place in the queue, or NULL */
    struct propose_result result;
    propose_cb cb;
    void *data;
};

TAILQ_HEAD(proposal_list, proposal);

/* A transaction at the leader that waits for an entry. */
struct queue_item {
    TAILQ_ENTRY(queue_item) link;
    struct proposal *own; /* NULL: forwarded by @from, with the bytes in @copy */
    uint64_t from;
    uint8_t *copy;
    size_t size;
};

TAILQ_HEAD(queue_item_list, queue_item);

#define PROPOSE_MOVING_PATIENCE 4u /* times resend_ms, while other transactions are applied */

/* A peer that waits until an entry of this leader is committed. */
struct propose_waiter {
    uint64_t peer;  /* 0: free */
    uint64_t entry; /* number of the last entry with a transaction of this peer */
};

/* On a full line, followers send a late transaction again, and its client asks the other nodes too.
 * These copies would make all transactions late. A leader therefore drops a forwarded copy while
 * the first one waits, or after it was applied. If the first one is refused, the sender of the copy
 * sends it again as after any loss. A small copy, such as a fence, costs less than that delay. */
#define PROPOSE_COPY_SIZE_MIN 2048u
#define PROPOSE_TAKEN_SLOTS 1024u /* After a collision, a copy is appended. */
#define PROPOSE_TAKEN_QUEUED UINT64_MAX

struct propose_taken {
    uint8_t id[ONCE_ID_SIZE];
    uint64_t entry; /* its number, or PROPOSE_TAKEN_QUEUED; 0: none */
};

struct propose {
    struct propose_ops ops;
    struct propose_role role;
    struct propose_counters counters;
    unsigned resend_ms;
    uint64_t now_ms;              /* the time of the last call */
    uint64_t applied_ms;          /* when a transaction was last applied; 0: never */
    struct proposal_list pending; /* not finished */
    struct proposal_list done;    /* finished; the callback is due */
    void *index;                  /* tsearch tree of pending, by id */
    unsigned pending_count;
    size_t pending_size; /* bytes */
    struct queue_item_list queue;
    size_t queue_size;         /* bytes */
    unsigned entries_inflight; /* appended, neither applied nor failed yet */
    uint64_t entries_done;     /* total; entries are numbered from 1 and finish in order */
    struct propose_waiter waiters[NODES_MAX];
    struct propose_taken taken[PROPOSE_TAKEN_SLOTS];
    unsigned digest_entries; /* since the last store digest */
    size_t digest_bytes;
    bool digest_due;
    unsigned pads_due;       /* entries without transactions, before the digest */
    uint64_t digest_wait_ms; /* since when entries in progress delay it; 0: they do not */
    bool writing;            /* the last entry is not on the local disk yet */
    bool flushing;
    bool closing;
    bool delivering; /* callbacks are running; their proposals will share an entry */
};

/* Look for r/<id>; false if it is absent. */
bool propose_find_answer(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE],
                         struct store_record *ret_record);

/* If the queue is full or there is no memory, @proposal stays as it is. */
void propose_queue_push_own(struct propose *propose, struct proposal *proposal);
void propose_queue_forget(struct propose *propose, struct proposal *proposal);

/* Make entries of the waiting transactions. While one entry is being written to the local disk,
 * further transactions are collected. Does nothing unless this node is a ready leader. */
void propose_queue_flush(struct propose *propose);

/* Tell the peers whose entries are committed. */
void propose_queue_tell(struct propose *propose);

/* This node does not lead: reject forwarded transactions, and keep its own proposals pending. */
void propose_queue_clear(struct propose *propose);

#endif
