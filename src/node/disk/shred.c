/* Overwrites and removes files. */
#include "node/disk/shred.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/text.h"

#define DEPTH_MAX 16u
#define ZFS_MAGIC 0x2fc12fc1
#define BCACHEFS_MAGIC 0xca451a4e

__attribute__((format(printf, 2, 3))) static void say(const struct shred *shred, const char *format,
                                                      ...)
{
    char text[SHRED_TEXT_ROOM];

    if (shred->remains == NULL) {
        return;
    }
    TEXT_FORMAT(text, sizeof text, format);
    shred->remains(shred->data, text);
}

/* Return the name of the file system if it does not overwrite in place, and otherwise NULL. */
static const char *find_copying(int fd)
{
    static const struct {
        unsigned long magic;
        const char *name;
    } kinds[] = {{BTRFS_SUPER_MAGIC, "btrfs"}, {F2FS_SUPER_MAGIC, "f2fs"},
                 {NFS_SUPER_MAGIC, "nfs"},     {NILFS_SUPER_MAGIC, "nilfs"},
                 {ZFS_MAGIC, "zfs"},           {BCACHEFS_MAGIC, "bcachefs"}};
    struct statfs info;

    if (fstatfs(fd, &info) != 0) {
        return NULL;
    }
    for (unsigned i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (((unsigned long)info.f_type & 0xffffffffu) == kinds[i].magic) {
            return kinds[i].name;
        }
    }
    return NULL;
}

static void check_copies(struct shred *shred, int fd, const char *folder)
{
    const char *kind = shred->told_copies ? NULL : find_copying(fd);

    if (kind != NULL) {
        shred->told_copies = true;
        say(shred,
            "the disk of %s: its file system (%s) does not overwrite in place, so old blocks stay "
            "until they are used again; erase the whole disk",
            folder, kind);
    }
}

void shred_file(struct shred *shred, int dir_fd, const char *folder, const char *name)
{
    struct stat status;
    int error = 0;

    if (fstatat(dir_fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0 || S_ISSOCK(status.st_mode)) {
        return;
    }
    if (S_ISREG(status.st_mode)) {
        FD_SCOPED int fd = openat(dir_fd, name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);

        if (fd < 0 && errno == EACCES && fchmodat(dir_fd, name, 0600, 0) == 0) {
            fd = openat(dir_fd, name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC); /* a key file is 0400 */
        }
        error = fd >= 0 && file_overwrite(fd, (uint64_t)status.st_size) == QH_OK ? 0 : errno;
        if (fd >= 0) {
            check_copies(shred, fd, folder);
        }
    }
    if (unlinkat(dir_fd, name, 0) != 0 && errno != ENOENT) {
        say(shred, "the file %s/%s: it cannot be removed (%s)%s; remove it by hand%s", folder, name,
            strerror(errno),
            S_ISREG(status.st_mode) && error == 0 ? ", but it has only zeroes" : "",
            error == EROFS ? ", or the credential or secret that provides it" : "");
    } else if (error != 0) {
        say(shred, "the disk of %s: the file %s is removed, but could not be overwritten (%s)",
            folder, name, strerror(error));
    }
}

/* The removal of a name is durable only after the folder is synced. */
static void sync_folder(const struct shred *shred, int dir_fd, const char *folder)
{
    enum qh_err err = folder_sync(dir_fd);

    if (err != QH_OK) {
        say(shred, "the folder %s: after a power failure removed files may be back (%s)", folder,
            err_message(err));
    }
}

void shred_path(struct shred *shred, const char *path)
{
    MEMORY_SCOPED char *folder = path != NULL ? file_folder(path) : NULL;
    FD_SCOPED int dir_fd = -1;

    if (folder != NULL && folder_open(folder, NULL, &dir_fd) == QH_OK) {
        shred_file(shred, dir_fd, folder, path + file_name_offset(path));
        sync_folder(shred, dir_fd, folder);
    }
}

void shred_with_target(struct shred *shred, const char *path)
{
    struct stat status;
    MEMORY_SCOPED char *target =
        lstat(path, &status) == 0 && S_ISLNK(status.st_mode) ? realpath(path, NULL) : NULL;

    if (target != NULL && stat(target, &status) == 0 && S_ISREG(status.st_mode)) {
        shred_path(shred, target);
    }
    shred_path(shred, path);
}

/* A folder that is being emptied. */
struct walk {
    struct shred *shred;
    const char *folder;
    const char *except; /* may be NULL */
    unsigned depth;
};

static void shred_folder(int dir_fd, struct walk walk);

static enum qh_err shred_entry(void *data, int dir_fd, const char *name)
{
    const struct walk *walk = data;
    struct stat status;
    FD_SCOPED int fd = -1;
    char *path;

    if ((walk->except != NULL && strcmp(name, walk->except) == 0) ||
        fstatat(dir_fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        return QH_OK;
    }
    if (!S_ISDIR(status.st_mode)) {
        shred_file(walk->shred, dir_fd, walk->folder, name);
        return QH_OK;
    }
    fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && walk->depth < DEPTH_MAX && asprintf(&path, "%s/%s", walk->folder, name) >= 0) {
        shred_folder(fd, (struct walk){walk->shred, path, NULL, walk->depth + 1});
        free(path);
    }
    if (unlinkat(dir_fd, name, AT_REMOVEDIR) != 0 && errno != ENOENT) {
        say(walk->shred, "the folder %s/%s: it cannot be removed (%s); remove it by hand",
            walk->folder, name, strerror(errno));
    }
    return QH_OK;
}

static void shred_folder(int dir_fd, struct walk walk)
{
    (void)!folder_walk(dir_fd, shred_entry, &walk);
    sync_folder(walk.shred, dir_fd, walk.folder);
}

void shred_below(struct shred *shred, const char *path, const char *except)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(path, NULL, &dir_fd);

    if (err == QH_OK) {
        shred_folder(dir_fd, (struct walk){shred, path, except, 0});
    } else if (err != QH_ENOTFOUND) {
        say(shred, "the folder %s: it cannot be read (%s); remove it by hand", path,
            err_message(err));
    }
}
