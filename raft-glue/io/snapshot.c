/* Writes this node's own snapshots with snapfile.h and not with raft_uv.
 *
 *   snapshot_put --> [raft_uv closes the open segments] --> [snapfile_write(), on a pool thread]
 *     --> libraft's callback
 *
 * The reason is that raft_uv writes a whole snapshot and then syncs it, and commits have to wait
 * for that.
 *
 * Only raft_uv can close a segment, and it does so when it gets a snapshot to write. Therefore it
 * gets one without data. It then does this (uv_snapshot.c, uv_append.c, uv_finalize.c and uv_fs.c
 * of 0.15.0; version.h admits no other version):
 *   - It waits until all entries that were appended so far are in closed segments. Meanwhile,
 *     later appends go to new segments.
 *   - On a pool thread it writes the .meta file, and begins the data file. libuv refuses to write
 *     zero bytes. raft_uv then removes both files and reports RAFT_IOERR. It has not looked for
 *     old segments and snapshots by then. If it dies in between, it leaves nothing that counts.
 *   - None of this marks raft_uv as failed, and it accepts other requests as before.
 *
 * snapfile_write() does not publish a snapshot whose entries are not all in closed segments, so it
 * would notice a different behaviour.
 *
 * raft_uv loses a truncation that is requested while it closes segments. Also, the directory must
 * not be listed while files are removed. The guard's rule R16 prevents truncations until libraft's
 * callback, as with a snapshot that raft_uv writes.
 *
 * raft_uv still writes the snapshots that a leader sent, because these replace the whole log. This
 * node commits nothing until such a snapshot is installed. */
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "raft-glue/disk/snapfile.h"
#include "raft-glue/disk/snapmeta.h"
#include "raft-glue/io/io.h"

#define REST_NS_MAX 100000000u /* the longest pause after a step */

struct link_snapshot {
    struct link *link;
    uv_loop_t *loop;
    int (*uv_snapshot_put)(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);
    void (*rest)(void *data);
    void *rest_data;
    atomic_bool hurries;
    atomic_bool keeps_removed;
    /* The current snapshot. */
    struct raft_io_snapshot_put *original; /* NULL: none */
    raft_io_snapshot_put_cb cb;
    struct raft_io_snapshot_put closing; /* the request to raft_uv */
    struct raft_snapshot empty;
    struct snapfile file;
    uv_work_t work;
    uint64_t rested_ns; /* when the last pause ended */
    enum qh_err err;
};

/* Leaves half of the disk's time to the log, however slow the disk is. A snapshot therefore takes
 * at most twice as long as without pauses. */
static void rest_as_long(void *data)
{
    struct link_snapshot *snapshot = data;
    uint64_t busy_ns = clock_monotonic_ns() - snapshot->rested_ns;
    struct timespec pause = {.tv_nsec = (long)(busy_ns < REST_NS_MAX ? busy_ns : REST_NS_MAX - 1)};

    if (!atomic_load(&snapshot->hurries)) {
        (void)nanosleep(&pause, NULL);
    }
    snapshot->rested_ns = clock_monotonic_ns();
}

static void rest_between(void *data)
{
    struct link_snapshot *snapshot = data;

    snapshot->rest(snapshot->rest_data);
}

static bool keeps_removed(void *data)
{
    struct link_snapshot *snapshot = data;

    return atomic_load(&snapshot->keeps_removed);
}

static void write_files(uv_work_t *work)
{
    struct link_snapshot *snapshot = work->data;
    const struct snapfile_pace pace = {
        .rest = rest_between, .keeps_removed = keeps_removed, .data = snapshot};

    snapshot->rested_ns = clock_monotonic_ns();
    snapshot->err = snapfile_write(snapshot->link->dir, &snapshot->file, &pace);
}

static int status_from_err(enum qh_err err)
{
    if (err == QH_OK) {
        return 0;
    }
    return err == QH_ENOSPACE ? RAFT_NOSPACE : RAFT_IOERR;
}

/* libraft may request the next snapshot in its callback. */
static void finish(struct link_snapshot *snapshot, int status)
{
    struct raft_io_snapshot_put *original = snapshot->original;

    buffer_free(&snapshot->file.meta);
    snapshot->original = NULL;
    snapshot->cb(original, status);
}

static void on_written(uv_work_t *work, int status)
{
    struct link_snapshot *snapshot = work->data;

    (void)status;
    if (snapshot->err != QH_OK) {
        (void)snprintf(snapshot->link->io.errmsg, sizeof snapshot->link->io.errmsg,
                       "the snapshot of index %llu: %s", (unsigned long long)snapshot->file.index,
                       snapshot->err == QH_ECORRUPT ? "the log before it could not be closed"
                                                    : err_message(snapshot->err));
    }
    finish(snapshot, status_from_err(snapshot->err));
}

static void on_closed(struct raft_io_snapshot_put *request, int status)
{
    struct link_snapshot *snapshot = request->data;

    QH_ASSERT(status != 0); /* there was no data to write */
    if (status == RAFT_IOERR &&
        uv_queue_work(snapshot->loop, &snapshot->work, write_files, on_written) == 0) {
        return;
    }
    finish(snapshot, status);
}

static int begin(struct link_snapshot *snapshot, unsigned trailing,
                 const struct raft_snapshot *original)
{
    struct snapfile *file = &snapshot->file;

    *file = (struct snapfile){.term = original->term,
                              .index = original->index,
                              .time_ms = uv_now(snapshot->loop),
                              .trailing = trailing,
                              .bufs = original->bufs,
                              .buf_count = original->n_bufs};
    if (snapmeta_encode(&original->configuration, original->configuration_index, &file->meta) !=
        QH_OK) {
        return RAFT_NOMEM;
    }
    snapshot->empty = *original;
    snapshot->empty.bufs = NULL;
    snapshot->empty.n_bufs = 0;
    snapshot->closing.data = snapshot;
    snapshot->work.data = snapshot;
    atomic_store(&snapshot->hurries, false);
    return 0;
}

static int link_snapshot_put(struct raft_io *io, unsigned trailing,
                             struct raft_io_snapshot_put *request,
                             const struct raft_snapshot *original, raft_io_snapshot_put_cb cb)
{
    struct link_snapshot *snapshot = link_of(io)->snapshot;
    int rv;

    if (trailing == 0) {
        return snapshot->uv_snapshot_put(io, trailing, request, original, cb);
    }
    QH_ASSERT(snapshot->original == NULL); /* libraft has only one at a time */
    rv = begin(snapshot, trailing, original);
    if (rv != 0) {
        return rv;
    }
    snapshot->original = request;
    snapshot->cb = cb;
    /* With this many trailing entries, raft_uv would not remove a segment in any case. */
    rv = snapshot->uv_snapshot_put(io, UINT_MAX, &snapshot->closing, &snapshot->empty, on_closed);
    if (rv != 0) {
        buffer_free(&snapshot->file.meta);
        snapshot->original = NULL;
    }
    return rv;
}

QH_RESULT link_snapshot_init(struct link *link, uv_loop_t *loop)
{
    struct link_snapshot *snapshot = calloc(1, sizeof *snapshot);

    if (snapshot == NULL) {
        return QH_ENOMEM;
    }
    snapshot->link = link;
    snapshot->loop = loop;
    snapshot->rest = rest_as_long;
    snapshot->rest_data = snapshot;
    snapshot->uv_snapshot_put = link->io.snapshot_put;
    link->io.snapshot_put = link_snapshot_put;
    link->snapshot = snapshot;
    return QH_OK;
}

void link_snapshot_close(struct link *link)
{
    QH_ASSERT(link->snapshot->original == NULL);
    free(link->snapshot);
    link->snapshot = NULL;
}

void link_hurry_snapshot(struct link *link)
{
    atomic_store(&link->snapshot->hurries, true);
}

void link_keep_removed(struct link *link, bool keep)
{
    atomic_store(&link->snapshot->keeps_removed, keep);
}

void link_set_rest(struct link *link, void (*rest)(void *data), void *data)
{
    link->snapshot->rest = rest;
    link->snapshot->rest_data = data;
}
