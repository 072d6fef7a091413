/* Keeps the leader in the regions of `quadhsm cluster prefer`. Thread: control. */
#include "node/jobs/jobs.h"

#include "base/log.h"
#include "node/control/votes.h"
#include "node/jobs/membership.h"

static void steer(const struct job *job, const struct directory *directory)
{
    unsigned regions[PREFERRED_REGIONS_MAX];
    const struct directory_node *heir;
    struct placement_cluster cluster;
    struct replica_status status;

    control_status(job->control, &status);
    votes_describe(job->control, directory, &status, &cluster);
    /* A transfer would be refused now, and that would lengthen the hold time. */
    for (unsigned i = 0; i < cluster.count && membership_is_changing(job->control); i++) {
        cluster.members[i].fit = false;
    }
    for (unsigned i = 0; i < directory->preferred_count; i++) {
        regions[i] = votes_region(directory, directory->preferred[i]);
    }
    heir = directory_node(directory, placement_prefer(job->state, &cluster, status.id, regions,
                                                      directory->preferred_count, job->now_ms));
    if (heir != NULL && membership_transfer(job->control, heir->raft_id) == QH_OK) {
        log_info("moving the leadership to a preferred region: node=%s region=%s", heir->name,
                 heir->region);
    }
}

static void run(struct job *job)
{
    struct placement_preference *preference = job->state;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(job->node->view);

    if (directory->preferred_count > 0) {
        steer(job, directory);
    } else if (preference->leader != 0) {
        *preference = (struct placement_preference){0};
    }
}

const struct job_type prefer_job = {.every_ms = 200,
                                    .needs = JOB_UNLOCKED,
                                    .state_size = sizeof(struct placement_preference),
                                    .run = run};
