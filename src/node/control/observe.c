/* Gathers the facts that this node knows about its cluster. */
#include "node/control/observe.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "hsm/formats.h"
#include "node/control/crash_names.h"
#include "node/disk/quorum_contact.h"
#include "proto/quadhsm.pb-c.h"

bool observe_hangs(const struct sample *sample)
{
    return sample->taken_ms == 0 || clock_monotonic_ms() > sample->taken_ms + OBSERVE_OLD_MS;
}

bool observe_disk_stalled(const struct node *node, const struct sample *sample)
{
    const struct replica_peer_status *own = replica_status_peer(&sample->status, sample->status.id);

    if (sample->status.disk.fault != DISK_FAULT_NONE) { /* Writes fail, but nothing waits. */
        return sample->status.disk_wait_ms > 0 || atomic_load(&node->control_blocked);
    }
    return (own != NULL && own->condition.disk_wait_ms > 0) || node_is_stalled(node);
}

enum node_kind observe_own_kind(const struct node *node, uint64_t raft_id)
{
    VIEW_SCOPED;
    const struct directory_node *record = directory_node(view_directory(node->view), raft_id);

    return record != NULL ? record->kind : node->config->kind;
}

/* ---- The members. */

static enum facts_state own_state(const struct node *node)
{
    if (!node_kind_serves(node->config->kind)) {
        return FACTS_UNASKED;
    }
    switch (atomic_load(&node->readiness)) {
    case QUADHSM__READINESS__READINESS_READY:
        return FACTS_READY;
    case QUADHSM__READINESS__READINESS_LOCKED:
        return FACTS_LOCKED;
    case QUADHSM__READINESS__READINESS_DRAINING:
        return FACTS_DRAINING;
    case QUADHSM__READINESS__READINESS_STALE:
        return FACTS_STALE;
    default:
        return FACTS_STARTING;
    }
}

static uint64_t find_all(const struct replica_status *status,
                         const struct condition_members *members)
{
    uint64_t nodes = 0;

    for (unsigned i = 0; i < status->peer_count; i++) {
        nodes |= condition_has_member(members, status->peers[i].id) ? FACTS_BIT(i) : 0;
    }
    return nodes;
}

static void add_condition(const struct replica_status *status, const struct replica_condition *from,
                          struct facts_node *member)
{
    member->condition = (struct facts_condition){
        .known = true,
        .disk_wait_ms = from->disk_wait_ms,
        .catching_up = from->catching_up,
        .catch_up_percent = from->catch_up_percent,
        .catch_up_left_s = from->catch_up_left_s,
        .failed_tests = from->failed_tests,
        .wrong_results = from->wrong_results,
        .flags = from->flags,
        .timing = (enum facts_timing)from->timing,
        .unresolved = find_all(status, &from->unresolved),
        .forgotten = find_all(status, &from->forgotten),
    };
    facts_set_disk(&member->condition, from->disk);
    for (unsigned i = 0; i < status->peer_count; i++) {
        facts_add_faults(&member->condition, FACTS_BIT(i),
                         condition_faults_of(&from->faults, status->peers[i].id));
    }
    member->unheard = find_all(status, &from->unheard);
    member->unheard_known = member->connected; /* The last report of a silent node is old. */
}

static void name_congestion(const struct directory *directory, const struct replica_condition *from,
                            struct facts_condition *condition)
{
    const struct directory_partition *partition =
        node_flag_in(from->flags, NODE_FLAG_CONGESTED)
            ? directory_partition(directory, from->congested_by)
            : NULL;

    if (partition != NULL) {
        (void)snprintf(condition->congested_by, sizeof condition->congested_by, "%s",
                       partition->name);
    }
}

static void add_record(const struct directory *directory, uint64_t id, struct facts_node *member)
{
    const struct directory_node *record = directory_node(directory, id);

    member->leaving = directory_is_removed(directory, id);
    if (record != NULL) {
        (void)snprintf(member->region, sizeof member->region, "%s", record->region);
        member->kind = record->kind;
        member->drained = record->drained;
        member->vote_moved = record->vote_moved;
        member->certificate_ends_unix_s = record->certificate_ends_unix_s;
    }
}

static void add_member(const struct node *node, const struct sample *sample,
                       const struct directory *directory, unsigned index, struct facts_node *member)
{
    const struct replica_status *status = &sample->status;
    const struct replica_peer_status *peer = &status->peers[index];
    bool self = peer->id == status->id;
    bool older = peer->format != 0 && peer->format < formats_current(); /* reports no version */

    *member = (struct facts_node){
        .kind = peer->standby ? NODE_KIND_REPLICA : NODE_KIND_HSM, /* unless it has a record */
        .voter = peer->voter,
        .standby = !peer->voter,
        .relayed = peer->unlinked,
        .leader = status->leading ? self : peer->id == status->leader,
        .self = self,
        .connected = sample->hears[index],
        .silent = peer->connected && !sample->hears[index],
        .hangs = self && observe_hangs(sample),
        .left_out = condition_has_member(&sample->left_out, peer->id),
        .stolen = condition_has_member(&sample->stolen, peer->id),
        .disk_blocks = self && atomic_load(&node->control_blocked),
        .disk_full = peer->space_few,
        .history_damaged = peer->history_damaged,
        .refuses_leader = peer->refuses_leader,
        .behind_known = status->leading && (self || peer->match_index != 0),
        .state = sample->locked[index] ? FACTS_LOCKED : FACTS_UNASKED,
        .round_trip_ms = peer->round_trip_us != 0 ? peer->round_trip_us / 1000.0 : -1,
        .clock_known = peer->clock_known,
        .clock_ms = peer->clock_ms,
    };
    (void)snprintf(member->name, sizeof member->name, "%s", peer->name);
    (void)snprintf(member->version, sizeof member->version, "%s",
                   older ? "(older)" : peer->condition.version);
    if (member->behind_known && !self && peer->match_index < status->last_index) {
        member->entries_behind = status->last_index - peer->match_index;
    }
    if (peer->condition_known) {
        add_condition(status, &peer->condition, member);
        name_congestion(directory, &peer->condition, &member->condition);
        member->condition.crash =
            crash_names_describe(directory, &peer->condition.crash, peer->condition.crash_others);
    }
    add_record(directory, peer->id, member);
    if (self) {
        member->state = own_state(node);
        member->majority_age_ms =
            node_kind_serves(node->config->kind) ? quorum_contact_age_ms(node) : 0;
    }
}

/* Add the nodes that have a record, but are not in the membership. */
static void add_outsiders(const struct sample *sample, const struct directory *directory,
                          struct facts *facts)
{
    for (unsigned i = 0; i < directory->node_count && facts->node_count < NODES_MAX; i++) {
        const struct directory_node *record = &directory->nodes[i];
        struct facts_node *member = &facts->nodes[facts->node_count];

        if (facts_find(facts, record->name) < 0) {
            (void)snprintf(member->name, sizeof member->name, "%s", record->name);
            member->left_out = condition_has_member(&sample->left_out, record->raft_id);
            member->self = member->connected = record->raft_id == sample->status.id;
            add_record(directory, record->raft_id, member);
            facts->node_count++;
        }
    }
}

/* ---- The cluster. */

static void name_forger(const struct replica_status *status, struct facts *facts)
{
    if (status->forged_by == 0) {
        return;
    }
    (void)snprintf(facts->forged_by, sizeof facts->forged_by, "%" PRIu64, status->forged_by);
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].id == status->forged_by) {
            (void)snprintf(facts->forged_by, sizeof facts->forged_by, "%s", status->peers[i].name);
        }
    }
}

static void add_directory(const struct view *view, const struct directory *directory,
                          struct facts *facts)
{
    (void)snprintf(facts->cluster, sizeof facts->cluster, "%s", directory->cluster_name);
    facts->store_size_max = directory->store_size_max;
    facts->client_count = directory->client_count;
    facts->frozen = directory->frozen;
    facts->repair_after_s = directory->repair_after_s;
    facts->preferred_count = directory->preferred_count;
    memcpy(facts->preferred, directory->preferred, sizeof facts->preferred);
    for (unsigned i = 0; i < directory->partition_count && i < PARTITIONS_MAX; i++) {
        struct facts_partition *partition = &facts->partitions[facts->partition_count++];

        (void)snprintf(partition->name, sizeof partition->name, "%s",
                       directory->partitions[i].name);
        partition->max_staleness_s = directory->partitions[i].rules.max_staleness_s;
        partition->uses_all =
            directory->partitions[i].rules.uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL;
        partition->uses_required = directory->partitions[i].rules.uses_required != 0;
        partition->objects_max = directory->partitions[i].rules.objects_max;
        partition->incomplete = directory->partitions[i].incomplete;
        partition->returning = directory->partitions[i].returning || partition->incomplete;
        partition->objects = view_object_count(view, directory->partitions[i].id);
    }
}

static void gather(const struct node *node, const struct sample *sample, struct facts *facts)
{
    const struct replica_status *status = &sample->status;
    const struct directory *directory;

    facts->now_unix_s = node_unix_ms(node) / 1000;
    facts->lost_revision = sample->lost_revision;
    facts->store_size = store_snapshot_size(status->record_count, status->data_size);
    facts->concerns = sample->concerns;
    facts->locked_pins = sample->locked_pins;
    facts->last_tries = sample->last_tries;
    facts->gateways = sample->gateways;
    facts->backup_unix_s = sample->backup_unix_s;
    facts->backup_age_s = (int64_t)(facts->now_unix_s - sample->backup_unix_s);
    facts->copy = sample->copy;
    facts->trail = sample->trail;
    facts->master_key = sample->master_key;
    facts->worn = sample->worn;
    name_forger(status, facts);
    VIEW_SCOPED;
    directory = view_directory(node->view);
    for (unsigned i = 0; i < status->peer_count; i++) {
        add_member(node, sample, directory, i, &facts->nodes[facts->node_count++]);
    }
    add_outsiders(sample, directory, facts);
    add_directory(node->view, directory, facts);
}

QH_RESULT observe_cluster(const struct node *node, const struct sample *sample,
                          struct observation **ret_observation)
{
    struct observation *observation = malloc(sizeof *observation);

    if (observation == NULL) {
        return QH_ENOMEM;
    }
    /* Most of the room for findings stays unused, so it is not cleared. */
    memset(&observation->facts, 0, sizeof observation->facts);
    gather(node, sample, &observation->facts);
    verdict_judge(&observation->facts, &verdict_default_limits, &observation->verdict);
    *ret_observation = observation;
    return QH_OK;
}

QH_RESULT observe_now(const struct node *node, struct observation **ret_observation)
{
    struct sample sample = {0};

    sample_fill(node, &sample);
    return observe_cluster(node, &sample, ret_observation);
}
