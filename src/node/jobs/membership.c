/* Copies the addresses and pins of the nodes from the records into the replica and to the disk. On
 * the leader, also changes the membership so that it matches the records. */
#include "node/jobs/membership.h"

#include <string.h>

#include "base/log.h"
#include "hsm/formats.h"
#include "node/control/left_out.h"
#include "node/control/votes.h"
#include "node/control/witnesses.h"
#include "node/jobs/addresses.h"
#include "node/jobs/voters.h"

/* The changes that give a node the role of its record, in the order in which the leader makes them.
 * enum placement_turn has the reasons. */
enum step {
    STEP_ADD_STANDBY,
    STEP_DEMOTE_SILENT,
    STEP_PROMOTE,
    STEP_DEMOTE,
    STEP_ADD_VOTER,
    STEP_NONE
};

struct membership {
    uint64_t nodes_revision; /* of the directory that the replica and the disk have */
    unsigned format;         /* of that directory */
    bool changing;           /* membership_is_changing() */
    enum step step;          /* the last one that was begun, and its node */
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool quiet; /* That node is left out. It is added only so that it can connect. */
};

static void tell_replica(struct replica *replica, const struct directory_node *node)
{
    struct replica_node address = addresses_of_peer(node);
    enum qh_err err = replica_set_address(replica, &address);

    if (err != QH_OK) {
        log_warning("node's address cannot be used: %s node=%s host=%s", err_message(err),
                    node->name, node->peer_host);
    }
}

static void tell_pins(struct replica *replica, const struct directory *directory)
{
    struct pins pins = {0};

    for (unsigned i = 0; i < directory->node_count; i++) {
        uint64_t id = directory->nodes[i].raft_id;

        pins_add(&pins, id, formats_pin(directory, id));
    }
    replica_set_pins(replica, &pins);
}

/* A removed node keeps its address until it has left the membership, because the leader sends it
 * entries until then. */
static void forget_removed(struct replica *replica, const struct directory *directory)
{
    for (unsigned i = 0; i < directory->removed_count; i++) {
        const char *name = directory->removed[i].name;

        if (directory_node_by_name(directory, name) == NULL) {
            replica_forget_address(replica, name);
        }
    }
}

bool membership_others_serve(const struct control *control, const struct directory *directory,
                             const struct directory_node *node)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *other = &directory->nodes[i];

        if (other != node && node_kind_serves(other->kind) && !other->drained &&
            replica_hears_serving(control_replica(control), other->raft_id)) {
            return true;
        }
    }
    return false;
}

void membership_changed(struct control *control)
{
    const struct job *job = job_find(control, &membership_job);
    const char *dir = job->node->config->data;
    struct membership *membership = job->state;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(job->node->view);

    /* A node that joins passes through old records, which lack its own. Their addresses may be
     * older than those that the node got when it joined. */
    if ((directory->nodes_revision != membership->nodes_revision ||
         directory->format != membership->format) &&
        directory_node(directory, control_raft_id(control)) != NULL) {
        enum qh_err err = addresses_save(dir, directory->nodes, directory->node_count);

        membership->nodes_revision = directory->nodes_revision;
        membership->format = directory->format;
        tell_pins(control_replica(control), directory);
        forget_removed(control_replica(control), directory);
        for (unsigned i = 0; i < directory->node_count; i++) {
            tell_replica(control_replica(control), &directory->nodes[i]);
        }
        if (err != QH_OK) {
            log_error("cannot write the nodes' addresses: %s dir=%s; check the disk before the "
                      "node is started again",
                      err_message(err), dir);
        }
    }
}

/* ---- the membership ---- */

bool membership_is_changing(const struct control *control)
{
    const struct membership *membership = job_state(control, &membership_job);

    return membership->changing;
}

static void on_stepped(void *data, enum qh_err status)
{
    struct membership *membership = data;
    const char *role = membership->step == STEP_PROMOTE || membership->step == STEP_ADD_VOTER
                           ? "voter"
                           : "standby";

    membership->changing = false;
    if (membership->quiet) {
        return;
    }
    if (status == QH_OK) {
        log_info("a node became a %s: node=%s", role, membership->name);
    } else if (status != QH_ENOTLEADER && status != QH_EUNKNOWN && status != QH_ETIMEOUT &&
               status != QH_ECANCELED) {
        log_warning("a node could not be made a %s and is tried again: %s node=%s", role,
                    err_message(status), membership->name);
    }
}

static void on_removed(void *data, enum qh_err status)
{
    struct membership *membership = data;

    membership->changing = false;
    if (status == QH_OK) {
        log_info("a removed node has left the membership");
    } else if (status != QH_ENOTLEADER && status != QH_EUNKNOWN) {
        log_warning("a removed node is still a member, and the cluster tries again to remove it: "
                    "%s; check that the other nodes can be reached",
                    err_message(status));
    }
}

/* A removed data node keeps its vote while witnesses would be a majority without it. This happens
 * if a witness got its vote during the removal, or if an older build accepted the removal. */
static bool must_leave(const struct directory *directory, const struct replica_status *status,
                       uint64_t id)
{
    return directory_is_removed(directory, id) && witnesses_allow_leaving(directory, status, id);
}

/* Returns false if no member must leave now. A leader cannot take its own vote. It hands over by
 * itself when its record is removed or demoted, and the next leader continues. */
static bool remove_next(const struct job *job, const struct directory *directory,
                        const struct replica_status *status)
{
    struct membership *membership = job->state;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (must_leave(directory, status, peer->id)) {
            membership->changing =
                peer->id != status->id && replica_remove(control_replica(job->control), peer->id,
                                                         on_removed, job->state) == QH_OK;
            return true;
        }
    }
    return false;
}

/* Only a repair ends the wait for a promoted node that has died. Without repair, the operator's
 * demotion therefore does not wait. */
static enum step find_demotion(const struct job *job, const struct directory *directory,
                               const struct replica_status *status,
                               const struct directory_node *node)
{
    struct placement_cluster cluster;
    enum placement_turn turn;
    const char *detail;

    votes_describe(job->control, directory, status, &cluster);
    turn = placement_turn(&cluster, node->raft_id);
    if ((turn == PLACEMENT_KEEP && directory->repair_after_s > 0) ||
        votes_check_loss(job->control, directory, status, node, &detail) != QH_OK ||
        !witnesses_allow_leaving(directory, status, node->raft_id)) {
        return STEP_NONE;
    }
    return turn == PLACEMENT_DEMOTE_SILENT ? STEP_DEMOTE_SILENT : STEP_DEMOTE;
}

/* A new voter is first added without a role, because only members can connect. It gets its vote
 * once it answers. A witness waits until enough data nodes vote. */
static enum step find_step(const struct job *job, const struct directory *directory,
                           const struct replica_status *status, const struct directory_node *node)
{
    const struct replica_peer_status *peer = replica_status_peer(status, node->raft_id);
    bool voter = peer != NULL && peer->voter, standby = peer != NULL && peer->standby;

    if (!node_kind_votes(node->kind)) {
        if (voter) {
            return find_demotion(job, directory, status, node);
        }
        return standby ? STEP_NONE : STEP_ADD_STANDBY;
    }
    if (voter || node->raft_id == status->id ||
        !witnesses_allow_vote(directory, status, node->kind)) {
        return STEP_NONE;
    }
    if (standby) {
        return votes_can_store(job->control, peer) ? STEP_PROMOTE : STEP_NONE;
    }
    return peer == NULL || replica_hears(control_replica(job->control), peer->id) ? STEP_ADD_VOTER
                                                                                  : STEP_NONE;
}

/* Is there a node that needs a step before @step? */
static bool has_earlier_step(const struct job *job, const struct directory *directory,
                             const struct replica_status *status, enum step step)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (find_step(job, directory, status, &directory->nodes[i]) < step) {
            return true;
        }
    }
    return false;
}

static enum qh_err begin_step(const struct job *job, const struct directory_node *node,
                              enum step step)
{
    struct replica *replica = control_replica(job->control);

    switch (step) {
    case STEP_ADD_STANDBY:
        return replica_add_standby(replica, node->raft_id, node->name, on_stepped, job->state);
    case STEP_PROMOTE:
        return replica_promote(replica, node->raft_id, on_stepped, job->state);
    case STEP_DEMOTE_SILENT:
    case STEP_DEMOTE:
        return replica_demote(replica, node->raft_id, on_stepped, job->state);
    case STEP_ADD_VOTER:
        return replica_add(replica, node->raft_id, node->name, on_stepped, job->state);
    case STEP_NONE:
        break;
    }
    return QH_ENOTFOUND;
}

static void step_next(const struct job *job, const struct directory *directory,
                      const struct replica_status *status)
{
    struct membership *membership = job->state;
    enum step steps[NODES_MAX];

    for (unsigned i = 0; i < directory->node_count; i++) {
        steps[i] = find_step(job, directory, status, &directory->nodes[i]);
    }
    for (enum step step = 0; step < STEP_NONE; step++) {
        for (unsigned i = 0; i < directory->node_count; i++) {
            const struct directory_node *node = &directory->nodes[i];

            /* A step of an exchange waits until the audit trail has the step before it. */
            if (steps[i] == step && step >= STEP_DEMOTE_SILENT && step <= STEP_DEMOTE &&
                voters_await_event(job->node, status)) {
                return;
            }
            if (steps[i] != step || begin_step(job, node, step) != QH_OK) {
                continue;
            }
            membership->changing = true;
            membership->step = step;
            memcpy(membership->name, node->name, sizeof membership->name);
            membership->quiet = left_out_seems(job->control, node->raft_id, status->generation);
            if ((step == STEP_PROMOTE || step == STEP_ADD_VOTER) && !membership->quiet) {
                log_info("making a node a voter: node=%s", node->name);
            }
            return;
        }
    }
}

/* A node may take long to catch up for its vote. A removal does not wait for that, and neither does
 * the demotion of that node. A new voter also lets the steps of a repair pass. */
static bool has_urgent_change(const struct job *job, const struct directory *directory,
                              const struct replica_status *status)
{
    const struct membership *membership = job->state;
    const struct directory_node *waiting = directory_node_by_name(directory, membership->name);

    for (unsigned i = 0; i < status->peer_count; i++) {
        if (must_leave(directory, status, status->peers[i].id)) {
            return true;
        }
    }
    return (waiting != NULL && !node_kind_votes(waiting->kind)) ||
           (membership->step == STEP_ADD_VOTER &&
            has_earlier_step(job, directory, status, STEP_ADD_VOTER));
}

/* Only a leader that can check the records changes the membership. */
static void run(struct job *job)
{
    const struct membership *membership = job->state;
    struct replica_status status;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(job->node->view);

    if (!membership->changing && !control_is_leader(job->control)) {
        return;
    }
    control_status(job->control, &status);
    if (membership->changing && has_urgent_change(job, directory, &status)) {
        replica_interrupt_add(control_replica(job->control));
    }
    /* Removals come first, because a new node may have the name of a removed one. */
    if (status.ready && !membership->changing && !remove_next(job, directory, &status)) {
        step_next(job, directory, &status);
    }
}

const struct job_type membership_job = {
    .needs = JOB_UNLOCKED, .state_size = sizeof(struct membership), .run = run};
