/* Decides whether a leader hands over, and to whom. Pure functions.
 *
 * A leader hands over to a voter of a better class (order.h). If nobody is better, it stays. That
 * covers a pair with a dead node, and disks that are full everywhere. A better region in the same
 * class counts only after the back-off (memory.h).
 *
 * The heir need not have the last entry, which a distant voter never has while changes come faster
 * than its round trip. A hand-over stops the appends, and the heir then catches up. */
#ifndef QH_GLUE_LEAD_HEIR_H
#define QH_GLUE_LEAD_HEIR_H

#include "raft-glue/lead/memory.h"

/* As leader: measure how far each voter is behind, and for how long it has been fit. Call this
 * before the other functions. @elected is true at the first call of a term. */
void lead_heir_measure(const struct lead_call *call, bool elected);

struct lead_action lead_heir_decide(const struct lead_call *call);

/* The voter that a transfer without a name should go to; 0: none. Any node can ask this. */
uint64_t lead_heir_propose(const struct lead_call *call);

/* The best other voter that @allows; 0: none. Voters that are in step come first. */
typedef bool (*lead_heir_filter)(const struct lead_call *call, const struct lead_voter *voter);
uint64_t lead_heir_choose(const struct lead_call *call, lead_heir_filter allows);

/* Returns true if this leader may ask @voter, whatever the reason for the hand-over is. */
bool lead_heir_may_ask(const struct lead_call *call, const struct lead_voter *voter);

#endif
