/* Runs the driver of call.c one step at a time. */
#include "client/call/stepwise.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/number.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/policy/classify.h"

QH_RESULT stepwise_begin(struct quadhsm *handle, Quadhsm__Request *request,
                         struct stepwise_limits limits, struct call **ret_call)
{
    const ProtobufCBinaryData reference = request->reference;
    const uint64_t now_ms = clock_monotonic_ms();
    struct call_limits given = {
        .timeout_ms =
            (unsigned)(number_max(limits.end_ms, now_ms + CALL_OPTIONS_LEAST_MS) - now_ms),
        .timeout_given = true,
        .strikes = limits.strikes};
    struct call *call = malloc(sizeof *call);

    QH_ASSERT(kind_uses_keys(request));
    if (call == NULL) {
        return QH_ENOMEM;
    }
    if (limits.deadline_ms != 0) {
        given.thread.deadline_ms = (unsigned)number_max(limits.deadline_ms, CALL_OPTIONS_LEAST_MS);
        given.thread.end_ms = limits.end_ms;
        given.timeout_ms++; /* The policy ignores an end that is not before the timeout. */
    }
    call_open(call, handle, NULL, request, given);
    request->reference = reference;
    handle_unlock(handle);
    *ret_call = call;
    return QH_OK;
}

uint64_t stepwise_due_ms(const struct call *call)
{
    return call->policy.state == FAILOVER_NEW ? 0 : call->policy.time.wake_ms;
}

size_t stepwise_exchanges(struct call *call, struct exchange **ret_exchanges)
{
    return call_exchanges(call, ret_exchanges);
}

bool stepwise_is_sent(struct call *call)
{
    struct exchange *exchanges[FAILOVER_ATTEMPTS_MAX];

    for (size_t i = call_exchanges(call, exchanges); i-- > 0;) {
        if (shared_channel_sent(exchanges[i])) {
            return true;
        }
    }
    return false;
}

static bool has_news(struct call *call)
{
    struct exchange *exchanges[FAILOVER_ATTEMPTS_MAX];

    for (size_t i = call_exchanges(call, exchanges); i-- > 0;) {
        if (atomic_load(&exchanges[i]->state) != EXCHANGE_WAITING) {
            return true;
        }
    }
    return false;
}

bool stepwise_step(struct call *call, uint64_t now_ms)
{
    bool done;

    if (now_ms < stepwise_due_ms(call) && !has_news(call)) {
        return false;
    }
    error_clear();
    call_report(call);
    done = call_advance(call).verb == FAILOVER_RETURN;
    handle_unlock(call->handle);
    return done;
}

enum qh_err stepwise_obstacle(const struct call *call)
{
    return failover_give_up_result(&call->policy, QH_ETIMEOUT);
}

bool stepwise_finds_no_node(const struct call *call)
{
    return failover_finds_no_node(&call->policy);
}

enum qh_err stepwise_explain_delay(const struct call *call)
{
    const struct failover *policy = &call->policy;

    if (policy->report.text[0] != '\0') {
        error_add_detail("%s", policy->report.text);
    }
    error_set_retry_after(policy->retry_after_ms);
    return policy->open > 0 ? QH_ETIMEOUT : stepwise_obstacle(call);
}

struct stepwise_result stepwise_end(struct call *call)
{
    const double round_trip_ms = call->round_trip_ms;
    struct call_result result;

    handle_lock(call->handle);
    result = call_complete(call);
    free(call);
    return (struct stepwise_result){.err = result.err,
                                    .response = result.response,
                                    .answered = result.answered,
                                    .basis = result.basis,
                                    .round_trip_ms = round_trip_ms};
}

void stepwise_cancel(struct call *call)
{
    handle_lock(call->handle);
    call_cancel(call);
    free(call);
}
