/* Lets a node outlive a failed write. The spool is a struct raft_io between the guard and the disk.
 * libraft cannot handle a failed write, but it tolerates a slow one. The spool therefore holds each
 * write until it has succeeded, and repeats it after the disk has been opened again.
 *
 *   OPEN --a write fails--> DRAINING --no write runs--> CLOSING --inner has closed--> CLOSED
 *   CLOSED --log_spool_reopen()--> OPEN, or DRAINING if that fails too
 *
 * These rules keep it safe:
 *   - A write of the log is reported as done only when it has succeeded.
 *   - Only one write of the log runs at a time. raft_uv would continue after a failed one, and the
 *     later entries would then be read at wrong indexes. Waiting entries are written together.
 *   - libraft cannot wait for its term and vote. While the disk lacks them, no message leaves, so
 *     a crash is the same as the loss of the message that changed them.
 *   - Unless the spool is open, libraft receives nothing.
 *   - After a failure, the log is loaded from the disk again. It must reach the last entry that was
 *     reported as done, and everything after that entry is removed and written again.
 *
 * A snapshot of this node itself is not held. It fails with RAFT_BUSY, and libraft keeps its log.
 * The state machine must begin none unless the spool is open, or libraft would turn itself off.
 *
 * Thread: the loop's. */
#ifndef QH_GLUE_IO_LOG_SPOOL_H
#define QH_GLUE_IO_LOG_SPOOL_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define LOG_SPOOL_BATCH_SIZE_MAX (2u << 20) /* bytes of entries that are joined to one write */
#define LOG_SPOOL_BATCH_COUNT_MAX 16384u    /* entries likewise */

enum log_spool_state { LOG_SPOOL_OPEN, LOG_SPOOL_DRAINING, LOG_SPOOL_CLOSING, LOG_SPOOL_CLOSED };

/* The results of raft_io.load(). */
struct log_spool_log {
    raft_term term;
    raft_id vote;
    struct raft_snapshot *snapshot;
    raft_index start_index;
    struct raft_entry *entries;
    size_t count;
};
void log_spool_log_close(struct log_spool_log *log);

struct log_spool_ops {
    void *data;
    /* The spool has left LOG_SPOOL_OPEN, because @operation failed with libraft's code @status.
     * This is called from inside libraft, and must not call it. */
    void (*failed)(void *data, const char *operation, int status, const char *detail);
    /* A snapshot of this node has failed with @status. Called like failed(). */
    void (*postponed)(void *data, int status, const char *detail);
    /* Returns false while the inner raft_io does work that has no callback. */
    bool (*may_close)(void *data);
    /* Make the closed inner raft_io ready for its init(). Returns libraft's code. */
    int (*renew)(void *data);
    /* Load the log without writing, for a start on a disk that cannot be written. Returns libraft's
     * code. */
    int (*read)(void *data, struct log_spool_log *ret_log);
};

struct log_spool_write;

struct log_spool {
    struct raft_io io;
    struct raft_io *inner;
    struct log_spool_ops ops;
    enum log_spool_state state;
    raft_term stored_term; /* The disk has this term and this vote. */
    raft_id stored_vote;
    /* The rest is private. */
    raft_term term; /* libraft's */
    raft_id vote;
    raft_index stored_index; /* Up to here, the disk has the entries of libraft's log. */
    struct log_spool_write *head, **end; /* the unfinished writes, in order */
    unsigned running;                    /* the writes at the head that the inner raft_io has */
    bool completing;                     /* Callbacks of finished writes are running. */
    struct raft_entry *batch; /* the entries of the running writes, if they are several */
    struct raft_io_append append;
    struct raft_io_snapshot_put install;
    struct raft_io_snapshot_put snapshot;
    struct raft_io_snapshot_put *snapshot_request; /* of this node's own snapshot; NULL: none */
    bool inner_closed;
    raft_id id; /* These repeat init() and start(). */
    const char *address;
    unsigned tick_ms;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_time ticked_ms;
    raft_io_close_cb close_cb; /* libraft is closing */
};

/* Without @writable, the spool begins as LOG_SPOOL_CLOSED, and loads the log through ops.read().
 * The spool uses the data pointer of @inner. The address that libraft passes to init() must stay
 * valid. */
void log_spool_init(struct log_spool *spool, struct raft_io *inner, struct log_spool_ops ops,
                    bool writable);

/* Report the failure of a write that does not pass through the spool. Does nothing unless the
 * spool is open. */
void log_spool_fail(struct log_spool *spool, const char *operation, int status, const char *detail);

/* Call this every few milliseconds, from outside of libraft. It closes the inner raft_io after a
 * failure, and makes the ticks that the inner one no longer makes. */
void log_spool_tick(struct log_spool *spool);

/* The bytes of a snapshot from a leader that waits to be written, or 0. */
uint64_t log_spool_install_size(const struct log_spool *spool);

/* Open the disk again, and repeat the writes. Only in LOG_SPOOL_CLOSED, and from outside of
 * libraft. Errors: QH_ECORRUPT (the log is damaged), QH_EROLLEDBACK (the disk lacks what it has
 * stored), QH_EIO. The spool can be reopened when it is closed again. */
QH_RESULT log_spool_reopen(struct log_spool *spool);

#endif
