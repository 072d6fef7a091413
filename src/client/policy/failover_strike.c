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
 *             therefore never gets the request.
 *   hold      If that node falls silent too, no third one is asked for some time.
 *   verdict   After the second strike, both nodes get a ping. The call fails if both processes are
 *             gone. Otherwise a connection was reset or a line is down, and the call goes on.
 *
 * The loss of a node must not fail a call, so each wait takes only a part of the call's time. */
#include <stdio.h>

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

static void blame(struct failover *call)
{
    call->blamed = true;
    failover_cancel(call, QH_ECRASHED);
}

/* ---- the repetition ---- */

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
            second = may_be_dying(attempt) || attempt->state == ATTEMPT_SLOW;
        } else {
            second = may_be_dying(attempt) && find_dying(call, attempt->node) != NULL;
        }
        if (second) {
            uint64_t left_ms = failover_time_left_ms(call, attempt->begun_ms);

            until_ms = number_max(until_ms,
                                  attempt->begun_ms + number_min(FAILOVER_HOLD_MS, left_ms / 3u));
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
        strikes->list[strikes->count++] = memory->blamed;
        blame(call);
        return false;
    }
    if (!checked && lacks_time_for_check(call, next->node, now_ms)) {
        next->repeated = health_heard_ms(next->node) > strikes->pause_ms;
        return true;
    }
    until_ms = strikes->count == 0 && rank_is_nearer(next->node, dying->node)
                   ? hold_until_ms(call, next)
                   : wait_until_ms(call, next, now_ms);
    if (now_ms < until_ms) {
        next->due_ms = number_min(next->due_ms, until_ms);
        return false;
    }
    next->repeated = true;
    next->check = !checked;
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

void failover_strike_add(struct failover *call, const struct attempt *attempt, const char *node,
                         uint64_t now_ms)
{
    struct strikes *strikes = &call->strikes;
    const struct strike *first = &strikes->list[0];
    const struct health *health = attempt->node;
    struct strike *strike;

    if (strikes->count == STRIKES_MAX) {
        return;
    }
    /* Two nodes that have had the request side by side may have died together. */
    if (strikes->count > 0 && !attempt->repeated &&
        !(first->repeated && first->node != health && attempt->state == ATTEMPT_SILENT)) {
        return;
    }
    strike = &strikes->list[strikes->count++];
    *strike = (struct strike){
        .node = health,
        .start = attempt->start,
        .repeated = attempt->repeated,
        .outlived = has_outlived(strikes, attempt),
    };
    (void)snprintf(strike->name, sizeof strike->name, "%s", node);
    strikes->repeat_node = NULL;
    plan_repeat(call, now_ms);
}

/* ---- the verdict ---- */

/* The second strike comes first, because its node has had no time to restart. */
static struct strike *find_doubted(struct strikes *strikes)
{
    for (unsigned i = strikes->count; i-- > 0;) {
        if (!strikes->list[i].dead) {
            return &strikes->list[i];
        }
    }
    return NULL;
}

static void forgive(struct strikes *strikes, const struct strike *strike)
{
    if (strike == &strikes->list[0]) {
        strikes->list[0] = strikes->list[1];
    }
    strikes->count--;
    strikes->list[0].dead = false; /* The node may be back by the next verdict. */
}

void failover_strike_checked(struct failover *call, const struct attempt *attempt,
                             enum failover_check outcome, uint64_t start)
{
    struct strikes *strikes = &call->strikes;
    struct strike *strike = find_doubted(strikes);

    if (!attempt->verdict) {
        if (outcome == FAILOVER_CHECK_ANSWERED) {
            call->checked = attempt->node;
            call->checked_start = start;
        }
        return;
    }
    if (outcome == FAILOVER_CHECK_FAILED) {
        strike->dead = attempt->connection == ATTEMPT_NEW; /* Otherwise the check is repeated. */
        return;
    }
    /* In a rolling restart, one node is back before the next one ends. */
    if (outcome == FAILOVER_CHECK_SILENT || start == strike->start ||
        (strike == &strikes->list[0] && strikes->list[1].outlived)) {
        forgive(strikes, strike);
    } else {
        strike->dead = true;
    }
}

static struct attempt *find_verdict(struct failover *call)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && call->attempts[i].verdict) {
            return &call->attempts[i];
        }
    }
    return NULL;
}

struct failover_next failover_strike_judge(struct failover *call, uint64_t now_ms)
{
    struct balancer *balancer = call->terms.balancer;
    struct attempt *open = find_verdict(call);
    struct failover_next next = {.due_ms = ATTEMPT_NEVER};
    struct strike *strike;

    if (open != NULL) {
        next.due_ms = open->since_ms + VERDICT_MS + (uint64_t)(4.0 * open->node->round_trip_ms);
        if (now_ms >= next.due_ms) {
            open->need = ATTEMPT_NEEDS_END;
        }
        return next;
    }
    while ((strike = find_doubted(&call->strikes)) != NULL) {
        for (size_t i = 0; i < balancer->count; i++) {
            if (balancer->nodes[i] == strike->node) {
                next.node = balancer->nodes[i];
                next.check = next.verdict = true;
                return next;
            }
        }
        strike->dead = true; /* The node has left the list. */
    }
    strike_note_blamed(&balancer->strike_memory, call->request, &call->strikes.list[1], now_ms);
    blame(call);
    return next;
}
