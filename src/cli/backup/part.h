/* `quadhsm backup restore-partition` and `restore-key`: restore a part of a backup to the running
 * cluster that made it. Thread: one. */
#ifndef QH_CLI_BACKUP_PART_H
#define QH_CLI_BACKUP_PART_H

#include "cli/core/cli.h"

extern const struct option_spec backup_part_partition_options[];
int backup_part_partition(struct cli *cli);
extern const struct option_spec backup_part_key_options[];
int backup_part_key(struct cli *cli);

#endif
