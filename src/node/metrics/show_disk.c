/* Writes the metrics of the data directory: space, writes of the log, and snapshots. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/os/folder.h"
#include "node/control/observe.h"
#include "node/metrics/show.h"

static void show_space(const struct show *show)
{
    struct statvfs info;

    if (show->sample->disk.limits.needed != 0) {
        show_gauge(show, "quadhsm_data_needed_bytes",
                   "Free space that the node needs for changes that grow the store.",
                   (double)show->sample->disk.limits.needed);
    }
    if (observe_disk_stalled(show->node, show->sample) ||
        statvfs(show->node->config->data, &info) != 0) {
        return;
    }
    show_gauge(show, "quadhsm_data_free_bytes", "Free space for the data directory.",
               (double)info.f_bavail * (double)info.f_frsize);
    show_gauge(show, "quadhsm_data_size_bytes",
               "Size of the file system that has the data directory.",
               (double)info.f_blocks * (double)info.f_frsize);
}

/* Find the newest snapshot's data file. Each snapshot also has a ".meta" file, which is skipped. */
static enum qh_err note_newest(void *data, int dir_fd, const char *name)
{
    struct stat *newest = data, found;

    if (strncmp(name, "snapshot-", 9) == 0 && strchr(name, '.') == NULL &&
        fstatat(dir_fd, name, &found, AT_SYMLINK_NOFOLLOW) == 0 &&
        (newest->st_mode == 0 || found.st_mtime > newest->st_mtime)) {
        *newest = found;
    }
    return QH_OK;
}

static bool find_snapshot(const char *data, struct stat *ret_newest)
{
    int fd;

    ret_newest->st_mode = 0; /* no file has this mode */
    if (folder_open(data, "raft", &fd) == QH_OK) {
        (void)!folder_walk(fd, note_newest, ret_newest);
        (void)close(fd);
    }
    return ret_newest->st_mode != 0;
}

static void show_snapshots(const struct show *show)
{
    const struct sample *sample = show->sample;
    struct stat newest;

    if (!observe_disk_stalled(show->node, sample) &&
        find_snapshot(show->node->config->data, &newest)) {
        show_gauge(show, "quadhsm_snapshot_timestamp_seconds",
                   "When the newest snapshot was written.", (double)newest.st_mtime);
        show_gauge(show, "quadhsm_snapshot_size_bytes", "Size of the newest snapshot.",
                   (double)newest.st_size);
    }
    if (sample->member) {
        promtext_single(show->text, "quadhsm_snapshots_total", PROMTEXT_COUNTER,
                        "Snapshots that this node began since its start.",
                        (double)sample->status.snapshots);
        show_gauge(show, "quadhsm_snapshot_running", "1 while a snapshot is being written.",
                   sample->status.snapshotting);
        show_gauge(show, "quadhsm_snapshot_duration_seconds",
                   "How long the last snapshot took; 0 before the first one.",
                   (double)sample->disk.snapshot_ms / 1000);
    }
}

void show_disk(const struct show *show)
{
    show_space(show);
    show_snapshots(show);
    if (show->sample->member) {
        promtext_single(show->text, "quadhsm_log_written_bytes_total", PROMTEXT_COUNTER,
                        "Entries written to the log.", (double)show->sample->disk.written_size);
        promtext_family(show->text, "quadhsm_log_write_duration_seconds", PROMTEXT_HISTOGRAM,
                        "Time until entries of the log are written and synced.");
        promtext_durations(show->text, &show->sample->disk.writes, NULL, NULL);
    }
}
