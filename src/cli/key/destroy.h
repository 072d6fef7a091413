/* `quadhsm key destroy`. Thread: one. */
#ifndef QH_CLI_KEY_DESTROY_H
#define QH_CLI_KEY_DESTROY_H

#include "cli/core/cli.h"

int keydestroy_run(struct cli *cli);

#endif
