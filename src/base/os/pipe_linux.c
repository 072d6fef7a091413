/* Pipes with a name, on Linux. */
#include "base/os/pipe.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"

/* A FIFO that never had a writer reads as empty, but poll() does not report it as ready. With a
 * writer and without data, read() fails with EAGAIN. Returns 0 or an errno. */
static int read_all(int fd, struct pipe_patience patience, uint8_t *base, size_t room, size_t *size)
{
    uint64_t begun_ms = clock_monotonic_ms(), limit_ms = patience.writer_ms;

    while (*size < room) {
        struct pollfd polled = {.fd = fd, .events = POLLIN};
        uint64_t spent_ms = clock_monotonic_ms() - begun_ms;
        int ready = poll(&polled, 1, spent_ms < limit_ms ? (int)(limit_ms - spent_ms) : 0);
        ssize_t count = ready < 0 ? -1 : read(fd, base + *size, room - *size);

        if (count == 0) {
            return ready > 0 ? 0 : EPIPE;
        }
        if (count > 0) {
            *size += (size_t)count;
            limit_ms = patience.total_ms;
        } else if (errno == EAGAIN && spent_ms < patience.total_ms) {
            limit_ms = patience.total_ms;
        } else if (errno != EINTR) {
            return errno == EAGAIN ? ETIMEDOUT : errno;
        }
    }
    return 0;
}

QH_RESULT pipe_read(const char *path, struct pipe_patience patience, void *base, size_t room,
                    size_t *ret_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    size_t size = 0;
    int errnum = fd < 0 ? errno : read_all(fd, patience, base, room, &size);

    fd_close(&fd);
    if (errnum != 0) {
        errno = errnum;
        return err_from_errno(errnum);
    }
    *ret_size = size;
    return QH_OK;
}

const char *pipe_error_text(int errnum)
{
    return errnum == EPIPE       ? "it is a pipe, and no program writes to it"
           : errnum == ETIMEDOUT ? "the file or pipe did not deliver its content in time"
                                 : strerror(errnum);
}
