/* Keeps a request that crashes nodes from crashing more than two.
 *
 * A request is suspected while it has a strike (strike.h), or while a node that has it is silent,
 * because a process may die slowly. Nearly all suspected requests are innocent: the node has died
 * of something else. So the call goes on, but in such a way that a second death is evidence:
 *
 *   pause     It waits for a random time, so that other programs repeat their calls at other
 *             moments. Familiar requests go before the others.
 *   turn      A node has one suspected request of the handle at a time. Batches are split.
 *   check     A ping shows that the node is alive. A node that has died with the first one
 *             therefore never gets the request. Without time for the ping, a death counts only
 *             if the request had time to cause it.
 *   hold      If that node falls silent too, no third one is asked for some time.
 *   verdict   After the second strike, both nodes get pings. The call goes on if one is silent or
 *             has its old process, because a connection was reset or a line is down. A firewall
 *             refuses connections as a host without the process does. The call therefore waits for
 *             a new process before it fails, but not for long.
 *
 * The loss of a node must not fail a call, so the other waits take only a part of its time. */
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "client/policy/failover_private.h"
#include "client/policy/rank.h"

#define PAUSE_UNIT_MS 100u /* less for a call with little time */
#define PAUSE_UNITS_IN_LIMIT 25u
#define TURN_POLL_MS 4u
#define NEAR_MS 5.0      /* A nearer node is always checked. */
#define SPARE_MS 30.0    /* for the work of the node */
#define OUTLIVED_MS 250u /* A faulty request that need not wait crashes a node sooner. */
#define VERDICT_MS 1000u /* A host whose process is gone refuses a connection sooner. */
#define VERDICT_POLL_MS 100u

/* ---- suspicion ---- */

static bool may_be_dying(const struct attempt *attempt)
{
    return attempt->node != NULL && !attempt->check && attempt->signs.sent &&
           attempt->state == ATTEMPT_SILENT;
}

/* Returns such an attempt at another node than @other, or NULL. */
static const struct attempt *find_dying(const struct failover *call, const struct health *other)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (may_be_dying(&call->attempts[i]) && call->attempts[i].node != other) {
            return &call->attempts[i];
        }
    }
    return NULL;
}

/* Silence is common and mostly harmless, so it delays a call less than a strike does. */
static void plan_repeat(struct failover *call, uint64_t now_ms)
{
    /* In hundredths of the unit, by whether there is a strike and the request is familiar. */
    static const struct {
        unsigned least, range;
    } pauses[2][2] = {{{100, 100}, {0, 0}}, {{400, 200}, {25, 100}}};
    struct strikes *strikes = &call->strikes;
    const uint64_t left_ms = number_min(failover_time_left_ms(call, now_ms), call->terms.limit_ms);
    const uint64_t unit_ms = number_min(PAUSE_UNIT_MS, left_ms / PAUSE_UNITS_IN_LIMIT);
    const bool struck = strikes->count > 0;
    const bool familiar = strike_is_familiar(&call->terms.balancer->strike_memory, call->request);
    const uint64_t parts = pauses[struck][familiar].least +
                           call->options.random % (pauses[struck][familiar].range + 1u);

    strikes->pause_ms = now_ms + unit_ms * parts / 100u;
    strikes->apart_ms =
        strikes->pause_ms + (struck ? number_min(FAILOVER_APART_MS, left_ms / 6u) : unit_ms / 2u);
}

/* ---- the repetition ---- */

/* Silence alone takes a part of the call's time, but at least the round trip that the news of a
 * death needs. After a strike, the call rather misses its deadline than ends a third node. */
static uint64_t hold_end_ms(const struct failover *call, const struct attempt *attempt)
{
    uint64_t share_ms =
        failover_time_left_ms(call, attempt->begun_ms) / (call->strikes.count > 0 ? 1u : 3u);
    uint64_t news_ms = (uint64_t)(attempt->node->round_trip_ms + SPARE_MS);

    return number_max(attempt->begun_ms + number_min(FAILOVER_HOLD_MS, share_ms),
                      attempt->sent_ms + news_ms);
}

/* Returns until when @node is not asked, because the request may be crashing its second node. A bad
 * line explains the silence of a farther node better. */
static uint64_t hold_until_ms(const struct failover *call, const struct failover_next *next)
{
    const struct strikes *strikes = &call->strikes;
    uint64_t until_ms = 0;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];
        bool second;

        if (attempt->node == NULL || attempt->check || rank_is_nearer(next->node, attempt->node)) {
            continue;
        }
        if (!attempt->repeated) {
            second = may_be_dying(attempt) && strikes->count > 0 && strikes->list[0].repeated;
        } else if (strikes->count > 0) {
            second = attempt->signs.sent && attempt_is_overdue(attempt);
        } else {
            second = attempt->signs.sent && attempt->state >= ATTEMPT_STALLED &&
                     find_dying(call, attempt->node) != NULL;
        }
        if (second) {
            until_ms = number_max(until_ms, hold_end_ms(call, attempt));
        }
    }
    return until_ms;
}

static bool lacks_time_for_check(const struct failover *call, const struct health *node,
                                 uint64_t now_ms)
{
    double need_ms = (node->listing.connected ? 2.0 : 4.0) * node->round_trip_ms + SPARE_MS;

    return node->round_trip_ms >= NEAR_MS &&
           2.0 * need_ms > (double)failover_time_left_ms(call, now_ms);
}

static bool should_split(const struct failover *call, const struct health *node, uint64_t now_ms)
{
    const Quadhsm__Request *request = call->request;

    return call->options.splits && call->strikes.count > 0 && call->open == 0 &&
           request->op_case == QUADHSM__REQUEST__OP_USE_MANY && request->use_many->n_items > 1 &&
           now_ms + (uint64_t)(8.0 * node->round_trip_ms) < call->strikes.apart_ms;
}

/* Returns a time after @now_ms if the call must wait. */
static uint64_t wait_until_ms(const struct failover *call, const struct failover_next *next,
                              uint64_t now_ms)
{
    const struct strikes *strikes = &call->strikes;
    uint64_t until_ms = number_max(strikes->pause_ms, hold_until_ms(call, next));

    /* Behind a long queue, the turn would not come in time. */
    if (next->node->suspected > 0 && now_ms < strikes->apart_ms &&
        balancer_queue_ms(call->terms.balancer, next->node, call->terms.traits.kind) <=
            RANK_BUSY_MS) {
        until_ms = number_max(until_ms, now_ms + 1u + call->options.random % TURN_POLL_MS);
    }
    return until_ms;
}

bool failover_strike_admit(struct failover *call, struct failover_next *next, uint64_t now_ms)
{
    struct strikes *strikes = &call->strikes;
    const struct strike_memory *memory = &call->terms.balancer->strike_memory;
    const struct attempt *dying = find_dying(call, NULL);
    const bool checked = call->checked == next->node;
    uint64_t until_ms;

    call->checked = NULL;
    call->checked_start = checked ? call->checked_start : 0;
    if (strikes->count == 0 && dying == NULL) {
        return true;
    }
    if (strikes->apart_ms == 0) {
        plan_repeat(call, now_ms);
    }
    if (should_split(call, next->node, now_ms)) {
        strikes->split = true;
        failover_cancel(call, QH_ECONN);
        return false;
    }
    if (strikes->count > 0 && strike_is_like_blamed(memory, call->request, now_ms)) {
        memcpy(strikes->list, memory->blamed, sizeof strikes->list);
        strikes->count = STRIKES_MAX;
        next->due_ms = now_ms;
        return false;
    }
    next->unchecked = !checked && lacks_time_for_check(call, next->node, now_ms);
    until_ms = next->unchecked || (strikes->count == 0 && rank_is_nearer(next->node, dying->node))
                   ? hold_until_ms(call, next)
                   : wait_until_ms(call, next, now_ms);
    if (now_ms < until_ms) {
        next->due_ms = number_min(next->due_ms, until_ms);
        return false;
    }
    next->repeated = true;
    next->check = !checked && !next->unchecked;
    if (checked && strikes->repeat_node != next->node) {
        strikes->repeat_node = next->node;
        strikes->repeat_ms = now_ms;
    }
    return true;
}

/* ---- strikes ---- */

static bool has_outlived(const struct strikes *strikes, const struct attempt *attempt)
{
    const struct health *node = attempt->node;
    uint64_t since_ms = strikes->repeat_node == node ? strikes->repeat_ms : attempt->begun_ms;
    uint64_t heard_ms = number_max(health_heard_ms(node), node->load.received_ms);

    return heard_ms >= since_ms + OUTLIVED_MS || node->load.wait_ms >= OUTLIVED_MS;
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
    /* Two nodes that have had the request side by side may have died together. */
    if (strikes->count > 0 && !repeated &&
        !(first->repeated && first->node != health && attempt->state == ATTEMPT_SILENT)) {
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
    plan_repeat(call, now_ms);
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
    if (outcome == FAILOVER_CHECK_ANSWERED && start == strike->start) {
        return true;
    }
    if (outcome == FAILOVER_CHECK_FAILED || strike->fate != STRIKE_OPEN) {
        return false;
    }
    return outcome == FAILOVER_CHECK_SILENT ||
           (strike == &strikes->list[0] && strikes->list[1].outlived);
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
        } else if (attempt->connection == ATTEMPT_NEW) { /* An old one says nothing of now. */
            strike->fate = STRIKE_REFUSES;
            strike->check_ms = call->time.seen_ms + VERDICT_POLL_MS;
        }
    }
}

static unsigned count_fates(const struct strikes *strikes, enum strike_fate fate)
{
    return (unsigned)(strikes->list[0].fate == fate) + (unsigned)(strikes->list[1].fate == fate);
}

static void blame(struct failover *call, uint64_t now_ms)
{
    call->strikes.list[0].fate = call->strikes.list[1].fate = STRIKE_ENDED;
    strike_note_blamed(&call->terms.balancer->strike_memory, call->request, &call->strikes, now_ms);
    call->blamed = true;
    failover_cancel(call, QH_ECRASHED);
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
