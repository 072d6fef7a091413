/* New files on Linux. They are private until they get their names. */
#include "base/os/staged.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/stream.h"
#include "base/scoped.h"

#define SELF_ROOM 32u
#define PART_SUFFIX ".part"

/* Like open() of the folder that holds @path. */
static int open_folder(const char *path, int flags)
{
    MEMORY_SCOPED char *folder = file_folder(path);

    return folder != NULL ? open(folder, flags | O_CLOEXEC, 0600) : -1;
}

/* Make a file with a temporary name. The name is random, so that the remains of a command that was
 * killed are not in the way. */
static int open_part(struct staged *file)
{
    char *part;
    int fd, errnum;

    if (asprintf(&part, "%s.XXXXXX" PART_SUFFIX, file->path) < 0) {
        errno = ENOMEM;
        return -1;
    }
    fd = mkostemps(part, sizeof PART_SUFFIX - 1, O_CLOEXEC);
    errnum = errno;
    if (fd >= 0) {
        file->part = part;
    } else {
        free(part);
    }
    errno = errnum;
    return fd;
}

static const char *self_of(int fd, char ret_self[SELF_ROOM])
{
    (void)snprintf(ret_self, SELF_ROOM, "/proc/self/fd/%d", fd);
    return ret_self;
}

/* In a sticky folder, only root and the two owners may replace a file (rename(2)). */
static bool is_stuck(const char *path)
{
    MEMORY_SCOPED char *above = geteuid() != 0 ? file_folder(path) : NULL;
    struct stat folder, old;

    return above != NULL && lstat(path, &old) == 0 && old.st_uid != geteuid() &&
           stat(above, &folder) == 0 && (folder.st_mode & S_ISVTX) != 0 &&
           folder.st_uid != geteuid();
}

int staged_begin(struct staged *file, const char *path, unsigned mode)
{
    char self[SELF_ROOM];

    *file = (struct staged){.fd = -1, .path = path, .mode = mode};
    if (is_stuck(path)) {
        return EEXIST;
    }
    file->fd = open_folder(path, O_TMPFILE | O_RDWR);
    /* A file without a name gets its name through /proc. */
    if (file->fd >= 0 && access(self_of(file->fd, self), F_OK) != 0) {
        (void)close(file->fd);
        file->fd = -1;
    }
    if (file->fd < 0) {
        file->fd = open_part(file);
    }
    return file->fd >= 0 ? 0 : errno;
}

int staged_sync(struct staged *file)
{
    if (fsync(file->fd) != 0) {
        return errno;
    }
    (void)posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED);
    return 0;
}

/* ---- the name; these functions return 0 or an errno ---- */

/* Reserve the name with an empty file, and replace this file. */
static int rename_over_own(const struct staged *file)
{
    int fd = open(file->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int errnum;

    if (fd < 0) {
        return errno;
    }
    (void)close(fd);
    if (rename(file->part, file->path) == 0) {
        return 0;
    }
    errnum = errno;
    (void)unlink(file->path);
    return errnum;
}

/* Some file systems have no hard links, some have no RENAME_NOREPLACE, and some have neither. */
static int name_part(const struct staged *file)
{
    if (link(file->part, file->path) == 0) {
        (void)unlink(file->part);
        return 0;
    }
    if (errno != EEXIST &&
        renameat2(AT_FDCWD, file->part, AT_FDCWD, file->path, RENAME_NOREPLACE) == 0) {
        return 0;
    }
    return errno == EEXIST ? EEXIST : rename_over_own(file);
}

/* If hard links are refused, a copy of the file gets the name. */
static int name_unnamed(struct staged *file)
{
    char self[SELF_ROOM];
    int fd, errnum;

    if (linkat(AT_FDCWD, self_of(file->fd, self), AT_FDCWD, file->path, AT_SYMLINK_FOLLOW) == 0) {
        return 0;
    }
    fd = errno != EEXIST ? open_part(file) : -1;
    if (fd < 0) {
        return errno;
    }
    errnum = stream_copy(file->fd, fd);
    (void)close(file->fd);
    file->fd = fd;
    return errnum == 0 ? name_part(file) : errnum;
}

/* Some folders cannot be read, and some file systems cannot sync them. That is no failure. */
static int sync_folder(const char *path)
{
    int fd = open_folder(path, O_RDONLY | O_DIRECTORY);
    int errnum = fd >= 0 && fsync(fd) != 0 ? errno : 0;

    fd_close(&fd);
    return errnum == EIO || errnum == ENOSPC || errnum == EDQUOT ? errnum : 0;
}

static int name_new(struct staged *file)
{
    return file->part != NULL ? name_part(file) : name_unnamed(file);
}

/* Only rename() replaces a file atomically, so a file without a name first gets a temporary one. */
static int name_over(struct staged *file)
{
    const char *path = file->path;
    int errnum = name_new(file);
    char *part;

    if (errnum != EEXIST) {
        return errnum;
    }
    if (file->part == NULL) {
        if (asprintf(&part, "%s.%06x" PART_SUFFIX, path, randombytes_uniform(1u << 24)) < 0) {
            return ENOMEM;
        }
        file->path = part;
        errnum = name_unnamed(file);
        file->path = path;
        if (errnum != 0) {
            free(part);
            return errnum;
        }
        free(file->part);
        file->part = part;
    }
    return rename(file->part, path) == 0 ? 0 : errno;
}

/* Only root may give a file away, but each member of its group may keep that. */
static void keep_owner(const struct staged *file)
{
    struct stat old;

    if (!file_is_foreign(file->path) && lstat(file->path, &old) == 0 &&
        (old.st_uid != geteuid() || old.st_gid != getegid())) {
        (void)!fchown(file->fd, geteuid() == 0 ? old.st_uid : (uid_t)-1, old.st_gid);
    }
}

int staged_commit(struct staged *file, bool replace)
{
    int errnum;

    (void)fchmod(file->fd, (mode_t)file->mode); /* some file systems have no modes */
    if (replace) {
        keep_owner(file);
    }
    errnum = fsync(file->fd) != 0 ? errno : replace ? name_over(file) : name_new(file);
    if (errnum == 0) {
        free(file->part);
        file->part = NULL;
        errnum = sync_folder(file->path);
    }
    return errnum;
}

void staged_close(struct staged *file)
{
    fd_reset(&file->fd);
    if (file->part != NULL) {
        (void)unlink(file->part);
        free(file->part);
        file->part = NULL;
    }
}

/* ---- folders ---- */

static int make_synced(const char *path)
{
    int parent_fd;

    if (mkdir(path, 0700) != 0) {
        return -1;
    }
    if (folder_open(path, "..", &parent_fd) == QH_OK) {
        (void)!folder_sync(parent_fd); /* some file systems cannot sync a directory */
        (void)close(parent_fd);
    }
    return 0;
}

int staged_make_folders(const char *path)
{
    int result = make_synced(path);
    const char *parent;
    char *copy;

    if (result == 0 || errno != ENOENT) {
        return result;
    }
    copy = strdup(path);
    if (copy == NULL) {
        return -1;
    }
    parent = dirname(copy);
    if (strlen(parent) < strlen(path) && (staged_make_folders(parent) == 0 || errno == EEXIST)) {
        result = make_synced(path);
    }
    free(copy);
    return result;
}

/* rename() replaces nothing but an empty folder. */
int staged_commit_folder(const char *part, const char *path)
{
    return rename(part, path) == 0 ? sync_folder(path) : errno;
}

/* Prefer /var/tmp, because /tmp is often in memory. */
const char *staged_scratch_folder(void)
{
    const char *given = secure_getenv("TMPDIR");

    if (given != NULL && given[0] != '\0') {
        return given;
    }
    return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

int staged_open_scratch(void)
{
    char path[PATH_MAX];
    int fd;

    if (snprintf(path, sizeof path, "%s/quadhsm.XXXXXX", staged_scratch_folder()) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return -1;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0 || unlink(path) == 0) {
        return fd;
    }
    (void)file_close_after(fd, QH_ESYSTEM);
    return -1;
}
