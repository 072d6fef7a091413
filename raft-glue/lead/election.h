/* Decides when a follower gives its leader up, and when it then asks for votes. Pure functions.
 *
 * A frozen process keeps its connections, so only its silence shows that it does not run. An
 * election begins with a pre-vote, which a node refuses while it hears the leader. A majority must
 * therefore find the leader silent, and a single node that hears nothing changes nothing.
 *
 * The voters take turns in the order of order.h. A voter leaves each voter of a better class the
 * time of a whole election. Within a class the turns are only half a grace period apart, because
 * the first voters may have been lost with the leader. If a vote brings no leader, each candidate
 * gets the time of a whole election. libraft's time-outs remain as a fallback.
 *
 * Turns can overlap, and the votes could then split. A node that is asked for its pre-vote by a
 * better candidate therefore yields: it ignores the results of its own pre-vote, and asks again
 * later. The better candidate has the longer log, or else comes first in the order. */
#ifndef QH_GLUE_LEAD_ELECTION_H
#define QH_GLUE_LEAD_ELECTION_H

#include "raft-glue/lead/memory.h"

#define LEAD_PATIENCE_ROUNDS 4u /* A candidate waits for votes for so many election times. */
#define LEAD_VOTE_GRACES 6u     /* A vote may take at least so many grace periods. */
#define LEAD_SLOW_VOTE_MS_MAX 15000u
#define LEAD_YIELDS_MAX 3u /* in one term, because the better candidate may be unable to win */
#define LEAD_TURNS_MAX 50u /* After the time of so many turns, libraft's time-out takes over. */

/* Call this in every role, because it also measures. */
struct lead_action lead_election_decide(const struct lead_call *call);

/* When the next turn is, or when the leader's silence reaches its limit; 0: never. */
uint64_t lead_election_due_ms(const struct lead_call *call);

/* The voter @candidate asks for a pre-vote in a later term. @log_order is positive if its log is
 * more up to date than that of this node, and 0 if they are equal. */
void lead_election_meet(const struct lead_call *call, uint64_t candidate, int log_order);

#endif
