/* Finds out whether the newest attempt of a call is overdue, and why.
 *
 * If its channel is quiet for half of the delay, the call pings the node on that channel.
 *
 *   the channel stays silent    The node is frozen or cut off, or a firewall has forgotten the
 *                               connection. The call asks the next node, and also this node on a
 *                               new channel. All other calls that wait for the node move too.
 *   only the ping is answered   The node is slow, and gets a longer delay. If another node then
 *                               answers first, the node is stuck, and is avoided for a while. */
#include "base/distance.h"
#include "base/number.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/policy/classify.h"

/* An earlier timer would keep the reader of a channel from using channel_wait(). */
#define PING_MIN_MS (CHANNEL_WAIT_MS + 2u)
/* The bounds of the time until a waiting call notices what another call has found. */
#define LOOK_MIN_MS 20u
#define LOOK_MAX_MS 100u

static uint64_t ping_after_ms(unsigned delay_ms)
{
    return number_max(delay_ms / 2u, PING_MIN_MS);
}

static uint64_t look_after_ms(unsigned delay_ms)
{
    return number_min(number_max(delay_ms / 4u, LOOK_MIN_MS), LOOK_MAX_MS);
}

/* The detection of a fault, new connections and an election all take longer between far nodes. The
 * caller holds the lock. */
static void follow_distance(struct call *call)
{
    const struct endpoints *endpoints = &call->handle->endpoints;

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;
        double round_trip_ms = health->measured ? health->round_trip_ms : health->connect_ms;
        unsigned ms;

        if (round_trip_ms < HEDGE_FAR_MS) {
            continue;
        }
        ms = CALL_FAR_ROUND_TRIPS *
             (round_trip_ms < DISTANCE_MAX_MS ? (unsigned)round_trip_ms : DISTANCE_MAX_MS);
        if (ms > call->distance_ms) {
            call->deadline_ms += ms - call->distance_ms;
            call->distance_ms = ms;
        }
    }
}

void call_time(struct call *call, struct attempt *attempt, bool connecting)
{
    const struct health *health = &attempt->endpoint->health;
    struct hedge_route route = {
        .round_trip_ms = endpoints_round_trip_ms(&call->handle->endpoints, attempt->endpoint),
        .jitter_ms = health->jitter_ms,
        .connecting = connecting,
        .size = health->state == HEALTH_DOWN ? 0 : attempt->size,
        .limit_ms = call->limit_ms,
    };

    if (call->follows_distance && !call->urgent) {
        follow_distance(call);
    }
    attempt->far = route.round_trip_ms >= HEDGE_FAR_MS;
    attempt->delays = hedge_delays(&call->handle->hedge, call->kind, &route);
    /* The call has lost time already, so a near node that it asks in addition gets less. */
    if (attempt->backup && !attempt->far && !call->urgent) {
        attempt->delays.slow_ms /= 2u;
    }
    call->margin_ms =
        CALL_ANSWER_MARGIN_MS + (unsigned)((connecting ? 3.0 : 1.0) * health->round_trip_ms);
    if (attempt->far && health->measured && (call->urgent || attempt->size > KIND_BULKY_SIZE) &&
        attempt->delays.transfer_ms > call->transfer_ms) {
        call->deadline_ms += attempt->delays.transfer_ms - call->transfer_ms;
        call->transfer_ms = attempt->delays.transfer_ms;
    }
}

void call_plan(struct call *call, struct attempt *attempt)
{
    uint64_t begun_ms = attempt->begun_ns / 1000000u;
    unsigned delay_ms = attempt->delays.stale_ms;

    attempt->unsent_ms = begun_ms;
    attempt->late_at_ms = begun_ms + attempt->delays.silent_ms;
    call->look_at_ms = begun_ms + number_min(ping_after_ms(delay_ms), look_after_ms(delay_ms));
    if (attempt->next_by_ms != 0) {
        call->hedge_at_ms = attempt->next_by_ms;
    }
    if (call->work_ms > 0) {
        call->hedge_at_ms = number_min(attempt->late_at_ms, begun_ms + ATTEMPT_WATCH_MS);
    }
    if (call->work_ms > 0 && kind_is_bulky(call->request)) {
        call->look_at_ms = CALL_NEVER; /* on a slow line, a ping would wait behind the data */
    }
}

/* What other calls have found out about the node since the attempt began. */
struct news {
    bool silent, stuck;
};

/* Also updates the delays. */
static struct news consult(struct call *call, struct attempt *attempt,
                           const struct shared_channel_signs *signs)
{
    const struct health *health = &attempt->endpoint->health;
    uint64_t begun_ms = attempt->begun_ns / 1000000u;
    struct news news;

    attempt->size = number_max(attempt->size, attempt->exchange->size + signs->incoming_size);
    handle_lock(call->handle);
    call_time(call, attempt, !signs->sent);
    /* Costly work stays at a node that has recovered already. */
    news.silent = health->silent_ms > number_max(begun_ms, signs->heard_ms) && !attempt->redial &&
                  (call_is_quick(call) || health->state != HEALTH_UP);
    news.stuck = health->stuck[call->once].since_ms > begun_ms && call->kind != HEDGE_LOGIN;
    handle_unlock(call->handle);
    return news;
}

static void close_all(struct shared_channel *const list[], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        shared_channel_close(list[i]);
    }
}

/* Nothing has come on the attempt's channel since @quiet_ms. If the call has @found that itself, it
 * tells the other calls. */
static enum call_finding take_silence(struct call *call, struct attempt *attempt, bool found,
                                      uint64_t quiet_ms, uint64_t now_ms)
{
    struct endpoint *endpoint = attempt->endpoint;
    struct shared_channel *unused[POOL_MAX];
    size_t count = 0;

    handle_lock(call->handle);
    if (found) {
        health_silent(&endpoint->health, now_ms, now_ms - quiet_ms);
        prober_wake(&call->handle->prober);
    }
    if (attempt->aged) {
        (void)pool_drop(&endpoint->pool, attempt->shared); /* this call still uses it */
        count = pool_drop_quiet(&endpoint->pool, quiet_ms, now_ms, unused);
    }
    handle_unlock(call->handle);
    close_all(unused, count);
    attempt->late_at_ms = number_min(attempt->late_at_ms, now_ms);
    /* On a slow line, a second copy of much data would only delay the first. */
    return attempt->aged && attempt->size <= KIND_BULKY_SIZE ? CALL_FORGOTTEN : CALL_OVERDUE;
}

/* When the attempt will be overdue, and when its channel is to be pinged. */
struct timers {
    uint64_t silent_ms, slow_ms, ping_ms;
};

static struct timers timers_of(const struct attempt *attempt,
                               const struct shared_channel_signs *signs, uint64_t quiet_ms,
                               unsigned delay_ms)
{
    struct timers at = {.silent_ms = quiet_ms + delay_ms,
                        .slow_ms = attempt->unsent_ms + attempt->delays.slow_ms,
                        .ping_ms = CALL_NEVER};

    if (!signs->sent) {
        at.slow_ms = CALL_NEVER;
    } else if (!attempt->delays.pings) {
        at.silent_ms = CALL_NEVER;
    } else if (signs->pinged_ms == 0) {
        at.ping_ms = quiet_ms + ping_after_ms(delay_ms);
    } else {
        /* The ping gets its time even if this process has stood still. */
        at.silent_ms =
            number_max(number_min(at.silent_ms, at.slow_ms), signs->pinged_ms + delay_ms / 3u);
        at.slow_ms = signs->heard ? at.slow_ms : at.silent_ms;
    }
    return at;
}

/* A short deadline may leave no time for the ping that proves silence, but enough for a new
 * channel, which takes three round trips. */
static bool may_redial(const struct call *call, const struct attempt *attempt, uint64_t now_ms)
{
    double round_trip_ms;

    handle_lock(call->handle);
    round_trip_ms = attempt->endpoint->health.round_trip_ms;
    handle_unlock(call->handle);
    return call->urgent && attempt->aged &&
           now_ms + (uint64_t)(3.0 * round_trip_ms) < call->deadline_ms;
}

enum call_finding call_look(struct call *call, uint64_t now_ms)
{
    struct attempt *attempt = &call->attempts[call->attempt_count - 1];
    struct shared_channel_signs signs = shared_channel_signs(attempt->exchange);
    struct news news = consult(call, attempt, &signs);
    unsigned delay_ms =
        attempt->aged && !signs.heard ? attempt->delays.stale_ms : attempt->delays.silent_ms;
    uint64_t quiet_ms = number_max(attempt->begun_ns / 1000000u, signs.heard_ms);
    struct timers at = timers_of(attempt, &signs, quiet_ms, delay_ms);

    if (!signs.sent) {
        attempt->unsent_ms = now_ms;
    }
    if (now_ms >= at.ping_ms) {
        shared_channel_ping(attempt->shared, atomic_fetch_add(&call->handle->next_id, 1) + 1);
        signs.pinged_ms = now_ms;
        at = timers_of(attempt, &signs, quiet_ms, delay_ms);
    }
    call->look_at_ms = CALL_NEVER;
    if (now_ms >= at.silent_ms || news.silent) {
        return take_silence(call, attempt, now_ms >= at.silent_ms, quiet_ms, now_ms);
    }
    if (now_ms >= at.slow_ms || news.stuck) {
        attempt->stuck = now_ms >= at.slow_ms && signs.heard;
        return !signs.heard && may_redial(call, attempt, now_ms) ? CALL_FORGOTTEN : CALL_OVERDUE;
    }
    call->look_at_ms = number_min(number_min(at.silent_ms, at.slow_ms),
                                  number_min(at.ping_ms, now_ms + look_after_ms(delay_ms)));
    return CALL_ON_TIME;
}

void call_distrust_idle(struct call *call, uint64_t now_ms)
{
    struct quadhsm *handle = call->handle;
    struct shared_channel *unused[POOL_MAX];

    handle_lock(handle);
    handle_keep_alive(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        size_t count = pool_drop_quiet(&handle->endpoints.list[i]->pool, now_ms - POOL_AGED_MS,
                                       now_ms, unused);

        handle_unlock(handle);
        close_all(unused, count);
        handle_lock(handle);
    }
    prober_wake(&handle->prober);
    handle_unlock(handle);
}
