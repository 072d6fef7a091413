/* Many uses of keys in one call. The items go to the cluster in portions (policy/portion.h):
 *
 *   fill --> send --> items without a result? --> send them again --> next
 *
 * Each answer that a portion gets settles at least one item. Otherwise the request counts as
 * failed, and call.c asks another node. An item keeps its request id in all requests, so it spends
 * an approval only once. A node hands back the items that need one, and they then go one by one.
 *
 * If a node ends while it has a portion, the items go one by one for a while, so that an item which
 * crashes nodes fails alone (policy/failover_repeat.c). If that takes too long, the rest of its
 * portion fails with it. A second such portion ends the call.
 *
 * A portion with only symmetric mechanisms costs the client half as much as the node. So the next
 * such portion is sent ahead, and the node works on one while the client works on the other. */
#include "client/api/use_many.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/api/functions.h"
#include "client/call/latest.h"
#include "client/api/token.h"
#include "client/api/use_item.h"
#include "client/call/call.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/call_options.h"
#include "client/core/message.h"
#include "client/core/output.h"
#include "client/core/reference.h"
#include "client/core/use_receipt.h"
#include "client/policy/portion.h"
#include "wire/frame.h"

/* An item of a portion. */
struct slot {
    Quadhsm__UseItem wire; /* first, so that a list of these is also a list of slots */
    struct use_item message;
    struct quadhsm_item *item;
    uint8_t request_id[ONCE_ID_SIZE];
    uint8_t reference[QUADHSM_REFERENCE_SIZE_MAX];
};

struct list {
    Quadhsm__UseItem *items[USE_ITEMS_MAX];
    size_t count;
};

/* A portion, from its filling until each of its items has a result. */
struct load {
    struct slot *slots;
    struct list open;               /* its items without a result */
    struct quadhsm_item *long_item; /* in place of those: an item that needs several requests */
    uint64_t revision;              /* that its items need */
    bool light;                     /* it may be sent ahead */
    bool singly;                    /* a node has handed back some of its items */
    struct strikes strikes;
    Quadhsm__UseMany message;
    struct token_ahead ahead;
};

struct many {
    struct quadhsm_token *token;
    struct quadhsm_item *items;
    size_t count;
    size_t next; /* the first item that no portion has taken */
    uint8_t id[ONCE_ID_SIZE];
    struct client_ticket context; /* for the first item */
    bool one_by_one;              /* a node does not know UseMany */
    bool no_majority;             /* the call has waited for one in vain, and does not wait again */
    struct strikes suspicion;     /* the first strike of an item that has crashed nodes */

    const struct quadhsm_item *failed; /* the failed item with the lowest index, or NULL */
    char detail[ERROR_DETAIL_ROOM];    /* of that item */
    enum detail_reason reason;         /* of that item */
    unsigned retry_after_ms;           /* of the last item that met overload */
    struct load loads[2];
    struct slot slots[];
};

static struct slot *slot_of(Quadhsm__UseItem *wire)
{
    return (struct slot *)(void *)wire;
}

/* ---- results ---- */

static _Thread_local enum detail_reason *item_reasons;

void use_many_keep_reasons(enum detail_reason *reasons)
{
    item_reasons = reasons;
}

/* Give @item its public error, with this thread's detail and reason. */
static void settle(struct many *many, struct quadhsm_item *item, int error)
{
    item->error = error;
    if (error == QUADHSM_OK) {
        return;
    }
    if (item->detail != NULL) {
        (void)snprintf(item->detail, item->detail_room, "%s", quadhsm_error_detail());
    }
    if (item_reasons != NULL) {
        item_reasons[item - many->items] = error_reason_for(error);
    }
    if (error == QUADHSM_EBUSY) {
        many->retry_after_ms = quadhsm_error_retry_after_ms();
    }
    if (many->failed == NULL || item < many->failed) {
        many->failed = item;
        many->reason = error_reason_for(error);
        (void)snprintf(many->detail, sizeof many->detail, "%s", quadhsm_error_detail());
    }
}

static void settle_all(struct many *many, struct list *list, enum qh_err err)
{
    for (size_t i = 0; i < list->count; i++) {
        settle(many, slot_of(list->items[i])->item, error_public(err));
    }
    list->count = 0;
}

/* Take a node's final answer to one item. This thread's detail is that of @err. */
static void take(struct many *many, struct slot *slot, enum qh_err err,
                 const Quadhsm__Output *output)
{
    if (err == QH_OK && (err = use_item_take(output, slot->item)) != QH_OK) {
        error_set_detail("%s", "");
    }
    settle(many, slot->item, error_public(err));
}

/* ---- requests ---- */

/* The reference of a single call is that of its thread. */
struct borrowed {
    uint8_t text[QUADHSM_REFERENCE_SIZE_MAX];
    size_t size;
};

static void borrow_reference(const struct quadhsm_item *item, struct borrowed *ret_before)
{
    struct bytes before = reference_of_thread();

    memcpy(ret_before->text, before.base, before.size);
    ret_before->size = before.size;
    if (item->reference != NULL && item->reference[0] != '\0') {
        quadhsm_set_reference(item->reference);
    }
}

static void return_reference(const struct borrowed *before)
{
    reference_set((struct bytes){before->text, before->size});
}

/* The later portions get the first of the @strikes, so that a similar request ends no third node.
 */
static void suspect(struct many *many, struct load *load, struct strikes strikes)
{
    strikes.count = 1;
    strikes.split = true;
    many->suspicion = load->strikes = strikes;
}

/* Send the first open item as a Use, which every node knows. */
static QH_RESULT send_one(struct many *many, struct load *load, Quadhsm__Request *request)
{
    struct slot *slot = slot_of(load->open.items[0]);
    Quadhsm__Response *response = NULL;
    struct strikes strikes = load->strikes;
    struct borrowed before;
    enum qh_err err;

    request->op_case = QUADHSM__REQUEST__OP_USE;
    request->use = slot->wire.use;
    request->request_id = slot->wire.request_id;
    borrow_reference(slot->item, &before);
    (void)latest_take_doubt();
    client_call_carry(&strikes);
    err = token_call(many->token, request, &response);
    client_call_carry(NULL);
    return_reference(&before);
    if (err == QH_ECRASHED) {
        suspect(many, load, strikes);
    }
    /* A "no" that is withheld concerns only this item. */
    if (portion_is_open(err) && err != QH_EVERSION && !latest_take_doubt()) {
        return err;
    }
    take(many, slot, err, err == QH_OK ? output_of(response) : NULL);
    wire_message_free(err == QH_OK ? &response->base : NULL);
    load->open.count--;
    memmove(load->open.items, load->open.items + 1, load->open.count * sizeof(Quadhsm__UseItem *));
    return QH_OK;
}

static void ask_for_all(struct load *load, Quadhsm__Request *request)
{
    load->message = (Quadhsm__UseMany)QUADHSM__USE_MANY__INIT;
    load->message.items = load->open.items;
    load->message.n_items = load->open.count;
    request->op_case = QUADHSM__REQUEST__OP_USE_MANY;
    request->use_many = &load->message;
}

static Quadhsm__Request request_for(const struct load *load)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;

    request.min_revision = load->revision;
    return request;
}

/* Returns true if the portion is on its way to a node. */
static bool send_ahead(struct many *many, struct load *load)
{
    if (load->ahead.call == NULL && load->light && !many->one_by_one &&
        many->suspicion.count == 0) {
        load->ahead.request = request_for(load);
        ask_for_all(load, &load->ahead.request);
        client_call_carry(&load->strikes);
        token_call_ahead(many->token, &load->ahead);
        client_call_carry(NULL);
    }
    return load->ahead.call != NULL && client_call_is_sent(load->ahead.call);
}

static QH_RESULT send_all(struct many *many, struct load *load, Quadhsm__Request *request)
{
    Quadhsm__Response *response;
    enum qh_err err;

    if (load->ahead.call != NULL) {
        err = token_call_collect(many->token, &load->ahead, &response);
    } else {
        ask_for_all(load, request);
        load->strikes.split = false;
        client_call_carry(&load->strikes);
        err = token_call(many->token, request, &response);
        client_call_carry(NULL);
    }
    if (load->strikes.split) {
        return QH_OK;
    }
    if (err != QH_OK) {
        many->one_by_one = err == QH_EUNSUPPORTED;
        return many->one_by_one ? QH_OK : err;
    }
    load->open.count = 0;
    /* portion_judge() has counted the results. */
    for (size_t i = 0; i < load->message.n_items; i++) {
        const Quadhsm__UseResult *result = response->use_results->results[i];

        err = (enum qh_err)result->error;
        load->singly = load->singly || err == QH_EAPPROVAL;
        if (err == QH_EAPPROVAL && many->no_majority) {
            error_set_detail(
                "each use of this key is a change, which needs a majority of the voters");
            settle(many, slot_of(load->message.items[i])->item, error_public(QH_ENOQUORUM));
            continue;
        }
        if (err == QH_ENOQUORUM && result->basis == QUADHSM__BASIS__BASIS_UNCONFIRMED) {
            take(many, slot_of(load->message.items[i]), latest_doubt(err), NULL);
            continue;
        }
        if (err == QH_EAPPROVAL ||
            (portion_is_open(err) && !(err == QH_ENOQUORUM && many->no_majority))) {
            load->open.items[load->open.count++] = load->message.items[i];
            continue;
        }
        if (err != QH_OK) {
            use_item_explain(token_handle(many->token), result);
        }
        take(many, slot_of(load->message.items[i]), err, result->output);
    }
    wire_message_free(&response->base);
    return QH_OK;
}

/* Send the open items until each has a result. After an error, some are still open. */
static QH_RESULT send_open(struct many *many, struct load *load)
{
    enum qh_err err = QH_OK;

    while (err == QH_OK && load->open.count > 0) {
        Quadhsm__Request request = request_for(load);
        bool apart = load->strikes.split && clock_monotonic_ms() < load->strikes.apart_ms;
        bool singly = load->ahead.call == NULL &&
                      (load->open.count == 1 || load->singly || many->one_by_one || apart);

        err = singly ? send_one(many, load, &request) : send_all(many, load, &request);
    }
    return err;
}

/* Returns an error if it also ends the call. A portion that fails after some results, or because
 * nodes cannot use its keys, says nothing about the next one. */
static QH_RESULT run_portion(struct many *many, struct load *load)
{
    size_t count = load->open.count;
    enum qh_err err;
    bool ends;

    /* A request that was sent ahead would fail over without knowing of the crash. */
    if (many->suspicion.count > 0) {
        token_call_cancel(many->token, &load->ahead);
        load->strikes = many->suspicion;
    }
    err = send_open(many, load);
    ends = err == QH_ECRASHED ? many->suspicion.count > 0
                              : load->open.count == count && err != QH_EVERSION;
    if (err == QH_ECRASHED) {
        suspect(many, load, load->strikes);
    }
    many->no_majority = many->no_majority || err == QH_ENOQUORUM;
    settle_all(many, &load->open, err);
    return ends || err == QH_ETICKET ? err : QH_OK;
}

/* ---- portions ---- */

/* Data of more than one request takes the way of the single calls, which send it in parts. */
static QH_RESULT run_long(struct many *many, struct quadhsm_item *item)
{
    typedef int (*producer)(struct quadhsm_token *, const struct quadhsm_object *,
                            const struct quadhsm_mechanism *, const void *, size_t, void *, size_t,
                            size_t *);
    static const producer producers[] = {[QUADHSM_SIGN] = impl_quadhsm_sign,
                                         [QUADHSM_ENCRYPT] = impl_quadhsm_encrypt,
                                         [QUADHSM_DECRYPT] = impl_quadhsm_decrypt};
    const struct quadhsm_use *use = &item->use;
    struct borrowed before;
    int error;

    if (item == many->items) {
        token_put_context(many->token, &many->context);
    }
    borrow_reference(item, &before);
    error = use->kind == QUADHSM_VERIFY
                ? impl_quadhsm_verify(many->token, item->key, use->mechanism, use->data,
                                      use->data_size, use->signature, use->signature_size)
                : producers[use->kind](many->token, item->key, use->mechanism, use->data,
                                       use->data_size, item->out, item->room, &item->used.size);
    return_reference(&before);
    settle(many, item, error);
    return portion_is_open((enum qh_err)error) || error == QUADHSM_ECRASHED ? (enum qh_err)error
                                                                            : QH_OK;
}

static bool is_long(const struct quadhsm_item *item)
{
    return item->key != NULL && item->use.data_size > USE_DATA_SIZE_MAX;
}

static QH_RESULT add_slot(struct many *many, struct load *load, struct quadhsm_item *item)
{
    struct slot *slot = &load->slots[load->open.count];
    uint64_t revision = use_item_revision(many->token, item);
    enum qh_err err = use_item_fill(item, &slot->message);

    if (err != QH_OK) {
        return err;
    }
    if (item == many->items) {
        slot->message.use.context_ticket =
            message_bytes(many->context.ticket, many->context.ticket_size);
    }
    use_item_id(many->id, (uint64_t)(item - many->items), slot->request_id);
    slot->item = item;
    slot->wire = (Quadhsm__UseItem)QUADHSM__USE_ITEM__INIT;
    slot->wire.use = &slot->message.use;
    slot->wire.request_id = message_bytes(slot->request_id, sizeof slot->request_id);
    slot->wire.reference =
        message_bytes(slot->reference, reference_clean(item->reference, slot->reference));
    load->open.items[load->open.count++] = &slot->wire;
    load->revision = revision > load->revision ? revision : load->revision;
    return QH_OK;
}

static bool has_deadline(struct quadhsm *handle)
{
    struct call_options options = call_options_of_thread();

    return options.deadline_ms != 0 || options.end_ms != 0 ||
           atomic_load(&handle->deadline_ms) != 0;
}

/* Take the next items into the empty @load. Invalid ones get their result at once. */
static void fill(struct many *many, struct load *load)
{
    struct portion portion = {.urgent = has_deadline(token_handle(many->token))};

    load->revision = 0;
    load->singly = false;
    load->strikes = (struct strikes){0};
    for (; many->next < many->count && load->long_item == NULL; many->next++) {
        struct quadhsm_item *item = &many->items[many->next];
        enum qh_err err = use_item_check(item);

        if (err == QH_OK && !portion_add(&portion, item)) {
            break;
        }
        if (err == QH_OK && is_long(item)) {
            load->long_item = item;
        } else if (err == QH_OK) {
            err = add_slot(many, load, item);
        }
        if (err != QH_OK) {
            settle(many, item, error_public(err));
        }
    }
    load->light = load->open.count > 1 && portion.heavy == 0 && !portion.urgent;
}

/* Give each item of @load its result. Returns an error if it also ends the call. */
static QH_RESULT empty(struct many *many, struct load *load)
{
    struct quadhsm_item *item = load->long_item;

    load->long_item = NULL;
    return item != NULL ? run_long(many, item) : run_portion(many, load);
}

/* ---- the call ---- */

static bool has_items(const struct load *load)
{
    return load->open.count > 0 || load->long_item != NULL;
}

/* Give @err to the items of @load, and to all after them. */
static void give_up(struct many *many, struct load *load, enum qh_err err)
{
    token_call_cancel(many->token, &load->ahead);
    settle_all(many, &load->open, err);
    if (load->long_item != NULL) {
        settle(many, load->long_item, error_public(err));
    }
    for (; many->next < many->count; many->next++) {
        settle(many, &many->items[many->next], error_public(err));
    }
}

static int run(struct many *many)
{
    struct load *load = &many->loads[0], *next = &many->loads[1];
    enum qh_err err = QH_OK;

    randombytes_buf(many->id, sizeof many->id);
    fill(many, load);
    while (err == QH_OK && (has_items(load) || many->next < many->count)) {
        struct load *emptied = load;
        bool sent = many->next < many->count && send_ahead(many, load);

        fill(many, next);
        if (sent) {
            (void)send_ahead(many, next);
        }
        err = empty(many, load);
        load = next;
        next = emptied;
    }
    give_up(many, load, err);
    error_set_detail("%s", many->failed != NULL ? many->detail : "");
    error_set_reason(many->reason);
    error_set_retry_after(many->retry_after_ms);
    return many->failed != NULL ? many->failed->error : QUADHSM_OK;
}

int impl_quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items, size_t count)
{
    size_t slots = count < USE_ITEMS_MAX ? count : USE_ITEMS_MAX;
    struct many *many;
    int error;

    error_clear();
    (void)use_receipt_begin();
    if (items == NULL && count > 0) {
        error_set_detail("items is NULL, although count is not 0");
        return QUADHSM_EINVAL;
    }
    many = malloc(sizeof *many + 2 * slots * sizeof(struct slot));
    if (many == NULL) {
        for (size_t i = 0; i < count; i++) {
            items[i].error = QUADHSM_ENOMEM;
        }
        return QUADHSM_ENOMEM;
    }
    *many = (struct many){.token = token, .items = items, .count = count};
    many->loads[0].slots = many->slots;
    many->loads[1].slots = many->slots + slots;
    token_take_context(token, &many->context);
    error = run(many);
    sodium_memzero(&many->context, sizeof many->context);
    free(many);
    return error;
}
