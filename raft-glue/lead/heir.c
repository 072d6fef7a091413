/* Chooses the heir of a leader. */
#include "raft-glue/lead/heir.h"

#include <stddef.h>

#include "base/number.h"

static struct lead_past *past_of(const struct lead_call *call, const struct lead_voter *voter)
{
    return &call->memory->voters[voter - call->view->voters];
}

static struct lead_limits limits_of(const struct lead_call *call, const struct lead_voter *voter)
{
    return lead_limits(&call->view->timing, voter->link.round_trip_ms, 0);
}

/* ---- measuring ---- */

static void measure_lag(const struct lead_call *call, const struct lead_voter *voter)
{
    struct lead_past *past = past_of(call, voter);
    uint64_t waited_ms = call->now_ms - past->mark_ms;

    if (voter->match_index == 0 || voter->match_index < past->mark_index) {
        past->behind_ms = number_max(past->behind_ms, waited_ms);
        return;
    }
    past->behind_ms = voter->match_index >= call->view->last_index ? 0 : waited_ms;
    past->mark_index = call->view->last_index;
    past->mark_ms = call->now_ms;
}

void lead_heir_measure(const struct lead_call *call, bool elected)
{
    const struct lead_view *view = call->view;

    for (const struct lead_voter *voter = view->voters; voter < view->voters + view->voter_count;
         voter++) {
        struct lead_past *past = past_of(call, voter);

        if (elected) {
            past->fit_ms = 0;
            past->mark_index = view->last_index;
            past->mark_ms = call->now_ms;
            past->behind_ms = UINT64_MAX;
        }
        measure_lag(call, voter);
        if (voter->member.region >= call->self->member.region || !lead_is_fit(&voter->member)) {
            past->fit_ms = 0;
        } else if (past->fit_ms == 0) {
            past->fit_ms = call->now_ms;
        }
    }
}

/* ---- the voters ---- */

static bool is_in_step(const struct lead_call *call, const struct lead_voter *voter)
{
    return call->view->role != LEAD_LEADER ||
           past_of(call, voter)->behind_ms < limits_of(call, voter).step_ms;
}

/* The other nodes do not know these faults, so elections ignore them. */
static bool is_shaky(const struct lead_call *call, const struct lead_voter *voter)
{
    uint64_t failed_ms = past_of(call, voter)->failed_ms;

    if (voter == call->self) {
        return call->memory->office.stood_still && call->now_ms < call->memory->held_back_ms;
    }
    return failed_ms != 0 && call->now_ms < failed_ms + lead_memory_back_off_ms(call->memory);
}

static enum lead_class class_of(const struct lead_call *call, const struct lead_voter *voter)
{
    enum lead_class class = lead_class(&voter->member);

    return class == LEAD_GOOD && is_shaky(call, voter) ? LEAD_SHAKY : class;
}

static bool is_better(const struct lead_call *call, const struct lead_voter *a,
                      const struct lead_voter *b)
{
    if (is_in_step(call, a) != is_in_step(call, b)) {
        return is_in_step(call, a);
    }
    if (class_of(call, a) != class_of(call, b)) {
        return class_of(call, a) < class_of(call, b);
    }
    if (is_shaky(call, a) != is_shaky(call, b)) {
        return is_shaky(call, b);
    }
    return lead_comes_before(&a->member, &b->member);
}

uint64_t lead_heir_choose(const struct lead_call *call, lead_heir_filter allows)
{
    const struct lead_view *view = call->view;
    const struct lead_voter *best = NULL;

    for (const struct lead_voter *voter = view->voters; voter < view->voters + view->voter_count;
         voter++) {
        if (voter->member.id != view->leader && allows(call, voter) &&
            (best == NULL || is_better(call, voter, best))) {
            best = voter;
        }
    }
    return best != NULL ? best->member.id : 0;
}

/* A frozen voter seems sound until its reports are missed, but it answers no heartbeats. A leader
 * that appends nothing loses nothing by a failed attempt. */
bool lead_heir_may_ask(const struct lead_call *call, const struct lead_voter *voter)
{
    const struct lead_past *past = past_of(call, voter);

    return past->behind_ms < call->view->late_ms &&
           call->now_ms < voter->link.heard_ms + limits_of(call, voter).silence_ms &&
           (call->now_ms >= past->retry_ms || !call->view->may_append);
}

/* ---- the decision ---- */

/* The last leader may have resigned, and has the longest log. The others therefore get the time to
 * catch up. If no majority does, this node is behind the same bad path. */
static bool others_had_time(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    unsigned count = 0;

    for (unsigned i = 0; i < view->voter_count; i++) {
        count += &view->voters[i] == call->self || view->voters[i].match_index >= view->last_index;
    }
    return call->now_ms >= call->memory->office.elected_ms + call->limits.election_ms &&
           count > view->voter_count / 2;
}

/* Only a leader that should leave stops its appends for a voter that is not in step, as on a full
 * line. A stand-in has no appends to stop. */
static bool is_relief(const struct lead_call *call, const struct lead_voter *voter)
{
    enum lead_class own = class_of(call, call->self);

    if (class_of(call, voter) >= own || !lead_heir_may_ask(call, voter)) {
        return false;
    }
    if (own >= LEAD_STAND_IN && (voter->member.held_back || is_shaky(call, voter)) &&
        !others_had_time(call)) {
        return false;
    }
    return is_in_step(call, voter) || own == LEAD_DRAINED || own == LEAD_LEAVING;
}

static bool is_preferred(const struct lead_call *call, const struct lead_voter *voter)
{
    uint64_t fit_ms = past_of(call, voter)->fit_ms;

    return fit_ms != 0 && call->now_ms >= fit_ms + lead_memory_back_off_ms(call->memory) &&
           class_of(call, voter) == LEAD_GOOD && is_in_step(call, voter) &&
           lead_heir_may_ask(call, voter);
}

static enum lead_reason reason_to_leave(const struct lead_call *call)
{
    const struct lead_member *self = &call->self->member;

    switch (lead_class(self)) {
    case LEAD_UNABLE:
    case LEAD_OUTLIER:
        return LEAD_REASON_HISTORY;
    case LEAD_STAND_IN:
        return LEAD_REASON_NO_KEY;
    case LEAD_LEAVING:
        return call->view->stopping ? LEAD_REASON_STOPPING : LEAD_REASON_LEAVING;
    case LEAD_DRAINED:
        return self->drained ? LEAD_REASON_DRAINED : LEAD_REASON_SPACE;
    case LEAD_STALLED:
    case LEAD_SHAKY:
    case LEAD_GOOD:
        break;
    }
    return LEAD_REASON_STANDSTILL;
}

/* A leader that is not ready may have been replaced, and a hand-over would hold up its barrier. */
struct lead_action lead_heir_decide(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    uint64_t heir;

    if (view->wish != 0) {
        return lead_act(LEAD_HAND_OVER, LEAD_REASON_ASKED, view->wish);
    }
    if (!view->ready && view->may_append && !view->stopping) {
        return lead_wait();
    }
    heir = lead_heir_choose(call, is_relief);
    if (heir != 0) {
        return lead_act(LEAD_HAND_OVER, reason_to_leave(call), heir);
    }
    heir = view->changing ? 0 : lead_heir_choose(call, is_preferred);
    return heir != 0 ? lead_act(LEAD_HAND_OVER, LEAD_REASON_REGION, heir) : lead_wait();
}

static bool may_be_named(const struct lead_call *call, const struct lead_voter *voter)
{
    (void)call;
    return lead_may_take_over(&voter->member) && !voter->member.drained && !voter->member.leaving;
}

uint64_t lead_heir_propose(const struct lead_call *call)
{
    return lead_heir_choose(call, may_be_named);
}
