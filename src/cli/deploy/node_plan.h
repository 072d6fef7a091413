/* Plans the steps at the hosts of nodes. Pure. Thread: one. */
#ifndef QH_CLI_DEPLOY_NODE_PLAN_H
#define QH_CLI_DEPLOY_NODE_PLAN_H

#include "cli/deploy/plan.h"

void deploy_node_plan(const struct deploy_view *view, struct deploy_plan *plan);

#endif
