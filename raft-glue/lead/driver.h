/* Fills the view for lead_decide(), and carries out its action on libraft and the guard. It makes
 * no decision. The replica and the simulator both run it.
 *
 * Thread: the loop's, outside of libraft. */
#ifndef QH_GLUE_LEAD_DRIVER_H
#define QH_GLUE_LEAD_DRIVER_H

#include <raft.h>

#include "raft-glue/guard/guard.h"
#include "raft-glue/lead/decide.h"
#include "raft-glue/lead/disk_watch.h"
#include "raft-glue/lead/roster.h"

/* A hand-over ends when its heir has got no further for an election time-out. Even an heir that
 * still catches up gets no new time after this. */
#define LEAD_HAND_OVER_MS_MAX 3000u
#define LEAD_WISH_TIMEOUTS 4u /* A named heir is asked for so many election time-outs. */

struct lead_driver_ops {
    void *data;
    struct lead_peer (*peer)(void *data, raft_id id);
    struct lead_link (*link)(void *data, raft_id id);
    /* The action was carried out, or it has a reason. An attempt that is repeated for the same
     * reason and node has no reason here. */
    void (*acted)(void *data, const struct lead_action *action);
};

struct lead_driver {
    struct guard *guard;
    const struct disk_watch *disk_watch;
    struct lead_driver_ops ops;
    struct lead_roster roster; /* The caller sets its records, and whether the node stops. */
    struct lead_view view;     /* of the last step */
    struct lead_memory memory;
    uint64_t due_ms; /* Call lead_driver_step() by this time; 0: at the next tick. */
    uint64_t moves[LEAD_REASON_COUNT]; /* since the start */
    /* The rest is private. */
    raft_id closed; /* the leader, if its side has closed a connection since the last step */
    bool peer_back;
    raft_id wish;
    uint64_t wish_end_ms;
    /* libraft 0.15 uses it after its callback. Therefore it is never freed, and never reused while
     * a transfer is pending. */
    struct raft_transfer transfer;
    struct lead_action hand_over; /* the last one, with its term and its time */
    raft_term hand_over_term;
    uint64_t hand_over_ms;
    /* The last request for a pre-vote of each candidate that came while this node had a leader. */
    struct lead_request {
        struct raft_message message; /* server_id 0: free */
        uint64_t ms;
    } refused[VOTERS_MAX];
};

/* The caller ticks @progress and @disk_watch, each time before lead_driver_step(). */
void lead_driver_init(struct lead_driver *driver, struct guard *guard,
                      const struct lead_timing *timing, const struct progress *progress,
                      const struct disk_watch *disk_watch, struct lead_driver_ops ops);

/* Call this every FAILURE_DETECTOR_LOOK_MS, and at @due_ms. */
void lead_driver_step(struct lead_driver *driver, uint64_t now_ms);

/* These note an event, and make the next step due. They may be called from inside libraft.
 * lead_driver_peer_gone(): the side of @peer has closed a connection to this node.
 * lead_driver_peer_back(): a peer is connected again in both directions.
 * lead_driver_wish(): this leader should hand over to the voter @heir, whatever its class is. */
void lead_driver_peer_gone(struct lead_driver *driver, raft_id peer, uint64_t now_ms);
void lead_driver_peer_back(struct lead_driver *driver, uint64_t now_ms);
void lead_driver_wish(struct lead_driver *driver, raft_id heir, uint64_t now_ms);

/* For the reports: this node has lately stood still or resigned as leader. */
bool lead_driver_is_held_back(const struct lead_driver *driver, uint64_t now_ms);

#endif
