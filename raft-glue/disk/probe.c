/* Runs the probes of the disk on libuv's pool. */
#include "raft-glue/disk/probe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "raft-glue/disk/sector.h"

#define PROBE_FILE "probe" /* not all file systems have O_TMPFILE */

void probe_open(struct probe *probe, uv_loop_t *loop, const char *dir)
{
    FD_SCOPED int dir_fd = -1;

    *probe = (struct probe){.loop = loop, .dir = dir, .fd = -1, .free_size = PROBE_SPACE_UNKNOWN};
    if (folder_open(dir, NULL, &dir_fd) != QH_OK) {
        return;
    }
    probe->fd =
        openat(dir_fd, PROBE_FILE, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    (void)unlinkat(dir_fd, PROBE_FILE, 0);
}

/* Thread: one of the pool's. */
static void run(uv_work_t *work)
{
    static const uint8_t sector[SECTOR_SIZE];
    struct probe *probe = work->data;
    struct statvfs info;

    if (probe->fd >= 0 &&
        file_write_at(probe->fd, (struct bytes){sector, sizeof sector}, 0) == QH_OK) {
        (void)fdatasync(probe->fd);
    }
    probe->work_free_size = statvfs(probe->dir, &info) == 0
                                ? (uint64_t)info.f_bavail * info.f_frsize
                                : PROBE_SPACE_UNKNOWN;
}

static void on_done(uv_work_t *work, int status)
{
    struct probe *probe = work->data;

    (void)status;
    probe->running = 0;
    probe->free_size = probe->work_free_size;
}

void probe_tick(struct probe *probe, unsigned interval_ms, uint64_t now_ms)
{
    if (probe->running != 0 || (probe->count > 0 && now_ms < probe->began_ms + interval_ms)) {
        return;
    }
    probe->began_ms = now_ms;
    probe->work.data = probe;
    if (uv_queue_work(probe->loop, &probe->work, run, on_done) == 0) {
        probe->running = ++probe->count;
    }
}
