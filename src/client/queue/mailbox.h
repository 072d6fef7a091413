/* All that the application's threads share with the thread of a queue. Calls go in, and results
 * come out. The mailbox makes sure that each call gets exactly one result: the first one counts,
 * whether it is an answer, an expiry or a cancellation.
 *
 * Thread: any. Its lock is held only to move pointers and to signal a wakeup. */
#ifndef QH_CLIENT_QUEUE_MAILBOX_H
#define QH_CLIENT_QUEUE_MAILBOX_H

#include "base/err.h"
#include "client/queue/pending.h"
#include "client/queue/result.h"

struct mailbox;

/* Errors: QH_ENOMEM, QH_ESYSTEM with a detail.
 * Owns: release *ret_mailbox with mailbox_free(), which also releases all that it holds. */
QH_RESULT mailbox_new(size_t capacity, struct mailbox **ret_mailbox);
void mailbox_free(struct mailbox *mailbox);
/* Close the descriptors, and leak the rest. It may be half changed after a fork() or a failed
 * assertion. */
void mailbox_abandon(struct mailbox *mailbox);

/* ---- for the application, as quadhsm_queue.h describes ---- */

int mailbox_results_fd(const struct mailbox *mailbox);
/* Take the room for one call. Then either submit the call, or give the room back.
 * Errors: QH_EBUSY, with a detail. */
QH_RESULT mailbox_reserve(struct mailbox *mailbox);
void mailbox_unreserve(struct mailbox *mailbox);
/* Errors: QH_ENOMEM. Owns: takes @pending in any case. */
QH_RESULT mailbox_submit(struct mailbox *mailbox, struct pending *pending, void *user_data,
                         uint64_t *ret_id);
/* Returns false if the call has a result already. */
bool mailbox_cancel(struct mailbox *mailbox, uint64_t id);
size_t mailbox_collect(struct mailbox *mailbox, struct quadhsm_result **results, size_t room);

/* ---- for the queue's thread ---- */

/* A wakeup that is signalled when there is something to take, or WAKEUP_NONE if the application has
 * closed it. */
int mailbox_calls_fd(const struct mailbox *mailbox);
/* Take the new calls. *ret_canceled says whether any call was canceled since the last time. */
struct pending_list mailbox_take(struct mailbox *mailbox, bool *ret_canceled);
/* Returns true while the call has no result. */
bool mailbox_awaits(const struct mailbox *mailbox, uint64_t id);
/* Give a call its result, unless it has one. Owns: takes @contents. */
void mailbox_deliver(struct mailbox *mailbox, uint64_t id, struct result contents);
/* Wake the application for all delivered results at once. */
void mailbox_announce(struct mailbox *mailbox);

/* ---- for both. These take no lock, so they also work after a failed assertion. ---- */

/* Mark the end of the queue's thread, or ask for it. This wakes both sides. */
void mailbox_shut(struct mailbox *mailbox);
bool mailbox_is_shut(const struct mailbox *mailbox);

#endif
