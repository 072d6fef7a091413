/* Copies a directory of plain files. */
#include "raft-glue/disk/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"

#define TEMPORARY_NAME "backup.tmp"

/* The kernel copies the data, and shares blocks if the file system supports this. */
static QH_RESULT copy_content(int from_fd, int to_fd)
{
    ssize_t count = 1;

    while (count > 0) {
        count = copy_file_range(from_fd, NULL, to_fd, NULL, INT_MAX, 0);
        if (count < 0 && errno == EINTR) {
            count = 1;
        }
    }
    return count == 0 ? folder_sync(to_fd) : folder_error(errno);
}

static enum qh_err copy_file(void *data, int from_dir, const char *name)
{
    FD_SCOPED int from_fd = openat(from_dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int to_dir = *(int *)data;
    enum qh_err err;
    struct stat info;
    int to_fd;

    if (from_fd < 0 || fstat(from_fd, &info) != 0) {
        return folder_error(errno);
    }
    if (!S_ISREG(info.st_mode)) {
        return QH_OK;
    }
    to_fd = openat(to_dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (to_fd < 0) {
        return folder_error(errno);
    }
    err = copy_content(from_fd, to_fd);
    return close(to_fd) != 0 && err == QH_OK ? folder_error(errno) : err;
}

static enum qh_err remove_name(void *data, int dir_fd, const char *name)
{
    FD_SCOPED int fd = openat(dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct stat info;

    (void)data;
    if (fd >= 0 && fstat(fd, &info) == 0 && info.st_nlink == 1) {
        (void)!file_overwrite(fd, (uint64_t)info.st_size);
    }
    return unlinkat(dir_fd, name, 0) == 0 ? QH_OK : folder_error(errno);
}

/* A file or a link with this name is not a copy of ours. */
static QH_RESULT remove_copy(int dir_fd, const char *name)
{
    FD_SCOPED int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    enum qh_err err;

    if (fd < 0) {
        return errno == ENOENT || errno == ENOTDIR ? QH_OK : folder_error(errno);
    }
    err = folder_walk(fd, remove_name, NULL);
    if (err == QH_OK && unlinkat(dir_fd, name, AT_REMOVEDIR) != 0) {
        err = folder_error(errno);
    }
    return err == QH_OK ? folder_sync(dir_fd) : err;
}

static enum qh_err remove_if_copy(void *data, int dir_fd, const char *name)
{
    (void)data;
    return strstr(name, BACKUP_OF_RECOVERY) == name || strcmp(name, TEMPORARY_NAME) == 0
               ? remove_copy(dir_fd, name)
               : QH_OK;
}

QH_RESULT backup_remove_all(const char *dir)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    return err == QH_OK ? folder_walk(dir_fd, remove_if_copy, NULL) : err;
}

static QH_RESULT copy_files(int dir_fd, const char *from)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW;
    FD_SCOPED int from_fd = openat(dir_fd, from, flags);
    FD_SCOPED int to_fd = from_fd >= 0 ? openat(dir_fd, TEMPORARY_NAME, flags) : -1;
    enum qh_err err = to_fd >= 0 ? folder_walk(from_fd, copy_file, &to_fd) : folder_error(errno);

    return err == QH_OK ? folder_sync(to_fd) : err;
}

/* Some file systems lack RENAME_NOREPLACE. A plain rename is safe here, because it never replaces a
 * file or a folder that has contents with a folder. */
static QH_RESULT name_copy(int dir_fd, const char *to)
{
    char name[NAME_MAX + 1];
    struct stat there;

    for (unsigned i = 0; i < BACKUP_NAMES_MAX; i++) {
        int length = i == 0 ? snprintf(name, sizeof(name), "%s", to)
                            : snprintf(name, sizeof(name), "%s.%u", to, i);

        if (length < 0 || (size_t)length >= sizeof(name)) {
            return QH_ESYSTEM;
        }
        if (fstatat(dir_fd, name, &there, AT_SYMLINK_NOFOLLOW) == 0) {
            continue;
        }
        if (errno != ENOENT || renameat(dir_fd, TEMPORARY_NAME, dir_fd, name) != 0) {
            return folder_error(errno);
        }
        return folder_sync(dir_fd);
    }
    return QH_EEXIST;
}

QH_RESULT backup_make(const char *dir, const char *from, const char *to)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_ESYSTEM : err;
    }
    err = remove_copy(dir_fd, TEMPORARY_NAME); /* of an earlier attempt */
    if (err != QH_OK) {
        return err;
    }
    if (mkdirat(dir_fd, TEMPORARY_NAME, S_IRWXU) != 0) {
        return folder_error(errno);
    }
    err = copy_files(dir_fd, from);
    if (err == QH_OK) {
        err = name_copy(dir_fd, to);
    }
    if (err != QH_OK) {
        (void)!remove_copy(dir_fd, TEMPORARY_NAME);
    }
    return err;
}
