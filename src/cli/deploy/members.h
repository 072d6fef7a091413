/* Makes the empty node of a host found a cluster, or join one. Functions return an exit status. If
 * it is not EXIT_DONE, they have reported what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_MEMBERS_H
#define QH_CLI_DEPLOY_MEMBERS_H

#include "cli/deploy/host.h"

/* Found the cluster with this host's new node. The first client's key is made on this machine. */
int deploy_init(struct deploy *deploy, unsigned index);
/* Make such a client for a cluster that exists, at the node of this host. */
int deploy_enroll_admin(struct deploy *deploy, unsigned index);
/* With @replaces, the node takes the place of the cluster's node of its name. */
int deploy_join(struct deploy *deploy, unsigned index, bool replaces);

#endif
