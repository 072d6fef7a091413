/* Writes a new file piece by piece. It appears under its name only when it is complete and on the
 * disk. If the command is killed, nothing is left, provided that the file system supports files
 * without a name and that /proc is there. Each function reports its errors and returns an exit
 * status. Thread: one. */
#ifndef QH_CLI_TERM_NEWFILE_H
#define QH_CLI_TERM_NEWFILE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "cli/term/output.h"

struct outfile_new {
    int fd;           /* open for reading and writing; -1: none */
    const char *path; /* not copied */
    char *part;       /* its temporary name; NULL: it has none */
};

/* Make the file with mode 0600. */
int outfile_new_begin(struct outfile_new *file, const struct output *output, const char *path);
int outfile_new_write(struct outfile_new *file, const struct output *output, struct bytes content);
/* Sync it and drop it from the cache, so that a read returns what the disk has. */
int outfile_new_sync(struct outfile_new *file, const struct output *output);
/* Give it its name. An existing file is not overwritten. */
int outfile_new_commit(struct outfile_new *file, const struct output *output);
/* The same, but an existing file is replaced atomically. */
int outfile_new_replace(struct outfile_new *file, const struct output *output);
/* Close the file. Without a commit it is removed. */
void outfile_new_close(struct outfile_new *file);

#endif
