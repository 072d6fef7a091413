/* Begins an attempt of a call: chooses the node, the channel and the time limits. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/explain.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/core/error.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

#define CATCH_UP_MS 200u /* time for a lagging node to catch up before a key is used */
#define LOOKUP_ROUNDS 4u /* an open attempt gets so many before a lookup may hang again */
/* A node is farther than another if its round trip is longer by this factor and this time. */
#define FARTHER_RATIO 1.5
#define FARTHER_MS 10.0
#define NEARER_SHARE 3u /* a nearer node that comes last gets a third of the deadline */
#define SPARE_MS 30u    /* for the work of a node that is asked as late as the deadline allows */

/* ---- the node ---- */

static bool was_tried(const struct call *call, const struct endpoint *endpoint)
{
    for (size_t i = 0; i < call->round.tried_count; i++) {
        if (call->round.tried[i] == endpoint) {
            return true;
        }
    }
    for (size_t i = 0; i < call->attempt_count; i++) {
        if (call->attempts[i].endpoint == endpoint) {
            return true;
        }
    }
    return false;
}

/* The caller holds the lock. */
static void go_on_with(struct quadhsm *handle, struct endpoint *endpoint)
{
    if (handle->current != endpoint) {
        if (handle->current != NULL) {
            endpoint_unref(handle->current);
        }
        handle->current = endpoint_ref(endpoint);
    }
}

/* Take an existing channel to the node, if any, and copy the node's state that the request needs.
 * The caller holds the lock. */
static void consider(struct call *call, struct attempt *attempt)
{
    struct endpoint *endpoint = attempt->endpoint;
    const struct health *health = &endpoint->health;
    struct pool_wish wish = {.certificate = call->certificate,
                             .alone = kind_is_bulky(call->request),
                             .young = attempt->redial,
                             .crowd = call->urgent || health->round_trip_ms >= HEDGE_FAR_MS};

    if (health->revision < call->min_revision) {
        call_go_back(call, attempt->begun_ns / 1000000u);
    }
    attempt->shared =
        pool_take(&endpoint->pool, &wish, attempt->begun_ns / 1000000u, &attempt->fresh);
    attempt->told = attempt->begun_ns / 1000000u < endpoint->behind_until_ms ||
                    health_is_cut_off(health) || (call->urgent && health->lagging);
    attempt->follows = health->has_leader && health->readiness == QUADHSM_READY;
    attempt->strayed = health->strayed;
    attempt->ahead = health->revision >= call->min_revision;
    attempt->aged =
        attempt->shared != NULL && pool_is_aged(attempt->shared, attempt->begun_ns / 1000000u);
    call_time(call, attempt, attempt->shared == NULL);
}

/* Returns when the call must go on from @endpoint, so that each farther node that can still keep
 * the deadline has time to answer. Returns 0 if there is no such node. The caller holds the lock.
 */
static uint64_t next_by_ms(const struct call *call, const struct choice_candidate *candidates,
                           const struct endpoint *endpoint, uint64_t now_ms)
{
    const struct quadhsm *handle = call->handle;
    uint64_t left_ms = call->deadline_ms > now_ms ? call->deadline_ms - now_ms : 0;
    uint64_t by_ms = 0;

    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct endpoint *other = handle->endpoints.list[i];
        double round_trip_ms = other->health.round_trip_ms;
        uint64_t need_ms, at_ms;

        if (candidates[i].excluded || candidates[i].class > CHOICE_BEHIND ||
            other->attention != ENDPOINT_WATCHED ||
            round_trip_ms < FARTHER_RATIO * endpoint->health.round_trip_ms + FARTHER_MS ||
            round_trip_ms >= (double)left_ms) {
            continue;
        }
        need_ms = (uint64_t)((other->pool.count > 0 ? 1.5 : 3.5) * round_trip_ms) + SPARE_MS;
        at_ms = need_ms < left_ms ? call->deadline_ms - need_ms : now_ms;
        by_ms = by_ms == 0 || at_ms < by_ms ? at_ms : by_ms;
    }
    return by_ms;
}

/* A nearer node may come after @endpoint, as when it is behind, but must be asked in time for a
 * use with a deadline. Returns that time, or @by_ms if it is earlier. The caller holds the lock. */
static uint64_t nearer_by_ms(const struct call *call, const struct choice_candidate *candidates,
                             const struct endpoint *endpoint, uint64_t by_ms)
{
    const struct endpoints *endpoints = &call->handle->endpoints;
    uint64_t at_ms = call->deadline_ms - (call->deadline_ms - call->begun_ms) / NEARER_SHARE;

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *other = endpoints->list[i];

        if (other != endpoint && !candidates[i].excluded && candidates[i].class <= CHOICE_BEHIND &&
            other->health.state != HEALTH_NEW &&
            other->health.round_trip_ms < endpoint->health.round_trip_ms) {
            return by_ms != 0 && by_ms < at_ms ? by_ms : at_ms;
        }
    }
    return by_ms;
}

/* Choose the next node, to which the attempt holds a reference. Returns false if all were tried. */
static bool choose(struct call *call, struct attempt *attempt)
{
    struct quadhsm *handle = call->handle;
    struct choice_candidate candidates[ENDPOINTS_MAX];
    bool first = call->round.tried_count == 0 && call->attempt_count == 0;
    size_t current = CHOICE_NONE, best;

    handle_lock(handle);
    handle_candidates(handle, call->once, candidates);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct endpoint *candidate = handle->endpoints.list[i];

        if (was_tried(call, candidate) ||
            (call->only != NULL && strcmp(endpoint_node(candidate), call->only) != 0)) {
            candidates[i].excluded = true;
        }
        /* In a lost history a version can be another key, whose ciphertexts nobody could open. */
        if (candidate->health.strayed && kind_uses_keys(call->request) &&
            call_can_spare_strayed(call)) {
            candidates[i].excluded = true;
        }
        /* An answer after the deadline is worse than one from a doubtful node. */
        if (call->urgent && candidate->health.round_trip_ms >= call->limit_ms &&
            candidates[i].class < CHOICE_UNABLE) {
            candidates[i].class = CHOICE_UNABLE;
        }
        if (first && candidate == handle->current) {
            current = i;
        }
    }
    if (first && handle->config->spread && call->only == NULL) {
        best = choice_spread(candidates, handle->endpoints.count, handle->turn++);
    } else {
        best = choice_best(candidates, handle->endpoints.count, current);
    }
    if (best != CHOICE_NONE) {
        attempt->endpoint = endpoint_ref(handle->endpoints.list[best]);
        attempt->endpoint->in_flight++;
        if (first && call_is_quick(call) && call->only == NULL &&
            candidates[best].class == CHOICE_READY) {
            go_on_with(handle, attempt->endpoint);
        }
        consider(call, attempt);
        if (call->urgent) {
            uint64_t now_ms = attempt->begun_ns / 1000000u;
            uint64_t by_ms =
                attempt->backup ? next_by_ms(call, candidates, attempt->endpoint, now_ms) : 0;

            attempt->next_by_ms = nearer_by_ms(call, candidates, attempt->endpoint, by_ms);
        }
    }
    handle_unlock(handle);
    return best != CHOICE_NONE;
}

/* ---- the channel ---- */

/* Pin the certificate for this call, because it may be renewed while the call runs. */
static void keep_certificate(struct call *call, const struct shared_channel *shared)
{
    if (call->once && call->certificate == NULL) {
        call->certificate = (X509 *)(uintptr_t)channel_certificate(shared_channel_channel(shared));
        (void)X509_up_ref(call->certificate);
    }
}

/* Drop a channel that the peer has closed, and take another. */
static void discard_channel(struct call *call, struct attempt *attempt)
{
    struct shared_channel *unused;

    handle_lock(call->handle);
    (void)pool_drop(&attempt->endpoint->pool, attempt->shared); /* this call still uses it */
    unused = pool_leave(attempt->shared, attempt->begun_ns / 1000000u);
    consider(call, attempt);
    handle_unlock(call->handle);
    shared_channel_close(unused);
}

/* A call waits for a name only if no other node may answer it. Without a thread the lookup may
 * block, and the nodes get that time back. */
static void look_up(struct call *call, struct attempt *attempt)
{
    bool early = call->attempt_count > 0 && call->report.round < LOOKUP_ROUNDS;
    struct lookup_wish wish = {.until_ms = call->only != NULL ? call->deadline_ms : 0,
                               .limit_ms = early ? 0 : call->deadline_ms - call->refund_ms,
                               .only = call->only != NULL};
    uint64_t blocked_ms, refund_ms;

    handle_lock(call->handle);
    blocked_ms = call->handle->blocked_ms;
    handle_unlock(call->handle);
    (void)lookup_ask(call->handle, attempt->endpoint, &wish);
    handle_lock(call->handle);
    refund_ms = lookup_refund_ms(call->handle, blocked_ms);
    handle_unlock(call->handle);
    if (refund_ms > 0) {
        call->refund_ms += refund_ms;
        call->deadline_ms += refund_ms;
        attempt->begun_ns = clock_monotonic_ns();
    }
}

static QH_RESULT make_channel(struct call *call, struct attempt *attempt)
{
    struct channel *channel;
    enum qh_err err;

    look_up(call, attempt);
    err = handle_connect(call->handle, attempt->endpoint, call->certificate, &channel);
    if (err != QH_OK) {
        return err;
    }
    err = shared_channel_new(channel, &attempt->shared);
    if (err != QH_OK) {
        channel_close(channel);
        return err;
    }
    handle_lock(call->handle);
    (void)pool_add(&attempt->endpoint->pool, attempt->shared, 1, kind_is_bulky(call->request),
                   attempt->begun_ns / 1000000u); /* this call uses it */
    handle_unlock(call->handle);
    return QH_OK;
}

static QH_RESULT get_channel(struct call *call, struct attempt *attempt)
{
    /* A channel may break after this check. The call then goes on at another node. */
    while (attempt->shared != NULL && !attempt->fresh && !shared_channel_usable(attempt->shared)) {
        discard_channel(call, attempt);
    }
    attempt->reused = attempt->shared != NULL;
    return attempt->reused ? QH_OK : make_channel(call, attempt);
}

/* ---- the request ---- */

/* Keys must stay usable while the only nodes left are behind what this client has seen. Such a node
 * gets a little time to catch up. Once it has said that it is behind, it is asked to use the
 * records that it has. The node itself decides whether it is too far behind for that. */
static void allow_behind(const struct call *call, struct attempt *attempt)
{
    Quadhsm__Request *request = call->request;

    request->level = call->level;
    request->min_revision = call->min_revision;
    attempt->min_revision = call->min_revision;
    attempt->lowered = call->min_revision < call->wanted_revision;
    if (!kind_uses_keys(request) || call->level != QUADHSM__LEVEL__LEVEL_SESSION ||
        attempt->ahead) {
        return;
    }
    if (attempt->told) {
        attempt->lowered = true;
        request->level = QUADHSM__LEVEL__LEVEL_LOCAL;
        request->min_revision = 0;
    } else {
        unsigned wait_ms = call->limit_ms / 5u < CATCH_UP_MS ? call->limit_ms / 5u : CATCH_UP_MS;

        request->timeout_ms = request->timeout_ms < wait_ms ? request->timeout_ms : wait_ms;
        attempt->provisional = call->urgent;
    }
}

static struct exchange *free_exchange(struct call *call)
{
    struct exchange *exchange = call->exchanges;

    while (exchange->shared != NULL) {
        exchange++; /* there is one exchange per attempt */
    }
    return exchange;
}

/* Submit the request with the time that is left now. */
static QH_RESULT submit(struct call *call, struct attempt *attempt)
{
    Quadhsm__Request *request = call->request;
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = call->deadline_ms > now_ms ? call->deadline_ms - now_ms : 1u;
    struct buffer frame;
    enum qh_err err;

    request->id = atomic_fetch_add(&call->handle->next_id, 1) + 1;
    request->timeout_ms = (uint32_t)(left_ms > 4u * call->margin_ms ? left_ms - call->margin_ms
                                                                    : (left_ms * 3u + 3u) / 4u);
    request->work_ms = call->work_ms + call->queue_ms;
    allow_behind(call, attempt);
    err = wire_pack(&request->base, &frame);
    if (err == QH_OK) {
        attempt->exchange = free_exchange(call);
        err = shared_channel_begin(attempt->shared, attempt->exchange, frame.base, frame.size,
                                   request->id);
        wire_frame_free(&frame);
    }
    return err;
}

/* The source address is not checked earlier, because a machine may get it later. */
static void note_no_channel(struct call *call, const struct attempt *attempt, enum qh_err err)
{
    const struct quadhsm *handle = call->handle;
    char text[REPORT_TEXT_ROOM] = "";
    int errnum = errno;

    if (err == QH_ECONN) {
        (void)snprintf(text, sizeof text, "%s: %s", err_message(err), strerror(errnum));
    } else if (err == QH_ESYSTEM && errnum == EADDRNOTAVAIL) {
        (void)snprintf(text, sizeof text,
                       "source: %.64s is no address of this machine; correct or remove the key",
                       handle->config->source);
    } else if (err == QH_ESYSTEM) {
        (void)snprintf(text, sizeof text, "cannot open a socket: %s%s", strerror(errnum),
                       errnum == EMFILE ? " (raise `ulimit -n`)" : "");
    }
    call_note(call, attempt->endpoint, err == QH_ENOTFOUND ? QH_ECONN : err, text);
}

/* Returns false if the attempt has already failed. */
static bool begin(struct call *call, struct attempt *attempt)
{
    enum qh_err err = get_channel(call, attempt);

    if (err != QH_OK) {
        note_no_channel(call, attempt, err);
        handle_endpoint_failed(call->handle, attempt->endpoint);
        call_let_go(call, attempt);
        return false;
    }
    keep_certificate(call, attempt->shared);
    err = submit(call, attempt);
    if (err != QH_OK) {
        const char *limit = err == QH_ELIMIT ? explain_take_limit() : NULL;

        error_set_detail("%s", limit != NULL ? limit : "");
        call_let_go(call, attempt);
        call_end(call, err); /* too large for a frame, or out of memory */
        return true;
    }
    call_plan(call, attempt);
    call->attempts[call->attempt_count++] = *attempt;
    if (atomic_load(&attempt->exchange->state) == EXCHANGE_FAILED) {
        call_take_failure(call, call->attempt_count - 1);
        return false;
    }
    return true;
}

static struct attempt new_attempt(const struct call *call)
{
    bool sized = call->urgent || kind_is_bulky(call->request);

    return (struct attempt){.begun_ns = clock_monotonic_ns(),
                            .backup = call->attempt_count > 0,
                            .size = sized ? quadhsm__request__get_packed_size(call->request) : 0};
}

void call_redial(struct call *call)
{
    struct attempt attempt = new_attempt(call);

    QH_ASSERT(call->attempt_count < CALL_ATTEMPTS_MAX);
    attempt.endpoint = call->attempts[call->attempt_count - 1].endpoint;
    attempt.redial = true;
    handle_lock(call->handle);
    endpoint_ref(attempt.endpoint)->in_flight++;
    consider(call, &attempt);
    handle_unlock(call->handle);
    if (!begin(call, &attempt)) {
        call->look_at_ms = CALL_NEVER;
    }
}

bool call_begin_next(struct call *call)
{
    struct attempt attempt = new_attempt(call);

    QH_ASSERT(call->attempt_count < CALL_ATTEMPTS_MAX);
    call->hedge_at_ms = call->look_at_ms = CALL_NEVER;
    while (choose(call, &attempt)) {
        if (call->round.tried_count < ENDPOINTS_MAX) {
            call->round.tried[call->round.tried_count++] = attempt.endpoint;
        }
        if (begin(call, &attempt)) {
            return true;
        }
        /* An attempt that failed at once, for example at a closed port, is not hedged. */
        call->hedge_at_ms = call->look_at_ms = CALL_NEVER;
        attempt = new_attempt(call);
    }
    return false;
}
