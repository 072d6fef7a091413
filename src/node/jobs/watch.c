/* Checks a waiting request at each tick. */
#include "node/jobs/watch.h"

struct watch {
    struct request *request; /* NULL: none waits */
    watch_check check;
};

void watch_begin(struct request *request, watch_check check)
{
    struct watch *watch = job_state(request->node->control, &watch_job);

    if (watch->request != NULL) {
        request_answer(watch->request, QH_ECANCELED, "the command was run again meanwhile");
    }
    *watch = (struct watch){.request = request, .check = check};
}

static void run(struct job *job)
{
    struct watch *watch = job->state;
    struct request *request = watch->request;

    watch->request = NULL;
    if (request != NULL && !watch->check(request, job->now_ms)) {
        watch->request = request;
    }
}

const struct job_type watch_job = {.state_size = sizeof(struct watch), .run = run};
