/* Gives the driver of lead/ the replica's connections and reports, and answers the daemon's
 * questions about who may lead. */
#include <string.h>

#include "base/assert.h"
#include "raft-glue/replica_private.h"

/* ---- the driver ---- */

/* Only the membership says whether a data node votes. Its kind may be older or newer. */
static struct lead_peer describe_peer(void *data, raft_id id)
{
    struct replica *replica = data;
    const struct raft_server *server = members_find(&replica->raft, id);
    struct lead_peer peer = {
        .witness = server != NULL && !node_kind_has_master_key(replica_net_kind(replica, server))};

    if (id == replica->raft.id) {
        replica_reports_describe_self(replica, &replica->own_report);
        peer.connected = peer.heard = true;
        peer.outlier = replica->guard.outlier;
        peer.says = &replica->own_report;
    } else if (replica->transport != NULL) {
        struct peer_view view = replica_members_view(replica, id);

        peer.connected = view.connected;
        peer.heard = view.heard;
        peer.outlier = replica_differ_is_outlier(replica, id);
        peer.says = view.says;
    }
    return peer;
}

/* Reports are no sign of a leader, because one that has stepped down still sends them. */
static struct lead_link describe_link(void *data, raft_id id)
{
    const struct transport *transport = ((const struct replica *)data)->transport;

    return (struct lead_link){.heard_ms = transport_heard_ms(transport, TRANSPORT_RAFT, id),
                              .unacked_since_ms = transport_unacked_since_ms(transport, id),
                              .round_trip_ms = transport_peer_distance_ms(transport, id)};
}

static void on_acted(void *data, const struct lead_action *action)
{
    struct replica *replica = data;
    const struct raft_server *server = members_find(&replica->raft, action->node);

    if (action->reason != LEAD_REASON_NONE) {
        lead_reason_log(action->reason, server != NULL ? server->address : NULL);
    }
    if (action->verb == LEAD_WITHDRAW || action->verb == LEAD_RETURN) {
        replica_log_changed(replica);
    }
}

static void on_due(uv_timer_t *timer)
{
    struct replica *replica = timer->data;

    replica_lead_step(replica, uv_now(replica->loop));
}

static void plan_step(struct replica *replica)
{
    uint64_t due_ms = replica->lead.due_ms;
    uint64_t now_ms = uv_now(replica->loop);

    if (due_ms != 0 && replica->propose != NULL) {
        (void)uv_timer_start(&replica->lead_timer, on_due, due_ms > now_ms ? due_ms - now_ms : 0,
                             0);
    }
}

void replica_lead_init(struct replica *replica)
{
    const struct lead_driver_ops ops = {
        .data = replica, .peer = describe_peer, .link = describe_link, .acted = on_acted};

    progress_init(&replica->progress, &replica->guard);
    disk_watch_init(&replica->disk_watch, &replica->guard);
    lead_driver_init(&replica->lead, &replica->guard, &replica->timing.lead, &replica->progress,
                     &replica->disk_watch, ops);
    (void)uv_timer_init(replica->loop, &replica->lead_timer);
    replica->lead_timer.data = replica;
}

void replica_lead_step(struct replica *replica, uint64_t now_ms)
{
    bool held_back;

    lead_driver_step(&replica->lead, now_ms);
    held_back = lead_driver_is_held_back(&replica->lead, now_ms);
    if (held_back != replica->condition.held_back) {
        replica->condition.held_back = held_back;
        replica->report_due_ms = 0;
    }
    if (replica_is_withdrawn(replica)) {
        propose_expire(replica->propose); /* Their clients can ask another node. */
    }
    plan_step(replica);
}

void replica_lead_tick(struct replica *replica, uint64_t now_ms)
{
    struct lead_member self = lead_roster_member(&replica->lead.roster, replica->raft.id);
    const struct progress_sample sample = {
        .now_ms = now_ms,
        .round_trip_ms = replica->lead.view.round_trip_ms,
        .proposing = propose_pending(replica->propose) > 0 && !self.catching_up &&
                     !lead_has_own_fault(&self),
        .answered = propose_counters(replica->propose)->answered,
    };

    progress_tick(&replica->progress, &sample);
    replica_lead_step(replica, now_ms);
}

void replica_lead_peer_gone(struct replica *replica, uint64_t peer)
{
    lead_driver_peer_gone(&replica->lead, peer, uv_now(replica->loop));
    plan_step(replica);
}

void replica_lead_peer_back(struct replica *replica)
{
    lead_driver_peer_back(&replica->lead, uv_now(replica->loop));
    plan_step(replica);
}

/* ---- the daemon ---- */

void replica_set_records(struct replica *replica, const struct lead_record *records, unsigned count)
{
    struct lead_roster *roster = &replica->lead.roster;

    QH_ASSERT(count <= NODES_MAX);
    memcpy(roster->records, records, count * sizeof records[0]);
    roster->record_count = count;
}

QH_RESULT replica_transfer(struct replica *replica, uint64_t id)
{
    const struct raft_server *member = members_find(&replica->raft, id);

    if (member == NULL) {
        return QH_ENOTFOUND;
    }
    if (member->role != RAFT_VOTER || id == replica->raft.id) {
        return QH_EINVAL;
    }
    if (replica->raft.state != RAFT_LEADER) {
        return QH_ENOTLEADER;
    }
    if (replica->change.state != RECONFIGURE_IDLE) {
        return QH_EBUSY;
    }
    lead_driver_wish(&replica->lead, id, uv_now(replica->loop));
    plan_step(replica);
    return QH_OK;
}

uint64_t replica_heir(struct replica *replica)
{
    return lead_decide_heir(&replica->lead.view, &replica->lead.memory, uv_now(replica->loop));
}

bool replica_stores(const struct replica *replica, uint64_t id)
{
    struct lead_member member = lead_roster_member(&replica->lead.roster, id);

    return lead_stores(&member);
}

bool replica_may_take_over(const struct replica *replica, uint64_t id)
{
    struct lead_member member = lead_roster_member(&replica->lead.roster, id);

    return lead_may_take_over(&member);
}

bool replica_is_fit(const struct replica *replica, uint64_t id)
{
    struct lead_member member = lead_roster_member(&replica->lead.roster, id);

    return lead_is_fit(&member);
}

bool replica_lead_works(const struct replica *replica)
{
    uint64_t leader = replica->guard.role.leader;

    return replica->transport != NULL &&
           (leader == replica->raft.id ||
            transport_connected(replica->transport, TRANSPORT_RPC, leader)) &&
           lead_roster_leader_works(&replica->lead.roster);
}

bool replica_makes_progress(const struct replica *replica, uint64_t id)
{
    return replica_lead_works(replica) && lead_roster_makes_progress(&replica->lead.roster, id);
}
