/* A disk that is slow or hangs, for LD_PRELOAD. The file $QH_STALL has the milliseconds that each
 * synchronous write takes; without the file nothing waits. Only the calling thread waits, as with a
 * real disk, and reads and writes that the page cache can serve do not.
 *
 * While the file $QH_STALL.block exists, all writes hang whose path begins with its content, as on
 * a frozen file system. */
#define _GNU_SOURCE 1
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/aio_abi.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define STEP_MS 20
#define EXPORT __attribute__((visibility("default")))
#define REAL(function) ((__typeof__(&(function)))dlsym(RTLD_NEXT, #function))

static long stall_ms(void)
{
    const char *path = getenv("QH_STALL");
    int saved = errno, fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    char text[24] = "";

    if (fd >= 0) {
        text[read(fd, text, sizeof text - 1) > 0 ? sizeof text - 1 : 0] = '\0';
        (void)close(fd);
    }
    errno = saved;
    return strtol(text, NULL, 10);
}

/* The file is read again and again, so that a disk that hangs can recover. */
static void stall(void)
{
    for (long waited_ms = 0; waited_ms < stall_ms(); waited_ms += STEP_MS) {
        (void)usleep(STEP_MS * 1000);
    }
}

static int is_blocked(int fd)
{
    const char *stall_path = getenv("QH_STALL");
    char name[PATH_MAX], prefix[PATH_MAX], path[PATH_MAX];
    ssize_t length;
    int block_fd;

    (void)snprintf(name, sizeof name, "%s.block", stall_path != NULL ? stall_path : "");
    block_fd = open(name, O_RDONLY | O_CLOEXEC);
    if (block_fd < 0) {
        return 0;
    }
    length = read(block_fd, prefix, sizeof prefix);
    (void)close(block_fd);
    (void)snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    return length > 0 && readlink(name, path, sizeof path) >= length &&
           memcmp(path, prefix, (size_t)length) == 0;
}

static void stall_write(int fd)
{
    struct stat status;
    int flags;

    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        return;
    }
    while (is_blocked(fd)) {
        (void)usleep(STEP_MS * 1000);
    }
    flags = fcntl(fd, F_GETFL);
    if (flags >= 0 && (flags & (O_DSYNC | O_DIRECT)) != 0) {
        stall();
    }
}

EXPORT int fsync(int fd)
{
    stall();
    return REAL(fsync)(fd);
}

EXPORT int fdatasync(int fildes)
{
    stall();
    return REAL(fdatasync)(fildes);
}

EXPORT ssize_t write(int fd, const void *buf, size_t n)
{
    stall_write(fd);
    return REAL(write)(fd, buf, n);
}

EXPORT ssize_t writev(int fd, const struct iovec *iovec, int count)
{
    stall_write(fd);
    return REAL(writev)(fd, iovec, count);
}

/* libuv is built with large files. */
EXPORT ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
    stall_write(fd);
    return REAL(pwrite64)(fd, buf, n, offset);
}

EXPORT ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    stall_write(fd);
    return REAL(pwrite)(fd, buf, n, offset);
}

/* libraft writes its log with io_submit(2), first with RWF_NOWAIT on the loop. If that would block,
 * it repeats the write on a thread of libuv's pool. */
EXPORT long syscall(long sysno, ...)
{
    void *words[6];
    va_list list;

    va_start(list, sysno);
    for (unsigned i = 0; i < 6; i++) {
        words[i] = va_arg(list, void *);
    }
    va_end(list);
    if (sysno == SYS_io_submit && stall_ms() > 0) {
        struct iocb *const *writes = words[2];

        if ((writes[0]->aio_rw_flags & RWF_NOWAIT) != 0) {
            errno = EAGAIN;
            return -1;
        }
        stall();
    }
    return REAL(syscall)(sysno, words[0], words[1], words[2], words[3], words[4], words[5]);
}
