/* Plans the partitions of a deploy file. Thread: one. */
#ifndef QH_CLI_DEPLOY_PARTITIONS_H
#define QH_CLI_DEPLOY_PARTITIONS_H

#include "cli/deploy/plan.h"

void deploy_partitions_plan(const struct deploy_view *view, struct deploy_plan *plan);

#endif
