/* Carries out a leader's change of the membership. There is only one at a time.
 *
 *   IDLE -> ADDING -> PROMOTING -> IDLE      a new voter
 *   IDLE -> ADDING -> STANDING_BY -> IDLE    a new standby
 *   IDLE -> PROMOTING -> IDLE
 *   IDLE -> STANDING_BY -> IDLE
 *   IDLE -> REMOVING -> IDLE
 *
 * Each step is submitted when members_may_change() allows it. If it fails for a temporary reason,
 * it is submitted again until the deadline. A promotion lasts as long as the server makes progress.
 *
 * Thread: the loop's, outside of libraft. */
#ifndef QH_GLUE_MEMBERSHIP_RECONFIGURE_H
#define QH_GLUE_MEMBERSHIP_RECONFIGURE_H

#include "base/err.h"
#include "raft-glue/guard/guard.h"
#include "raft-glue/lead/roster.h"

#define RECONFIGURE_STALL_MS 60000u /* A promotion ends after this time without progress. */

enum reconfigure_state {
    RECONFIGURE_IDLE,
    RECONFIGURE_ADDING,
    RECONFIGURE_PROMOTING,
    RECONFIGURE_STANDING_BY,
    RECONFIGURE_REMOVING
};

struct reconfigure_order {
    enum reconfigure_state state; /* of the last step; a server that is no member is added first */
    uint64_t id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    void (*cb)(void *data, enum qh_err status); /* called once, from a tick; may be NULL */
    void *data;
};

struct reconfigure_request;

/* The caller sets @guard and @roster, and clears the rest. */
struct reconfigure {
    struct guard *guard;
    const struct lead_roster *roster;
    enum reconfigure_state state;
    struct reconfigure_order order;
    uint64_t deadline_ms, submitted_ms;
    bool interrupted;
    struct reconfigure_request *request; /* submitted to libraft and not answered yet, or NULL */
};

/* Errors: QH_ENOTLEADER, QH_EBUSY (another change is in progress). */
QH_RESULT reconfigure_begin(struct reconfigure *change, const struct reconfigure_order *order,
                            uint64_t now_ms);

/* End a promotion with QH_ECANCELED if its server is still catching up. */
void reconfigure_interrupt(struct reconfigure *change);

void reconfigure_tick(struct reconfigure *change, uint64_t now_ms);

#endif
