/* Watches the disk of a running node: its free space, and whether it has stalled. */
#include "base/log.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/replica_private.h"

#define PROBE_MS 1000u
#define PROBE_STALLED_MS 250u /* several probes must fit into DISK_WATCH_CALM_MS */

_Static_assert(REPLICA_DISK_LIMIT_MS == DISK_WATCH_LIMIT_MS, "replica.h repeats the limit");

/* ---- space ---- */

/* Log each change once. @low includes @few. */
static void tell_space(const struct replica *replica, uint64_t free_size, bool few, bool low)
{
    const struct log_field *fields = LOG_FIELDS(LOG_NUMBER("free", free_size));

    if (low && !replica->space_low) {
        log_event(
            LOG_LEVEL_ERROR, LOG_EVENT_DISK_FULL, fields,
            "disk almost full: leadership is given away, and the node stops when a write fails "
            "dir=%s free_min=%llu; free some space now",
            replica->dir, (unsigned long long)DATADIR_FREE_MIN);
    } else if (!low && replica->space_low) {
        log_event(LOG_LEVEL_INFO, few ? LOG_EVENT_DISK_LOW : LOG_EVENT_DISK_FREE, fields,
                  "disk has space again: dir=%s", replica->dir);
    } else if (few && !replica->space_few) {
        log_event(LOG_LEVEL_WARNING, LOG_EVENT_DISK_LOW, fields,
                  "disk has little space left: dir=%s free=%llu; free some space", replica->dir,
                  (unsigned long long)free_size);
    } else if (!few && replica->space_few) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_DISK_FREE, fields, "disk has enough space: dir=%s",
                  replica->dir);
    }
}

/* A peer with little space would soon hand the leadership back. */
static bool is_no_relief(void *data, const struct raft_server *server)
{
    const struct peer_report *report = replica_reports_find(data, server->id);

    return replica_net_must_not_lead(data, server) || (report != NULL && report->says.space_few);
}

static void check_space(struct replica *replica, uint64_t now_ms)
{
    uint64_t free_size = replica->probe.free_size;
    bool low = free_size < DATADIR_FREE_MIN;

    if (now_ms < replica->space_check_ms || free_size == PROBE_SPACE_UNKNOWN) {
        return;
    }
    replica->space_check_ms = now_ms + REPLICA_SPACE_CHECK_MS;
    tell_space(replica, free_size, free_size < DATADIR_FREE_FEW, low);
    replica->space_few = free_size < DATADIR_FREE_FEW;
    replica->space_low = low;
    if (low && guard_leader_ready(&replica->guard)) {
        raft_id heir = failover_heir(&replica->failover, is_no_relief, replica);

        if (heir != 0) {
            (void)failover_hand_over(&replica->failover, heir);
        }
    }
}

/* ---- stalls ---- */

bool replica_disk_is_stalled(const struct replica *replica, uint64_t peer)
{
    const struct peer_report *report = replica_reports_find(replica, peer);

    return report != NULL && report->says.condition.disk_wait_ms != 0;
}

static bool is_sound(void *data, const struct raft_server *server)
{
    return replica_stores(data, server->id);
}

void replica_note_disk_wait(struct replica *replica, unsigned wait_ms)
{
    replica->other_wait_ms = wait_ms;
}

static void check_stall(struct replica *replica, uint64_t now_ms)
{
    const struct counters_file *counters = &replica->counters;
    const struct disk_watch_writes writes = {
        .oldest = {[DISK_WATCH_PROBE] = replica->probe.running,
                   [DISK_WATCH_COUNTERS] = counters->writing ? counters->due_ms : 0},
        .other_ms = replica->other_wait_ms};
    bool was_withdrawn = replica->guard.withdrawn;
    uint32_t stall_ms;

    disk_watch_tick(&replica->disk_watch, &writes, now_ms);
    stall_ms = replica->disk_watch.stall_ms;
    if ((stall_ms != 0) != (replica->condition.disk_wait_ms != 0)) {
        replica->report_due_ms = 0;
    }
    replica->condition.disk_wait_ms = stall_ms;
    if (replica->guard.withdrawn != was_withdrawn) {
        replica_log_changed(replica);
    }
    if (replica->guard.withdrawn) {
        propose_expire(replica->propose); /* their clients can ask another node */
    }
}

void replica_disk_start(struct replica *replica)
{
    probe_open(&replica->probe, replica->loop, replica->dir);
    disk_watch_init(&replica->disk_watch, &replica->guard,
                    (struct disk_watch_ops){.data = replica,
                                            .is_sound = is_sound,
                                            .must_not_lead = replica_net_cannot_lead});
}

void replica_disk_tick(struct replica *replica, uint64_t now_ms)
{
    bool stalled;

    check_stall(replica, now_ms);
    check_space(replica, now_ms);
    stalled = replica->disk_watch.stall_ms != 0;
    probe_tick(&replica->probe, stalled ? PROBE_STALLED_MS : PROBE_MS, now_ms);
    if (stalled) {
        counters_rewrite(&replica->counters); /* the file may be on another disk */
    }
    /* A truncation that waits for the disk has not failed. */
    if (replica->disk_watch.queues[DISK_WATCH_PROBE].ms >= DISK_WATCH_LIMIT_MS) {
        replica->link.truncate_deadline_ms = now_ms + replica->link.truncate_ms;
    }
}
