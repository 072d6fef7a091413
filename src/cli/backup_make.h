/* `quadhsm cluster backup`: reads a backup from a node and writes it to a file or a pipe. After an
 * error there is no partial file. Thread: one. */
#ifndef QH_CLI_BACKUP_MAKE_H
#define QH_CLI_BACKUP_MAKE_H

#include "cli/cli.h"

extern const struct option_spec backup_make_options[];
int backup_make_run(struct cli *cli);

/* The file's name in a folder: CLUSTER-20261231T235959Z.qhbackup. Characters that are not suitable
 * for a file name become _. */
#define BACKUP_MAKE_NAME_ROOM 96u
void backup_make_name(const char *cluster, uint64_t unix_s, char ret_name[BACKUP_MAKE_NAME_ROOM]);
/* Is it the name of a backup of @cluster? */
bool backup_make_is_name(const char *name, const char *cluster);

#endif
