/* Lists, writes, reads and deletes the files at a destination of backups. A destination is a
 * folder, or REMOTE:PATH for the program rclone. copies.h explains the names of its files.
 *
 * Nothing is renamed, so a destination may permit only new files. A file whose writer was killed
 * can therefore be incomplete. Each operation runs in a child process, which is killed when it
 * makes no progress, because a mounted folder can hang like a server.
 *
 * Errors: QH_ETIMEOUT, QH_ENOTFOUND, QH_EEXIST, QH_EIO, QH_ESYSTEM; the field problem says why.
 * Thread: one for each struct, after a first call has returned. */
#ifndef QH_CLI_OFFSITE_DESTINATION_H
#define QH_CLI_OFFSITE_DESTINATION_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define DESTINATION_TIMEOUT_S 120u
#define DESTINATION_WHOLE ((uint64_t)INT64_MAX) /* as @size_max */

/* For the commands' tables. */
#define DESTINATION_OPTION \
    OPT_TEXT("rclone-config", "FILE", "rclone's configuration, for REMOTE:PATH (default: its own)")

struct destination {
    const char *place;         /* a remote if deploy_backups_is_remote() says so */
    const char *rclone_config; /* NULL: as rclone chooses */
    unsigned timeout_s;        /* without progress; 0: DESTINATION_TIMEOUT_S */
    char problem[256];
};

/* Get the names of the files as an array of strings, in no order. Owns: json_decref(). */
QH_RESULT destination_list(struct destination *destination, json_t **ret_names);

/* Store the whole regular file @fd under the new name @name. A folder must exist already. */
QH_RESULT destination_put(struct destination *destination, const char *name, int fd);

/* Read at most @size_max bytes into a temporary file without a name. Some remotes give an empty
 * file for a missing one. Owns: close() *ret_fd, which is at its start. */
QH_RESULT destination_get(struct destination *destination, const char *name, uint64_t size_max,
                          int *ret_fd);

QH_RESULT destination_delete(struct destination *destination, const char *name);

/* The full name of a file, or NULL without memory. Owns: free(). */
char *destination_path(const struct destination *destination, const char *name);

#endif
