/* `quadhsm deploy upgrade`: installs other packages, node by node. Thread: one. */
#ifndef QH_CLI_DEPLOY_UPGRADE_H
#define QH_CLI_DEPLOY_UPGRADE_H

#include "cli/core/cli.h"

/* Returns an exit status. */
int deploy_run_upgrade(struct cli *cli);

#endif
