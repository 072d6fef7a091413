/* Removes older backups from a folder, for `quadhsm cluster backup --keep`. Thread: one. */
#ifndef QH_CLI_BACKUP_KEEP_H
#define QH_CLI_BACKUP_KEEP_H

#include "cli/output.h"

/* Leave @keep backups of @cluster in @folder: the one named @newest, and those that were made last
 * before it. A file with a later date than @newest was named by a wrong clock, or @newest was. In
 * both cases that file is older, so it goes first.
 * Owns: the returned JSON array, which has the names of the removed files. */
json_t *backup_keep(const struct output *output, const char *folder, const char *cluster,
                    const char *newest, unsigned keep);

#endif
