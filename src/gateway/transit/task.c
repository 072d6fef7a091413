/* Sends the uses of many items in one call of the library. See task.h. */
#include "gateway/transit/task.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/os/thread.h"
#include "client/api/use_many.h"
#include "client/core/call_options.h"

static void drop(struct field_data *data)
{
    wipe_free(data->base);
    *data = (struct field_data){0};
}

void task_use(struct task *task, size_t room, void (*next)(struct task *task))
{
    drop(&task->output);
    if (task->call.failed) {
        return;
    }
    if (room > 0 && (task->output.base = malloc(room)) == NULL) {
        (void)call_fail_with(&task->call, QUADHSM_ENOMEM, "");
        return;
    }
    task->use.name = task->call.route->key;
    task->use.mechanism = &task->mechanism;
    task->room = room;
    task->next = next;
}

bool task_check(struct task *task)
{
    return task->err == QUADHSM_OK ||
           call_fail_for(&task->call, task->err, task->reason, task->detail);
}

static size_t collect(struct task *tasks, size_t count, struct quadhsm_item *ret_items)
{
    size_t waiting = 0;

    for (struct task *task = tasks; task < tasks + count; task++) {
        if (task->next != NULL) {
            ret_items[waiting++] = (struct quadhsm_item){.use = task->use,
                                                         .out = task->output.base,
                                                         .room = task->room,
                                                         .reference = task->call.reference,
                                                         .detail = task->detail,
                                                         .detail_room = sizeof task->detail};
        }
    }
    return waiting;
}

/* Under a rate limit, the library goes on for as long as any item gets through. That is right for
 * batch_input, but the calls of a group must end at the deadline that each would have alone. */
static void send_items(const struct call *first, struct quadhsm_item *items, size_t count)
{
    if (first->with != NULL) {
        call_options_set((struct call_options){.end_ms = clock_monotonic_ms() +
                                                         first->gateway->config->deadline_ms});
    }
    (void)quadhsm_use_many(first->login->token, items, count);
    call_options_set((struct call_options){0});
}

static void advance(struct task *task, const struct quadhsm_item *item, enum detail_reason reason)
{
    void (*next)(struct task *) = task->next;

    task->next = NULL;
    task->sent = true;
    task->err = item->error;
    task->reason = reason;
    task->output.size = item->error == QUADHSM_OK ? item->used.size : 0;
    task->version = item->used.version;
    next(task);
}

/* Returns how many tasks have advanced. With @may_wait, refused tasks that persist keep their use.
 */
static size_t advance_all(struct task *tasks, size_t count, const struct quadhsm_item *items,
                          const enum detail_reason *reasons, bool may_wait)
{
    size_t index = 0, advanced = 0;

    for (struct task *task = tasks; task < tasks + count; task++) {
        if (task->next == NULL) {
            continue;
        }
        if (!(may_wait && task->persists && items[index].error == QUADHSM_EBUSY)) {
            advance(task, &items[index], reasons[index]);
            advanced++;
        }
        index++;
    }
    return advanced;
}

static bool has_caller_left(const struct call *call)
{
    return call->gone != NULL && *call->gone;
}

void task_finish_all(struct task *tasks, size_t count)
{
    struct quadhsm_item *items = malloc(count * sizeof *items);
    enum detail_reason *reasons = malloc(count * sizeof *reasons);
    unsigned refusals = 0; /* in a row */
    size_t waiting;

    while (items != NULL && reasons != NULL && (waiting = collect(tasks, count, items)) > 0) {
        unsigned retry_after_ms;
        size_t advanced;

        memset(reasons, 0, count * sizeof *reasons);
        use_many_keep_reasons(reasons);
        send_items(&tasks->call, items, waiting);
        use_many_keep_reasons(NULL);
        retry_after_ms = quadhsm_error_retry_after_ms();
        advanced = advance_all(tasks, count, items, reasons,
                               retry_after_ms != 0 && refusals < TASK_RETRIES_MAX &&
                                   !has_caller_left(&tasks->call));
        refusals = advanced > 0 ? 0 : refusals + 1;
        if (advanced < waiting) {
            thread_sleep_us(1000u * number_min(retry_after_ms / 2u, TASK_BACKOFF_MAX_MS));
        }
    }
    for (struct task *task = tasks; task < tasks + count; task++) {
        if (task->next != NULL) {
            (void)call_fail_with(&task->call, QUADHSM_ENOMEM, "");
            task->next = NULL;
        }
        drop(&task->input);
        drop(&task->extra);
        drop(&task->output);
    }
    free(reasons);
    free(items);
}
