/* On Windows a pipe is refused in place of a file, because a read of it has no timeout. */
#include "base/os/pipe.h"

#include "base/os/file.h"
#include "base/os/windows/win32.h"

QH_RESULT pipe_read(const char *path, struct pipe_patience patience, void *base, size_t room,
                    size_t *ret_size)
{
    HANDLE file = win32_open(path, 0, OPEN_EXISTING, NULL);
    bool regular = file != NULL && GetFileType(file) == FILE_TYPE_DISK;

    (void)patience;
    if (file != NULL) {
        (void)CloseHandle(file);
        errno = ESPIPE;
    }
    return regular ? file_read_into(path, base, room, ret_size) : err_from_errno(errno);
}

const char *pipe_error_text(int errnum)
{
    return errnum == ESPIPE ? "it is a pipe or a device; name a file" : strerror(errnum);
}
