/* Plans the backups of a deploy file: the timer, the destination and the first backup.
 * Thread: one. */
#ifndef QH_CLI_DEPLOY_BACKUPS_H
#define QH_CLI_DEPLOY_BACKUPS_H

#include "cli/deploy/plan.h"

/* Read the configuration of rclone and the files that it names, for cluster->copies. */
void deploy_backups_read(const struct deploy_config *config, struct deploy_cluster *cluster);

void deploy_backups_plan(const struct deploy_view *view, struct deploy_plan *plan);
/* The steps that make a backup, which should contain the work of all other steps. */
void deploy_backups_plan_last(const struct deploy_view *view, struct deploy_plan *plan);

#endif
