/* Writes a new file piece by piece, as a staged file (base/os/staged.h). Each function reports its
 * errors and returns an exit status. Thread: one. */
#ifndef QH_CLI_TERM_NEWFILE_H
#define QH_CLI_TERM_NEWFILE_H

#include "base/bytes.h"
#include "base/os/staged.h"
#include "cli/term/output.h"

/* Make the file with mode 0600, or with @mode. Owns: staged_close(). */
int outfile_new_begin(struct staged *file, const struct output *output, const char *path);
int outfile_new_begin_as(struct staged *file, const struct output *output, const char *path,
                         unsigned mode);
int outfile_new_write(struct staged *file, const struct output *output, struct bytes content);
/* Sync it and drop it from the cache, so that a read returns what the disk has. */
int outfile_new_sync(struct staged *file, const struct output *output);
/* Give it its name. An existing file is not overwritten. */
int outfile_new_commit(struct staged *file, const struct output *output);
/* The same, but an existing file is replaced atomically. */
int outfile_new_replace(struct staged *file, const struct output *output);

/* Open a pipe, a device or a descriptor instead, by stream_open(). Owns: close() *fd. */
int outfile_open_stream(const struct output *output, const char *path, int *fd);

/* If file_is_foreign(@path), the detail that names the offending part. Otherwise NULL.
 * Owns: as explain_text(). */
const char *outfile_explain_foreign(const char *path);
/* The same for file_find_foreign_link(). */
const char *outfile_explain_foreign_link(const char *path);

#endif
