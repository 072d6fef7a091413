/* Gives the chosen events of a running cluster in the order of their times. It reads the trail and
 * the uses of all nodes side by side, and holds one page of each. An event is given only after its
 * block has been checked. Each function that returns an int reports its errors and returns an exit
 * status. Thread: one. */
#ifndef QH_CLI_AUDIT_LIVE_H
#define QH_CLI_AUDIT_LIVE_H

#include "cli/audit/filter.h"
#include "cli/audit/merge.h"
#include "cli/audit/source.h"

struct audit_live_chain {
    struct audit_feed feed;
    struct audit_checker checker;
    const Quadhsm__AuditBlock *block; /* the last one that was checked, or NULL */
    struct spool spool;               /* its chosen events and its anchors */
};

struct audit_live { /* must not move after audit_live_open() */
    struct audit_filter *filter;
    struct audit_source source;
    struct audit_live_chain chains[1 + NODES_MAX]; /* the trail comes first */
    struct audit_lane lanes[1 + NODES_MAX];
    size_t count;
    struct audit_lane *given; /* the lane of the event that was given last, or NULL */
    uint64_t read_count;      /* events that were read, chosen or not */
    bool ended;
};
/* With a key in @filter, this reads the trail once in advance. Call audit_live_close() also after a
 * failure. It releases the keys of @filter. */
int audit_live_open(struct audit_live *live, struct cli *cli, struct audit_filter *filter);
void audit_live_close(struct audit_live *live);

/* Do one step, which gives an event or NULL. Call it until live->ended is true.
 * Owns: the event is valid until the next call. */
int audit_live_next(struct audit_live *live, const Quadhsm__AuditEvent **ret_event);

/* After the end: print the flaws in the nodes' usage logs, and return true if there are any. The
 * events of a flawed log are still given, because they are evidence. */
bool audit_live_tell_flaws(struct audit_live *live);

#endif
