/* Notices that this node's disk has stalled, and withdraws the node from the log while the other
 * voters do better without it. Pure logic: the caller passes the time and the unfinished writes.
 *
 * A disk is stalled from the moment at which a write has waited for DISK_WATCH_LIMIT_MS, until no
 * write has waited for half of this time during DISK_WATCH_CALM_MS. The caller must therefore keep
 * writing to a stalled disk. Time in which this process did not run does not count, and large
 * writes get more time. Every change waits for the leader's disk, so that disk is already stalled
 * when a majority has been ahead of one write for DISK_WATCH_AHEAD_MS.
 *
 * A stalled node withdraws (guard_withdraw()) if the voters with sound disks are a majority, and
 * one of them may lead. A single node, a node of a pair, and nodes whose disks are all slow
 * therefore continue as well as they can. The node returns when its disk has recovered, when the
 * sound voters are no longer a majority, or when they have no leader for DISK_WATCH_LEADERLESS_MS.
 *
 * The reports of the other nodes may be late, so a node needs more evidence while there is a
 * leader. Either a majority has stored for DISK_WATCH_AHEAD_MS what this node has not, or the stall
 * has lasted for DISK_WATCH_REPORTED_MS. A leader also needs a follower that has the whole log, and
 * asks this follower to take over.
 *
 * A node that cannot write at all withdraws at once, whatever the others can do. Only a sole voter
 * cannot step down, and commits nothing meanwhile. */
#ifndef QH_GLUE_LOG_DISK_WATCH_H
#define QH_GLUE_LOG_DISK_WATCH_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft-glue/guard/guard.h"
#include "raft-glue/guard/members.h"

#define DISK_WATCH_LIMIT_MS 1000u
#define DISK_WATCH_BYTES_PER_MS 8192u /* the limit grows by 1 ms for so many unwritten bytes */
#define DISK_WATCH_CALM_MS 1000u
#define DISK_WATCH_STEP_MS_MAX                                        \
    100u /* of a longer time between two ticks, only this much counts \
          */
#define DISK_WATCH_AHEAD_MS 500u
#define DISK_WATCH_REPORTED_MS 2500u /* by then, a disk that stalled at the same time is known */
#define DISK_WATCH_LEADERLESS_MS 5000u

struct disk_watch_ops {
    void *data;
    /* Returns true if this other server stores entries in time. */
    members_filter is_sound;
    /* Returns true if the server could not serve as leader even with a sound disk. */
    members_filter must_not_lead;
};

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
    struct guard *guard;
    struct disk_watch_ops ops;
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

void disk_watch_init(struct disk_watch *watch, struct guard *guard, struct disk_watch_ops ops);

/* Call this every FAILURE_DETECTOR_LOOK_MS, from outside of libraft. */
void disk_watch_tick(struct disk_watch *watch, const struct disk_watch_writes *writes,
                     uint64_t now_ms);

/* Returns true if the sound voters other than @server are a majority, and one of them may lead. */
bool disk_watch_can_spare(const struct disk_watch *watch, raft_id server);

#endif
