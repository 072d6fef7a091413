/* The raft_io that the guard wraps in production. It uses raft_uv for the disk and our transport
 * for the network. raft_uv's own network code is never used: it gets a transport that never
 * connects. */
#ifndef QH_GLUE_IO_IO_H
#define QH_GLUE_IO_IO_H

#include <raft.h>
#include <raft/uv.h>
#include <stddef.h>

#include "base/err.h"
#include "raft-glue/net/transport.h"

struct link_append; /* an append that waits for a truncation */
struct link_closed; /* the note of the closed segments: closed.c */

struct link {
    struct raft_io io; /* raft_uv's, with send, start, append and truncate replaced */
    struct raft_uv_transport none;
    struct transport *transport;
    raft_io_recv_cb recv_cb;
    /* Checks a snapshot before libraft replaces its log with it. This is necessary because the
     * sender reads the snapshot from its disk without a check. NULL: no check. */
    enum qh_err (*verify_snapshot)(struct bytes data);
    int (*uv_start)(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv);
    unsigned segment_size;
    /* The rest belongs to truncate.c. */
    int (*uv_append)(struct raft_io *io, struct raft_io_append *req,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
    int (*uv_truncate)(struct raft_io *io, raft_index index);
    char *dir;
    uv_timer_t *poll;
    raft_index truncating; /* the index of the current truncation; 0: none */
    unsigned truncate_ms;  /* how long a truncation may take: LINK_TRUNCATE_MS; tests lower it */
    uint64_t truncate_deadline_ms;
    struct link_append *held; /* waiting appends, in order */
    struct link_append **held_end;
    struct link_closed *closed;
    struct link_snapshot *snapshot; /* snapshot.c */
};

static inline struct link *link_of(struct raft_io *io)
{
    return (struct link *)(void *)((char *)io - offsetof(struct link, io));
}

#define LINK_TRUNCATE_MS 10000u
#define LINK_CLOSED_MS 200u       /* between two checks of which segments are closed */
#define LINK_CLOSED_IDLE_MS 2000u /* the same while nothing is appended */

/* The sizes of a new log file, in bytes. */
#define LINK_SEGMENT_SIZE_MIN (64u << 10)
#define LINK_SEGMENT_SIZE_MAX (8u << 20)
#define LINK_SEGMENT_SIZE_UNIT 4096u

/* Prepare the link. @dir is the Raft directory itself, DIR/raft. @segment_size is a multiple of
 * LINK_SEGMENT_SIZE_UNIT.
 *
 * io.send() returns RAFT_NOCONNECTION for everything that the transport does not accept. For
 * accepted messages it calls back later, once. If an answer to AppendEntries fails at once, libraft
 * 0.15 frees the entries twice; the guard prevents this (R5).
 * Errors: QH_ENOTFOUND (no such directory), QH_EINVAL (path or size), QH_ENOMEM, QH_EPERM,
 *   QH_ESYSTEM, those of closed_index_read().
 * Owns: call link_close() after raft's close callback, and after the transport has called back for
 *   everything that was sent. The loop must run once more before it is closed. */
QH_RESULT link_init(struct link *link, uv_loop_t *loop, const char *dir, unsigned segment_size);
/* Replace raft_uv by a new instance, after io.close() has called back and all writes have ended.
 * Returns libraft's code. */
int link_renew(struct link *link);
/* Returns true while a truncation may still be running. raft_uv cannot be closed meanwhile. */
bool link_is_truncating(const struct link *link);
/* aio.c, only for io.c. From now on, the loop does not wait when raft_uv closes a segment. */
void link_aio_init(void);
/* truncate.c, only for io.c.
 * Errors: QH_ENOMEM. */
QH_RESULT link_truncate_init(struct link *link, uv_loop_t *loop, const char *dir);
void link_truncate_close(struct link *link);
/* closed.c, only for io.c and truncate.c.
 * Errors: those of closed_index_read(), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT link_closed_init(struct link *link, uv_loop_t *loop);
void link_closed_close(struct link *link);
void link_closed_look_later(struct link *link);
/* Call this before entries after @index are removed. Returns 0 or RAFT_IOERR. */
int link_closed_lower(struct link *link, uint64_t index);

/* snapshot.c, only for io.c. It writes this node's own snapshots slowly enough to leave the
 * disk to the log. No snapshot may be in progress at link_close().
 * Errors: QH_ENOMEM. */
QH_RESULT link_snapshot_init(struct link *link, uv_loop_t *loop);
void link_snapshot_close(struct link *link);
/* Write the rest of the current snapshot without pauses, because something waits for its end. */
void link_hurry_snapshot(struct link *link);
/* With @keep, files that a snapshot removes keep their content, so that scrub.h can overwrite
 * it. */
void link_keep_removed(struct link *link, bool keep);
/* For tests: call @rest on a pool thread between two steps of a snapshot, in place of a pause. */
void link_set_rest(struct link *link, void (*rest)(void *data), void *data);

void link_set_transport(struct link *link, struct transport *transport);
void link_close(struct link *link);

/* Decode a frame of the Raft channel, and pass it to libraft through the guard. Before raft_start()
 * it is checked and dropped.
 * Errors: those of codec_decode() and verify_snapshot(). */
QH_RESULT link_receive(struct link *link, uint64_t peer, const char *name, struct bytes body);

#endif
