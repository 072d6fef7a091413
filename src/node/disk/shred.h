/* Overwrites files with zeroes and removes them, and reports what could not be done.
 *
 * Some file systems write changes to a new place and keep the old blocks until they need them. This
 * is reported. Flash disks do the same, but software cannot detect that.
 *
 * Thread: any, one at a time. */
#ifndef QH_NODE_DISK_SHRED_H
#define QH_NODE_DISK_SHRED_H

#include <stdbool.h>

#define SHRED_TEXT_ROOM 512u

struct shred {
    /* Called with a sentence about data that remains. May be NULL. */
    void (*remains)(void *data, const char *text);
    void *data;
    bool told_copies; /* it was reported that the file system does not overwrite in place */
};

/* Shred the file @name in the folder @dir_fd. Messages call the folder @folder. A missing file is
 * not a failure. Sockets are left alone. */
void shred_file(struct shred *shred, int dir_fd, const char *folder, const char *name);
/* The file at @path; NULL is allowed. */
void shred_path(struct shred *shred, const char *path);
/* The same for a file that the owner has named. If @path is a symbolic link to a regular file, that
 * file is destroyed as well. */
void shred_with_target(struct shred *shred, const char *path);
/* Shred everything below the folder @path, except its sockets and the file @except (may be NULL).
 * The folder itself stays. */
void shred_below(struct shred *shred, const char *path, const char *except);

#endif
