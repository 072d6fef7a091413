/* Inspects the hosts and the cluster, and makes the plan of a command from that. Thread: one. */
#ifndef QH_CLI_DEPLOY_SURVEY_H
#define QH_CLI_DEPLOY_SURVEY_H

#include "cli/deploy/plan.h"

/* The hosts that a command is for. */
struct deploy_goal {
    /* The command rebuilds those of its hosts that do not work, and changes nothing else.
     * Otherwise it applies the whole file. */
    bool rebuilds;
    uint64_t nodes, gateways; /* sets of DEPLOY_HOST() */
};

#define DEPLOY_GOAL_ALL .nodes = UINT64_MAX, .gateways = UINT64_MAX

/* Look at the hosts of all nodes, and remember those that ssh does not reach. Returns an exit
 * status. */
int deploy_survey_hosts(struct deploy *deploy, struct deploy_seen ret_seen[NODES_MAX]);
/* Fails if the plan has conflicts. While the cluster has a majority, the plan passes over hosts
 * that are not reached. Sets deploy->absent. Returns an exit status. */
int deploy_survey(struct deploy *deploy, const struct deploy_goal *goal,
                  struct deploy_plan *ret_plan);
/* Fails with EXIT_UNREACHABLE if @plan has passed over hosts. */
int deploy_survey_check_complete(const struct deploy *deploy, const struct deploy_plan *plan);
/* Report the conflicts of @plan below the message @what. Returns EXIT_FAILED. */
int deploy_survey_refuse(const struct deploy *deploy, const struct deploy_plan *plan,
                         const char *what);

#endif
