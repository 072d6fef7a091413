/* Runs the real driver of raft-glue/lead/ in every process, and checks its hand-overs. No hand-over
 * goes to a worse class, and the leader moves at most twice once the facts are constant. */
#ifndef QH_SIM_LEADERSHIP_H
#define QH_SIM_LEADERSHIP_H

#include "tests/sim/node_types.h"

/* Call this between guard_init() and raft_start(). It also starts the ticks. */
void leadership_attach(struct node *node);

#endif
