/* Measures whether the log makes progress. Heartbeats do not show this, because they also pass a
 * path that drops large packets, and a node answers them while its disk hangs. This module decides
 * nothing (lead/leader.h does). Pure logic: the caller passes the time.
 *
 * A leader measures each member. A member is late if it has lacked an entry for the time limit
 * without getting any further, or has not answered for that long. Every node also measures its
 * leader, which may be the node itself. The leader is stuck if it has committed nothing of what
 * waits for the time limit. A follower sees this from its own proposals.
 *
 * Time in which this process did not run does not count. */
#ifndef QH_GLUE_LOG_PROGRESS_H
#define QH_GLUE_LOG_PROGRESS_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft-glue/guard/guard.h"

#define PROGRESS_ROUND_TRIPS 4u /* a new connection, and an entry with its answer */
/* Of a longer time between two ticks, only this much counts. */
#define PROGRESS_STEP_MS_MAX 100u
/* While the log moves, proposals may be in the leader's queue, and get this many time limits. */
#define PROGRESS_QUEUE_LIMITS 2u

struct progress_sample {
    uint64_t now_ms;
    unsigned round_trip_ms; /* to the farthest voter */
    bool proposing;    /* Proposals of this node wait, and its own disk or lag is not the cause. */
    uint64_t answered; /* counts the proposals of this node that have come back in the log */
};

/* For how long something was due while a value has stayed the same. */
struct progress_wait {
    uint64_t value, ms;
};

struct progress {
    const struct guard *guard;
    unsigned limit_ms; /* PEER_FAULT_LATE_MS, or more over a distance */
    uint64_t step_ms;  /* the time that counted at the last tick */
    /* The rest is private. */
    uint64_t ticked_ms;
    raft_term term;
    struct progress_wait commit;  /* of the entries in this node's log, under any leader */
    struct progress_wait backlog; /* until all entries up to the index in its value are committed */
    struct progress_wait proposals; /* until the next answer */
    struct progress_wait log;       /* until the next commit, while proposals wait */
    struct progress_member {
        raft_id id;
        struct progress_wait entries, answer;
    } members[NODES_MAX]; /* in the order of the configuration */
};

void progress_init(struct progress *progress, const struct guard *guard);

/* Call this every FAILURE_DETECTOR_LOOK_MS. */
void progress_tick(struct progress *progress, const struct progress_sample *sample);

/* For how long this leader has waited for @server in this term; 0 if this node does not lead. */
uint64_t progress_waited_ms(const struct progress *progress, raft_id server);

/* Returns true if this node leads, and @server is late. */
bool progress_is_late(const struct progress *progress, raft_id server);

/* Returns true if this node knows a leader, and that leader is stuck. */
bool progress_is_stuck(const struct progress *progress);

/* Returns true if an entry has waited for half of the time limit, whether or not earlier ones
 * commit. The followers' proposals are then late too, although they arrive. */
bool progress_has_backlog(const struct progress *progress);

#endif
