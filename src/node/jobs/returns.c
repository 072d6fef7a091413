/* Records in the audit trail that a member has returned with a rolled-back disk. The node that led
 * at that time writes the event, because the member itself may be a witness or locked. If the
 * leader changes during the doubt, each one writes an event. */
#include <stdio.h>

#include "node/audit/details.h"
#include "node/audit/event.h"
#include "node/jobs/jobs.h"

static enum qh_err build(struct job *job, struct change_list *list)
{
    struct replica_return *member = job->state;
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];

    if (!view_allows(job->node->view, FEATURE_AUDIT) ||
        !replica_next_return(control_replica(job->control), member)) {
        return QH_ENOTFOUND;
    }
    (void)snprintf(details, sizeof details, "node=%s doubt=%s", member->name,
                   member->doubt == DISK_DOUBT_LOG ? "log" : "starts");
    return audit_own_put(list, job->node, "node_rolled_back", details);
}

static void done(struct job *job, bool applied)
{
    if (applied) {
        replica_return_recorded(control_replica(job->control), job->state);
    }
}

const struct job_type returns_job = {.every_ms = 500,
                                     .needs = JOB_UNLOCKED,
                                     .state_size = sizeof(struct replica_return),
                                     .build = build,
                                     .done = done};
