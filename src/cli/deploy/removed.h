/* Tells what is new in a deploy file from what the cluster has had and lost, so that `apply` brings
 * nothing back that an officer has removed. No single source is enough:
 *
 *   - The audit trail serves an operator at any machine. But it needs a login, drops old events,
 *     and loses the later ones in a restore. A reseal carries the names over (hsm/reseal/trail.h).
 *   - Files beside the client's configuration, such as client.yaml.officers, list what deploy has
 *     seen or made from this machine.
 *   - The list of deleted partitions has those whose names `partition undelete` needs.
 *
 * Thread: one. */
#ifndef QH_CLI_DEPLOY_REMOVED_H
#define QH_CLI_DEPLOY_REMOVED_H

#include "cli/deploy/plan.h"

enum deploy_thing {
    THING_NODE,
    THING_OFFICER,
    THING_PARTITION,
    THING_CLIENT,
    THING_GATEWAY,
    THING_GRANT, /* named "CLIENT/PARTITION" */
    THING_COUNT,
};

/* Fill cluster->removed, after all other fields. Returns an exit status. */
int deploy_removed_ask(struct deploy *deploy, struct deploy_cluster *cluster);
/* Remember what @step has made. */
void deploy_removed_remember(const struct deploy *deploy, const struct deploy_step *step);

/* Has the cluster lost this thing of the file? A @plan then gets a note that says how to ask for
 * it. @plan may be NULL. */
bool deploy_removed(const struct deploy_cluster *cluster, enum deploy_thing thing, const char *name,
                    struct deploy_plan *plan);
/* The same for a client's access to a partition. */
bool deploy_removed_grant(const struct deploy_cluster *cluster, const char *client,
                          const char *partition, struct deploy_plan *plan);

#endif
