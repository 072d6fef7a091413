/* The file with a second copy of the values that must never go back. */
#include "raft-glue/disk/counters.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "raft-glue/disk/sector.h"

#define KIND "QHCOUNTS"
#define VALUE_COUNT 6u
#define SLOT_COUNT 2u
#define SLOT_DISTANCE 4096u /* bytes; disks with large sectors then write each one separately */
#define FILE_SIZE_MAX (SLOT_COUNT * SLOT_DISTANCE)

static uint64_t decode(struct bytes sector, struct counters *ret_counters)
{
    uint64_t values[VALUE_COUNT] = {0};
    uint64_t number = sector_decode(sector, KIND, values, VALUE_COUNT);

    *ret_counters = (struct counters){.raft_id = values[0],
                                      .generation = values[1],
                                      .start_count = values[2],
                                      .term = values[3],
                                      .vote = values[4],
                                      .index = values[5]};
    return number;
}

static QH_RESULT read_newest(const char *path, struct counters *ret_counters, uint64_t *ret_number)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(NULL, path, FILE_SIZE_MAX, &file);

    if (err != QH_OK) {
        return err == QH_ELIMIT ? QH_ENOTFOUND : err;
    }
    *ret_number = 0;
    for (size_t at = 0; at + SECTOR_SIZE <= file.size; at += SLOT_DISTANCE) {
        struct counters counters;
        uint64_t number = decode((struct bytes){file.base + at, SECTOR_SIZE}, &counters);

        if (number > *ret_number) {
            *ret_number = number;
            *ret_counters = counters;
        }
    }
    return *ret_number != 0 ? QH_OK : QH_ENOTFOUND;
}

QH_RESULT counters_read(const char *path, struct counters *ret_counters)
{
    uint64_t number;

    return read_newest(path, ret_counters, &number);
}

const char *counters_compare(const struct counters *copy, const struct counters *found)
{
    if (copy->raft_id != found->raft_id || copy->generation != found->generation) {
        return NULL;
    }
    if (found->start_count < copy->start_count) {
        return "the node has started more often since";
    }
    if (found->term < copy->term) {
        return "the node has seen later elections";
    }
    if (found->term == copy->term && copy->vote != 0 && found->vote != copy->vote) {
        return "the node has voted in this term";
    }
    return found->index < copy->index ? "the node has applied more of the log" : NULL;
}

/* Returns an errno or 0.
 * Thread: with the mutex. */
static int write_now(struct counters_file *file)
{
    const struct counters *now = &file->now;
    const uint64_t values[VALUE_COUNT] = {now->raft_id, now->generation, now->start_count,
                                          now->term,    now->vote,       now->index};
    uint64_t number = ++file->number;
    uint8_t sector[SECTOR_SIZE];

    sector_encode(KIND, number, values, VALUE_COUNT, sector);
    if (file_write_at(file->fd, (struct bytes){sector, sizeof sector},
                      number % SLOT_COUNT * SLOT_DISTANCE) != QH_OK) {
        return errno;
    }
    return fdatasync(file->fd) == 0 ? 0 : errno;
}

/* Log a failed write. The node continues, because the data directory has all values.
 * Thread: with the mutex. */
static void tell_failure(struct counters_file *file, int errnum)
{
    if (errnum != 0 && !file->failed) {
        log_warning("the second copy of the node's counters cannot be written: %s; check the disk "
                    "that has the node's configuration",
                    strerror(errnum));
    }
    file->failed = errnum != 0;
}

QH_RESULT counters_open(struct counters_file *file, uv_loop_t *loop, const char *path,
                        const struct counters *now)
{
    struct counters before;
    uint64_t number = 0;
    int errnum;

    *file = (struct counters_file){.loop = loop, .fd = -1, .now = *now, .applied = now->index};
    (void)pthread_mutex_init(&file->mutex, NULL);
    if (read_newest(path, &before, &number) == QH_OK) {
        file->number = number;
    }
    file->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    errnum = file->fd < 0 ? errno : write_now(file);
    if (errnum == 0) {
        return QH_OK;
    }
    fd_close(&file->fd);
    file->fd = -1;
    return err_from_errno(errnum);
}

void counters_voted(struct counters_file *file, uint64_t term, uint64_t vote)
{
    if (file->fd < 0) {
        return;
    }
    (void)pthread_mutex_lock(&file->mutex);
    file->now.term = term;
    file->now.vote = vote;
    tell_failure(file, write_now(file));
    (void)pthread_mutex_unlock(&file->mutex);
}

void counters_applied(struct counters_file *file, uint64_t index)
{
    file->applied = index;
    file->behind = true;
}

void counters_rewrite(struct counters_file *file)
{
    file->behind = true;
}

/* Thread: one of the pool's. */
static void write_index(uv_work_t *work)
{
    struct counters_file *file = work->data;

    (void)pthread_mutex_lock(&file->mutex);
    tell_failure(file, write_now(file));
    (void)pthread_mutex_unlock(&file->mutex);
}

static void end_write(uv_work_t *work, int status)
{
    struct counters_file *file = work->data;

    (void)status;
    file->writing = false;
}

void counters_tick(struct counters_file *file, uint64_t now_ms)
{
    if (file->fd < 0 || !file->behind || file->writing || now_ms < file->due_ms) {
        return;
    }
    (void)pthread_mutex_lock(&file->mutex);
    file->now.index = file->applied;
    (void)pthread_mutex_unlock(&file->mutex);
    file->behind = false;
    file->writing = true;
    file->due_ms = now_ms + COUNTERS_INDEX_MS;
    file->work.data = file;
    if (uv_queue_work(file->loop, &file->work, write_index, end_write) != 0) {
        file->writing = false;
    }
}
