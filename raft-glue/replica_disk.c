/* Watches the disk of a running node: whether it has stalled. */
#include "raft-glue/replica_private.h"

#define PROBE_MS 1000u
#define PROBE_STALLED_MS 250u         /* several probes must fit into DISK_WATCH_CALM_MS */
#define PROBE_WRITTEN_SIZE (1u << 20) /* bytes of log */

_Static_assert(REPLICA_DISK_LIMIT_MS == DISK_WATCH_LIMIT_MS, "replica.h repeats the limit");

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
        .other_ms = replica->other_wait_ms,
        .failed = replica->spool.state != LOG_SPOOL_OPEN};
    uint32_t stall_ms;

    disk_watch_tick(&replica->disk_watch, &writes, now_ms);
    stall_ms = writes.failed ? PEER_FAULT_LATE_MS : replica->disk_watch.stall_ms;
    if ((stall_ms != 0) != (replica->condition.disk_wait_ms != 0)) {
        replica->report_due_ms = 0;
    }
    replica->condition.disk_wait_ms = stall_ms;
}

/* A node with little space must notice in time how fast changes take it. */
static unsigned probe_interval_ms(struct replica *replica, bool stalled)
{
    if (replica->condition.disk.space != DISK_SPACE_ENOUGH && replica->probe.running == 0 &&
        replica->guard.written_size >= replica->probed_written_size + PROBE_WRITTEN_SIZE) {
        replica->probed_written_size = replica->guard.written_size;
        return 0;
    }
    return stalled || replica->spool.state != LOG_SPOOL_OPEN ? PROBE_STALLED_MS : PROBE_MS;
}

void replica_disk_tick(struct replica *replica, uint64_t now_ms)
{
    bool stalled;

    check_stall(replica, now_ms);
    stalled = replica->disk_watch.stall_ms != 0;
    probe_tick(&replica->probe, probe_interval_ms(replica, stalled),
               replica_fault_trial_size(replica), now_ms);
    if (stalled) {
        counters_rewrite(&replica->counters); /* the file may be on another disk */
    }
    /* A truncation that waits for the disk has not failed. */
    if (replica->disk_watch.queues[DISK_WATCH_PROBE].ms >= DISK_WATCH_LIMIT_MS) {
        replica->link.truncate_deadline_ms = now_ms + replica->link.truncate_ms;
    }
}
