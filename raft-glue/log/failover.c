/* Decides which node starts an election when a leader has died or is silent. */
#include "raft-glue/log/failover.h"

#include <string.h>

#include "base/distance.h"
#include "base/number.h"

#define CAMPAIGN_RETRY_MS 2u /* if log writes are still in progress, try again after this time */

static bool filter_pre_vote(void *data, const struct raft_message *message);

void failover_init(struct failover *failover, struct guard *guard, struct raft *raft,
                   unsigned grace_ms, struct failover_ops ops)
{
    memset(failover, 0, sizeof *failover);
    failover->guard = guard;
    failover->raft = raft;
    failover->grace_ms = grace_ms;
    failover->ops = ops;
    guard_notice_standstills(guard);
    guard_filter_pre_votes(guard, filter_pre_vote, failover);
}

void failover_hold_back(struct failover *failover, uint64_t end_ms)
{
    failover->hold_ms = end_ms;
}

/* The least silence that a standby allows its leader. No voter's is longer. */
static unsigned patient_silence_ms(const struct failover *failover)
{
    return failover->near_election_ms / 2;
}

void failover_follow_distance(struct failover *failover, unsigned silence_ms)
{
    guard_allow_standstills(failover->guard, silence_ms - failover->raft->heartbeat_timeout);
    failover->near_silence_ms = silence_ms;
    failover->near_election_ms = failover->raft->election_timeout;
}

static bool has_leader(const struct raft *raft)
{
    return raft->state == RAFT_LEADER ||
           (raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0);
}

/* Nodes that must not lead come last. Then the order of the configuration counts, which is the same
 * on all nodes. */
static bool comes_before(const struct failover *failover, const struct raft_server *server,
                         const struct raft_server *self)
{
    bool last = failover->ops.must_not_lead(failover->ops.data, self);

    return failover->ops.must_not_lead(failover->ops.data, server) != last ? last : server < self;
}

/* The number of connected voters that come before this node. */
static unsigned rank_of_self(const struct failover *failover)
{
    const struct raft_configuration *configuration = &failover->raft->configuration;
    const struct raft_server *self = members_find(failover->raft, failover->raft->id);
    unsigned rank = 0;

    if (self == NULL) {
        return configuration->n;
    }
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        rank += server->role == RAFT_VOTER && server != self && server->id != failover->gone &&
                failover->ops.is_present(failover->ops.data, server->id) &&
                comes_before(failover, server, self);
    }
    return rank;
}

static unsigned measure_round_trip_ms(const struct failover *failover, raft_id server)
{
    unsigned ms = failover->ops.round_trip_ms != NULL
                      ? failover->ops.round_trip_ms(failover->ops.data, server)
                      : 0;

    return ms < DISTANCE_MAX_MS ? ms : DISTANCE_MAX_MS;
}

/* libraft draws its random time-out only when its state changes. The drawn value therefore keeps
 * its place between one and two time-outs. */
static void set_election_timeout(struct raft *raft, unsigned ms)
{
    unsigned *drawn_ms = raft->state == RAFT_CANDIDATE
                             ? &raft->candidate_state.randomized_election_timeout
                             : &raft->follower_state.randomized_election_timeout;

    if (raft->state == RAFT_FOLLOWER || raft->state == RAFT_CANDIDATE) {
        *drawn_ms = (unsigned)(((uint64_t)*drawn_ms * ms + raft->election_timeout / 2) /
                               raft->election_timeout);
    }
    raft_set_election_timeout(raft, ms);
}

static void follow_distance(struct failover *failover)
{
    struct raft *raft = failover->raft;
    unsigned ms;

    failover->round_trip_ms = measure_round_trip_ms(failover, 0);
    if (failover->near_election_ms == 0) {
        return;
    }
    ms = distance_limit_ms(failover->near_election_ms, FAILOVER_ELECTION_ROUND_TRIPS,
                           failover->round_trip_ms);
    if (ms != raft->election_timeout) {
        set_election_timeout(raft, ms);
    }
}

/* The time of an election. The pre-vote and the vote take a round trip each. Candidate and voter
 * write term and vote to their disks, one after the other. The result is at most an election
 * time-out, so that one peer with a bad connection does not delay the others. */
static unsigned election_ms(const struct failover *failover)
{
    unsigned most_ms = failover->raft->election_timeout;
    uint64_t needed_ms = (uint64_t)FAILOVER_ELECTION_ROUND_TRIPS * failover->round_trip_ms +
                         4ull * guard_write_ms(failover->guard);

    return needed_ms < most_ms ? (unsigned)needed_ms : most_ms;
}

static void measure_election(struct failover *failover)
{
    unsigned needed_ms;

    follow_distance(failover);
    needed_ms = election_ms(failover);
    failover->space_ms = needed_ms > failover->grace_ms ? needed_ms : failover->grace_ms;
    guard_set_patience(failover->guard, FAILOVER_PATIENCE * needed_ms + failover->slow_vote_ms);
}

static bool self_must_not_lead(const struct failover *failover)
{
    const struct raft_server *self = members_find(failover->raft, failover->raft->id);

    return self != NULL && failover->ops.must_not_lead(failover->ops.data, self);
}

static void plan_election(struct failover *failover, raft_id leader, uint64_t now_ms)
{
    uint64_t turn_ms;

    failover->gone = leader;
    failover->lost = leader;
    failover->term = failover->raft->current_term;
    failover->awaits_turn = true;
    failover->yields = 0;
    failover->yield_ms = 0;
    failover->vote_ms = 0;
    measure_election(failover);
    failover->give_up_ms = now_ms + (uint64_t)failover->space_ms * FAILOVER_GRACES_MAX;
    turn_ms = self_must_not_lead(failover) ? failover->space_ms : failover->grace_ms / 2;
    /* Even the first candidate waits for half a grace period. The others must also have noticed the
     * loss, because a voter that still has a leader refuses. */
    failover->campaign_ms = now_ms + failover->grace_ms / 2 + turn_ms * rank_of_self(failover);
}

/* A new candidate takes the place of the oldest request. */
static void note_refused(struct failover *failover, const struct raft_message *message,
                         uint64_t now_ms)
{
    struct failover_request *place = &failover->refused[0];

    for (unsigned i = 0; i < VOTERS_MAX && place->message.server_id != message->server_id; i++) {
        struct failover_request *request = &failover->refused[i];

        if (request->message.server_id == message->server_id || request->ms < place->ms) {
            place = request;
        }
    }
    *place = (struct failover_request){.message = *message, .ms = now_ms};
}

/* A request from before the leader's last message was about an earlier silence. */
static void answer_refused(struct failover *failover)
{
    for (unsigned i = 0; i < VOTERS_MAX; i++) {
        struct failover_request request = failover->refused[i];

        failover->refused[i] = (struct failover_request){0};
        if (request.message.server_id != 0 && request.ms >= failover->silence.heard_ms) {
            guard_repeat_pre_vote(failover->guard, request.message);
        }
    }
}

void failover_peer_gone(struct failover *failover, raft_id peer, uint64_t now_ms)
{
    /* A standby also forgets the leader, because a candidate may know of its promotion (R18). */
    if (guard_forget_leader(failover->guard, peer) &&
        !members_is_standby(failover->raft, failover->raft->id)) {
        plan_election(failover, peer, now_ms);
        answer_refused(failover);
    }
}

/* Positive if the log of the candidate is more up to date than that of this node, 0 if equal. */
static int compare_logs(const struct raft *raft, const struct raft_request_vote *request)
{
    raft_index index = guard_log_last(raft);
    raft_term term = guard_log_term(raft, index);

    if (request->last_log_term != term) {
        return request->last_log_term > term ? 1 : -1;
    }
    return (request->last_log_index > index) - (request->last_log_index < index);
}

/* The lost leader is no rival, because it may be unable to hear the answer. */
static void meet_rival(struct failover *failover, const struct raft_message *message,
                       uint64_t now_ms)
{
    const struct raft *raft = failover->raft;
    const struct raft_server *rival = members_find(raft, message->server_id);
    const struct raft_server *self = members_find(raft, raft->id);
    int order = compare_logs(raft, &message->request_vote);

    if (rival == NULL || self == NULL || rival->id == failover->gone ||
        message->request_vote.term <= raft->current_term) {
        return;
    }
    if (order < 0 && failover->awaits_turn) {
        failover->campaign_ms = failover->campaign_ms > now_ms + failover->space_ms
                                    ? failover->campaign_ms - failover->space_ms
                                    : now_ms;
    } else if ((order > 0 || (order == 0 && comes_before(failover, rival, self))) &&
               failover->yields < FAILOVER_YIELDS_MAX) {
        failover->yields++;
        failover->awaits_turn = false;
        failover->yield_ms = now_ms + failover->space_ms;
        if (failover->campaign_ms < failover->yield_ms) {
            failover->campaign_ms = failover->yield_ms;
        }
    }
}

static bool filter_pre_vote(void *data, const struct raft_message *message)
{
    struct failover *failover = data;
    uint64_t now_ms = failover->raft->io->time(failover->raft->io);

    if (has_leader(failover->raft) && message->type == RAFT_IO_REQUEST_VOTE) {
        note_refused(failover, message, now_ms);
    }
    if (failover->gone == 0 || has_leader(failover->raft)) {
        return true;
    }
    if (message->type == RAFT_IO_REQUEST_VOTE_RESULT) {
        return now_ms >= failover->yield_ms || !message->request_vote_result.vote_granted;
    }
    meet_rival(failover, message, now_ms);
    return true;
}

/* A vote has begun. The one before it may have failed because the measured round trip is too short,
 * so each vote gets twice the time, up to an election time-out. */
static void allow_vote(struct failover *failover)
{
    unsigned least_ms = FAILOVER_VOTE_GRACES * failover->grace_ms;
    unsigned ms = 2 * failover->vote_ms;

    measure_election(failover);
    if (least_ms < FAILOVER_VOTE_ELECTIONS * failover->space_ms) {
        least_ms = FAILOVER_VOTE_ELECTIONS * failover->space_ms;
    }
    ms = ms < failover->raft->election_timeout ? ms : failover->raft->election_timeout;
    failover->vote_ms = ms > least_ms ? ms : least_ms;
}

/* Until a leader is known, this node repeats its pre-vote, because the others may notice the loss a
 * little later. If a vote brings no leader, the nodes take turns again. */
static void follow_plan(struct failover *failover, uint64_t now_ms)
{
    const struct raft *raft = failover->raft;

    if (has_leader(raft) || now_ms >= failover->give_up_ms) {
        failover->gone = 0;
    } else if (raft->current_term != failover->term) { /* votes are being cast */
        failover->term = raft->current_term;
        failover->awaits_turn = false;
        failover->yields = 0;
        allow_vote(failover);
        failover->campaign_ms = now_ms + failover->vote_ms + failover->slow_vote_ms +
                                (uint64_t)failover->space_ms * rank_of_self(failover);
    } else if (now_ms < failover->campaign_ms) {
        return;
    } else if (now_ms < failover->hold_ms) {
        failover->campaign_ms = failover->hold_ms;
    } else if (guard_campaign(failover->guard)) {
        failover->campaigns++;
        failover->awaits_turn = false;
        failover->campaign_ms = now_ms + failover->space_ms;
    } else {
        failover->campaign_ms = now_ms + CAMPAIGN_RETRY_MS;
    }
}

static uint64_t silence_floor(const struct failover *failover, unsigned round_trip_ms)
{
    if (failover->near_election_ms == 0) {
        return (uint64_t)FAILOVER_SILENT_HEARTBEATS * failover->raft->heartbeat_timeout;
    }
    return distance_limit_ms(members_is_standby(failover->raft, failover->raft->id)
                                 ? patient_silence_ms(failover)
                                 : failover->near_silence_ms,
                             0, round_trip_ms);
}

/* libraft gives up a leader after twice the election time-out at the latest. */
static uint64_t silence_ceiling(const struct failover *failover)
{
    return 2ull * failover->raft->election_timeout;
}

static uint64_t unacked_since_ms(const struct failover *failover, raft_id server)
{
    const struct failover_ops *ops = &failover->ops;

    return server != 0 && server != failover->raft->id && ops->unacked_since_ms != NULL
               ? ops->unacked_since_ms(ops->data, server)
               : 0;
}

/* A leader that receives nothing still sends until its TCP window is full. That time counts as a
 * part of its silence. Load cannot cause this, so earlier silences do not lengthen the limit. */
static uint64_t silence_ends(const struct failover *failover)
{
    const struct failure_detector *silence = &failover->silence;
    uint64_t floor_ms = silence_floor(failover, failover->leader_round_trip_ms);
    uint64_t due_ms = failure_detector_due(silence, floor_ms, silence_ceiling(failover));
    uint64_t least_ms =
        number_max((uint64_t)FAILOVER_DEAF_HEARTBEATS * failover->raft->heartbeat_timeout,
                   floor_ms / FAILOVER_DEAF_SHARE);
    uint64_t deaf_ms = unacked_since_ms(failover, silence->peer);

    if (deaf_ms == 0 || members_is_standby(failover->raft, failover->raft->id)) {
        return due_ms;
    }
    return number_min(
        due_ms, number_max(deaf_ms + floor_ms, failure_detector_due(silence, least_ms, least_ms)));
}

static void listen_to_leader(struct failover *failover, uint64_t now_ms)
{
    const struct raft *raft = failover->raft;
    raft_id leader = raft->state == RAFT_FOLLOWER ? raft->follower_state.current_leader.id : 0;
    uint64_t heard_ms = 0;

    if (failover->ops.heard_ms == NULL) {
        return;
    }
    if (failover->silence.peer != 0 && raft->state == RAFT_CANDIDATE &&
        raft->candidate_state.in_pre_vote) { /* libraft's time-out came first */
        plan_election(failover, failover->silence.peer, now_ms);
        answer_refused(failover);
    }
    if (leader != 0) {
        heard_ms = failover->ops.heard_ms(failover->ops.data, leader);
        failover->leader_round_trip_ms = measure_round_trip_ms(failover, leader);
    }
    failure_detector_look(&failover->silence, leader, heard_ms, now_ms);
    if (leader == 0 || now_ms < silence_ends(failover)) {
        return;
    }
    failover_peer_gone(failover, leader, now_ms);
    failure_detector_start(&failover->silence, leader, now_ms); /* in case the guard keeps it */
    failover->suspicions += failover->gone == leader;
}

void failover_peer_back(struct failover *failover)
{
    if (failover->led_term != 0 && failover->led_term == failover->raft->current_term &&
        !has_leader(failover->raft) && !self_must_not_lead(failover) &&
        failover->ticked_ms >= failover->hold_ms && guard_campaign(failover->guard)) {
        failover->campaigns++;
    }
}

static void transfer_done(struct raft_transfer *req)
{
    struct failover *failover = req->data;

    failover->transferring = false;
}

raft_id failover_heir(const struct failover *failover, members_filter must_not_lead, void *data)
{
    bool asked = failover->heir_term == failover->raft->current_term;

    return members_heir(failover->raft, must_not_lead, data,
                        asked ? failover->heir : failover->lost);
}

bool failover_hand_over(struct failover *failover, raft_id heir)
{
    if (failover->transferring || failover->raft->state != RAFT_LEADER) {
        return false;
    }
    memset(&failover->transfer, 0, sizeof failover->transfer);
    failover->transfer.data = failover;
    failover->transferring = true;
    if (raft_transfer(failover->raft, &failover->transfer, heir, transfer_done) != 0) {
        failover->transferring = false;
        return false;
    }
    failover->heir = heir;
    failover->heir_term = failover->raft->current_term;
    return true;
}

/* The lost leader may have resigned. The others therefore get the time to catch up, and if no
 * majority does, this node is behind the same bad path. */
static bool may_return_to_lost(const struct failover *failover)
{
    const struct raft *raft = failover->raft;

    return failover->ticked_ms >= failover->elected_ms + raft->election_timeout &&
           members_majority_has(raft, raft->last_stored);
}

/* A witness leads only until a data node can. The same applies to a locked node: without the key it
 * can append no entry, so it is never ready. */
static void tick_unfit(struct failover *failover)
{
    raft_id heir;

    if ((!guard_leader_ready(failover->guard) && guard_may_append(failover->guard)) ||
        !self_must_not_lead(failover)) {
        return;
    }
    heir = failover_heir(failover, failover->ops.must_not_lead, failover->ops.data);
    if (heir == failover->lost && !may_return_to_lost(failover)) {
        return;
    }
    if (heir != 0 && failover_hand_over(failover, heir)) {
        failover->handovers++;
    }
}

/* A voter writes its term and vote before it answers, so with a slow disk no election would ever
 * finish in the usual time. A new candidate has just stood still for the same writes. If only the
 * voter's disk is slow, that shows in votes that fail although their pre-votes have succeeded. */
static void wait_for_slow_voters(struct failover *failover, uint64_t still_ms)
{
    const struct raft *raft = failover->raft;
    bool voting = raft->state == RAFT_CANDIDATE && !raft->candidate_state.in_pre_vote;

    if (voting && raft->current_term != failover->ticked_term) {
        uint64_t own_ms = still_ms > 2ull * FAILURE_DETECTOR_LOOK_MS ? 2 * still_ms : 0;

        failover->slow_vote_ms = (unsigned)number_min(number_max(own_ms, failover->next_vote_ms),
                                                      FAILOVER_SLOW_VOTE_MS_MAX);
        failover->next_vote_ms =
            2 * (unsigned)number_max(failover->slow_vote_ms, raft->election_timeout);
        measure_election(failover);
    } else if (!voting && failover->slow_vote_ms != 0) {
        failover->slow_vote_ms = 0;
        measure_election(failover);
    }
    if (has_leader(raft)) {
        failover->next_vote_ms = 0;
    }
    failover->ticked_term = raft->current_term;
}

/* Check whether this process stood still for longer than all others wait for their leader. */
static void watch_itself(struct failover *failover, uint64_t now_ms)
{
    uint64_t still_ms = failover->ticked_ms != 0 ? now_ms - failover->ticked_ms : 0;
    uint64_t floor_ms =
        number_max(silence_floor(failover, failover->round_trip_ms), patient_silence_ms(failover));

    failover->ticked_ms = now_ms;
    wait_for_slow_voters(failover, still_ms);
    if (failover->raft->state == RAFT_LEADER &&
        still_ms >= failure_detector_record_limit(&failover->standstill, floor_ms,
                                                  silence_ceiling(failover))) {
        failover->paused_term = failover->raft->current_term;
    }
    failure_detector_record_note(&failover->standstill, still_ms, now_ms);
}

/* Hand over after a standstill, because its cause may return. */
static void tick_paused(struct failover *failover)
{
    raft_id heir;

    if (failover->paused_term != failover->raft->current_term ||
        !guard_leader_ready(failover->guard)) {
        return;
    }
    heir = failover_heir(failover, failover->ops.must_not_lead, failover->ops.data);
    if (heir != 0 && failover_hand_over(failover, heir)) {
        failover->paused_term = 0;
        failover->handovers++;
    }
}

/* The last time at which this node had heard a majority, including itself. */
static uint64_t majority_heard_ms(const struct failover *failover, uint64_t now_ms)
{
    const struct raft_configuration *configuration = &failover->raft->configuration;
    uint64_t heard_ms[NODES_MAX]; /* the latest first */
    unsigned count = 0;

    for (unsigned i = 0; i < configuration->n && count < NODES_MAX; i++) {
        raft_id id = configuration->servers[i].id;
        unsigned place = count;
        uint64_t ms;

        if (configuration->servers[i].role != RAFT_VOTER) {
            continue;
        }
        ms = id == failover->raft->id ? now_ms : failover->ops.heard_ms(failover->ops.data, id);
        for (count++; place > 0 && heard_ms[place - 1] < ms; place--) {
            heard_ms[place] = heard_ms[place - 1];
        }
        heard_ms[place] = ms;
    }
    return count > 0 ? heard_ms[count / 2] : now_ms;
}

/* Returns 0 if no other voter may lead. */
static raft_id first_candidate(const struct failover *failover)
{
    const struct raft_configuration *configuration = &failover->raft->configuration;

    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->role == RAFT_VOTER && server->id != failover->raft->id &&
            !failover->ops.must_not_lead(failover->ops.data, server)) {
            return server->id;
        }
    }
    return 0;
}

/* Each standstill needs a new barrier. A leader that never runs for a round trip therefore takes no
 * changes, although its followers hear it. */
static void tick_starved(struct failover *failover)
{
    struct guard *guard = failover->guard;

    if (failover->raft->state != RAFT_LEADER || guard_leader_ready(guard) ||
        !guard_may_append(guard)) {
        failover->ready_standstills = guard->counters.standstills;
    } else if (guard->counters.standstills >=
                   failover->ready_standstills + FAILOVER_STANDSTILLS_MAX &&
               first_candidate(failover) != 0) {
        guard_step_down(guard, first_candidate(failover));
    }
}

/* Returns true if a majority has been silent for as long as a leader may be, and acknowledges no
 * packets. The kernel sends acknowledgements, so a busy peer or a slow disk cannot cause this. */
static bool is_deaf(const struct failover *failover, uint64_t now_ms)
{
    const struct raft_configuration *configuration = &failover->raft->configuration;
    unsigned voter_count = 0, lost_count = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        raft_id id = configuration->servers[i].id;

        if (configuration->servers[i].role == RAFT_VOTER) {
            voter_count++;
            lost_count +=
                unacked_since_ms(failover, id) != 0 &&
                now_ms >= failover->ops.heard_ms(failover->ops.data, id) +
                              silence_floor(failover, measure_round_trip_ms(failover, id));
        }
    }
    return lost_count > voter_count / 2;
}

/* libraft needs up to two election time-outs to notice the loss of the majority, and the followers
 * would then still have to wait for the silence. One time-out is enough if it has grown with the
 * distance. Near nodes keep both, which a busy machine may need. */
static void listen_to_majority(struct failover *failover, uint64_t now_ms)
{
    const struct raft *raft = failover->raft;
    uint64_t limit_ms = 2ull * failover->near_election_ms;

    if (raft->state != RAFT_LEADER || failover->ops.heard_ms == NULL || limit_ms == 0) {
        return;
    }
    limit_ms = raft->election_timeout > limit_ms ? raft->election_timeout : limit_ms;
    failure_detector_look(&failover->contact, raft->current_term,
                          majority_heard_ms(failover, now_ms), now_ms);
    if (now_ms >= failure_detector_due(&failover->contact, limit_ms, limit_ms) ||
        is_deaf(failover, now_ms)) {
        guard_step_down(failover->guard, first_candidate(failover));
    }
}

/* A server that allows a longer silence needs fewer heartbeats. A queue lengthens the round trip,
 * so this also relieves a full line. Standbys may be many, and are not measured. */
static void pace_heartbeats(struct failover *failover)
{
    const struct raft *raft = failover->raft;

    for (unsigned i = 0; i < raft->configuration.n && failover->near_election_ms != 0; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        uint64_t interval_ms =
            server->role == RAFT_STANDBY
                ? patient_silence_ms(failover) / FAILOVER_STANDBY_HEARTBEATS
                : silence_floor(failover, measure_round_trip_ms(failover, server->id)) /
                      FAILOVER_VOTER_HEARTBEATS;

        guard_pace_heartbeats(failover->guard, server->id,
                              (unsigned)number_min(interval_ms / raft->heartbeat_timeout,
                                                   FAILOVER_HEARTBEAT_TICKS_MAX));
    }
}

void failover_tick(struct failover *failover, uint64_t now_ms)
{
    follow_distance(failover);
    watch_itself(failover, now_ms);
    listen_to_leader(failover, now_ms);
    listen_to_majority(failover, now_ms);
    tick_starved(failover);
    if (now_ms < failover->hold_ms && !has_leader(failover->raft)) {
        failover->raft->election_timer_start = now_ms; /* libraft's own time-out also waits */
    }
    if (failover->gone != 0) {
        follow_plan(failover, now_ms);
    }
    if (failover->raft->state == RAFT_LEADER) {
        if (failover->led_term != failover->raft->current_term) {
            failover->led_term = failover->raft->current_term;
            failover->elected_ms = now_ms;
        }
        pace_heartbeats(failover);
        tick_unfit(failover);
        tick_paused(failover);
    }
}

uint64_t failover_due(const struct failover *failover)
{
    return failover->gone != 0 ? failover->campaign_ms : silence_ends(failover);
}
