/* Stores the usage log on the disk. */
#include "node/usage/file.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "crypto/core/seal.h"
#include "node/disk/path.h"

#include "base/scoped.h"
#include "raft-glue/disk/space.h"

#define FILE_SIZE_LEAST (512u << 10) /* lower limit of the size at which a new file begins */
#define FILE_SIZE_LIMIT (8u << 20)   /* upper limit of that size */
#define FILES_WANTED 32u             /* the usage log is split into about this many files */
#define AHEAD_SIZE (256u << 10)      /* bytes of zeroes that are written ahead of the groups */
#define FRAME_SIZE_MAX (sizeof(uint32_t) + USAGE_GROUP_SIZE_MAX + SEAL_OVERHEAD)
#define EXPORTED_NAME ".exported"
#define EXPORTED_SIZE (AUDIT_CHAIN_SIZE + sizeof(uint64_t))

_Static_assert(FILE_SIZE_LIMIT + FRAME_SIZE_MAX < USAGE_FILE_SIZE_MAX, "every file can be read");

struct usage_file {
    struct usage_place place;
    struct usage_head head;
    int dir_fd;
    int fd;                 /* the newest file; -1: the next write begins a file */
    uint64_t size;          /* the size of that file, without failed writes */
    uint64_t ahead;         /* the offset at which its zeroes end */
    uint64_t older_size;    /* the total size of all other files */
    uint64_t exported_size; /* that of the oldest of them, which have only exported uses */
    uint8_t frame[FRAME_SIZE_MAX];
};

const struct usage_head *usage_file_head(const struct usage_file *file)
{
    return &file->head;
}

void usage_file_rest(struct usage_file *file)
{
    if (file->fd < 0) {
        return;
    }
    /* A failure is harmless, because readers ignore everything after the last group. */
    (void)!ftruncate(file->fd, (off_t)file->size);
    (void)close(file->fd);
    file->fd = -1;
    file->older_size += file->size;
    file->size = file->ahead = 0;
}

void usage_file_close(struct usage_file *file)
{
    if (file == NULL) {
        return;
    }
    usage_file_rest(file);
    fd_close(&file->dir_fd);
    free(file);
}

/* ---- opening ---- */

/* The result of scanning a file for the end of the chain. */
struct found {
    uint64_t whole_size;   /* up to the end of the last group that opens */
    size_t opened, closed; /* groups that open, and complete groups that do not */
};

static void look_through(struct usage_file *file, struct usage_frames *frames, size_t size,
                         struct found *found)
{
    struct usage_group group;
    struct bytes sealed, event;
    uint64_t first;

    while (usage_frames_next(frames, &sealed)) {
        if (usage_frames_open(frames, sealed, &first, &group) != QH_OK) {
            found->closed++;
            continue;
        }
        found->opened++;
        found->whole_size = size - frames->rest.left;
        file->head.last = first + group.count - 1;
        memcpy(file->head.link, group.before, AUDIT_LINK_SIZE);
        while (usage_group_next(&group, &event)) {
            audit_link(file->head.link, event, file->head.link);
        }
    }
}

/* Return the size without the trailing zeroes of write_ahead(). */
static size_t written_size(struct bytes file)
{
    while (file.size > 0 && file.base[file.size - 1] == 0) {
        file.size--;
    }
    return file.size;
}

static QH_RESULT look_at(struct usage_file *file, const char *name, size_t *ret_size,
                         struct found *ret_found)
{
    struct usage_frames frames;
    SCOPED(buffer_free) struct buffer content = {NULL, 0};
    MEMORY_SCOPED uint8_t *room = NULL;
    enum qh_err err = folder_read_at(file->dir_fd, name, USAGE_FILE_SIZE_MAX, &content);

    memset(ret_found, 0, sizeof *ret_found);
    if (err != QH_OK) {
        return err;
    }
    room = malloc(USAGE_GROUP_SIZE_MAX);
    if (room == NULL) {
        return QH_ENOMEM;
    }
    if (usage_frames_begin(&file->place, buffer_bytes(content), room, &frames) == QH_OK) {
        memcpy(file->head.chain, frames.chain, sizeof frames.chain);
        look_through(file, &frames, content.size, ret_found);
    }
    *ret_size = written_size(buffer_bytes(content));
    return QH_OK;
}

static QH_RESULT open_newest(struct usage_file *file, const char *name, const struct found *found)
{
    file->fd = openat(file->dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (file->fd < 0 || ftruncate(file->fd, (off_t)found->whole_size) != 0) {
        return err_from_errno(errno);
    }
    file->size = file->ahead = found->whole_size;
    return folder_sync(file->fd);
}

/* Find the end of the chain. A file without a group was begun just before the node stopped, and is
 * removed. If a file has several complete groups and none opens, it was modified or belongs to
 * another cluster. Such a file is left untouched, and the result is QH_ECORRUPT. */
static QH_RESULT find_end(struct usage_file *file, struct usage_list *list, uint64_t *ret_cut)
{
    char name[USAGE_NAME_ROOM];
    struct found found;
    size_t size;
    enum qh_err err;

    while (list->count > 0) {
        usage_list_name(list->numbers[list->count - 1], name);
        err = look_at(file, name, &size, &found);
        if (err != QH_OK) {
            return err;
        }
        if (found.opened > 0) {
            *ret_cut += size > found.whole_size ? size - found.whole_size : 0;
            return open_newest(file, name, &found);
        }
        if (found.closed > 1) {
            return QH_ECORRUPT;
        }
        *ret_cut += size > USAGE_FILE_HEAD_SIZE ? size - USAGE_FILE_HEAD_SIZE : 0;
        if (unlinkat(file->dir_fd, name, 0) != 0) {
            return err_from_errno(errno);
        }
        list->count--;
    }
    randombytes_buf(file->head.chain, sizeof file->head.chain);
    file->head.last = file->place.numbered;
    memset(file->head.link, 0, sizeof file->head.link);
    return QH_OK;
}

static uint64_t size_of(const struct usage_file *file, uint64_t number)
{
    char name[USAGE_NAME_ROOM];
    struct stat status;

    usage_list_name(number, name);
    return fstatat(file->dir_fd, name, &status, AT_SYMLINK_NOFOLLOW) == 0 ? (uint64_t)status.st_size
                                                                          : 0;
}

/* Returns the size of the files that end at or before the use @last, except the newest file. */
static uint64_t size_up_to(const struct usage_file *file, const struct usage_list *list,
                           uint64_t last)
{
    uint64_t size = 0;

    for (size_t i = 0; i + 1 < list->count && list->numbers[i + 1] - 1 <= last; i++) {
        size += size_of(file, list->numbers[i]);
    }
    return size;
}

/* Returns the last exported use, or 0 if there is no note that fits this usage log. */
static uint64_t read_exported(const struct usage_file *file)
{
    SCOPED(buffer_free) struct buffer note = {NULL, 0};
    struct bytes_reader reader;
    uint64_t last;

    if (folder_read_at(file->dir_fd, EXPORTED_NAME, EXPORTED_SIZE, &note) != QH_OK ||
        note.size != EXPORTED_SIZE || memcmp(note.base, file->head.chain, AUDIT_CHAIN_SIZE) != 0) {
        return 0;
    }
    bytes_reader_init(&reader, note.base + AUDIT_CHAIN_SIZE, sizeof last);
    last = bytes_read_u64(&reader);
    return last <= file->head.last ? last : 0;
}

static QH_RESULT open_folder(struct usage_file *file, struct usage_list *ret_list)
{
    enum qh_err err = QH_OK;

    if (mkdir(file->place.folder, 0700) == 0) {
        err = path_sync_name(file->place.folder);
    } else if (errno != EEXIST) {
        err = err_from_errno(errno);
    }
    /* Each use tries again, and must not wait for the whole newest file to be read in vain. */
    if (err == QH_OK && access(file->place.folder, W_OK) != 0 && errno == EROFS) {
        err = err_from_errno(errno);
    }
    if (err == QH_OK) {
        err = folder_open(file->place.folder, NULL, &file->dir_fd);
    }
    return err == QH_OK ? usage_list_read(file->place.folder, ret_list) : err;
}

QH_RESULT usage_file_open(const struct usage_place *place, struct usage_file **ret_file,
                          uint64_t *ret_cut)
{
    struct usage_file *file = calloc(1, sizeof *file);
    struct usage_list list = {0};
    uint64_t cut = 0;
    enum qh_err err;

    if (file == NULL) {
        return QH_ENOMEM;
    }
    file->place = *place;
    file->dir_fd = file->fd = -1;
    err = open_folder(file, &list);
    if (err == QH_OK) {
        err = find_end(file, &list, &cut);
    }
    if (err != QH_OK) {
        free(list.numbers);
        usage_file_close(file);
        return err;
    }
    file->head.first = list.count > 0 ? list.numbers[0] : file->head.last + 1;
    file->older_size = size_up_to(file, &list, UINT64_MAX);
    file->exported_size = size_up_to(file, &list, read_exported(file));
    free(list.numbers);
    *ret_file = file;
    *ret_cut = cut;
    return QH_OK;
}

/* ---- writing ---- */

static uint64_t file_limit(const struct usage_file *file)
{
    uint64_t limit = file->place.keep_size / FILES_WANTED;

    return limit < FILE_SIZE_LEAST ? FILE_SIZE_LEAST
                                   : (limit > FILE_SIZE_LIMIT ? FILE_SIZE_LIMIT : limit);
}

/* An existing file with this name holds no valid group, so it is truncated. */
static QH_RESULT begin_file(struct usage_file *file)
{
    uint8_t head[USAGE_FILE_HEAD_SIZE];
    char name[USAGE_NAME_ROOM];
    enum qh_err err;

    usage_list_name(file->head.last + 1, name);
    file->fd =
        openat(file->dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file->fd < 0) {
        return err_from_errno(errno);
    }
    memcpy(head, USAGE_FILE_MAGIC, sizeof USAGE_FILE_MAGIC - 1);
    memcpy(head + sizeof USAGE_FILE_MAGIC - 1, file->head.chain, AUDIT_CHAIN_SIZE);
    file->size = file->ahead = sizeof head;
    err = file_write_at(file->fd, (struct bytes){head, sizeof head}, 0);
    return err == QH_OK ? folder_sync(file->dir_fd) : err;
}

/* Remove the oldest files until the usage log fits. The newest file always stays. A failed removal
 * is retried when the next file begins. */
static void drop_oldest(struct usage_file *file)
{
    struct usage_list list;
    char name[USAGE_NAME_ROOM];

    if (file->older_size + file_limit(file) <= file->place.keep_size ||
        usage_list_read(file->place.folder, &list) != QH_OK) {
        return;
    }
    for (size_t i = 0;
         i + 1 < list.count && file->older_size + file_limit(file) > file->place.keep_size; i++) {
        uint64_t size = size_of(file, list.numbers[i]);

        usage_list_name(list.numbers[i], name);
        if (unlinkat(file->dir_fd, name, 0) != 0) {
            break;
        }
        file->older_size -= size < file->older_size ? size : file->older_size;
        file->exported_size -= size < file->exported_size ? size : file->exported_size;
        file->head.first = list.numbers[i + 1];
    }
    free(list.numbers);
}

static size_t seal_frame(struct usage_file *file, struct bytes group)
{
    uint8_t name[USAGE_SEAL_NAME_SIZE];
    struct seal_place place = {file->place.cluster, {name, sizeof name}, file->head.last + 1};
    struct bytes_writer writer;
    size_t size;

    usage_seal_name(file->head.chain, name);
    /* There is room, so it cannot fail. */
    QH_ASSERT(seal_close(file->place.key, &place, group, file->frame + sizeof(uint32_t),
                         sizeof file->frame - sizeof(uint32_t), &size) == QH_OK);
    bytes_writer_init(&writer, file->frame, sizeof(uint32_t));
    bytes_write_u32(&writer, (uint32_t)size);
    return sizeof(uint32_t) + size;
}

/* Extend the file with zeroes, because a sync is slower when it must also write a new file size. If
 * the disk has no room for all zeroes, release their space, which the group may need. */
static void write_ahead(struct usage_file *file, size_t size)
{
    static const uint8_t zeroes[AHEAD_SIZE];

    if (file->size + size <= file->ahead) {
        return;
    }
    if (file_write_at(file->fd, (struct bytes){zeroes, sizeof zeroes}, file->size + size) ==
        QH_OK) {
        file->ahead = file->size + size + sizeof zeroes;
        return;
    }
    (void)!ftruncate(file->fd, (off_t)file->size); /* the group's write reports any error */
    file->ahead = file->size;
}

/* The usage log never grows into the reserve of the disk. A usage log that has stopped there begins
 * no new file, so this also removes the files that a lowered limit of its size no longer allows. */
static bool has_room(struct usage_file *file, size_t size)
{
    uint64_t growth = USAGE_FILE_HEAD_SIZE + size + AHEAD_SIZE;

    if (file->size + size <= file->ahead || space_can_spare(file->dir_fd, growth)) {
        return true;
    }
    drop_oldest(file);
    return space_can_spare(file->dir_fd, growth);
}

/* After a failure, the file system may have been mounted anew. */
static void reopen_folder(struct usage_file *file)
{
    int dir_fd;

    if (folder_open(file->place.folder, NULL, &dir_fd) == QH_OK) {
        (void)close(file->dir_fd);
        file->dir_fd = dir_fd;
    }
}

QH_RESULT usage_file_write(struct usage_file *file, struct bytes group, uint64_t last,
                           const uint8_t link[AUDIT_LINK_SIZE])
{
    enum qh_err err = QH_OK;
    size_t size;

    QH_ASSERT(group.size <= USAGE_GROUP_SIZE_MAX && last > file->head.last);
    if (file->fd >= 0 && file->size >= file_limit(file)) {
        usage_file_rest(file);
        drop_oldest(file);
    }
    if (file->fd < 0) {
        reopen_folder(file);
    }
    size = seal_frame(file, group);
    if (!has_room(file, size)) {
        return QH_ENOSPACE;
    }
    if (file->fd < 0) {
        err = begin_file(file);
    }
    if (err == QH_OK) {
        write_ahead(file, size);
        err = file_write_at(file->fd, (struct bytes){file->frame, size}, file->size);
    }
    if (err == QH_OK && fdatasync(file->fd) != 0) {
        err = err_from_errno(errno);
    }
    if (err != QH_OK) {
        usage_file_rest(file); /* the content on disk is unknown now */
        return err;
    }
    file->size += size;
    file->head.last = last;
    memcpy(file->head.link, link, AUDIT_LINK_SIZE);
    return QH_OK;
}

/* ---- exports ---- */

void usage_file_note_export(struct usage_file *file, uint64_t last)
{
    uint8_t note[EXPORTED_SIZE];
    struct bytes_writer writer;
    struct usage_list list;
    uint64_t size;

    if (usage_list_read(file->place.folder, &list) != QH_OK) {
        return;
    }
    size = size_up_to(file, &list, last);
    free(list.numbers);
    if (size <= file->exported_size) {
        return;
    }
    file->exported_size = size;
    bytes_writer_init(&writer, note, sizeof note);
    bytes_write_span(&writer, file->head.chain, sizeof file->head.chain);
    bytes_write_u64(&writer, last);
    /* Without the note, the warning only comes too early after a restart. */
    (void)!folder_replace_at(file->dir_fd, EXPORTED_NAME, (struct bytes){note, sizeof note});
}

bool usage_file_needs_export(const struct usage_file *file)
{
    return file->older_size + file->size >=
           file->exported_size + file->place.keep_size / 100u * USAGE_FILE_WARN_PERCENT;
}

/* ---- reading ---- */

struct reading {
    const struct usage_place *place;
    const struct usage_range *range;
    int dir_fd;
    uint8_t *room;
    usage_visit visit;
    void *data;
};

/* Return true if the frame that was just read lies entirely before the range. The header of the
 * next frame shows this without decryption. That frame is only known to be complete if another
 * frame follows it, because the newest frame may still be being written. */
static bool is_before(const struct usage_frames *frames, uint64_t after)
{
    struct usage_frames ahead = *frames;
    struct bytes next, newest;
    uint64_t first;

    return usage_frames_next(&ahead, &next) && usage_frames_next(&ahead, &newest) &&
           seal_counter(next, &first) == QH_OK && first <= after + 1;
}

/* @end is the first number of the next file. Groups from that number on are remains of a failed
 * write. */
static QH_RESULT read_file(const struct reading *reading, uint64_t number, uint64_t end,
                           bool *ret_more)
{
    const struct usage_range *range = reading->range;
    struct usage_frames frames;
    struct usage_group group;
    struct bytes sealed;
    char name[USAGE_NAME_ROOM];
    SCOPED(buffer_free) struct buffer content = {NULL, 0};
    uint64_t first;
    enum qh_err err;

    usage_list_name(number, name);
    err = folder_read_at(reading->dir_fd, name, USAGE_FILE_SIZE_MAX, &content);
    if (err != QH_OK) {
        /* QH_ENOTFOUND means that the file was the oldest one and has been removed meanwhile. */
        return err == QH_ENOTFOUND ? QH_OK : err;
    }
    if (usage_frames_begin(reading->place, buffer_bytes(content), reading->room, &frames) ==
        QH_OK) {
        while (*ret_more && usage_frames_next(&frames, &sealed)) {
            if (is_before(&frames, range->after) ||
                usage_frames_open(&frames, sealed, &first, &group) != QH_OK ||
                first + group.count - 1 <= range->after || first >= end) {
                continue;
            }
            *ret_more = first <= range->last && reading->visit(reading->data, first, &group);
        }
    }
    return QH_OK;
}

static bool note_time(void *data, uint64_t first, struct usage_group *group)
{
    (void)first;
    *(uint64_t *)data = group->unix_ms;
    return false;
}

/* Return the index of the file in which the range begins. */
static size_t find_beginning(const struct reading *reading, const struct usage_list *list)
{
    const struct usage_range all = {.last = UINT64_MAX};
    struct reading look = *reading;
    size_t by_number = 0, by_time;

    while (by_number + 1 < list->count &&
           list->numbers[by_number + 1] <= reading->range->after + 1) {
        by_number++;
    }
    look.range = &all;
    look.visit = note_time;
    for (by_time = list->count - 1; by_time > by_number && reading->range->since_unix_ms > 0;
         by_time--) {
        uint64_t unix_ms = UINT64_MAX;
        bool more = true;

        look.data = &unix_ms;
        if (read_file(&look, list->numbers[by_time], UINT64_MAX, &more) == QH_OK &&
            unix_ms <= reading->range->since_unix_ms) {
            return by_time;
        }
    }
    return by_number;
}

QH_RESULT usage_file_read(const struct usage_place *place, const struct usage_range *range,
                          usage_visit visit, void *data)
{
    struct reading reading = {place, range, -1, malloc(USAGE_GROUP_SIZE_MAX), visit, data};
    struct usage_list list = {0};
    bool more = true;
    enum qh_err err = reading.room == NULL ? QH_ENOMEM : usage_list_read(place->folder, &list);

    if (err == QH_OK) {
        err = folder_open(place->folder, NULL, &reading.dir_fd);
    }
    for (size_t i = err == QH_OK && list.count > 0 ? find_beginning(&reading, &list) : 0;
         err == QH_OK && more && i < list.count; i++) {
        err = read_file(&reading, list.numbers[i],
                        i + 1 < list.count ? list.numbers[i + 1] : UINT64_MAX, &more);
    }
    fd_close(&reading.dir_fd);
    free(list.numbers);
    free(reading.room);
    return err == QH_ENOTFOUND ? QH_OK : err;
}
