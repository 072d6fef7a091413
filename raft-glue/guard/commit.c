/* Tells followers what is committed without waiting for the next heartbeat.
 *
 * What libraft does: a follower learns the leader's commit index from the next AppendEntries. In a
 * quiet cluster this is the next heartbeat. A proposal is answered when the proposing node's own
 * replica has applied it. A write through a follower would therefore take up to a heartbeat
 * interval longer than its replication.
 *
 * What the leader does: it sends a notice, which is an AppendEntries without entries. The notice
 * leaves as soon as the committed entries have been sent, and does not wait for their
 * acknowledgement. A distant follower thus learns of a commit after half a round trip. No notice is
 * sent if another message has carried the commit index.
 * Why that is safe: it is a normal heartbeat, only at another time. It names the index and term of
 * an entry, and commits nothing beyond that entry. A follower that lacks the entry rejects it.
 *
 * What the follower does: a notice may arrive while its entries are being written. libraft then
 * commits only what is stored, and forgets the rest. The guard keeps the index, and repeats the
 * notice to libraft after each write, up to the last stored entry.
 * Why that is safe: the guard keeps an index only after all rules of recv.c have passed and lowered
 * it, and only if the log has the entry that the notice names. By Raft's log matching, the log then
 * equals the leader's up to that index. It stays so during the term, because a leader never
 * replaces its own entries, and the index is not used in another term. The repetition is thus a
 * heartbeat that the leader could have sent. It gets no answer and does not restart the election
 * timer, so it affects neither a majority nor an election. Nothing is applied before it is stored.
 *
 * A follower of an older release keeps no index, and the leader does not know its release. If an
 * answer shows that the notice may have come before the end of the write, the leader therefore
 * sends a second notice after the acknowledgement. The next heartbeat replaces a lost notice. */
#include <string.h>

#include "base/number.h"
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
            *told = (struct guard_told){.server = message->server_id};
        }
    }
    if (told == NULL) {
        return;
    }
    told->commit_index = message->append_entries.leader_commit;
    if (message->append_entries.n_entries > 0) {
        told->early_index = 0; /* libraft keeps this commit index until the entries are stored. */
    }
}

void guard_note_stored(struct guard *guard, raft_id server,
                       const struct raft_append_entries_result *result)
{
    struct guard_told *told = find_told(guard, server);

    if (told != NULL && result->last_log_index < told->early_index) {
        told->must_repeat = true;
    }
}

/* A notice of this term that names the entry at @index. */
static struct raft_message make_notice(const struct raft *raft, raft_id peer, const char *address,
                                       raft_index index, raft_index commit_index)
{
    return (struct raft_message){
        .type = RAFT_IO_APPEND_ENTRIES,
        .server_id = peer,
        .server_address = address,
        .append_entries = {.term = raft->current_term,
                           .prev_log_index = index,
                           .prev_log_term = guard_log_term(raft, index),
                           .leader_commit = number_min(commit_index, index)}};
}

/* If this fails, the next heartbeat tells the server. */
static void send_notice(struct guard *guard, raft_id server, raft_index index)
{
    const struct raft *raft = guard->raft;
    struct raft_message notice =
        make_notice(raft, server, members_find(raft, server)->address, index, raft->commit_index);

    if (notice.append_entries.prev_log_term != 0 && guard_send_own(guard, &notice)) {
        guard->counters.commits_told++;
    }
}

/* A server to which the entries have not been sent continues to wait. Each event of libraft leads
 * to another call of this function. */
static void tell_server(struct guard *guard, struct guard_told *told)
{
    const struct raft *raft = guard->raft;
    const struct raft_progress *progress = guard_progress_of(raft, told->server);
    raft_index wanted = told->wanted_index;

    if (progress == NULL || told->server == raft->id) {
        *told = (struct guard_told){0};
        return;
    }
    if (progress->state != PROGRESS_PIPELINE || progress->next_index <= wanted) {
        return;
    }
    told->wanted_index = 0;
    if (told->commit_index < wanted) {
        told->early_index = progress->match_index < wanted ? wanted : 0;
        told->must_repeat = false;
        send_notice(guard, told->server, number_max(wanted, progress->match_index));
    } else if (told->early_index != 0 && progress->match_index >= told->early_index) {
        told->early_index = 0;
        if (told->must_repeat) {
            send_notice(guard, told->server, progress->match_index);
        }
    }
}

void guard_tell_wanted(struct guard *guard)
{
    if (guard->raft->state != RAFT_LEADER || guard->told_term != guard->raft->current_term) {
        return;
    }
    for (unsigned i = 0; i < GUARD_TOLD_MAX; i++) {
        if (guard->told[i].wanted_index != 0 || guard->told[i].early_index != 0) {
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

void guard_keep_notice(struct guard *guard, const struct raft_append_entries *args)
{
    const struct raft *raft = guard->raft;
    raft_index index = number_min(args->leader_commit, args->prev_log_index);

    if (index > raft->last_stored && args->prev_log_term != 0 &&
        guard_log_term(raft, args->prev_log_index) == args->prev_log_term) {
        guard->notice_index = index;
        guard->notice_term = args->term;
    }
}

void guard_repeat_notice(struct guard *guard)
{
    struct raft *raft = guard->raft;
    raft_index index = number_min(guard->notice_index, raft->last_stored);
    raft_time timer_start = raft->election_timer_start;
    struct raft_message notice;

    if (index <= raft->commit_index || guard->notice_term != raft->current_term ||
        raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0 ||
        !guard_may_receive(guard)) {
        return;
    }
    notice = make_notice(raft, raft->follower_state.current_leader.id,
                         raft->follower_state.current_leader.address, index, index);
    guard->replaying = true;
    guard->recv_cb(&guard->io, &notice);
    guard->replaying = false;
    raft->election_timer_start = timer_start;
}
