/* Writes a snapshot into a log's directory while the log continues to be written there.
 *
 * The files are those of raft_uv (0.15.0): snapshot-TERM-INDEX-TIME, the same name with ".meta"
 * (snapmeta.h), and at most one older snapshot. raft_uv writes all data at once and then syncs it,
 * and a synced write of the log waits until all of it is on the disk. Here the data is synced piece
 * by piece. Large files are removed in steps, because a file system that discards freed blocks also
 * delays the log.
 *
 * A crash at any moment leaves a directory that can start (logdir.h):
 *   - A snapshot does not count until both names exist. When libraft starts, it removes
 *     incomplete snapshots, and files whose names begin with "tmp-".
 *   - Nothing older is removed before both names are on the disk.
 *   - Segments are removed in the order of their entries, so that the rest has no gap.
 *
 * Thread: any, one at a time for a directory. */
#ifndef QH_GLUE_DISK_SNAPFILE_H
#define QH_GLUE_DISK_SNAPFILE_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"

struct snapfile {
    uint64_t term;
    uint64_t index;
    uint64_t time_ms;   /* distinguishes snapshots of the same index */
    uint64_t trailing;  /* number of entries up to @index that stay in the log; not 0 */
    struct buffer meta; /* from snapmeta_encode() */
    const struct raft_buffer *bufs;
    unsigned buf_count;
};

/* @rest is called between two steps. Each step keeps the disk busy for some milliseconds. */
struct snapfile_pace {
    void (*rest)(void *data);
    /* Returns true if removed files must keep their content, because it will be overwritten
     * (scrub.h). */
    bool (*keeps_removed)(void *data);
    void *data;
};

/* Write the snapshot. Then remove all snapshots except the last two, and the closed segments that
 * only have entries before the trailing ones.
 *
 * All entries up to @index must be in closed segments, because with a snapshot nothing else tells
 * the indexes of entries in open segments.
 * Errors: QH_ECORRUPT (some are not), QH_ENOSPACE, QH_EIO, QH_EPERM, QH_ESYSTEM. The log is intact
 *   after each of them. */
QH_RESULT snapfile_write(const char *dir, const struct snapfile *file,
                         const struct snapfile_pace *pace);

/* Remove all snapshots except the last one, to make room. No snapshot may be being written.
 * Errors: QH_EIO, QH_EPERM, QH_ESYSTEM. */
QH_RESULT snapfile_remove_older(const char *dir);

#endif
