/* Describes each member for order.h, and says who makes progress. It joins the records, what this
 * node measures (log/progress.h), and the reports: each member knows its own disk, and only the
 * leader knows who stores its entries in time. Thread: the loop's. */
#ifndef QH_GLUE_LEAD_ROSTER_H
#define QH_GLUE_LEAD_ROSTER_H

#include <raft.h>

#include "raft-glue/base/report.h"
#include "raft-glue/lead/record.h"
#include "raft-glue/lead/view.h"
#include "raft-glue/log/progress.h"

/* What the node knows of a member by its connections. It hears itself, and has its own report. */
struct lead_peer {
    bool connected, heard;
    bool witness, outlier;
    const struct report *says; /* valid until the next call; NULL: no recent report */
};

struct lead_roster {
    const struct guard *guard;
    const struct progress *progress;
    void *data;
    struct lead_peer (*peer)(void *data, raft_id id);
    bool stopping;
    /* The records of all nodes. A member without one is removed, unless there are none. */
    unsigned record_count;
    struct lead_record records[NODES_MAX];
};

struct lead_member lead_roster_member(const struct lead_roster *roster, raft_id id);

/* Returns true if a leader is known, its proposals commit, and no majority is late. */
bool lead_roster_leader_works(const struct lead_roster *roster);

/* Returns true if the member stores entries in time, and has caught up with a leader that works. */
bool lead_roster_makes_progress(const struct lead_roster *roster, raft_id id);

/* The faults of @peer that this node's measure of progress shows, for its reports. */
uint32_t lead_roster_faults(const struct lead_roster *roster, raft_id peer);

#endif
