/* Connects libraft with the record store. */
#include "raft-glue/log/fsm.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/number.h"
#include "raft-glue/base/aside.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/logdir.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/entry/store_digest.h"
#include "raft-glue/guard/members.h"
#include "raft-glue/log/snapload.h"

#define WITNESS_PATIENCE 4u /* a witness waits for this many times as much log */

static struct fsm *fsm_of(struct raft_fsm *raft_fsm)
{
    return raft_fsm->data;
}

static void apply_transaction(void *data, struct bytes transaction)
{
    struct fsm *fsm = data;
    struct store_answer answer = store_apply(fsm->store, transaction);

    if (fsm->callbacks.applied != NULL) {
        fsm->callbacks.applied(fsm->callbacks.data, transaction, &answer);
    }
}

/* A non-zero return stops libraft from applying anything further. Therefore a refused transaction
 * is an answer, and so is an entry that cannot be read. The answer is the same on every replica.
 * The result must be set, because libraft passes an uninitialised pointer. */
static int fsm_apply(struct raft_fsm *raft_fsm, const struct raft_buffer *buf, void **result)
{
    struct fsm *fsm = fsm_of(raft_fsm);
    struct bytes entry = {.base = buf->base, .size = buf->len};

    *result = NULL;
    fsm->entries_since++;
    fsm->bytes_since += buf->len;
    if (entry_each(entry, apply_transaction, fsm) != QH_OK) {
        log_error("log entry skipped: it is not in the format of this version index=%llu size=%zu;"
                  " every node skips it",
                  fsm->raft->last_applied + 1, buf->len);
    }
    return 0;
}

/* The place of this node among the members. The id would not do, because ids are random, and two of
 * three nodes would often have the same remainder. Standbys do not count, because their disks delay
 * no commit. */
static uint64_t place_of_self(const struct raft *raft)
{
    const struct raft_server *self = members_find(raft, raft->id);
    uint64_t place = 0;

    for (unsigned i = 0; self != NULL && &raft->configuration.servers[i] != self; i++) {
        place += raft->configuration.servers[i].role != RAFT_STANDBY;
    }
    return place;
}

/* Each node takes its snapshots at a different time. All nodes apply the same entries, so they
 * would otherwise write their snapshots at the same moment. Then no majority would have a disk that
 * is free for the log. */
static uint64_t stagger(const struct fsm *fsm, uint64_t amount)
{
    return amount + amount / 4 * (place_of_self(fsm->raft) % 4);
}

/* A snapshot writes the whole store once, so a larger store allows more log before the next one.
 * The log is also in memory, and in the longest message to a lagging peer. Its share therefore
 * falls as the store grows. */
uint64_t fsm_snapshot_bytes(uint64_t store_size, uint64_t bytes_min)
{
    uint64_t bytes =
        number_max(number_min(store_size / 2, FSM_SNAPSHOT_BYTES_HALF), store_size / 5);

    return number_min(number_max(bytes, bytes_min), FSM_SNAPSHOT_BYTES_MAX);
}

/* The limit on entries bounds the time of a restart. */
static bool snapshot_due(const struct fsm *fsm, unsigned patience)
{
    uint64_t bytes = fsm_snapshot_bytes(store_data_size(fsm->store), fsm->bytes_min);
    uint64_t entries_since = fsm->entries_since / patience;
    uint64_t bytes_since = fsm->bytes_since / patience;

    if (entries_since >= stagger(fsm, fsm->entries_max)) {
        return true;
    }
    if (bytes_since < stagger(fsm, bytes)) {
        return false;
    }
    return entries_since >= fsm->entries_min || bytes_since >= 2 * bytes;
}

/* Returns true if the next snapshot of a compaction is due. */
static bool compaction_due(const struct fsm *fsm)
{
    return fsm->compaction == FSM_COMPACT_FIRST ||
           (fsm->compaction == FSM_COMPACT_SECOND &&
            fsm->raft->last_applied >= fsm->compact_end + FSM_TRAILING_MIN);
}

/* A witness waits for an entry with a store digest, but only for a limited time. */
static bool snapshot_may_begin(const struct fsm *fsm)
{
    if (compaction_due(fsm) &&
        (!fsm->digested_only || store_digest_is_for(fsm->store, fsm->raft->last_applied))) {
        return true;
    }
    if (!snapshot_due(fsm, 1)) {
        return false;
    }
    return !fsm->digested_only || store_digest_is_for(fsm->store, fsm->raft->last_applied) ||
           snapshot_due(fsm, WITNESS_PATIENCE);
}

/* The number of entries that a member may still need from this log. A leader knows how many entries
 * each member has, and a member that is lost later only needs newer ones. Any other node may become
 * the leader without knowing this, so it keeps all entries since its last snapshot. */
static uint64_t count_needed(const struct fsm *fsm)
{
    const struct raft *raft = fsm->raft;
    uint64_t needed = 0;

    if (raft->state != RAFT_LEADER) {
        return fsm->entries_since;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id id = raft->configuration.servers[i].id;
        raft_index match = 0;

        if (id != raft->id && members_match_index(raft, id, &match) &&
            match <= raft->last_applied && raft->last_applied - match + 1 > needed) {
            needed = raft->last_applied - match + 1; /* with the last one that the member has */
        }
    }
    return needed < fsm->entries_since ? needed : fsm->entries_since;
}

/* Keep the entries that members need to catch up from the log. A fixed number would be wrong,
 * because an entry may have 256 KiB, and all entries that are kept are in memory, and are read and
 * checked at a restart. With so few entries, libraft 0.15 would send snapshots again and again. The
 * guard's rule R13 prevents this. The number is never 0, because raft_uv would then lose entries.
 */
static void keep_trailing(struct fsm *fsm)
{
    uint64_t trailing = count_needed(fsm);

    if (fsm->compaction == FSM_COMPACT_SECOND && fsm->compacts) {
        trailing = fsm->raft->last_applied - fsm->compact_end;
    }
    if (trailing < FSM_TRAILING_MIN) {
        trailing = FSM_TRAILING_MIN;
    }
    raft_set_snapshot_trailing(fsm->raft, (unsigned)trailing);
}

static int buffers_from_snapshot(const struct store_snapshot *snapshot, struct raft_buffer *bufs[],
                                 unsigned *n_bufs)
{
    struct raft_buffer *list = raft_calloc(snapshot->piece_count, sizeof *list);

    if (list == NULL) {
        return RAFT_NOMEM;
    }
    for (unsigned i = 0; i < snapshot->piece_count; i++) {
        /* libraft only reads these, but its type has no const. */
        memcpy(&list[i].base, &snapshot->pieces[i].base, sizeof list[i].base);
        list[i].len = snapshot->pieces[i].size;
    }
    *bufs = list;
    *n_bufs = snapshot->piece_count;
    return 0;
}

/* libraft only learns that the snapshot is not available now, and says nothing about it. */
static void tell_not_taken(enum qh_err err)
{
    log_event(LOG_LEVEL_ERROR, LOG_EVENT_SNAPSHOT_FAILED,
              LOG_FIELDS(LOG_TEXT("error", err_name(err))),
              "snapshot not taken: %s; the log grows until one succeeds; %s",
              err == QH_ELIMIT ? "the store has 2 GiB or more" : err_message(err),
              err == QH_ELIMIT ? "delete and purge keys" : "give the node more memory");
}

/* Reads only the frozen view.
 * Thread: a pool thread in production. */
static int encode_view(struct raft_fsm *raft_fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct fsm *fsm = fsm_of(raft_fsm);
    enum qh_err err;

    QH_ASSERT(fsm->view != NULL);
    err = store_snapshot_encode(fsm->view, &fsm->snapshot);
    if (err == QH_OK && buffers_from_snapshot(&fsm->snapshot, bufs, n_bufs) != 0) {
        err = QH_ENOMEM;
    }
    if (err != QH_OK) {
        tell_not_taken(err);
        return RAFT_NOMEM;
    }
    return 0;
}

static void drop_view(struct fsm *fsm)
{
    heap_discard(fsm->snapshot.arena);
    heap_discard(fsm->snapshot.pieces);
    fsm->snapshot = (struct store_snapshot){0};
    aside_release_view(fsm->view);
    fsm->view = NULL;
}

/* RAFT_BUSY means "later": libraft asks again after the next entry. */
static int fsm_snapshot(struct raft_fsm *raft_fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct fsm *fsm = fsm_of(raft_fsm);
    int rv;

    if (fsm->view != NULL || !snapshot_may_begin(fsm) || !guard_snapshot_allowed(fsm->guard)) {
        return RAFT_BUSY;
    }
    if (fsm->callbacks.may_snapshot != NULL && !fsm->callbacks.may_snapshot(fsm->callbacks.data)) {
        return RAFT_BUSY;
    }
    if (store_freeze(fsm->store, &fsm->view) != QH_OK) {
        tell_not_taken(QH_ENOMEM);
        return RAFT_BUSY;
    }
    *bufs = NULL;
    *n_bufs = 0;
    if (raft_fsm->snapshot_async == NULL) {
        rv = encode_view(raft_fsm, bufs, n_bufs);
        if (rv != 0) {
            drop_view(fsm);
            return RAFT_BUSY;
        }
    }
    fsm->compacts = compaction_due(fsm);
    fsm->snapshot_index = fsm->raft->last_applied;
    keep_trailing(fsm);
    fsm->entries_since = 0;
    fsm->bytes_since = 0;
    fsm->snapshots_taken++;
    fsm->snapshot_began_ms = clock_monotonic_ms();
    return 0;
}

void fsm_compact(struct fsm *fsm)
{
    if (fsm->compaction == FSM_COMPACT_NONE) {
        fsm->compact_threshold = fsm->raft->snapshot.threshold;
        raft_set_snapshot_threshold(fsm->raft, 1); /* libraft asks after each entry */
    }
    fsm->compaction = FSM_COMPACT_FIRST;
    fsm->compacts = false; /* the current snapshot may still contain the removed records */
}

/* A snapshot has ended. If it was refused, libraft's log still has the previous one. */
static void compact_on(struct fsm *fsm)
{
    if (!fsm->compacts || fsm->raft->log.snapshot.last_index != fsm->snapshot_index) {
        return;
    }
    fsm->compacts = false;
    if (fsm->compaction == FSM_COMPACT_FIRST) {
        fsm->compaction = FSM_COMPACT_SECOND;
        fsm->compact_end = raft_last_index(fsm->raft);
    } else {
        fsm->compaction = FSM_COMPACT_NONE;
        raft_set_snapshot_threshold(fsm->raft, fsm->compact_threshold);
    }
}

static int fsm_snapshot_finalize(struct raft_fsm *raft_fsm, struct raft_buffer *bufs[],
                                 unsigned *n_bufs)
{
    struct fsm *fsm = fsm_of(raft_fsm);

    raft_free(*bufs);
    *bufs = NULL;
    *n_bufs = 0;
    if (fsm->view != NULL) {
        drop_view(fsm);
        fsm->snapshot_took_ms = clock_monotonic_ms() - fsm->snapshot_began_ms;
    }
    compact_on(fsm);
    return 0;
}

/* On success libraft leaves the buffer to this function. */
static int fsm_restore(struct raft_fsm *raft_fsm, struct raft_buffer *buf)
{
    struct fsm *fsm = fsm_of(raft_fsm);
    struct bytes encoded = {.base = buf->base, .size = buf->len};
    struct store *store;
    enum qh_err err = snapload_decode(encoded, &store);

    if (err != QH_OK) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_SNAPSHOT_FAILED,
                  LOG_FIELDS(LOG_TEXT("error", err_name(err))),
                  "snapshot refused: %s size=%zu; " LOGDIR_REJOIN, err_message(err), buf->len);
        if (fsm->raft->state != RAFT_UNAVAILABLE) {
            /* This happens during an install, not at the start. libraft has already dropped its
             * log, and would continue without one. */
            fsm->guard->callbacks.fatal(fsm->guard->callbacks.data, "restoring a snapshot failed");
        }
        return err == QH_ENOMEM ? RAFT_NOMEM : RAFT_CORRUPT;
    }
    raft_free(buf->base);
    QH_ASSERT(fsm->view == NULL); /* libraft installs nothing while it takes a snapshot */
    store_free(fsm->store);
    fsm->store = store;
    fsm->entries_since = 0;
    fsm->bytes_since = 0;
    if (fsm->compaction != FSM_COMPACT_NONE) {
        fsm_compact(fsm); /* the previous snapshot still exists */
    }
    if (fsm->callbacks.restored != NULL) {
        fsm->callbacks.restored(fsm->callbacks.data);
    }
    return 0;
}

QH_RESULT fsm_init(struct fsm *fsm, struct raft *raft, struct guard *guard, bool async,
                   struct fsm_callbacks callbacks)
{
    struct store *store;
    enum qh_err err = store_new(&store);

    if (err != QH_OK) {
        return err;
    }
    memset(fsm, 0, sizeof *fsm);
    fsm->store = store;
    fsm->raft = raft;
    fsm->guard = guard;
    fsm->callbacks = callbacks;
    fsm->entries_min = FSM_SNAPSHOT_ENTRIES_MIN;
    fsm->entries_max = FSM_SNAPSHOT_ENTRIES_MAX;
    fsm->bytes_min = FSM_SNAPSHOT_BYTES_MIN;
    fsm->raft_fsm = (struct raft_fsm){
        .version = 3,
        .data = fsm,
        .apply = fsm_apply,
        .snapshot = fsm_snapshot,
        .restore = fsm_restore,
        .snapshot_finalize = fsm_snapshot_finalize,
        .snapshot_async = async ? encode_view : NULL,
    };
    return QH_OK;
}

void fsm_close(struct fsm *fsm)
{
    if (fsm->view != NULL) {
        drop_view(fsm);
    }
    store_free(fsm->store);
    fsm->store = NULL;
}
