/* The folders of a node on Linux. */
#include "base/os/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"

#define FOLDERS_OPEN_MAX 16

enum qh_err folder_error(int errnum)
{
    enum qh_err err = err_from_errno(errnum);

    return err == QH_EPERM || err == QH_ENOSPACE || err == QH_EIO ? err : QH_ESYSTEM;
}

static enum qh_err open_error(int errnum)
{
    return errnum == ENOENT ? QH_ENOTFOUND : folder_error(errnum);
}

/* Either part may be NULL. Returns false if the path is too long. */
static bool join(const char *folder, const char *name, char ret_path[PATH_MAX])
{
    int length = folder != NULL && name != NULL
                     ? snprintf(ret_path, PATH_MAX, "%s/%s", folder, name)
                     : snprintf(ret_path, PATH_MAX, "%s", folder != NULL ? folder : name);

    return length >= 0 && length < PATH_MAX;
}

/* ---- folders ---- */

QH_RESULT folder_open(const char *path, const char *below, int *ret_fd)
{
    char joined[PATH_MAX];
    int fd;

    if (!join(path, below, joined)) {
        return QH_ESYSTEM;
    }
    fd = open(joined, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return open_error(errno);
    }
    *ret_fd = fd;
    return QH_OK;
}

/* Open the folder that holds the file, and take the subfolder off *@name. */
static QH_RESULT open_holder(const char *folder, const char **name, int *ret_fd)
{
    const char *slash = strrchr(*name, '/');
    char below[NAME_MAX + 1];

    if (slash == NULL) {
        return folder_open(folder, NULL, ret_fd);
    }
    if (snprintf(below, sizeof below, "%.*s", (int)(slash - *name), *name) >= (int)sizeof below) {
        return QH_ESYSTEM;
    }
    *name = slash + 1;
    return folder_open(folder, below, ret_fd);
}

QH_RESULT folder_sync(int fd)
{
    return fsync(fd) == 0 ? QH_OK : folder_error(errno);
}

QH_RESULT folder_walk(int dir_fd, folder_visit visit, void *data)
{
    int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* has its own position */
    DIR *stream = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *entry;
    enum qh_err err = QH_OK;

    if (stream == NULL) {
        return fd >= 0 ? file_close_after(fd, QH_ESYSTEM) : QH_ESYSTEM;
    }
    do {
        errno = 0;
        entry = readdir(stream);
        if (entry == NULL) {
            err = errno == 0 ? QH_OK : QH_EIO;
        } else if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            err = visit(data, dir_fd, entry->d_name);
        }
    } while (entry != NULL && err == QH_OK);
    (void)closedir(stream);
    return err;
}

/* ---- reading ---- */

bool folder_has(const char *folder, const char *name)
{
    char path[PATH_MAX];

    return join(folder, name, path) && faccessat(AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

QH_RESULT folder_read_at(int dir_fd, const char *name, uint64_t size_max,
                         struct buffer *ret_content)
{
    /* Do not block, because a pipe of this name could otherwise stop a start. */
    int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

    return fd < 0 ? open_error(errno)
                  : file_close_after(fd, file_read_open(fd, size_max, ret_content));
}

QH_RESULT folder_read(const char *folder, const char *name, uint64_t size_max,
                      struct buffer *ret_content)
{
    char path[PATH_MAX];

    return join(folder, name, path) ? folder_read_at(AT_FDCWD, path, size_max, ret_content)
                                    : QH_ESYSTEM;
}

/* ---- changing ---- */

static QH_RESULT write_temporary(int dir_fd, const char *name, struct bytes content)
{
    int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    enum qh_err err;

    if (fd < 0) {
        return folder_error(errno);
    }
    err = file_write_all(fd, content) == QH_OK ? folder_sync(fd) : folder_error(errno);
    if (close(fd) != 0 && err == QH_OK) {
        err = folder_error(errno);
    }
    return err;
}

QH_RESULT folder_replace_at(int dir_fd, const char *name, struct bytes content)
{
    char temporary[NAME_MAX + 1];
    int length = snprintf(temporary, sizeof temporary, "%s.tmp", name);
    enum qh_err err;

    if (length < 0 || (size_t)length >= sizeof temporary) {
        return QH_ESYSTEM;
    }
    err = write_temporary(dir_fd, temporary, content);
    if (err == QH_OK && renameat(dir_fd, temporary, dir_fd, name) != 0) {
        err = folder_error(errno);
    }
    if (err != QH_OK) {
        (void)unlinkat(dir_fd, temporary, 0);
        return err;
    }
    return folder_sync(dir_fd);
}

QH_RESULT folder_replace(const char *folder, const char *name, struct bytes content)
{
    int dir_fd;
    enum qh_err err = open_holder(folder, &name, &dir_fd);

    return err == QH_OK ? file_close_after(dir_fd, folder_replace_at(dir_fd, name, content)) : err;
}

/* Rename @name to @to, or remove it if @to is NULL. The file that loses its last name is
 * overwritten only after the sync, because a power failure could otherwise bring it back with
 * zeroes. */
static QH_RESULT discard(int dir_fd, const char *name, const char *to)
{
    int fd = openat(dir_fd, to != NULL ? to : name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int result = to != NULL ? renameat(dir_fd, name, dir_fd, to) : unlinkat(dir_fd, name, 0);
    enum qh_err err = result == 0 ? folder_sync(dir_fd) : open_error(errno);
    struct stat status;

    if (err == QH_OK && fd >= 0 && fstat(fd, &status) == 0 && status.st_nlink == 0) {
        (void)!file_overwrite(fd, (uint64_t)status.st_size);
    }
    (void)(fd >= 0 && close(fd));
    return err;
}

QH_RESULT folder_remove(const char *folder, const char *name)
{
    bool missing;
    int dir_fd;
    enum qh_err err = open_holder(folder, &name, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    /* On a read-only file system, the removal of a missing file fails with EROFS. */
    missing = faccessat(dir_fd, name, F_OK, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
    err = discard(dir_fd, name, NULL);
    return file_close_after(dir_fd, missing || err == QH_ENOTFOUND ? QH_OK : err);
}

QH_RESULT folder_rename(const char *folder, const char *name, const char *to)
{
    int dir_fd;
    enum qh_err err = open_holder(folder, &name, &dir_fd);

    return err == QH_OK ? file_close_after(dir_fd, discard(dir_fd, name, to)) : err;
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    (void)place;
    return remove(path);
}

bool folder_remove_tree(const char *path)
{
    return nftw(path, remove_one, FOLDERS_OPEN_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) == 0 ||
           errno == ENOENT;
}
