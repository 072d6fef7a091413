/* Copies the snapshot and the entries of a checked directory into libraft's memory. */
#include "raft-glue/io/reader.h"

#include <stdio.h>
#include <string.h>

#include "base/scoped.h"
#include "raft-glue/disk/logdir.h"
#include "raft-glue/disk/snapmeta.h"

static QH_RESULT read_file(const struct logdir *logdir, const char *name,
                           struct raft_buffer *ret_content)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = logdir_read(logdir, name, &file);
    void *copy = err == QH_OK ? raft_malloc(file.size) : NULL;

    if (copy == NULL) {
        return err == QH_OK ? QH_ENOMEM : err;
    }
    memcpy(copy, file.base, file.size);
    *ret_content = (struct raft_buffer){.base = copy, .len = file.size};
    return QH_OK;
}

static QH_RESULT read_snapshot(const struct logdir *logdir, struct log_spool_log *log)
{
    SCOPED(buffer_free) struct buffer meta = {0};
    struct raft_snapshot *snapshot = raft_calloc(1, sizeof *snapshot);
    char name[LOGDIR_NAME_SIZE + sizeof ".meta"];
    uint64_t index = 0;
    enum qh_err err;

    log->snapshot = snapshot;
    if (snapshot == NULL) {
        return QH_ENOMEM;
    }
    snapshot->index = logdir->snapshot->index;
    snapshot->term = logdir->snapshot->term;
    (void)snprintf(name, sizeof name, "%s.meta", logdir->snapshot->name);
    err = logdir_read(logdir, name, &meta);
    if (err == QH_OK) {
        err = snapmeta_decode(buffer_bytes(meta), &snapshot->configuration, &index);
    }
    if (err != QH_OK) {
        return err;
    }
    snapshot->configuration_index = index;
    snapshot->bufs = raft_calloc(1, sizeof *snapshot->bufs);
    if (snapshot->bufs == NULL) {
        return QH_ENOMEM;
    }
    snapshot->n_bufs = 1;
    return read_file(logdir, logdir->snapshot->name, &snapshot->bufs[0]);
}

/* The entries of a segment point into one block, which libraft calls their batch. */
static QH_RESULT read_segment(const struct logdir *logdir, const struct logdir_segment *segment,
                              struct log_spool_log *log)
{
    struct segment_cursor cursor;
    struct segment_entry entry;
    struct raft_buffer file;
    struct segment_scan scan;
    uint8_t *base;
    enum qh_err err = read_file(logdir, segment->name, &file);

    if (err != QH_OK) {
        return err;
    }
    base = file.base;
    segment_scan((struct bytes){base, file.len}, &scan);
    if (scan.entry_count != segment->scan.entry_count) {
        raft_free(base);
        return QH_EIO; /* The disk has returned other bytes than for the check. */
    }
    segment_cursor_init(&cursor, (struct bytes){base, file.len}, scan.whole_size);
    while (segment_next(&cursor, &entry)) {
        log->entries[log->count++] = (struct raft_entry){
            .term = entry.term,
            .type = (unsigned short)entry.type,
            .buf = {.base = base + (entry.data.base - base), .len = entry.data.size},
            .batch = base};
    }
    return QH_OK;
}

static QH_RESULT read_entries(const struct logdir *logdir, struct log_spool_log *log)
{
    enum qh_err err = QH_OK;

    log->start_index = logdir->first_index != 0 ? logdir->first_index : logdir->last_index + 1;
    if (logdir->first_index == 0) {
        return QH_OK;
    }
    log->entries = raft_calloc(logdir->last_index - logdir->first_index + 1, sizeof *log->entries);
    if (log->entries == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < logdir->segment_count && err == QH_OK; i++) {
        if (logdir->segments[i].scan.entry_count > 0) {
            err = read_segment(logdir, &logdir->segments[i], log);
        }
    }
    return err;
}

QH_RESULT reader_load(const char *dir, struct log_spool_log *ret_log)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    struct log_spool_log log = {0};
    enum qh_err err = logdir_open(dir, &logdir);

    if (err == QH_OK) {
        err = logdir_check(&logdir, false);
    }
    if (err == QH_OK && logdir.snapshot != NULL) {
        err = read_snapshot(&logdir, &log);
    }
    if (err == QH_OK) {
        err = read_entries(&logdir, &log);
    }
    if (err != QH_OK) {
        log_spool_log_close(&log);
        return err;
    }
    log.term = logdir.metadata.term;
    log.vote = logdir.metadata.voted_for;
    *ret_log = log;
    return QH_OK;
}
