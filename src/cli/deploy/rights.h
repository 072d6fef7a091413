/* Plans the partitions and roles of clients and gateways. A plan grants a partition that is new for
 * a client, and takes away the roles that the file excludes. It takes no partition away, because
 * programs may depend on it. It gives no role back, because a client lacks a role only if an
 * officer has decided so. It only exchanges a role for a lower one. Thread: one. */
#ifndef QH_CLI_DEPLOY_RIGHTS_H
#define QH_CLI_DEPLOY_RIGHTS_H

#include "cli/deploy/plan.h"

/* @index is that of a gateway if @place is AT_GATEWAY, and otherwise that of a client. */

/* Add the steps for the client @found of `client list`. */
void deploy_rights_plan(const struct deploy_view *view, enum deploy_place place, unsigned index,
                        const json_t *found, struct deploy_plan *plan);
/* Add the step @kind, which enrolls a client or gateway, and those that limit its roles. Returns
 * false after a note if none of its partitions is left. */
bool deploy_rights_plan_new(const struct deploy_view *view, enum deploy_step_kind kind,
                            unsigned index, struct deploy_plan *plan);

/* Add --partition for each partition of @step. */
void deploy_rights_add_options(const struct deploy_config *config, const struct deploy_step *step,
                               struct arguments *arguments);

#endif
