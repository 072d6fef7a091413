/* Judges a leader's majority, its progress and its own process. */
#include "raft-glue/lead/leader.h"

#include "base/number.h"
#include "raft-glue/lead/heir.h"

#define STEP_MS_MAX 100u /* Of a longer time between two calls, only this much counts. */

/* ---- the voters ---- */

/* The last time at which this node had heard a majority, including itself. */
static uint64_t majority_heard_ms(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    uint64_t heard_ms[NODES_MAX] = {0}; /* the latest first */

    for (unsigned i = 0; i < view->voter_count; i++) {
        uint64_t ms = &view->voters[i] == call->self ? call->now_ms : view->voters[i].link.heard_ms;
        unsigned place = i;

        for (; place > 0 && heard_ms[place - 1] < ms; place--) {
            heard_ms[place] = heard_ms[place - 1];
        }
        heard_ms[place] = ms;
    }
    return heard_ms[view->voter_count / 2];
}

/* The kernel sends the acknowledgements, so a busy peer or a slow disk cannot cause this. */
static bool is_unreachable(const struct lead_call *call, const struct lead_voter *voter)
{
    const struct lead_link *link = &voter->link;

    return link->unacked_since_ms != 0 &&
           call->now_ms >=
               link->heard_ms + lead_limits(&call->view->timing, link->round_trip_ms, 0).silence_ms;
}

/* Either channel shows that a voter runs, because the other one may be the one that fails. */
static bool seems_sound(const struct lead_call *call, const struct lead_voter *voter)
{
    return (voter->member.heard ||
            call->now_ms < voter->link.heard_ms + call->limits.election_ms) &&
           !lead_has_own_fault(&voter->member);
}

static bool is_in_time(const struct lead_call *call, const struct lead_voter *voter)
{
    return voter == call->self || !voter->overdue;
}

/* Reports and proposals share a connection. */
static bool is_unserved(const struct lead_call *call, const struct lead_voter *voter)
{
    return voter != call->self && seems_sound(call, voter) &&
           (voter->overdue || !voter->member.heard || voter->member.stuck);
}

static bool is_majority(const struct lead_call *call, lead_heir_filter counts)
{
    const struct lead_view *view = call->view;
    unsigned count = 0;

    for (unsigned i = 0; i < view->voter_count; i++) {
        count += counts(call, &view->voters[i]);
    }
    return count > view->voter_count / 2;
}

/* ---- measuring ---- */

static uint64_t lasted_ms(const struct lead_call *call, bool lasts, uint64_t before_ms)
{
    return lasts ? before_ms + number_min(call->still_ms, STEP_MS_MAX) : 0;
}

/* The cause of a long standstill may return, so the leader is then shaky. */
static void notice_standstill(const struct lead_call *call)
{
    struct lead_memory *memory = call->memory;

    if (call->still_ms >= failure_detector_record_limit(&memory->standstill,
                                                        call->limits.standby_silence_ms,
                                                        call->limits.silence_max_ms)) {
        memory->office.stood_still = true;
        lead_memory_hold_back(memory, call->now_ms);
    }
}

void lead_leader_measure(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    struct lead_office *office = &call->memory->office;
    bool elected = office->term != view->term;
    bool sound = !lead_has_own_fault(&call->self->member);

    if (elected) {
        *office = (struct lead_office){
            .term = view->term, .elected_ms = call->now_ms, .ready_standstills = view->standstills};
    } else {
        notice_standstill(call);
    }
    if (view->ready || !view->may_append) {
        office->ready_standstills = view->standstills;
    }
    office->blamed_ms =
        lasted_ms(call,
                  sound && view->voter_count > 2 && !is_majority(call, is_in_time) &&
                      is_majority(call, seems_sound),
                  office->blamed_ms);
    office->unreached_ms = lasted_ms(
        call, sound && !view->backlog && is_majority(call, is_unserved), office->unreached_ms);
    failure_detector_look(&call->memory->contact, view->term, majority_heard_ms(call),
                          call->now_ms);
    lead_heir_measure(call, elected);
}

/* ---- the decision ---- */

static bool has_lost_majority(const struct lead_call *call)
{
    unsigned limit_ms = call->limits.contact_ms;

    return call->now_ms >= failure_detector_due(&call->memory->contact, limit_ms, limit_ms) ||
           is_majority(call, is_unreachable);
}

/* A leader that hears nobody cannot tell who is able. */
static bool may_succeed(const struct lead_call *call, const struct lead_voter *voter)
{
    (void)call;
    return lead_could_append(&voter->member) && !lead_has_own_fault(&voter->member);
}

/* A voter that this leader serves is probably behind the same bad path. */
static bool is_unserved_heir(const struct lead_call *call, const struct lead_voter *voter)
{
    return is_unserved(call, voter) && !voter->member.late && may_succeed(call, voter) &&
           lead_heir_may_ask(call, voter);
}

static uint64_t resign_after_ms(const struct lead_call *call, unsigned first_ms)
{
    const struct lead_memory *memory = call->memory;
    uint64_t doublings = number_min(number_max(memory->doublings, 1), LEAD_RESIGN_DOUBLINGS_MAX);

    return (uint64_t)first_ms << (memory->resigned ? doublings : 0);
}

static struct lead_action resign(const struct lead_call *call, enum lead_verb verb,
                                 enum lead_reason reason, uint64_t heir)
{
    lead_memory_resign(call);
    call->memory->office.unreached_ms = 0;
    return lead_act(verb, reason, heir);
}

/* A voter that has just come back is still late, and gets an election time-out to answer. */
struct lead_action lead_leader_decide(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    const struct lead_office *office = &call->memory->office;
    uint64_t heir;

    if (has_lost_majority(call)) {
        return lead_act(LEAD_STEP_DOWN, LEAD_REASON_NO_MAJORITY,
                        lead_heir_choose(call, may_succeed));
    }
    heir = view->standstills >= office->ready_standstills + LEAD_STANDSTILLS_MAX
               ? lead_heir_choose(call, may_succeed)
               : 0;
    if (heir != 0) {
        lead_memory_hold_back(call->memory, call->now_ms);
        return lead_act(LEAD_STEP_DOWN, LEAD_REASON_STARVED, heir);
    }
    if (office->blamed_ms >= resign_after_ms(call, call->limits.election_ms)) {
        return resign(call, LEAD_STEP_DOWN, LEAD_REASON_NO_COMMITS, 0);
    }
    heir = !view->handing_over && office->unreached_ms >= resign_after_ms(call, view->late_ms)
               ? lead_heir_choose(call, is_unserved_heir)
               : 0;
    return heir != 0 ? resign(call, LEAD_HAND_OVER, LEAD_REASON_NO_PROPOSALS, heir) : lead_wait();
}
