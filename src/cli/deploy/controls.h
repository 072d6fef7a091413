/* The controls of a cluster that a deploy file describes: shares, the recovery secret, backups, the
 * retention of deleted keys, officers and approvals. Thread: one. */
#ifndef QH_CLI_DEPLOY_CONTROLS_H
#define QH_CLI_DEPLOY_CONTROLS_H

#include "cli/deploy/plan.h"

/* Read the officers' keys, and with cluster->status ask for the controls that the plan needs.
 * Returns an exit status. Owns: the caller releases the JSON in @cluster, also after an error. */
int deploy_controls_ask(struct deploy *deploy, const struct deploy_seen *seen,
                        struct deploy_cluster *cluster);

/* Do a step of deploy_controls_plan() or deploy_controls_plan_last().
 * Returns an exit status. */
int deploy_controls_do(struct deploy *deploy, const struct deploy_step *step);

/* Add a conflict for each secret of @plan whose place has files that deploy did not write. */
void deploy_controls_check_secrets(const struct deploy *deploy, struct deploy_plan *plan);

#endif
