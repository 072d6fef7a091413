/* Counts the strikes of a call, and judges it after the second.
 *
 * The second strike counts only if that node was alive after the first one had failed, which
 * failover_repeat.c has made sure of. Both nodes then get pings. The call goes on if one is silent
 * or has its old process, because a connection was reset or a line is down. A firewall refuses
 * connections as a host without the process does. The call therefore waits for a new process before
 * it fails, but not for long. */
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "client/policy/failover_private.h"

#define VERDICT_MS 1000u /* A host whose process is gone refuses a connection sooner. */
#define VERDICT_POLL_MS 100u
#define SHORT_DEADLINE_MS 1000u

/* ---- strikes ---- */

static bool has_outlived(const struct strikes *strikes, const struct attempt *attempt)
{
    const struct health *node = attempt->node;
    uint64_t since_ms = strikes->repeat_node == node ? strikes->repeat_ms : attempt->begun_ms;
    uint64_t heard_ms = number_max(health_heard_ms(node), node->load.received_ms);

    return heard_ms >= since_ms + STRIKE_OUTLIVED_MS || node->load.wait_ms >= STRIKE_OUTLIVED_MS;
}

/* A connection that breaks within the round trip was closed before the request arrived. */
static bool was_alive(const struct attempt *attempt, uint64_t now_ms)
{
    return attempt->repeated && (!attempt->unchecked || (double)(now_ms - attempt->begun_ms) >=
                                                            0.75 * health_base_ms(attempt->node));
}

void failover_strike_add(struct failover *call, const struct attempt *attempt, const char *node,
                         uint64_t now_ms)
{
    struct strikes *strikes = &call->strikes;
    const struct strike *first = &strikes->list[0];
    const struct health *health = attempt->node;
    const bool repeated = was_alive(attempt, now_ms);
    struct strike *strike;

    if (strikes->count == STRIKES_MAX) {
        return;
    }
    /* Two nodes that have had the request side by side may have died together. If it has just been
     * hedged at a live node, that is not likely enough to risk a third. */
    if (strikes->count > 0 && !repeated &&
        !(first->repeated && first->node != health && attempt->state == ATTEMPT_SILENT)) {
        if (call->terms.has_deadline && !attempt->repeated && attempt->signs.heard &&
            !first->outlived && !has_outlived(strikes, attempt)) {
            call->held_ms = now_ms + FAILOVER_HOLD_MS;
        }
        return;
    }
    strike = &strikes->list[strikes->count++];
    *strike = (struct strike){
        .node = health,
        .start = attempt->start,
        .repeated = repeated,
        .outlived = has_outlived(strikes, attempt),
    };
    (void)snprintf(strike->name, sizeof strike->name, "%s", node);
    strikes->repeat_node = NULL;
    failover_repeat_plan(call, now_ms);
}

bool failover_strike_adopt(struct failover *call, uint64_t now_ms)
{
    const struct strike_memory *memory = &call->terms.balancer->strike_memory;
    struct strikes *strikes = &call->strikes;

    if (strikes->count == 0 || !strike_is_like_blamed(memory, call->request, now_ms)) {
        return false;
    }
    memcpy(strikes->list, memory->blamed, sizeof strikes->list);
    strikes->count = STRIKES_MAX;
    return true;
}

/* ---- the verdict ---- */

static struct attempt *find_verdict(struct failover *call, const struct health *node)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node == node && call->attempts[i].verdict) {
            return &call->attempts[i];
        }
    }
    return NULL;
}

static void forgive(struct failover *call, const struct strike *strike)
{
    struct strikes *strikes = &call->strikes;

    if (strike == &strikes->list[0]) {
        strikes->list[0] = strikes->list[1];
    }
    strikes->count--;
    strikes->list[0].fate = STRIKE_OPEN; /* The node may be back by the next verdict. */
    strikes->list[0].check_ms = 0;
    call->doubt_ms = 0;
    strike_forget_blamed(&call->terms.balancer->strike_memory);
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].verdict) {
            call->attempts[i].need = ATTEMPT_NEEDS_END;
        }
    }
}

/* A node that has refused connections may be silent while it starts. In a rolling restart, one node
 * is back before the next one ends. */
static bool is_acquitted(const struct strikes *strikes, const struct strike *strike,
                         enum failover_check outcome, uint64_t start)
{
    if (outcome != FAILOVER_CHECK_ANSWERED) {
        return outcome == FAILOVER_CHECK_SILENT && strike->fate == STRIKE_OPEN;
    }
    return start == strike->start || (strike->fate == STRIKE_OPEN && strike == &strikes->list[0] &&
                                      strikes->list[1].outlived);
}

void failover_strike_checked(struct failover *call, const struct attempt *attempt,
                             enum failover_check outcome, uint64_t start)
{
    struct strikes *strikes = &call->strikes;

    if (!attempt->verdict && outcome == FAILOVER_CHECK_ANSWERED) {
        call->checked = attempt->node;
        call->checked_start = start;
    }
    if (!attempt->verdict || call->state >= FAILOVER_CLOSING) {
        return;
    }
    for (unsigned i = STRIKES_MAX; i-- > 0 && strikes->count == STRIKES_MAX;) {
        struct strike *strike = &strikes->list[i];

        if (strike->node != attempt->node || strike->fate == STRIKE_ENDED) {
            continue;
        }
        if (is_acquitted(strikes, strike, outcome, start)) {
            forgive(call, strike);
        } else if (outcome == FAILOVER_CHECK_ANSWERED) {
            strike->fate = STRIKE_ENDED;
        } else if (outcome != FAILOVER_CHECK_BROKEN) {
            strike->fate = STRIKE_REFUSES;
            strike->check_ms = call->time.seen_ms + VERDICT_POLL_MS;
        }
    }
}

static unsigned count_fates(const struct strikes *strikes, enum strike_fate fate)
{
    return (unsigned)(strikes->list[0].fate == fate) + (unsigned)(strikes->list[1].fate == fate);
}

/* A short deadline leaves no time to repeat calls apart. A familiar request has then probably only
 * met the faulty one twice, but has no time left either. */
static void blame(struct failover *call, uint64_t now_ms)
{
    struct strike_memory *memory = &call->terms.balancer->strike_memory;
    struct strikes *strikes = &call->strikes;

    strikes->list[0].fate = strikes->list[1].fate = STRIKE_ENDED;
    strike_note_blamed(memory, call->request, strikes, now_ms);
    call->blamed = !(call->terms.has_deadline && call->terms.limit_ms < SHORT_DEADLINE_MS &&
                     strike_is_familiar(memory, call->request));
    failover_cancel(call, call->blamed ? QH_ECRASHED : QH_ETIMEOUT);
}

void failover_strike_expire(struct failover *call, uint64_t now_ms)
{
    if (call->strikes.count == STRIKES_MAX &&
        count_fates(&call->strikes, STRIKE_OPEN) < STRIKES_MAX) {
        blame(call, now_ms);
    }
}

/* Put the next ping of the node of @strike into @next, or the time at which it needs attention. */
static void plan_verdict(struct failover *call, struct strike *strike, struct failover_next *next,
                         uint64_t now_ms)
{
    const struct balancer *balancer = call->terms.balancer;
    struct attempt *open = find_verdict(call, strike->node);
    uint64_t due_ms =
        open == NULL ? strike->check_ms
                     : open->since_ms + VERDICT_MS + (uint64_t)(4.0 * open->node->round_trip_ms);

    next->due_ms = number_min(next->due_ms, due_ms);
    if (now_ms < due_ms) {
        return;
    }
    if (open != NULL) {
        open->need = ATTEMPT_NEEDS_END;
        return;
    }
    for (size_t i = 0; i < balancer->count; i++) {
        if (balancer->nodes[i] == strike->node) {
            next->node = balancer->nodes[i];
            next->check = next->verdict = true;
            return;
        }
    }
    strike->fate = STRIKE_ENDED; /* The node has left the list. */
}

struct failover_next failover_strike_judge(struct failover *call, uint64_t now_ms)
{
    struct strikes *strikes = &call->strikes;
    struct failover_next next = {.due_ms = ATTEMPT_NEVER};

    if (count_fates(strikes, STRIKE_OPEN) == 0) {
        if (call->doubt_ms == 0) { /* Similar calls must not go on meanwhile. */
            call->doubt_ms = now_ms + FAILOVER_DOUBT_MS;
            strike_note_blamed(&call->terms.balancer->strike_memory, call->request, strikes,
                               now_ms);
        }
        if (count_fates(strikes, STRIKE_ENDED) > 0 || now_ms >= call->doubt_ms) {
            blame(call, now_ms);
            return next;
        }
        next.due_ms = call->doubt_ms;
    }
    for (unsigned i = STRIKES_MAX; i-- > 0 && next.node == NULL;) {
        if (strikes->list[i].fate != STRIKE_ENDED) {
            plan_verdict(call, &strikes->list[i], &next, now_ms);
        }
    }
    return next;
}
