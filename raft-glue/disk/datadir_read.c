/* Reads a data directory offline: the summary, the entries, and the store that they make. */
#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/logdir.h"
#include "raft-glue/entry/entry.h"

/* Owns: logdir_close(), also after an error. */
static QH_RESULT open_checked(const char *dir, struct logdir *ret_logdir)
{
    char path[PATH_MAX];
    enum qh_err err;

    if (snprintf(path, sizeof(path), "%s/raft", dir) >= (int)sizeof(path)) {
        return QH_ESYSTEM;
    }
    err = logdir_open(path, ret_logdir);
    return err == QH_OK ? logdir_check(ret_logdir, false) : err;
}

QH_RESULT datadir_summarize(const char *dir, struct datadir_summary *ret_summary)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    enum qh_err err = open_checked(dir, &logdir);

    if (err != QH_OK) {
        return err;
    }
    datadir_fill_summary(&logdir, ret_summary);
    return QH_OK;
}

static QH_RESULT visit_entries(const struct logdir *logdir, uint64_t first, datadir_visit visit,
                               void *data)
{
    for (size_t i = 0; i < logdir->segment_count; i++) {
        const struct logdir_segment *segment = &logdir->segments[i];
        SCOPED(buffer_free) struct buffer content = {0};
        struct segment_cursor cursor;
        struct segment_entry entry;
        enum qh_err err;

        if (segment->scan.entry_count == 0 || segment->last < first) {
            continue;
        }
        err = logdir_read(logdir, segment->name, &content);
        if (err != QH_OK) {
            return err;
        }
        segment_cursor_init(&cursor, buffer_bytes(content), segment->scan.whole_size);
        for (uint64_t index = segment->first; segment_next(&cursor, &entry); index++) {
            const struct datadir_entry visited = {index, entry.term, entry.type, entry.data};

            if (index >= first && !visit(data, &visited)) {
                return QH_OK;
            }
        }
    }
    return QH_OK;
}

QH_RESULT datadir_each_entry(const char *dir, uint64_t first, datadir_visit visit, void *data)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    enum qh_err err = open_checked(dir, &logdir);

    return err == QH_OK ? visit_entries(&logdir, first, visit, data) : err;
}

/* A store that is being built up to an index. */
struct loading {
    struct store *store;
    uint64_t upto;
    uint64_t index;
    enum qh_err err;
};

static void apply_transaction(void *data, struct bytes transaction)
{
    struct loading *loading = data;

    (void)store_apply(loading->store, transaction);
}

static bool apply_entry(void *data, const struct datadir_entry *entry)
{
    struct loading *loading = data;

    if (entry->index > loading->upto) {
        return false;
    }
    loading->index = entry->index;
    if (entry->type == RAFT_COMMAND &&
        entry_each(entry->data, apply_transaction, loading) != QH_OK) {
        loading->err = QH_ECORRUPT;
    }
    return loading->err == QH_OK;
}

static QH_RESULT load_snapshot(const struct logdir *logdir, struct store **ret_store)
{
    SCOPED(buffer_free) struct buffer content = {0};
    enum qh_err err;

    if (logdir->snapshot == NULL) {
        return store_new(ret_store);
    }
    err = logdir_read(logdir, logdir->snapshot->name, &content);
    return err == QH_OK ? store_snapshot_decode(buffer_bytes(content), ret_store) : err;
}

QH_RESULT datadir_load_store(const char *dir, uint64_t upto, struct store **ret_store,
                             uint64_t *ret_index)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    struct loading loading = {.upto = upto};
    enum qh_err err = open_checked(dir, &logdir);

    if (err != QH_OK) {
        return err;
    }
    loading.index = logdir.snapshot != NULL ? logdir.snapshot->index : 0;
    err = loading.index <= upto ? load_snapshot(&logdir, &loading.store) : QH_ENOTFOUND;
    if (err != QH_OK) {
        return err;
    }
    err = visit_entries(&logdir, loading.index + 1, apply_entry, &loading);
    err = err == QH_OK ? loading.err : err;
    if (err != QH_OK) {
        store_free(loading.store);
        return err;
    }
    *ret_store = loading.store;
    *ret_index = loading.index;
    return QH_OK;
}
