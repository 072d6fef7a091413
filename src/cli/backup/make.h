/* `quadhsm backup create`: reads a backup from a node and writes it to a file or a pipe. After an
 * error there is no partial file. Thread: one. */
#ifndef QH_CLI_BACKUP_MAKE_H
#define QH_CLI_BACKUP_MAKE_H

#include "cli/core/cli.h"

extern const struct option_spec backup_make_options[];
int backup_make_run(struct cli *cli);

#endif
