/* The state that the files propose*.c share. Only they include it.
 *
 *   propose.c           the proposals of this node, from submission to the answer
 *   propose_forward.c   how a follower sends them to the leader
 *   propose_queue.c     which transactions wait at the leader, and which it refuses
 *   propose_append.c    how the leader makes entries of them */
#ifndef QH_GLUE_LOG_PROPOSE_PRIVATE_H
#define QH_GLUE_LOG_PROPOSE_PRIVATE_H

#include <sys/queue.h>

#include "raft-glue/log/admit.h"
#include "raft-glue/log/offer.h"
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
    struct propose_terms terms;
    enum proposal_state state;
    unsigned copies; /* how often it was sent or appended to this node's log */
    bool fence;      /* @transaction is the fence, and @refusal the answer to the original */
    struct store_answer refusal;
    uint64_t sent_ms;
    uint64_t deadline_ms;
    struct queue_item *queued; /* its place in the queue, or NULL */
    /* At a follower: */
    struct admit_flight flight; /* until it leaves the leader's queue */
    uint64_t serial;            /* of its last offer; 0: none */
    uint64_t withdrawn_ms;      /* It waits for the answer to an OFFER_WITHDRAW until then. */
    struct propose_result result;
    propose_cb cb;
    void *data;
};

TAILQ_HEAD(proposal_list, proposal);

/* The leader has a queue for each rank, and empties them in this order. */
enum queue_rank {
    QUEUE_URGENT, /* urgent and small */
    QUEUE_AHEAD,  /* urgent and large, or of another partition than the one that fills the line */
    QUEUE_BULK,
    QUEUE_RANKS
};

/* A request of which the leader has copies, in its queues or in unfinished entries. */
struct queue_request {
    uint8_t id[ONCE_ID_SIZE];
    unsigned copies;
};

/* A transaction at the leader, until its entry is finished. */
struct queue_item {
    TAILQ_ENTRY(queue_item) link;
    struct queue_request *request;
    struct proposal *own; /* NULL: forwarded by @from, with the bytes in @copy */
    uint64_t from, serial;
    uint8_t *copy;
    size_t size;
    enum queue_rank rank;
    uint8_t partition[PARTITION_ID_SIZE];
    uint64_t deadline_ms;
    bool refusable; /* Its sender has no other copy, and understands a refusal. */
    uint64_t entry; /* its number, once it is appended */
};

TAILQ_HEAD(queue_item_list, queue_item);

#define PROPOSE_MOVING_PATIENCE 4u /* times resend_ms, while other transactions are applied */

/* On a full line, older followers send a late transaction again, and older clients ask the other
 * nodes too. These copies would make all transactions late. A leader therefore drops a forwarded
 * copy while the first one waits, or after it was applied. If the first one is refused, the sender
 * of the copy sends it again as after any loss. A small copy, such as a fence, costs less than that
 * delay. */
#define PROPOSE_COPY_SIZE_MIN 2048u

/* A follower gets a receipt when so many of its bytes were appended, and this often while its
 * transactions are held. */
#define PROPOSE_RECEIPT_SIZE (16u << 10)
#define PROPOSE_RECEIPT_MS 250u
#define PROPOSE_HELD_MS 1500u /* for how long a follower believes OFFER_HELD */

/* A peer that forwards transactions to this leader. */
struct propose_peer {
    uint64_t id;    /* 0: free */
    uint64_t entry; /* number of the last entry with its transactions, until it is told; 0: none */
    unsigned waiting; /* its items in the queues */
    bool offers;      /* It understands offer.h. */
    uint64_t serial;  /* of its last offer that was appended in its turn */
    size_t unreceipted_size;
    uint64_t receipt_ms; /* of the last OFFER_HELD */
};

/* The partition that has lately sent most bytes, by Boyer and Moore's majority vote. */
struct propose_share {
    uint8_t partition[PARTITION_ID_SIZE];
    uint64_t lead_size;
};
#define PROPOSE_SHARE_LEAD_SIZE_MAX (256u << 10)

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
    bool closing;
    bool delivering; /* callbacks are running; their proposals will share an entry */
    struct propose_share share;
    uint64_t congested_until_ms;

    /* As a follower: */
    struct admit uplink;
    bool uplink_blocked;    /* An earlier proposal waits for the window. */
    uint64_t serial;        /* of the last offer */
    uint64_t held_until_ms; /* The leader has reported OFFER_HELD. */

    /* As the leader: */
    struct admit log;
    struct queue_item_list queues[QUEUE_RANKS];
    size_t queue_sizes[QUEUE_RANKS]; /* bytes */
    struct queue_item_list appended;
    void *requests; /* tsearch tree of struct queue_request */
    struct propose_peer peers[NODES_MAX];
    /* A ring with the unfinished entries of this leadership. */
    struct admit_flight flights[PROPOSE_ENTRIES_MAX];
    unsigned flight_first, flight_count;
    unsigned entries_inflight; /* appended, neither applied nor failed yet */
    uint64_t entries_done;     /* total; entries are numbered from 1 and finish in order */
    unsigned digest_entries;   /* since the last store digest */
    size_t digest_bytes;
    bool digest_due;
    unsigned pads_due;       /* entries without transactions, before the digest */
    uint64_t digest_wait_ms; /* since when entries in progress delay it; 0: they do not */
    bool writing;            /* the last entry is not on the local disk yet */
    bool flushing;
};

/* ---- propose.c ---- */

/* Look for r/<id>; false if it is absent. */
bool propose_find_answer(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE],
                         struct store_record *ret_record);
/* Returns NULL unless it is pending. */
struct proposal *propose_find(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE]);
/* Fail @proposal with QH_EBUSY. No copy of it may exist anywhere. */
void propose_refuse(struct propose *propose, struct proposal *proposal, uint32_t retry_after_ms);
void propose_count_share(struct propose *propose, const uint8_t partition[PARTITION_ID_SIZE],
                         size_t size);
/* Returns true if @line is congested, and another partition than @partition fills it. */
bool propose_is_bystander(const struct propose *propose, const struct admit *line,
                          const uint8_t partition[PARTITION_ID_SIZE]);
/* Send a message without a transaction. Best effort. */
void propose_send(struct propose *propose, uint64_t peer, const struct offer *offer);

static inline bool propose_goes_first(bool urgent, size_t size)
{
    return urgent && size <= PROPOSE_URGENT_SIZE_MAX;
}

static inline bool propose_is_unwanted(const struct proposal *proposal)
{
    return proposal->terms.gone != NULL && atomic_load(proposal->terms.gone);
}

/* ---- propose_forward.c ---- */

/* Send @proposal to the leader. It stays as it is if the window or the connection has no room. */
void propose_forward_send(struct propose *propose, struct proposal *proposal);
/* Handle an OFFER_BUSY or OFFER_RECEIPT of the leader. */
void propose_forward_answered(struct propose *propose, const struct offer *offer);
/* Withdraw the proposals that would be too late, or whose callers are gone. */
void propose_forward_tick(struct propose *propose);
/* The leader or the connection is new. */
void propose_forward_reset(struct propose *propose);

/* ---- propose_queue.c ---- */

/* If the queue is full or there is no memory, @proposal stays as it is. It may also be refused. */
void propose_queue_push_own(struct propose *propose, struct proposal *proposal);
void propose_queue_forget(struct propose *propose, struct proposal *proposal);
/* An older follower's transaction comes as an offer with the serial 0. */
void propose_queue_offered(struct propose *propose, uint64_t from, const struct offer *offer);
void propose_queue_withdraw(struct propose *propose, uint64_t from, const struct offer *offer);

/* The waiting item after @item, or the first one for NULL. Returns NULL at the end. */
struct queue_item *propose_queue_next(const struct propose *propose, const struct queue_item *item);
struct bytes propose_queue_bytes(const struct queue_item *item);
/* The first @count items are in the entry that was just appended. */
void propose_queue_take(struct propose *propose, unsigned count);
/* Forget the items of finished entries. */
void propose_queue_settle(struct propose *propose);
/* Tell the peers whose entries are committed. */
void propose_queue_tell(struct propose *propose);
/* Refuse the items that would be too late, drop those that have expired, and send receipts. */
void propose_queue_tick(struct propose *propose);
/* This node does not lead: reject forwarded transactions, and keep its own proposals pending. */
void propose_queue_clear(struct propose *propose);

/* ---- propose_append.c ---- */

/* Make entries of the waiting transactions, as far as the window allows. While one entry is being
 * written to the local disk, further transactions are collected. Does nothing unless this node is a
 * ready leader. */
void propose_append_flush(struct propose *propose);
/* Forget what was measured under this node's leadership. */
void propose_append_reset(struct propose *propose);

#endif
