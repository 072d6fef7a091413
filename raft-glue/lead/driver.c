/* Connects lead_decide() with libraft and the guard. */
#include "raft-glue/lead/driver.h"

#include <string.h>

#include "base/distance.h"
#include "base/number.h"
#include "raft-glue/guard/members.h"

static raft_id leader_of(const struct raft *raft)
{
    if (raft->state == RAFT_FOLLOWER) {
        return raft->follower_state.current_leader.id;
    }
    return raft->state == RAFT_LEADER ? raft->id : 0;
}

/* ---- the view ---- */

static enum lead_role role_of(const struct raft *raft)
{
    if (raft->state == RAFT_CANDIDATE) {
        return raft->candidate_state.in_pre_vote ? LEAD_PRE_CANDIDATE : LEAD_CANDIDATE;
    }
    return raft->state == RAFT_LEADER ? LEAD_LEADER : LEAD_FOLLOWER;
}

/* A voter confirms nothing while it installs a snapshot, and the next leader would begin again. */
static bool is_overdue(const struct lead_driver *driver, raft_id id)
{
    const struct raft *raft = driver->guard->raft;
    const struct progress *progress = driver->roster.progress;
    uint64_t waited_ms = progress_waited_ms(progress, id);

    return waited_ms >= progress->limit_ms &&
           (!members_gets_snapshot(raft, id) || waited_ms >= raft->install_snapshot_timeout);
}

static struct lead_voter view_voter(const struct lead_driver *driver, raft_id id)
{
    const struct raft *raft = driver->guard->raft;
    struct lead_voter voter = {.member = lead_roster_member(&driver->roster, id)};
    raft_index match;

    if (id != raft->id) {
        voter.link = driver->ops.link(driver->ops.data, id);
    }
    if (members_match_index(raft, id, &match)) {
        voter.match_index = match;
        voter.all_sent = members_was_sent_all(raft, id);
        voter.overdue = is_overdue(driver, id);
    }
    return voter;
}

/* Standbys do not count for the distance, because no election and no commit waits for them. The
 * membership of a node that catches up may lack its leader. */
static void view_voters(struct lead_driver *driver)
{
    const struct raft_configuration *configuration = &driver->guard->raft->configuration;
    struct lead_view *view = &driver->view;
    const struct lead_voter *leader;
    uint64_t far_ms = 0;

    view->voter_count = 0;
    for (unsigned i = 0; i < configuration->n && i < NODES_MAX; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            struct lead_voter *voter = &view->voters[view->voter_count++];

            *voter = view_voter(driver, configuration->servers[i].id);
            far_ms = number_max(far_ms, voter->link.round_trip_ms);
        }
    }
    leader = lead_find(view, view->leader);
    view->leader_link = leader != NULL ? leader->link : (struct lead_link){0};
    if (leader == NULL && view->leader != 0 && view->leader != view->id) {
        view->leader_link = driver->ops.link(driver->ops.data, view->leader);
    }
    view->round_trip_ms =
        (unsigned)number_min(number_max(far_ms, view->leader_link.round_trip_ms), DISTANCE_MAX_MS);
}

static void fill_view(struct lead_driver *driver, uint64_t now_ms)
{
    const struct guard *guard = driver->guard;
    const struct raft *raft = guard->raft;
    const struct disk_watch *watch = driver->disk_watch;
    struct lead_view *view = &driver->view;

    view->id = raft->id;
    view->role = role_of(raft);
    view->term = raft->current_term;
    view->leader = leader_of(raft);
    view->standby = members_is_standby(raft, raft->id);
    view->stopping = driver->roster.stopping;
    view->write_ms = guard_write_ms(guard);
    view->disk = (struct lead_disk){.stalled = watch->stall_ms != 0,
                                    .unwritable = watch->failed,
                                    .worse = disk_watch_is_worse(watch),
                                    .withdrawn = guard->withdrawn,
                                    .leaderless_ms = watch->leaderless_ms};
    view->leader_closed = driver->closed != 0 && driver->closed == view->leader;
    view->peer_back = driver->peer_back;
    view->may_campaign = guard_may_campaign(guard);
    view->ready = guard_leader_ready(guard);
    view->may_append = guard_may_append(guard);
    view->handing_over = raft->transfer != NULL;
    view->changing = members_are_changing(raft);
    view->backlog = progress_has_backlog(driver->roster.progress);
    view->late_ms = driver->roster.progress->limit_ms;
    view->last_index = guard_log_last(raft);
    view->standstills = guard->counters.standstills;
    view_voters(driver);
    if (view->role != LEAD_LEADER || now_ms >= driver->wish_end_ms) {
        driver->wish = 0;
    }
    view->wish = driver->wish;
    driver->closed = 0;
    driver->peer_back = false;
}

/* ---- pre-votes ---- */

/* A far node gives its leader up later than a near one, and then answers again the requests that it
 * has refused meanwhile. A new candidate takes the place of the oldest request. */
static void note_refused(struct lead_driver *driver, const struct raft_message *message,
                         uint64_t now_ms)
{
    struct lead_request *place = &driver->refused[0];

    for (unsigned i = 0; i < VOTERS_MAX && place->message.server_id != message->server_id; i++) {
        struct lead_request *request = &driver->refused[i];

        if (request->message.server_id == message->server_id || request->ms < place->ms) {
            place = request;
        }
    }
    *place = (struct lead_request){.message = *message, .ms = now_ms};
}

/* A request from before the leader's last message was about an earlier silence. */
static void answer_refused(struct lead_driver *driver)
{
    for (unsigned i = 0; i < VOTERS_MAX; i++) {
        struct lead_request request = driver->refused[i];

        driver->refused[i] = (struct lead_request){0};
        if (request.message.server_id != 0 && request.ms >= driver->memory.election.heard_ms) {
            guard_repeat_pre_vote(driver->guard, request.message);
        }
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

static bool filter_pre_vote(void *data, const struct raft_message *message)
{
    struct lead_driver *driver = data;
    const struct raft *raft = driver->guard->raft;
    uint64_t now_ms = raft->io->time(raft->io);

    if (message->type == RAFT_IO_REQUEST_VOTE_RESULT) {
        return !message->request_vote_result.vote_granted ||
               !lead_decide_yields(&driver->memory, now_ms);
    }
    if (leader_of(raft) != 0) {
        note_refused(driver, message, now_ms);
    } else if (message->request_vote.term > raft->current_term) {
        driver->due_ms = lead_decide_pre_vote(&driver->view, &driver->memory, message->server_id,
                                              compare_logs(raft, &message->request_vote), now_ms);
    }
    return true;
}

/* ---- the time limits ---- */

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

/* Standbys may be many, and are not measured. */
static void pace_heartbeats(struct lead_driver *driver)
{
    const struct raft_configuration *configuration = &driver->guard->raft->configuration;

    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        const struct lead_voter *voter = lead_find(&driver->view, server->id);
        struct lead_limits limits =
            lead_limits(&driver->view.timing, voter != NULL ? voter->link.round_trip_ms : 0, 0);

        guard_pace_heartbeats(driver->guard, server->id,
                              server->role == RAFT_STANDBY ? limits.standby_heartbeat_ticks
                                                           : limits.heartbeat_ticks);
    }
}

/* libraft ends a transfer after an election time-out, however far the heir has got. On a full line
 * the next attempt would then wait behind new entries. */
static void wait_for_heir(struct lead_driver *driver)
{
    struct raft_transfer *transfer = &driver->transfer;

    if (driver->guard->raft->transfer == transfer) {
        transfer->start =
            number_max(transfer->start, number_min(guard_moved_ms(driver->guard, transfer->id),
                                                   driver->hand_over_ms + LEAD_HAND_OVER_MS_MAX));
    }
}

static void set_limits(struct lead_driver *driver, const struct lead_action *action,
                       uint64_t now_ms)
{
    const struct lead_view *view = &driver->view;
    struct raft *raft = driver->guard->raft;
    unsigned election_ms = lead_limits(&view->timing, view->round_trip_ms, 0).election_ms;

    if (election_ms != raft->election_timeout) {
        set_election_timeout(raft, election_ms);
    }
    guard_set_patience(driver->guard, action->patience_ms);
    if (action->hold_timer) {
        raft->election_timer_start = now_ms;
    }
    if (raft->state == RAFT_LEADER) {
        pace_heartbeats(driver);
        wait_for_heir(driver);
    }
}

/* ---- the action ---- */

/* lead_decide() sees a refusal at its next call, like a transfer that has ended. */
static bool hand_over(struct lead_driver *driver, struct lead_action *action, uint64_t now_ms)
{
    struct raft *raft = driver->guard->raft;
    bool repeated = driver->hand_over_term == raft->current_term &&
                    driver->hand_over.node == action->node &&
                    driver->hand_over.reason == action->reason;

    memset(&driver->transfer, 0, sizeof driver->transfer);
    if (raft_transfer(raft, &driver->transfer, action->node, NULL) != 0) {
        return false;
    }
    driver->hand_over = *action;
    driver->hand_over_term = raft->current_term;
    driver->hand_over_ms = now_ms;
    if (repeated) {
        action->reason = LEAD_REASON_NONE;
    }
    return true;
}

/* Returns false if the action has not happened. lead_decide() then asks for it again. */
static bool carry_out(struct lead_driver *driver, struct lead_action *action, uint64_t now_ms)
{
    struct guard *guard = driver->guard;

    switch (action->verb) {
    case LEAD_FORGET:
        (void)guard_forget_leader(guard, action->node);
        if (leader_of(guard->raft) != 0) {
            return false;
        }
        answer_refused(driver);
        return true;
    case LEAD_CAMPAIGN:
        return guard_campaign(guard);
    case LEAD_HAND_OVER:
        return hand_over(driver, action, now_ms);
    case LEAD_STEP_DOWN:
        guard_step_down(guard, action->node);
        return guard->raft->state != RAFT_LEADER;
    case LEAD_WITHDRAW:
        return guard_withdraw(guard, action->node);
    case LEAD_RETURN:
        guard_return(guard);
        return true;
    case LEAD_WAIT:
        break;
    }
    return action->reason != LEAD_REASON_NONE;
}

void lead_driver_step(struct lead_driver *driver, uint64_t now_ms)
{
    struct lead_action action;

    fill_view(driver, now_ms);
    action = lead_decide(&driver->view, &driver->memory, now_ms);
    driver->due_ms = action.due_ms;
    set_limits(driver, &action, now_ms);
    if (!carry_out(driver, &action, now_ms)) {
        return;
    }
    if (action.reason != LEAD_REASON_NONE) {
        driver->moves[action.reason]++;
    }
    driver->ops.acted(driver->ops.data, &action);
}

/* ---- events ---- */

/* libraft keeps the old leader while a follower votes for an heir. That leader may well stop now,
 * and an election would only disturb the heir. */
void lead_driver_peer_gone(struct lead_driver *driver, raft_id peer, uint64_t now_ms)
{
    const struct guard *guard = driver->guard;

    if (peer == leader_of(guard->raft) && guard->leader_term >= guard->raft->current_term) {
        driver->closed = peer;
        driver->due_ms = now_ms;
    }
}

void lead_driver_peer_back(struct lead_driver *driver, uint64_t now_ms)
{
    driver->peer_back = true;
    driver->due_ms = now_ms;
}

void lead_driver_wish(struct lead_driver *driver, raft_id heir, uint64_t now_ms)
{
    driver->wish = heir;
    driver->wish_end_ms =
        now_ms + (uint64_t)LEAD_WISH_TIMEOUTS * driver->guard->raft->election_timeout;
    driver->due_ms = now_ms;
}

bool lead_driver_is_held_back(const struct lead_driver *driver, uint64_t now_ms)
{
    return now_ms < driver->memory.held_back_ms;
}

void lead_driver_init(struct lead_driver *driver, struct guard *guard,
                      const struct lead_timing *timing, const struct progress *progress,
                      const struct disk_watch *disk_watch, struct lead_driver_ops ops)
{
    memset(driver, 0, sizeof *driver);
    driver->guard = guard;
    driver->disk_watch = disk_watch;
    driver->ops = ops;
    driver->roster.guard = guard;
    driver->roster.progress = progress;
    driver->roster.data = ops.data;
    driver->roster.peer = ops.peer;
    driver->view.timing = *timing;
    guard_notice_standstills(guard);
    guard_allow_standstills(guard, timing->silence_ms - timing->heartbeat_ms);
    guard_filter_pre_votes(guard, filter_pre_vote, driver);
}
