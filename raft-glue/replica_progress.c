/* Says which members make progress, for elections, hand-overs, repair, the status and the probes.
 * It joins what this node measures (log/progress.h) with the reports: each member knows its own
 * disk, and only the leader knows who stores its entries in time. */
#include "base/log.h"
#include "raft-glue/replica_private.h"

/* Returns NULL unless this node follows a leader, and hears its reports. */
static const struct replica_condition *leader_says(const struct replica *replica)
{
    uint64_t leader = replica->guard.role.leader;
    struct peer_view view = {0};

    if (leader != 0 && leader != replica->raft.id) {
        view = replica_reports_view(replica, leader);
    }
    return view.heard && view.says != NULL ? &view.says->condition : NULL;
}

bool replica_progress_is_late(const struct replica *replica, uint64_t id)
{
    const struct replica_condition *says = leader_says(replica);

    return says != NULL ? condition_has_fault(&says->faults, id, PEER_FAULT_LATE)
                        : progress_is_late(&replica->progress, id);
}

/* Returns true if the member has found that it cannot store entries. */
static bool has_own_fault(const struct replica *replica, uint64_t id)
{
    const struct report *says = replica_members_view(replica, id).says;

    if (guard_is_doubtful(&replica->guard, id) ||
        (says != NULL && says->condition.disk.doubt != DISK_DOUBT_NONE)) {
        return true;
    }
    if (id == replica->raft.id) {
        return replica->condition.disk_wait_ms != 0 || replica->guard.contradicted_by != 0;
    }
    return says != NULL &&
           (says->condition.disk_wait_ms != 0 || (says->history_damaged && !says->still_votes));
}

bool replica_stores(const struct replica *replica, uint64_t id)
{
    return replica_hears(replica, id) && !has_own_fault(replica, id) &&
           !replica_progress_is_late(replica, id);
}

bool replica_may_take_over(const struct replica *replica, uint64_t id)
{
    return replica_hears_unlocked(replica, id) && replica_stores(replica, id);
}

/* ---- the leader ---- */

/* In an idle cluster, only the member's own trial writes show that it would be late. */
static bool would_be_late(const struct replica *replica, uint64_t id)
{
    const struct report *says = replica_members_view(replica, id).says;

    return replica_progress_is_late(replica, id) ||
           (says != NULL && says->condition.disk_wait_ms >= PEER_FAULT_LATE_MS);
}

static bool lacks_majority(const struct replica *replica,
                           bool (*is_late)(const struct replica *replica, uint64_t id))
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned voters = 0, late = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            voters++;
            late += is_late(replica, configuration->servers[i].id);
        }
    }
    /* A node that catches up passes through old memberships. */
    return late > 0 && voters - late <= voters / 2 && !replica->lag.behind;
}

bool replica_progress_leader_works(const struct replica *replica)
{
    uint64_t leader = replica->guard.role.leader;

    return leader != 0 && replica->transport != NULL &&
           (leader == replica->raft.id ||
            transport_connected(replica->transport, TRANSPORT_RPC, leader)) &&
           !progress_is_stuck(&replica->progress) &&
           !lacks_majority(replica, replica_progress_is_late);
}

bool replica_makes_progress(const struct replica *replica, uint64_t id)
{
    const struct replica_condition *leader;
    const struct report *says;

    if (!replica_progress_leader_works(replica) || !replica_stores(replica, id) ||
        would_be_late(replica, replica->guard.role.leader) ||
        lacks_majority(replica, would_be_late)) {
        return false;
    }
    leader = leader_says(replica);
    says = replica_members_view(replica, id).says;
    if (leader != NULL && condition_has_member(&leader->unheard, id)) {
        return false;
    }
    return id == replica->raft.id ? !replica->lag.behind
                                  : says == NULL || !says->condition.catching_up;
}

uint32_t replica_progress_faults(const struct replica *replica, uint64_t peer)
{
    if (peer == replica->guard.role.leader) {
        return progress_is_stuck(&replica->progress) ? PEER_FAULT_BIT(PEER_FAULT_STUCK) : 0;
    }
    return progress_is_late(&replica->progress, peer) ? PEER_FAULT_BIT(PEER_FAULT_LATE) : 0;
}

/* ---- resigning ---- */

/* Either channel shows that the server runs, because the other one may be the one that fails. */
static bool is_sound(void *data, const struct raft_server *server)
{
    const struct replica *replica = data;

    return (replica_hears(replica, server->id) ||
            uv_now(replica->loop) <
                replica_net_heard_ms(data, server->id) + replica->raft.election_timeout) &&
           !has_own_fault(replica, server->id);
}

/* Reports and proposals share a connection. */
static bool reaches_leader(void *data, const struct raft_server *server)
{
    const struct replica *replica = data;
    struct peer_view view = replica_reports_view(replica, server->id);

    return view.heard &&
           (view.says == NULL ||
            !condition_has_fault(&view.says->condition.faults, replica->raft.id, PEER_FAULT_STUCK));
}

void replica_progress_start(struct replica *replica)
{
    progress_init(&replica->progress, &replica->guard);
    resign_init(&replica->resign, &replica->failover, &replica->progress,
                (struct resign_ops){
                    .data = replica, .is_sound = is_sound, .reaches_leader = reaches_leader});
}

void replica_progress_tick(struct replica *replica, uint64_t now_ms)
{
    const struct progress_sample sample = {
        .now_ms = now_ms,
        .round_trip_ms = replica->failover.round_trip_ms,
        .proposing = propose_pending(replica->propose) > 0 && !replica->lag.behind &&
                     !has_own_fault(replica, replica->raft.id),
        .answered = propose_counters(replica->propose)->answered,
    };
    enum resign_cause cause;

    progress_tick(&replica->progress, &sample);
    cause = resign_tick(&replica->resign, replica_progress_leader_works(replica), now_ms);
    if (cause != RESIGN_NONE) {
        log_warning("this node gives up the leadership, because %s; check its network for loss and "
                    "for a small MTU",
                    cause == RESIGN_NO_COMMITS ? "its log entries reach no majority"
                                               : "the changes of other nodes do not reach it");
    }
}
