/* Connects the guard's snapshots in parts with the transport, and publishes how far this node is
 * behind its leader. */
#include <stdio.h>

#include "base/assert.h"
#include "base/log.h"
#include "raft-glue/replica_private.h"

/* A peer without a connection may come back with any release, and its transfer waits for it. */
bool replica_catchup_reads_parts(void *data, raft_id server)
{
    const struct replica *replica = data;

    return replica->link.transport == NULL || !transport_peer_present(replica->transport, server) ||
           transport_peer_reads_parts(replica->transport, server);
}

bool replica_catchup_send_part(void *data, raft_id server, struct bytes frame)
{
    const struct replica *replica = data;

    return replica->link.transport != NULL &&
           transport_peer_reads_parts(replica->transport, server) &&
           transport_send(replica->transport, TRANSPORT_RAFT, server, frame, NULL, 0, NULL, NULL) ==
               QH_OK;
}

/* A node that joins has no configuration yet, but libraft knows the name of its leader. libraft
 * may free that name while it processes the message, so the name is copied. */
enum qh_err replica_catchup_assembled(void *data, raft_id server, struct bytes body)
{
    struct replica *replica = data;
    char name[NODE_NAME_LENGTH_MAX + 1];
    const char *address;
    raft_id leader;

    raft_leader(&replica->raft, &leader, &address);
    QH_ASSERT(leader == server);
    (void)snprintf(name, sizeof name, "%s", address);
    return link_receive(&replica->link, server, name, body);
}

static struct lag_sample take_sample(const struct replica *replica, uint64_t now_ms)
{
    const struct guard *guard = &replica->guard;
    const struct raft_server *self = members_find(&replica->raft, replica->raft.id);

    return (struct lag_sample){
        .now_ms = now_ms,
        .joined = self != NULL && self->role != RAFT_SPARE,
        .leading = guard->role.state == RAFT_LEADER,
        .following = guard->role.state == RAFT_FOLLOWER && guard->role.leader != 0,
        .leader_commit = guard->trusted_commit,
        .last_index = raft_last_index((struct raft *)(uintptr_t)&replica->raft),
        .applied_index = replica->raft.last_applied,
        .log_size = guard->written_size,
        .snapshot_index = guard->incoming.index,
        .snapshot_size = guard->incoming.size,
        .snapshot_received = guard->incoming.received,
        .arriving_size = transport_arriving_size(replica->transport, guard->role.leader),
    };
}

static void tell_lag(struct replica *replica, const struct lag_sample *sample)
{
    const struct lag *lag = &replica->lag;
    bool stalled = lag->behind && sample->now_ms - lag->moved_ms >= REPLICA_STALL_MS;

    if (lag->behind && !replica->condition.catching_up) {
        log_info(
            "catching up: this node is not ready until it has the leader's changes applied=%llu",
            (unsigned long long)sample->applied_index);
    } else if (!lag->behind && replica->condition.catching_up) {
        log_info("%s: applied=%llu",
                 sample->following || sample->leading ? "caught up"
                                                      : "catching up ends without a leader",
                 (unsigned long long)sample->applied_index);
    } else if (stalled && !replica->stall_told) {
        log_warning(
            "catching up has stalled: nothing has arrived for %u s applied=%llu; check this "
            "node's disk, and that the leader reaches its peer address",
            REPLICA_STALL_MS / 1000, (unsigned long long)sample->applied_index);
    }
    replica->stall_told = stalled;
}

void replica_catchup_tick(struct replica *replica, uint64_t now_ms)
{
    struct replica_condition *condition = &replica->condition;
    struct lag_sample sample = take_sample(replica, now_ms);

    if (sample.arriving_size > replica->lag.last.arriving_size) {
        guard_hear_leader(&replica->guard);
    }
    lag_look(&replica->lag, &sample);
    tell_lag(replica, &sample);
    if (condition->catching_up != replica->lag.behind) {
        replica->report_due_ms = 0;
    }
    condition->catching_up = replica->lag.behind;
    condition->catch_up_percent = (uint8_t)replica->lag.percent;
    condition->catch_up_left_s = replica->lag.left_s;
}

struct replica_lag replica_lag(const struct replica *replica)
{
    const struct lag *lag = &replica->lag;

    return (struct replica_lag){
        .behind = lag->behind,
        .joining = lag->behind && !lag->last.joined,
        .outlier = replica->guard.outlier,
        .doubtful = guard_is_doubtful(&replica->guard, replica->raft.id),
        .percent = lag->percent,
        .left_s = lag->left_s,
        .idle_ms = lag->behind ? lag->last.now_ms - lag->moved_ms : 0,
        .leader_commit = replica->guard.trusted_commit,
    };
}
