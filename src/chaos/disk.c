/* Faults of the disk. See disk.h. */
#include "chaos/disk.h"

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

    if (fd >= 0) {
        (void)close(fd);
    }
    return err;
}

/* This also restarts a node that exited because of the full disk. */
QH_RESULT disk_empty(struct site *site)
{
    char path[PATH_MAX];

    if (unlink(name_filler(site, path)) != 0 && errno != ENOENT) {
        return site_fail_errno(site, path);
    }
    return site_start(site);
}

/* ---- slow ---- */

#define GROUPS "/sys/fs/cgroup"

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
    if (fd >= 0) {
        (void)close(fd);
    }
    return err;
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
        return site_fail(site, "%s is on no disk of its own that could be slow",
                         site->config->data);
    }
    return QH_OK;
}

static void name_group(const struct site *site, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/quadhsm-chaos-%08" PRIx32, root_group(),
                   site_number(site));
}

static unsigned operations_per_second(const struct site *site)
{
    int64_t amount_ms = site->task->fault.amount;

    return amount_ms >= 1000 ? 1 : (unsigned)(1000 / (amount_ms > 0 ? amount_ms : 1));
}

/* systemd owns the control group of a unit, so systemd must set the limits. */
static QH_RESULT limit_unit(struct site *site, bool limited)
{
    char reads[PATH_MAX + 64] = "IOReadIOPSMax=", writes[PATH_MAX + 64] = "IOWriteIOPSMax=";
    const char *const arguments[] = {
        "systemctl", "set-property", "--runtime", site->task->place.unit, reads, writes, NULL};

    if (limited) {
        (void)snprintf(reads, sizeof(reads), "IOReadIOPSMax=%s %u", site->config->data,
                       operations_per_second(site));
        (void)snprintf(writes, sizeof(writes), "IOWriteIOPSMax=%s %u", site->config->data,
                       operations_per_second(site));
    }
    return site_run(site, arguments, NULL);
}

static QH_RESULT limit_group(struct site *site, const char *group, const char *disk)
{
    unsigned count = operations_per_second(site);
    char text[96];
    enum qh_err err;

    if (is_unified()) {
        (void)snprintf(text, sizeof(text), "%s riops=%u wiops=%u", disk, count, count);
        err = write_setting(site, GROUPS, "cgroup.subtree_control", "+io");
        return err == QH_OK ? write_setting(site, group, "io.max", text) : err;
    }
    (void)snprintf(text, sizeof(text), "%s %u", disk, count);
    err = write_setting(site, group, "blkio.throttle.read_iops_device", text);
    return err == QH_OK ? write_setting(site, group, "blkio.throttle.write_iops_device", text)
                        : err;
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

/* Remember the node's current control group. If that group is unknown, disk_fast() moves the node
 * to the root group. */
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

QH_RESULT disk_check_slow(struct site *site)
{
    char disk[32];
    enum qh_err err = find_disk(site, disk);

    if (err == QH_OK && access(root_group(), W_OK) != 0) {
        return site_fail(site, "%s: %s: run this as root", root_group(), strerror(errno));
    }
    return err;
}

QH_RESULT disk_slow(struct site *site)
{
    char group[PATH_MAX], disk[32];
    enum qh_err err = find_disk(site, disk);

    if (err != QH_OK) {
        return err;
    }
    if (site->task->place.unit != NULL) {
        return limit_unit(site, true);
    }
    name_group(site, group);
    if (mkdir(group, 0755) != 0 && errno != EEXIST) {
        return site_fail_errno(site, group);
    }
    remember_group(site);
    err = limit_group(site, group, disk);
    return err == QH_OK ? move_process(site, group) : err;
}

QH_RESULT disk_fast(struct site *site)
{
    char group[PATH_MAX];
    enum qh_err err;

    if (site->task->place.unit != NULL) {
        return limit_unit(site, false);
    }
    name_group(site, group);
    if (access(group, F_OK) != 0) {
        return QH_OK;
    }
    err = move_process(site, site->before[0] != '\0' ? site->before : root_group());
    if (err == QH_OK && rmdir(group) != 0 && errno != ENOENT) {
        err = site_fail_errno(site, group);
    }
    return err;
}
