/* Moves a vote from a dead voter to a standby, or to another region (`quadhsm cluster repair`).
 *
 * One transaction exchanges the roles in the records of both nodes, and has the event. The
 * membership then follows with a promotion and a demotion (membership.h). The number of votes in
 * the records therefore never changes, and the next leader finishes what this one began.
 *
 * Thread: control. */
#include "node/jobs/jobs.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "node/audit/event.h"
#include "node/control/votes.h"
#include "wire/frame.h"

/* A longer time between two runs was a pause of this process, and says nothing about the others. */
#define STEP_MS_MAX 1000u

struct repair {
    uint64_t last_ms; /* of the last run */
    unsigned silent_count;
    struct silence {
        uint64_t id, ms;
    } silent[NODES_MAX];
    uint64_t crowded_ms; /* for how long a vote could have moved to spread the voters */
    char details[2u * NODE_NAME_LENGTH_MAX + 48u]; /* of the exchange that is proposed */
};

/* ---- silence ---- */

/* A member behind one cut link is not dead. A witness is not believed. */
static bool is_heard_elsewhere(const struct control *control, const struct directory *directory,
                               const struct replica_status *status, uint64_t id)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];
        const struct directory_node *node = directory_node(directory, peer->id);

        if (peer->voter && peer->id != id && peer->id != status->id && node != NULL &&
            node_kind_has_master_key(node->kind) && peer->condition_known &&
            votes_can_store(control, peer) && !peer->condition.catching_up &&
            !condition_has_member(&peer->condition.unheard, id)) {
            return true;
        }
    }
    return false;
}

static uint64_t silence_of(const struct repair *repair, uint64_t id)
{
    for (unsigned i = 0; i < repair->silent_count; i++) {
        if (repair->silent[i].id == id) {
            return repair->silent[i].ms;
        }
    }
    return 0;
}

/* Every voter counts, so that a new leader does not begin again. Without a leader this node may be
 * the one that is cut off, so no time passes then. */
static void count_silence(const struct job *job, const struct directory *directory,
                          const struct replica_status *status, uint64_t step_ms,
                          struct placement_cluster *cluster)
{
    const struct replica *replica = control_replica(job->control);
    struct repair *repair = job->state;
    struct silence silent[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < cluster->count; i++) {
        struct placement_member *member = &cluster->members[i];

        if (member->voter && member->silent_ms != 0 &&
            (replica_hears(replica, member->id) || /* but it stores nothing */
             !is_heard_elsewhere(job->control, directory, status, member->id))) {
            silent[count] = (struct silence){member->id, silence_of(repair, member->id)};
            silent[count].ms += cluster->leader != 0 ? step_ms : 0;
            member->silent_ms += silent[count++].ms;
        }
    }
    memcpy(repair->silent, silent, count * sizeof silent[0]);
    repair->silent_count = count;
}

/* ---- the exchange ---- */

/* Has the membership followed the records? A promoted node that has died never gets its vote, and
 * is replaced like a voter. A demoted node may have to keep its vote until then. */
static bool is_settled(const struct control *control, const struct directory *directory,
                       const struct replica_status *status)
{
    bool losing = false, stuck = false;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];
        const struct directory_node *node = directory_node(directory, peer->id);
        bool votes = node != NULL && node_kind_votes(node->kind);

        if (votes && peer->standby && votes_can_store(control, peer)) {
            return false;
        }
        stuck = stuck || (votes && peer->standby);
        losing = losing || (!votes && peer->voter);
    }
    return !losing || stuck;
}

/* The settings are written again, as by the commands that change voters. Of two concurrent changes
 * one is therefore refused. This also holds for a command that switches repair off. */
static QH_RESULT put_exchange(const struct job *job, const struct directory *directory,
                              struct placement_exchange exchange, struct change_list *list)
{
    struct record_key key = record_key_settings();
    struct repair *repair = job->state;
    enum qh_err err =
        change_touch_record(list, control_keyring(job->control), control_store(job->control), &key,
                            &qhrec__settings__descriptor);

    if (err != QH_OK) {
        return err;
    }
    (void)snprintf(repair->details, sizeof repair->details, "promoted=%s demoted=%s reason=%s",
                   directory_node(directory, exchange.promoted)->name,
                   directory_node(directory, exchange.demoted)->name,
                   exchange.silent ? "silent" : "spread");
    err = votes_put(list, job->control, exchange.promoted, true);
    if (err == QH_OK) {
        err = votes_put(list, job->control, exchange.demoted, false);
    }
    return err == QH_OK ? audit_own_put(list, job->node, "repair", repair->details) : err;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct directory *directory = view_directory(job->node->view);
    const struct directory_node *self = directory_node_by_name(directory, job->node->config->node);
    uint64_t dead_ms = directory->repair_after_s * UINT64_C(1000);
    struct repair *repair = job->state;
    uint64_t step_ms = job->now_ms - repair->last_ms;
    struct placement_exchange exchange = {0};
    struct placement_cluster cluster;
    struct replica_status status;

    repair->last_ms = job->now_ms;
    if (dead_ms == 0 || self == NULL || !node_kind_votes(self->kind)) {
        repair->silent_count = 0;
        repair->crowded_ms = 0;
        return QH_ENOTFOUND;
    }
    step_ms = step_ms < STEP_MS_MAX ? step_ms : STEP_MS_MAX;
    replica_status(control_replica(job->control), &status);
    votes_describe(job->control, directory, &status, &cluster);
    count_silence(job, directory, &status, step_ms, &cluster);
    if (status.ready && status.disk_wait_ms == 0 && is_settled(job->control, directory, &status)) {
        exchange = placement_repair(&cluster, dead_ms);
    }
    /* Spreading also waits, so that it does not interfere with an operator who moves votes. */
    repair->crowded_ms =
        exchange.promoted != 0 && !exchange.silent ? repair->crowded_ms + step_ms : 0;
    return exchange.silent || repair->crowded_ms >= dead_ms
               ? put_exchange(job, directory, exchange, list)
               : QH_ENOTFOUND;
}

static void done(struct job *job, bool applied)
{
    const struct repair *repair = job->state;

    if (applied) {
        log_warning("repair moves a vote: %s", repair->details);
    }
}

const struct job_type repair_job = {.every_ms = 200,
                                    .needs = JOB_UNLOCKED,
                                    .state_size = sizeof(struct repair),
                                    .build = build,
                                    .done = done};
