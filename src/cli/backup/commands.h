/* The commands of `quadhsm backup` that have a file of their own, for the table in backup.c.
 * Thread: one. */
#ifndef QH_CLI_BACKUP_COMMANDS_H
#define QH_CLI_BACKUP_COMMANDS_H

#include "cli/core/cli.h"

/* `create` reads a backup from a node and writes it to a file or a pipe. After an error there is
 * no partial file. */
extern const struct option_spec backup_make_options[];
int backup_make_run(struct cli *cli);
/* `copy` takes a new backup to a destination. `record` checks a copy that another tool has made. */
extern const struct option_spec backup_copy_options[];
int backup_copy_run(struct cli *cli);
extern const struct option_spec backup_record_options[];
int backup_record_run(struct cli *cli);
/* `verify` and `contents` need no cluster. */
extern const struct option_spec backup_verify_options[];
int backup_verify_run(struct cli *cli);
extern const struct option_spec backup_contents_options[];
int backup_contents_run(struct cli *cli);
/* `drill` restores a backup into a throw-away node, and checks its keys. */
extern const struct option_spec backup_drill_options[];
int backup_drill_run(struct cli *cli);
/* `reseal` turns a backup into one with new secrets. */
extern const struct option_spec backup_reseal_options[];
int backup_reseal_run(struct cli *cli);
/* `restore` starts a lost cluster again from a backup. */
extern const struct option_spec backup_restore_cluster_options[];
int backup_restore_cluster(struct cli *cli);
/* `restore-partition` and `restore-key` restore a part to the running cluster that made it. */
extern const struct option_spec backup_part_partition_options[];
int backup_part_partition(struct cli *cli);
extern const struct option_spec backup_part_key_options[];
int backup_part_key(struct cli *cli);

#endif
