/* Drives a call on the caller's thread: it asks the policy for the next action until there is a
 * result. */
#include "client/call/call.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/os/fork.h"
#include "base/shield.h"
#include "client/call/call_private.h"
#include "client/cluster/greeting.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/cluster/probe.h"
#include "client/cluster/process.h"
#include "client/core/error.h"
#include "client/core/guest.h"
#include "client/core/call_options.h"
#include "client/core/notice.h"
#include "client/core/reference.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

/* ---- the loop ---- */

static void ping(struct call *call, size_t slot)
{
    handle_unlock(call->handle);
    shared_channel_ping(call->links[slot].shared, atomic_fetch_add(&call->handle->next_id, 1) + 1);
    handle_lock(call->handle);
}

struct failover_action call_advance(struct call *call)
{
    for (;;) {
        struct failover_action action;

        handle_update_balancer(call->handle);
        action = failover_step(&call->policy, clock_monotonic_ms());
        switch (action.verb) {
        case FAILOVER_SEND:
            call_send(call, action.slot);
            break;
        case FAILOVER_PING:
            ping(call, action.slot);
            break;
        case FAILOVER_ABANDON:
            call_abandon(call, action.slot);
            break;
        case FAILOVER_WAIT:
        case FAILOVER_RETURN:
            return action;
        }
    }
}

/* Long work can take minutes, in which a handle without a thread would probe no node. */
static void probe_during_work(struct call *call)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (now_ms < call->probed_ms + HEALTH_PROBE_MS) {
        return;
    }
    call->probed_ms = now_ms;
    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (call->links[slot].endpoint != NULL) {
            health_probe_by(&call->links[slot].endpoint->health, now_ms);
        }
    }
    probe_watch(call->handle);
}

static void run(struct call *call)
{
    struct failover_action action;

    while ((action = call_advance(call)).verb == FAILOVER_WAIT) {
        call_wait(call, action.until_ms);
        if (call->policy.terms.traits.work_ms > 0 && call->policy.state < FAILOVER_CLOSING) {
            probe_during_work(call);
        }
    }
}

/* ---- the beginning and the end ---- */

static _Thread_local struct strikes *carried;

void client_call_carry(struct strikes *strikes)
{
    carried = strikes;
}

static struct call_limits usual_limits(struct quadhsm *handle)
{
    return (struct call_limits){
        .timeout_ms = atomic_load(&handle->timeout_ms),
        .timeout_given = atomic_load(&handle->timeout_given),
        .deadline_ms = atomic_load(&handle->deadline_ms),
        .thread = call_options_of_thread(),
        .strikes = carried,
    };
}

static struct failover_options options_of(struct quadhsm *handle, const char *only,
                                          struct call_limits limits, uint64_t now_ns)
{
    return (struct failover_options){
        .timeout_ms = limits.timeout_ms,
        .timeout_given = limits.timeout_given,
        .deadline_ms = limits.deadline_ms,
        .thread = limits.thread,
        .only = only,
        .random = (uint32_t)(now_ns / 128u),
        .first = !handle->served,
        .interactive = handle->interactive,
        .shares_threads = call_options_shares_threads(),
        .believes_wrong_pin = handle->believes_wrong_pin,
        .fail_fast_without_quorum = handle->config->fail_fast_without_quorum,
        .strikes = limits.strikes,
    };
}

/* The first calls of a process wait here until a node has answered a ping. That ping may already
 * bring the answer (greeting.h). */
static void wait_for_probes(struct call *call)
{
    struct quadhsm *handle = call->handle;
    struct failover *policy = &call->policy;
    bool greets = policy->options.only == NULL && greeting_begin(handle, call->request);
    uint64_t blocked_ms = handle->blocked_ms, now_ms;

    probe_prepare(handle, policy->terms.expiry_ms);
    call->refund_ms = lookup_refund_ms(handle, blocked_ms);
    now_ms = clock_monotonic_ms();
    /* Any other delay was a pause of the process, which the policy finds by itself. */
    if (handle->blocked_ms != blocked_ms ||
        (policy->options.first && now_ms <= policy->terms.expiry_ms + FAILOVER_PAUSE_MS)) {
        failover_resume(policy, call->refund_ms, now_ms);
    }
    call->response = greets ? greeting_end(handle) : NULL;
    if (call->response != NULL) {
        failover_cancel(policy, QH_OK);
    }
}

void call_open(struct call *call, struct quadhsm *handle, const char *only,
               Quadhsm__Request *request, struct call_limits limits)
{
    struct failover_options options;
    uint64_t now_ns;

    *call = (struct call){.handle = handle,
                          .request = request,
                          .strikes = limits.strikes,
                          .given_id = request->request_id,
                          .given_level = request->level};
    request->reference = wire_lend(reference_of_thread());
    request->caller = wire_lend(reference_caller());
    request->level = kind_level(request, (Quadhsm__Level)atomic_load(&handle->level));
    call->level = request->level;
    process_enter();
    handle_lock(handle);
    now_ns = clock_monotonic_ns();
    call->traced_ns = notice_traces() ? now_ns : 0;
    call->probed_ms = now_ns / 1000000u;
    handle->last_call_ms = now_ns / 1000000u; /* the first probe must not find the handle idle */
    if (call->given_id.len == 0 && (kind_is_once(request) || kind_uses_keys(request))) {
        request_ids_take(&handle->request_ids, call->id);
        request->request_id = (ProtobufCBinaryData){.data = call->id, .len = sizeof call->id};
    }
    options = options_of(handle, only, limits, now_ns);
    /* A question to a majority is latest.c's, which cannot split it. */
    options.splits = limits.strikes != NULL && call->level != QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    failover_begin(&call->policy, &handle->balancer, request, &options, now_ns / 1000000u);
    wait_for_probes(call);
    handle->calls++;
    handle->calls_peak = (unsigned)number_max(handle->calls_peak, handle->calls);
}

/* Run the call to its end. This releases the lock. */
static void call_close(struct call *call)
{
    run(call);
    if (call->strikes != NULL) {
        *call->strikes = call->policy.strikes;
    }
    call->handle->calls--;
    handle_unlock(call->handle);
    if (call->certificate != NULL) {
        fork_gate_enter();
        X509_free(call->certificate);
        fork_gate_leave();
    }
    call->request->request_id = call->given_id;
    call->request->level = call->given_level;
    call->request->reference = (ProtobufCBinaryData){0};
}

void call_cancel(struct call *call)
{
    failover_cancel(&call->policy, QH_ECANCELED);
    call_close(call);
}

struct call_result call_complete(struct call *call)
{
    struct call_result result = {.level = call->level};

    call_close(call);
    call_explain(call);
    result.err = call->policy.result;
    result.expiry_ms = call->policy.terms.expiry_ms;
    if (call->response != NULL) {
        result.answered = true;
        result.basis = call->response->basis;
    }
    if (result.err == QH_OK) {
        result.response = call->response;
    } else if (call->response != NULL) {
        wire_message_free(&call->response->base);
    }
    return result;
}

/* Other threads write to the exchanges of a call. A jump gives the stack that has them back to the
 * program, so it must wait for those that have not noticed the fault yet. */
static void leave_stack(void *data)
{
    struct call *call = data;

    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (call->links[slot].shared != NULL) {
            shared_channel_await_others(call->links[slot].shared);
        }
    }
}

struct call_result call_once(struct quadhsm *handle, const char *node, Quadhsm__Request *request)
{
    struct call call;
    struct call_limits limits;
    struct call_result result;

    error_clear();
    if (handle_is_broken(handle)) {
        guest_explain();
        return (struct call_result){.err = QH_ESYSTEM};
    }
    limits = usual_limits(handle);
    shield_hold(&call, leave_stack); /* before any lock, so that it is the last to be released */
    call_open(&call, handle, node, request, limits);
    result = call_complete(&call);
    shield_drop(&call);
    if (result.err == QH_OK && call.policy.terms.traits.changes) {
        confirm_change(handle, request, result.response->revision, result.expiry_ms);
    }
    return result;
}

static QH_RESULT hand_over(const struct call_result *result, Quadhsm__Response **ret_response)
{
    if (result->err == QH_OK) {
        *ret_response = result->response;
    }
    return result->err;
}

QH_RESULT client_call_node(struct quadhsm *handle, const char *node, Quadhsm__Request *request,
                           Quadhsm__Response **ret_response)
{
    struct call_result result = latest_call(handle, node, request);

    return hand_over(&result, ret_response);
}

QH_RESULT client_call(struct quadhsm *handle, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    return client_call_node(handle, NULL, request, ret_response);
}

/* ---- a call that is sent ahead ---- */

/* The time in which nobody has attended to the call counts neither against it nor against its node.
 * This takes the lock. */
static void resume(struct call *call)
{
    uint64_t now_ms;

    handle_lock(call->handle);
    now_ms = clock_monotonic_ms();
    failover_resume(&call->policy, now_ms - call->away_since_ms, now_ms);
}

struct call *client_call_ahead(struct quadhsm *handle, Quadhsm__Request *request)
{
    struct call *call = handle_is_broken(handle) ? NULL : malloc(sizeof *call);
    struct failover_action action;

    QH_ASSERT(kind_uses_keys(request));
    if (call == NULL) {
        return NULL;
    }
    call_open(call, handle, NULL, request, usual_limits(handle));
    /* It must not fail over, because an earlier request of its caller may have crashed the node. */
    handle_update_balancer(handle);
    action = failover_step(&call->policy, clock_monotonic_ms());
    if (action.verb == FAILOVER_SEND) {
        call_send(call, action.slot);
    }
    call->away_since_ms = call->policy.time.seen_ms;
    handle_unlock(handle);
    if (call->links[0].endpoint == NULL) {
        client_call_cancel(call);
        return NULL;
    }
    return call;
}

bool client_call_is_sent(const struct call *call)
{
    bool is_down;

    handle_lock(call->handle);
    is_down = call->links[0].endpoint->health.state == HEALTH_DOWN;
    handle_unlock(call->handle);
    return !is_down && shared_channel_sent(&call->links[0].exchange);
}

QH_RESULT client_call_collect(struct call *call, Quadhsm__Response **ret_response)
{
    struct call_result result;

    error_clear();
    resume(call);
    result = call_complete(call);
    latest_judge(call->handle, NULL, call->request, &result);
    free(call);
    return hand_over(&result, ret_response);
}

void client_call_cancel(struct call *call)
{
    resume(call);
    call_cancel(call);
    free(call);
}
