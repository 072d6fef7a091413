/* The controls of a cluster that a deploy file describes: shares, the recovery secret, backups, the
 * retention of deleted keys, officers and approvals. Thread: one. */
#ifndef QH_CLI_DEPLOY_CONTROLS_H
#define QH_CLI_DEPLOY_CONTROLS_H

#include "cli/deploy/plan.h"

/* Read the officers' keys, and with @running ask the cluster for the controls that the file names.
 * Returns an exit status. Owns: the caller releases the JSON in @cluster, also after an error. */
int deploy_controls_ask(struct deploy *deploy, bool running, struct deploy_cluster *cluster);

/* Add the steps to @plan, after those of the hosts. The second function adds the steps that come
 * after all others. Both do no I/O. */
void deploy_controls_plan(const struct deploy_config *config, const struct deploy_seen *seen,
                          const struct deploy_cluster *cluster, struct deploy_plan *plan);
void deploy_controls_plan_last(const struct deploy_config *config,
                               const struct deploy_cluster *cluster, struct deploy_plan *plan);

/* Do one of these steps. Returns an exit status. */
int deploy_controls_do(struct deploy *deploy, const struct deploy_step *step);

#endif
