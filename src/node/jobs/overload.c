/* Puts overload into this node's condition, and logs when it begins and ends. request/backlog.h
 * decides what counts as overload. */
#include <inttypes.h>

#include "base/log.h"
#include "node/jobs/jobs.h"
#include "node/request/workers.h"
#include "raft-glue/replica.h"

static void run(struct job *job)
{
    bool *logged = job->state;
    struct backlog_load load;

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
