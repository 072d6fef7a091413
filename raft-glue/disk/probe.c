/* Runs the probes of the disk on libuv's pool. */
#include "raft-glue/disk/probe.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "raft-glue/disk/sector.h"

#define PROBE_FILE "probe"          /* not all file systems have O_TMPFILE */
#define TRIAL_FILE "raft/tmp-trial" /* libraft removes files with such names */
#define BLOCKS_LEFT_SIZE (1u << 20) /* bytes */

static uint64_t free_size_of(const struct statvfs *info)
{
    return (uint64_t)info->f_bavail * info->f_frsize;
}

/* Btrfs reports no inodes at all. XFS makes them from free blocks, so a full disk has none. */
static bool lacks_inodes(const struct statvfs *info, unsigned count)
{
    return info->f_files > 0 && info->f_favail < count && free_size_of(info) >= BLOCKS_LEFT_SIZE;
}

enum disk_fault probe_fault_of(const char *dir, int errnum)
{
    struct statvfs info;

    switch (errnum) {
    case 0:
        return DISK_FAULT_NONE;
    case ENOSPC:
        return statvfs(dir, &info) == 0 && lacks_inodes(&info, PROBE_INODES_MIN) ? DISK_FAULT_INODES
                                                                                 : DISK_FAULT_FULL;
    case EDQUOT:
        return DISK_FAULT_QUOTA;
    case EROFS:
        return DISK_FAULT_READ_ONLY;
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case EAGAIN:
        return DISK_FAULT_RESOURCES;
    default:
        return DISK_FAULT_FAILING;
    }
}

/* Returns an errno or 0. */
static int open_nameless(const char *dir, const char *name, int *ret_fd)
{
    FD_SCOPED int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd = dir_fd < 0 ? -1
                        : openat(dir_fd, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                                 S_IRUSR | S_IWUSR);

    if (fd < 0) {
        return errno;
    }
    (void)unlinkat(dir_fd, name, 0);
    *ret_fd = fd;
    return 0;
}

void probe_open(struct probe *probe, uv_loop_t *loop, const char *dir)
{
    *probe = (struct probe){
        .loop = loop, .dir = dir, .fd = -1, .result = {.free_size = PROBE_SPACE_UNKNOWN}};
    (void)open_nameless(dir, PROBE_FILE, &probe->fd);
}

/* Returns an errno or 0. */
static int write_sector(int fd)
{
    static const uint8_t sector[SECTOR_SIZE];

    if (file_write_at(fd, (struct bytes){sector, sizeof sector}, 0) != QH_OK) {
        return errno;
    }
    return fdatasync(fd) == 0 ? 0 : errno;
}

/* raft_uv needs a context for each segment. Returns an errno or 0. */
static int try_async_io(void)
{
    aio_context_t context = 0;

    if (syscall(SYS_io_setup, 1u, &context) != 0) {
        return errno;
    }
    (void)syscall(SYS_io_destroy, context);
    return 0;
}

/* Returns an errno or 0. */
static int try_file(const char *dir, uint64_t size)
{
    FD_SCOPED int fd = -1;
    int errnum = open_nameless(dir, TRIAL_FILE, &fd);

    if (errnum == 0) {
        errnum = posix_fallocate(fd, 0, (off_t)size);
    }
    return errnum == 0 ? write_sector(fd) : errnum;
}

/* An allocation that fails takes all free space for a moment, so the figures are asked first. The
 * file of the probes is replaced, because an error or a new mount may have made it useless. */
static enum disk_fault try_disk(struct probe *probe, const struct statvfs *info)
{
    int errnum;

    fd_reset(&probe->fd);
    if (lacks_inodes(info, PROBE_INODES_MIN)) {
        return DISK_FAULT_INODES;
    }
    if (free_size_of(info) < probe->work_result.trial_size) {
        return DISK_FAULT_FULL;
    }
    errnum = try_file(probe->dir, probe->work_result.trial_size);
    if (errnum == 0) {
        errnum = try_async_io();
    }
    if (errnum == 0) {
        errnum = open_nameless(probe->dir, PROBE_FILE, &probe->fd);
    }
    return probe_fault_of(probe->dir, errnum);
}

static enum disk_fault check_disk(const struct probe *probe, const struct statvfs *info)
{
    int errnum = probe->fd >= 0 ? write_sector(probe->fd) : 0;

    if (errnum == EROFS || errnum == EIO) {
        return probe_fault_of(probe->dir, errnum);
    }
    return lacks_inodes(info, 1) ? DISK_FAULT_INODES : DISK_FAULT_NONE;
}

/* A file system that reports no figures is only tried. Thread: one of the pool's. */
static void run(uv_work_t *work)
{
    struct probe *probe = work->data;
    struct probe_result *result = &probe->work_result;
    struct statvfs info;

    if (statvfs(probe->dir, &info) != 0 || info.f_blocks == 0) {
        info = (struct statvfs){.f_bavail = (fsblkcnt_t)PROBE_SPACE_UNKNOWN, .f_frsize = 1};
    }
    result->free_size = free_size_of(&info);
    if ((info.f_flag & ST_RDONLY) != 0) {
        result->fault = DISK_FAULT_READ_ONLY;
    } else {
        result->fault = result->trial_size != 0 ? try_disk(probe, &info) : check_disk(probe, &info);
    }
}

static void on_done(uv_work_t *work, int status)
{
    struct probe *probe = work->data;

    (void)status;
    probe->finished = probe->running;
    probe->running = 0;
    probe->result = probe->work_result;
}

void probe_tick(struct probe *probe, unsigned interval_ms, uint64_t trial_size, uint64_t now_ms)
{
    if (probe->running != 0 || (probe->count > 0 && now_ms < probe->began_ms + interval_ms)) {
        return;
    }
    probe->began_ms = now_ms;
    probe->work.data = probe;
    probe->work_result = (struct probe_result){.trial_size = trial_size};
    if (uv_queue_work(probe->loop, &probe->work, run, on_done) == 0) {
        probe->running = ++probe->count;
    }
}
