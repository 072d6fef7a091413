/* Writes a compressed tar archive of texts in memory.
 *
 * The format is only a header of 512 bytes for each file (ustar, POSIX.1-1988), so a library would
 * be more work to maintain. gzip, which every Debian system has, compresses the archive. The
 * program tar would need the texts in a temporary folder, which would remain if the command is
 * killed. Thread: one. */
#ifndef QH_CLI_SUPPORT_TARBALL_H
#define QH_CLI_SUPPORT_TARBALL_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/os/process.h"

#define TARBALL_NAME_LENGTH_MAX 99u

struct tarball {
    int fd; /* gzip reads it */
    struct process gzip;
};

/* Write the archive to @fd, which the caller closes. Errors: QH_ENOTFOUND (gzip is missing),
 * QH_ESYSTEM. After an error, tarball_end() is not needed. */
QH_RESULT tarball_begin(int fd, struct tarball *ret_tarball);
/* Add a file with mode 0600. @name may have folders. Errors: QH_EIO. */
QH_RESULT tarball_add(struct tarball *tarball, const char *name, struct bytes content,
                      uint64_t unix_s);
/* Call this exactly once. Errors: QH_EIO (the archive is incomplete). */
QH_RESULT tarball_end(struct tarball *tarball);

#endif
