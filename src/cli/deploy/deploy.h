/* The commands of `quadhsm deploy`. Each returns an exit status. Thread: one. */
#ifndef QH_CLI_DEPLOY_DEPLOY_H
#define QH_CLI_DEPLOY_DEPLOY_H

#include "cli/core/cli.h"

int deploy_run_plan(struct cli *cli);
int deploy_run_apply(struct cli *cli);
int deploy_run_replace(struct cli *cli);
int deploy_run_recover(struct cli *cli);
int deploy_run_restore(struct cli *cli);
int deploy_run_reseal(struct cli *cli);
int deploy_run_upgrade(struct cli *cli);
int deploy_run_restart(struct cli *cli);
int deploy_run_status(struct cli *cli);
/* Runs on a host: connects standard input and output with the control socket of its node. */
int deploy_run_relay(struct cli *cli);

#endif
