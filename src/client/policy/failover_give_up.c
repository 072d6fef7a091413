/* Decides when a call fails before its time, and with which error. A call normally goes on until it
 * expires, because a node may be restarting or an election may end. */
#include "client/policy/failover_private.h"

bool failover_give_up_on_quorum(const struct failover *call)
{
    return call->options.fail_fast_without_quorum &&
           balancer_leaderless_ms(call->terms.balancer) >= FAILOVER_NO_QUORUM_MS;
}

/* ---- after an answer ---- */

static bool has_declined(const struct failover *call, const struct health *node)
{
    return node->declined_ms >= call->time.begun_ms;
}

/* A node that restarts is down for a moment, and may still answer within the call's time. */
static bool is_down_for_long(const struct health *node, uint64_t now_ms)
{
    uint64_t heard_ms = health_heard_ms(node);

    return node->state == HEALTH_DOWN && (heard_ms == 0 || now_ms >= heard_ms + HEALTH_OUTAGE_MS);
}

/* The node of @attempt is too far behind to tell whether something exists, or refuses because of
 * the maximum staleness. Returns true if no other node can do better, and no election is near. */
static bool has_no_fresher_node(const struct failover *call, const struct attempt *attempt,
                                uint64_t now_ms)
{
    const struct balancer *balancer = call->terms.balancer;
    const struct health *asked = attempt->node;
    bool lacks_data = attempt->freshness == ATTEMPT_STALE_ALLOWED;
    bool too_stale = call->options.shares_threads && has_declined(call, asked);

    if (asked->leaderless_ms < HEALTH_OUTAGE_MS || !(lacks_data || too_stale)) {
        return false;
    }
    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *other = balancer->nodes[i];
        bool no_better =
            lacks_data ? other->revision <= asked->revision : has_declined(call, other);

        if (other != asked && !is_down_for_long(other, now_ms) &&
            !(health_is_cut_off(other) && no_better)) {
            return false;
        }
    }
    return true;
}

static bool have_all_declined(const struct failover *call)
{
    const struct balancer *balancer = call->terms.balancer;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *node = balancer->nodes[i];

        if (!node->listing.excluded && node->state != HEALTH_DOWN && !has_declined(call, node)) {
            return false;
        }
    }
    return true;
}

enum qh_err failover_give_up_at_answer(const struct failover *call, const struct attempt *attempt,
                                       enum qh_err err, uint64_t now_ms)
{
    if (refusal_agreed(&call->refusal, err)) {
        return err;
    }
    if (err == QH_ESTALE && has_no_fresher_node(call, attempt, now_ms)) {
        return err;
    }
    /* Beyond the maximum staleness, a node without a majority calls itself stale. */
    if ((err == QH_ENOQUORUM || (err == QH_ESTALE && call->terms.traits.changes)) &&
        failover_give_up_on_quorum(call)) {
        return err;
    }
    return call->options.thread.fail_fast && have_all_declined(call) ? err : QH_OK;
}

/* ---- while attempts are open ---- */

static bool is_worth_waiting(const struct failover *call, const struct attempt *attempt,
                             uint64_t now_ms)
{
    /* Wrong tokens must not keep the threads of a gateway waiting for nodes that are down. */
    if (call->credential_unknown && attempt->node->state == HEALTH_DOWN) {
        return false;
    }
    if (call->state != FAILOVER_BACKOFF || !attempt_is_overdue(attempt)) {
        return true;
    }
    /* The only node that can do the work has stopped. */
    if (call->options.only != NULL && call->terms.traits.work_ms > 0) {
        return now_ms < call->retry_ms;
    }
    /* One node has ended the login, and this one does not give its second opinion. */
    return !refusal_pending(&call->refusal) || now_ms <= attempt->sent_ms + attempt->delays.lost_ms;
}

enum qh_err failover_give_up_waiting(const struct failover *call, uint64_t now_ms)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && is_worth_waiting(call, &call->attempts[i], now_ms)) {
            return QH_OK;
        }
    }
    return call->open > 0 ? QH_ETIMEOUT : QH_OK;
}

/* ---- after a round ---- */

/* Returns true if another round would bring the same errors, although they could pass in general. A
 * user who has set the time-out wants to wait that long for a node to start. */
static bool is_certain(const struct failover *call, uint64_t now_ms)
{
    const struct failover_options *options = &call->options;

    if (call->round.ambiguous) {
        return false;
    }
    if (call->credential_unknown || call->pin_wrong) {
        return true;
    }
    return options->interactive && options->first && !options->timeout_given && !call->reached &&
           now_ms >= call->time.begun_ms + FAILOVER_ABSENT_MS;
}

enum qh_err failover_give_up_at_round(const struct failover *call, uint64_t now_ms)
{
    const struct failover_round *round = &call->round;
    bool only = call->options.only != NULL;
    bool may_pass = (round->restarted && call->report.round == 0) || (round->retryable && !only);

    if (refusal_pending(&call->refusal) ||
        (!round->retryable && refusal_final(&call->refusal, round->tried_count == 1))) {
        return QH_ETICKET;
    }
    if (may_pass && !is_certain(call, now_ms)) {
        return QH_OK;
    }
    if (call->report.worst != QH_OK) {
        return call->report.worst;
    }
    return only ? QH_ENOTFOUND : QH_ECONN;
}

/* ---- the result ---- */

/* The errors of the nodes say more than that the time is over. */
static enum qh_err explain_timeout(const struct failover *call)
{
    if (refusal_final(&call->refusal, false)) {
        return QH_ETICKET;
    }
    if (call->round.retry_after_ms != 0) {
        return QH_EBUSY;
    }
    return call->report.worst != QH_OK ? call->report.worst : QH_ETIMEOUT;
}

enum qh_err failover_give_up_result(const struct failover *call, enum qh_err err)
{
    /* Programs rely on it that no other error leaves open whether a change was made. */
    if (err == QH_ECRASHED && call->terms.traits.changes) {
        return QH_EUNKNOWN;
    }
    if (err == QH_ETIMEOUT) {
        err = explain_timeout(call);
    }
    /* A node that has the request and gave no answer may have accepted the ticket. */
    if (err == QH_ETICKET && call->maybe_done && !refusal_agreed(&call->refusal, err)) {
        err = QH_ETIMEOUT;
    }
    if (kind_verdict(call->request, err) == KIND_FINAL) {
        return err;
    }
    if (call->credential_unknown) {
        return QH_ENOQUORUM;
    }
    if (call->pin_wrong) {
        return QH_EPIN;
    }
    /* The errors of the other nodes do not tell whether the change was made. */
    if (call->maybe_done && call->request->op_case != QUADHSM__REQUEST__OP_LOGIN) {
        return QH_EUNKNOWN;
    }
    return err;
}
