/* The files that store how far this node has applied its log. */
#include "raft-glue/disk/applied_index.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "raft-glue/disk/sector.h"

#define KIND "QHCERTAI"
#define VALUE_COUNT 4u

static const char *const names[APPLIED_INDEX_FILE_COUNT] = {"certain1", "certain2"};

/* Returns the number of the note, or 0 if this is not a valid note. */
static uint64_t decode(struct bytes sector, struct applied_index_note *ret_note)
{
    uint64_t values[VALUE_COUNT] = {0};
    uint64_t number = sector_decode(sector, KIND, values, VALUE_COUNT);

    *ret_note = (struct applied_index_note){
        .raft_id = values[0], .generation = values[1], .index = values[2], .term = values[3]};
    return number;
}

/* *ret_number is that of the newest note, or 0 if there is none. *ret_file is its file. */
static QH_RESULT read_newest(int dir_fd, struct applied_index_note *ret_note, uint64_t *ret_number,
                             unsigned *ret_file)
{
    *ret_number = 0;
    *ret_file = 0;
    for (unsigned i = 0; i < APPLIED_INDEX_FILE_COUNT; i++) {
        SCOPED(buffer_free) struct buffer file = {0};
        struct applied_index_note note;
        enum qh_err err = folder_read_at(dir_fd, names[i], SECTOR_SIZE, &file);
        uint64_t number = decode(buffer_bytes(file), &note);

        if (err != QH_OK && err != QH_ENOTFOUND && err != QH_ELIMIT) {
            return err;
        }
        if (number > *ret_number) {
            *ret_note = note;
            *ret_number = number;
            *ret_file = i;
        }
    }
    return QH_OK;
}

QH_RESULT applied_index_read(const char *dir, struct applied_index_note *ret_note)
{
    uint64_t number = 0;
    unsigned file;
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err == QH_OK) {
        err = read_newest(dir_fd, ret_note, &number, &file);
    }
    return err == QH_OK && number == 0 ? QH_ENOTFOUND : err;
}

QH_RESULT applied_index_remove(const char *dir)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_ESYSTEM : err;
    }
    for (unsigned i = 0; i < APPLIED_INDEX_FILE_COUNT && err == QH_OK; i++) {
        if (unlinkat(dir_fd, names[i], 0) != 0 && errno != ENOENT) {
            err = errno == EACCES || errno == EPERM ? QH_EPERM : QH_EIO;
        }
    }
    return err == QH_OK ? folder_sync(dir_fd) : err;
}

/* ---- the running node ---- */

/* The file gets its full size at once, so that later writes need no space. Its content is kept. */
static QH_RESULT open_file(int dir_fd, const char *name, int *ret_fd)
{
    static const uint8_t zeros[SECTOR_SIZE];
    enum qh_err err = QH_OK;
    struct stat info;
    int fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);

    if (fd < 0) {
        return folder_error(errno);
    }
    if (fstat(fd, &info) != 0) {
        err = QH_EIO;
    } else if (info.st_size != (off_t)SECTOR_SIZE) {
        err = ftruncate(fd, 0) == 0 && pwrite(fd, zeros, sizeof zeros, 0) == (ssize_t)sizeof zeros
                  ? folder_sync(fd)
                  : QH_EIO;
    }
    if (err != QH_OK) {
        (void)close(fd);
        return err;
    }
    *ret_fd = fd;
    return QH_OK;
}

void applied_index_init(struct applied_index *applied_index, uv_loop_t *loop,
                        void (*failed)(void *data, enum qh_err err), void *data)
{
    *applied_index =
        (struct applied_index){.loop = loop, .fds = {-1, -1}, .failed = failed, .data = data};
}

static QH_RESULT write_note(struct applied_index *applied_index)
{
    const struct applied_index_note *note = &applied_index->note;
    const uint64_t values[VALUE_COUNT] = {note->raft_id, note->generation, note->index, note->term};
    uint8_t content[SECTOR_SIZE];

    sector_encode(KIND, ++applied_index->number, values, VALUE_COUNT, content);
    applied_index->written = true;
    return file_write_at(applied_index->fds[applied_index->current],
                         (struct bytes){content, sizeof content}, 0);
}

QH_RESULT applied_index_reopen(struct applied_index *applied_index, const char *dir)
{
    struct applied_index_note note;
    unsigned newest = 0;
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    applied_index->usable = false;
    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_ESYSTEM : err;
    }
    err = read_newest(dir_fd, &note, &applied_index->number, &newest);
    for (unsigned i = 0; i < APPLIED_INDEX_FILE_COUNT && err == QH_OK; i++) {
        fd_reset(&applied_index->fds[i]);
        err = open_file(dir_fd, names[i], &applied_index->fds[i]);
    }
    if (err == QH_OK) {
        err = folder_sync(dir_fd);
    }
    /* The newest note stays until another one is on the disk. */
    applied_index->current = (newest + 1) % APPLIED_INDEX_FILE_COUNT;
    if (err == QH_OK && applied_index->note.index != 0) {
        err = write_note(applied_index);
    }
    applied_index->usable = err == QH_OK;
    return err;
}

static void fail(struct applied_index *applied_index, enum qh_err err)
{
    applied_index->usable = false;
    applied_index->failed(applied_index->data, err);
}

void applied_index_write(struct applied_index *applied_index, const struct applied_index_note *note)
{
    enum qh_err err;

    applied_index->note = *note;
    err = applied_index->usable ? write_note(applied_index) : QH_OK;
    if (err != QH_OK) {
        fail(applied_index, err);
    }
}

/* Thread: one of the pool's. */
static void sync_file(uv_work_t *work)
{
    struct applied_index *applied_index = work->data;
    unsigned other = (applied_index->current + 1) % APPLIED_INDEX_FILE_COUNT;

    applied_index->work_error = fdatasync(applied_index->fds[other]) == 0 ? 0 : errno;
}

static void end_sync(uv_work_t *work, int status)
{
    struct applied_index *applied_index = work->data;

    applied_index->syncing = false;
    if (status == 0 && applied_index->work_error != 0) {
        fail(applied_index, err_from_errno(applied_index->work_error));
    }
}

/* The written file is synced, and new notes go to the other file. A write into a page that is being
 * synced might have to wait. */
void applied_index_tick(struct applied_index *applied_index, uint64_t now_ms)
{
    if (!applied_index->usable || !applied_index->written || applied_index->syncing ||
        now_ms < applied_index->sync_due_ms) {
        return;
    }
    applied_index->written = false;
    applied_index->syncing = true;
    applied_index->sync_due_ms = now_ms + APPLIED_INDEX_SYNC_MS;
    applied_index->current = (applied_index->current + 1) % APPLIED_INDEX_FILE_COUNT;
    applied_index->work.data = applied_index;
    if (uv_queue_work(applied_index->loop, &applied_index->work, sync_file, end_sync) != 0) {
        applied_index->syncing = false;
        applied_index->written = true;
    }
}
