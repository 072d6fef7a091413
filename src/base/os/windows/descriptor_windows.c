/* On Windows a socket needs no mark. It is a handle, and programs do not close handles that they
 * have not opened. A wakeup is a socket too. */
#include "base/os/descriptor.h"

#include <errno.h>

#include "base/os/socket.h"

int descriptor_claim(int fd, enum descriptor_kind kind)
{
    (void)kind;
    return fd;
}

bool descriptor_is_ours(int fd, enum descriptor_kind kind)
{
    (void)kind;
    if (fd < 0) {
        errno = EBADF;
    }
    return fd >= 0;
}

void descriptor_close(int fd, enum descriptor_kind kind)
{
    if (descriptor_is_ours(fd, kind)) {
        socket_close(fd);
    }
}
