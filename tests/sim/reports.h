/* Lets the simulated processes report about themselves, as replica_reports.c does. Reports travel
 * with the proposals, so they are late or lost like these. */
#ifndef QH_SIM_REPORTS_H
#define QH_SIM_REPORTS_H

#include "tests/sim/node_types.h"

/* Renew the report of @node, and send it if it has changed or is due. */
void reports_tick(struct node *node);

/* For struct lead_driver_ops. @data is the node. */
struct lead_peer reports_peer(void *data, raft_id id);

#endif
