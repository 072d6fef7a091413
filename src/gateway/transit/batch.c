/* Batches, and the repetition of an item after a wrong hint. See batch.h. */
#include "gateway/transit/batch.h"

#include "gateway/transit/field.h"

struct batch {
    struct call *call;
    const struct batch_operation *operation;
    const struct kind *kind;
    bool certain; /* the cluster has named @kind during this call, or it does not matter */
};

void batch_refuse_kind(struct call *call, const struct kind *kind, const char *what)
{
    (void)call_fail(call, 400, "key type %s does not support %s", kind->name, what);
    call->err = QUADHSM_EKEYTYPE;
}

static bool begin(struct batch *batch)
{
    const struct batch_operation *operation = batch->operation;
    int err = QUADHSM_ENOTFOUND;

    batch->certain = operation->usual == NULL;
    if (batch->certain || (batch->kind = kind_hint(batch->call)) != NULL) {
        return true;
    }
    if (operation->ask_first) {
        err = kind_ask(batch->call, &batch->kind);
        batch->certain = err == QUADHSM_OK;
    }
    if (err != QUADHSM_ENOTFOUND) {
        return call_check(batch->call, err);
    }
    /* A use asks a majority before it fails, so it also finds a key that is very new. */
    batch->kind = kind_named(operation->usual);
    return true;
}

static bool may_be_of_another_kind(int err)
{
    return err == QUADHSM_EKEYTYPE || err == QUADHSM_EKEYUSE || err == QUADHSM_EMECHANISM ||
           err == QUADHSM_EPARAMETER || err == QUADHSM_EDATASIZE || err == QUADHSM_ESIGNATURESIZE ||
           err == QUADHSM_ECIPHERTEXTSIZE;
}

static void run_item(struct batch *batch, const json_t *item, json_t *result)
{
    struct call *call = batch->call;
    const struct kind *assumed = batch->kind;

    batch->operation->run(call, batch->kind, item, result);
    if (call->failed && !batch->certain && may_be_of_another_kind(call->err)) {
        int err = kind_ask(call, &batch->kind);

        batch->certain = err == QUADHSM_OK;
        if (err != QUADHSM_OK || batch->kind != assumed) {
            call_recover(call);
            if (call_check(call, err)) {
                batch->operation->run(call, batch->kind, item, result);
            }
        }
    }
    /* Only verification has this error. With the right kind it means a wrong signature. */
    if (call->failed && call->err == QUADHSM_ESIGNATURESIZE) {
        call_recover(call);
        call_put(call, result, "valid", json_false());
    }
}

void batch_run_single(struct call *call, const struct batch_operation *operation)
{
    struct batch batch = {.call = call, .operation = operation};

    call->data = json_object();
    if (!call->failed && begin(&batch)) {
        run_item(&batch, call->input, call->data);
    }
}

/* Returns true if the call's failure concerns only its current item. A missing key is a failure of
 * the call, but a missing version is not. */
static bool concerns_item(struct batch *batch)
{
    struct call *call = batch->call;

    if (call->err == QUADHSM_ENOTFOUND && (!batch->certain || batch->kind == NULL)) {
        batch->certain = kind_ask(call, &batch->kind) == QUADHSM_OK;
        return batch->certain;
    }
    return call->status == 400;
}

/* Returns true if the item has succeeded. Afterwards the call has failed only if it must end. */
static bool add_result(struct batch *batch, const json_t *item, json_t *results)
{
    struct call *call = batch->call;
    const char *blank = batch->operation->blank;
    json_t *result = blank != NULL ? json_loads(blank, 0, NULL) : json_object();
    const char *reference = field_text(call, item, "reference", "");
    bool succeeded;

    if (json_array_append_new(results, result) != 0) {
        return call_fail_with(call, QUADHSM_ENOMEM, "");
    }
    if (!json_is_object(item)) {
        return call_fail(call, 400, "each item of batch_input must be an object");
    }
    if (!call->failed) {
        run_item(batch, item, result);
    }
    succeeded = !call->failed;
    if (call->failed && concerns_item(batch)) {
        call_recover(call);
        call_put(call, result, "error", json_string(call->error));
    }
    call_put(call, result, "reference", json_string(reference));
    return succeeded;
}

void batch_run(struct call *call, const struct batch_operation *operation)
{
    const json_t *items = json_object_get(call->input, "batch_input");
    size_t count = json_array_size(items), succeeded = 0;
    struct batch batch = {.call = call, .operation = operation};
    uint32_t partial;
    json_t *results;

    if (!field_has(call->input, "batch_input")) {
        batch_run_single(call, operation);
        return;
    }
    partial = field_number(call, call->input, "partial_failure_response_code", 400);
    if (partial < 200 || partial > 599 || partial == 204 || partial == 304) {
        (void)call_fail(call, 400, "partial_failure_response_code must be a status with a body");
    } else if (count == 0) {
        (void)call_fail(call, 400, "missing batch input to process");
    } else if (count > BATCH_ITEMS_MAX) {
        (void)call_fail(call, 400, "batch_input has more than %u items; send several batches",
                        BATCH_ITEMS_MAX);
    }
    if (call->failed || !begin(&batch)) {
        return;
    }
    results = json_array();
    call->data = json_object();
    call_put(call, call->data, "batch_results", results);
    for (size_t i = 0; i < count && !call->failed; i++) {
        succeeded += add_result(&batch, json_array_get(items, i), results);
    }
    if (!call->failed && operation->strict && succeeded < count) {
        call->status = succeeded > 0 ? partial : 400;
    }
}
