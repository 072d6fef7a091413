/* Fills, slows down or stalls the disk that holds a node's data. */
#include "chaos/kinds.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/folder.h"

#define FILLER "quadhsm-chaos.filler"
#define CHUNK_MIN 4096

/* ---- full ---- */

static const char *name_filler(const struct site *site, char room[PATH_MAX])
{
    (void)snprintf(room, PATH_MAX, "%s/" FILLER, site->config->data);
    return room;
}

QH_RESULT disk_check_fill(struct site *site)
{
    struct stat data, root;
    struct statvfs space;

    if (stat(site->config->data, &data) != 0 || stat("/", &root) != 0 ||
        statvfs(site->config->data, &space) != 0) {
        return site_fail_errno(site, site->config->data);
    }
    if (data.st_dev == root.st_dev && !site->task->fault.root_disk) {
        return site_fail(site,
                         "%s is on the file system that this machine runs from; allow that with "
                         "--root-disk or root_disk: true",
                         site->config->data);
    }
    if ((uint64_t)space.f_bfree * space.f_frsize > DISK_FILL_MAX) {
        return site_fail(site, "%s has more than 1 TiB of free space", site->config->data);
    }
    return QH_OK;
}

/* Allocate smaller and smaller chunks until no chunk fits. Returns false with errno. */
static bool fill(int fd)
{
    struct statvfs space;
    off_t at = 0, chunk;

    if (fstatvfs(fd, &space) != 0) {
        return false;
    }
    chunk = (off_t)((uint64_t)space.f_bfree * space.f_frsize);
    while (chunk >= CHUNK_MIN) {
        if (fallocate(fd, 0, at, chunk) == 0) {
            at += chunk;
        } else if (errno == ENOSPC || errno == EFBIG) {
            chunk /= 2;
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

QH_RESULT disk_fill(struct site *site)
{
    char path[PATH_MAX];
    int fd = open(name_filler(site, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    enum qh_err err = fd >= 0 && fill(fd) ? QH_OK : site_fail_errno(site, path);

    return fd >= 0 ? file_close_after(fd, err) : err;
}

/* The mark is the mode of the filler, because a new file would not fit. */
void disk_excuse_node(const struct site *site)
{
    char path[PATH_MAX];
    int fd = open(name_filler(site, path), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);

    if (fd >= 0) {
        (void)fchmod(fd, S_IRUSR);
        (void)close(fd);
    }
}

/* A supervisor may have started the node again, so the process must be the same. */
QH_RESULT disk_check_survival(struct site *site)
{
    char path[PATH_MAX];
    struct stat filler;

    if (site->task->pid == 0 || stat(name_filler(site, path), &filler) != 0 ||
        (filler.st_mode & S_IWUSR) == 0 || site_pid(site) == site->task->pid) {
        return QH_OK;
    }
    return site_fail(site, "the node has ended while its disk was full: see its log");
}

/* This also restarts a node that has ended, as one of an older build does. */
QH_RESULT disk_empty(struct site *site)
{
    char path[PATH_MAX];

    if (unlink(name_filler(site, path)) != 0 && errno != ENOENT) {
        return site_fail_errno(site, path);
    }
    return site_start(site);
}

/* ---- slow and hung ---- */

#define GROUPS "/sys/fs/cgroup"
/* Some kernels accept no lower limit. A block of 4 KiB takes more than half an hour. */
#define HUNG_BYTES_PER_S 2u

/* The kernel's limits, as cgroup v1, cgroup v2 and systemd name them. */
static const struct limit {
    enum fault_kind kind;
    const char *file, *key, *property;
} limits[] = {
    {FAULT_SLOW_DISK, "blkio.throttle.read_iops_device", "riops", "IOReadIOPSMax"},
    {FAULT_SLOW_DISK, "blkio.throttle.write_iops_device", "wiops", "IOWriteIOPSMax"},
    {FAULT_HUNG_DISK, "blkio.throttle.write_bps_device", "wbps", "IOWriteBandwidthMax"},
};

/* Is this cgroup v2? Version 1 has a separate tree for each resource. */
static bool is_unified(void)
{
    return access(GROUPS "/cgroup.controllers", F_OK) == 0;
}

static const char *root_group(void)
{
    return is_unified() ? GROUPS : GROUPS "/blkio";
}

/* Write @text to the file @name of a control group. */
static QH_RESULT write_setting(struct site *site, const char *group, const char *name,
                               const char *text)
{
    char path[PATH_MAX + 64];
    enum qh_err err;
    int fd;

    (void)snprintf(path, sizeof(path), "%s/%s", group, name);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    err = fd >= 0 && dprintf(fd, "%s", text) >= 0 ? QH_OK : site_fail_errno(site, path);
    return fd >= 0 ? file_close_after(fd, err) : err;
}

/* Find the whole disk, because I/O limits do not apply to partitions. */
static QH_RESULT find_disk(struct site *site, char ret_disk[32])
{
    struct stat data;
    char device[48], path[96];

    if (stat(site->config->data, &data) != 0) {
        return site_fail_errno(site, site->config->data);
    }
    (void)snprintf(device, sizeof(device), "/sys/dev/block/%u:%u", major(data.st_dev),
                   minor(data.st_dev));
    (void)snprintf(path, sizeof(path), "%s/%s", device,
                   folder_has(device, "partition") ? "../dev" : "dev");
    if (!file_read_line(path, ret_disk, 32)) {
        return site_fail(site,
                         "%s is on no block device that the kernel could limit: move it to "
                         "ext4 or XFS on a disk",
                         site->config->data);
    }
    return QH_OK;
}

static void name_group(const struct site *site, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/quadhsm-chaos-%08" PRIx32, root_group(),
                   site_number(site));
}

/* Return the value of the fault's limits: bytes or operations per second. */
static unsigned limit_value(const struct fault *fault)
{
    if (fault->kind == FAULT_HUNG_DISK) {
        return HUNG_BYTES_PER_S;
    }
    return fault->amount >= 1000 ? 1 : (unsigned)(1000 / (fault->amount > 0 ? fault->amount : 1));
}

/* systemd owns the control group of a unit, so systemd must set the limit. */
static QH_RESULT limit_unit(struct site *site, const struct limit *limit, unsigned value)
{
    char setting[PATH_MAX + 64];
    const char *const arguments[] = {
        "systemctl", "set-property", "--runtime", site->task->place.unit, setting, NULL};

    if (value > 0) {
        (void)snprintf(setting, sizeof(setting), "%s=%s %u", limit->property, site->config->data,
                       value);
    } else {
        (void)snprintf(setting, sizeof(setting), "%s=", limit->property);
    }
    return site_run(site, arguments, NULL);
}

static QH_RESULT limit_group(struct site *site, const struct limit *limit, unsigned value)
{
    char group[PATH_MAX], disk[32], text[96];
    enum qh_err err = find_disk(site, disk);

    if (err != QH_OK) {
        return err;
    }
    name_group(site, group);
    if (!is_unified()) {
        (void)snprintf(text, sizeof(text), "%s %u", disk, value);
        return write_setting(site, group, limit->file, text);
    }
    if (value > 0) {
        (void)snprintf(text, sizeof(text), "%s %s=%u", disk, limit->key, value);
    } else {
        (void)snprintf(text, sizeof(text), "%s %s=max", disk, limit->key);
    }
    return write_setting(site, group, "io.max", text);
}

/* Set all limits of the fault to @value, or lift them if @value is 0. */
static QH_RESULT set_limits(struct site *site, unsigned value)
{
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && i < sizeof(limits) / sizeof(limits[0]); i++) {
        if (limits[i].kind == site->task->fault.kind) {
            err = site->task->place.unit != NULL ? limit_unit(site, &limits[i], value)
                                                 : limit_group(site, &limits[i], value);
        }
    }
    return err;
}

static QH_RESULT move_process(struct site *site, const char *group)
{
    char text[24];
    pid_t pid;
    enum qh_err err = site_find(site, &pid);

    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_OK : err;
    }
    (void)snprintf(text, sizeof(text), "%d", (int)pid);
    return write_setting(site, group, "cgroup.procs", text);
}

/* Remember the node's current control group. If that group is unknown, disk_unlimit() moves the
 * node to the root group. */
static void remember_group(struct site *site)
{
    const char *mark = is_unified() ? "0::" : ":blkio:";
    char path[64], line[PATH_MAX];
    FILE *file;

    (void)snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)site_pid(site));
    file = fopen(path, "re");
    while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
        const char *found = strstr(line, mark);

        line[strcspn(line, "\n")] = '\0';
        if (found != NULL) {
            (void)snprintf(site->before, sizeof(site->before), "%s%.3900s", root_group(),
                           found + strlen(mark));
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

static bool kernel_has_limits(void)
{
    char controllers[256];

    if (!is_unified()) {
        return folder_has(root_group(), limits[0].file);
    }
    return file_read_line(GROUPS "/cgroup.controllers", controllers, sizeof(controllers)) &&
           strstr(controllers, "io") != NULL;
}

QH_RESULT disk_check_slow(struct site *site)
{
    char disk[32];
    enum qh_err err = find_disk(site, disk);

    if (err != QH_OK) {
        return err;
    }
    if (!kernel_has_limits()) {
        return site_fail(site, "%s has no controller for I/O: enable io or blkio in the kernel",
                         GROUPS);
    }
    if (access(root_group(), W_OK) != 0) {
        return site_fail(site, "%s: %s: run this as root", root_group(), strerror(errno));
    }
    return QH_OK;
}

static unsigned count_entries(const char *folder)
{
    DIR *entries = opendir(folder);
    unsigned count = 0;

    for (struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        const char *name = entry->d_name;

        count +=
            strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, "lost+found") != 0;
    }
    if (entries != NULL) {
        (void)closedir(entries);
    }
    return count;
}

/* Go up from the absolute @path to the root of its file system, which is on @device. Returns true,
 * with that folder in @path, if a folder on the way also holds something else or is "/". */
static bool find_shared_folder(char *path, dev_t device)
{
    struct stat status;

    while (strcmp(path, "/") != 0) {
        char *slash = strrchr(path, '/');

        slash[slash == path ? 1 : 0] = '\0';
        if (stat(path, &status) == 0 && status.st_dev != device) {
            return false;
        }
        if (count_entries(path) != 1) {
            break;
        }
    }
    return true;
}

/* A file system's journal may wait for the node's writes, and all its other users then also wait.
 */
QH_RESULT disk_check_hung(struct site *site)
{
    char path[PATH_MAX];
    struct stat data;

    if (realpath(site->config->data, path) == NULL || stat(path, &data) != 0) {
        return site_fail_errno(site, site->config->data);
    }
    if (find_shared_folder(path, data.st_dev)) {
        return site_fail(site,
                         "%s shares its file system with other files in %s, whose programs could "
                         "also hang: give the data a file system of its own",
                         site->config->data, path);
    }
    return disk_check_slow(site);
}

static QH_RESULT make_group(struct site *site, const char *group)
{
    enum qh_err err =
        is_unified() ? write_setting(site, GROUPS, "cgroup.subtree_control", "+io") : QH_OK;

    if (err == QH_OK && mkdir(group, 0755) != 0 && errno != EEXIST) {
        return site_fail_errno(site, group);
    }
    return err;
}

QH_RESULT disk_limit(struct site *site)
{
    unsigned value = limit_value(&site->task->fault);
    char group[PATH_MAX];
    enum qh_err err;

    if (site->task->place.unit != NULL) {
        return set_limits(site, value);
    }
    name_group(site, group);
    remember_group(site);
    err = make_group(site, group);
    if (err == QH_OK) {
        err = set_limits(site, value);
    }
    return err == QH_OK ? move_process(site, group) : err;
}

/* The limits are lifted first, because the writes that wait do not leave the group with the node.
 */
QH_RESULT disk_unlimit(struct site *site)
{
    char group[PATH_MAX];
    enum qh_err err;

    if (site->task->place.unit != NULL) {
        return set_limits(site, 0);
    }
    name_group(site, group);
    if (access(group, F_OK) != 0) {
        return QH_OK;
    }
    err = set_limits(site, 0);
    if (err == QH_OK) {
        err = move_process(site, site->before[0] != '\0' ? site->before : root_group());
    }
    if (err == QH_OK && rmdir(group) != 0 && errno != ENOENT) {
        err = site_fail_errno(site, group);
    }
    return err;
}
