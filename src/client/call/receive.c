/* Waits for the attempts of a call, and tells the policy how each stands or has ended. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/core/error.h"
#include "client/core/notice.h"
#include "wire/frame.h"

_Static_assert(ATTEMPT_PING_MIN_MS > CHANNEL_WAIT_MS + 1, "the first wait can use channel_wait()");

/* Take the lock for a report about @endpoint. Returns the time of its next probe. */
static uint64_t begin_report(struct call *call, const struct endpoint *endpoint)
{
    handle_lock(call->handle);
    handle_update_balancer(call->handle);
    return endpoint->health.next_probe_ms;
}

/* The policy may have asked for an earlier probe. */
static void end_report(struct call *call, const struct endpoint *endpoint, uint64_t next_probe_ms)
{
    if (endpoint->health.next_probe_ms < next_probe_ms) {
        prober_wake(&call->handle->prober);
    }
}

static void trace_failure(const struct call *call, const char *node, enum qh_err err,
                          const char *text)
{
    if (notice_traces()) {
        notice_trace("request %s: %s fails: %s", kind_name(call->request), node,
                     text[0] != '\0' ? text : err_message(err));
    }
}

void call_release(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    struct shared_channel *unused = NULL;

    if (link->shared != NULL) {
        unused = pool_leave(link->shared, call->policy.time.seen_ms);
    }
    endpoint_unref(link->endpoint);
    link->endpoint = NULL;
    link->shared = NULL;
    if (unused != NULL) {
        handle_unlock(call->handle);
        shared_channel_close(unused);
        handle_lock(call->handle);
    }
}

/* ---- no answer ---- */

void call_abandon(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    char buffer[ENDPOINT_TEXT_ROOM];
    uint64_t next_probe_ms;
    const char *node;
    bool sent;

    handle_unlock(call->handle);
    sent = shared_channel_end(&link->exchange);
    next_probe_ms = begin_report(call, link->endpoint);
    node = endpoint_text(link->endpoint, buffer);
    trace_failure(call, node, QH_ETIMEOUT, "no answer");
    if (failover_abandoned(&call->policy, slot, node, sent, clock_monotonic_ms())) {
        (void)pool_drop(&link->endpoint->pool, link->shared); /* this call still uses it */
    }
    end_report(call, link->endpoint, next_probe_ms);
    call_release(call, slot);
}

void call_take_failure(struct call *call, size_t slot, struct failover_failure failure)
{
    struct endpoint *endpoint = call->links[slot].endpoint;
    char buffer[ENDPOINT_TEXT_ROOM], text[REPORT_TEXT_ROOM];
    const char *node;

    if (failure.err == QH_ECONN) {
        (void)snprintf(text, sizeof text, "%s", failure.text);
        lookup_explain(endpoint, text, sizeof text);
        failure.text = text;
        failure.resolving = lookup_is_pending(endpoint);
    }
    handle_endpoint_failed(call->handle, endpoint);
    handle_lock(call->handle);
    node = endpoint_text(endpoint, buffer);
    trace_failure(call, node, failure.err, failure.text);
    failover_failed(&call->policy, slot, node, &failure, clock_monotonic_ms());
    call_release(call, slot);
}

void call_take_broken(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    const struct channel *channel = shared_channel_channel(link->shared);
    bool sent = shared_channel_end(&link->exchange);

    if (channel_timed_out(channel)) {
        handle_lock(call->handle);
        link->endpoint->stuck_ms = clock_monotonic_ms();
        handle_unlock(call->handle);
    }
    if (channel_node(channel)[0] == '\0') {
        handle_lock(call->handle);
        endpoint_leave_address(link->endpoint, channel_address(channel));
        handle_unlock(call->handle);
    }
    call_take_failure(call, slot,
                      (struct failover_failure){.err = channel_error(channel),
                                                .text = channel_error_text(channel),
                                                .sent = sent,
                                                .explained = channel_timed_out(channel) ||
                                                             channel_was_closed(channel),
                                                .accepted = channel_was_accepted(channel)});
}

/* Called without the lock, and returns with it. */
static void take_signs(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    struct attempt_signs signs = shared_channel_signs(&link->exchange);
    uint64_t next_probe_ms = begin_report(call, link->endpoint);

    /* Another thread may have received the answer while this one waited for the lock. */
    signs.unread |= atomic_load(&link->exchange.state) != EXCHANGE_WAITING;
    failover_observe(&call->policy, slot, &signs, clock_monotonic_ms());
    end_report(call, link->endpoint, next_probe_ms);
}

/* ---- an answer ---- */

static void log_answer(struct call *call, const struct endpoint *endpoint,
                       const Quadhsm__Response *response, const struct failover_news *news)
{
    const struct failover *policy = &call->policy;

    if (news->lost_revision != 0) {
        handle_note_loss(call->handle, news->lost_revision);
    }
    if (news->went_back) {
        notice_warning("no node offers revision %" PRIu64 ", which this process has seen, so it "
                       "went back to revision %" PRIu64 " of node %s, and may miss recent "
                       "changes; run `quadhsm cluster status`",
                       policy->freshness.wanted, endpoint->health.revision, endpoint->seen);
    }
    if (!policy->answered && news->err != QH_OK) {
        trace_failure(call, endpoint->seen, news->err, response->detail);
    } else if (policy->answered && policy->terms.traits.quick && policy->options.only == NULL) {
        region_log_answer(&call->handle->region_log, &call->handle->balancer, endpoint,
                          policy->terms.traits.kind, policy->time.seen_ms);
    }
}

/* Called without the lock, and returns with it. */
static void take_answer(struct call *call, size_t slot)
{
    struct call_link *link = &call->links[slot];
    struct endpoint *endpoint = link->endpoint;
    Quadhsm__Response *response = shared_channel_take(&link->exchange);
    const struct channel *channel = shared_channel_channel(link->shared);
    const char *node = channel_node(channel);
    bool redial = call->policy.attempts[slot].cause == ATTEMPT_REDIAL;
    struct failover_news news;
    uint64_t next_probe_ms;

    error_set_node(node);
    (void)shared_channel_end(&link->exchange);
    if (response->error == QH_ENOTENROLLED) {
        (void)handle_drop_refused(call->handle, endpoint, channel);
    }
    next_probe_ms = begin_report(call, endpoint);
    if (strcmp(endpoint->seen, node) != 0) {
        (void)snprintf(endpoint->seen, sizeof endpoint->seen, "%s", node);
    }
    call->handle->served = true;
    news = failover_answered(&call->policy, slot, node, response, clock_monotonic_ms());
    log_answer(call, endpoint, response, &news);
    end_report(call, endpoint, next_probe_ms);
    if (call->policy.answered) {
        call->response = response;
        call->round_trip_ms = health_base_ms(&endpoint->health);
    } else {
        wire_message_free(&response->base);
    }
    call_release(call, slot);
    if (redial) {
        handle_distrust_idle(call->handle);
    }
}

/* ---- waiting ---- */

/* Called without the lock, and returns with it. */
static void report(struct call *call, size_t slot)
{
    switch (atomic_load(&call->links[slot].exchange.state)) {
    case EXCHANGE_ANSWERED:
        take_answer(call, slot);
        break;
    case EXCHANGE_FAILED:
        call_take_broken(call, slot);
        break;
    default:
        take_signs(call, slot);
        break;
    }
}

size_t call_exchanges(struct call *call, struct exchange **ret_exchanges)
{
    size_t count = 0;

    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (call->links[slot].endpoint != NULL) {
            ret_exchanges[count++] = &call->links[slot].exchange;
        }
    }
    return count;
}

void call_report(struct call *call)
{
    bool locked = false;

    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (call->links[slot].endpoint == NULL || call->policy.state >= FAILOVER_CLOSING) {
            continue;
        }
        if (locked) {
            handle_unlock(call->handle);
        }
        report(call, slot);
        locked = true;
    }
    if (!locked) {
        handle_lock(call->handle);
    }
}

void call_wait(struct call *call, uint64_t until_ms)
{
    struct exchange *exchanges[FAILOVER_ATTEMPTS_MAX];
    size_t count = call_exchanges(call, exchanges);

    handle_unlock(call->handle);
    if (count == 0) {
        thread_sleep_us((until_ms - call->policy.time.seen_ms) * 1000u);
    } else {
        shared_channel_wait(exchanges, count, until_ms);
    }
    call_report(call);
}
