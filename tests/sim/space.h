/* Draws the free space of the disks, and runs the real spool (raft-glue/io/log_spool.h) over them.
 * In these scenarios no failed write ends a process, and processes also start on full disks. The
 * usual checks then show that nothing is acknowledged, and no vote is given, that a disk lacks. */
#ifndef QH_SIM_SPACE_H
#define QH_SIM_SPACE_H

#include "tests/sim/node_types.h"

void space_setup(void);

/* Returns the raft_io for the guard of a starting process: a spool over @node->process->io if the
 * scenario draws free space, and otherwise that raft_io itself. */
struct raft_io *space_attach(struct node *node);

/* Returns true while the process cannot write. */
bool space_has_fault(const struct node *node);
/* For struct fsm_callbacks. @data is the node. */
bool space_may_snapshot(void *data);

#endif
