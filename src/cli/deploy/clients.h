/* Plans the clients of a deploy file, except those of gateways. Thread: one. */
#ifndef QH_CLI_DEPLOY_CLIENTS_H
#define QH_CLI_DEPLOY_CLIENTS_H

#include "cli/deploy/plan.h"

void deploy_clients_plan(const struct deploy_view *view, struct deploy_plan *plan);

#endif
