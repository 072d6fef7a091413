/* Overwrites removed files. */
#include "raft-glue/disk/scrub.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/file.h"

/* Returns true if the file can contain records. The metadata and our own notes are replaced all the
 * time, and have no records. */
static bool has_records(const char *name)
{
    return strncmp(name, "snapshot-", 9) == 0 || strncmp(name, "open-", 5) == 0 ||
           (name[0] >= '0' && name[0] <= '9');
}

void scrub_take(struct scrub *scrub, const char *dir)
{
    const struct dirent *entry;
    DIR *folder = scrub->running ? NULL : opendir(dir);

    if (folder == NULL) {
        return;
    }
    while ((entry = readdir(folder)) != NULL && scrub->count < SCRUB_FILES_MAX) {
        int fd = has_records(entry->d_name)
                     ? openat(dirfd(folder), entry->d_name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
                     : -1;

        if (fd >= 0) {
            scrub->fds[scrub->count++] = fd;
        }
    }
    (void)closedir(folder);
}

static void run(uv_work_t *work)
{
    struct scrub *scrub = work->data;
    unsigned failed = 0;

    for (unsigned i = 0; i < scrub->count; i++) {
        struct stat status;

        if (fstat(scrub->fds[i], &status) == 0 && status.st_nlink == 0) {
            /* The file has no name any more, so nobody can open it. Code that is still reading it
             * checks what it has read. */
            failed += file_overwrite(scrub->fds[i], (uint64_t)status.st_size) != QH_OK;
        } else if (scrub->keeps) {
            continue;
        }
        fd_reset(&scrub->fds[i]);
    }
    if (failed > 0) {
        log_warning("old files of the log are removed, but %u of them could not be overwritten: "
                    "their encrypted records stay on the disk until the space is used again",
                    failed);
    }
}

static void on_done(uv_work_t *work, int status)
{
    struct scrub *scrub = work->data;
    unsigned kept = 0;

    (void)status;
    for (unsigned i = 0; i < scrub->count; i++) {
        if (scrub->fds[i] >= 0) {
            scrub->fds[kept++] = scrub->fds[i];
        }
    }
    scrub->count = kept;
    scrub->running = false;
}

static void begin(struct scrub *scrub, uv_loop_t *loop, bool keeps)
{
    if (scrub->running || scrub->count == 0) {
        return;
    }
    scrub->keeps = keeps;
    scrub->work.data = scrub;
    scrub->running = uv_queue_work(loop, &scrub->work, run, on_done) == 0;
}

void scrub_run(struct scrub *scrub, uv_loop_t *loop)
{
    begin(scrub, loop, false);
}

void scrub_run_removed(struct scrub *scrub, uv_loop_t *loop)
{
    begin(scrub, loop, true);
}
