/* Runs the items of a UseMany. Each item is an ordinary Use, and takes the whole way of a request
 * from dispatch.c to the usage log. So nothing that checks or counts a use knows about items. They
 * end on any thread, and the thread that ends the last one answers the whole request. */
#include <stdatomic.h>
#include <stdlib.h>

#include "node/request/descriptor.h"
#include "wire/frame.h"
#include "wire/detail.h"

/* The thread that owns an item's request also owns its struct item and its result. */
struct item {
    Quadhsm__Request message; /* first, so that request->message points to the whole struct */
    Quadhsm__UseResult *result;
};

struct many {
    atomic_size_t running; /* items that have not ended */
    size_t count;
    struct item items[];
};

/* The caller must not touch @whole or its items afterwards. */
static void stop_running(struct request *whole)
{
    struct many *many = whole->state;

    if (atomic_fetch_sub(&many->running, 1) == 1) {
        request_answer(whole, QH_OK, NULL);
    }
}

static struct item *item_of(const struct request *request)
{
    return (struct item *)(void *)request->message;
}

/* Move the answer into the result. A request that is freed without one was dropped by a thread that
 * has ended. */
static void report(struct request *request)
{
    Quadhsm__UseResult *result = item_of(request)->result;
    Quadhsm__Response *response = request->response;

    if (response == NULL || !request->answered) {
        result->error = response == NULL ? QH_ENOMEM : QH_ECANCELED;
        result->reason = DETAIL_REASON_NONE;
    } else {
        char *none = result->detail;

        result->error = response->error;
        result->reason = response->reason;
        result->basis = response->basis;
        result->detail = response->detail;
        response->detail = none;
        result->retry_after_ms = response->retry_after_ms;
        if (response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT) {
            result->output = response->output;
            response->result_case = QUADHSM__RESPONSE__RESULT__NOT_SET;
        }
    }
    stop_running(request->whole);
}

/* The whole request has waited for its revision or its barrier, and the item builds on that. */
static void submit(struct request *whole, const Quadhsm__UseItem *given, struct item *item)
{
    struct request *request;

    item->message = *whole->message;
    item->message.op_case = QUADHSM__REQUEST__OP_USE;
    item->message.use = given->use;
    item->message.request_id = given->request_id;
    item->message.work_ms = 0;
    if (given->reference.len > 0) {
        item->message.reference = given->reference;
    }
    request = request_new(whole->caller, &item->message);
    if (request == NULL) {
        item->result->error = QH_ENOMEM;
        item->result->reason = DETAIL_REASON_NONE;
        stop_running(whole);
        return;
    }
    request->deadline_ms = whole->deadline_ms;
    request->basis = whole->basis;
    request->whole = whole;
    request->report = report;
    request_submit(request);
}

static QH_RESULT make_results(struct request *whole, struct many *many)
{
    Quadhsm__UseResults *list =
        request_result_list(whole->response, QUADHSM__RESPONSE__RESULT_USE_RESULTS, many->count);

    if (list == NULL) {
        return QH_ENOMEM;
    }
    while (list->n_results < many->count) {
        Quadhsm__UseResult *result = wire_message_new(&quadhsm__use_result__descriptor);

        if (result == NULL) {
            return QH_ENOMEM;
        }
        many->items[list->n_results].result = result;
        list->results[list->n_results++] = result;
    }
    return QH_OK;
}

static void handle_use_many(struct request *request)
{
    const Quadhsm__UseMany *message = request->message->use_many;
    size_t count = message->n_items;
    struct many *many =
        request_state_new(request, sizeof *many + count * sizeof(struct item), free);

    if (many != NULL) {
        many->count = count;
    }
    if (many == NULL || make_results(request, many) != QH_OK) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    atomic_init(&many->running, count + 1); /* this function counts as one */
    for (size_t i = 0; i < count; i++) {
        submit(request, message->items[i], &many->items[i]);
    }
    stop_running(request);
}

/* The fields of each item are checked when it runs, so that a bad one does not fail the others. */
const struct descriptor descriptor_use_many = {
    .shape = SHAPE(
        SHAPE_COUNT(UseMany, items,
                    BETWEEN(1, USE_ITEMS_MAX, QH_ELIMIT, "a request has 1 to %u uses of keys",
                            USE_ITEMS_MAX)),
        SHAPE_EACH_MESSAGE(UseMany, items,
                           SHAPE(SHAPE_GIVEN(UseItem, use, "each item needs a use of a key")))),
    .handle = handle_use_many,
};
