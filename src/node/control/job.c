/* Runs the jobs of the control thread. It knows no job by name. */
#include "node/control/job.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "node/control/change_list_private.h"
#include "node/control/control_private.h"
#include "node/control/freeze.h"
#include "node/control/shared_time.h"
#include "node/request/own_request.h"

QH_RESULT job_add(struct control *control, const struct job_type *type)
{
    struct job **last = &control->jobs;
    struct job *job = calloc(1, sizeof *job);
    void *state = type->state_size > 0 ? calloc(1, type->state_size) : NULL;

    QH_ASSERT((type->run == NULL) != (type->build == NULL));
    if (job == NULL || (state == NULL && type->state_size > 0)) {
        free(job);
        free(state);
        return QH_ENOMEM;
    }
    *job = (struct job){.type = type, .control = control, .node = control->node, .state = state};
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = job;
    return QH_OK;
}

struct job *job_find(const struct control *control, const struct job_type *type)
{
    struct job *job = control->jobs;

    while (job != NULL && job->type != type) {
        job = job->next;
    }
    QH_ASSERT(job != NULL);
    return job;
}

void *job_state(const struct control *control, const struct job_type *type)
{
    return job_find(control, type)->state;
}

/* ---- a run ---- */

static void on_result(void *data, const struct propose_result *result)
{
    struct job *job = data;

    job->busy = false;
    if (job->type->done != NULL) {
        job->type->done(job, result->outcome == PROPOSE_APPLIED);
    }
}

static void build_and_propose(struct job *job)
{
    SCOPED(change_list_clear) struct change_list list = {.err = QH_OK};
    enum qh_err err;

    view_enter();
    err = job->type->build(job, &list);
    view_leave();
    if (err == QH_OK) {
        job->busy = change_list_propose(&list, job->control->replica, CHANGE_LIST_TIMEOUT_MS,
                                        on_result, job) == QH_OK;
    }
}

static void run(struct job *job, uint64_t now_ms)
{
    const struct job_type *type = job->type;
    const struct control *control = job->control;

    if (job->busy || control->state == CONTROL_STOPPING ||
        ((type->needs & JOB_EMPTY) != 0) != (control->replica == NULL) ||
        ((type->needs & JOB_UNLOCKED) != 0 && (control->keyring == NULL || control->joining))) {
        return;
    }
    job->now_ms = now_ms;
    job->next_ms = now_ms + type->every_ms;
    if (((type->needs & JOB_LEADER) != 0 && !control_is_leader(control)) ||
        ((type->needs & JOB_THAWED) != 0 && freeze_revision(control_store(control)) != 0) ||
        ((type->needs & JOB_TIME) != 0 && !shared_time_now(job->node, &job->unix_ms))) {
        return;
    }
    if (type->run != NULL) {
        type->run(job);
    } else {
        build_and_propose(job);
    }
}

void job_run_now(struct job *job)
{
    run(job, clock_monotonic_ms());
}

/* ---- a request ---- */

static void on_answer(void *data, enum qh_err err, const char *detail)
{
    struct job *job = data;

    job->busy = false;
    job->type->answered(job, err, detail);
}

void job_ask(struct job *job, const Quadhsm__Request *message)
{
    QH_ASSERT(!job->busy);
    job->busy = own_request_send(job->node, message, on_answer, job) == QH_OK;
}

/* ---- all jobs ---- */

void job_tick_all(struct control *control, uint64_t now_ms)
{
    for (struct job *job = control->jobs; job != NULL; job = job->next) {
        if (now_ms >= job->next_ms) {
            run(job, now_ms);
        }
    }
}

void job_stop_all(struct control *control)
{
    for (struct job *job = control->jobs; job != NULL; job = job->next) {
        if (job->type->stop != NULL) {
            job->type->stop(job);
        }
    }
}
