/* Copies a call, and gives it a kind and a time limit. */
#include "client/queue/pending.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/explain.h"
#include "client/api/token.h"
#include "client/api/use_item.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/core/reference.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

static QH_RESULT copy_item(const Quadhsm__UseItem *item, struct pending *pending)
{
    ProtobufCMessage *copy = NULL;
    struct buffer frame;
    enum qh_err err = wire_pack(&item->base, &frame);

    if (err != QH_OK) {
        error_set_detail("%s", err != QH_ENOMEM ? explain_take_limit() : "");
        return err;
    }
    err = wire_unpack_whole(item->base.descriptor, wire_frame_body(frame), &copy);
    pending->item = (Quadhsm__UseItem *)copy;
    pending->size = frame.size;
    wire_frame_free(&frame);
    return err;
}

static QH_RESULT copy_call(struct quadhsm_token *token, const struct quadhsm_call *call,
                           const uint8_t request_id[ONCE_ID_SIZE], struct pending *pending)
{
    const struct quadhsm_item given = {.use = call->use, .key = call->key};
    Quadhsm__UseItem item = QUADHSM__USE_ITEM__INIT;
    uint8_t reference[QUADHSM_REFERENCE_SIZE_MAX];
    struct client_ticket context;
    struct use_item message;
    enum qh_err err = use_item_check(&given);

    if (err == QH_OK) {
        err = use_item_fill(&given, &message);
    }
    if (err != QH_OK) {
        return err;
    }
    token_take_context(token, &context);
    message.use.context_ticket = message_bytes(context.ticket, context.ticket_size);
    message.use.size_query = false; /* The result has room for any output. */
    message.use.receipt = call->want_receipt;
    item.use = &message.use;
    item.request_id = message_bytes(request_id, ONCE_ID_SIZE);
    item.reference = message_bytes(reference, reference_clean(call->reference, reference));
    pending->revision = use_item_revision(token, &given);
    err = copy_item(&item, pending);
    sodium_memzero(&context, sizeof context);
    return err;
}

/* The handle's deadline does not apply to work that is slow by its nature. */
static void classify(struct quadhsm *handle, const struct quadhsm_call *call,
                     struct pending *pending)
{
    const enum kind_family family = kind_family(call->use.mechanism->type);
    const bool bulky = family == KIND_SLH_DSA || call->use.data_size > KIND_BULKY_SIZE;
    const unsigned timeout_ms = atomic_load(&handle->timeout_ms);
    const unsigned deadline_ms = bulky ? 0 : atomic_load(&handle->deadline_ms);

    pending->limit_ms = call->timeout_ms;
    if (pending->limit_ms == 0) {
        pending->limit_ms = deadline_ms != 0 && deadline_ms < timeout_ms ? deadline_ms : timeout_ms;
    }
    pending->has_deadline = pending->limit_ms < timeout_ms;
    pending->end_ms = clock_monotonic_ms() + pending->limit_ms;
    if (bulky) {
        pending->kind = PENDING_BULKY;
    } else if (family == KIND_SYMMETRIC) {
        pending->kind = PENDING_SYMMETRIC;
    } else {
        pending->kind = pending->limit_ms < PENDING_URGENT_MS ? PENDING_URGENT : PENDING_PUBLIC_KEY;
    }
}

QH_RESULT pending_new(struct quadhsm_token *token, const struct quadhsm_call *call,
                      const uint8_t request_id[ONCE_ID_SIZE], struct pending **ret_pending)
{
    struct pending *pending;
    enum qh_err err;

    if (call->timeout_ms > QUADHSM_CALL_TIMEOUT_MAX_MS) {
        error_set_detail("a time limit of %u ms is too long; give at most %u ms, or 0 for that of "
                         "the handle",
                         call->timeout_ms, QUADHSM_CALL_TIMEOUT_MAX_MS);
        return QH_EINVAL;
    }
    pending = calloc(1, sizeof *pending);
    if (pending == NULL) {
        return QH_ENOMEM;
    }
    err = copy_call(token, call, request_id, pending);
    if (err != QH_OK) {
        free(pending);
        return err;
    }
    classify(token_handle(token), call, pending);
    *ret_pending = pending;
    return QH_OK;
}

void pending_free(struct pending *pending)
{
    result_close(&pending->refusal);
    wire_message_free(&pending->item->base);
    free(pending);
}

void pending_push(struct pending_list *list, struct pending *pending)
{
    pending->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = pending;
    list->last = pending;
    list->count++;
}

struct pending *pending_pop(struct pending_list *list)
{
    struct pending *pending = list->first;

    if (pending != NULL) {
        list->first = pending->next;
        list->count--;
    }
    return pending;
}

void pending_free_all(struct pending_list *list)
{
    while (list->first != NULL) {
        pending_free(pending_pop(list));
    }
}
