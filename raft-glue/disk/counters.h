/* Keeps a second copy of the values that must never go back: the start count of the node, its term
 * and vote, and how far its log was applied. The copy lies outside the data directory. If the data
 * directory was replaced by an older copy, the node notices this before it takes part again.
 * Otherwise it could vote twice in a term, or lack entries that it has acknowledged.
 *
 * Start count, term and vote are on the disk before anybody learns of them. They are written after
 * the data directory, so a crash in between leaves the copy behind, never ahead. The applied index
 * follows within COUNTERS_INDEX_MS. If the file is missing or cannot be written, only the peers can
 * notice an old data directory.
 *
 * The file has two sectors of the kind "QHCOUNTS" (sector.h), which are written in turns.
 *
 * Thread: the loop's. */
#ifndef QH_GLUE_DISK_COUNTERS_H
#define QH_GLUE_DISK_COUNTERS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/err.h"

#define COUNTERS_INDEX_MS 1000u /* between two writes of the applied index */

struct counters {
    uint64_t raft_id, generation; /* if these differ from the node's, the rest does not count */
    uint64_t start_count;
    uint64_t term, vote;
    uint64_t index; /* the log reaches at least to this index */
};

/* Errors: QH_ENOTFOUND (no file, or no valid sector in it), QH_EPERM, QH_EIO, QH_ENOMEM,
 *   QH_ESYSTEM. */
QH_RESULT counters_read(const char *path, struct counters *ret_counters);

/* Compare the copy with the data directory, whose values are in @found. Returns NULL, or a text
 * that says what the directory lacks. */
const char *counters_compare(const struct counters *copy, const struct counters *found);

struct counters_file {
    uv_loop_t *loop;
    int fd;                /* -1: no file */
    pthread_mutex_t mutex; /* protects the next three fields */
    struct counters now;
    uint64_t number;
    bool failed;      /* a write failed, which was logged */
    uint64_t applied; /* the newest index */
    bool behind;      /* @applied is not written yet */
    bool writing;
    uint64_t due_ms;
    uv_work_t work;
};

/* Open or create the file, and write @now. @file must not be moved afterwards.
 * Errors: QH_EPERM, QH_ENOSPACE, QH_EIO, QH_ESYSTEM. Then file->fd is -1, and the functions below
 *   do nothing. */
QH_RESULT counters_open(struct counters_file *file, uv_loop_t *loop, const char *path,
                        const struct counters *now);

/* Returns when term and vote are on the disk. A failed write is logged once. */
void counters_voted(struct counters_file *file, uint64_t term, uint64_t vote);

void counters_applied(struct counters_file *file, uint64_t index);
/* Make a write due although nothing has changed, to see whether the disk has recovered. */
void counters_rewrite(struct counters_file *file);
/* Begin a write of the applied index if one is due. Call it every few milliseconds. */
void counters_tick(struct counters_file *file, uint64_t now_ms);

#endif
