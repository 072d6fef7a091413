/* Measures whether this node's disk has stalled. This module decides nothing (withdrawal.h does).
 * Pure logic: the caller passes the time and the unfinished writes.
 *
 * A disk is stalled from the moment at which a write has waited for DISK_WATCH_LIMIT_MS, until no
 * write has waited for half of this time during DISK_WATCH_CALM_MS. The caller must therefore keep
 * writing to a stalled disk. Time in which this process did not run does not count, and large
 * writes get more time. Every change waits for the leader's disk, so that disk is already stalled
 * when a majority has been ahead of one write for DISK_WATCH_AHEAD_MS. */
#ifndef QH_GLUE_LEAD_DISK_WATCH_H
#define QH_GLUE_LEAD_DISK_WATCH_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft-glue/guard/guard.h"

#define DISK_WATCH_LIMIT_MS 1000u
#define DISK_WATCH_BYTES_PER_MS 8192u /* the limit grows by 1 ms for so many unwritten bytes */
#define DISK_WATCH_CALM_MS 1000u
#define DISK_WATCH_STEP_MS_MAX                                        \
    100u /* of a longer time between two ticks, only this much counts \
          */
#define DISK_WATCH_AHEAD_MS 500u
#define DISK_WATCH_REPORTED_MS 2500u /* by then, a disk that stalled at the same time is known */

/* The writes besides those of the log, which the guard knows. */
enum disk_watch_queue { DISK_WATCH_PROBE, DISK_WATCH_COUNTERS, DISK_WATCH_QUEUES };
struct disk_watch_writes {
    /* A number that identifies the oldest unfinished write of each queue; 0: there is none. */
    uint64_t oldest[DISK_WATCH_QUEUES];
    unsigned other_ms; /* a wait that the caller has measured itself */
    bool failed;       /* The node cannot write, and its unfinished writes wait for a repair. */
};

struct disk_watch_wait {
    uint64_t write;
    uint64_t ms;
};

struct disk_watch {
    const struct guard *guard;
    uint64_t ticked_ms; /* 0: no tick yet */
    struct disk_watch_wait log, queues[DISK_WATCH_QUEUES];
    bool failed;              /* as in struct disk_watch_writes */
    uint32_t stall_ms;        /* the longest wait of the present stall; 0: the disk is sound */
    uint64_t stalled_ms;      /* how long the stall has lasted */
    uint64_t calm_ms;         /* how long all writes have been quick */
    uint64_t ahead_ms;        /* how long a majority has been ahead of this node's disk */
    uint64_t leaderless_ms;   /* how long no leader has been known or heard */
    uint64_t leader_messages; /* of the guard, at the last tick */
};

void disk_watch_init(struct disk_watch *watch, const struct guard *guard);

/* Call this every FAILURE_DETECTOR_LOOK_MS. */
void disk_watch_tick(struct disk_watch *watch, const struct disk_watch_writes *writes,
                     uint64_t now_ms);

/* Returns true if the stalled disk is known to be worse than those of the others. Either a majority
 * has stored for DISK_WATCH_AHEAD_MS what this node has not, or the stall has lasted for
 * DISK_WATCH_REPORTED_MS. */
bool disk_watch_is_worse(const struct disk_watch *watch);

#endif
