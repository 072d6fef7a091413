/* Writes the metrics of the replicated log and the members, as this node knows them. */
#include <math.h>

#include "hsm/formats.h"
#include "node/disk/quorum_contact.h"
#include "node/metrics/show.h"

static void show_leadership(const struct show *show)
{
    const struct replica_status *status = &show->sample->status;
    uint64_t silence_ms = quorum_contact_age_ms(show->node);

    show_gauge(show, "quadhsm_leading", "1 if this node leads.", status->leading);
    show_gauge(show, "quadhsm_has_leader",
               "1 if this node knows a leader, so that changes are possible.",
               status->leading || status->leader != 0);
    show_gauge(show, "quadhsm_term", "The term of the log. It rises with each election.",
               (double)status->term);
    show_gauge(show, "quadhsm_majority_silence_seconds",
               "Seconds since this node last heard from a majority; +Inf: not since its "
               "machine started.",
               silence_ms == QUORUM_CONTACT_NEVER ? (double)INFINITY : (double)silence_ms / 1000);
    promtext_family(show->text, "quadhsm_leadership_moves_total", PROMTEXT_COUNTER,
                    "Times that this node gave up its leader or its own leadership.");
    for (enum lead_reason reason = 0; reason < LEAD_REASON_COUNT; reason++) {
        promtext_value(show->text, (double)status->moves[reason], "reason",
                       lead_reason_name(reason), NULL);
    }
}

static void show_log(const struct show *show)
{
    const struct replica_status *status = &show->sample->status;
    uint64_t behind = status->commit_index > status->applied_index
                          ? status->commit_index - status->applied_index
                          : 0;

    show_gauge(show, "quadhsm_log_last_index", "The newest entry in this node's log.",
               (double)status->last_index);
    show_gauge(show, "quadhsm_log_applied_index", "The newest entry that this node has applied.",
               (double)status->applied_index);
    show_gauge(show, "quadhsm_log_behind_entries",
               "Committed entries that this node has not applied yet.", (double)behind);
    show_gauge(show, "quadhsm_revision", "The revision of the records.", (double)status->revision);
    show_gauge(show, "quadhsm_records", "Records of the cluster.", (double)status->record_count);
    show_gauge(show, "quadhsm_records_bytes", "Their size.", (double)status->data_size);
    show_gauge(show, "quadhsm_store_bytes", "Size of the store, as its limit counts it.",
               (double)store_snapshot_size(status->record_count, status->data_size));
}

static void show_backup(const struct show *show)
{
    uint64_t made_unix_s = show->sample->backup_unix_s;
    uint64_t now_unix_s = node_unix_ms(show->node) / 1000;

    promtext_family(show->text, "quadhsm_backup_age_seconds", PROMTEXT_GAUGE,
                    "Seconds since the cluster's last backup; absent if there was none.");
    if (made_unix_s != 0) {
        promtext_value(show->text, (double)now_unix_s - (double)made_unix_s, NULL);
    }
    promtext_family(show->text, "quadhsm_backup_copy_age_seconds", PROMTEXT_GAUGE,
                    "Age of the last backup with a checked copy; absent if there is none.");
    if (show->sample->copy.unix_s != 0) {
        promtext_value(show->text, (double)now_unix_s - (double)show->sample->copy.unix_s, NULL);
    }
    show_gauge(show, "quadhsm_backup_copy_failing",
               "1 if a job's last copy of a backup has failed.",
               show->sample->concerns.texts[FACTS_COPY_FAILED][0] != '\0');
}

static void show_master_key(const struct show *show)
{
    const struct facts_master_key *key = &show->sample->master_key;

    promtext_family(show->text, "quadhsm_master_key_age_seconds", PROMTEXT_GAUGE,
                    "Seconds since the master key was made; absent on a node without it.");
    if (key->made_unix_s != 0) {
        promtext_value(show->text, (double)key->age_s, NULL);
    }
    promtext_family(show->text, "quadhsm_exposed_secrets", PROMTEXT_GAUGE,
                    "Keys, PINs and credentials that a stolen node had, also if acknowledged.");
    if (key->known) {
        promtext_value(show->text, (double)key->exposed_objects, "kind", "key", NULL);
        promtext_value(show->text, key->exposed_pins, "kind", "pin", NULL);
        promtext_value(show->text, key->exposed_credentials, "kind", "credential", NULL);
    }
}

static void show_trail(const struct show *show)
{
    const struct facts_trail *trail = &show->sample->trail;
    const struct {
        const char *name, *help;
        uint64_t value;
    } gauges[] = {
        {"quadhsm_audit_events", "The newest events that the audit trail has.", trail->events},
        {"quadhsm_audit_events_max", "Their limit.", trail->events_max},
        {"quadhsm_audit_unexported_events", "Events since the last export.", trail->unexported},
        {"quadhsm_audit_lost_events", "Those of them that have left the trail.", trail->lost},
        {"quadhsm_audit_held_events",
         "Older security officer events that are not dropped, because approvals are on.",
         trail->held ? trail->so_events : 0},
        {"quadhsm_audit_officer_events_max", "The limit for older officer events.",
         trail->officer_events_max},
    };

    for (size_t i = 0; i < sizeof gauges / sizeof gauges[0]; i++) {
        promtext_family(show->text, gauges[i].name, PROMTEXT_GAUGE, gauges[i].help);
        if (trail->events_max > 0) {
            promtext_value(show->text, (double)gauges[i].value, NULL);
        }
    }
}

/* Each of these faults needs an operator. */
static void show_faults(const struct show *show)
{
    const struct replica_status *status = &show->sample->status;

    promtext_family(show->text, "quadhsm_history_fault", PROMTEXT_GAUGE,
                    "1 if the history is damaged: the cluster lost changes, the leader contradicts "
                    "this node or forged entries, or records differ.");
    promtext_value(show->text, show->sample->lost_revision != 0, "fault", "lost", NULL);
    promtext_value(show->text, status->contradicted_by != 0, "fault", "contradicted", NULL);
    promtext_value(show->text, status->forged_by != 0, "fault", "forged", NULL);
    promtext_value(show->text, status->differs, "fault", "differs", NULL);
}

/* A replica has no series for other replicas, so the series of a cluster grow linearly with its
 * nodes. The voters have them all. */
static void show_reached(const struct show *show, const struct directory *directory)
{
    const struct replica_status *status = &show->sample->status;

    promtext_family(show->text, "quadhsm_member_up", PROMTEXT_GAUGE,
                    "1 if the member answers this node.");
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct directory_node *node = directory_node(directory, status->peers[i].id);

        if (status->peers[i].unlinked) {
            continue;
        }
        promtext_value(show->text, show->sample->hears[i], "member", status->peers[i].name,
                       "region", node != NULL ? node->region : "", "role",
                       node_kind_name(node != NULL ? node->kind : NODE_KIND_HSM), NULL);
    }
}

enum figure { FIGURE_VOTER, FIGURE_DISK_LOW, FIGURE_CLOCK, FIGURE_ROUND_TRIP, FIGURE_BEHIND };

/* Returns NAN if the figure is not known. Only the leader knows how far a member is behind, once
 * the member has answered it. */
static double figure_of(const struct replica_status *status, const struct replica_peer_status *peer,
                        enum figure figure)
{
    uint64_t match = peer->id == status->id ? status->last_index : peer->match_index;
    uint64_t behind = status->last_index > match ? status->last_index - match : 0;
    const double figures[] = {
        [FIGURE_VOTER] = peer->voter,
        [FIGURE_DISK_LOW] = peer->space_few,
        [FIGURE_CLOCK] = peer->clock_known ? (double)peer->clock_ms / 1000 : (double)NAN,
        [FIGURE_ROUND_TRIP] = peer->round_trip_us != 0 ? peer->round_trip_us / 1e6 : (double)NAN,
        [FIGURE_BEHIND] = status->leading && match != 0 ? (double)behind : (double)NAN,
    };

    return figures[figure];
}

static void show_peers(const struct show *show, enum figure figure, const char *name,
                       const char *help)
{
    const struct replica_status *status = &show->sample->status;

    promtext_family(show->text, name, PROMTEXT_GAUGE, help);
    for (unsigned i = 0; i < status->peer_count; i++) {
        double value = figure_of(status, &status->peers[i], figure);

        if (!status->peers[i].unlinked && !isnan(value)) {
            promtext_value(show->text, value, "member", status->peers[i].name, NULL);
        }
    }
}

static void show_members(const struct show *show, const struct directory *directory)
{
    show_peers(show, FIGURE_VOTER, "quadhsm_member_voter",
               "1 if the member votes; 0 for a replica, and while it joins.");
    show_peers(show, FIGURE_DISK_LOW, "quadhsm_member_disk_low",
               "1 if the member's disk is almost full.");
    promtext_family(show->text, "quadhsm_member_drained", PROMTEXT_GAUGE,
                    "1 if an operator told clients to use the other nodes.");
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct replica_peer_status *peer =
            replica_status_peer(&show->sample->status, node->raft_id);

        if (peer == NULL || !peer->unlinked) {
            promtext_value(show->text, node->drained, "member", node->name, NULL);
        }
    }
    show_peers(show, FIGURE_CLOCK, "quadhsm_member_clock_difference_seconds",
               "How far the member's clock is ahead of this node's.");
    show_gauge(show, "quadhsm_clock_error_seconds",
               "How far most other clocks are ahead of this node's; 0 if they agree.",
               (double)atomic_load(&show->node->clock_error_ms) / 1000);
    show_peers(show, FIGURE_ROUND_TRIP, "quadhsm_member_round_trip_seconds",
               "Time of a round trip between this node and the member, as TCP measures it.");
    show_peers(show, FIGURE_BEHIND, "quadhsm_member_behind_entries",
               "Entries of the log that the member does not have yet; only the leader knows.");
}

void show_cluster(const struct show *show)
{
    const struct directory *directory;

    if (!show->sample->member) {
        return;
    }
    show_leadership(show);
    show_log(show);
    show_faults(show);
    show_backup(show);
    show_master_key(show);
    show_trail(show);
    VIEW_SCOPED;
    directory = view_directory(show->node->view);
    show_gauge(show, "quadhsm_format_version", "The newest format version that the cluster writes.",
               formats_writable(directory));
    show_gauge(show, "quadhsm_format_held", "1 if the cluster moves to no newer format by itself.",
               directory->hold.held);
    show_reached(show, directory);
    show_members(show, directory);
}
