/* Simulates disks that hang or become slow, and runs the real disk watch on every node.
 *
 * A stall delays the log, snapshots and probes. A write of the term or the vote blocks the whole
 * process, as in production. A node learns of a peer's stall after the network's longest delay. */
#ifndef QH_SIM_STALL_H
#define QH_SIM_STALL_H

#include "tests/sim/node_types.h"

/* Plan the stalls of the scenario, and the checks of its bound on pauses. */
void stall_setup(void);

/* Call this when the process of @node has started. */
void stall_attach(struct node *node);

/* For struct failover_ops. @data is the node. */
bool stall_must_not_lead(void *data, const struct raft_server *server);

/* For the bound on pauses: a change was committed and answered, even if a compare refused it. */
void stall_acked(void);

/* Returns true if the node @data hears @server, which reports no stalled disk. */
bool stall_is_sound(void *data, const struct raft_server *server);

#endif
