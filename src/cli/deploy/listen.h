/* Chooses the listening address of each host that is described only by a name.
 *
 * Such a host listens on "::". Older builds accept no IPv4 clients there, and deploy may install
 * them, so a name that has only IPv4 addresses gets 0.0.0.0. */
#ifndef QH_CLI_DEPLOY_LISTEN_H
#define QH_CLI_DEPLOY_LISTEN_H

#include "config/deploy_config.h"

/* Waits for name servers for at most RESOLVER_LATE_MS. */
void deploy_listen_choose(struct deploy_config *config);

#endif
