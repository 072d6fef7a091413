/* Finds the disks below a file system in sysfs. See place.h. */
#include "node/disk/place.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/folder.h"

#define DISKS_MAX 64u /* below one device */
#define DEPTH_MAX 8u  /* of devices that are made of other devices */

struct disks {
    ino_t folders[DISKS_MAX]; /* of each disk in sysfs */
    unsigned count, depth;
    unsigned visits;
};

static enum qh_err add_device(void *data, int dir_fd, const char *name);

/* A partition's folder is in the folder of its disk. Other devices list their parts in "slaves".
 * The disk below a loop device is not known. */
static QH_RESULT add_parts(struct disks *disks, int fd)
{
    unsigned visits = disks->visits;
    enum qh_err err = QH_OK;
    struct stat status;
    FD_SCOPED int parts_fd = -1;

    if (faccessat(fd, "partition", F_OK, 0) == 0) {
        return add_device(disks, fd, "..");
    }
    parts_fd = openat(fd, "slaves", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parts_fd >= 0) {
        err = folder_walk(parts_fd, add_device, disks);
    }
    if (err != QH_OK || disks->visits > visits) {
        return err;
    }
    if (disks->count == DISKS_MAX || faccessat(fd, "loop", F_OK, 0) == 0 ||
        fstat(fd, &status) != 0) {
        return QH_ENOTFOUND;
    }
    disks->folders[disks->count++] = status.st_ino;
    return QH_OK;
}

static enum qh_err add_device(void *data, int dir_fd, const char *name)
{
    struct disks *disks = data;
    FD_SCOPED int fd =
        disks->depth < DEPTH_MAX ? openat(dir_fd, name, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    enum qh_err err;

    if (fd < 0) {
        return QH_ENOTFOUND;
    }
    disks->visits++;
    disks->depth++;
    err = add_parts(disks, fd);
    disks->depth--;
    return err;
}

static bool find_disks(const char *sysfs, dev_t device, struct disks *disks)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/dev/block/%u:%u", sysfs, major(device), minor(device));
    return add_device(disks, AT_FDCWD, path) == QH_OK;
}

enum place_relation place_compare_devices(const char *sysfs, dev_t left, dev_t right)
{
    struct disks lefts = {0}, rights = {0};

    if (!find_disks(sysfs, left, &lefts) || !find_disks(sysfs, right, &rights)) {
        return PLACE_UNKNOWN;
    }
    for (unsigned i = 0; i < lefts.count; i++) {
        for (unsigned j = 0; j < rights.count; j++) {
            if (lefts.folders[i] == rights.folders[j]) {
                return PLACE_SHARED;
            }
        }
    }
    return PLACE_APART;
}

static bool is_in_memory(const struct statfs *system)
{
    return (uint32_t)system->f_type == TMPFS_MAGIC || (uint32_t)system->f_type == RAMFS_MAGIC;
}

bool place_is_memory(const char *path)
{
    struct statfs system;

    return statfs(path, &system) == 0 && is_in_memory(&system);
}

static bool is_on_server(const struct statfs *system)
{
    return (uint32_t)system->f_type == NFS_SUPER_MAGIC;
}

static bool is_volatile(const char *path, const struct statfs *system)
{
    /* Kubernetes links to the files of a secret in a folder whose name begins with two dots. */
    static const char provided[] = "@(/run/credentials/*|/run/secrets/*|*/..[0-9]*)";
    char file[PATH_MAX];

    return realpath(path, file) != NULL && fnmatch(provided, file, FNM_EXTMATCH) != 0 &&
           (is_in_memory(system) || fnmatch("@(/tmp|/var/tmp)/*", file, FNM_EXTMATCH) == 0);
}

enum place_relation place_compare(const char *left, const char *right)
{
    struct stat left_file, right_file;
    struct statfs left_system, right_system;

    if (stat(left, &left_file) != 0 || stat(right, &right_file) != 0 ||
        statfs(left, &left_system) != 0 || statfs(right, &right_system) != 0) {
        return PLACE_UNKNOWN;
    }
    if (left_file.st_dev == right_file.st_dev) { /* Both may be temporary, as in a trial. */
        return is_volatile(left, &left_system) && !is_volatile(right, &right_system)
                   ? PLACE_VOLATILE
                   : PLACE_SHARED;
    }
    if (is_volatile(left, &left_system)) {
        return PLACE_VOLATILE;
    }
    if (is_in_memory(&left_system) || is_in_memory(&right_system) ||
        is_on_server(&left_system) != is_on_server(&right_system)) {
        return PLACE_APART;
    }
    return place_compare_devices("/sys", left_file.st_dev, right_file.st_dev);
}
