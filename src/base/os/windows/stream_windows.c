/* Standard streams in place of files, on Windows. The functions that only backups use are missing.
 */
#include "base/os/stream.h"

#include "base/os/windows/posix_windows.h"

int stream_descriptor(const char *path, int dash)
{
    return strcmp(path, "-") == 0 ? dash : -1;
}

bool stream_is_named(const char *path)
{
    struct stat status;

    /* Opening a named pipe would use up one of its connections. */
    return stream_descriptor(path, 0) >= 0 || strncasecmp(path, "\\\\.\\pipe\\", 9) == 0 ||
           (stat(path, &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISCHR(status.st_mode)));
}

int stream_open(const char *path, int dash, int flags)
{
    return stream_descriptor(path, dash) >= 0 ? dup(dash) : open(path, flags);
}

/* Windows gives pipes no numbers, so any two of them count as the same. */
bool stream_is_same(int one, int other)
{
    struct stat first, second;

    return fstat(one, &first) == 0 && fstat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

int stream_check_output(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 ? 0 : errno;
}

/* The C library reserves the first three descriptors, even if the process has no such streams. */
bool stream_fill_standard(void)
{
    return true;
}
