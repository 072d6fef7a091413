/* `quadhsm client request` and `client renew`. Both return an exit status. Thread: one. */
#ifndef QH_CLI_ACCESS_RENEWAL_H
#define QH_CLI_ACCESS_RENEWAL_H

#include "cli/core/cli.h"

int renewal_run_request(struct cli *cli);
int renewal_run_renew(struct cli *cli);

#endif
