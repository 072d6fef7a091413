/* Makes the empty node of a host found a cluster, restore one, or join one. Functions return an
 * exit status. If it is not EXIT_DONE, they have reported what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_MEMBERS_H
#define QH_CLI_DEPLOY_MEMBERS_H

#include "cli/deploy/host.h"
#include "cli/shares/backup_input.h"

/* Found the cluster with this host's new node. The first client's key is made on this machine. */
int deploy_init(struct deploy *deploy, unsigned index);
/* Make such a client for a cluster that exists, at the node of this host. */
int deploy_enroll_admin(struct deploy *deploy, unsigned index);
/* With @replaces, the node takes the place of the cluster's node of its name. @prepare, unless it
 * is NULL, makes the empty node once the cluster has given a token. */
int deploy_join(struct deploy *deploy, unsigned index, bool replaces,
                int (*prepare)(struct deploy *deploy, unsigned index));
/* Restore the backup @input, which was read with its secret. @public_key may be NULL. */
int deploy_restore(struct deploy *deploy, unsigned index, struct backup_input *input,
                   const char *public_key);

#endif
