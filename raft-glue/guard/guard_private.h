/* Functions that the guard's files share. Only these files and their tests include it.
 *
 *   guard.c         life cycle, callbacks, barrier, ticks, fast fail-over
 *   recv.c    rules for what libraft receives
 *   send.c      rules for what libraft sends and writes
 *   log.c     reads libraft's log
 *   commit.c  tells followers what is committed
 *   committed.c keeps what is committed
 *   mac.c   checks who wrote the log
 *   withdraw.c takes a node with a stalled disk out of Raft
 *   suspect.c, doubt.c  notice and heal a node whose disk was rolled back
 *   flow.c    limits the entries that are on their way to a follower
 *   standby.c rules for servers that get the log but have no vote
 *   snapshot_send.c, snapshot_recv.c  move a snapshot in parts
 *   snapshot_share.c  keeps one copy of a snapshot for all followers
 *
 * Every call of libraft is enclosed by guard_enter() and guard_leave(). */
#ifndef QH_GLUE_GUARD_GUARD_PRIVATE_H
#define QH_GLUE_GUARD_GUARD_PRIVATE_H

#include "raft-glue/guard/guard.h"
#include "raft-glue/net/part.h"

/* The states of a follower in libraft's progress.h. */
enum { PROGRESS_PROBE, PROGRESS_PIPELINE, PROGRESS_SNAPSHOT };

static inline raft_time guard_now(const struct guard *guard)
{
    return guard->inner->time(guard->inner);
}

static inline bool guard_has(const struct guard *guard, enum guard_rule rule)
{
    return (guard->rules & (unsigned)rule) != 0;
}

static inline bool guard_may_receive(const struct guard *guard)
{
    return !guard->closing && !guard->withdrawn && !guard->restart_wanted &&
           guard->contradicted_by == 0;
}

/* Call these before an event makes libraft run, and after it has returned. Leaving the outermost
 * call submits the barrier and makes the callbacks that are due. */
void guard_enter(struct guard *guard);
void guard_leave(struct guard *guard);

/* End the process through the fatal callback. */
_Noreturn void guard_fail(const struct guard *guard, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* End the process through the restart callback. */
_Noreturn void guard_restart(const struct guard *guard, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* R17. Begin the next term with a vote for this node. libraft must be a follower. */
int guard_begin_term(struct guard *guard);

/* Forget the known leader. Only as follower. */
void guard_drop_leader(struct raft *raft);

/* R20. Returns true if the message of @leader contradicts what is committed. Then this node
 * receives nothing any more. */
bool guard_entries_contradict(struct guard *guard, raft_id leader,
                              const struct raft_append_entries *args);
bool guard_snapshot_contradicts(struct guard *guard, raft_id leader,
                                const struct raft_install_snapshot *args);

/* R21. Returns true if everything that @leader sends is authentic. This may lower the indexes that
 * the message claims. If it returns false, the message must be dropped. */
bool guard_entries_authentic(struct guard *guard, raft_id leader, struct raft_append_entries *args);
bool guard_snapshot_authentic(struct guard *guard, raft_id leader,
                              const struct raft_install_snapshot *args);
/* Returns true if @leader is a witness, whose data needs MACs. */
bool guard_doubts(const struct guard *guard, raft_id leader);
/* Accept nothing more from @leader in @term. */
void guard_refuse_leader(struct guard *guard, raft_id leader, raft_term term);
/* Returns true if guard_refuse_leader() applies to this message. */
bool guard_is_refused(const struct guard *guard, const struct raft_message *message);

void guard_accept_shorter_leader(const struct guard *guard, struct raft_timeout_now *args);

/* Free entries as libraft does: entries that arrived together share one block of memory, a
 * batch. */
void guard_entries_free(struct raft_entry *entries, unsigned count);

/* Send a message that libraft has not asked for, under the rules. Returns false if that fails. */
bool guard_send_own(struct guard *guard, const struct raft_message *message);

/* Send the commit index to the followers that wait for it, if their entries have been sent. */
void guard_tell_wanted(struct guard *guard);

/* Note the commit index in an AppendEntries that was sent. */
void guard_note_told(struct guard *guard, const struct raft_message *message);
/* Note how much @server had stored when it answered. */
void guard_note_stored(struct guard *guard, raft_id server,
                       const struct raft_append_entries_result *result);

/* Keep the commit index of @args, which has passed all rules, if its entries are being written. */
void guard_keep_notice(struct guard *guard, const struct raft_append_entries *args);
/* Apply the stored entries up to that index. Call this after a write, before guard_leave(). */
void guard_repeat_notice(struct guard *guard);

/* libraft's record of @server; NULL unless this node leads and @server is a member. */
struct raft_progress *guard_progress_of(const struct raft *raft, raft_id server);
/* R23. The flow to @server in this term; NULL in the same cases, and without the rule. */
struct flow *guard_flow_of(struct guard *guard, raft_id server);
/* R23 and R24. These two replace the inner send() for AppendEntries and InstallSnapshot. */
int guard_send_entries(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                       const struct raft_message *message, raft_io_send_cb cb);
int guard_send_snapshot(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                        const struct raft_message *message, raft_io_send_cb cb);
void guard_tick_heartbeats(struct guard *guard);
/* R23. Call this before libraft processes @result. */
void guard_note_result(struct guard *guard, raft_id server,
                       struct raft_append_entries_result *result);
/* R24. The number of entries that must stay in memory behind a new snapshot at @index. */
unsigned guard_trailing_needed(const struct guard *guard, raft_index index, uint64_t snapshot_size);
/* Returns false for a server of a release that cannot catch up in steps. */
bool guard_reads_parts(const struct guard *guard, raft_id server);
void guard_recv_receipt(struct guard *guard, raft_id server, const struct part *receipt);
/* Return the snapshot of @flow to libraft. Does nothing if no snapshot is being sent in parts. */
void guard_end_outgoing(struct flow *flow);
/* The same, and libraft begins again with this follower. */
void guard_restart_outgoing(struct guard *guard, struct flow *flow);
void guard_tick_outgoing(struct guard *guard);
void guard_tick_incoming(struct guard *guard);
/* R24. These two replace the inner snapshot_get() and guard_send_snapshot(). @flow may be NULL. */
int guard_get_shared(struct guard *guard, struct raft_io_snapshot_get *request,
                     raft_io_snapshot_get_cb cb);
int guard_send_shared(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb);
/* End the requests of guard_get_shared() with libraft's code @status. */
void guard_answer_waiters(struct guard *guard, int status);
void guard_tick_shared(struct guard *guard);

/* R25. The number of entries at the start of @args that @server may get now. */
unsigned guard_count_sendable(const struct guard *guard, raft_id server,
                              const struct raft_append_entries *args);
/* R26. guard_park() does nothing unless the follower of @flow is a standby. guard_note_heard()
 * ends the parking. guard_send_parked() replaces the inner send() meanwhile. */
void guard_park(struct guard *guard, struct flow *flow);
void guard_note_heard(struct guard *guard, struct flow *flow);
int guard_send_parked(struct guard *guard, struct flow *flow, const struct raft_message *message);
void guard_tick_standbys(struct guard *guard);
/* Call this for each received message, for guard_needs_link(). */
void guard_note_request(struct guard *guard, const struct raft_message *message);

/* R28, suspect.c. */
static inline bool guard_uses_doubts(const struct guard *guard)
{
    return guard->doubts.ops.send != NULL && guard_has(guard, GUARD_R28_DOUBTFUL_NODES);
}
/* Returns NULL if nothing is known of @server. */
const struct doubt_peer *guard_find_peer(const struct guard *guard, raft_id server);
uint64_t guard_draw_token(struct guard *guard);
uint64_t guard_hash_membership(const struct raft *raft);
struct doubt_frame guard_make_frame(const struct guard *guard, enum doubt_kind kind,
                                    uint64_t token);
void guard_send_frame(const struct guard *guard, raft_id server, struct doubt_frame frame);
/* Returns false if the sender is suspected. Otherwise it notes what @message says of its disk. */
bool guard_sender_counts(struct guard *guard, const struct raft_message *message);
/* Call this before libraft's tick, which counts the voters that have answered. */
void guard_discount_doubtful(struct guard *guard);
/* Call this at each tick, outside of guard_enter(). */
void guard_tick_doubts(struct guard *guard);

/* R28, doubt.c. guard_doubt_allows_message() may change a request for a vote. */
bool guard_doubt_allows_message(const struct guard *guard, struct raft_message *message);
bool guard_cap_doubtful_ack(const struct guard *guard, struct raft_message *message);
/* The first hides this node's vote from raft_start(), and the second restores it. */
void guard_hide_lone_vote(struct guard *guard);
void guard_show_lone_vote(struct guard *guard);
void guard_hear_suspicion(struct guard *guard, struct doubt_peer *peer,
                          const struct doubt_frame *frame);
void guard_hear_answer(struct guard *guard, struct doubt_peer *peer,
                       const struct doubt_frame *frame);
void guard_send_questions(const struct guard *guard);
void guard_tick_own_doubt(struct guard *guard);

/* The callbacks of the inner raft_io. */
void guard_tick(struct raft_io *inner);
void guard_recv(struct raft_io *inner, struct raft_message *message);

/* R3. If the disk is idle now, pass the waiting request to take over to libraft. */
void guard_recv_takeover(struct guard *guard);

/* Fill in guard->io. */
void guard_io_init(struct guard *guard);

/* Returns true if there is a configuration change at @from or later. */
bool guard_log_has_change(const struct raft *raft, raft_index from);
/* The index where libraft would truncate its log when it receives @args; 0 if it would not. */
raft_index guard_log_conflict(const struct raft *raft, const struct raft_append_entries *args);

#endif
