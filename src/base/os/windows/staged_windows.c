/* New files on Windows. A staged file has a temporary name, and is marked for deletion until its
 * commit.
 */
#include "base/os/staged.h"

#include <io.h>
#include <sodium.h>

#include "base/os/file.h"
#include "base/os/system.h"
#include "base/os/windows/win32.h"

static bool mark_for_deletion(int fd, bool marked)
{
    FILE_DISPOSITION_INFO info = {marked};

    return SetFileInformationByHandle(win32_handle(fd), FileDispositionInfo, &info, sizeof info);
}

int staged_begin(struct staged *file, const char *path, unsigned mode)
{
    char *part;
    int errnum;

    *file = (struct staged){.fd = -1, .path = path, .mode = mode};
    if (asprintf(&part, "%s.%08x.part", path, randombytes_random()) < 0) {
        return ENOMEM;
    }
    file->fd = win32_create(part, mode, path);
    if (file->fd < 0) {
        errnum = errno;
        free(part);
        return errnum;
    }
    file->part = part;
    (void)mark_for_deletion(file->fd, true); /* otherwise staged_close() removes the file */
    return 0;
}

int staged_sync(struct staged *file)
{
    return FlushFileBuffers(win32_handle(file->fd)) ? 0 : win32_errno(GetLastError());
}

/* The file is closed first, because renaming needs a handle that conflicts with ours. */
int staged_commit(struct staged *file, bool replace)
{
    int errnum = staged_sync(file);

    if (errnum != 0) {
        return errnum;
    }
    (void)mark_for_deletion(file->fd, false);
    (void)_close(file->fd);
    file->fd = -1;
    if (win32_rename(file->part, file->path, replace) != 0) {
        return errno;
    }
    free(file->part);
    file->part = NULL;
    return 0;
}

void staged_close(struct staged *file)
{
    if (file->fd >= 0) {
        (void)_close(file->fd);
        file->fd = -1;
    }
    if (file->part != NULL) {
        (void)win32_remove(file->part);
        free(file->part);
        file->part = NULL;
    }
}

int staged_make_folders(const char *path)
{
    int result = win32_make_folder(path);
    char *parent;

    if (result == 0 || errno != ENOENT) {
        return result;
    }
    parent = file_folder(path);
    if (parent != NULL && strlen(parent) < strlen(path) &&
        (staged_make_folders(parent) == 0 || errno == EEXIST)) {
        /* With a separator at its end, the path is its own parent. */
        result = path[file_name_offset(path)] == '\0' ? 0 : win32_make_folder(path);
    }
    free(parent);
    return result;
}

const char *staged_scratch_folder(void)
{
    static const char *const names[] = {"TMPDIR", "TMP", "TEMP", "USERPROFILE"};
    const char *folder = NULL;

    for (size_t i = 0; folder == NULL && i < sizeof names / sizeof names[0]; i++) {
        folder = system_variable(names[i]);
    }
    return folder != NULL ? folder : ".";
}

int staged_open_scratch(void)
{
    struct staged file = {.fd = -1};
    char *path;
    int errnum = ENOMEM;

    if (asprintf(&path, "%s\\quadhsm", staged_scratch_folder()) >= 0) {
        errnum = staged_begin(&file, path, 0600);
        free(file.part);
        free(path);
    }
    errno = errnum;
    return file.fd;
}
