/* Decides whether a leader gives up because it cannot do its work. Pure functions.
 *
 * A leader that hears no majority steps down. It names a successor, because it may still be able
 * to send. It does the same if its process pauses so often that no barrier commits.
 *
 * A leader that is heard but makes no progress (log/progress.h) resigns. It steps down if too many
 * voters are late for a majority, although they seem sound, because its own links are then the
 * likely cause. It stays if the others could do no better, as in a pair. A leader that commits
 * hands over if a majority cannot send it proposals. If fewer cannot, the fault may as well be
 * theirs. A leader that has resigned has the longest log, and would win the next election. It
 * therefore lets the others stand first. If it leads again nevertheless, it stays longer.
 */
#ifndef QH_GLUE_LEAD_LEADER_H
#define QH_GLUE_LEAD_LEADER_H

#include "raft-glue/lead/memory.h"

#define LEAD_STANDSTILLS_MAX 4u /* in a row, without getting ready between them */
#define LEAD_RESIGN_DOUBLINGS_MAX 4u

/* Call this first whenever this node leads. */
void lead_leader_measure(const struct lead_call *call);

struct lead_action lead_leader_decide(const struct lead_call *call);

#endif
