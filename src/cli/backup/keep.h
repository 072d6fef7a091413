/* Names the backups in a folder, and removes older ones for `quadhsm backup create --keep`.
 * Thread: one. */
#ifndef QH_CLI_BACKUP_KEEP_H
#define QH_CLI_BACKUP_KEEP_H

#include <stdint.h>

#include "cli/term/output.h"
#include "crypto/recovery/backup_file.h"

/* The file's name in a folder: CLUSTER-20261231T235959Z.qhbackup. Characters that are not suitable
 * for a file name become _. */
#define BACKUP_KEEP_NAME_ROOM 96u
void backup_keep_name(const char *cluster, uint64_t unix_s, char ret_name[BACKUP_KEEP_NAME_ROOM]);
/* Is it the name of a backup of @cluster? */
bool backup_keep_is_name(const char *name, const char *cluster);

/* Leave @keep backups with the cluster and generation of @own in @folder: the one named @newest,
 * and those that were made last before it. A file with a later date than @newest was named by a
 * wrong clock, or @newest was, so it goes first. A file also stays if one of those that are left
 * has a lower revision, because a node that was behind may have made that one.
 * Owns: the returned JSON array, which has the names of the removed files. */
json_t *backup_keep_newest(const struct output *output, const char *folder,
                           const struct backup_file_head *own, const char *newest, unsigned keep);

#endif
