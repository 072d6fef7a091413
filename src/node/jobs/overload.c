/* Raises the flags for requests that this node refuses or fails, and logs when overload begins and
 * ends. request/backlog.h decides what counts as overload. */
#include <inttypes.h>

#include "base/log.h"
#include "node/jobs/jobs.h"
#include "node/request/workers.h"
#include "raft-glue/replica.h"

#define LATELY_MS 10000u

static void raise_if_lately(const struct job *job, enum node_flag flag, uint64_t last_ms)
{
    replica_set_flag(control_replica(job->control), flag,
                     last_ms != 0 && job->now_ms < last_ms + LATELY_MS);
}

static void run(struct job *job)
{
    bool *logged = job->state;
    struct backlog_load load;

    raise_if_lately(job, NODE_FLAG_REFUSES_CONNECTIONS, atomic_load(&job->node->refused_ms));
    raise_if_lately(job, NODE_FLAG_REQUESTS_FAIL, atomic_load(&job->node->failed_ms));
    if (job->node->workers == NULL) {
        return;
    }
    load = workers_load(job->node->workers);
    if (load.overloaded && !*logged) {
        log_warning("the node is overloaded, and delays or refuses the requests of its busiest "
                    "users: add nodes or processors, or send less; workers_pending=%" PRIu32
                    " workers_wait_ms=%" PRIu32,
                    load.pending, load.wait_ms);
    } else if (!load.overloaded && *logged) {
        log_info("the node is no longer overloaded: refusals_since_start=%" PRIu64, load.refusals);
    }
    *logged = load.overloaded;
    replica_set_flag(control_replica(job->control), NODE_FLAG_OVERLOADED, load.overloaded);
}

const struct job_type overload_job = {.every_ms = 250, .state_size = sizeof(bool), .run = run};
