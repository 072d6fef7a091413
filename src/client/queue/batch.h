/* Sends calls of one kind in one request, and decides what the answer means for each:
 *
 *   a result, or a confirmed "no"       The call ends.
 *   an error that may pass              The call stays in the batch, which is sent again.
 *   it needs an approval, or the node   The call leaves as PENDING_SINGLE.
 *     does not know UseMany
 *   an unconfirmed "no"                 The call leaves as PENDING_DOUBTED.
 *   none, because the node has ended    The call leaves as PENDING_STRUCK.
 *
 * A batch takes no new calls when it is sent again. An answer without any result counts as a failed
 * attempt (policy/portion.h), so the remaining calls then go to another node.
 *
 * A batch of doubted calls waits for a majority as long as a blocking call does (call/latest.h).
 * Their "no" passes only if no majority answers in time, and never because a call has lacked room.
 *
 * Thread: the queue's. */
#ifndef QH_CLIENT_QUEUE_BATCH_H
#define QH_CLIENT_QUEUE_BATCH_H

#include "client/call/stepwise.h"
#include "client/cluster/tickets.h"
#include "client/policy/window.h"
#include "client/queue/mailbox.h"

/* What the batches of one lane have learnt. */
struct batch_history {
    struct window window;
    uint64_t answered_ms; /* when a request last got a result, or only lacked room */
    uint64_t outage_ms;   /* when a request last found that no node answers */
    uint64_t pause_ms;    /* After a wait in vain, no majority is asked before this time. */
};

/* The caller sets the first five fields, and zeroes the others. */
struct batch {
    struct batch *next;
    struct quadhsm_token *token;
    struct mailbox *mailbox;
    struct batch_history *history;
    struct pending_list calls; /* up to USE_ITEMS_MAX; some may have their results already */

    struct call *call; /* NULL: no request is under way */
    struct window_sample sample;
    uint64_t sent_ms;
    struct strikes strikes;
    struct client_ticket ticket;
    Quadhsm__Request request;
    Quadhsm__UseMany many;
    Quadhsm__UseItem *items[USE_ITEMS_MAX];
};

/* Do what is due, and append the calls that leave to @leaving. Returns true if a request is still
 * under way. Otherwise the batch is empty. */
bool batch_step(struct batch *batch, uint64_t now_ms, struct pending_list *leaving);
/* Cancel the request, and release the calls without giving them results. */
void batch_close(struct batch *batch);

/* If a node has declined the request for lack of a majority or of new records, and no other one is
 * about to serve it, cancel the request. Its calls leave as PENDING_DECLINED. Returns true if the
 * batch is now empty. */
bool batch_make_room(struct batch *batch, uint64_t now_ms, struct pending_list *leaving);

/* End the calls whose time is over, and keep ended calls from being sent. Returns when the next
 * call expires, or 0 if no call waits for the batch. Call batch_step() or batch_close() next. */
uint64_t batch_sweep(struct batch *batch, uint64_t now_ms);

#endif
