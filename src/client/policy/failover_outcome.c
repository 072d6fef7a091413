/* Learns from the end of an attempt: an answer, a broken connection, or no answer at all. Each
 * tells something about the node, and something about the call. */
#include "base/number.h"
#include "client/policy/failover_private.h"
#include "wire/basis.h"
#include "wire/detail.h"

static void note_no_result(struct failover *call, const char *node,
                           const struct failover_failure *failure)
{
    call->maybe_done |= call->terms.traits.deduplicated;
    report_add_unknown(&call->report, node, failure->err, failure->text);
}

static void note_failure(struct failover *call, const char *node,
                         const struct failover_failure *failure, enum detail_reason reason)
{
    report_add(&call->report, node, failure->err, reason, failure->text);
    call->reached |= failure->accepted;
    if (failure->sent) {
        note_no_result(call, node, failure);
    }
    call->round.retryable |= kind_verdict(call->request, failure->err) == KIND_ELSEWHERE;
    if (reason == DETAIL_REASON_PIN_WRONG) {
        call->pin_wrong = call->options.believes_wrong_pin;
    } else if (reason == DETAIL_REASON_CREDENTIAL_UNKNOWN) {
        call->credential_unknown = true;
    } else if (failure->err != QH_ECONN || failure->resolving) {
        call->round.ambiguous = true;
    }
}

/* ---- answers ---- */

/* One node may have old records or a wrong clock, so another one is asked before a login ends. */
static bool is_final(const struct failover *call, enum qh_err err)
{
    if (refusal_is(err) && call->request->ticket.len > 0 && call->options.only == NULL) {
        return false;
    }
    return kind_verdict(call->request, err) == KIND_FINAL;
}

/* Returns true if a request that is usually quick may have waited for a majority. */
static bool was_held_back(const struct failover *call, const Quadhsm__Response *response)
{
    return response->basis != QUADHSM__BASIS__BASIS_UNSTATED && call->terms.traits.quick &&
           (response->basis == QUADHSM__BASIS__BASIS_CONFIRMED ||
            basis_is_no(call->request, (enum qh_err)response->error, response));
}

static void accept_answer(struct failover *call, const struct attempt *attempt,
                          const Quadhsm__Response *response, enum qh_err err, uint64_t now_ms)
{
    struct balancer *balancer = call->terms.balancer;

    /* Otherwise the time includes a handshake, a pause or a barrier. */
    if (attempt->connection != ATTEMPT_NEW && attempt->cause != ATTEMPT_REDIAL &&
        attempt->since_ms == attempt->begun_ms && !was_held_back(call, response)) {
        hedge_learn(&balancer->hedge, call->terms.traits.kind, (double)(now_ms - attempt->begun_ms),
                    attempt->node->round_trip_ms);
    }
    health_bound_base(attempt->node, (double)(now_ms - attempt->begun_ms + 1u));
    budget_deposit(&balancer->budget);
    if (err == QH_OK) {
        strike_note_served(&balancer->strike_memory, call->request);
    }
    failover_cancel(call, err);
    call->answered = true;
}

/* Returns true if the node has refused the request although it needed no other node for it. An
 * overloaded node would serve it later. */
static bool has_declined(const struct attempt *attempt, const Quadhsm__Response *response)
{
    switch (response->error) {
    case QH_ENOQUORUM:
    case QH_ENOTLEADER:
    case QH_EUNKNOWN:
    case QH_ETIMEOUT:
        return false;
    default:
        return response->revision >= attempt->min_revision && response->retry_after_ms == 0;
    }
}

static void forget_try(struct failover_round *round, const struct health *node)
{
    for (size_t i = 0; i < round->tried_count; i++) {
        if (round->tried[i] == node) {
            round->tried[i] = round->tried[--round->tried_count];
        }
    }
}

static void take_refusal(struct failover *call, const struct attempt *attempt, const char *node,
                         const Quadhsm__Response *response, enum qh_err err, uint64_t now_ms)
{
    const struct failover_failure failure = {
        .err = err, .text = response->detail, .sent = err == QH_EUNKNOWN, .accepted = true};
    struct failover_round *round = &call->round;
    bool overloaded = err == QH_EBUSY && response->retry_after_ms != 0;
    bool catching_up = attempt->freshness == ATTEMPT_CATCH_UP;

    /* The node has caught up, and its queue was only too long for that attempt's short time-out. */
    if (overloaded && catching_up && attempt->node->revision >= attempt->min_revision) {
        forget_try(round, attempt->node);
        return;
    }
    health_refused(attempt->node, response, now_ms);
    if (has_declined(attempt, response)) {
        attempt->node->declined_ms = now_ms;
    }
    if (overloaded) {
        /* A full node would send the next calls to other regions, over the line that is full. */
        if (response->congested) {
            round->congested = true;
        } else {
            health_full(attempt->node, call->terms.traits.flow, response->retry_after_ms, now_ms);
        }
        balancer_count(call->terms.balancer, QUADHSM_COUNT_REFUSALS);
        if (round->retry_after_ms == 0 || response->retry_after_ms < round->retry_after_ms) {
            round->retry_after_ms = response->retry_after_ms;
        }
        call->retry_after_ms = round->retry_after_ms;
    }
    if (catching_up && response->error == QH_ESTALE && round->behind == NULL) {
        round->behind = attempt->node;
    }
    refusal_note(&call->refusal, node, err);
    note_failure(call, node, &failure, detail_reason_of(err, response->reason, response->detail));
    err = failover_give_up_at_answer(call, attempt, err, now_ms);
    if (err != QH_OK) {
        failover_cancel(call, err);
    }
}

/* Any answer shows that the node is alive. If it refuses this client, the request finds that out.
 */
static void take_check(struct failover *call, const struct attempt *attempt,
                       const Quadhsm__Response *response)
{
    const bool has_pong = response->result_case == QUADHSM__RESPONSE__RESULT_PONG;

    forget_try(&call->round, attempt->node);
    failover_strike_checked(call, attempt, FAILOVER_CHECK_ANSWERED,
                            has_pong ? response->pong->start : 0);
}

struct failover_news failover_answered(struct failover *call, size_t slot, const char *node,
                                       Quadhsm__Response *response, uint64_t now_ms)
{
    struct attempt attempt = failover_close_attempt(call, slot, now_ms);
    struct failover_news news = {0};

    if (attempt.check) {
        take_check(call, &attempt, response);
        return news;
    }
    news.err = failover_freshness_read(call, &attempt, response);
    health_answered(attempt.node, response->revision, now_ms);
    attempt.node->calls++;
    if (is_final(call, news.err)) {
        accept_answer(call, &attempt, response, news.err, now_ms);
    } else {
        take_refusal(call, &attempt, node, response, news.err, now_ms);
    }
    failover_freshness_learn(call, &attempt, response, &news);
    return news;
}

/* ---- no answer ---- */

void failover_failed(struct failover *call, size_t slot, const char *node,
                     const struct failover_failure *failure, uint64_t now_ms)
{
    struct attempt attempt = failover_close_attempt(call, slot, now_ms);
    struct failover_failure noted = *failure;

    if (attempt.check) {
        noted.sent = false;
        failover_strike_checked(call, &attempt,
                                failure->sent && attempt.connection != ATTEMPT_NEW
                                    ? FAILOVER_CHECK_BROKEN
                                    : FAILOVER_CHECK_REFUSED,
                                0);
    } else if (failure->sent && failure->err == QH_ECONN && !failure->explained) {
        failover_strike_add(call, &attempt, node, now_ms);
    }
    attempt.node->failed_calls++;
    call->round.restarted |= attempt.connection != ATTEMPT_NEW;
    note_failure(call, node, &noted, DETAIL_REASON_NONE);
}

/* Returns true if the attempt has had the time that the call could give it. After a slow period its
 * own delays may be longer than that, so that no call would ever find the node overdue. */
static bool has_used_its_time(const struct failover *call, const struct attempt *attempt,
                              uint64_t now_ms)
{
    if (attempt->report_ms != 0 && now_ms >= call->fallback_ms && !attempt->concurrent) {
        return true;
    }
    return attempt->state == ATTEMPT_ON_TIME && !attempt->concurrent && call->terms.has_deadline &&
           now_ms >= call->terms.expiry_ms;
}

static void blame_node(const struct failover *call, const struct attempt *attempt, uint64_t now_ms)
{
    const struct kind_traits *traits = &call->terms.traits;
    bool only_pings = attempt->state != ATTEMPT_SILENT && attempt->signs.heard &&
                      now_ms >= attempt->progress_ms + attempt->delays.slow_ms;

    /* A node refuses a credential only after a barrier, however long that takes. Strangers can send
     * wrong ones to a gateway, and must not drive its other calls away from a sound node. */
    if (call->request->op_case == QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN &&
        attempt->state != ATTEMPT_SILENT) {
        health_probe_by(attempt->node, now_ms);
        return;
    }
    /* The delay of a request that is not quick may be the fault of other nodes. */
    if (traits->quick) {
        health_suspect(attempt->node, now_ms);
    } else {
        health_probe_by(attempt->node, now_ms);
    }
    if (only_pings && call->answered && traits->kind != HEDGE_LOGIN) {
        health_eject(attempt->node, traits->needs_leader, now_ms);
    }
}

static const char *text_for_silence(const struct attempt *attempt)
{
    if (attempt->state == ATTEMPT_QUEUED) {
        return "the request still waits in the node's queue";
    }
    return attempt->cause == ATTEMPT_REDIAL ? "no answer on a new connection" : "no answer";
}

bool failover_abandoned(struct failover *call, size_t slot, const char *node, bool sent,
                        uint64_t now_ms)
{
    struct attempt attempt = failover_close_attempt(call, slot, now_ms);
    bool expired = call->state == FAILOVER_CLOSING && call->result == QH_ETIMEOUT;
    bool lost = call->state != FAILOVER_CLOSING && attempt_is_overdue(&attempt);
    const struct failover_failure failure = {.err = sent || lost ? QH_ETIMEOUT : QH_ECONN,
                                             .text = text_for_silence(&attempt)};

    if (attempt.check) {
        failover_strike_checked(call, &attempt, FAILOVER_CHECK_SILENT, 0);
    } else if (sent) {
        note_no_result(call, node, &failure);
    }
    if (expired || lost) {
        note_failure(call, node, &failure, DETAIL_REASON_NONE);
    }
    if (attempt_is_overdue(&attempt) || has_used_its_time(call, &attempt, now_ms)) {
        blame_node(call, &attempt, now_ms);
    }
    /* The node may be healthy, and only this connection broken. After a redial, no call may be left
     * to finish the handshake. */
    return attempt.state == ATTEMPT_SILENT || (attempt.cause == ATTEMPT_REDIAL && !sent);
}
