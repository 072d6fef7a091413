/* Gets a channel for an attempt, and sends the request on it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/explain.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

#define LOOKUP_ROUNDS 4u /* an open attempt gets so many before a lookup may hang again */

/* ---- a channel of the pool ---- */

/* Before a redial, keep other calls off the channels to that node which a firewall may have
 * forgotten. */
static void drop_silent_channels(struct call *call, size_t redial)
{
    struct endpoint *endpoint = call->links[redial].endpoint;

    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (slot != redial && call->links[slot].endpoint == endpoint) {
            (void)pool_drop(&endpoint->pool,
                            call->links[slot].shared); /* this call still uses it */
            handle_drop_quiet(call->handle, endpoint,
                              attempt_heard_ms(&call->policy.attempts[slot]));
        }
    }
}

/* Give the link a channel of the pool, if there is one, and prepare the request. Returns false if
 * the channel has been idle, so that the node may have closed it. */
static bool take_channel(struct call *call, size_t slot)
{
    const struct attempt_terms *terms = &call->policy.terms;
    struct call_link *link = &call->links[slot];
    struct pool_wish wish = {
        .certificate = call->certificate,
        .alone = terms->traits.bulky,
        .young = call->policy.attempts[slot].cause == ATTEMPT_REDIAL,
        .crowd = terms->has_deadline || link->endpoint->health.round_trip_ms >= HEDGE_FAR_MS,
        .spread = terms->traits.kind == HEDGE_USE_MANY,
    };
    enum attempt_connection connection = ATTEMPT_NEW;
    uint64_t now_ms = clock_monotonic_ms();
    bool fresh = true;

    link->shared = pool_take(&link->endpoint->pool, &wish, now_ms, &fresh);
    if (link->shared != NULL) {
        connection = pool_is_aged(link->shared, now_ms) ? ATTEMPT_AGED : ATTEMPT_REUSED;
    }
    failover_prepare(&call->policy, slot, connection, call->request, now_ms);
    return fresh;
}

/* Drop the channels that the node has closed. One may still break after this check, and the call
 * then goes on at another node. This releases the lock. */
static void take_open_channel(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    struct shared_channel *closed = NULL;

    for (;;) {
        bool fresh = take_channel(call, slot);

        handle_unlock(call->handle);
        shared_channel_close(closed);
        if (fresh || shared_channel_usable(link->shared)) {
            return;
        }
        handle_lock(call->handle);
        handle_update_balancer(call->handle);
        (void)pool_drop(&link->endpoint->pool, link->shared); /* this call still uses it */
        closed = pool_leave(link->shared, clock_monotonic_ms());
    }
}

/* ---- a new channel; all without the lock ---- */

/* A call waits for a name only if no other node may answer it. Without a thread the lookup may
 * block, and the nodes get that time back. */
static void look_up(struct call *call, size_t slot)
{
    struct failover *policy = &call->policy;
    bool only = policy->options.only != NULL;
    bool early = policy->open > 1 && policy->report.round < LOOKUP_ROUNDS;
    struct lookup_wish wish = {.until_ms = only ? policy->terms.expiry_ms : 0,
                               .limit_ms = early ? 0 : policy->terms.expiry_ms - call->refund_ms,
                               .only = only};
    uint64_t blocked_ms;

    handle_lock(call->handle);
    blocked_ms = call->handle->blocked_ms;
    handle_unlock(call->handle);
    (void)lookup_ask(call->handle, call->links[slot].endpoint, &wish);
    handle_lock(call->handle);
    if (only || call->handle->blocked_ms != blocked_ms) {
        uint64_t refund_ms = lookup_refund_ms(call->handle, blocked_ms);
        uint64_t now_ms = clock_monotonic_ms();

        call->refund_ms += refund_ms;
        handle_update_balancer(call->handle);
        failover_resume(policy, refund_ms, now_ms);
        failover_prepare(policy, slot, ATTEMPT_NEW, call->request, now_ms);
    }
    handle_unlock(call->handle);
}

static QH_RESULT make_channel(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    struct channel *channel;
    enum qh_err err;

    look_up(call, slot);
    err = handle_connect(call->handle, link->endpoint, call->certificate, &channel);
    if (err != QH_OK) {
        return err;
    }
    err = shared_channel_new(channel, &link->shared);
    if (err != QH_OK) {
        channel_close(channel);
        return err;
    }
    handle_lock(call->handle);
    (void)pool_add(&link->endpoint->pool, link->shared, 1, call->policy.terms.traits.bulky,
                   clock_monotonic_ms()); /* this call uses it */
    handle_unlock(call->handle);
    return QH_OK;
}

/* The source address is not checked earlier, because a machine may get it later. */
static void take_no_channel(struct call *call, size_t slot, enum qh_err err)
{
    char text[REPORT_TEXT_ROOM] = "";
    int errnum = errno;

    if (err == QH_ECONN) {
        (void)snprintf(text, sizeof text, "%s: %s", err_message(err), strerror(errnum));
    } else if (err == QH_ESYSTEM && errnum == EADDRNOTAVAIL) {
        (void)snprintf(text, sizeof text,
                       "source: %.64s is no address of this machine; correct or remove the key",
                       call->handle->config->source);
    } else if (err == QH_ESYSTEM) {
        (void)snprintf(text, sizeof text, "cannot open a socket: %s%s", strerror(errnum),
                       errnum == EMFILE ? " (raise `ulimit -n`)" : "");
    }
    call_take_failure(
        call, slot,
        (struct failover_failure){.err = err == QH_ENOTFOUND ? QH_ECONN : err, .text = text});
}

/* ---- the request ---- */

static QH_RESULT submit(struct call *call, size_t slot)
{
    Quadhsm__Ping ping = QUADHSM__PING__INIT;
    Quadhsm__Request check = MESSAGE_REQUEST(PING, ping, &ping);
    Quadhsm__Request *request = call->policy.attempts[slot].check ? &check : call->request;
    struct call_link *link = &call->links[slot];
    struct buffer frame;
    enum qh_err err;

    /* Pin the certificate for this call, because it may be renewed while the call runs. */
    if (call->policy.terms.traits.deduplicated && call->certificate == NULL) {
        call->certificate =
            (X509 *)(uintptr_t)channel_certificate(shared_channel_channel(link->shared));
        (void)X509_up_ref(call->certificate);
    }
    request->id = atomic_fetch_add(&call->handle->next_id, 1) + 1;
    err = wire_pack(&request->base, &frame);
    if (err != QH_OK) {
        return err;
    }
    err = shared_channel_begin(link->shared, &link->exchange, frame.base, frame.size, request->id);
    wire_frame_free(&frame);
    return err;
}

/* The request is too large for a frame, or memory has run out. No other node would help. */
static void take_unsendable(struct call *call, size_t slot, enum qh_err err)
{
    const char *limit = err == QH_ELIMIT ? explain_take_limit() : NULL;

    error_set_detail("%s", limit != NULL ? limit : "");
    handle_lock(call->handle);
    failover_cancel(&call->policy, err);
    (void)failover_abandoned(&call->policy, slot, "", false, clock_monotonic_ms());
    call_release(call, slot);
}

void call_send(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    enum qh_err err;

    link->endpoint = endpoint_ref(endpoint_of(call->policy.attempts[slot].node));
    if (call->policy.attempts[slot].cause == ATTEMPT_REDIAL) {
        drop_silent_channels(call, slot);
        handle_update_balancer(call->handle);
    }
    take_open_channel(call, slot);
    err = link->shared != NULL ? QH_OK : make_channel(call, slot);
    if (err != QH_OK) {
        take_no_channel(call, slot, err);
        return;
    }
    err = submit(call, slot);
    if (err != QH_OK) {
        take_unsendable(call, slot, err);
    } else if (atomic_load(&link->exchange.state) == EXCHANGE_FAILED) {
        call_take_broken(call, slot);
    } else {
        handle_lock(call->handle);
    }
}
