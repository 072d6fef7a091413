/* Moves a call through its states and rounds. failover.h has the drawing. */
#include "client/policy/failover.h"

#include "base/assert.h"
#include "base/number.h"
#include "client/policy/failover_private.h"

#define BACKOFF_FIRST_MS 20u /* between rounds; doubled each time */
#define BACKOFF_MAX_MS 500u
#define BACKOFF_OPEN_MS 250u /* the same while overdue attempts are open */
#define REPORT_MS (FAILOVER_FALLBACK_MS / 2u)

#define BIT(state) (1u << (state))

static void move(struct failover *call, enum failover_state state)
{
    static const unsigned allowed[] = {
        [FAILOVER_NEW] = BIT(FAILOVER_ACTIVE) | BIT(FAILOVER_CLOSING),
        [FAILOVER_ACTIVE] = BIT(FAILOVER_BACKOFF) | BIT(FAILOVER_CLOSING),
        [FAILOVER_BACKOFF] = BIT(FAILOVER_ACTIVE) | BIT(FAILOVER_CLOSING),
        [FAILOVER_CLOSING] = BIT(FAILOVER_DONE),
        [FAILOVER_DONE] = 0,
    };

    QH_ASSERT((allowed[call->state] & BIT(state)) != 0);
    call->state = state;
}

void failover_begin(struct failover *call, struct balancer *balancer,
                    const Quadhsm__Request *request, const struct failover_options *options,
                    uint64_t now_ms)
{
    *call = (struct failover){
        .request = request,
        .options = *options,
        .terms = {.balancer = balancer, .traits = kind_traits(request)},
        .fallback_ms = ATTEMPT_NEVER,
    };
    if (options->strikes != NULL) {
        call->strikes = *options->strikes;
        call->strikes.split = false;
    }
    failover_time_begin(call, now_ms);
    balancer_count(balancer, QUADHSM_COUNT_CALLS);
}

void failover_cancel(struct failover *call, enum qh_err result)
{
    if (call->state < FAILOVER_CLOSING) {
        move(call, FAILOVER_CLOSING);
        call->result = result;
    }
}

bool failover_has(const struct failover *call, enum attempt_state state)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && call->attempts[i].state == state) {
            return true;
        }
    }
    return false;
}

bool failover_finds_no_node(const struct failover *call)
{
    const enum qh_err worst = call->report.worst;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && call->attempts[i].state != ATTEMPT_SILENT) {
            return false;
        }
    }
    return call->state == FAILOVER_BACKOFF &&
           (worst == QH_OK || worst == QH_ECONN || worst == QH_ETIMEOUT || worst == QH_ECANCELED);
}

/* ---- attempts ---- */

static struct failover_action open_attempt(struct failover *call, const struct failover_next *next)
{
    static const enum quadhsm_counter counters[] = {
        [ATTEMPT_FAILOVER] = QUADHSM_COUNT_FAILOVERS,
        [ATTEMPT_HEDGE] = QUADHSM_COUNT_HEDGES,
        [ATTEMPT_RETRY] = QUADHSM_COUNT_RETRIES,
        [ATTEMPT_FALLBACK] = QUADHSM_COUNT_FAILOVERS,
    };
    bool sized = call->terms.has_deadline || call->terms.traits.bulky || next->has_fallback;
    size_t slot = 0;

    QH_ASSERT(call->open < FAILOVER_ATTEMPTS_MAX);
    while (call->attempts[slot].node != NULL) {
        slot++;
    }
    call->attempts[slot] = (struct attempt){
        .node = next->node,
        .cause = next->cause,
        .concurrent = call->open > 0,
        .report_ms = next->has_fallback ? REPORT_MS : 0,
        .size = sized && !next->check ? quadhsm__request__get_packed_size(call->request) : 0,
        .check = next->check,
        .verdict = next->verdict,
        .repeated = next->repeated,
        .unchecked = next->unchecked,
        .start =
            next->repeated && call->checked_start != 0 ? call->checked_start : next->node->start,
    };
    call->open++;
    call->checked_start = 0;
    next->node->in_flight++;
    next->node->suspected += next->repeated;
    if (!next->check && next->cause != ATTEMPT_FIRST && next->cause != ATTEMPT_REDIAL) {
        balancer_count(call->terms.balancer, counters[next->cause]);
    }
    return (struct failover_action){.verb = FAILOVER_SEND, .slot = slot};
}

struct attempt failover_close_attempt(struct failover *call, size_t slot, uint64_t now_ms)
{
    struct attempt attempt;

    failover_time_enter(call, now_ms);
    attempt = call->attempts[slot];
    attempt.node->in_flight--;
    attempt.node->suspected -= attempt.repeated;
    call->attempts[slot].node = NULL;
    call->open--;
    if (call->state == FAILOVER_BACKOFF) {
        move(call, FAILOVER_ACTIVE); /* the round ends anew, with this outcome */
    }
    return attempt;
}

void failover_prepare(struct failover *call, size_t slot, enum attempt_connection connection,
                      Quadhsm__Request *request, uint64_t now_ms)
{
    struct attempt *attempt = &call->attempts[slot];

    failover_time_enter(call, now_ms);
    attempt->connection = connection;
    attempt_start(attempt, &call->terms, now_ms);
    failover_time_extend(call, attempt, now_ms);
    failover_next_plan(call, attempt);
    request->waits_in_queue = true;
    request->work_ms = call->terms.traits.work_ms + call->terms.login_queue_ms;
    request->timeout_ms = failover_time_for_node_ms(call, now_ms);
    request->confirm_ms = failover_time_confirm_ms(call, attempt);
    failover_freshness_demand(call, attempt, request, now_ms);
}

void failover_observe(struct failover *call, size_t slot, const struct attempt_signs *signs,
                      uint64_t now_ms)
{
    struct attempt *attempt = &call->attempts[slot];

    failover_time_enter(call, now_ms);
    attempt_check(attempt, &call->terms, signs, now_ms);
    failover_time_extend(call, attempt, now_ms);
    failover_next_plan(call, attempt);
}

/* If all slots are in use, the oldest silent attempt goes. The others stay, because a request that
 * takes long at every node would otherwise never get its answer. */
static void make_room(struct failover *call)
{
    struct attempt *oldest = NULL;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX && call->open == FAILOVER_ATTEMPTS_MAX; i++) {
        struct attempt *attempt = &call->attempts[i];

        if (attempt->state == ATTEMPT_SILENT &&
            (oldest == NULL || attempt->begun_ms < oldest->begun_ms)) {
            oldest = attempt;
        }
    }
    if (oldest != NULL) {
        oldest->need = ATTEMPT_NEEDS_END;
    }
}

/* Returns the slot of an open attempt with @need, or FAILOVER_ATTEMPTS_MAX. */
static size_t take_need(struct failover *call, enum attempt_need need)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && call->attempts[i].need == need) {
            call->attempts[i].need = ATTEMPT_NEEDS_NOTHING;
            return i;
        }
    }
    return FAILOVER_ATTEMPTS_MAX;
}

/* Returns false if no attempt needs anything. */
static bool serve_attempts(struct failover *call, struct failover_action *ret_action)
{
    size_t slot;

    make_room(call);
    if ((slot = take_need(call, ATTEMPT_NEEDS_END)) < FAILOVER_ATTEMPTS_MAX) {
        *ret_action = (struct failover_action){.verb = FAILOVER_ABANDON, .slot = slot};
    } else if ((slot = take_need(call, ATTEMPT_NEEDS_PING)) < FAILOVER_ATTEMPTS_MAX) {
        *ret_action = (struct failover_action){.verb = FAILOVER_PING, .slot = slot};
    } else if (call->open < FAILOVER_ATTEMPTS_MAX &&
               (slot = take_need(call, ATTEMPT_NEEDS_REDIAL)) < FAILOVER_ATTEMPTS_MAX) {
        *ret_action =
            open_attempt(call, &(struct failover_next){.node = call->attempts[slot].node,
                                                       .cause = ATTEMPT_REDIAL,
                                                       .check = call->attempts[slot].check});
    }
    return slot < FAILOVER_ATTEMPTS_MAX;
}

/* ---- rounds ---- */

/* Returns true if the call has no time to wait for the queues that the nodes have named, and then
 * for queues that are as long again. */
static bool are_queues_too_long(const struct failover *call, uint64_t now_ms)
{
    return call->open == 0 && call->round.retry_after_ms > failover_time_left_ms(call, now_ms) / 2u;
}

/* At a fixed interval, each round could meet the same phase of a line that flaps. */
static uint64_t outage_backoff_ms(const struct failover *call)
{
    uint64_t doubled_ms = BACKOFF_FIRST_MS << number_min(call->report.round, 8);
    uint32_t random = call->options.random;

    for (unsigned i = 0; i < call->report.round % 64u; i++) {
        random *= 69069u; /* Marsaglia's multiplier gives each round a number of its own. */
    }
    return doubled_ms < BACKOFF_MAX_MS ? doubled_ms
                                       : BACKOFF_MAX_MS - (random >> 16) % (BACKOFF_MAX_MS / 2u);
}

static uint64_t backoff_ms(const struct failover *call, uint64_t now_ms)
{
    unsigned half_ms = call->round.retry_after_ms / 2u;

    if (are_queues_too_long(call, now_ms)) {
        return number_min(FAILOVER_OVERLOAD_MS, failover_time_left_ms(call, now_ms) / 4u);
    }
    /* Calls return before the node's queue is empty, and not all at once. */
    if (call->round.retry_after_ms != 0) {
        return BACKOFF_FIRST_MS + half_ms + call->options.random % (half_ms + 1u);
    }
    if (call->open > 0) {
        return number_min(BACKOFF_OPEN_MS, call->terms.limit_ms / 4u);
    }
    if (call->round.restarted && call->report.round == 0) {
        return 0; /* the node may answer on a new connection */
    }
    return outage_backoff_ms(call);
}

static void end_round(struct failover *call, uint64_t now_ms)
{
    enum qh_err err = call->open == 0 ? failover_give_up_at_round(call, now_ms) : QH_OK;

    move(call, FAILOVER_BACKOFF);
    call->retry_ms = now_ms + backoff_ms(call, now_ms);
    if (err != QH_OK) {
        failover_cancel(call, err);
    } else if (call->open > 0) {
        return;
    } else if (are_queues_too_long(call, now_ms) &&
               (call->report.round > 0 || call->options.shares_threads)) {
        failover_cancel(call, QH_EBUSY);
    } else if (call->terms.traits.deduplicated && !call->maybe_done &&
               call->retry_ms + call->time.margin_ms > call->terms.expiry_ms) {
        /* The change was certainly not made. To send it again without time for the answer would
         * make its outcome unknown. */
        failover_cancel(call, call->report.worst);
    }
}

static void begin_round(struct failover *call, uint64_t now_ms)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && attempt_is_lost(&call->attempts[i], now_ms)) {
            call->attempts[i].need = ATTEMPT_NEEDS_END;
        }
    }
    if (call->open == 0) {
        call->fallback_ms = ATTEMPT_NEVER;
    }
    /* No node is asked twice whether a login has ended. */
    if (!refusal_pending(&call->refusal)) {
        report_begin_round(&call->report);
        call->round = (struct failover_round){0};
    }
    if (call->state == FAILOVER_BACKOFF) {
        move(call, FAILOVER_ACTIVE);
    }
}

/* Make the transitions that only depend on the time. */
static void tick(struct failover *call, uint64_t now_ms)
{
    enum qh_err err = failover_give_up_waiting(call, now_ms);

    if (err != QH_OK) {
        failover_cancel(call, err);
    } else if (now_ms >= failover_time_end_ms(call, now_ms)) {
        failover_strike_expire(call, now_ms);
        failover_cancel(call, QH_ETIMEOUT);
    } else if (now_ms >= call->freshness.check_ms && failover_freshness_relax(call, now_ms)) {
        begin_round(call, now_ms); /* the nodes that were too far behind can answer now */
    } else if (call->state == FAILOVER_BACKOFF && now_ms >= call->retry_ms) {
        if (call->round.retry_after_ms == 0 || failover_next_pay(call, now_ms)) {
            begin_round(call, now_ms);
        } else if (are_queues_too_long(call, now_ms)) {
            failover_cancel(call, QH_EBUSY);
        } else {
            call->retry_ms = now_ms + number_max(backoff_ms(call, now_ms), BUDGET_MS_PER_TOKEN);
        }
    }
}

/* ---- steps ---- */

static struct failover_action close_next(struct failover *call)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL) {
            return (struct failover_action){.verb = FAILOVER_ABANDON, .slot = i};
        }
    }
    if (call->state == FAILOVER_CLOSING) {
        move(call, FAILOVER_DONE);
        call->result = call->answered ? call->result : failover_give_up_result(call, call->result);
    }
    return (struct failover_action){.verb = FAILOVER_RETURN};
}

static struct failover_action plan_wait(struct failover *call, uint64_t until_ms, uint64_t now_ms)
{
    until_ms = number_min(until_ms, failover_time_end_ms(call, now_ms));
    until_ms = number_min(until_ms, call->freshness.check_ms);
    if (call->state == FAILOVER_BACKOFF) {
        until_ms = number_min(until_ms, call->retry_ms);
    }
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL) {
            until_ms = number_min(until_ms, call->attempts[i].check_ms);
        }
    }
    call->time.wake_ms = number_max(until_ms, now_ms);
    return (struct failover_action){.verb = FAILOVER_WAIT, .until_ms = call->time.wake_ms};
}

struct failover_action failover_step(struct failover *call, uint64_t now_ms)
{
    struct failover_action action;
    struct failover_next next;

    failover_time_enter(call, now_ms);
    if (call->state == FAILOVER_NEW) {
        /* One node is asked even if the first measurements have taken all of the time. */
        failover_freshness_begin(call);
        move(call, FAILOVER_ACTIVE);
    } else if (call->state < FAILOVER_CLOSING) {
        tick(call, now_ms);
    }
    if (call->state >= FAILOVER_CLOSING) {
        return close_next(call);
    }
    if (serve_attempts(call, &action)) {
        return action;
    }
    if (call->open == FAILOVER_ATTEMPTS_MAX) {
        return plan_wait(call, ATTEMPT_NEVER, now_ms);
    }
    next = call->strikes.count == STRIKES_MAX ? failover_strike_judge(call, now_ms)
                                              : failover_next(call, now_ms);
    if (next.node != NULL) {
        if (call->state == FAILOVER_BACKOFF) {
            move(call, FAILOVER_ACTIVE);
        }
        return open_attempt(call, &next);
    }
    if (next.exhausted) {
        end_round(call, now_ms);
    }
    return call->state == FAILOVER_CLOSING ? close_next(call)
                                           : plan_wait(call, next.due_ms, now_ms);
}
