/* Decides when a call expires. One limit covers all attempts: the time-out, or the application's
 * deadline if that applies. Only these things add to it:
 *
 *   distance   The default time-out of a call that needs a leader grows with the farthest node.
 *   transfer   Much data for a far node gets the time that it needs.
 *   work       Long work may go on while its node lives. If that node fails, the time-out begins
 *              again for another one.
 *   logins     The time in a moving queue for Argon2id does not count.
 *   pauses     The time in which the process stood still does not count. */
#include "base/distance.h"
#include "base/number.h"
#include "client/policy/failover_private.h"

#define MARGIN_MS 100u      /* for the answer, besides its way back */
#define FAR_ROUND_TRIPS 25u /* to detect a fault, to connect, and for an election */
#define RENEWALS_MAX 2u     /* at most two of five nodes are in a minority */
#define UNREAD_MS 2u        /* an expired call waits in such steps for data that has arrived */
#define CONFIRM_MS \
    2000u /* for a barrier before a request that needs a leader; covers an election */
#define CONFIRM_QUICK_MS 200u /* for a barrier before the refusal of another request */

/* The application's deadline does not apply to work that is slow by its nature. It does not end the
 * first call of a process either, because that call must connect. */
static void apply_deadline(struct failover *call, uint64_t now_ms)
{
    const struct call_options *thread = &call->options.thread;
    struct attempt_terms *terms = &call->terms;
    unsigned deadline_ms =
        thread->deadline_ms != 0 ? thread->deadline_ms : call->options.deadline_ms;

    if (thread->end_ms != 0 && thread->end_ms < terms->expiry_ms && !terms->traits.deduplicated) {
        terms->expiry_ms = number_max(thread->end_ms, now_ms + CALL_OPTIONS_LEAST_MS);
        terms->limit_ms = (unsigned)(terms->expiry_ms - now_ms);
        if (deadline_ms != 0 && deadline_ms < terms->limit_ms) {
            terms->limit_ms = deadline_ms;
        }
        terms->has_deadline = terms->traits.quick;
        call->time.follows_distance = false;
    } else if (deadline_ms != 0 && deadline_ms < terms->limit_ms && terms->traits.quick &&
               !terms->traits.bulky) {
        terms->limit_ms = deadline_ms;
        if (terms->traits.kind != HEDGE_READ && !call->options.first) {
            terms->has_deadline = true;
            terms->expiry_ms = now_ms + deadline_ms;
            call->time.follows_distance = false;
        }
    }
}

void failover_time_begin(struct failover *call, uint64_t now_ms)
{
    struct attempt_terms *terms = &call->terms;

    call->time.begun_ms = call->time.seen_ms = call->time.wake_ms = now_ms;
    call->time.margin_ms = MARGIN_MS;
    call->time.follows_distance = terms->traits.needs_leader && !call->options.timeout_given;
    terms->limit_ms = call->options.timeout_ms;
    terms->expiry_ms = now_ms + terms->limit_ms;
    terms->login_queue_ms = terms->traits.kind == HEDGE_LOGIN ? FAILOVER_LOGIN_QUEUE_MS : 0;
    apply_deadline(call, now_ms);
}

/* ---- pauses ---- */

void failover_resume(struct failover *call, uint64_t refund_ms, uint64_t now_ms)
{
    call->time.seen_ms = call->time.wake_ms = now_ms;
    if (refund_ms == 0) {
        return;
    }
    call->time.begun_ms += refund_ms;
    call->terms.expiry_ms += refund_ms;
    if (call->fallback_ms != ATTEMPT_NEVER) {
        call->fallback_ms += refund_ms;
    }
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && !attempt_is_overdue(&call->attempts[i])) {
            attempt_resume(&call->attempts[i], now_ms);
        }
    }
}

/* Nobody knows when in the wait a pause has begun. Half of the wait counts, so that a call still
 * ends on a machine that oversleeps every time. */
uint64_t failover_pause_ms(uint64_t seen_ms, uint64_t wake_ms, uint64_t now_ms)
{
    bool paused = now_ms > wake_ms && now_ms - wake_ms > FAILOVER_PAUSE_MS;

    return paused ? now_ms - (seen_ms + wake_ms + 1u) / 2u : 0;
}

void failover_time_enter(struct failover *call, uint64_t now_ms)
{
    failover_resume(call, failover_pause_ms(call->time.seen_ms, call->time.wake_ms, now_ms),
                    now_ms);
}

/* ---- additional time ---- */

/* Raise an allowance that is part of the expiry. */
static void allow(struct failover *call, unsigned *allowance_ms, unsigned wanted_ms)
{
    if (wanted_ms > *allowance_ms) {
        call->terms.expiry_ms += wanted_ms - *allowance_ms;
        *allowance_ms = wanted_ms;
    }
}

static void follow_distance(struct failover *call)
{
    const struct balancer *balancer = call->terms.balancer;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *node = balancer->nodes[i];
        double round_trip_ms = node->measured ? node->round_trip_ms : node->connect_ms;

        if (round_trip_ms >= HEDGE_FAR_MS) {
            allow(call, &call->time.distance_ms,
                  FAR_ROUND_TRIPS * (unsigned)number_min((uint64_t)round_trip_ms, DISTANCE_MAX_MS));
        }
    }
}

/* Only the time until the last report counts. A login that is repeated because there is no majority
 * therefore still ends. */
static void follow_login_queue(struct failover *call, const struct attempt *attempt)
{
    uint64_t from_ms = number_max(call->time.login_ms, attempt->since_ms);

    if (attempt->signs.progress_ms > from_ms) {
        uint64_t waited_ms =
            number_min(attempt->signs.progress_ms - from_ms, call->terms.login_queue_ms);

        call->terms.expiry_ms += waited_ms;
        call->terms.login_queue_ms -= (unsigned)waited_ms;
        call->time.login_ms = attempt->signs.progress_ms;
    }
}

void failover_time_extend(struct failover *call, const struct attempt *attempt, uint64_t now_ms)
{
    const struct health *node = attempt->node;
    uint64_t long_ms = number_min(attempt->delays.silent_ms, ATTEMPT_PING_MAX_MS);

    call->time.margin_ms =
        MARGIN_MS + (unsigned)((attempt->signs.sent ? 1.0 : 3.0) * node->round_trip_ms);
    if (call->time.follows_distance) {
        follow_distance(call);
    }
    if (node->round_trip_ms >= HEDGE_FAR_MS &&
        (call->terms.has_deadline || attempt->size > KIND_BULKY_SIZE)) {
        allow(call, &call->time.transfer_ms, attempt->delays.transfer_ms);
    }
    follow_login_queue(call, attempt);
    if (attempt->state == ATTEMPT_WORKING && now_ms >= attempt->begun_ms + long_ms) {
        call->time.held = true;
    }
}

/* If a node has held the call and no longer works on it, the other nodes have not had their time.
 * The parts of long data cannot go to another node. */
static void renew(struct failover *call, uint64_t now_ms)
{
    struct attempt_terms *terms = &call->terms;

    if (call->time.held && terms->traits.work_ms > 0 && terms->traits.deduplicated &&
        call->options.only == NULL && call->time.renewals < RENEWALS_MAX) {
        call->time.held = false;
        call->time.renewals++;
        terms->expiry_ms =
            number_max(terms->expiry_ms, now_ms + terms->limit_ms + call->time.distance_ms);
    }
}

static bool has_unread_data(const struct failover *call)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && call->attempts[i].signs.unread) {
            return true;
        }
    }
    return false;
}

uint64_t failover_time_end_ms(struct failover *call, uint64_t now_ms)
{
    const struct attempt_terms *terms = &call->terms;

    if (failover_has(call, ATTEMPT_WORKING)) {
        return terms->expiry_ms + terms->traits.work_ms + terms->login_queue_ms;
    }
    renew(call, now_ms);
    /* After a pause that was too short to be noticed, the answer may lie in the socket. */
    if (now_ms >= terms->expiry_ms && has_unread_data(call)) {
        return number_min(now_ms, terms->expiry_ms + FAILOVER_PAUSE_MS) + UNREAD_MS;
    }
    return terms->expiry_ms;
}

uint64_t failover_time_left_ms(const struct failover *call, uint64_t now_ms)
{
    return call->terms.expiry_ms > now_ms ? call->terms.expiry_ms - now_ms : 0;
}

uint32_t failover_time_for_node_ms(const struct failover *call, uint64_t now_ms)
{
    uint64_t left_ms = number_max(failover_time_left_ms(call, now_ms), 1);

    return (uint32_t)(left_ms - number_min(call->time.margin_ms, left_ms / 4u));
}

/* The client cannot tell a node that holds back a "no" from one that is stuck. So the node must
 * answer before the attempt is overdue, and call/latest.c then asks again with more patience. */
uint32_t failover_time_confirm_ms(const struct failover *call, const struct attempt *attempt)
{
    double node_ms = (double)attempt->delays.slow_ms - attempt->node->round_trip_ms;

    if (call->terms.traits.needs_leader) {
        return CONFIRM_MS + call->time.distance_ms;
    }
    return node_ms < 2.0 ? 1u : (uint32_t)number_min((uint64_t)(0.8 * node_ms), CONFIRM_QUICK_MS);
}
