/* Runs the two timers of an attempt. See attempt.h. */
#include "client/policy/attempt.h"

#include "base/number.h"

/* The bounds of the time until an attempt notices what others have found out about its node. */
#define CHECK_MIN_MS 20u
#define CHECK_MAX_MS 100u
#define BATCH_REQUESTS 32.0 /* twice what two workers take at once */

struct timer {
    uint64_t ping_ms; /* ATTEMPT_NEVER if no ping is needed */
    uint64_t end_ms;
};

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return number_min(number_max(value, least), most);
}

uint64_t attempt_heard_ms(const struct attempt *attempt)
{
    return number_max(attempt->since_ms, attempt->signs.heard_ms);
}

bool attempt_is_overdue(const struct attempt *attempt)
{
    return attempt->state >= ATTEMPT_SLOW;
}

static uint64_t limit_allowance(const struct attempt_terms *terms, uint64_t wanted_ms)
{
    return number_min(wanted_ms, number_min(ATTEMPT_QUEUE_SILENT_MS, terms->limit_ms / 4u));
}

/* A busy machine is sometimes silent for a moment. To send its whole queue elsewhere would cost
 * more than to wait. */
static uint64_t queue_allowance_ms(const struct attempt *attempt, const struct attempt_terms *terms)
{
    uint64_t queue_ms =
        (uint64_t)balancer_queue_ms(terms->balancer, attempt->node, terms->traits.kind);

    if (attempt->progress_ms > attempt->sent_ms) {
        queue_ms = number_max(queue_ms, attempt->progress_ms - attempt->sent_ms);
    }
    return limit_allowance(terms, queue_ms);
}

/* The distance and the usual times may have changed since the last check. */
static void compute_delays(struct attempt *attempt, const struct attempt_terms *terms)
{
    const struct health *node = attempt->node;
    struct hedge_route route = {
        .round_trip_ms = balancer_round_trip_ms(terms->balancer, node),
        .jitter_ms = node->jitter_ms,
        .connecting = !attempt->signs.sent,
        .size = node->state == HEALTH_DOWN ? 0 : attempt->size,
        .limit_ms = terms->limit_ms,
    };

    attempt->delays = hedge_delays(&terms->balancer->hedge, terms->traits.kind, &route);
    attempt->allowance_ms = queue_allowance_ms(attempt, terms);
    /* The call has lost time already, so a near node that it asks in addition gets less. */
    if (attempt->concurrent && route.round_trip_ms < HEDGE_FAR_MS && !terms->has_deadline) {
        attempt->delays.slow_ms /= 2u;
    }
    /* Workers finish their requests in batches, and report no progress in between. */
    if (node->load.pending > 0) {
        attempt->delays.slow_ms = (unsigned)number_max(
            attempt->delays.slow_ms,
            limit_allowance(terms, (uint64_t)(BATCH_REQUESTS * node->cost_ms)));
    }
}

/* ---- silence ---- */

static uint64_t silence_delay_ms(const struct attempt *attempt)
{
    bool doubted = attempt->connection == ATTEMPT_AGED && !attempt->signs.heard;
    uint64_t delay_ms = doubted ? attempt->delays.stale_ms : attempt->delays.silent_ms;

    if (attempt->state == ATTEMPT_STALLED) {
        delay_ms = number_max(delay_ms, attempt->delays.slow_ms); /* the call has moved on */
    }
    return number_max(delay_ms, attempt->allowance_ms);
}

static struct timer silence_timer(const struct attempt *attempt, const struct attempt_terms *terms)
{
    uint64_t heard_ms = attempt_heard_ms(attempt), delay_ms = silence_delay_ms(attempt);
    uint64_t ping_after_ms = clamp(delay_ms / 2u, ATTEMPT_PING_MIN_MS, ATTEMPT_PING_MAX_MS);
    uint64_t answer_ms = delay_ms / 3u;

    if (terms->traits.bulky && terms->traits.work_ms > 0 && attempt->signs.sent) {
        return (struct timer){ATTEMPT_NEVER, ATTEMPT_NEVER}; /* a ping would wait behind the data */
    }
    if (!attempt->signs.sent) {
        return (struct timer){ATTEMPT_NEVER, heard_ms + delay_ms};
    }
    if (!attempt->delays.pings) {
        ping_after_ms = delay_ms;
        answer_ms = delay_ms;
    }
    if (attempt->signs.pinged_ms == 0) {
        return (struct timer){heard_ms + ping_after_ms, ATTEMPT_NEVER};
    }
    return (struct timer){ATTEMPT_NEVER,
                          number_max(heard_ms + delay_ms, attempt->signs.pinged_ms + answer_ms)};
}

/* Returns true if another call has found the node silent. Costly work stays at a node that has
 * recovered already. */
static bool is_reported_silent(const struct attempt *attempt, const struct attempt_terms *terms,
                               uint64_t now_ms)
{
    const struct health *node = attempt->node;
    uint64_t heard_ms = attempt_heard_ms(attempt);

    return node->silent_ms > heard_ms && attempt->cause != ATTEMPT_REDIAL &&
           (terms->traits.quick || node->state != HEALTH_UP) &&
           now_ms >= heard_ms + attempt->allowance_ms;
}

static bool is_silent(const struct attempt *attempt)
{
    return attempt->silent_ms > attempt_heard_ms(attempt);
}

/* A short deadline may leave no time for the ping that proves silence, but enough for a new
 * connection, which takes three round trips. */
static bool must_assume_silence(const struct attempt *attempt, const struct attempt_terms *terms,
                                uint64_t now_ms)
{
    return terms->has_deadline && !attempt->delays.pings && !attempt->signs.heard &&
           attempt->connection == ATTEMPT_AGED &&
           now_ms >= attempt->sent_ms + attempt->delays.slow_ms &&
           now_ms + (uint64_t)(3.0 * attempt->node->round_trip_ms) < terms->expiry_ms;
}

static void check_silence(struct attempt *attempt, const struct attempt_terms *terms,
                          uint64_t now_ms)
{
    bool first = attempt->silent_ms == 0;

    if (is_silent(attempt) || attempt->signs.unread) {
        return;
    }
    if (now_ms >= silence_timer(attempt, terms).end_ms) {
        health_silent(attempt->node, now_ms, now_ms - attempt_heard_ms(attempt));
    } else if (!is_reported_silent(attempt, terms, now_ms) &&
               !must_assume_silence(attempt, terms, now_ms)) {
        return;
    }
    attempt->silent_ms = now_ms;
    /* On a slow line, a second copy of much data would only delay the first. */
    if (first && attempt->connection == ATTEMPT_AGED && attempt->size <= KIND_BULKY_SIZE) {
        attempt->need = ATTEMPT_NEEDS_REDIAL;
    }
}

bool attempt_is_lost(const struct attempt *attempt, uint64_t now_ms)
{
    uint64_t age_ms = now_ms - attempt->since_ms;

    if (attempt->state != ATTEMPT_SILENT) {
        return false;
    }
    if (attempt->signs.sent) {
        return now_ms > attempt_heard_ms(attempt) + attempt->delays.lost_ms;
    }
    if (attempt->signs.handshake && age_ms < HEALTH_HANDSHAKE_MS) {
        return false; /* a new handshake would only add to the node's load */
    }
    return age_ms > ATTEMPT_CONNECT_MS + 2u * attempt->delays.stale_ms;
}

/* ---- progress ---- */

/* Returns for how long the node's queue can explain that the attempt has no answer. Other requests
 * than uses may also wait for a revision, a leader or a disk. */
static double explained_ms(const struct attempt *attempt, const struct attempt_terms *terms)
{
    const struct health *node = attempt->node;
    double longest_ms = ATTEMPT_QUEUE_FACTOR * attempt->queue_ms;
    double usual_ms = hedge_node_ms(&terms->balancer->hedge, terms->traits.kind);

    if (terms->traits.uses_keys) {
        return longest_ms;
    }
    if (node->revision < attempt->min_revision) {
        return 0.0;
    }
    return usual_ms < longest_ms ? usual_ms : longest_ms;
}

static void follow_queue(struct attempt *attempt, const struct attempt_terms *terms)
{
    const struct health *node = attempt->node;
    uint64_t latest_ms;

    if (node->load.received_ms < attempt->sent_ms) {
        return;
    }
    /* A copy at another node would join the same queue, and cross the full line twice. */
    if (terms->traits.needs_leader && node->load.changes_held) {
        attempt->progress_ms = number_max(attempt->progress_ms, node->load.received_ms);
    }
    if (node->load.wait_ms > attempt->queue_ms) {
        attempt->queue_ms = node->load.wait_ms;
    }
    latest_ms = attempt->sent_ms + (uint64_t)explained_ms(attempt, terms);
    attempt->progress_ms =
        number_max(attempt->progress_ms, number_min(node->progress_ms, latest_ms));
}

static struct timer progress_timer(const struct attempt *attempt)
{
    uint64_t delay_ms = attempt->delays.slow_ms;
    uint64_t end_ms = attempt->progress_ms + delay_ms, ping_after_ms = delay_ms / 2u, ping_ms;

    if (!attempt->signs.sent) {
        return (struct timer){ATTEMPT_NEVER, ATTEMPT_NEVER};
    }
    if (!attempt->delays.pings) {
        return (struct timer){ATTEMPT_NEVER, end_ms};
    }
    if (attempt->report_ms != 0) {
        ping_after_ms = number_min(ping_after_ms, attempt->report_ms);
    }
    ping_ms = attempt->progress_ms + number_max(ping_after_ms, ATTEMPT_PING_MIN_MS);
    /* Without a sign of life on this connection, only the timer of silence decides. */
    if (attempt->node->load.received_ms >= ping_ms) {
        return (struct timer){ATTEMPT_NEVER, attempt->signs.heard ? end_ms : ATTEMPT_NEVER};
    }
    if (attempt->pinged_ms < ping_ms) {
        return (struct timer){ping_ms, ATTEMPT_NEVER};
    }
    /* The report is missing. A node that refuses this client sends none. */
    return (struct timer){ATTEMPT_NEVER, attempt->signs.heard ? end_ms + delay_ms : ATTEMPT_NEVER};
}

/* Returns true if another call has been answered elsewhere while this node only answered pings. */
static bool is_reported_stalled(const struct attempt *attempt, const struct attempt_terms *terms)
{
    return attempt->node->ejection[terms->traits.needs_leader].since_ms > attempt->since_ms &&
           terms->traits.kind != HEDGE_LOGIN;
}

/* While a node has a queue, only the queue counts. Cheap requests need no worker, so their answers
 * say nothing about workers that stand still. */
static bool finishes_others(const struct attempt *attempt, const struct attempt_terms *terms,
                            uint64_t now_ms)
{
    const struct health *node = attempt->node;

    if (node->load.pending > 0) {
        return node->progress_ms + attempt->delays.slow_ms / 2u > node->load.received_ms;
    }
    return node->served_ms + attempt->delays.slow_ms > now_ms &&
           !is_reported_stalled(attempt, terms);
}

/* ---- the state ---- */

/* Answers to pings would not do for a login, because they do not show that its queue moves. An
 * older node reports nothing, so its logins keep their time-out. */
static bool is_working(const struct attempt *attempt, const struct attempt_terms *terms,
                       uint64_t now_ms)
{
    const struct health *node = attempt->node;
    uint64_t heard_ms = number_max(attempt_heard_ms(attempt), node->pong_ms);
    bool suspect = node->state != HEALTH_UP && node->silent_ms > attempt->since_ms;

    if (terms->login_queue_ms > 0) {
        return attempt->signs.progress_ms >= attempt->begun_ms &&
               now_ms < number_max(attempt->signs.progress_ms, attempt->since_ms) +
                            ATTEMPT_LOGIN_SILENT_MS;
    }
    if (terms->traits.work_ms == 0 || !attempt->signs.sent) {
        return false;
    }
    heard_ms += (uint64_t)(4.0 * node->round_trip_ms);
    if (suspect && now_ms < terms->expiry_ms) {
        return now_ms < heard_ms + ATTEMPT_WORK_SUSPECT_MS;
    }
    return now_ms < heard_ms + ATTEMPT_WORK_SILENT_MS;
}

static enum attempt_state state_of(const struct attempt *attempt, const struct attempt_terms *terms,
                                   uint64_t now_ms)
{
    if (is_working(attempt, terms, now_ms)) {
        return ATTEMPT_WORKING;
    }
    if (is_silent(attempt) || (terms->traits.work_ms > 0 && attempt->signs.sent)) {
        return ATTEMPT_SILENT;
    }
    if (now_ms >= progress_timer(attempt).end_ms &&
        (attempt_is_overdue(attempt) || !attempt->signs.unread)) {
        return finishes_others(attempt, terms, now_ms) ? ATTEMPT_SLOW : ATTEMPT_STALLED;
    }
    if (attempt->progress_ms > attempt->sent_ms) {
        return ATTEMPT_QUEUED;
    }
    if (is_reported_stalled(attempt, terms) && !finishes_others(attempt, terms, now_ms)) {
        return ATTEMPT_STALLED;
    }
    return ATTEMPT_ON_TIME;
}

static void plan_check(struct attempt *attempt, const struct attempt_terms *terms, uint64_t now_ms)
{
    struct timer silence = silence_timer(attempt, terms), progress = progress_timer(attempt);
    const uint64_t times_ms[] = {silence.ping_ms, silence.end_ms, progress.ping_ms, progress.end_ms,
                                 attempt->progress_ms + attempt->delays.slow_ms};
    /* Thousands of threads may wait in a long queue. They share the node's reports, so it is enough
     * if one of them wakes up each millisecond. */
    uint64_t least_ms = number_min(attempt->node->in_flight, attempt->allowance_ms);

    attempt->check_ms = now_ms + clamp(silence_delay_ms(attempt) / 4u, CHECK_MIN_MS, CHECK_MAX_MS);
    for (size_t i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        if (times_ms[i] > now_ms) {
            attempt->check_ms = number_min(attempt->check_ms, times_ms[i]);
        }
    }
    if (attempt->report_ms == 0 || attempt->state == ATTEMPT_QUEUED) {
        attempt->check_ms = number_max(attempt->check_ms, now_ms + least_ms);
    }
}

void attempt_resume(struct attempt *attempt, uint64_t now_ms)
{
    attempt->since_ms = now_ms;
    attempt->sent_ms = now_ms;
    attempt->progress_ms = now_ms;
    attempt->check_ms = now_ms + ATTEMPT_PING_MIN_MS;
}

void attempt_start(struct attempt *attempt, const struct attempt_terms *terms, uint64_t now_ms)
{
    attempt->begun_ms = now_ms;
    attempt->signs.sent = attempt->connection != ATTEMPT_NEW;
    attempt_resume(attempt, now_ms);
    compute_delays(attempt, terms);
    plan_check(attempt, terms, now_ms);
}

void attempt_check(struct attempt *attempt, const struct attempt_terms *terms,
                   const struct attempt_signs *signs, uint64_t now_ms)
{
    attempt->signs = *signs;
    attempt->size = number_max(attempt->size, signs->size);
    if (!signs->sent) {
        attempt->sent_ms = now_ms;
        attempt->progress_ms = now_ms;
    }
    health_take_load(attempt->node, &signs->load);
    follow_queue(attempt, terms);
    compute_delays(attempt, terms);
    if (now_ms >= silence_timer(attempt, terms).ping_ms ||
        now_ms >= progress_timer(attempt).ping_ms) {
        attempt->need = ATTEMPT_NEEDS_PING;
        attempt->pinged_ms = now_ms;
        attempt->signs.pinged_ms = signs->pinged_ms != 0 ? signs->pinged_ms : now_ms;
    }
    check_silence(attempt, terms, now_ms);
    attempt->state = state_of(attempt, terms, now_ms);
    plan_check(attempt, terms, now_ms);
}
