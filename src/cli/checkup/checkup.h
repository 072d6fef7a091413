/* `quadhsm client check`: tests a client's folder as the calling user. It needs no login, and
 * changes neither the folder nor the cluster. Thread: one. */
#ifndef QH_CLI_CHECKUP_CHECKUP_H
#define QH_CLI_CHECKUP_CHECKUP_H

#include "cli/core/cli.h"

/* Returns EXIT_DONE unless a result is critical. */
int checkup_run(struct cli *cli);

/* `quadhsm doctor`, which checks the cluster instead of the client. */
extern const struct command doctor_commands[];

#endif
