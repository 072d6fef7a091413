/* `quadhsm backup contents`. Thread: one. */
#ifndef QH_CLI_BACKUP_CONTENTS_H
#define QH_CLI_BACKUP_CONTENTS_H

#include "cli/core/cli.h"

extern const struct option_spec backup_contents_options[];
int backup_contents_run(struct cli *cli);

#endif
