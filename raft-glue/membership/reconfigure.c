/* Submits the steps of a membership change to libraft, each when the rules allow it. */
#include "raft-glue/membership/reconfigure.h"

#include "base/log.h"
#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/members.h"

#define STEP_DEADLINE_MS 60000u
#define APPEAR_DEADLINE_MS 5000u /* for a new server to connect */

/* libraft 0.15 may keep a pointer to a change after its callback or after an error. Therefore a
 * change is never freed. This costs a few bytes for each attempt of a rare command. */
struct reconfigure_request {
    struct raft_change raft_change;
    bool answered;
    int status;
};

static void finish_change(struct reconfigure *change, enum qh_err err)
{
    struct reconfigure_order order = change->order;

    *change = (struct reconfigure){.guard = change->guard, .roster = change->roster};
    if (order.cb != NULL) {
        order.cb(order.data, err);
    }
}

/* Called from inside libraft, so this only notes the result. The tick continues. */
static void change_answered(struct raft_change *raft_change, int status)
{
    struct reconfigure_request *request = raft_change->data;

    request->answered = true;
    request->status = status;
}

static int submit_change(struct reconfigure *change, struct reconfigure_request *request)
{
    struct raft *raft = change->guard->raft;

    switch (change->state) {
    case RECONFIGURE_ADDING:
        return raft_add(raft, &request->raft_change, change->order.id, change->order.name,
                        change_answered);
    case RECONFIGURE_PROMOTING:
        return raft_assign(raft, &request->raft_change, change->order.id, RAFT_VOTER,
                           change_answered);
    case RECONFIGURE_STANDING_BY:
        return raft_assign(raft, &request->raft_change, change->order.id, RAFT_STANDBY,
                           change_answered);
    case RECONFIGURE_REMOVING:
        return raft_remove(raft, &request->raft_change, change->order.id, change_answered);
    case RECONFIGURE_IDLE:
        break;
    }
    return RAFT_INVALID;
}

/* libraft accepts no other change during a promotion. Therefore a server that does not answer is
 * not promoted at all. A standby may have the whole log although its disk has stalled. */
static bool may_promote(const struct reconfigure *change)
{
    struct lead_member member = lead_roster_member(change->roster, change->order.id);

    return change->state != RECONFIGURE_PROMOTING ||
           (members_is_standby(change->guard->raft, member.id) ? lead_stores(&member)
                                                               : member.heard);
}

/* Move the limits of a promotion with the progress of the server. */
static void follow_promotion(struct reconfigure *change, uint64_t now_ms)
{
    uint64_t moved_ms = guard_moved_ms(change->guard, change->order.id);
    uint64_t end_ms =
        (moved_ms > change->submitted_ms ? moved_ms : change->submitted_ms) + RECONFIGURE_STALL_MS;

    if (members_promote_until(change->guard->raft, change->interrupted ? 0 : end_ms)) {
        change->deadline_ms = now_ms + STEP_DEADLINE_MS;
    }
}

static void end_promotion(struct reconfigure *change)
{
    if (change->interrupted) {
        finish_change(change, QH_ECANCELED);
        return;
    }
    log_warning(
        "a new node does not catch up: it has confirmed nothing for %u s node=%s; check its "
        "disk and its log, and that this node reaches its peer address",
        RECONFIGURE_STALL_MS / 1000, change->order.name);
    finish_change(change, QH_ETIMEOUT);
}

static void start_step(struct reconfigure *change, uint64_t now_ms)
{
    bool removing =
        change->state == RECONFIGURE_REMOVING || change->state == RECONFIGURE_STANDING_BY;
    struct reconfigure_request *request;
    enum qh_err err = members_may_change(change->guard->raft, change->order.id, removing);
    int rv;

    if (err == QH_ENOTLEADER || err == QH_EREFUSED) {
        finish_change(change, err);
        return;
    }
    if (err != QH_OK || !may_promote(change) ||
        !guard_doubt_allows_change(change->guard, change->order.id, removing)) {
        return; /* a voter is behind or another change is running; the next tick tries again */
    }
    request = raft_calloc(1, sizeof *request);
    if (request == NULL) {
        finish_change(change, QH_ENOMEM);
        return;
    }
    request->raft_change.data = request;
    rv = submit_change(change, request);
    if (rv == 0) {
        change->request = request;
        change->deadline_ms = now_ms + STEP_DEADLINE_MS;
        change->submitted_ms = now_ms;
        follow_promotion(change, now_ms);
    } else if (rv == RAFT_NOTLEADER) {
        finish_change(change, QH_ENOTLEADER);
    } else if (rv != RAFT_CANTCHANGE && rv != RAFT_NOCONNECTION) {
        log_warning("membership change refused: %s id=%llu", raft_errmsg(change->guard->raft),
                    (unsigned long long)change->order.id);
        finish_change(change, QH_EREFUSED);
    }
}

static void end_step(struct reconfigure *change, uint64_t now_ms)
{
    int status = change->request->status;

    change->request = NULL;
    if (status == RAFT_LEADERSHIPLOST || status == RAFT_NOTLEADER) {
        finish_change(change, QH_EUNKNOWN);
    } else if (status == RAFT_NOCONNECTION && change->state == RECONFIGURE_PROMOTING) {
        end_promotion(change);
    } else if (status != 0) {
        return; /* The next tick tries again. */
    } else if (change->state == RECONFIGURE_ADDING) {
        change->state = change->order.state;
        change->deadline_ms = now_ms + APPEAR_DEADLINE_MS;
    } else {
        finish_change(change, QH_OK);
    }
}

/* Returns true if an interrupted promotion of a standby is not with libraft yet. */
static bool ends_unsubmitted(const struct reconfigure *change)
{
    return change->interrupted && change->request == NULL &&
           members_is_standby(change->guard->raft, change->order.id);
}

void reconfigure_tick(struct reconfigure *change, uint64_t now_ms)
{
    if (change->state == RECONFIGURE_IDLE) {
        return;
    }
    if (change->request != NULL && change->request->answered) {
        end_step(change, now_ms);
    } else if (now_ms >= change->deadline_ms) {
        finish_change(change, change->request != NULL ? QH_EUNKNOWN : QH_ETIMEOUT);
    } else if (ends_unsubmitted(change)) {
        finish_change(change, QH_ECANCELED);
    } else if (change->request == NULL) {
        start_step(change, now_ms);
    } else {
        follow_promotion(change, now_ms);
    }
}

QH_RESULT reconfigure_begin(struct reconfigure *change, const struct reconfigure_order *order,
                            uint64_t now_ms)
{
    const struct raft *raft = change->guard->raft;

    /* A membership change needs a command that covers it (guard/mac.c). */
    if (raft->state != RAFT_LEADER || !guard_may_append(change->guard)) {
        return QH_ENOTLEADER;
    }
    if (change->state != RECONFIGURE_IDLE) {
        return QH_EBUSY;
    }
    change->order = *order;
    change->state = members_find(raft, order->id) != NULL ? order->state : RECONFIGURE_ADDING;
    change->deadline_ms = now_ms + STEP_DEADLINE_MS;
    return QH_OK;
}

void reconfigure_interrupt(struct reconfigure *change)
{
    change->interrupted = change->state == RECONFIGURE_PROMOTING;
}
