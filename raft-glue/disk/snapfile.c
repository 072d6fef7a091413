/* Writes a snapshot's files while the log is being written. */
#include "raft-glue/disk/snapfile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/folder.h"

#define NAME_SIZE 80u
#define META_SUFFIX ".meta"
#define DATA_TEMPORARY "tmp-snapshot"
#define META_TEMPORARY "tmp-snapshot" META_SUFFIX
#define PIECE_SIZE ((size_t)512 << 10) /* bytes that are synced at a time */
#define PIECE_PARTS 1024u              /* IOV_MAX */
#define CUT_SIZE ((off_t)8 << 20)      /* bytes that are freed at a time */
#define SNAPSHOTS_KEPT 2u

/* The data that is not written yet. */
struct rest {
    const struct raft_buffer *bufs;
    unsigned count;
    size_t begun; /* bytes of the first buffer that are already written */
    off_t offset; /* in the file */
};

static void rest_advance(struct rest *rest, size_t size)
{
    rest->offset += (off_t)size;
    rest->begun += size;
    while (rest->count > 0 && rest->begun >= rest->bufs->len) {
        rest->begun -= rest->bufs->len;
        rest->bufs++;
        rest->count--;
    }
}

static int rest_next_piece(const struct rest *rest, struct iovec parts[PIECE_PARTS])
{
    size_t room = PIECE_SIZE;
    size_t begun = rest->begun;
    int count = 0;

    for (unsigned i = 0; i < rest->count && i < PIECE_PARTS && room > 0; i++) {
        size_t size = rest->bufs[i].len - begun;

        size = size < room ? size : room;
        parts[count].iov_base = (uint8_t *)rest->bufs[i].base + begun;
        parts[count++].iov_len = size;
        room -= size;
        begun = 0;
    }
    return count;
}

static QH_RESULT write_piece(int fd, struct rest *rest)
{
    struct iovec parts[PIECE_PARTS];
    ssize_t size = pwritev(fd, parts, rest_next_piece(rest, parts), rest->offset);

    if (size <= 0) {
        return size < 0 && errno == EINTR ? QH_OK : err_from_errno(size < 0 ? errno : EIO);
    }
    if (sync_file_range(fd, rest->offset, size,
                        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                            SYNC_FILE_RANGE_WAIT_AFTER) != 0) {
        return err_from_errno(errno);
    }
    rest_advance(rest, (size_t)size);
    return QH_OK;
}

/* The last fsync() has little left to do: only the file's size and the positions of its blocks. */
static QH_RESULT write_file(int dir_fd, const char *name, const struct raft_buffer *bufs,
                            unsigned count, const struct snapfile_pace *pace)
{
    struct rest rest = {.bufs = bufs, .count = count};
    FD_SCOPED int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
                              S_IRUSR | S_IWUSR);
    enum qh_err err = QH_OK;

    if (fd < 0) {
        return err_from_errno(errno);
    }
    rest_advance(&rest, 0);
    while (err == QH_OK && rest.count > 0) {
        err = write_piece(fd, &rest);
        pace->rest(pace->data);
    }
    return err == QH_OK ? folder_sync(fd) : err;
}

static bool parse_closed(const char *name, uint64_t *ret_first, uint64_t *ret_last)
{
    int length = 0;

    return sscanf(name, "%16" SCNu64 "-%16" SCNu64 "%n", ret_first, ret_last, &length) == 2 &&
           length == 33 && name[length] == '\0';
}

/* The closed segments: the first one, and the last index of all. */
struct closed {
    uint64_t first, first_last; /* @first is 0 if there is none */
    uint64_t last;
};

static enum qh_err visit_closed(void *data, int dir_fd, const char *name)
{
    struct closed *closed = data;
    uint64_t first;
    uint64_t last;

    (void)dir_fd;
    if (!parse_closed(name, &first, &last)) {
        return QH_OK;
    }
    if (closed->first == 0 || first < closed->first) {
        closed->first = first;
        closed->first_last = last;
    }
    closed->last = last > closed->last ? last : closed->last;
    return QH_OK;
}

static QH_RESULT check_closed(int dir_fd, uint64_t index)
{
    struct closed closed = {0};
    enum qh_err err = folder_walk(dir_fd, visit_closed, &closed);

    return err == QH_OK && closed.last < index ? QH_ECORRUPT : err;
}

/* The names of a snapshot's files. */
struct names {
    char data[NAME_SIZE];
    char meta[NAME_SIZE + sizeof META_SUFFIX];
};

static struct names format_names(uint64_t term, uint64_t index, uint64_t time_ms)
{
    struct names names;

    (void)snprintf(names.data, sizeof names.data, "snapshot-%" PRIu64 "-%" PRIu64 "-%" PRIu64, term,
                   index, time_ms);
    (void)snprintf(names.meta, sizeof names.meta, "%s" META_SUFFIX, names.data);
    return names;
}

/* Give both files their final names. The snapshot counts as soon as it has the second one. */
static QH_RESULT publish(int dir_fd, const struct snapfile *file)
{
    const struct names names = format_names(file->term, file->index, file->time_ms);

    if (renameat(dir_fd, META_TEMPORARY, dir_fd, names.meta) != 0 ||
        renameat(dir_fd, DATA_TEMPORARY, dir_fd, names.data) != 0) {
        enum qh_err err = err_from_errno(errno);

        (void)unlinkat(dir_fd, names.meta, 0);
        return err;
    }
    return folder_sync(dir_fd);
}

/* Free the blocks of a file that was unlinked, unless somebody keeps it by a hard link. */
static QH_RESULT cut(int fd, const struct snapfile_pace *pace)
{
    struct stat info;

    if (fstat(fd, &info) != 0) {
        return err_from_errno(errno);
    }
    while (info.st_nlink == 0 && info.st_size > 0) {
        info.st_size -= info.st_size < CUT_SIZE ? info.st_size : CUT_SIZE;
        if (ftruncate(fd, info.st_size) != 0 || fdatasync(fd) != 0) {
            return err_from_errno(errno);
        }
        pace->rest(pace->data);
    }
    return QH_OK;
}

static QH_RESULT remove_file(int dir_fd, const char *name, const struct snapfile_pace *pace)
{
    FD_SCOPED int fd = openat(dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

    if (unlinkat(dir_fd, name, 0) != 0 && errno != ENOENT) {
        return err_from_errno(errno);
    }
    return fd >= 0 && !pace->keeps_removed(pace->data) ? cut(fd, pace) : QH_OK;
}

static QH_RESULT remove_segments(int dir_fd, const struct snapfile *file,
                                 const struct snapfile_pace *pace)
{
    for (;;) {
        struct closed closed = {0};
        char name[NAME_SIZE];
        enum qh_err err = folder_walk(dir_fd, visit_closed, &closed);

        if (err != QH_OK || closed.first == 0 || closed.first_last + file->trailing > file->index) {
            return err;
        }
        (void)snprintf(name, sizeof name, "%016" PRIu64 "-%016" PRIu64, closed.first,
                       closed.first_last);
        err = remove_file(dir_fd, name, pace);
        if (err != QH_OK) {
            return err;
        }
    }
}

/* The number of snapshots, by their .meta files, and the oldest one. */
struct snapshots {
    unsigned count;
    uint64_t oldest[3]; /* term, index, time */
};

static bool is_older(const uint64_t left[3], const uint64_t right[3])
{
    unsigned i = 0;

    while (i < 2 && left[i] == right[i]) {
        i++;
    }
    return left[i] < right[i];
}

static enum qh_err visit_snapshot(void *data, int dir_fd, const char *name)
{
    struct snapshots *snapshots = data;
    uint64_t found[3];
    int length = 0;

    (void)dir_fd;
    if (sscanf(name, "snapshot-%" SCNu64 "-%" SCNu64 "-%" SCNu64 META_SUFFIX "%n", &found[0],
               &found[1], &found[2], &length) != 3 ||
        length == 0 || name[length] != '\0') {
        return QH_OK;
    }
    if (snapshots->count++ == 0 || is_older(found, snapshots->oldest)) {
        memcpy(snapshots->oldest, found, sizeof found);
    }
    return QH_OK;
}

static QH_RESULT remove_snapshots(int dir_fd, unsigned kept, const struct snapfile_pace *pace)
{
    for (;;) {
        struct snapshots snapshots = {0};
        struct names names;
        enum qh_err err = folder_walk(dir_fd, visit_snapshot, &snapshots);

        if (err != QH_OK || snapshots.count <= kept) {
            return err;
        }
        names = format_names(snapshots.oldest[0], snapshots.oldest[1], snapshots.oldest[2]);
        err = remove_file(dir_fd, names.meta, pace);
        if (err == QH_OK) {
            err = remove_file(dir_fd, names.data, pace);
        }
        if (err != QH_OK) {
            return err;
        }
    }
}

static QH_RESULT write_snapshot(int dir_fd, const struct snapfile *file,
                                const struct snapfile_pace *pace)
{
    struct raft_buffer meta = {file->meta.base, file->meta.size};
    enum qh_err err = write_file(dir_fd, DATA_TEMPORARY, file->bufs, file->buf_count, pace);

    if (err == QH_OK) {
        err = write_file(dir_fd, META_TEMPORARY, &meta, 1, pace);
    }
    if (err == QH_OK) {
        err = check_closed(dir_fd, file->index);
    }
    if (err == QH_OK) {
        err = publish(dir_fd, file);
    }
    if (err != QH_OK) {
        (void)unlinkat(dir_fd, DATA_TEMPORARY, 0);
        (void)unlinkat(dir_fd, META_TEMPORARY, 0);
    }
    return err;
}

static bool always(void *data)
{
    (void)data;
    return true;
}

/* The sync makes ext4 free the blocks now. */
QH_RESULT snapfile_remove_older(const char *dir)
{
    const struct snapfile_pace at_once = {.keeps_removed = always};
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err == QH_OK) {
        err = remove_snapshots(dir_fd, 1, &at_once);
    }
    return err == QH_OK ? folder_sync(dir_fd) : err;
}

QH_RESULT snapfile_write(const char *dir, const struct snapfile *file,
                         const struct snapfile_pace *pace)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    err = write_snapshot(dir_fd, file, pace);
    if (err == QH_OK) {
        pace->rest(pace->data);
        err = remove_snapshots(dir_fd, SNAPSHOTS_KEPT, pace);
    }
    if (err == QH_OK) {
        err = remove_segments(dir_fd, file, pace);
    }
    return err == QH_OK ? folder_sync(dir_fd) : err;
}
