/* `quadhsm deploy status`, and the relay to a node's control socket. Thread: one. */
#ifndef QH_CLI_DEPLOY_STATUS_H
#define QH_CLI_DEPLOY_STATUS_H

#include "cli/core/cli.h"

/* Both return an exit status. */
int deploy_run_status(struct cli *cli);
/* Runs on a host: connects standard input and output with the control socket of its node. */
int deploy_run_relay(struct cli *cli);

#endif
