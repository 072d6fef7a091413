/* `quadhsm backup restore`: starts a lost cluster again from a backup. Thread: one. */
#ifndef QH_CLI_BACKUP_RESTORE_H
#define QH_CLI_BACKUP_RESTORE_H

#include "cli/core/cli.h"

extern const struct option_spec backup_restore_cluster_options[];
int backup_restore_cluster(struct cli *cli);

#endif
