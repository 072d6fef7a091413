/* Counts the votes in the records and in the membership. See votes.h. */
#include "node/control/votes.h"

#include <string.h>

#include "base/explain.h"
#include "node/control/witnesses.h"
#include "wire/frame.h"
#include "wire/kind.h"
#include "wire/detail.h"

bool votes_can_store(const struct control *control, const struct replica_peer_status *peer)
{
    return replica_stores(control_replica(control), peer->id);
}

/* ---- gaining and losing a vote ---- */

QH_RESULT votes_check_room(const struct directory *directory, enum node_kind kind,
                           const struct directory_node *replaced, const char **ret_detail)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < directory->node_count; i++) {
        voters += &directory->nodes[i] != replaced && node_kind_votes(directory->nodes[i].kind);
    }
    if (node_kind_votes(kind) && voters >= VOTERS_MAX) {
        return explain_limit(ret_detail,
                             "the cluster has the maximum number of voters, %u: let further nodes "
                             "join as replicas, or demote or remove a voter first",
                             VOTERS_MAX);
    }
    return QH_OK;
}

static bool keeps_vote(const struct directory *directory, const struct replica_peer_status *peer)
{
    const struct directory_node *node = directory_node(directory, peer->id);

    return peer->voter && (node != NULL ? node_kind_votes(node->kind)
                                        : !directory_is_removed(directory, peer->id));
}

/* The invariants refuse the removal of the last data node, with the better reason. */
static bool has_other_data_node(const struct directory *directory,
                                const struct directory_node *node)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (&directory->nodes[i] != node && node_kind_has_master_key(directory->nodes[i].kind)) {
            return true;
        }
    }
    return false;
}

QH_RESULT votes_check_loss(const struct control *control, const struct directory *directory,
                           const struct replica_status *status, const struct directory_node *node,
                           const char **ret_detail)
{
    const struct replica_peer_status *member = replica_status_peer(status, node->raft_id);
    unsigned voters = 0, answering = 0, damaged = 0, sound = 0;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (peer->id != node->raft_id && keeps_vote(directory, peer)) {
            const struct directory_node *other = directory_node(directory, peer->id);

            voters++;
            answering += votes_can_store(control, peer);
            damaged += peer->history_damaged;
            sound += votes_can_store(control, peer) && !peer->history_damaged && other != NULL &&
                     node_kind_has_master_key(other->kind);
        }
    }
    if (voters > 0 && answering <= voters / 2) {
        *ret_detail = detail_mark(
            DETAIL_REASON_QUORUM_AT_RISK,
            "the other nodes that answer are not a majority without it, so changes would "
            "wait for ever: first start or remove the nodes that do not answer or refuse "
            "the leader");
        return QH_EREFUSED;
    }
    if (member == NULL || !member->voter || !has_other_data_node(directory, node)) {
        return QH_OK;
    }
    if (damaged > 0 && sound == 0) {
        *ret_detail = "no other voter with keys has the cluster's history: first remove the nodes "
                      "that `quadhsm cluster status` names, and let them join anew";
        return QH_EREFUSED;
    }
    if (voters == 0) {
        *ret_detail = "it is the only voter: first promote a replica with `quadhsm node promote "
                      "NAME`, or join another hsm node and wait until it votes";
        return QH_EREFUSED;
    }
    return witnesses_check_loss(directory, status, node, ret_detail);
}

static QH_RESULT check_promotion(const struct control *control, const struct directory *directory,
                                 const struct replica_status *status,
                                 const struct directory_node *node, const char **ret_detail)
{
    const struct replica_peer_status *peer = replica_status_peer(status, node->raft_id);

    if (peer == NULL || !votes_can_store(control, peer)) {
        *ret_detail = "the node does not answer or its disk has stalled, so its vote would be "
                      "missing: `quadhsm cluster status` shows what to do";
        return QH_EREFUSED;
    }
    if (peer->history_damaged) {
        *ret_detail =
            "the node's history differs from the leader's: remove it, and let it join anew";
        return QH_EREFUSED;
    }
    return votes_check_room(directory, node_kind_with_vote(node->kind, true), node, ret_detail);
}

static QH_RESULT check_demotion(const struct control *control, const struct directory *directory,
                                const struct replica_status *status,
                                const struct directory_node *node, const char **ret_detail)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (&directory->nodes[i] != node && node_kind_may_lead(directory->nodes[i].kind)) {
            return votes_check_loss(control, directory, status, node, ret_detail);
        }
    }
    *ret_detail = "no other node could lead: first promote a replica with `quadhsm node promote "
                  "NAME`, or join another hsm node and wait until it votes";
    return QH_EREFUSED;
}

QH_RESULT votes_check_change(const struct control *control, const struct directory *directory,
                             const struct directory_node *node, bool votes, const char **ret_detail)
{
    struct replica_status status;

    control_status(control, &status);
    if (node_kind_votes(node->kind) == votes) {
        return QH_OK;
    }
    return votes ? check_promotion(control, directory, &status, node, ret_detail)
                 : check_demotion(control, directory, &status, node, ret_detail);
}

void votes_set(Qhrec__Node *record, const struct control *control, uint64_t raft_id, bool votes)
{
    struct replica_status status;
    const struct replica_peer_status *peer;

    control_status(control, &status);
    peer = replica_status_peer(&status, raft_id);
    /* Without its vote, the survivor of a recovery would look like a node that was left out. */
    if (peer != NULL && peer->voter) {
        record->generation = status.generation;
    }
    record->vote_moved = false;
    wire_kind_set(&record->base, node_kind_with_vote(wire_kind(&record->base), votes));
}

QH_RESULT votes_put(struct change_list *list, const struct control *control, uint64_t raft_id,
                    bool votes)
{
    struct record_key key = record_key_node(raft_id);
    MESSAGE_SCOPED Qhrec__Node *record = NULL;
    enum qh_err err = control_load_record(control, &key, &qhrec__node__descriptor, &record);

    if (err != QH_OK) {
        return err;
    }
    votes_set(record, control, raft_id, votes);
    return change_update_record(list, control, &key, &record->base);
}

/* ---- the members for the placement ---- */

unsigned votes_region(const struct directory *directory, const char *region)
{
    unsigned index = 0;

    while (index < directory->node_count && strcmp(directory->nodes[index].region, region) != 0) {
        index++;
    }
    return index;
}

/* A member that is being promoted gets no second promotion. */
static bool is_fit(const struct control *control, const struct replica_status *status,
                   const struct directory_node *node, const struct replica_peer_status *peer)
{
    return status->leading && (peer->voter || !node_kind_votes(node->kind)) &&
           (peer->match_index != 0 || peer->id == status->id) &&
           replica_is_fit(control_replica(control), peer->id);
}

void votes_describe(const struct control *control, const struct directory *directory,
                    const struct replica_status *status, struct placement_cluster *ret_cluster)
{
    ret_cluster->leader = status->leading ? status->id : status->leader;
    ret_cluster->count = 0;
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];
        const struct directory_node *node = directory_node(directory, peer->id);

        if (node != NULL && (peer->voter || peer->standby)) {
            ret_cluster->members[ret_cluster->count++] = (struct placement_member){
                .id = peer->id,
                .region = votes_region(directory, node->region),
                .voter = node_kind_votes(node->kind),
                .has_vote = peer->voter,
                .witness = !node_kind_has_master_key(node->kind),
                .fit = is_fit(control, status, node, peer),
                .silent_ms = !votes_can_store(control, peer),
                .round_trip_ms = peer->round_trip_us / 1000,
            };
        }
    }
}
