/* Plans the leader's preferred regions and the time for repairs. Thread: one. */
#ifndef QH_CLI_DEPLOY_PLACEMENT_H
#define QH_CLI_DEPLOY_PLACEMENT_H

#include "cli/deploy/plan.h"

void deploy_placement_plan(const struct deploy_view *view, struct deploy_plan *plan);

#endif
