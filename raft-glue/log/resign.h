/* Makes a leader give up its office when it is heard, but makes no progress (progress.h). A leader
 * that is silent is replaced by failover.h, and one with a stalled disk by disk_watch.h. Pure
 * logic: the caller passes the time.
 *
 * A leader steps down if too many voters are late for a majority, although they seem sound. Its own
 * links are then the likely cause. It stays if the others could do no better, as in a pair. A
 * leader that commits hands over if a majority cannot send it proposals. If fewer cannot, the fault
 * may as well be theirs.
 *
 * A leader that has resigned has the longest log, and would win the next election. It therefore
 * lets the others stand first. If it leads again nevertheless, it stays twice as long. Both end
 * when the log has made progress for RESIGN_CALM_MS. */
#ifndef QH_GLUE_LOG_RESIGN_H
#define QH_GLUE_LOG_RESIGN_H

#include "raft-glue/log/failover.h"
#include "raft-glue/log/progress.h"

#define RESIGN_CALM_MS 10000u
#define RESIGN_DOUBLINGS_MAX 4u
#define RESIGN_HOLD_TIMEOUTS                                            \
    2u /* the others have this many election time-outs to find a leader \
        */

struct resign_ops {
    void *data;
    /* Returns true if no fault of this server itself is known. It may be this node. */
    members_filter is_sound;
    /* Returns false if the proposals of this other server are known not to reach this leader. */
    members_filter reaches_leader;
};

enum resign_cause { RESIGN_NONE, RESIGN_NO_COMMITS, RESIGN_NO_PROPOSALS };

struct resign {
    struct failover *failover;
    const struct progress *progress;
    struct resign_ops ops;
    unsigned count;        /* of the recent resignations, at most RESIGN_DOUBLINGS_MAX */
    uint64_t calm_ms;      /* for how long a leader has worked */
    uint64_t unreached_ms; /* for how long the proposals have not reached this leader */
    uint64_t blamed_ms;    /* for how long this leader's links have seemed to cost the majority */
};

void resign_init(struct resign *resign, struct failover *failover, const struct progress *progress,
                 struct resign_ops ops);

/* Call this after each progress_tick(), from outside of libraft. @leader_works is true if this node
 * knows a leader that takes its proposals and commits. Returns why this node has just resigned. */
enum resign_cause resign_tick(struct resign *resign, bool leader_works, uint64_t now_ms);

#endif
