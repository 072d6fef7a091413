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

void batch_fail_call(struct mailbox *mailbox, struct pending *pending, enum qh_err err)
{
    if (!mailbox_awaits(mailbox, pending->id)) {
        return;
    }
    if (pending->kind != PENDING_DOUBTED) {
        mailbox_deliver(mailbox, pending->id, result_of_error(err));
        return;
    }
    latest_warn("use", pending->refusal.shown.node, (enum qh_err)pending->refusal.shown.error);
    mailbox_deliver(mailbox, pending->id, pending->refusal);
    pending->refusal = (struct result){0};
}

void batch_fail_calls(struct mailbox *mailbox, struct pending_list *calls, enum qh_err err)
{
    for (struct pending *each = calls->first; each != NULL; each = each->next) {
        batch_fail_call(mailbox, each, err);
    }
    pending_free_all(calls);
}

/* ---- the request ---- */

/* One call travels as a Use, which every node knows. */
static void fill_request(struct batch *batch)
{
    const struct pending *first = batch->calls.first;
    Quadhsm__Request *request = &batch->request;

    quadhsm__request__init(request);
    quadhsm__use_many__init(&batch->many);
    batch->many.items = batch->items;
    for (const struct pending *each = first; each != NULL; each = each->next) {
        batch->items[batch->many.n_items++] = each->item;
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
    if (first->kind == PENDING_DOUBTED) {
        request->level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
        request->min_revision = 0;
    }
}

/* The request lasts as long as its most patient call, and fails over in time for the least patient
 * one. */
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
    return limits;
}

static void end_request(struct batch *batch)
{
    batch->call = NULL;
    batch->sample.latency_ms = clock_monotonic_ms() - batch->sent_ms;
    window_end(batch->window, &batch->sample);
}

static void begin_request(struct batch *batch)
{
    enum qh_err err;

    fill_request(batch);
    batch->sample = (struct window_sample){
        .count = batch->calls.count, .limited = window_send(batch->window, batch->calls.count)};
    batch->sent_ms = clock_monotonic_ms();
    err =
        stepwise_begin(token_handle(batch->token), &batch->request, limits_of(batch), &batch->call);
    if (err != QH_OK) {
        token_take_ticket_back(batch->token, &batch->request, &batch->ticket, err);
        error_clear();
        batch_fail_calls(batch->mailbox, &batch->calls, err);
        end_request(batch);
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

/* This thread's detail is that of @err. If no majority can answer, the call's time is over at once,
 * and the "no" passes. */
static void doubt(struct batch *batch, struct pending *pending, enum qh_err err,
                  struct pending_list *leaving)
{
    pending->kind = PENDING_DOUBTED;
    pending->refusal = result_of_error(err);
    pending->end_ms = latest_repeat_end_ms(token_handle(batch->token), pending->end_ms);
    pending_push(leaving, pending);
}

/* Take a node's final answer to one call. This thread's detail is that of its error. */
static void take_final(struct batch *batch, struct pending *pending,
                       const Quadhsm__UseResult *answer, struct pending_list *leaving)
{
    const enum qh_err err = (enum qh_err)answer->error;
    Quadhsm__Use *use = pending->item->use;

    if (pending->kind != PENDING_DOUBTED && latest_doubts_use(use, err, answer->basis)) {
        doubt(batch, pending, err, leaving);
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
    const bool is_older = result->err == QH_EUNSUPPORTED && batch->calls.count > 1;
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
    batch->sample.round_trip_ms = result.round_trip_ms;
    if (!result.answered) {
        batch_fail_calls(batch->mailbox, &batch->calls, result.err);
    } else if (result.err == QH_OK && batch->calls.count > 1) {
        take_items(batch, result.response->use_results, leaving);
    } else {
        take_whole(batch, &result, leaving);
    }
    wire_message_free(result.response != NULL ? &result.response->base : NULL);
    end_request(batch);
}

/* ---- steps ---- */

bool batch_step(struct batch *batch, uint64_t now_ms, struct pending_list *leaving)
{
    while (batch->calls.count > 0) {
        if (batch->call == NULL) {
            begin_request(batch);
        } else if (stepwise_step(batch->call, now_ms)) {
            take_result(batch, leaving);
        } else {
            return true;
        }
    }
    return false;
}

void batch_close(struct batch *batch)
{
    if (batch->call != NULL) {
        stepwise_cancel(batch->call);
        token_take_ticket_back(batch->token, &batch->request, &batch->ticket, QH_OK);
        end_request(batch);
    }
    pending_free_all(&batch->calls);
}
