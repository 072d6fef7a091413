/* `quadhsm backup verify`: checks a backup without a cluster. Thread: one. */
#ifndef QH_CLI_BACKUP_VERIFY_H
#define QH_CLI_BACKUP_VERIFY_H

#include "cli/core/cli.h"

extern const struct option_spec backup_verify_options[];
int backup_verify_run(struct cli *cli);

#endif
