/* Compares a described cluster with its current state, and lists the steps that are needed, in
 * their order. Pure. Thread: one. */
#ifndef QH_CLI_DEPLOY_PLANNER_H
#define QH_CLI_DEPLOY_PLANNER_H

#include "cli/deploy/plan.h"

/* @version is that of the packages, or "" if none are given. @has_client: the first client's
 * configuration exists. */
void deploy_plan_make(const struct deploy_config *config, const struct deploy_seen *seen,
                      const struct deploy_cluster *cluster, const char *version, bool has_client,
                      struct deploy_plan *ret_plan);

#endif
