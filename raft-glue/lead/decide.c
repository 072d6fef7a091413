/* Applies the rules in their order. */
#include "raft-glue/lead/decide.h"

#include <stddef.h>

#include "raft-glue/lead/election.h"
#include "raft-glue/lead/heir.h"
#include "raft-glue/lead/leader.h"
#include "raft-glue/lead/withdrawal.h"

static struct lead_call begin_call(const struct lead_view *view, struct lead_memory *memory,
                                   uint64_t now_ms)
{
    return (struct lead_call){
        .view = view,
        .self = lead_find(view, view->id),
        .memory = memory,
        .limits = lead_limits(&view->timing, view->round_trip_ms, view->write_ms),
        .now_ms = now_ms,
        .still_ms = memory->called_ms != 0 ? now_ms - memory->called_ms : 0,
    };
}

static struct lead_action decide_as_leader(const struct lead_call *call)
{
    struct lead_memory *memory = call->memory;
    struct lead_action action;

    lead_leader_measure(call);
    action = lead_withdrawal_decide(call);
    if (action.verb == LEAD_WAIT) {
        action = lead_leader_decide(call);
    }
    if (action.verb == LEAD_WAIT && !call->view->handing_over) {
        action = lead_heir_decide(call);
    }
    if (action.verb == LEAD_HAND_OVER) {
        memory->heir = action.node;
    }
    memory->office.held = action.verb == LEAD_WAIT || action.verb == LEAD_HAND_OVER;
    return action;
}

/* A node that has given its leader up withdraws at its next call, which is before its turn. */
static struct lead_action decide_as_follower(const struct lead_call *call,
                                             struct lead_action election)
{
    struct lead_office *office = &call->memory->office;
    struct lead_action action =
        election.verb != LEAD_FORGET ? lead_withdrawal_decide(call) : election;

    if (action.verb == LEAD_WAIT) {
        action = election;
    }
    /* Only libraft's check of the majority ends a leadership within its term. */
    if (office->held && office->term == call->view->term) {
        action.reason = LEAD_REASON_NO_MAJORITY;
    }
    office->held = false;
    return action;
}

struct lead_action lead_decide(const struct lead_view *view, struct lead_memory *memory,
                               uint64_t now_ms)
{
    const struct lead_call call = begin_call(view, memory, now_ms);
    struct lead_action action;

    lead_memory_follow(&call);
    action = lead_election_decide(&call);
    if (view->role != LEAD_LEADER) {
        action = decide_as_follower(&call, action);
    } else if (call.self != NULL) {
        action = decide_as_leader(&call);
    }
    action.due_ms = lead_election_due_ms(&call);
    action.patience_ms = LEAD_PATIENCE_ROUNDS * call.limits.round_ms + memory->slow_vote_ms;
    action.hold_timer = view->leader == 0 && now_ms < memory->abstain_ms;
    failure_detector_record_note(&memory->standstill, call.still_ms, now_ms);
    memory->called_ms = now_ms;
    memory->called_term = view->term;
    return action;
}

uint64_t lead_decide_pre_vote(const struct lead_view *view, struct lead_memory *memory,
                              uint64_t candidate, int log_order, uint64_t now_ms)
{
    const struct lead_call call = begin_call(view, memory, now_ms);

    lead_election_meet(&call, candidate, log_order);
    return lead_election_due_ms(&call);
}

bool lead_decide_yields(const struct lead_memory *memory, uint64_t now_ms)
{
    return memory->election.lost != 0 && now_ms < memory->election.yield_ms;
}

uint64_t lead_decide_heir(const struct lead_view *view, struct lead_memory *memory, uint64_t now_ms)
{
    const struct lead_call call = begin_call(view, memory, now_ms);

    return lead_heir_propose(&call);
}
