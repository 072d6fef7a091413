/* Makes the request of a batch, and reads its answer. */
#include "client/queue/batch.h"

#include "base/clock.h"
#include "base/number.h"
#include "client/api/token.h"
#include "client/api/use_item.h"
#include "client/call/latest.h"
#include "client/core/error.h"
#include "client/core/output.h"
#include "client/policy/portion.h"
#include "wire/frame.h"

#define FAR_NODE_MS 500u      /* more than the round trip to any node */
#define HARDLY_WAITED_PART 8u /* a call has spent at most an eighth of its limit in the queue */

static bool is_doubted(const struct batch *batch)
{
    return batch->calls.first != NULL && batch->calls.first->kind == PENDING_DOUBTED;
}

static bool is_many(const struct batch *batch)
{
    return batch->request.op_case == QUADHSM__REQUEST__OP_USE_MANY;
}

/* ---- no answer ---- */

static bool lacks_confirmation(const struct batch *batch, enum qh_err err)
{
    return is_doubted(batch) && err != QH_EBUSY && err != QH_ENOMEM && err != QH_ETICKET;
}

/* Returns true if a request that has ended with @err has waited for a majority in vain. */
static bool lacks_majority(const struct batch *batch, enum qh_err err)
{
    return lacks_confirmation(batch, err) &&
           clock_monotonic_ms() >= batch->history->answered_ms + LATEST_WAIT_MS;
}

/* The majority may be too far away for a call's limit. A call that has hardly waited in the queue
 * has had the time of a blocking call, and so it ends like one. */
static bool gets_its_refusal(const struct batch *batch, const struct pending *pending,
                             enum qh_err err)
{
    return lacks_majority(batch, err) ||
           (lacks_confirmation(batch, err) &&
            pending->waited_ms <= pending->limit_ms / HARDLY_WAITED_PART);
}

/* This thread's detail is that of @err. */
static void fail(struct batch *batch, struct pending *pending, enum qh_err err)
{
    if (!gets_its_refusal(batch, pending, err)) {
        mailbox_deliver(batch->mailbox, pending->id, result_of_error(err));
    } else if (mailbox_awaits(batch->mailbox, pending->id)) {
        latest_warn("use", pending->refusal.shown.node, (enum qh_err)pending->refusal.shown.error);
        mailbox_deliver(batch->mailbox, pending->id, pending->refusal);
        pending->refusal = (struct result){0};
    }
}

static void fail_all(struct batch *batch, enum qh_err err)
{
    for (struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        fail(batch, each, err);
    }
    pending_free_all(&batch->calls);
}

/* A request for a majority has less time than its calls. If only that time is over while a majority
 * answers, the calls stay for another request. */
static void take_failure(struct batch *batch, enum qh_err err)
{
    const uint64_t now_ms = clock_monotonic_ms();

    if (lacks_majority(batch, err)) {
        /* Calls with a short limit do not show that there is no majority. */
        if (now_ms >= batch->sent_ms + LATEST_WAIT_MS) {
            batch->history->pause_ms = now_ms + LATEST_WAIT_MS;
        }
    } else if (is_doubted(batch) && now_ms >= batch->sent_ms + LATEST_WAIT_MS) {
        return;
    }
    fail_all(batch, err);
}

/* ---- the request ---- */

/* Release the calls that have a result, and list the items of the others. */
static void drop_ended(struct batch *batch)
{
    quadhsm__use_many__init(&batch->many);
    batch->many.items = batch->items;
    for (size_t left = batch->calls.count; left > 0; left--) {
        struct pending *pending = pending_pop(&batch->calls);

        /* The last call stays in any case, because a request must not be empty. */
        if (batch->calls.count == 0 || mailbox_awaits(batch->mailbox, pending->id)) {
            pending_push(&batch->calls, pending);
            batch->items[batch->many.n_items++] = pending->item;
        } else {
            pending_free(pending);
        }
    }
}

/* One call travels as a Use, which every node knows. */
static void fill_request(struct batch *batch)
{
    const struct pending *first = batch->calls.first;
    Quadhsm__Request *request = &batch->request;

    quadhsm__request__init(request);
    for (const struct pending *each = first; each != NULL; each = each->next) {
        request->min_revision = number_max(request->min_revision, each->revision);
    }
    if (batch->calls.count == 1) {
        request->op_case = QUADHSM__REQUEST__OP_USE;
        request->use = first->item->use;
        request->request_id = first->item->request_id;
        request->reference = first->item->reference;
    } else {
        request->op_case = QUADHSM__REQUEST__OP_USE_MANY;
        request->use_many = &batch->many;
    }
    token_lend_ticket(batch->token, request, &batch->ticket);
    if (is_doubted(batch)) {
        request->level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
        request->min_revision = 0;
    }
}

/* The request lasts as long as its most patient call, and fails over in time for the least patient
 * one. Its end is 0 if it would ask for a majority in vain. */
static struct stepwise_limits limits_of(const struct batch *batch)
{
    struct stepwise_limits limits = {0};

    for (const struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        limits.end_ms = number_max(limits.end_ms, each->end_ms);
        if (each->has_deadline &&
            (limits.deadline_ms == 0 || each->limit_ms < limits.deadline_ms)) {
            limits.deadline_ms = each->limit_ms;
        }
    }
    if (is_doubted(batch)) {
        limits.end_ms = batch->sent_ms < batch->history->pause_ms
                            ? 0
                            : latest_repeat_end_ms(token_handle(batch->token), limits.end_ms);
    }
    return limits;
}

static void enter_window(struct batch *batch)
{
    struct window_sample *sample = &batch->sample;

    *sample = (struct window_sample){.count = batch->calls.count,
                                     .limit_ms = QUADHSM_CALL_TIMEOUT_MAX_MS};
    for (const struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        sample->size += each->size;
        sample->limit_ms = (unsigned)number_min(sample->limit_ms, each->limit_ms);
    }
    window_send(&batch->history->window, sample);
}

static void end_request(struct batch *batch)
{
    batch->call = NULL;
    batch->sample.latency_ms = clock_monotonic_ms() - batch->sent_ms;
    window_end(&batch->history->window, &batch->sample);
}

static void cancel_request(struct batch *batch)
{
    if (batch->call != NULL) {
        batch->sample.refused = stepwise_obstacle(batch->call) == QH_EBUSY;
        stepwise_cancel(batch->call);
    }
    token_take_ticket_back(batch->token, &batch->request, &batch->ticket, QH_OK);
    end_request(batch);
}

static void inherit_strikes(struct batch *batch)
{
    for (const struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        if (each->strikes.count > batch->strikes.count) {
            batch->strikes = each->strikes;
        }
    }
}

static void leave_as(struct batch *batch, enum pending_kind kind, struct pending_list *leaving)
{
    while (batch->calls.first != NULL) {
        batch->calls.first->kind = kind;
        batch->calls.first->strikes = batch->strikes;
        pending_push(leaving, pending_pop(&batch->calls));
    }
}

static void begin_request(struct batch *batch)
{
    struct stepwise_limits limits;

    error_clear();
    drop_ended(batch);
    batch->sent_ms = clock_monotonic_ms();
    limits = limits_of(batch);
    if (limits.end_ms == 0) {
        fail_all(batch, QH_ENOQUORUM);
        return;
    }
    inherit_strikes(batch);
    limits.strikes = &batch->strikes;
    fill_request(batch);
    enter_window(batch);
    if (stepwise_begin(token_handle(batch->token), &batch->request, limits, &batch->call) !=
        QH_OK) {
        cancel_request(batch);
        fail_all(batch, QH_ENOMEM);
    }
}

/* ---- the answer ---- */

static void hand_back(struct pending *pending, struct pending_list *leaving)
{
    pending->single = true;
    if (pending->kind != PENDING_DOUBTED) {
        pending->kind = PENDING_SINGLE;
    }
    pending_push(leaving, pending);
}

/* Take a node's final answer to one call. This thread's detail is that of its error. */
static void take_final(struct batch *batch, struct pending *pending,
                       const Quadhsm__UseResult *answer, struct pending_list *leaving)
{
    const enum qh_err err = (enum qh_err)answer->error;
    Quadhsm__Use *use = pending->item->use;

    if (pending->kind != PENDING_DOUBTED && latest_doubts_use(use, err, answer->basis)) {
        pending->kind = PENDING_DOUBTED;
        pending->refusal = result_of_error(err);
        pending_push(leaving, pending);
        return;
    }
    mailbox_deliver(batch->mailbox, pending->id,
                    err == QH_OK ? result_of_output(use, answer->output) : result_of_error(err));
    pending_free(pending);
}

/* portion_judge() has counted the results. */
static void take_items(struct batch *batch, const Quadhsm__UseResults *list,
                       struct pending_list *leaving)
{
    for (size_t i = 0; i < list->n_results; i++) {
        const enum qh_err err = (enum qh_err)list->results[i]->error;
        struct pending *pending = pending_pop(&batch->calls);

        batch->sample.refused |= err == QH_EBUSY;
        if (!mailbox_awaits(batch->mailbox, pending->id)) {
            pending_free(pending);
        } else if (err == QH_EAPPROVAL) {
            hand_back(pending, leaving);
        } else if (portion_is_open(err)) {
            pending_push(&batch->calls, pending);
        } else {
            if (err != QH_OK) {
                use_item_explain(token_handle(batch->token), list->results[i]);
            }
            take_final(batch, pending, list->results[i], leaving);
        }
    }
}

/* Take an answer that holds for all calls: that to a Use, or the refusal of a whole UseMany. */
static void take_whole(struct batch *batch, const struct stepwise_result *result,
                       struct pending_list *leaving)
{
    const bool is_older = result->err == QH_EUNSUPPORTED && is_many(batch);
    Quadhsm__UseResult answer = {.error = (uint32_t)result->err, .basis = result->basis};

    if (result->err == QH_OK && output_of(result->response) != NULL) {
        answer.output = result->response->output;
    }
    while (batch->calls.first != NULL) {
        if (is_older) {
            hand_back(pending_pop(&batch->calls), leaving);
        } else {
            take_final(batch, pending_pop(&batch->calls), &answer, leaving);
        }
    }
}

static void take_result(struct batch *batch, struct pending_list *leaving)
{
    const struct stepwise_result result = stepwise_end(batch->call);

    /* A login that has ended must be gone before the application learns of it. */
    token_take_ticket_back(batch->token, &batch->request, &batch->ticket, result.err);
    batch->sample.answered = result.answered;
    batch->sample.refused = result.err == QH_EBUSY;
    batch->sample.round_trip_ms = result.round_trip_ms;
    if (result.answered || result.err == QH_EBUSY) {
        batch->history->answered_ms = clock_monotonic_ms();
        batch->history->pause_ms = 0;
    }
    if (batch->strikes.split) {
        leave_as(batch, PENDING_STRUCK, leaving);
    } else if (!result.answered) {
        take_failure(batch, result.err);
    } else if (result.err == QH_OK && is_many(batch)) {
        take_items(batch, result.response->use_results, leaving);
    } else {
        take_whole(batch, &result, leaving);
    }
    wire_message_free(result.response != NULL ? &result.response->base : NULL);
    end_request(batch);
}

/* ---- steps ---- */

static bool is_between_attempts(const struct batch *batch)
{
    struct exchange *exchanges[FAILOVER_ATTEMPTS_MAX];

    return stepwise_exchanges(batch->call, exchanges) == 0;
}

bool batch_step(struct batch *batch, uint64_t now_ms, struct pending_list *leaving)
{
    if (batch->call != NULL && now_ms >= stepwise_due_ms(batch->call) &&
        is_between_attempts(batch)) {
        drop_ended(batch);
    }
    while (batch->calls.count > 0) {
        if (batch->call == NULL) {
            begin_request(batch);
        } else if (stepwise_step(batch->call, now_ms)) {
            take_result(batch, leaving);
        } else {
            if (stepwise_finds_no_node(batch->call)) {
                batch->history->outage_ms = now_ms;
            }
            return true;
        }
    }
    return false;
}

bool batch_make_room(struct batch *batch, uint64_t now_ms, struct pending_list *leaving)
{
    const enum qh_err err = stepwise_obstacle(batch->call);

    if ((err != QH_ENOQUORUM && err != QH_ESTALE && err != QH_EUNKNOWN) ||
        (!is_between_attempts(batch) && now_ms < batch->sent_ms + FAR_NODE_MS)) {
        return false;
    }
    cancel_request(batch);
    batch->history->window.failing = false; /* Nodes have answered. */
    leave_as(batch, PENDING_DECLINED, leaving);
    return true;
}

uint64_t batch_sweep(struct batch *batch, uint64_t now_ms)
{
    uint64_t next_ms = UINT64_MAX;
    size_t awaited = 0;

    for (struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        if (!mailbox_awaits(batch->mailbox, each->id)) {
            continue;
        }
        if (now_ms < each->end_ms) {
            next_ms = number_min(next_ms, each->end_ms);
            awaited++;
        } else {
            error_clear();
            error_set_detail("no node has given a result within %u ms", each->limit_ms);
            fail(batch, each, stepwise_explain_delay(batch->call));
        }
    }
    /* A request that waits for its connection is packed already, so a new one replaces it. */
    if (awaited < batch->calls.count && !is_between_attempts(batch) &&
        !stepwise_is_sent(batch->call)) {
        cancel_request(batch);
    }
    return awaited > 0 ? next_ms : 0;
}

void batch_close(struct batch *batch)
{
    if (batch->call != NULL) {
        cancel_request(batch);
    }
    pending_free_all(&batch->calls);
}
