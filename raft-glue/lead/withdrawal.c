/* Compares this node's disk with those of the other voters. */
#include "raft-glue/lead/withdrawal.h"

#include "raft-glue/lead/heir.h"

static bool can_be_spared(const struct lead_view *view)
{
    unsigned count = 0;
    bool may_lead = false;

    for (unsigned i = 0; i < view->voter_count; i++) {
        const struct lead_member *member = &view->voters[i].member;

        if (member->id != view->id && lead_stores(member)) {
            count++;
            may_lead = may_lead || lead_may_take_over(member);
        }
    }
    return may_lead && count > view->voter_count / 2;
}

/* The request to take over follows the entries on their connection, also those that this leader has
 * sent but not stored. */
static bool gets_whole_log(const struct lead_call *call, const struct lead_voter *voter)
{
    (void)call;
    return lead_may_take_over(&voter->member) && voter->match_index != 0 && voter->all_sent;
}

static struct lead_action withdraw(const struct lead_call *call, enum lead_reason reason)
{
    return call->view->role == LEAD_LEADER
               ? lead_act(LEAD_WITHDRAW, reason, lead_heir_choose(call, gets_whole_log))
               : lead_act(LEAD_WITHDRAW, LEAD_REASON_NONE, 0);
}

/* Without a leader the node does not wait for evidence, because it might be elected. */
struct lead_action lead_withdrawal_decide(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    const struct lead_disk *disk = &view->disk;
    bool leading = view->role == LEAD_LEADER;
    struct lead_action action;

    if (disk->unwritable) {
        return disk->withdrawn || (leading && view->voter_count == 1)
                   ? lead_wait()
                   : withdraw(call, LEAD_REASON_UNWRITABLE);
    }
    if (!disk->stalled || disk->leaderless_ms >= LEAD_LEADERLESS_MS || !can_be_spared(view)) {
        return disk->withdrawn ? lead_act(LEAD_RETURN, LEAD_REASON_NONE, 0) : lead_wait();
    }
    if (disk->withdrawn || (view->leader != 0 && !disk->worse)) {
        return lead_wait();
    }
    action = withdraw(call, LEAD_REASON_STALLED);
    return leading && action.node == 0 ? lead_wait() : action;
}
