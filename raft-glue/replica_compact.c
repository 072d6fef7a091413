/* Removes destroyed data from the disks of all nodes, and not only from the records.
 *
 * A transaction that destroys a key also writes the record s/compact. When a node sees a newer one
 * than it has handled, it compacts its log (fsm.h), and overwrites the files that this removes
 * (scrub.h) and the logs that recoveries have kept (copy.h). Then it stores the revision of that
 * record in DIR/compacted, so that a node that died in between begins again. It also reports the
 * revision to its peers (replica_reports.c).
 *
 * Snapshots are taken as entries are applied. Therefore, while the leader knows of a node that
 * still has data to remove, it adds entries. These are store digests. */
#include "base/distance.h"
#include "base/log.h"
#include "base/os/folder.h"
#include "raft-glue/disk/copy.h"
#include "raft-glue/disk/sector.h"
#include "raft-glue/replica_private.h"

#define NOTE_FILE "compacted"
#define NOTE_KIND "QHCOMPCT"
#define NOTE_VALUES 2u /* raft id, revision */
/* The number of entries that are added one after the other. If they were not enough, a node is
 * delayed by something else, such as a full disk, and further entries are added more slowly. */
#define PADS_MAX 512u
#define PADS_SLOW_MS 5000u
#define PAD_LOST_MS 1000u /* an entry that was not applied within this time is added again */
/* A digest takes a round trip, and a compaction needs FSM_TRAILING_MIN entries. Over a distance,
 * each digest therefore follows one empty entry for each so many milliseconds of the round trip. */
#define PAD_EVERY_MS 12u
#define COPIES_AGAIN_MS 30000u

struct bytes replica_compact_key(void)
{
    static const uint8_t key[] = {'s', '/', 'c', 'o', 'm', 'p', 'a', 'c', 't'};

    return (struct bytes){key, sizeof key};
}

/* If there is no note, everything is removed once more, which does no harm. */
void replica_compact_load(struct replica *replica)
{
    uint64_t values[NOTE_VALUES] = {0};
    struct buffer file;

    if (folder_read(replica->dir, NOTE_FILE, SECTOR_SIZE, &file) == QH_OK) {
        if (sector_decode(buffer_bytes(file), NOTE_KIND, values, NOTE_VALUES) != 0 &&
            values[0] == replica->identity.id) {
            replica->compact.done = values[1];
        }
        buffer_free(&file);
    }
}

static QH_RESULT write_note(const struct replica *replica, uint64_t revision)
{
    const uint64_t values[NOTE_VALUES] = {replica->identity.id, revision};
    uint8_t sector[SECTOR_SIZE];

    sector_encode(NOTE_KIND, 1, values, NOTE_VALUES, sector);
    return folder_replace(replica->dir, NOTE_FILE, (struct bytes){sector, sizeof sector});
}

static void finish(struct replica *replica)
{
    enum qh_err err = write_note(replica, replica->compact.wanted);

    if (err != QH_OK) {
        log_warning("log compacted, and the note of it cannot be written: %s dir=%s; the next "
                    "start does it again",
                    err_message(err), replica->dir);
    }
    replica->compact.done = replica->compact.wanted;
    replica->report_due_ms = 0;
    scrub_run(&replica->compact.scrub, replica->loop);
    link_keep_removed(&replica->link, false);
    log_info("what was destroyed up to revision %llu is gone from this node's log and snapshots",
             (unsigned long long)replica->compact.done);
}

static void remove_copies(uv_work_t *work)
{
    struct replica *replica = work->data;

    replica->compact.copies_err = backup_remove_all(replica->dir);
}

static void on_copies_removed(uv_work_t *work, int status)
{
    struct replica *replica = work->data;
    struct replica_compact *compact = &replica->compact;

    compact->copies_gone = status == 0 && compact->copies_err == QH_OK;
    compact->copies_due_ms = uv_now(replica->loop) + COPIES_AGAIN_MS;
    if (!compact->copies_gone) {
        log_error("an earlier log still has destroyed keys: %s dir=%s; remove " BACKUP_OF_RECOVERY
                  "* and backup.tmp there",
                  err_message(compact->copies_err), replica->dir);
    }
}

/* The number of responding nodes that have not yet done what the record demands. */
static unsigned count_waiting(const struct replica *replica, uint64_t wanted)
{
    unsigned count = replica->compact.done < wanted;

    for (unsigned i = 0; i < replica->peers_count; i++) {
        const struct peer_report *report = replica_reports_find(replica, replica->peers[i]);

        count += report != NULL && report->says.compacted < wanted &&
                 transport_peer_present(replica->transport, replica->peers[i]);
    }
    return count;
}

static void pad(struct replica *replica, uint64_t now_ms)
{
    struct replica_compact *compact = &replica->compact;
    raft_index applied = replica->raft.last_applied;
    unsigned round_trip_ms = replica->lead.view.round_trip_ms;
    unsigned waiting;

    if (!guard_leader_ready(&replica->guard) ||
        (now_ms < compact->pad_due_ms &&
         (applied <= compact->pad_applied || compact->pads > PADS_MAX))) {
        return;
    }
    waiting = count_waiting(replica, compact->wanted);
    if (waiting != compact->waiting) {
        compact->waiting = waiting;
        compact->pads = 0;
    }
    if (waiting > 0) {
        bool slow = ++compact->pads > PADS_MAX;
        unsigned empty_count =
            slow || !guard_macs_due(&replica->guard) ? 0 : round_trip_ms / PAD_EVERY_MS;

        propose_pad(replica->propose, empty_count);
        compact->pad_applied = applied + empty_count;
        compact->pad_due_ms =
            now_ms + (slow ? PADS_SLOW_MS : distance_limit_ms(PAD_LOST_MS, 2, round_trip_ms));
    }
}

void replica_compact_tick(struct replica *replica, uint64_t now_ms)
{
    struct replica_compact *compact = &replica->compact;
    struct store_record record;

    /* A scrub that runs can neither take files nor be finished. */
    if (!store_get(replica->fsm.store, replica_compact_key(), &record) || compact->scrub.running) {
        return;
    }
    if (record.mod_revision != compact->wanted) {
        compact->wanted = record.mod_revision;
        compact->pads = 0;
        compact->pad_due_ms = 0;
        if (compact->wanted > compact->done) {
            link_keep_removed(&replica->link, true);
            scrub_take(&compact->scrub, replica->link.dir);
            fsm_compact(&replica->fsm);
        }
    }
    /* Only a stopped node is recovered, so one success is enough. */
    if (compact->wanted > compact->done && !compact->copies_gone &&
        now_ms >= compact->copies_due_ms) {
        compact->copies_due_ms = UINT64_MAX;
        compact->copies_work.data = replica;
        (void)uv_queue_work(replica->loop, &compact->copies_work, remove_copies, on_copies_removed);
    }
    if (compact->wanted > compact->done && compact->copies_gone &&
        replica->fsm.compaction == FSM_COMPACT_NONE) {
        finish(replica);
    }
    pad(replica, now_ms);
}
