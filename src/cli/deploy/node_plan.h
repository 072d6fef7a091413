/* Plans the steps at the hosts of nodes. Pure. Thread: one. */
#ifndef QH_CLI_DEPLOY_NODE_PLAN_H
#define QH_CLI_DEPLOY_NODE_PLAN_H

#include "cli/deploy/plan.h"

void deploy_node_plan(const struct deploy_view *view, struct deploy_plan *plan);

/* Add the steps that will rebuild the node of the host @index, up to the step @last. Those after a
 * STEP_SET_ASIDE are only shown, because the host is inspected again before they run. */
void deploy_node_plan_foresee(const struct deploy_seen *seen, unsigned index,
                              enum deploy_step_kind last, struct deploy_plan *plan);

/* The first node of a cluster has nobody to unlock it, so it begins with a key file. */
struct deploy_unlock deploy_node_plan_first_unlock(const struct deploy_host *host);

#endif
