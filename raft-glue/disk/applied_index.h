/* Stores on disk how far this node has applied its log.
 *
 * libraft does not store its commit index. After a restart it has the last snapshot and a log, but
 * does not know which entries of the log are committed. Only a leader can tell it, and without a
 * majority there is no leader. The note fills this gap: it says how far the entries are committed.
 * guard_apply_committed() passes it to libraft.
 *
 * There are two files of one sector each, DIR/certain1 and DIR/certain2, so that one can be written
 * while the other one is synced. The valid note with the higher number counts. A note is written
 * before anybody learns of the change that it covers, so a killed process loses nothing. It is on
 * the disk at most APPLIED_INDEX_SYNC_MS and one synced write later. A power failure may therefore
 * lose the newest notes. Then an older note counts, which is also true but covers fewer entries.
 * The same holds for the entries that a node applies at the moment at which its disk fails.
 *
 * Version 1 of the data directory has no note, and its release ignores the files.
 *
 * Thread: the loop's, except applied_index_read() and applied_index_remove(). */
#ifndef QH_GLUE_DISK_APPLIED_INDEX_H
#define QH_GLUE_DISK_APPLIED_INDEX_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/err.h"

#define APPLIED_INDEX_FILE_COUNT 2u
#define APPLIED_INDEX_SYNC_MS 50u /* between two synced writes */

/* The files are sectors of the kind "QHCERTAI" (sector.h) with these four values. */
struct applied_index_note {
    uint64_t raft_id;
    uint64_t generation;
    uint64_t index; /* applied, and therefore committed and on this node's disk */
    uint64_t term;  /* of the entry at @index */
};

/* Get the newest valid note. It may belong to another node or generation.
 * Errors: QH_ENOTFOUND (no valid note), QH_EIO, QH_EPERM, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT applied_index_read(const char *dir, struct applied_index_note *ret_note);

/* Remove the notes. Call this before the log is replaced by another one.
 * Errors: QH_EIO, QH_EPERM, QH_ESYSTEM. */
QH_RESULT applied_index_remove(const char *dir);

struct applied_index {
    uv_loop_t *loop;
    int fds[APPLIED_INDEX_FILE_COUNT];
    unsigned current; /* the file that notes are written to */
    uint64_t number;  /* of the last note */
    bool written;     /* a note was written since the last synced write began */
    bool syncing;     /* a pool thread is syncing the other file */
    uint64_t sync_due_ms;
    uv_work_t work;
    int work_error;                 /* errno */
    struct applied_index_note note; /* the newest one; index 0: none */
    /* A write has failed. The files are not used until applied_index_reopen(). */
    void (*failed)(void *data, enum qh_err err);
    bool usable;
    void *data;
};

/* Notes are only kept in memory until applied_index_reopen(). @applied_index must not be moved
 * afterwards. */
void applied_index_init(struct applied_index *applied_index, uv_loop_t *loop,
                        void (*failed)(void *data, enum qh_err err), void *data);

/* Open the files, create missing ones, and write the newest note. Only while @syncing is false.
 * Errors: QH_EIO, QH_EPERM, QH_ENOSPACE, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT applied_index_reopen(struct applied_index *applied_index, const char *dir);

/* Replace the note. */
void applied_index_write(struct applied_index *applied_index,
                         const struct applied_index_note *note);

/* Begin a synced write if one is due. Call it every few milliseconds. */
void applied_index_tick(struct applied_index *applied_index, uint64_t now_ms);

#endif
