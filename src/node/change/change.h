/* Changes the store on behalf of a request. The change is computed against this node's store and
 * proposed. If another change was faster, it is computed again. The request is answered once.
 *
 *   BUILDING --> PROPOSED --> done
 *       ^            |  refused by a compare: again, at most CHANGE_ATTEMPTS_MAX times
 *       +------------+
 *
 * The answer (the packed Response, sealed) is stored under r/<id>, so that a retry at any node gets
 * the same answer. All nodes compute this id with a shared key from the request's id, the client,
 * the operation and the partition. A client that learns another client's request id, or reads the
 * ids in the records, therefore cannot get that answer. Thread: control. */
#ifndef QH_NODE_CHANGE_CHANGE_H
#define QH_NODE_CHANGE_CHANGE_H

#include "hsm/object.h"
#include "node/control/job.h"

#define CHANGE_ATTEMPTS_MAX 8u
#define CHANGE_CONTENDED_ATTEMPTS_MAX 64u /* for change_run_contended() */

/* Compute a change. Fill request->response with the answer, and @list with the compares and writes
 * of one transaction. If the transaction records a refusal, such as a wrong PIN, set the response's
 * own error. A returned error becomes the answer of the request, with *ret_detail if that was set
 * to a static text.
 *
 * The function is called inside view_enter(). It is called again with a fresh response if the
 * transaction was refused because another change was faster, or if the node would refuse the
 * change: it first catches up with the cluster. */
typedef enum qh_err (*change_build)(struct request *request, const struct store *store,
                                    struct change_list *list, const char **ret_detail);

/* Hand the request to the control thread, then build, propose and answer it. Thread: any that owns
 * the request.
 *
 * The answer can be QH_EINVAL (the request has no request_id), an error of @build, QH_EREFUSED
 * (control/freeze.h), QH_ECONFLICT (all attempts were refused), QH_ENOQUORUM (there is no majority,
 * and the change was not made), QH_EUNKNOWN (no majority confirmed the change in time, so it may
 * still happen), or QH_EBUSY (the change was not made). */
void change_run(struct request *request, change_build build);
/* The same, with more attempts, for a record that many clients change at the same time. */
void change_run_contended(struct request *request, change_build build);
/* The same for a change that the request can do without. If no majority has confirmed the change by
 * @until_ms, @otherwise gets an empty response and ends the request on the control thread. The
 * change may still happen. */
void change_run_optional(struct request *request, change_build build, uint64_t until_ms,
                         void (*otherwise)(struct request *request));
/* Like change_run(), but a successful change does not answer the request, whether it was made now
 * or by an earlier copy of the request. Instead @then continues on the control thread and ends the
 * request. A refusal is answered as usual. */
void change_run_then(struct request *request, change_build build,
                     void (*then)(struct request *request));
/* Make a change that must precede the requested one, such as subtracting a use of a key from an
 * approval. It happens once for each request id, and only for exactly the same operation with all
 * its data. Afterwards the request can make its own change with the same id. The changes for one
 * @key take turns (turns.h), and are repeated until their deadline. */
void change_run_before(struct request *request, const uint8_t key[OBJECT_ID_SIZE],
                       change_build build, void (*then)(struct request *request));
/* Call this before costly work that ends in change_run(). If the request was done before, it gets
 * its answer now. Without a majority or space, or during a freeze, it is refused. Otherwise @work
 * is called on the control thread, and must hand the work to another thread. The possible errors
 * are those of change_run(). */
void change_precheck(struct request *request, void (*work)(struct request *request));
/* Call this before the functions above for a request of the control socket, because its client
 * sends no request id. It sets an id and a deadline that is long enough to hash a password on a
 * slow machine. Errors: QH_ENOMEM. */
QH_RESULT change_begin_local(struct request *request);

/* A change_build returns the result of these functions if the handler's earlier work rests on
 * records that have changed since. Nothing is proposed then. change_redo() calls @redo on the
 * control thread, and change_restart() runs the request again from its authorization. After the
 * deadline, the answer is QH_ECONFLICT. */
QH_RESULT change_redo(struct request *request, void (*redo)(struct request *request));
QH_RESULT change_restart(struct request *request);

/* Continues the changes that wait for an earlier copy of their request, for their turn, or for this
 * node to catch up. When the node stops, it answers them. */
extern const struct job_type change_job;

#endif
