/* The commands for the users of revoked gateways. Each returns an exit status. Thread: one. */
#ifndef QH_CLI_ACCESS_REASSIGN_H
#define QH_CLI_ACCESS_REASSIGN_H

#include "cli/core/cli.h"

int reassign_run(struct cli *cli);         /* `gateway reassign` */
int reassign_run_revoked(struct cli *cli); /* `gateway revoked` */

#endif
