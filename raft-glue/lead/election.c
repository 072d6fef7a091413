/* Listens to the leader, and plans this node's turns in an election. */
#include "raft-glue/lead/election.h"

#include <stddef.h>

#include "base/number.h"

#define RETRY_MS 2u    /* A turn waits for so long while the log is being written. */
#define VOTE_ROUNDS 2u /* A vote may take so many election times. */

/* ---- the leader's silence ---- */

/* A leader that receives nothing still sends until its TCP window is full. That time counts as a
 * part of its silence. Load cannot cause this, so earlier silences do not lengthen the limit. */
static uint64_t silence_end_ms(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    const struct failure_detector *silence = &call->memory->silence;
    struct lead_limits limits = lead_limits(&view->timing, view->leader_link.round_trip_ms, 0);
    uint64_t unacked_ms = view->leader_link.unacked_since_ms;
    uint64_t end_ms =
        failure_detector_due(silence, view->standby ? limits.standby_silence_ms : limits.silence_ms,
                             call->limits.silence_max_ms);

    if (unacked_ms == 0 || view->standby) {
        return end_ms;
    }
    return number_min(end_ms,
                      number_max(unacked_ms + limits.silence_ms,
                                 failure_detector_due(silence, limits.deaf_ms, limits.deaf_ms)));
}

/* ---- the turns ---- */

/* The time until this node's turn. Each voter before it in its own class takes @equal_ms. */
static uint64_t wait_for_turn_ms(const struct lead_call *call, unsigned equal_ms)
{
    const struct lead_view *view = call->view;
    uint64_t wait_ms = 0;

    for (const struct lead_voter *voter = view->voters;
         call->self != NULL && voter < view->voters + view->voter_count; voter++) {
        if (voter != call->self && voter->member.connected &&
            voter->member.id != call->memory->election.lost &&
            lead_comes_before(&voter->member, &call->self->member)) {
            wait_ms += lead_class(&voter->member) == lead_class(&call->self->member)
                           ? equal_ms
                           : call->limits.turn_ms;
        }
    }
    return wait_ms;
}

/* A standby also forgets the leader, because a candidate may know of its promotion (R18). Even the
 * first candidate waits for half a grace period, because the others must also have noticed the
 * loss. */
static struct lead_action give_up(const struct lead_call *call, uint64_t leader,
                                  enum lead_reason reason)
{
    struct lead_memory *memory = call->memory;
    unsigned half_ms = call->view->timing.grace_ms / 2;

    memory->election = (struct lead_election){
        .lost = call->view->standby ? 0 : leader,
        .heard_ms = memory->silence.heard_ms,
        .end_ms = call->now_ms + (uint64_t)call->limits.turn_ms * LEAD_TURNS_MAX,
        .term = call->view->term,
        .awaits_turn = true,
    };
    memory->election.campaign_ms = call->now_ms + half_ms + wait_for_turn_ms(call, half_ms);
    failure_detector_start(&memory->silence, 0, call->now_ms);
    lead_memory_lose(call, leader);
    return lead_act(LEAD_FORGET, call->view->standby ? LEAD_REASON_NONE : reason, leader);
}

/* A vote has begun. The one before it may have failed because the measured round trip is too short,
 * so each vote gets twice the time, up to an election time-out. */
static void allow_vote(const struct lead_call *call)
{
    struct lead_election *election = &call->memory->election;
    uint64_t least_ms = number_max((uint64_t)LEAD_VOTE_GRACES * call->view->timing.grace_ms,
                                   (uint64_t)VOTE_ROUNDS * call->limits.turn_ms);

    election->term = call->view->term;
    election->awaits_turn = false;
    election->yields = 0;
    election->vote_ms = (unsigned)number_max(
        number_min(2ull * election->vote_ms, call->limits.election_ms), least_ms);
    election->campaign_ms = call->now_ms + election->vote_ms + call->memory->slow_vote_ms +
                            wait_for_turn_ms(call, call->limits.turn_ms);
}

/* Until a leader is known, this node repeats its pre-vote, because the others may notice the loss a
 * little later. If a vote brings no leader, the nodes take turns again. */
static struct lead_action take_turn(const struct lead_call *call)
{
    struct lead_election *election = &call->memory->election;

    if (call->view->term != election->term) {
        allow_vote(call);
    }
    election->campaign_ms = number_max(election->campaign_ms, call->memory->abstain_ms);
    if (call->now_ms < election->campaign_ms) {
        return lead_wait();
    }
    if (!call->view->may_campaign) {
        election->campaign_ms = call->now_ms + RETRY_MS;
        return lead_wait();
    }
    election->awaits_turn = false;
    election->campaign_ms = call->now_ms + call->limits.turn_ms;
    return lead_act(LEAD_CAMPAIGN, LEAD_REASON_NONE, 0);
}

/* A leader that has stepped down for lack of a majority has the longest log, so the others may be
 * unable to win. */
static bool should_resume(const struct lead_call *call)
{
    const struct lead_view *view = call->view;

    return view->peer_back && view->may_campaign && call->memory->office.term != 0 &&
           call->memory->office.term == view->term && call->now_ms >= call->memory->abstain_ms &&
           call->self != NULL && lead_could_append(&call->self->member);
}

/* A voter writes its term and vote before it answers, so with a slow disk no election would ever
 * finish in the usual time. A new candidate has just stood still for the same writes. If only the
 * voter's disk is slow, that shows in votes that fail although their pre-votes have succeeded. */
static void allow_for_slow_disks(const struct lead_call *call)
{
    struct lead_memory *memory = call->memory;

    if (call->view->role != LEAD_CANDIDATE) {
        memory->slow_vote_ms = 0;
    } else if (call->view->term != memory->called_term) {
        uint64_t own_ms = call->still_ms > 2ull * FAILURE_DETECTOR_LOOK_MS ? 2 * call->still_ms : 0;

        memory->slow_vote_ms =
            (unsigned)number_min(number_max(own_ms, memory->next_vote_ms), LEAD_SLOW_VOTE_MS_MAX);
        memory->next_vote_ms =
            2 * (unsigned)number_max(memory->slow_vote_ms, call->limits.election_ms);
    }
    if (call->view->leader != 0) {
        memory->next_vote_ms = 0;
    }
}

struct lead_action lead_election_decide(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    struct lead_memory *memory = call->memory;
    uint64_t followed = view->role == LEAD_FOLLOWER ? view->leader : 0;

    allow_for_slow_disks(call);
    if (view->role == LEAD_PRE_CANDIDATE && memory->silence.peer != 0) {
        /* libraft's time-out came first. */
        return give_up(call, memory->silence.peer, LEAD_REASON_SILENT);
    }
    failure_detector_look(&memory->silence, followed, view->leader_link.heard_ms, call->now_ms);
    if (view->leader != 0 || call->now_ms >= memory->election.end_ms) {
        memory->election.lost = 0;
    }
    if (followed != 0 && (view->leader_closed || call->now_ms >= silence_end_ms(call))) {
        return give_up(call, followed,
                       view->leader_closed ? LEAD_REASON_CLOSED : LEAD_REASON_SILENT);
    }
    if (should_resume(call)) {
        return lead_act(LEAD_CAMPAIGN, LEAD_REASON_NONE, 0);
    }
    return memory->election.lost != 0 ? take_turn(call) : lead_wait();
}

uint64_t lead_election_due_ms(const struct lead_call *call)
{
    const struct lead_election *election = &call->memory->election;

    return election->lost != 0 ? election->campaign_ms : silence_end_ms(call);
}

/* The lost leader is no rival, because it may be unable to hear the answer. */
void lead_election_meet(const struct lead_call *call, uint64_t candidate, int log_order)
{
    struct lead_election *election = &call->memory->election;
    const struct lead_voter *rival = lead_find(call->view, candidate);
    uint64_t turn_end_ms = call->now_ms + call->limits.turn_ms;

    if (election->lost == 0 || rival == NULL || call->self == NULL || candidate == election->lost) {
        return;
    }
    if (log_order < 0 && election->awaits_turn) {
        election->campaign_ms =
            number_max(election->campaign_ms, turn_end_ms) - call->limits.turn_ms;
    } else if (election->yields < LEAD_YIELDS_MAX &&
               (log_order > 0 ||
                (log_order == 0 && lead_comes_before(&rival->member, &call->self->member)))) {
        election->yields++;
        election->awaits_turn = false;
        election->yield_ms = turn_end_ms;
        election->campaign_ms = number_max(election->campaign_ms, turn_end_ms);
    }
}
