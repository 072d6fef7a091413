/* On Linux the mark is the signal of F_SETSIG, which belongs to the open file. It is never sent,
 * because O_ASYNC is off. An inode would not do, because all eventfds share one. */
#include "base/os/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* No program chooses these signals for its I/O. */
static const int marks[] = {[DESCRIPTOR_SOCKET] = SIGWINCH, [DESCRIPTOR_WAKEUP] = SIGCHLD};

int descriptor_claim(int fd, enum descriptor_kind kind)
{
    if (fd >= 0 && fd <= STDERR_FILENO) {
        int moved = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
        int errnum = errno;

        (void)close(fd);
        errno = errnum;
        fd = moved;
    }
    if (fd >= 0) {
        (void)fcntl(fd, F_SETSIG, marks[kind]);
    }
    return fd;
}

bool descriptor_is_ours(int fd, enum descriptor_kind kind)
{
    int mark = fcntl(fd, F_GETSIG);

    /* In a sandbox that refuses these commands, every open descriptor counts as ours. */
    if (mark == marks[kind] || (mark < 0 && errno != EBADF)) {
        return true;
    }
    errno = EBADF;
    return false;
}

void descriptor_close(int fd, enum descriptor_kind kind)
{
    if (descriptor_is_ours(fd, kind)) {
        (void)close(fd);
    }
}
