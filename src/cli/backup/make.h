/* Makes a backup for another command. Thread: one. */
#ifndef QH_CLI_BACKUP_MAKE_H
#define QH_CLI_BACKUP_MAKE_H

#include "base/os/staged.h"
#include "cli/core/cli.h"
#include "crypto/recovery/backup_file.h"

struct backup_made {
    struct backup_file_head head;
    const char *doubt; /* why the backup may lack keys, or NULL */
};
/* Write a backup into the open @file, through --control or the client. The cluster does not record
 * it. Returns an exit status. */
int backup_make_into(struct cli *cli, const struct staged *file, struct backup_made *ret_made);

/* Check the checksum and the signature of the backup in @file. Returns an exit status.
 * Owns: backup_reader_free(), whatever is returned. */
int backup_make_check(const struct output *output, struct staged *file,
                      struct backup_reader **ret_reader);

#endif
