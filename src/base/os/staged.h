/* A staged file is a new file that gets its name only when it is complete and on the disk. If the
 * program is killed, nothing is left; on Linux this needs /proc and a file system with unnamed
 * files.
 *
 * Errors: unless a function says otherwise, it returns 0 or an errno.
 * Thread: one for each staged file. */
#ifndef QH_BASE_OS_STAGED_H
#define QH_BASE_OS_STAGED_H

#include <stdbool.h>

struct staged {
    int fd;           /* open for reading and writing; -1: none */
    const char *path; /* not copied */
    char *part;       /* its temporary name; NULL: it has none */
    unsigned mode;    /* which it has under its name */
};

/* On Windows a @mode without bits for the group and for others makes the file private. Any other
 * gives it the access control list of the file that it will replace, or else that of its folder.
 * Errors: EEXIST if a sticky folder keeps another user's file at @path.
 * Owns: staged_close(), also after a failure. */
int staged_begin(struct staged *file, const char *path, unsigned mode);
/* On Linux this also drops the file from the cache, so that a read returns what the disk has. */
int staged_sync(struct staged *file);
/* Give the file its name. With @replace an existing file is replaced atomically. On Windows
 * this closes the descriptor. */
int staged_commit(struct staged *file, bool replace);
/* Without a commit the file is removed. */
void staged_close(struct staged *file);

/* Make a private folder and its missing parents, and sync their names. Returns 0, or -1 with errno
 * as mkdir() does. */
int staged_make_folders(const char *path);
/* Give the complete folder @part the new name @path, and sync that name. Not on Windows. */
int staged_commit_folder(const char *part, const char *path);

/* The folder for large temporary files, which $TMPDIR may name. */
const char *staged_scratch_folder(void);
/* Make a private file there that vanishes when it is closed. Returns a descriptor, or -1 with
 * errno. */
int staged_open_scratch(void);

#endif
