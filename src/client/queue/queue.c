/* The functions of quadhsm_queue.h. A queue is a mailbox, and a thread that runs the sender. */
#include "client/quadhsm_queue.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/os/fork.h"
#include "base/os/thread.h"
#include "client/api/entry.h"
#include "client/api/token.h"
#include "client/api/use_item.h"
#include "client/cluster/handle.h"
#include "client/cluster/process.h"
#include "client/core/error.h"
#include "client/queue/mailbox.h"
#include "client/queue/sender.h"

#define STACK_SIZE 1048576u /* bytes; the application's log callback also runs on it */

struct quadhsm_queue {
    struct quadhsm_token *token;
    struct mailbox *mailbox;
    struct thread thread;
    long process_id;
    uint8_t id_base[ONCE_ID_SIZE];
    atomic_uint_least64_t submitted;
};

static void *work(void *data)
{
    struct quadhsm_queue *queue = data;

    thread_set_name("quadhsm-queue");
    if (guest_begin_own_thread()) {
        if (setjmp(*shield_point()) == 0) {
            if (entry_token_works(queue->token)) {
                sender_run(queue->token, queue->mailbox);
            }
        }
        guest_end_own_thread();
    }
    mailbox_shut(queue->mailbox);
    return NULL;
}

static QH_RESULT refuse(const char *detail)
{
    error_set_detail("%s", detail);
    return QH_EINVAL;
}

/* ---- opening and closing ---- */

static QH_RESULT check_threads(struct quadhsm *handle)
{
    bool forbidden;

    process_enter();
    handle_lock(handle);
    forbidden = handle->threads_forbidden;
    handle_unlock(handle);
    if (forbidden) {
        error_set_detail("a queue needs a thread; use a handle without quadhsm_forbid_threads()");
        return QH_EUNSUPPORTED;
    }
    return QH_OK;
}

static QH_RESULT start(struct quadhsm_queue *queue, size_t capacity)
{
    enum qh_err err = mailbox_new(capacity, &queue->mailbox);

    if (err != QH_OK) {
        return err;
    }
    queue->process_id = fork_process_id();
    randombytes_buf(queue->id_base, sizeof queue->id_base);
    err = thread_start(work, queue, STACK_SIZE, &queue->thread);
    if (err != QH_OK) {
        error_set_detail("cannot start the thread of a queue; raise the limit of tasks");
        mailbox_free(queue->mailbox);
    }
    return err;
}

static QH_RESULT open_queue(struct quadhsm_token *token, size_t capacity,
                            struct quadhsm_queue **ret_queue)
{
    struct quadhsm_queue *queue;
    enum qh_err err;

    error_clear();
    if (token == NULL || ret_queue == NULL) {
        return refuse("token or ret_queue is NULL");
    }
    if (capacity == 0 || capacity > QUADHSM_QUEUE_CAPACITY_MAX) {
        error_set_detail("a capacity of %zu calls is out of range; give 1 to %u", capacity,
                         QUADHSM_QUEUE_CAPACITY_MAX);
        return QH_EINVAL;
    }
    err = entry_token_works(token) ? check_threads(token_handle(token)) : QH_ESYSTEM;
    if (err != QH_OK) {
        return err;
    }
    queue = calloc(1, sizeof *queue);
    if (queue == NULL) {
        return QH_ENOMEM;
    }
    queue->token = token;
    err = start(queue, capacity);
    if (err != QH_OK) {
        free(queue);
        return err;
    }
    *ret_queue = queue;
    return QH_OK;
}

static void impl_quadhsm_queue_close(struct quadhsm_queue *queue)
{
    const bool has_thread = queue->process_id == fork_process_id();

    if (has_thread) {
        mailbox_shut(queue->mailbox);
        thread_join(&queue->thread);
    }
    if (has_thread && entry_token_works(queue->token)) {
        mailbox_free(queue->mailbox);
    } else {
        mailbox_abandon(queue->mailbox);
    }
    free(queue);
}

int quadhsm_queue_fd(const struct quadhsm_queue *queue)
{
    return queue != NULL ? mailbox_results_fd(queue->mailbox) : -1;
}

/* ---- calls ---- */

static QH_RESULT enter(const struct quadhsm_queue *queue)
{
    error_clear();
    if (queue == NULL) {
        return refuse("queue is NULL");
    }
    if (queue->process_id != fork_process_id()) {
        return refuse("this queue belongs to the parent process; close it, and open a new one");
    }
    return entry_token_works(queue->token) && !mailbox_is_shut(queue->mailbox) ? QH_OK : QH_ESYSTEM;
}

/* The room is reserved first, so that a full queue neither copies data nor takes the thread's
 * ticket of quadhsm_login_context(). */
static QH_RESULT submit(struct quadhsm_queue *queue, const struct quadhsm_call *call,
                        uint64_t *ret_id)
{
    uint8_t request_id[ONCE_ID_SIZE];
    struct pending *pending;
    enum qh_err err = enter(queue);
    uint64_t id;

    if (err != QH_OK) {
        return err;
    }
    err = call != NULL ? mailbox_reserve(queue->mailbox) : refuse("call is NULL");
    if (err != QH_OK) {
        return err;
    }
    use_item_id(queue->id_base, atomic_fetch_add(&queue->submitted, 1), request_id);
    err = pending_new(queue->token, call, request_id, &pending);
    if (err == QH_OK) {
        err =
            mailbox_submit(queue->mailbox, pending, call->user_data, ret_id != NULL ? ret_id : &id);
    }
    if (err != QH_OK) {
        mailbox_unreserve(queue->mailbox);
    }
    return err;
}

static QH_RESULT cancel(struct quadhsm_queue *queue, uint64_t id)
{
    enum qh_err err = enter(queue);

    if (err == QH_OK && !mailbox_cancel(queue->mailbox, id)) {
        error_set_detail("no call with this id waits for its result");
        return QH_ENOTFOUND;
    }
    return err;
}

static QH_RESULT collect(struct quadhsm_queue *queue, struct quadhsm_result **results, size_t room,
                         size_t *ret_count)
{
    enum qh_err err = enter(queue);

    if (err != QH_OK) {
        return err;
    }
    if ((results == NULL && room > 0) || ret_count == NULL) {
        return refuse("results or ret_count is NULL");
    }
    *ret_count = mailbox_collect(queue->mailbox, results, room);
    return QH_OK;
}

/* clang-format off */
ENTRY_DEFINE(int, quadhsm_queue_open, (struct quadhsm_token *a, size_t b, struct quadhsm_queue **c),
             error_public(open_queue(a, b, c)), QUADHSM_ESYSTEM)
ENTRY_DEFINE_VOID(quadhsm_queue_close, struct quadhsm_queue *, a != NULL)
ENTRY_DEFINE(int, quadhsm_submit,
             (struct quadhsm_queue *a, const struct quadhsm_call *b, uint64_t *c),
             error_public(submit(a, b, c)), QUADHSM_ESYSTEM)
ENTRY_DEFINE(int, quadhsm_cancel, (struct quadhsm_queue *a, uint64_t b), error_public(cancel(a, b)),
             QUADHSM_ESYSTEM)
ENTRY_DEFINE(int, quadhsm_collect,
             (struct quadhsm_queue *a, struct quadhsm_result **b, size_t c, size_t *d),
             error_public(collect(a, b, c, d)), QUADHSM_ESYSTEM)
