/* Pipes and inherited descriptors in place of files, on Linux. */
#include "base/os/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/os/file.h"

#define CHUNK_SIZE 65536u
#define DRAIN_POLL_MS 5
#define PRINT_SIZE 4096 /* bytes; more than a command that changes something prints */

static int number_after(const char *path, const char *prefix)
{
    size_t length = strlen(prefix);
    unsigned number;

    return strncmp(path, prefix, length) == 0 && number_parse(path + length, 0, INT_MAX, &number)
               ? (int)number
               : -1;
}

int stream_descriptor(const char *path, int dash)
{
    static const char *const standard[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
    int fd = number_after(path, "/dev/fd/");

    if (strcmp(path, "-") == 0) {
        return dash;
    }
    for (int i = 0; i <= STDERR_FILENO; i++) {
        if (strcmp(path, standard[i]) == 0) {
            return i;
        }
    }
    return fd >= 0 ? fd : number_after(path, "/proc/self/fd/");
}

bool stream_is_named(const char *path)
{
    struct stat status;

    return stream_descriptor(path, STDIN_FILENO) >= 0 ||
           (stat(path, &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISCHR(status.st_mode)));
}

int stream_open(const char *path, int dash, int flags)
{
    int named = stream_descriptor(path, dash);
    int opened, fd;

    if (named < 0 && flags != O_RDONLY && file_is_foreign(path)) {
        errno = EACCES;
        return -1;
    }
    opened = named >= 0 ? named : open(path, flags | O_CLOEXEC | O_NOCTTY);
    if (opened < 0 || (named < 0 && opened > STDERR_FILENO)) {
        return opened;
    }
    fd = fcntl(opened, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (named < 0) {
        (void)close(opened);
    }
    return fd;
}

bool stream_is_same(int one, int other)
{
    struct stat first, second;

    return fstat(one, &first) == 0 && fstat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

bool stream_is_null(int fd)
{
    struct stat status, null;

    return fstat(fd, &status) == 0 && S_ISCHR(status.st_mode) && stat("/dev/null", &null) == 0 &&
           status.st_rdev == null.st_rdev;
}

/* The wait is limited, because a reader may begin only when this command has ended. */
static int drain(int fd)
{
    uint64_t until_ms = clock_monotonic_ms() + STREAM_DRAIN_MS;
    int left = 1;

    while (left > 0 && clock_monotonic_ms() < until_ms) {
        struct pollfd polled = {.fd = fd};
        bool gone = poll(&polled, 1, DRAIN_POLL_MS) > 0 && (polled.revents & POLLERR) != 0;

        if (ioctl(fd, FIONREAD, &left) != 0) {
            return 0;
        }
        if (gone && left > 0) {
            return EPIPE;
        }
    }
    return 0;
}

int stream_copy(int from, int to)
{
    uint8_t chunk[CHUNK_SIZE];
    struct stat status;
    ssize_t count;

    for (off_t offset = 0; (count = pread(from, chunk, sizeof chunk, offset)) > 0;
         offset += count) {
        if (file_write_all(to, (struct bytes){chunk, (size_t)count}) != QH_OK) {
            return errno;
        }
    }
    if (count < 0 || fstat(to, &status) != 0 || (S_ISREG(status.st_mode) && fsync(to) != 0)) {
        return errno;
    }
    return S_ISFIFO(status.st_mode) ? drain(to) : 0;
}

int stream_check_output(int fd)
{
    struct pollfd reader = {.fd = fd, .events = POLLOUT};
    int flags = fcntl(fd, F_GETFL);
    struct stat status;

    if (flags < 0 || (flags & O_ACCMODE) == O_RDONLY || fstat(fd, &status) != 0) {
        return EBADF;
    }
    if (S_ISREG(status.st_mode)) {
        bool full = fallocate(fd, FALLOC_FL_KEEP_SIZE, status.st_size, PRINT_SIZE) != 0 &&
                    (errno == ENOSPC || errno == EDQUOT);

        return full ? errno : 0;
    }
    if (S_ISCHR(status.st_mode)) {
        return isatty(fd) || write(fd, "", 0) == 0 ? 0 : errno;
    }
    return poll(&reader, 1, 0) == 1 && (reader.revents & (POLLERR | POLLHUP)) != 0 ? EPIPE : 0;
}

bool stream_fill_standard(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd) {
            return false;
        }
    }
    return true;
}
