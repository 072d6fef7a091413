/* Closes a descriptor on every way out of its scope, in the manner of base/scoped.h. It is not for
 * a descriptor whose close() must be checked. */
#ifndef QH_BASE_OS_FD_H
#define QH_BASE_OS_FD_H

#include <unistd.h>

#include "base/scoped.h"

/* For an int that is an open descriptor or -1. */
#define FD_SCOPED SCOPED(fd_close)

static inline void fd_close(const int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
    }
}

static inline void fd_reset(int *fd)
{
    fd_close(fd);
    *fd = -1;
}

#endif
