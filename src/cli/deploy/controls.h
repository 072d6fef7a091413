/* The controls of a cluster that a deploy file describes: shares, the recovery secret, the
 * retention of deleted keys, officers and approvals. Thread: one. */
#ifndef QH_CLI_DEPLOY_CONTROLS_H
#define QH_CLI_DEPLOY_CONTROLS_H

#include "cli/deploy/plan.h"

/* Read the officers' keys, and with cluster->status ask for the controls that the plan needs.
 * Returns an exit status. Owns: the caller releases the JSON in @cluster, also after an error. */
int deploy_controls_ask(struct deploy *deploy, const struct deploy_seen *seen,
                        struct deploy_cluster *cluster);

bool deploy_wants_members(const struct deploy_config *config);
/* Add the steps to @plan, after those of the hosts. The second function adds the steps that come
 * after all others. Both do no I/O. */
void deploy_controls_plan(const struct deploy_config *config, const struct deploy_seen *seen,
                          const struct deploy_cluster *cluster, struct deploy_plan *plan);
void deploy_controls_plan_last(const struct deploy_config *config,
                               const struct deploy_cluster *cluster, struct deploy_plan *plan);

/* Add a conflict for each secret of @plan whose place has files that deploy did not write. */
void deploy_controls_check_secrets(const struct deploy *deploy, struct deploy_plan *plan);

#endif
