/* Plans the steps of gateways. Thread: one. */
#ifndef QH_CLI_DEPLOY_GATEWAY_PLAN_H
#define QH_CLI_DEPLOY_GATEWAY_PLAN_H

#include "cli/deploy/plan.h"

void deploy_gateway_plan(const struct deploy_view *view, struct deploy_plan *plan);

/* Does `cluster status --json` miss this gateway, or has no node ever seen it? */
bool deploy_gateway_is_missing(const json_t *status, const char *name);

#endif
