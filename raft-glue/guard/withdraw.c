/* Makes a leader step down, and takes a node out of Raft for a while if its disk has stalled.
 *
 * What libraft does: a leader keeps sending heartbeats while its own write does not finish, and it
 * commits nothing beyond that write. Every node writes terms and votes on the loop, so the next
 * election blocks the loop for as long as the disk hangs.
 * What is done here: libraft gets no message and no tick, and a leader steps down first.
 * Why that is safe: Raft tolerates lost messages, and a leader may step down at any time. */
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

/* raft_transfer() is of no use here, because the leader would have to store the heir's term. If the
 * message is lost, the followers notice the silence. */
static void ask_to_take_over(struct guard *guard, const struct raft_server *heir)
{
    const struct raft *raft = guard->raft;
    struct raft_message message = {
        .type = RAFT_IO_TIMEOUT_NOW, .server_id = heir->id, .server_address = heir->address};

    message.timeout_now.term = raft->current_term;
    message.timeout_now.last_log_index = guard_log_last(raft);
    message.timeout_now.last_log_term = guard_log_term(raft, guard_log_last(raft));
    (void)guard_send_own(guard, &message);
}

/* libraft has no function for this. It steps down at the end of an election time-out in which no
 * majority has answered (libraft's tick.c). */
static void step_down(struct guard *guard, raft_id heir)
{
    struct raft *raft = guard->raft;
    const struct raft_server *server = members_find(raft, heir);

    if (server != NULL) {
        ask_to_take_over(guard, server);
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft->leader_state.progress[i].recent_recv = false;
    }
    raft->election_timer_start = raft->io->time(raft->io) - raft->election_timeout;
    guard->tick_cb(&guard->io);
}

void guard_step_down(struct guard *guard, raft_id heir)
{
    if (guard->depth > 0 || guard->closing || guard->restart_wanted ||
        guard->raft->state != RAFT_LEADER) {
        return;
    }
    guard_enter(guard);
    step_down(guard, heir);
    guard_leave(guard);
}

bool guard_withdraw(struct guard *guard, raft_id heir)
{
    struct raft *raft = guard->raft;

    /* Without R5, libraft would answer a leader that it has forgotten. */
    if (guard->depth > 0 || guard->closing || guard->tick_cb == NULL ||
        !guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY)) {
        return false;
    }
    guard_enter(guard);
    if (raft->state == RAFT_LEADER) {
        step_down(guard, heir);
    } else if (raft->state == RAFT_FOLLOWER) {
        guard_drop_leader(raft);
    }
    guard->withdrawn = raft->state != RAFT_LEADER;
    guard_leave(guard);
    return guard->withdrawn;
}

/* The node listens for a leader during a whole time-out, before it asks for votes. */
void guard_return(struct guard *guard)
{
    guard->withdrawn = false;
    guard->raft->election_timer_start = guard->inner->time(guard->inner);
}

uint64_t guard_oldest_write(const struct guard *guard)
{
    return guard->writes_inflight > 0 ? guard->writes_finished + 1 : 0;
}
