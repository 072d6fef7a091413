/* Writes a new file atomically. */
#include "cli/term/newfile.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "cli/term/stream.h"

#define SELF_ROOM 32u
#define PART_SUFFIX ".part"

static int fail(const struct outfile_new *file, const struct output *output, int errnum)
{
    return output_fail(output, err_from_errno(errnum),
                       errnum == EEXIST
                           ? "it exists already, and nothing is overwritten: name another file"
                           : strerror(errnum),
                       "writing %s", file->path);
}

/* Like open() of the folder that holds @path. */
static int open_folder(const char *path, int flags)
{
    char *folder = file_folder(path);
    int fd = folder != NULL ? open(folder, flags | O_CLOEXEC, 0600) : -1;

    free(folder);
    return fd;
}

/* Make a file with a temporary name. The name is random, so that the remains of a command that was
 * killed are not in the way. */
static int open_part(struct outfile_new *file)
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

int outfile_new_begin(struct outfile_new *file, const struct output *output, const char *path)
{
    char self[SELF_ROOM];

    *file = (struct outfile_new){.fd = -1, .path = path};
    file->fd = open_folder(path, O_TMPFILE | O_RDWR);
    /* A file without a name gets its name through /proc. */
    if (file->fd >= 0 && access(self_of(file->fd, self), F_OK) != 0) {
        (void)close(file->fd);
        file->fd = -1;
    }
    if (file->fd < 0) {
        file->fd = open_part(file);
    }
    return file->fd >= 0 ? EXIT_DONE : fail(file, output, errno);
}

int outfile_new_write(struct outfile_new *file, const struct output *output, struct bytes content)
{
    return file_write_all(file->fd, content) == QH_OK ? EXIT_DONE : fail(file, output, errno);
}

int outfile_new_sync(struct outfile_new *file, const struct output *output)
{
    if (fsync(file->fd) != 0) {
        return fail(file, output, errno);
    }
    (void)posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED);
    return EXIT_DONE;
}

/* ---- the name; these functions return 0 or an errno ---- */

/* Reserve the name with an empty file, and replace this file. */
static int rename_over_own(const struct outfile_new *file)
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
static int name_part(const struct outfile_new *file)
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
static int name_unnamed(struct outfile_new *file)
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

    if (fd >= 0) {
        (void)close(fd);
    }
    return errnum == EIO || errnum == ENOSPC || errnum == EDQUOT ? errnum : 0;
}

static int name_new(struct outfile_new *file)
{
    return file->part != NULL ? name_part(file) : name_unnamed(file);
}

/* Only rename() replaces a file atomically, so a file without a name first gets a temporary one. */
static int name_over(struct outfile_new *file)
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

static int commit(struct outfile_new *file, const struct output *output,
                  int (*name)(struct outfile_new *file))
{
    int errnum = fsync(file->fd) == 0 ? name(file) : errno;

    if (errnum == 0) {
        free(file->part);
        file->part = NULL;
        errnum = sync_folder(file->path);
    }
    return errnum == 0 ? EXIT_DONE : fail(file, output, errnum);
}

int outfile_new_commit(struct outfile_new *file, const struct output *output)
{
    return commit(file, output, name_new);
}

int outfile_new_replace(struct outfile_new *file, const struct output *output)
{
    return commit(file, output, name_over);
}

void outfile_new_close(struct outfile_new *file)
{
    if (file->fd >= 0) {
        (void)close(file->fd);
        file->fd = -1;
    }
    if (file->part != NULL) {
        (void)unlink(file->part);
        free(file->part);
        file->part = NULL;
    }
}
