/* Simulates disks that hang or become slow, and runs the real disk watch on every node.
 *
 * A stall delays the log, snapshots and probes. A write of the term or the vote blocks the whole
 * process, as in production. */
#ifndef QH_SIM_STALL_H
#define QH_SIM_STALL_H

#include "tests/sim/node_types.h"

/* Plan the stalls of the scenario, and the checks of its bound on pauses. */
void stall_setup(void);

/* Let the process of @node look at its disk. Call this every FAILURE_DETECTOR_LOOK_MS. */
void stall_watch(struct node *node);

/* For the bound on pauses: a change was committed and answered, even if a compare refused it. */
void stall_acked(void);

#endif
