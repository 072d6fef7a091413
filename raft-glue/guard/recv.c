/* The guard's rules for what libraft receives. Dropping a message is always safe, because Raft
 * tolerates networks that lose messages, and the sender sends it again. */
#include <string.h>

#include "base/number.h"
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

void guard_entries_free(struct raft_entry *entries, unsigned count)
{
    void *batch = NULL;

    for (unsigned i = 0; i < count; i++) {
        if (entries[i].batch != batch) {
            batch = entries[i].batch;
            raft_free(batch);
        }
    }
    raft_free(entries);
}

static void message_discard(struct raft_message *message)
{
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        guard_entries_free(message->append_entries.entries, message->append_entries.n_entries);
    } else if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
        raft_configuration_close(&message->install_snapshot.conf);
        raft_free(message->install_snapshot.data.base);
    }
}

/* GUARD_R13_COMPACTED_PREFIX.
 * What libraft does: it rejects entries that come before the first one in its log, even if its own
 * snapshot contains them. If the message starts at the very first index, it compares nothing, and
 * appends the entries after its last one.
 * Why that is wrong: the log of a follower can begin after the leader's last snapshot, because the
 * follower took a later one or received one. The leader then probes it down to the beginning, and
 * sends its older snapshot. The follower answers that it has a newer one, and this repeats until
 * the leader takes its next snapshot. In a quiet cluster that never happens. The second case
 * destroys the log.
 * What the rule does: it removes the part that the snapshot contains, so that the message begins at
 * the snapshot's last entry.
 * Why that is safe: a snapshot contains only committed entries, and every leader of this term or a
 * later one has them at the same place. */
static void accept_compacted_prefix(struct guard *guard, struct raft_append_entries *args)
{
    const struct raft_log *log = &guard->raft->log;
    raft_index snapshot_index = log->snapshot.last_index;
    raft_index skip;

    if (!guard_has(guard, GUARD_R13_COMPACTED_PREFIX) || args->prev_log_index >= snapshot_index ||
        args->prev_log_index > log->offset) {
        return;
    }
    skip = snapshot_index - args->prev_log_index;
    if (skip < args->n_entries) {
        args->n_entries -= (unsigned)skip;
        memmove(args->entries, args->entries + skip, args->n_entries * sizeof *args->entries);
    } else {
        guard_entries_free(args->entries, args->n_entries);
        args->entries = NULL;
        args->n_entries = 0;
    }
    args->prev_log_index = snapshot_index;
    args->prev_log_term = log->snapshot.last_term;
    guard->counters.prefixes_accepted++;
}

/* GUARD_R16_TRUNCATE_SNAPSHOT.
 * What raft_uv does: it loses a truncation that is requested while a snapshot is being written. It
 * never finishes a snapshot that is requested while a truncation is pending. When an old write
 * finishes, libraft raises its index of stored entries, even if these entries were truncated and
 * received again in the meantime.
 * Why that is wrong: after a restart, the log has entries of a dead leader in place of acknowledged
 * ones. Or a node acknowledges entries that are not on its disk.
 * What the rule does: libraft may truncate only while nothing is being written. A message that
 * would truncate is dropped until then, and an InstallSnapshot until a truncation is on the disk.
 * guard_snapshot_allowed() refuses FSM.snapshot. If a truncation is pending when an asynchronous
 * snapshot has been encoded, io_snapshot_put() in send.c refuses the snapshot. If an
 * InstallSnapshot arrives while this node encodes or writes its own snapshot, libraft itself drops
 * the message.
 * Why that is safe: dropping a message is always safe. */
static bool truncation_may_start(const struct guard *guard)
{
    return !guard_has(guard, GUARD_R16_TRUNCATE_SNAPSHOT) ||
           (guard->snapshots_inflight == 0 && guard->writes_inflight == 0 &&
            !guard->truncate_pending);
}

/* GUARD_R10_CONFIG_ROLLBACK_RESTARTS.
 * What libraft does: it uses a new configuration as soon as it stores the entry. If that entry is
 * truncated, it returns to the last committed configuration. It looks for this one in the log
 * without checking that it is still there. After a restart it does not know that the last
 * configuration in the log may be uncommitted, and does not return at all. It also writes
 * uncommitted configurations into snapshots.
 * Why that is wrong: a null pointer is dereferenced, or the node counts votes in a configuration
 * that never existed.
 * What the rule does: it stops the process, because a restart finds the right configuration in the
 * log. This happens here if libraft would crash. If a configuration change is truncated, it happens
 * in send.c, as soon as the truncation is on the disk and before the node acts on anything
 * else. guard_snapshot_allowed() refuses snapshots while a configuration change is not applied. An
 * installed snapshot ends any change in progress.
 * Why that is safe: a restart loses nothing, and Raft tolerates one at any time. */
static void check_rollback(const struct guard *guard, raft_index conflict)
{
    const struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R10_CONFIG_ROLLBACK_RESTARTS) &&
        raft->configuration_uncommitted_index >= conflict &&
        guard_log_entry(raft, raft->configuration_index) == NULL) {
        guard_restart(guard,
                      "an unfinished membership change at index %llu is being withdrawn and the "
                      "configuration before it is only in the snapshot; restart this node, which "
                      "then finds it (nothing is lost, and no repair is needed)",
                      raft->configuration_uncommitted_index);
    }
}

static bool message_append_entries(struct guard *guard, raft_id leader,
                                   struct raft_append_entries *args)
{
    raft_index conflict;
    raft_index last_compared;

    if (args->term < guard->raft->current_term) {
        return true; /* will be rejected */
    }
    accept_compacted_prefix(guard, args);
    if (guard_entries_contradict(guard, leader, args) ||
        !guard_entries_authentic(guard, leader, args)) {
        return false;
    }
    if (!guard_doubts(guard, leader) && args->leader_commit > guard->trusted_commit) {
        guard->trusted_commit = args->leader_commit;
    }
    conflict = guard_log_conflict(guard->raft, args);
    if (conflict != 0) {
        if (!truncation_may_start(guard)) {
            guard->counters.conflicts_dropped++;
            return false;
        }
        check_rollback(guard, conflict);
    }
    last_compared = args->prev_log_index + args->n_entries;
    /* R1, last part: on a heartbeat, libraft commits up to the end of its log, which may be beyond
     * the entries that were compared. The leader's commit index is also beyond them while this node
     * catches up (R23). */
    if (guard_has(guard, GUARD_R1_ACK_ONLY_VERIFIED) && args->leader_commit > last_compared) {
        args->leader_commit = last_compared;
    }
    guard->pending_term = args->term;
    guard->pending_match = last_compared;
    guard_keep_notice(guard, args);
    return true;
}

static bool message_install_snapshot(struct guard *guard, raft_id leader,
                                     const struct raft_install_snapshot *args)
{
    if (guard_snapshot_contradicts(guard, leader, args) ||
        !guard_snapshot_authentic(guard, leader, args)) {
        return false;
    }
    if (guard_has(guard, GUARD_R16_TRUNCATE_SNAPSHOT) && guard->truncate_pending) {
        guard->counters.conflicts_dropped++;
        return false;
    }
    guard->pending_term = args->term;
    guard->pending_match = args->last_index;
    return true;
}

/* GUARD_R6_ONE_VOTE_A_TERM.
 * What libraft does: while leadership is being transferred, it votes for the chosen node even if it
 * has already voted in this term (electionVote()).
 * Why that is wrong: two candidates can win the same term.
 * What the rule does: it drops such a request. As a last resort, if a second vote in a term reaches
 * io_set_vote() in send.c, the process ends before the vote is written.
 * Why that is safe: a vote may always be refused. */
static bool message_request_vote(struct guard *guard, const struct raft_request_vote *args)
{
    const struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R6_ONE_VOTE_A_TERM) && !args->pre_vote && raft->transfer != NULL &&
        args->term == raft->current_term && guard->vote != 0 && guard->vote != args->candidate_id) {
        guard->counters.votes_refused++;
        return false;
    }
    return true;
}

/* GUARD_R3_NO_VOTE_UNPERSISTED.
 * What libraft does: it stands for election while received entries or an installed snapshot are
 * still being written to its disk, and claims to have them in its requests for votes. As a
 * candidate, it does not use a configuration among these entries.
 * Why that is wrong: it can win with a log that a crash then removes, or in a configuration that
 * the others have left. Then a term has two leaders.
 * What the rule does: while something is being written, a follower's time-out is postponed
 * (guard.c), a request to take over waits (here), and no vote is requested (io_send() in
 * send.c; this part is not reached while the other two work).
 * Why that is safe: no node has to stand for election at a given time. When the waiting request is
 * passed on, libraft checks sender, term and log again. A request that waited for longer than the
 * leader waits is dropped. */
static bool message_timeout_now(struct guard *guard, struct raft_message *message)
{
    guard_accept_shorter_leader(guard, &message->timeout_now);
    if (guard_has(guard, GUARD_R3_NO_VOTE_UNPERSISTED) && guard->writes_inflight > 0) {
        guard->counters.votes_held++;
        guard->takeover = *message;
        guard->takeover.server_address = ""; /* not used */
        guard->takeover_time = guard->inner->time(guard->inner);
        return false;
    }
    return !guard_has(guard, GUARD_R17_LONE_VOTER_NEW_TERM) || !guard_is_lone_voter(guard->raft);
}

/* The match index that the leader may assume for server @i after it has processed @result from
 * @from. */
static raft_index match_after(const struct raft *raft, unsigned i, raft_id from,
                              const struct raft_append_entries_result *result)
{
    raft_index match = raft->leader_state.progress[i].match_index;
    raft_index last = guard_log_last(raft);
    raft_index acked = result->last_log_index < last ? result->last_log_index : last;

    return raft->configuration.servers[i].id == from && acked > match ? acked : match;
}

/* The highest index that a majority of the voters has after @result is processed. */
static raft_index quorum_index(const struct raft *raft, raft_id from,
                               const struct raft_append_entries_result *result)
{
    const struct raft_configuration *configuration = &raft->configuration;
    raft_index best = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        raft_index match = match_after(raft, i, from, result);
        unsigned voter_count = 0;
        unsigned vote_count = 0;

        if (configuration->servers[i].role != RAFT_VOTER || match <= best) {
            continue;
        }
        for (unsigned k = 0; k < configuration->n; k++) {
            if (configuration->servers[k].role == RAFT_VOTER) {
                voter_count++;
                vote_count += match_after(raft, k, from, result) >= match;
            }
        }
        if (vote_count > voter_count / 2) {
            best = match;
        }
    }
    return best;
}

/* GUARD_R15_QUORUM_AT_ACK.
 * What libraft does: when a follower acknowledges, it tests for a majority only at the leader's own
 * last stored entry.
 * Why that is wrong: under steady load over a distance, the leader has always stored more than any
 * follower has acknowledged. Nothing is ever committed.
 * What the rule does: it makes libraft test the highest entry that a majority has. While libraft
 * processes an acknowledgement, it uses r->last_stored only for this test. Therefore this field has
 * the index to test during that time.
 * Why that is safe: libraft itself still counts the majority at that index.
 *
 * R2, second part (see guard.c): entries of older terms are not tested. The index to test is then
 * the commit index, which libraft skips. */
static raft_index index_to_test(struct guard *guard, raft_id from,
                                const struct raft_append_entries_result *result)
{
    const struct raft *raft = guard->raft;
    raft_index index = raft->last_stored;

    if (raft->state != RAFT_LEADER || result->rejected != 0 || result->term != raft->current_term) {
        return index;
    }
    if (guard_has(guard, GUARD_R15_QUORUM_AT_ACK)) {
        raft_index quorum = quorum_index(raft, from, result);

        if (quorum < index && quorum > raft->commit_index &&
            guard_log_term(raft, quorum) == raft->current_term) {
            guard->counters.quorums_checked++;
            index = quorum;
        }
    }
    if (guard_has(guard, GUARD_R2_OWN_TERM_FIRST) && index > raft->commit_index &&
        guard_log_term(raft, index) != raft->current_term) {
        guard->counters.counts_postponed++;
        index = raft->commit_index;
    }
    return index;
}

/* R18.
 * What libraft does: it refuses its vote if it is not a voter in its own configuration.
 * Why that is wrong: the candidate's configuration decides who votes, and may be newer. Suppose
 * that the only voter adds a second one, and dies before the second one has the entry. After the
 * restart each needs the other, but one of them does not know that it is a voter. There is never a
 * leader again.
 * What the rule does: while libraft processes a request for a vote, it sees this server as a voter,
 * if the configuration has it in another role. A server that is in no configuration, such as one
 * that has lost its disk, still votes for nobody.
 * Why that is safe: Raft's own rule for votes only considers the term and the log, and the
 * candidate counts only the voters of its configuration. */
static struct raft_server *server_to_vote(const struct guard *guard,
                                          const struct raft_message *message)
{
    const struct raft_configuration *configuration = &guard->raft->configuration;

    if (!guard_has(guard, GUARD_R18_VOTE_AS_ASKED) || message->type != RAFT_IO_REQUEST_VOTE ||
        guard->raft->state != RAFT_FOLLOWER) {
        return NULL;
    }
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id == guard->raft->id) {
            return configuration->servers[i].role == RAFT_VOTER ? NULL : &configuration->servers[i];
        }
    }
    return NULL;
}

/* Processing a request for a vote does not change the configuration or its memory. */
static void receive_as_voter(struct guard *guard, struct raft_server *server,
                             struct raft_message *message)
{
    int role = server->role;

    server->role = RAFT_VOTER;
    guard->recv_cb(&guard->io, message);
    server->role = role;
    guard->counters.votes_lent++;
}

static bool is_pre_vote(const struct raft_message *message)
{
    return (message->type == RAFT_IO_REQUEST_VOTE && message->request_vote.pre_vote) ||
           (message->type == RAFT_IO_REQUEST_VOTE_RESULT &&
            message->request_vote_result.pre_vote == raft_tribool_true);
}

static bool message_passes(struct guard *guard, struct raft_message *message)
{
    if (!guard_may_receive(guard) || guard_is_refused(guard, message) ||
        !guard_doubt_allows_message(guard, message)) {
        return false;
    }
    if (is_pre_vote(message) && guard->pre_vote_filter != NULL &&
        !guard->pre_vote_filter(guard->pre_vote_data, message)) {
        return false;
    }
    switch (message->type) {
    case RAFT_IO_APPEND_ENTRIES:
        return message_append_entries(guard, message->server_id, &message->append_entries);
    case RAFT_IO_INSTALL_SNAPSHOT:
        return message_install_snapshot(guard, message->server_id, &message->install_snapshot);
    case RAFT_IO_REQUEST_VOTE:
        return message_request_vote(guard, &message->request_vote);
    case RAFT_IO_TIMEOUT_NOW:
        return message_timeout_now(guard, message);
    default:
        return true;
    }
}

void guard_recv(struct raft_io *inner, struct raft_message *message)
{
    struct guard *guard = inner->data;
    struct raft *raft = guard->raft;
    struct raft_server *voter = server_to_vote(guard, message);
    raft_index last_stored = raft->last_stored;
    raft_index index = last_stored;

    if (!guard_sender_counts(guard, message)) {
        message_discard(message);
        return;
    }
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        guard->leader_messages++;
        guard->leader_commit = message->append_entries.leader_commit;
        guard->leader_term = number_max(guard->leader_term, message->append_entries.term);
    }
    guard_note_request(guard, message);
    guard->pending_term = 0;
    guard->pending_match = 0;
    if (!message_passes(guard, message)) {
        message_discard(message);
        return;
    }
    if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        guard_note_result(guard, message->server_id, &message->append_entries_result);
        guard_note_stored(guard, message->server_id, &message->append_entries_result);
        index = index_to_test(guard, message->server_id, &message->append_entries_result);
    }
    guard_enter(guard);
    guard->receiving = true;
    if (voter != NULL) {
        receive_as_voter(guard, voter, message);
    } else if (index == last_stored) {
        guard->recv_cb(&guard->io, message);
    } else {
        raft->last_stored = index;
        guard->recv_cb(&guard->io, message);
        raft->last_stored = last_stored;
    }
    guard->receiving = false;
    guard_leave(guard);
}

void guard_repeat_pre_vote(struct guard *guard, struct raft_message message)
{
    const struct raft_server *server = members_find(guard->raft, message.server_id);

    if (server != NULL && guard->depth == 0) {
        message.server_address = server->address;
        guard_recv(guard->inner, &message);
    }
}

void guard_recv_takeover(struct guard *guard)
{
    struct raft_message message = guard->takeover;

    if (message.type == 0 || guard->writes_inflight > 0 || guard->depth > 0) {
        return;
    }
    guard->takeover.type = 0;
    if (guard->inner->time(guard->inner) - guard->takeover_time < guard->raft->election_timeout) {
        guard_recv(guard->inner, &message);
    }
}
