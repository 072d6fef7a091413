/* Stores the tickets of `quadhsm login` in a folder that only the user can open. There is one file
 * for each client, partition and role. This module talks to no cluster. Thread: one. */
#ifndef QH_CLI_LOGIN_TICKET_FILE_H
#define QH_CLI_LOGIN_TICKET_FILE_H

#include <limits.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "client/cluster/tickets.h"

#define TICKET_FILE_OWNER_SIZE 16u
#define TICKET_FILE_SIZE_MAX 512u
#define TICKET_FILES_MAX                                                    \
    256u /* in one list; a client has at most 3 + 3 * PARTITIONS_MAX logins \
          */

struct ticket_file {
    /* These three name the file. */
    uint8_t owner[TICKET_FILE_OWNER_SIZE]; /* identifies the cluster and the client */
    uint8_t partition[PARTITION_ID_SIZE];  /* zero for a role of the cluster */
    Quadhsm__Role role;

    char partition_name[PARTITION_NAME_LENGTH_MAX + 1];
    char user[USER_NAME_LENGTH_MAX + 1]; /* "": the role's shared password */
    uint64_t ends_unix_ms;               /* Commands use the ticket until this time. */
    uint64_t accepted_until_unix_ms;     /* The same for nodes. It is later with an older node. */
    uint8_t ticket[CLIENT_TICKET_ROOM];
    size_t ticket_size;
};

struct ticket_folder {
    int fd;
    bool temporary; /* It is among the temporary files, because there is no runtime directory. */
    char path[PATH_MAX];
    const char *fault; /* why it cannot be opened, such as "it is a symbolic link" */
};

/* Open $XDG_RUNTIME_DIR/quadhsm-logins. If that variable names no folder of this user, open
 * quadhsm-logins-UID in $TMPDIR or /tmp. With @create, make the folder if it is missing.
 * Errors: QH_ENOTFOUND (only without @create), QH_EPERM if it cannot be opened or is not private to
 *         this user. The path and the fault are then set.
 * Owns: ticket_folder_close(), which is harmless after a failure. */
QH_RESULT ticket_folder_open(bool create, struct ticket_folder *ret_folder);
void ticket_folder_close(struct ticket_folder *folder);

/* Fill in @file, whose first three fields are set. The caller wipes it.
 * Errors: QH_ENOTFOUND, and QH_ECORRUPT if the file was damaged and is now removed. */
QH_RESULT ticket_file_read(const struct ticket_folder *folder, struct ticket_file *file);
/* Create or replace the file. Errors: those of folder_replace_at(). */
QH_RESULT ticket_file_write(const struct ticket_folder *folder, const struct ticket_file *file);
/* Remove the file, unless another command has removed it or stored a newer ticket in it.
 * Errors: those of folder_error(). */
QH_RESULT ticket_file_remove(const struct ticket_folder *folder, const struct ticket_file *file);
/* List the first TICKET_FILES_MAX files of @owner, or of all owners if it is NULL. The list is
 * sorted by the partition's name and the role. Damaged files are removed.
 * Errors: QH_ENOMEM, those of folder_walk(). Owns: ticket_files_free(). */
QH_RESULT ticket_files_list(const struct ticket_folder *folder, const uint8_t *owner,
                            struct ticket_file **ret_files, size_t *ret_count);
void ticket_files_free(struct ticket_file *files); /* NULL is allowed */

/* The content of a file. The first function returns its size. */
size_t ticket_file_encode(const struct ticket_file *file, uint8_t ret_bytes[TICKET_FILE_SIZE_MAX]);
bool ticket_file_decode(struct bytes bytes, struct ticket_file *ret_file);

#endif
