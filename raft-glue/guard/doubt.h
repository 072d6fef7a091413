/* Notices a node that has forgotten what it had stored, and lets it catch up safely (R28).
 * doc/internals/rollbacks.md has the argument.
 *
 *   a peer (suspect.c)                          the node (doubt.c)
 *
 *   finds the hello or GREETING too old
 *   drops all its messages      --SUSPICION-->  marks its disk, and is doubtful
 *   takes its messages again    <--ACCEPTED---
 *                               <--QUESTION---  asks all members, in a round
 *   tells its term and its log  ---ANSWER---->  catches up with the leader's answer
 *                               <----NEWS-----  removes the mark
 *
 * Invariants:
 *
 *   * Nothing from a suspected peer counts, until its mark is on its disk or it has finished a
 *     round.
 *   * A doubtful node neither stands nor votes, and acknowledges only committed entries. The one
 *     exception is that it supports the other voter of a pair.
 *   * Only a peer that has proved the master key makes a node doubtful. The suspicion of any other
 *     peer only begins a round, because a witness must not be able to take keys out of service.
 *
 * Thread: the loop's. Call nothing here from inside libraft. */
#ifndef QH_GLUE_GUARD_DOUBT_H
#define QH_GLUE_GUARD_DOUBT_H

#include "raft-glue/guard/guard.h"

/* Call this between guard_init() and raft_start(). @own is the mark on the disk. */
void guard_init_doubt(struct guard *guard, struct doubt_ops ops, enum disk_doubt own);

/* The frame that must precede all messages on a new connection. */
struct doubt_frame guard_greeting(const struct guard *guard);

/* Process a frame of @server. @began_ms is when its connection began, by this node's clock. */
void guard_receive_doubt(struct guard *guard, raft_id server, const struct doubt_frame *frame,
                         raft_time began_ms);

/* Suspect a new start of @server for @cause. DISK_DOUBT_NONE ends a suspicion, because it has
 * concerned another process. */
void guard_suspect(struct guard *guard, raft_id server, enum disk_doubt cause);

/* Make this node doubtful for @cause, as after the suspicion of a peer that knows @known_count. */
void guard_doubt_self(struct guard *guard, enum disk_doubt cause, uint64_t known_count);
/* Returns the highest committed index that @server is known to have had, or 0. */
raft_index guard_known_index(const struct guard *guard, raft_id server);

bool guard_suspects(const struct guard *guard, raft_id server);
/* For how long this node has suspected @server; 0 if it does not. */
raft_time guard_suspected_ms(const struct guard *guard, raft_id server);

/* Returns true if @server, which may be this node, is doubtful or suspected. */
bool guard_is_doubtful(const struct guard *guard, raft_id server);

/* As leader: returns false if the change of members_may_change() could not be committed, because it
 * leaves a majority that needs a doubtful voter. */
bool guard_doubt_allows_change(const struct guard *guard, raft_id target, bool removing);

#endif
