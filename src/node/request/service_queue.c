/* Decides when a service thread is busy, and runs its queue. The order is that of backlog.c. */
#include "node/request/service_queue.h"

#include "base/clock.h"
#include "base/number.h"
#include "node/request/descriptor.h"
#include "node/request/workers.h"

static _Thread_local struct {
    struct backlog *backlog; /* NULL: this is no service thread */
    bool busy;               /* requests have waited since the last slice, or still do */
    uint64_t round_ns;       /* when the first request of this round was read; 0: none was */
    struct backlog_load reported;
} mine;

static void report(const struct node *node, struct backlog_load load)
{
    if (node->workers != NULL &&
        (load.refusals != mine.reported.refusals || load.overloaded != mine.reported.overloaded)) {
        workers_note_service(node->workers, &mine.reported, &load);
        mine.reported = load;
    }
}

void service_queue_begin(struct backlog *backlog)
{
    mine.backlog = backlog;
}

void service_queue_end(const struct node *node)
{
    struct request *request;

    while ((request = backlog_remove(mine.backlog)) != NULL) {
        request_answer(request, QH_ECANCELED, "the node is stopping: ask another one");
    }
    report(node, (struct backlog_load){.refusals = mine.reported.refusals});
    mine.backlog = NULL;
    mine.busy = false;
}

/* A ping must show that the node lives, and an item runs in the turn of its whole request. Requests
 * that only pass to another thread cost this one nothing. */
static bool may_wait(const struct request *request)
{
    const struct descriptor *descriptor = descriptor_of(request);

    return mine.backlog != NULL && request->whole == NULL &&
           request->origin == REQUEST_FROM_CLIENT &&
           request->message->op_case != QUADHSM__REQUEST__OP_PING &&
           (descriptor->handle != NULL || descriptor->read != NULL);
}

/* Uses cost about the same if they agree in mechanism, kind, and the power of two of their number.
 * The first item stands for all. Its fields are not checked yet. */
static uint32_t cost_class_of(const Quadhsm__Request *message)
{
    const Quadhsm__Use *use = message->op_case == QUADHSM__REQUEST__OP_USE ? message->use : NULL;
    uint32_t magnitude = 0;

    if (message->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        use = message->use_many->items[0]->use;
        for (size_t count = message->use_many->n_items; count > 1; count /= 2u) {
            magnitude++;
        }
    }
    if (use == NULL || use->mechanism == NULL) {
        return magnitude;
    }
    return (uint32_t)use->mechanism->type << 8 ^ (uint32_t)use->kind << 4 ^ magnitude;
}

/* The request's own time stamp saves a reading of the clock. */
bool service_queue_add(struct request *request, void (*run)(struct request *request))
{
    bool admitted;

    if (mine.round_ns == 0) {
        mine.round_ns = request->began_ns;
    }
    if ((!mine.busy && request->began_ns < mine.round_ns + SERVICE_QUEUE_SLICE_NS) ||
        !may_wait(request)) {
        return false;
    }
    mine.busy = true;
    request->run = run;
    request->cost_class = cost_class_of(request->message);
    admitted = backlog_add(mine.backlog, request, clock_monotonic_ms());
    request->cost_class = 0; /* the handler chooses the class for the workers */
    if (!admitted) {
        workers_answer_refused(request);
    }
    return true;
}

/* Returns the time at which the slice has ended. */
static uint64_t run_slice(void)
{
    uint64_t now_us = clock_monotonic_ns() / 1000u;
    uint64_t until_us = now_us + SERVICE_QUEUE_SLICE_NS / 1000u;

    while (backlog_waiting(mine.backlog) > 0 && now_us < until_us) {
        uint64_t began_us = now_us;
        struct backlog_batch batch;

        backlog_take(mine.backlog, now_us / 1000u, &batch);
        workers_answer_dropped(batch.dropped);
        if (batch.run != NULL) {
            request_run(batch.run);
        }
        now_us = clock_monotonic_ns() / 1000u;
        backlog_finish(mine.backlog, &batch, now_us - began_us, now_us / 1000u);
    }
    return now_us / 1000u;
}

bool service_queue_run(const struct node *node)
{
    bool was_busy = mine.busy;

    if (was_busy || mine.reported.overloaded) {
        workers_hold(true);
        report(node, backlog_load(mine.backlog, run_slice()));
        workers_hold(false);
        mine.busy = backlog_waiting(mine.backlog) > 0;
    }
    mine.round_ns = 0;
    return was_busy;
}

bool service_queue_is_empty(void)
{
    return !mine.busy;
}

void service_queue_add_load(struct backlog_load *load)
{
    if (mine.busy) {
        struct backlog_load own = backlog_load(mine.backlog, clock_monotonic_ms());

        load->pending += own.pending;
        load->wait_ms = (uint32_t)number_max(load->wait_ms, own.wait_ms);
    }
}
