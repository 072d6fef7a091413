/* Handles the outcome of each attempt: an answer, a failure, or being abandoned. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/core/error.h"
#include "client/core/notice.h"
#include "client/policy/classify.h"
#include "client/policy/portion.h"
#include "wire/detail.h"
#include "wire/frame.h"

#define BEHIND_MS 2000u  /* a node counts as behind so long after saying so, plus round trips */
#define REFUSED_MS 2000u /* how long other nodes are preferred to one that has refused a ticket */

bool call_is_quick(const struct call *call)
{
    return call->kind == HEDGE_READ || call->kind == HEDGE_USE || call->kind == HEDGE_USE_RSA ||
           call->kind == HEDGE_USE_STREAM || call->kind == HEDGE_USE_MANY;
}

void call_note(struct call *call, const struct endpoint *endpoint, enum qh_err err,
               const char *text)
{
    char buffer[ENDPOINT_TEXT_ROOM], name[ENDPOINT_TEXT_ROOM];
    char reason[REPORT_TEXT_ROOM];

    handle_lock(call->handle);
    (void)snprintf(name, sizeof name, "%s", endpoint_text(endpoint, buffer));
    handle_unlock(call->handle);
    (void)snprintf(reason, sizeof reason, "%s", text);
    if (err == QH_ECONN) {
        lookup_explain(endpoint, reason, sizeof reason);
    }
    report_add(&call->report, name, err, reason);
    if (notice_traces()) {
        notice_trace("request %s: %s fails: %s", kind_name(call->request), name,
                     reason[0] != '\0' ? reason : err_message(err));
    }
    if (kind_verdict(call->request, err) == KIND_ELSEWHERE) {
        call->round.hopeful = true;
    }
    if (detail_reason_of(err, 0, text) == DETAIL_REASON_PIN_WRONG) {
        call->pin_wrong = call->handle->believes_wrong_pin;
    } else if (detail_reason_of(err, 0, text) == DETAIL_REASON_CREDENTIAL_UNKNOWN) {
        call->credential_unknown = true;
    } else if (err != QH_ECONN || lookup_is_pending(endpoint)) {
        call->round.uncertain = true;
    }
    call->maybe_done = call->maybe_done || (call->once && err == QH_EUNKNOWN);
}

/* Remove the attempt at @index from the list. The caller then owns its channel and its node. */
static struct attempt take_out(struct call *call, size_t index)
{
    struct attempt attempt = call->attempts[index];

    call->attempt_count--;
    memmove(&call->attempts[index], &call->attempts[index + 1],
            (call->attempt_count - index) * sizeof attempt);
    return attempt;
}

/* The caller holds the lock, and closes the returned channel, if any, after unlocking. */
static struct shared_channel *leave_channel(const struct attempt *attempt, uint64_t now_ms)
{
    if (attempt->shared == NULL) {
        return NULL;
    }
    if (attempt->exchange != NULL) {
        attempt->exchange->shared = NULL;
    }
    return pool_leave(attempt->shared, now_ms);
}

/* The caller holds the lock. */
static void leave_endpoint(struct attempt *attempt)
{
    attempt->endpoint->in_flight--;
    endpoint_unref(attempt->endpoint);
}

void call_let_go(struct call *call, struct attempt *attempt)
{
    struct shared_channel *unused;

    handle_lock(call->handle);
    unused = leave_channel(attempt, clock_monotonic_ms());
    attempt->shared = NULL;
    leave_endpoint(attempt);
    handle_unlock(call->handle);
    shared_channel_close(unused);
}

void call_abandon(struct call *call, size_t index, bool late)
{
    struct attempt attempt = take_out(call, index);
    uint64_t now_ms = clock_monotonic_ms();
    bool overdue = late || now_ms >= attempt.late_at_ms;
    bool silent = shared_channel_silent(attempt.exchange);
    bool sent = shared_channel_end(attempt.exchange);

    call->maybe_done = call->maybe_done || (sent && call->once);
    if (attempt.redial && !sent) {
        handle_lock(call->handle); /* no call may be left to finish the handshake */
        (void)pool_drop(&attempt.endpoint->pool, attempt.shared);
        handle_unlock(call->handle);
    }
    if (overdue || attempt.missed) {
        handle_lock(call->handle);
        /* The node may be healthy, and only this connection broken. */
        if (silent && overdue) {
            (void)pool_drop(&attempt.endpoint->pool, attempt.shared); /* this call still uses it */
        }
        /* A late answer to a quick request makes the node suspect. If the request depends on other
         * nodes, the node is only probed. */
        if (call_is_quick(call)) {
            health_late(&attempt.endpoint->health, now_ms);
        } else {
            health_hurry(&attempt.endpoint->health, now_ms);
        }
        if (attempt.stuck && call->kind != HEDGE_LOGIN && (late || call->response != NULL)) {
            health_stuck(&attempt.endpoint->health, call->once, now_ms);
        }
        prober_wake(&call->handle->prober);
        handle_unlock(call->handle);
    }
    call_let_go(call, &attempt);
}

void call_take_failure(struct call *call, size_t index)
{
    struct attempt attempt = take_out(call, index);
    const struct channel *channel = shared_channel_channel(attempt.shared);

    call_note(call, attempt.endpoint, channel_error(channel), channel_error_text(channel));
    call->round.reused_failed = call->round.reused_failed || attempt.reused;
    call->accepted = call->accepted || channel_was_accepted(channel);
    if (shared_channel_end(attempt.exchange) && call->once) {
        call->maybe_done = true;
    }
    handle_lock(call->handle);
    attempt.endpoint->health.failed_calls++;
    if (channel_node(channel)[0] == '\0') {
        endpoint_leave_address(attempt.endpoint, channel_address(channel));
    }
    handle_unlock(call->handle);
    handle_endpoint_failed(call->handle, attempt.endpoint);
    call_let_go(call, &attempt);
}

static void update_readiness(struct endpoint *endpoint, const Quadhsm__Response *response,
                             uint64_t now_ms)
{
    struct health *health = &endpoint->health;
    enum qh_err err = (enum qh_err)response->error;

    if (err == QH_ESTALE) {
        endpoint->behind_until_ms = now_ms + BEHIND_MS + (uint64_t)(8.0 * health->round_trip_ms);
        health_behind(health, response->revision);
    }
    if (err == QH_ELOCKED) {
        health_refused(health, QUADHSM_LOCKED, now_ms);
    } else if (err == QH_ECANCELED) {
        health_refused(health, QUADHSM_DRAINING, now_ms);
    } else if (err == QH_EUNINITIALIZED || err == QH_EGENERATION) {
        health_refused(health, QUADHSM_UNINITIALIZED, now_ms);
    }
}

/* Update the node's health from its answer. The caller holds the lock. */
static void learn(struct call *call, const struct attempt *attempt,
                  const Quadhsm__Response *response, bool final, uint64_t now_ns)
{
    struct endpoint *endpoint = attempt->endpoint;
    const char *node = channel_node(shared_channel_channel(attempt->shared));

    if (strcmp(endpoint->seen, node) != 0) {
        (void)snprintf(endpoint->seen, sizeof endpoint->seen, "%s", node);
    }
    health_answered(&endpoint->health, response->revision, now_ns / 1000000u);
    if (endpoint->health.state == HEALTH_DOWN) {
        prober_wake(&call->handle->prober);
    }
    call->handle->served = true;
    endpoint->health.calls++;
    update_readiness(endpoint, response, now_ns / 1000000u);
    if (!final && refusal_is((enum qh_err)response->error)) {
        endpoint->refused_until_ms = now_ns / 1000000u + REFUSED_MS;
    }
    if (final && attempt->reused && !attempt->redial && !attempt->unattended) {
        hedge_learn(&call->handle->hedge, call->kind, (double)(now_ns - attempt->begun_ns) / 1e6,
                    endpoint->health.round_trip_ms);
    }
}

/* A node that is behind may not know a key or a login that is newer than its records, so it cannot
 * say that there is no such key. Nodes of the first release nevertheless refuse such a login,
 * always without a detail. */
static enum qh_err read_error(const struct call *call, const struct attempt *attempt,
                              Quadhsm__Response *response)
{
    enum qh_err err = (enum qh_err)response->error;
    bool unknown = err == QH_ENOTFOUND || (err == QH_ETICKET && response->detail[0] == '\0');

    /* The node has compared the revision with one of another history. A use was lowered instead. */
    if (attempt->strayed && attempt->min_revision > 0 && !call->once &&
        !kind_uses_keys(call->request)) {
        return QH_ESTALE;
    }
    if (!refusal_is(err) && kind_verdict(call->request, err) == KIND_FINAL &&
        call_is_overruled(call, attempt, response)) {
        return QH_ESTALE;
    }
    if (err == QH_OK && call->request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        return portion_judge(call->request, attempt->lowered, response);
    }
    return attempt->lowered && unknown ? QH_ESTALE : err;
}

/* Return true if @err refuses the login and another node may be asked about it. */
static bool is_refusal(const struct call *call, enum qh_err err)
{
    return refusal_is(err) && call->request->ticket.len > 0 && call->only == NULL;
}

void call_take_answer(struct call *call, size_t index)
{
    struct attempt attempt = take_out(call, index);
    Quadhsm__Response *response = shared_channel_take(attempt.exchange);
    const char *node = channel_node(shared_channel_channel(attempt.shared));
    uint64_t now_ns = clock_monotonic_ns();
    enum qh_err err = read_error(call, &attempt, response);
    bool final = kind_verdict(call->request, err) == KIND_FINAL && !is_refusal(call, err);
    struct shared_channel *unused = NULL;

    error_set_node(node);
    shared_channel_end(attempt.exchange);
    handle_lock(call->handle);
    learn(call, &attempt, response, final, now_ns);
    call_take_revision(call, &attempt, response, final, now_ns / 1000000u);
    if (final) {
        unused = leave_channel(&attempt, now_ns / 1000000u);
        leave_endpoint(&attempt);
    }
    handle_unlock(call->handle);
    shared_channel_close(unused);
    if (attempt.redial) {
        call_distrust_idle(call, now_ns / 1000000u);
    }
    if (!final) {
        bool stranded = err == QH_ESTALE && call_is_stranded(call, &attempt);

        refusal_note(&call->refusal, node, err);
        /* Silent nodes can make the next round begin after the deadline. */
        for (size_t i = 0; attempt.provisional && i < call->round.tried_count; i++) {
            if (call->round.tried[i] == attempt.endpoint && response->error == QH_ESTALE) {
                call->round.tried[i] = call->round.tried[--call->round.tried_count];
            }
        }
        if (err == QH_ENOTENROLLED) {
            (void)handle_drop_refused(call->handle, attempt.endpoint,
                                      shared_channel_channel(attempt.shared));
        }
        error_add_reason(detail_reason_of(response->error, response->reason, response->detail));
        call_note(call, attempt.endpoint, err, response->detail);
        call_let_go(call, &attempt);
        wire_message_free(&response->base);
        if (refusal_agreed(&call->refusal, err)) {
            call_end(call, QH_ETICKET);
        } else if (stranded || call_is_refused_by_all(call)) {
            call_end(call, err);
        }
    } else if (err != QH_OK) {
        error_set_reason(detail_reason_of(response->error, response->reason, response->detail));
        error_set_detail("%s", response->detail);
        handle_name_client(call->handle, err);
        wire_message_free(&response->base);
        call_end(call, err);
    } else {
        call->response = response;
        call_end(call, QH_OK);
    }
}
