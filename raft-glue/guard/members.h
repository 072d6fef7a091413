/* Decides which membership changes may start. libraft 0.15 also accepts changes that it cannot
 * finish, or that leave the cluster without a leader for ever. Pure functions. */
#ifndef QH_GLUE_GUARD_MEMBERS_H
#define QH_GLUE_GUARD_MEMBERS_H

#include <raft.h>
#include <stdbool.h>

#include "base/err.h"

/* The server @id in the current configuration, or NULL. */
struct raft_server *members_find(const struct raft *raft, raft_id id);

/* Returns true if the current configuration has @id as a standby. A standby gets the log, but has
 * no vote. A server that is still being added is a spare, and not a standby. */
bool members_is_standby(const struct raft *raft, raft_id id);
unsigned members_count_voters(const struct raft *raft);

/* Check whether this leader may now start a change of the server @target. @removing is true for a
 * removal and for a demotion.
 *
 * The current configuration and an entry of the leader's own term must be committed. Every other
 * voter that answers must have the entry of the current configuration, because a voter that does
 * not know its role refuses to vote. Voters that do not answer are ignored. Otherwise one dead node
 * would block all changes, even the one that removes it. The answering voters must be a majority of
 * the membership after the change, because only they can commit it. A standby is promoted only if
 * it has answered in the current election time-out.
 * Errors: QH_ENOTLEADER; QH_EBUSY (a change, promotion or transfer is in progress, a voter is still
 *   behind, or too few answer: try again); QH_EREFUSED (a leader cannot remove or demote itself:
 *   transfer leadership first). */
QH_RESULT members_may_change(const struct raft *raft, raft_id target, bool removing);

/* Get the match index of @server, which the leader knows. Returns false if this node does not lead,
 * or if @server is not in the configuration. */
bool members_match_index(const struct raft *raft, raft_id server, raft_index *ret_match);

/* Returns true if this node leads, and a majority has stored the entry at @index. */
bool members_majority_has(const struct raft *raft, raft_index index);

/* Returns true if this node leads, and @server is receiving or installing its snapshot. */
bool members_gets_snapshot(const struct raft *raft, raft_id server);

/* Let libraft continue the current promotion until @end_ms, by the clock of its raft_io. A time in
 * the past ends the promotion at the next tick. Returns false if no server is catching up for a
 * promotion. */
bool members_promote_until(struct raft *raft, raft_time end_ms);

/* Returns true if this node leads, and @server has the last entry or that entry is on its way. */
bool members_was_sent_all(const struct raft *raft, raft_id server);

/* Returns true if this node leads, and a change of the membership or a promotion is in progress. */
bool members_are_changing(const struct raft *raft);

#endif
