/* Sends calls of one kind in one request, and decides what the answer means for each:
 *
 *   a result, or a confirmed "no"       The call ends.
 *   an error that may pass              The call stays in the batch, which is sent again.
 *   it needs an approval, or the node   The call leaves as PENDING_SINGLE.
 *     does not know UseMany
 *   an unconfirmed "no"                 The call leaves as PENDING_DOUBTED.
 *
 * A batch takes no new calls when it is sent again. An answer without any result counts as a failed
 * attempt (policy/portion.h), so the remaining calls then go to another node.
 *
 * Thread: the queue's. */
#ifndef QH_CLIENT_QUEUE_BATCH_H
#define QH_CLIENT_QUEUE_BATCH_H

#include "client/call/stepwise.h"
#include "client/cluster/tickets.h"
#include "client/policy/window.h"
#include "client/queue/mailbox.h"

/* The caller sets the first five fields, and zeroes the others. */
struct batch {
    struct batch *next;
    struct quadhsm_token *token;
    struct mailbox *mailbox;
    struct window *window;
    struct pending_list calls; /* up to USE_ITEMS_MAX; some may have their results already */

    struct call *call; /* NULL: no request is under way */
    struct window_sample sample;
    uint64_t sent_ms;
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

/* End a call that no node has answered, with @err and this thread's detail. A doubted call gets its
 * unconfirmed "no" instead. The caller still owns @pending. */
void batch_fail_call(struct mailbox *mailbox, struct pending *pending, enum qh_err err);
/* The same for all @calls, which this also releases. */
void batch_fail_calls(struct mailbox *mailbox, struct pending_list *calls, enum qh_err err);

#endif
