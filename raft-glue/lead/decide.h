/* Makes every decision about who leads. The functions are pure: they use no libraft, no callback
 * and no clock. driver.h fills the view and carries out the action, and
 * doc/internals/leadership.md explains the rules. The first rule that applies decides:
 *
 *   withdrawal.h  A node with a bad disk withdraws, or returns.
 *   leader.h      A leader without a majority or without progress steps down.
 *   heir.h        A leader hands over to a better voter.
 *   election.h    A follower gives up a closed or silent leader, and campaigns at its turn. */
#ifndef QH_GLUE_LEAD_DECIDE_H
#define QH_GLUE_LEAD_DECIDE_H

#include "raft-glue/lead/memory.h"

/* Call this every FAILURE_DETECTOR_LOOK_MS, when the last action says, and after an event. */
struct lead_action lead_decide(const struct lead_view *view, struct lead_memory *memory,
                               uint64_t now_ms);

/* The following functions need the view of the last lead_decide(). */

/* This node has no leader, and is asked for a pre-vote. See lead_election_meet(). Returns the new
 * time of the next call. */
uint64_t lead_decide_pre_vote(const struct lead_view *view, struct lead_memory *memory,
                              uint64_t candidate, int log_order, uint64_t now_ms);
/* Returns true if this node has yielded to a rival, and must ignore the pre-votes that it gets. */
bool lead_decide_yields(const struct lead_memory *memory, uint64_t now_ms);

/* See lead_heir_propose(). */
uint64_t lead_decide_heir(const struct lead_view *view, struct lead_memory *memory,
                          uint64_t now_ms);

#endif
