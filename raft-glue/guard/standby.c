/* The guard's rules for standbys, which get the log but have no vote, and the links that a standby
 * needs. Nothing here has an effect in a cluster without standbys. */
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

/* GUARD_R25_STANDBY_HELD_BACK.
 * What libraft does: it sends each entry to the standbys at once. A standby may then have the most
 * recent log, but it cannot be a candidate.
 * Why that is wrong: a voter whose configuration has this server as a voter may need its vote, and
 * does not get it. Nobody is elected until a dead voter returns, although a majority is alive. This
 * happens if the leader dies when only the demoted server has its demotion. It also happens if some
 * voters have a promotion that the next leader lacks, and this leader dies when only the standby
 * has its first entry.
 * What the rule does: a message to a standby ends before a membership change that is not committed.
 * Until an entry of the leader's own term is committed, it ends before any entry that is not. The
 * rest follows as after a full window (flow.c).
 * Why that is safe: a prefix of an AppendEntries is a valid one, and no commit waits for a standby.
 * When the standby gets these entries, a majority of the voters has a log in which it is a standby,
 * and such a voter can be elected without it. */
unsigned guard_count_sendable(const struct guard *guard, raft_id server,
                              const struct raft_append_entries *args)
{
    const struct raft *raft = guard->raft;
    raft_index committed = raft->commit_index;
    raft_index first = committed > args->prev_log_index ? committed - args->prev_log_index : 0;

    if (!guard_has(guard, GUARD_R25_STANDBY_HELD_BACK) || !members_is_standby(raft, server)) {
        return args->n_entries;
    }
    for (raft_index i = first; i < args->n_entries; i++) {
        if (args->entries[i].type == RAFT_CHANGE ||
            guard_log_term(raft, committed) != raft->current_term) {
            return (unsigned)i;
        }
    }
    return args->n_entries;
}

/* GUARD_R26_SILENT_STANDBY_PARKED.
 * What libraft does: for each message it lists all entries that the follower lacks, and keeps them
 * until the message has left. After a failed send, it tries again with each new entry.
 * Why that is wrong: each dead standby adds the length of its backlog to the cost of every change.
 * The heartbeats for a frozen standby wait in the transport, each with such a list, so the leader's
 * memory grows with the square of the time.
 * What the rule does: it parks a standby that cannot be reached or is silent. libraft then probes
 * at the end of the log, and the guard replaces each probe by a heartbeat that refers to no entry.
 * The first answer restores the standby's position.
 * Why that is safe: state and next index only decide what is sent, as in R23. */
void guard_park(struct guard *guard, struct flow *flow)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);

    /* The heartbeats during a snapshot are empty, and the transfer has a time-out of its own. */
    if (!guard_has(guard, GUARD_R26_SILENT_STANDBY_PARKED) ||
        !members_is_standby(guard->raft, flow->server) || progress->state == PROGRESS_SNAPSHOT) {
        return;
    }
    if (flow->parked_index == 0) {
        flow->parked_index = progress->next_index;
    }
    progress->state = PROGRESS_PROBE;
    progress->next_index = guard_log_last(guard->raft) + 1;
}

void guard_note_heard(struct guard *guard, struct flow *flow)
{
    flow->heard_ms = guard_now(guard);
    if (flow->parked_index != 0) {
        guard_progress_of(guard->raft, flow->server)->next_index = flow->parked_index;
        flow->parked_index = 0;
    }
}

void guard_tick_standbys(struct guard *guard)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct flow *flow = &guard->flows[i];

        if (flow->term == guard->raft->current_term &&
            guard_progress_of(guard->raft, flow->server) != NULL &&
            (flow->parked_index != 0 || guard_now(guard) - flow->heard_ms >= FLOW_SILENCE_MS)) {
            guard_park(guard, flow);
        }
    }
}

/* The flow may belong to another server by now, which at worst gets one more heartbeat. */
static void heartbeat_sent(struct raft_io_send *request, int status)
{
    struct flow *flow = request->data;

    (void)status;
    flow->heartbeat_pending = false;
    raft_free(request);
}

int guard_send_parked(struct guard *guard, struct flow *flow, const struct raft_message *message)
{
    struct raft_io_send *request = flow->heartbeat_pending ? NULL : raft_malloc(sizeof *request);
    struct raft_message heartbeat = *message;

    guard_progress_of(guard->raft, flow->server)->last_send = guard_now(guard);
    if (request != NULL) {
        heartbeat.append_entries.entries = NULL;
        heartbeat.append_entries.n_entries = 0;
        request->data = flow;
        flow->heartbeat_pending = true;
        if (guard->inner->send(guard->inner, request, &heartbeat, heartbeat_sent) != 0) {
            heartbeat_sent(request, RAFT_NOCONNECTION);
        }
    }
    return RAFT_NOCONNECTION; /* With this status, libraft releases the entries at once. */
}

/* Links. Answers do not count as requests, because two standbys would then keep their link for
 * ever. */
void guard_note_request(struct guard *guard, const struct raft_message *message)
{
    struct guard_request *place = &guard->requests[0];

    if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT ||
        message->type == RAFT_IO_REQUEST_VOTE_RESULT ||
        !members_is_standby(guard->raft, message->server_id)) {
        return;
    }
    for (unsigned i = 1; i < NODES_MAX && place->server != message->server_id; i++) {
        struct guard_request *other = &guard->requests[i];

        if (other->server == message->server_id || other->end_ms < place->end_ms) {
            place = other;
        }
    }
    *place = (struct guard_request){message->server_id, guard_now(guard) + GUARD_LINK_MS};
}

bool guard_needs_link(const struct guard *guard, raft_id server)
{
    const struct raft *raft = guard->raft;

    if (!members_is_standby(raft, raft->id) || !members_is_standby(raft, server) ||
        server == guard->role.leader) {
        return true;
    }
    for (unsigned i = 0; i < NODES_MAX && guard->requests[i].server != 0; i++) {
        if (guard->requests[i].server == server) {
            return guard_now(guard) < guard->requests[i].end_ms;
        }
    }
    return false;
}
