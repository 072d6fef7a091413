/* Judges the path of --out, by one rule for all commands:
 *
 *   1. The path leads through no link that another user has left in a shared folder.
 *   2. A command that makes a secret, a folder or another file that cannot be made again replaces
 *      nothing (outfile.h).
 *   3. A command that uses a key replaces an ordinary file (use/data.h). It never replaces a file
 *      that it reads, a file of a client, or a secret of Quadhsm.
 *
 * Both functions return an exit status, and have reported what is wrong. Thread: one. */
#ifndef QH_CLI_CORE_OUTRULE_H
#define QH_CLI_CORE_OUTRULE_H

#include <sys/stat.h>

#include "cli/core/cli.h"

/* Check the first point. main() calls this before any command runs. A foreign link that is the last
 * name of a file's path passes, because no command follows it. */
int outrule_check_path(const struct cli *cli);

/* Check the third point for the existing file @path, which has the status @old. @path may name a
 * descriptor. */
int outrule_check_replace(const struct cli *cli, const char *path, const struct stat *old);

#endif
