/* The record store as libraft's state machine. It applies entries, and takes and restores
 * snapshots.
 *
 * Thread: the loop's, except for the encoding of a snapshot. libraft does that on a pool thread,
 *   from a frozen view. */
#ifndef QH_GLUE_LOG_FSM_H
#define QH_GLUE_LOG_FSM_H

#include <raft.h>
#include <stdbool.h>

#include "raft-glue/guard/guard.h"
#include "store/store.h"

struct fsm_callbacks {
    void *data;
    /* A transaction of the log was applied here, or refused, which is also an answer. @transaction
     * is valid during the call. May be NULL. */
    void (*applied)(void *data, struct bytes transaction, const struct store_answer *answer);
    /* A snapshot has replaced the whole store, at the start or because this node was too far
     * behind. May be NULL. */
    void (*restored)(void *data);
    /* A snapshot is due. Returns false if it must wait. May be NULL. */
    bool (*may_snapshot)(void *data);
};

/* When a snapshot is due. Normally, enough entries and enough bytes must have been added since the
 * last one (fsm_snapshot_bytes()). Twice the bytes are also enough, and
 * so are FSM_SNAPSHOT_ENTRIES_MAX entries, because a restart would otherwise take long. Some nodes
 * wait for up to 1.75 times as much, so that not all of them write at the same time. */
#define FSM_SNAPSHOT_ENTRIES_MIN 1024u
#define FSM_SNAPSHOT_ENTRIES_MAX 65536u
#define FSM_SNAPSHOT_BYTES_MIN (4u << 20)
#define FSM_SNAPSHOT_BYTES_HALF (12u << 20)
#define FSM_SNAPSHOT_BYTES_MAX (64u << 20)
#define FSM_TRAILING_MIN 64u /* entries that stay in the log behind a snapshot */

/* Records that were deleted from the store are still in the log and in the last two snapshots. Two
 * more snapshots remove them from the disk:
 *
 *   NONE --fsm_compact()--> FIRST --a snapshot--> SECOND --a snapshot--> NONE
 *
 * The first snapshot is taken at once. It closes the segment with the newest entries, so that a
 * later snapshot can remove this segment. The second one follows after FSM_TRAILING_MIN more
 * entries, because that many entries stay behind each snapshot. It replaces the last old
 * snapshot. */
enum fsm_compaction { FSM_COMPACT_NONE, FSM_COMPACT_FIRST, FSM_COMPACT_SECOND };

struct fsm {
    struct raft_fsm raft_fsm; /* pass this one to raft_init() */
    struct store *store;      /* a restored snapshot replaces it */
    struct guard *guard;
    struct raft *raft;
    struct fsm_callbacks callbacks;
    struct store_view *view; /* of the current snapshot, or NULL */
    struct store_snapshot snapshot;
    uint64_t entries_since; /* since the last snapshot */
    uint64_t bytes_since;
    uint64_t snapshots_taken;
    uint64_t snapshot_began_ms, snapshot_took_ms; /* of the last one */
    unsigned entries_min; /* FSM_SNAPSHOT_ENTRIES_MIN; the simulator lowers these three */
    unsigned entries_max;
    uint64_t bytes_min;
    /* For a witness: prefer states that have a digest (entry/store_digest.h), because the others
     * accept no other snapshots from it. */
    bool digested_only;
    enum fsm_compaction compaction;
    bool compacts;              /* the current snapshot is the one that the compaction waits for */
    raft_index snapshot_index;  /* of the current snapshot */
    raft_index compact_end;     /* FSM_COMPACT_SECOND: the last entry that must be removed */
    unsigned compact_threshold; /* libraft's own value, to be restored */
};

/* With @async, snapshots are encoded by raft_io's async_work (in production), otherwise in place
 * (in the simulator).
 * Errors: QH_ENOMEM. */
QH_RESULT fsm_init(struct fsm *fsm, struct raft *raft, struct guard *guard, bool async,
                   struct fsm_callbacks callbacks);
void fsm_close(struct fsm *fsm);

/* The bytes of log that are enough for a snapshot: half of @store_size up to
 * FSM_SNAPSHOT_BYTES_HALF, or a fifth if that is more. The result is between @bytes_min and
 * FSM_SNAPSHOT_BYTES_MAX. */
uint64_t fsm_snapshot_bytes(uint64_t store_size, uint64_t bytes_min);

/* Remove from the disk everything in the log and the snapshots that the present store does not
 * have. This continues while entries are applied, and is done when fsm->compaction is
 * FSM_COMPACT_NONE again. A call before that starts over. */
void fsm_compact(struct fsm *fsm);

#endif
