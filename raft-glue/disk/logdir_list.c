/* Lists the files of a Raft directory, and classifies them by their names. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "raft-glue/disk/closed_index.h"
#include "raft-glue/disk/logdir.h"

/* Returns true for files that libraft leaves when it dies and removes when it starts, and for files
 * that do not belong to the log. */
static bool is_ignored(const char *name)
{
    return strcmp(name, "lost+found") == 0 || strcmp(name, ".probe") == 0 ||
           strcmp(name, CLOSED_INDEX_TEMPORARY) == 0 || strncmp(name, "tmp-", 4) == 0;
}

/* The names are parsed like in libraft, and then written again and compared, so that only libraft's
 * own spelling is accepted. */
static bool parse_segment(const char *name, struct logdir_segment *ret_segment)
{
    struct logdir_segment segment = {0};
    char again[LOGDIR_NAME_SIZE];

    if (sscanf(name, "%" SCNu64 "-%" SCNu64, &segment.first, &segment.last) == 2) {
        (void)snprintf(again, sizeof(again), "%016" PRIu64 "-%016" PRIu64, segment.first,
                       segment.last);
        if (segment.first == 0 || segment.last < segment.first) {
            return false;
        }
    } else if (sscanf(name, "open-%" SCNu64, &segment.counter) == 1) {
        segment.open = true;
        (void)snprintf(again, sizeof(again), "open-%" PRIu64, segment.counter);
        if (segment.counter == 0) {
            return false;
        }
    } else {
        return false;
    }
    if (strcmp(name, again) != 0) {
        return false;
    }
    memcpy(segment.name, again, strlen(again) + 1);
    *ret_segment = segment;
    return true;
}

static bool parse_snapshot(const char *name, struct logdir_snapshot *ret_snapshot)
{
    struct logdir_snapshot snapshot = {0};
    size_t length;

    if (sscanf(name, "snapshot-%" SCNu64 "-%" SCNu64 "-%" SCNu64, &snapshot.term, &snapshot.index,
               &snapshot.time) != 3 ||
        snapshot.term == 0 || snapshot.index == 0) {
        return false;
    }
    (void)snprintf(snapshot.name, sizeof(snapshot.name),
                   "snapshot-%" PRIu64 "-%" PRIu64 "-%" PRIu64, snapshot.term, snapshot.index,
                   snapshot.time);
    length = strlen(snapshot.name);
    if (strncmp(name, snapshot.name, length) != 0) {
        return false;
    }
    snapshot.has_data = name[length] == 0;
    snapshot.has_meta = strcmp(name + length, ".meta") == 0;
    *ret_snapshot = snapshot;
    return snapshot.has_data || snapshot.has_meta;
}

static QH_RESULT add_segment(struct logdir *logdir, const struct logdir_segment *segment)
{
    if (!ARRAY_GROW(logdir->segments, logdir->segment_count)) {
        return QH_ENOMEM;
    }
    logdir->segments[logdir->segment_count++] = *segment;
    logdir->closed_count += segment->open ? 0 : 1;
    return QH_OK;
}

static QH_RESULT add_snapshot(struct logdir *logdir, const struct logdir_snapshot *snapshot)
{
    for (size_t i = 0; i < logdir->snapshot_count; i++) {
        if (strcmp(logdir->snapshots[i].name, snapshot->name) == 0) {
            logdir->snapshots[i].has_data |= snapshot->has_data;
            logdir->snapshots[i].has_meta |= snapshot->has_meta;
            return QH_OK;
        }
    }
    if (!ARRAY_GROW(logdir->snapshots, logdir->snapshot_count)) {
        return QH_ENOMEM;
    }
    logdir->snapshots[logdir->snapshot_count++] = *snapshot;
    return QH_OK;
}

static enum qh_err add_file(void *data, int dir_fd, const char *name)
{
    struct logdir *logdir = data;
    struct logdir_snapshot snapshot;
    struct logdir_segment segment;

    (void)dir_fd;
    if (is_ignored(name)) {
        return QH_OK;
    }
    if (logdir->segment_count + logdir->snapshot_count >= LOGDIR_FILES_MAX) {
        return logdir_refuse(logdir, QH_ESYSTEM, name, "the directory holds too many files",
                             "move what does not belong there elsewhere");
    }
    if (strcmp(name, "metadata1") == 0 || strcmp(name, "metadata2") == 0) {
        logdir->has_metadata[name[8] - '1'] = true;
        return QH_OK;
    }
    if (strcmp(name, CLOSED_INDEX_NAME) == 0) {
        logdir->has_note = true;
        return QH_OK;
    }
    if (parse_segment(name, &segment)) {
        return add_segment(logdir, &segment);
    }
    if (parse_snapshot(name, &snapshot)) {
        return add_snapshot(logdir, &snapshot);
    }
    if (strncmp(name, "corrupt-", 8) == 0) {
        return logdir_refuse(logdir, QH_ECORRUPT, name,
                             "a part of the log was set aside as damaged, so the rest is too short",
                             LOGDIR_REJOIN);
    }
    return logdir_refuse(logdir, QH_ECORRUPT, name, "it is not a file of a Raft log",
                         "find out where it comes from, and move it elsewhere");
}

static int compare_segments(const void *left_base, const void *right_base)
{
    const struct logdir_segment *left = left_base;
    const struct logdir_segment *right = right_base;

    if (left->open != right->open) {
        return left->open ? 1 : -1;
    }
    if (left->open) {
        return number_compare(&left->counter, &right->counter);
    }
    return left->first != right->first ? number_compare(&left->first, &right->first)
                                       : number_compare(&left->last, &right->last);
}

static int compare_snapshots(const void *left_base, const void *right_base)
{
    const struct logdir_snapshot *left = left_base;
    const struct logdir_snapshot *right = right_base;

    if (left->term != right->term) {
        return number_compare(&left->term, &right->term);
    }
    return left->index != right->index ? number_compare(&left->index, &right->index)
                                       : number_compare(&left->time, &right->time);
}

static QH_RESULT list_files(struct logdir *logdir)
{
    enum qh_err err = folder_walk(logdir->fd, add_file, logdir);

    if (err == QH_EIO) {
        return logdir_refuse(logdir, err, ".", "it cannot be listed",
                             "check the disk and the kernel's log");
    }
    if (logdir->segment_count > 0) {
        qsort(logdir->segments, logdir->segment_count, sizeof(*logdir->segments), compare_segments);
    }
    if (logdir->snapshot_count > 0) {
        qsort(logdir->snapshots, logdir->snapshot_count, sizeof(*logdir->snapshots),
              compare_snapshots);
    }
    return err;
}

QH_RESULT logdir_open(const char *path, struct logdir *ret_logdir)
{
    struct logdir logdir = {.path = strdup(path), .fd = -1};
    enum qh_err err;

    if (logdir.path == NULL) {
        return QH_ENOMEM;
    }
    err = folder_open(path, NULL, &logdir.fd);
    if (err == QH_OK) {
        err = list_files(&logdir);
    } else if (err != QH_ENOTFOUND) {
        err = logdir_refuse(&logdir, err, ".", "it cannot be opened",
                            "let this user read and write it");
    }
    if (err != QH_OK) {
        logdir_close(&logdir);
        return err;
    }
    *ret_logdir = logdir;
    return QH_OK;
}

void logdir_close(struct logdir *logdir)
{
    free(logdir->path);
    free(logdir->segments);
    free(logdir->snapshots);
    fd_close(&logdir->fd);
    *logdir = (struct logdir){.fd = -1};
}

enum qh_err logdir_refuse(const struct logdir *logdir, enum qh_err err, const char *name,
                          const char *problem, const char *remedy)
{
    log_error("data directory refused: %s file=%s/%s error=%s; %s", problem, logdir->path, name,
              err_name(err), remedy);
    return err;
}

QH_RESULT logdir_read(const struct logdir *logdir, const char *name, struct buffer *ret_content)
{
    enum qh_err err = folder_read_at(logdir->fd, name, LOGDIR_FILE_SIZE_MAX, ret_content);

    if (err == QH_OK) {
        return QH_OK;
    }
    if (err == QH_EPERM) {
        return logdir_refuse(logdir, err, name, "it cannot be opened",
                             "let this user read and write it");
    }
    if (err == QH_ENOMEM) {
        return logdir_refuse(logdir, err, name, "there is no memory to read it", "free some");
    }
    if (err == QH_ELIMIT || err == QH_ESYSTEM) {
        return logdir_refuse(logdir, QH_ECORRUPT, name, "it is not a regular file, or is too large",
                             LOGDIR_REJOIN);
    }
    return logdir_refuse(logdir, QH_EIO, name, "it cannot be read",
                         "check the disk and the kernel's log");
}
