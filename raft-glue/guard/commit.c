/* Tells followers what is committed without waiting for the next heartbeat.
 *
 * What libraft does: a follower learns the leader's commit index from the next AppendEntries. In a
 * quiet cluster this is the next heartbeat. A proposal is answered when the proposing node's own
 * replica has applied it. A write through a follower would therefore take up to a heartbeat
 * interval longer than its replication.
 * What is done here: the leader sends an AppendEntries without entries, which begins at the end of
 * what the follower is known to have.
 * Why that is safe: it is a normal heartbeat, only at another time. */
#include <string.h>

#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

static struct guard_told *find_told(struct guard *guard, raft_id server)
{
    for (unsigned i = 0; i < GUARD_TOLD_MAX; i++) {
        if (guard->told[i].server == server) {
            return &guard->told[i];
        }
    }
    return NULL;
}

void guard_note_told(struct guard *guard, const struct raft_message *message)
{
    struct guard_told *told;

    if (message->type != RAFT_IO_APPEND_ENTRIES) {
        return;
    }
    if (guard->told_term != message->append_entries.term) {
        guard->told_term = message->append_entries.term;
        memset(guard->told, 0, sizeof guard->told);
    }
    told = find_told(guard, message->server_id);
    for (unsigned i = 0; told == NULL && i < GUARD_TOLD_MAX; i++) {
        if (members_find(guard->raft, guard->told[i].server) == NULL) { /* free, or removed */
            told = &guard->told[i];
            told->wanted_index = 0;
        }
    }
    if (told != NULL) {
        told->server = message->server_id;
        told->commit_index = message->append_entries.leader_commit;
    }
}

static void send_commit(struct guard *guard, const struct raft_server *server, raft_index match)
{
    const struct raft *raft = guard->raft;
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES, .server_id = server->id, .server_address = server->address};

    message.append_entries.term = raft->current_term;
    message.append_entries.prev_log_index = match;
    message.append_entries.prev_log_term = guard_log_term(raft, match);
    message.append_entries.leader_commit = raft->commit_index < match ? raft->commit_index : match;
    if (guard_send_own(guard, &message)) { /* otherwise the heartbeat will tell it */
        guard->counters.commits_told++;
    }
}

/* A server that is not yet known to have the entries continues to wait. Its acknowledgement leads
 * to another call of this function. */
static void tell_server(struct guard *guard, struct guard_told *told)
{
    const struct raft *raft = guard->raft;
    const struct raft_progress *progress = guard_progress_of(raft, told->server);

    if (progress == NULL || told->server == raft->id) {
        told->wanted_index = 0;
        return;
    }
    if (progress->state != PROGRESS_PIPELINE || progress->match_index < told->wanted_index ||
        guard_log_term(raft, progress->match_index) == 0) {
        return;
    }
    if (told->commit_index < told->wanted_index) {
        send_commit(guard, members_find(raft, told->server), progress->match_index);
    }
    told->wanted_index = 0;
}

void guard_tell_wanted(struct guard *guard)
{
    if (guard->raft->state != RAFT_LEADER || guard->told_term != guard->raft->current_term) {
        return;
    }
    for (unsigned i = 0; i < GUARD_TOLD_MAX; i++) {
        if (guard->told[i].wanted_index != 0) {
            tell_server(guard, &guard->told[i]);
        }
    }
}

void guard_tell_commit(struct guard *guard, raft_id server)
{
    const struct raft *raft = guard->raft;

    if (guard->depth > 0 || guard->closing || raft->state != RAFT_LEADER ||
        guard->told_term != raft->current_term) {
        return;
    }
    for (unsigned i = 0; i < GUARD_TOLD_MAX; i++) {
        struct guard_told *told = &guard->told[i];

        if (told->server != 0 && (server == 0 || told->server == server) &&
            told->commit_index < raft->commit_index) {
            told->wanted_index = raft->commit_index;
        }
    }
    guard_tell_wanted(guard);
}
