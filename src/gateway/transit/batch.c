/* Batches, and the repetition of items after a wrong hint. See batch.h. */
#include "gateway/transit/batch.h"

#include <stdlib.h>

#include "base/text.h"
#include "gateway/core/jsonmem.h"

struct batch {
    struct call *call;
    const struct batch_operation *operation;
    const struct kind *kind;
    bool certain; /* the cluster has named @kind during this call, or it does not matter */
    struct task *tasks;
    size_t count; /* of the tasks in use */
};

void batch_refuse_kind(struct task *task, const char *what)
{
    (void)call_fail(&task->call, 400, "key type %s does not support %s", task->kind->name, what);
    task->call.err = QUADHSM_EKEYTYPE;
}

static bool guess_kind(struct batch *batch)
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

/* Owns: wipe_free() of the tasks. */
static bool begin(struct batch *batch, size_t tasks_max)
{
    if (batch->call->failed || !guess_kind(batch)) {
        return false;
    }
    batch->tasks = malloc(tasks_max * sizeof *batch->tasks);
    return batch->tasks != NULL || call_fail_with(batch->call, QUADHSM_ENOMEM, "");
}

static struct task *add_task(struct batch *batch, const struct call *call, const json_t *item,
                             json_t *result)
{
    struct task *task = &batch->tasks[batch->count++];

    *task = (struct task){.call = *call, .item = item, .result = result};
    return task;
}

static void start(const struct batch *batch, struct task *task)
{
    task->kind = batch->operation->usual != NULL ? batch->kind : NULL;
    task->use = (struct quadhsm_use){0};
    task->mechanism = (struct quadhsm_mechanism){0};
    task->other_salt_size = 0;
    if (!task->call.failed) {
        batch->operation->start(task);
    }
}

static bool may_be_of_another_kind(const struct task *task)
{
    int err = task->call.err;

    return err == QUADHSM_EKEYTYPE || err == QUADHSM_EKEYUSE || err == QUADHSM_EMECHANISM ||
           err == QUADHSM_EPARAMETER || err == QUADHSM_EDATASIZE || err == QUADHSM_ESIGNATURESIZE ||
           err == QUADHSM_ECIPHERTEXTSIZE;
}

/* One question to the cluster decides for all tasks from @doubter on. */
static void check_kind(struct batch *batch, struct task *doubter)
{
    const struct kind *assumed = batch->kind;
    int err = kind_ask(&doubter->call, &batch->kind);

    batch->certain = err == QUADHSM_OK;
    if (batch->certain && batch->kind == assumed) {
        return;
    }
    for (struct task *task = doubter; task < batch->tasks + batch->count; task++) {
        if (may_be_of_another_kind(task)) {
            call_recover(&task->call);
            (void)call_check(&task->call, err);
            start(batch, task);
        }
    }
    task_finish_all(batch->tasks, batch->count);
}

static void run_tasks(struct batch *batch)
{
    struct task *end = batch->tasks + batch->count;

    for (struct task *task = batch->tasks; task < end; task++) {
        start(batch, task);
    }
    task_finish_all(batch->tasks, batch->count);
    for (struct task *task = batch->tasks; task < end && !batch->certain; task++) {
        if (may_be_of_another_kind(task)) {
            check_kind(batch, task);
            break;
        }
    }
    /* Only verification has this error. With the right kind it means a wrong signature. */
    for (struct task *task = batch->tasks; task < end; task++) {
        if (task->call.err == QUADHSM_ESIGNATURESIZE) {
            call_recover(&task->call);
            call_put(&task->call, task->result, "valid", json_false());
        }
    }
}

/* ---- calls without batch_input ---- */

void batch_run_single(struct call *call, const struct batch_operation *operation)
{
    struct batch batch = {.call = call, .operation = operation};
    size_t count = 1;

    call->data = json_object();
    for (struct call *other = call->with; other != NULL; other = other->with) {
        other->data = json_object();
        count++;
    }
    if (!begin(&batch, count)) {
        for (struct call *other = call->with; other != NULL; other = other->with) {
            call_fail_like(other, call);
        }
        return;
    }
    for (struct call *each = call; each != NULL; each = each->with) {
        (void)add_task(&batch, each, each->input, each->data);
    }
    run_tasks(&batch);
    for (const struct task *task = batch.tasks; call != NULL; call = call->with) {
        call_fail_like(call, &task++->call);
    }
    wipe_free(batch.tasks);
}

/* ---- batch_input ---- */

/* Returns false if the item ends the call. */
static bool add_item(struct batch *batch, const json_t *item, const json_t *blank, json_t *results)
{
    json_t *result = blank != NULL ? json_deep_copy(blank) : json_object();
    struct task *task = add_task(batch, batch->call, item, result);

    (void)field_text(&task->call, item, "reference", "");
    if (json_array_append_new(results, result) != 0) {
        task->result = NULL;
        call_recover(&task->call);
        return call_fail_with(&task->call, QUADHSM_ENOMEM, "");
    }
    return json_is_object(item) ||
           call_fail(&task->call, 400, "each item of batch_input must be an object");
}

/* Returns true if the task's failure concerns only its item. A missing key is a failure of the
 * call, but a missing version is not. */
static bool concerns_item(struct batch *batch, const struct task *task)
{
    if (task->call.err == QUADHSM_ENOTFOUND && (!batch->certain || batch->kind == NULL)) {
        batch->certain = kind_ask(batch->call, &batch->kind) == QUADHSM_OK;
        return batch->certain;
    }
    return task->call.status == 400 && json_is_object(task->item);
}

/* Returns true if the item has succeeded. Afterwards the call has failed only if it must end. */
static bool complete_result(struct batch *batch, const struct task *task)
{
    const char *reference = json_string_value(json_object_get(task->item, "reference"));
    struct call *call = batch->call;

    if (task->call.failed && concerns_item(batch, task)) {
        call_put(call, task->result, "error", json_string(task->call.error));
        if (!call->failed) { /* for the log */
            call->has_refused_item = true;
            call->item_err = task->call.err;
            call->item_reason = task->call.err_reason;
            call->plain = task->call.plain;
            memcpy(call->error, task->call.error, sizeof call->error);
        }
    } else {
        call_fail_like(call, &task->call);
    }
    call_put(call, task->result, "reference", json_string(reference != NULL ? reference : ""));
    return !task->call.failed;
}

/* Items go one by one until a node has answered one. A wrong hint, a missing key or a missing
 * approval thus costs one refusal, and not one for each item. Returns the number of successes. */
static size_t run_items(struct batch *batch, const json_t *items, json_t *results)
{
    const char *text = batch->operation->blank;
    json_t *blank = text != NULL ? jsonmem_load(text_bytes(text), 0, &(int){0}) : NULL;
    size_t next = 0, succeeded = 0, tasks_max = 1;

    if (text != NULL && blank == NULL) {
        (void)call_fail_with(batch->call, QUADHSM_ENOMEM, "");
    }
    while (next < json_array_size(items) && !batch->call->failed) {
        bool goes_on = true;

        batch->count = 0;
        while (goes_on && batch->count < tasks_max && next < json_array_size(items)) {
            goes_on = add_item(batch, json_array_get(items, next++), blank, results);
            batch->tasks[batch->count - 1].persists = succeeded > 0;
        }
        run_tasks(batch);
        for (size_t i = 0; i < batch->count && !batch->call->failed; i++) {
            succeeded += complete_result(batch, &batch->tasks[i]);
        }
        tasks_max = batch->tasks->sent ? BATCH_TASKS_MAX : tasks_max;
        if (next < json_array_size(items) && batch->call->gone != NULL && *batch->call->gone) {
            (void)call_fail(batch->call, 400, PORT_GONE);
        }
    }
    json_decref(blank);
    return succeeded;
}

void batch_run(struct call *call, const struct batch_operation *operation)
{
    const json_t *items = json_object_get(call->input, "batch_input");
    size_t count = json_array_size(items), succeeded;
    struct batch batch = {.call = call, .operation = operation};
    uint32_t partial;
    json_t *results;

    if (!field_has(call->input, "batch_input")) {
        batch_run_single(call, operation);
        return;
    }
    partial = field_number(call, call->input, "partial_failure_response_code", 0);
    partial = partial != 0 ? partial : 400;
    if (partial < 200 || partial > 599 || partial == 204 || partial == 304) {
        (void)call_fail(call, 400, "partial_failure_response_code must be a status with a body");
    } else if (count == 0) {
        (void)call_fail(call, 400, "missing batch input to process");
    } else if (count > BATCH_ITEMS_MAX) {
        (void)call_fail(call, 400, "batch_input has more than %u items; send several batches",
                        BATCH_ITEMS_MAX);
    }
    if (!begin(&batch, count < BATCH_TASKS_MAX ? count : BATCH_TASKS_MAX)) {
        return;
    }
    results = json_array();
    call->data = json_object();
    call_put(call, call->data, "batch_results", results);
    succeeded = run_items(&batch, items, results);
    wipe_free(batch.tasks);
    if (!call->failed && operation->strict && succeeded < count) {
        call->status = succeeded > 0 ? partial : 400;
    }
}
