/* Keeps committed entries committed, across a restart and against a leader that contradicts them.
 *
 * What libraft does: it stores no commit index. After a restart it applies its log only when a
 * leader has told it how far the log is committed.
 * Why that is wrong: if a node's peers do not come back, it never again serves the newest state
 * that it had served before.
 * What is done here: libraft gets the heartbeat that a leader would send, with the index that this
 * node had applied (disk/applied_index.h).
 * Why that is safe: an entry that was applied here is committed and on this disk, and Raft never
 * takes that back. Term and vote do not change, and the next leader decides about the entries after
 * that index. */
#include "raft-glue/guard/guard_private.h"

/* Returns false if the log shows that it does not have an entry at @index with @term. */
static bool log_may_hold(const struct raft *raft, raft_index index, raft_term term)
{
    raft_term here = guard_log_term(raft, index);

    return index <= guard_log_last(raft) && (here == 0 || here == term);
}

bool guard_apply_committed(struct guard *guard, raft_index index, raft_term term)
{
    struct raft *raft = guard->raft;
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES, .server_id = raft->id, .server_address = ""};

    if (!log_may_hold(raft, index, term)) {
        return false;
    }
    /* The snapshot may be newer, and a lone voter has applied everything. */
    if (index <= raft->commit_index || raft->state != RAFT_FOLLOWER) {
        return true;
    }
    message.append_entries.term = raft->current_term;
    message.append_entries.prev_log_index = index;
    message.append_entries.prev_log_term = term;
    message.append_entries.leader_commit = index;
    guard_enter(guard);
    guard->replaying = true; /* no client gets an answer */
    guard->recv_cb(&guard->io, &message);
    guard->replaying = false;
    guard_drop_leader(raft);
    guard_leave(guard);
    return raft->last_applied >= index;
}

/* GUARD_R20_COMMITTED_STAYS.
 * What libraft does: it turns itself off when a leader contradicts what it knows to be committed,
 * and again after each restart.
 * Why that is wrong: the leader and a majority have lost entries, because their disks were rolled
 * back. This node may be the only one that still has the entries, but it could serve no key any
 * more.
 * What the rule does: it drops this message and all later ones, and the node stands for no
 * election. The node keeps its log, continues to serve keys, and reports what has happened.
 * Why that is safe: a node that neither receives nor sends behaves like one that is cut off. */
static bool differs(const struct raft *raft, raft_index index, raft_term term)
{
    raft_term here = index <= raft->commit_index ? guard_log_term(raft, index) : 0;

    return here != 0 && here != term;
}

/* A witness cannot prove anything in this way. Its messages are dropped until the next term. If the
 * cluster was really rolled back, the next leader says the same. */
static void contradict(struct guard *guard, raft_id leader, raft_term term)
{
    if (guard_doubts(guard, leader)) {
        guard_refuse_leader(guard, leader, term);
        return;
    }
    guard->contradicted_by = leader;
    if (guard->raft->state == RAFT_FOLLOWER && guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY)) {
        guard_drop_leader(guard->raft);
    }
}

bool guard_entries_contradict(struct guard *guard, raft_id leader,
                              const struct raft_append_entries *args)
{
    const struct raft *raft = guard->raft;
    raft_index conflict = guard_log_conflict(raft, args);

    if (!guard_has(guard, GUARD_R20_COMMITTED_STAYS) ||
        (!differs(raft, args->prev_log_index, args->prev_log_term) &&
         (conflict == 0 || conflict > raft->commit_index))) {
        return false;
    }
    contradict(guard, leader, args->term);
    return true;
}

bool guard_snapshot_contradicts(struct guard *guard, raft_id leader,
                                const struct raft_install_snapshot *args)
{
    const struct raft *raft = guard->raft;

    if (!guard_has(guard, GUARD_R20_COMMITTED_STAYS) || args->term < raft->current_term ||
        !differs(raft, args->last_index, args->last_term)) {
        return false;
    }
    contradict(guard, leader, args->term);
    return true;
}
