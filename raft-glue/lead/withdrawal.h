/* Decides whether a node with a bad disk takes part in the log. A pure function.
 *
 * A node with a stalled disk withdraws if the voters with sound disks are a majority, and one of
 * them may lead. A single node, a node of a pair, and nodes whose disks are all slow therefore
 * continue as well as they can. The node returns when its disk has recovered, when the sound voters
 * are no longer a majority, or when they have no leader for LEAD_LEADERLESS_MS.
 *
 * The reports of the other nodes may be late, so while there is a leader a node withdraws only if
 * its disk is known to be worse than theirs. A leader also needs an heir. It cannot hand over in
 * the usual way, because it would have to store the heir's term.
 *
 * A node that cannot write at all withdraws at once, whatever the others can do. Only a sole voter
 * cannot step down, and commits nothing meanwhile. */
#ifndef QH_GLUE_LEAD_WITHDRAWAL_H
#define QH_GLUE_LEAD_WITHDRAWAL_H

#include "raft-glue/lead/memory.h"

#define LEAD_LEADERLESS_MS 5000u

struct lead_action lead_withdrawal_decide(const struct lead_call *call);

#endif
