/* Sends a suspected request on, so that it crashes at most one more node.
 *
 * A request is suspected while it has a strike (strike.h), or while a node that has it is silent,
 * because a process may die slowly. Nearly all suspected requests are innocent: the node has died
 * of something else. So the call goes on, but in such a way that a second death is evidence for
 * failover_strike.c:
 *
 *   pause     It waits for a random time, so that other programs repeat their calls at other
 *             moments. Familiar requests go before the others.
 *   turn      A node has one suspected request of the handle at a time. Batches are split.
 *   check     A ping shows that the node is alive. A node that has died with the first one
 *             therefore never gets the request.
 *   hold      While the request may be crashing two nodes, it goes to no third one. This also
 *             holds for a request that is not suspected, and was hedged at once for a deadline.
 *
 * The loss of a node must not fail a call, so the first three take only a part of its time, and are
 * left out if a far node leaves none. The hold can outlast the call. */
#include "base/number.h"
#include "client/policy/failover_private.h"
#include "client/policy/rank.h"

#define PAUSE_UNIT_MS 100u /* less for a call with little time */
#define PAUSE_UNITS_IN_LIMIT 25u
#define TURN_POLL_MS 4u
#define NEAR_MS 5.0   /* A nearer node is always checked. */
#define CHECK_MS 4u   /* for the node's part of a check */
#define SPARE_MS 30.0 /* for the node's part of the request */

/* Returns a silent attempt whose node has the request, or NULL. */
static const struct attempt *find_dying(const struct failover *call)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];

        if (attempt->node != NULL && !attempt->check && attempt->signs.sent &&
            attempt->state == ATTEMPT_SILENT) {
            return attempt;
        }
    }
    return NULL;
}

/* ---- pause and turn ---- */

/* Silence is common and mostly harmless, so it delays a call less than a strike does. */
void failover_repeat_plan(struct failover *call, uint64_t now_ms)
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

static uint64_t turn_ms(const struct failover *call, const struct health *node, uint64_t now_ms)
{
    const struct strikes *strikes = &call->strikes;

    /* Behind a long queue, the turn would not come in time. */
    if (node->suspected > 0 && now_ms < strikes->apart_ms &&
        balancer_queue_ms(call->terms.balancer, node, call->terms.traits.kind) <= RANK_BUSY_MS) {
        return number_max(strikes->pause_ms, now_ms + 1u + call->options.random % TURN_POLL_MS);
    }
    return strikes->pause_ms;
}

static bool should_split(const struct failover *call, const struct health *node, uint64_t now_ms)
{
    const Quadhsm__Request *request = call->request;

    return call->options.splits && call->strikes.count > 0 && call->open == 0 &&
           request->op_case == QUADHSM__REQUEST__OP_USE_MANY && request->use_many->n_items > 1 &&
           now_ms + (uint64_t)(8.0 * node->round_trip_ms) < call->strikes.apart_ms;
}

/* ---- check ---- */

static bool has_time_for_check(const struct failover *call, const struct health *node,
                               uint64_t now_ms)
{
    double need_ms = (node->listing.connected ? 2.0 : 4.0) * node->round_trip_ms + SPARE_MS;

    return health_base_ms(node) < NEAR_MS ||
           2.0 * need_ms <= (double)failover_time_left_ms(call, now_ms);
}

/* Only one more node can get the request. Returns until when a nearer one than @node is about to
 * pass its check. */
static uint64_t nearer_check_ms(const struct failover *call, const struct health *node)
{
    uint64_t until_ms = 0;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];

        if (attempt->node != NULL && attempt->check && rank_is_nearer(attempt->node, node)) {
            until_ms = number_max(until_ms, attempt->begun_ms + CHECK_MS +
                                                (uint64_t)health_base_ms(attempt->node));
        }
    }
    return until_ms;
}

/* ---- hold ---- */

/* Returns true if the request may be crashing the node of @attempt, which can answer pings
 * meanwhile. Before the first strike, a node that does so for long has outlived the request. A
 * redial has no node of its own. */
static bool is_at_risk(const struct failover *call, const struct attempt *attempt)
{
    if (attempt->node == NULL || attempt->check || attempt->cause == ATTEMPT_REDIAL) {
        return false;
    }
    if (attempt->state == ATTEMPT_SILENT) {
        return attempt->signs.sent;
    }
    return call->strikes.count > 0 ||
           attempt->signs.heard_ms < attempt->sent_ms + STRIKE_OUTLIVED_MS;
}

/* Returns false if the node has shown life since the first one has had the request. A call that
 * has asked a near node does not count on a lost region, because it could have checked. */
static bool may_be_lost(const struct attempt *attempt)
{
    if (health_base_ms(attempt->node) < NEAR_MS) {
        return false;
    }
    if (attempt->repeated) {
        return attempt->unchecked;
    }
    return attempt->state == ATTEMPT_SILENT ||
           attempt->signs.heard_ms <=
               attempt->sent_ms + CHECK_MS + (uint64_t)attempt->node->round_trip_ms;
}

/* Returns until when @node would be the third. The network is the likelier cause of silence if all
 * nodes at risk are behind a line that may be bad, or in a region that may be lost. */
static uint64_t hold_ms(const struct failover *call, const struct health *node)
{
    bool bad_line = call->strikes.count == 0, lost_region = bad_line;
    unsigned count = call->strikes.count;
    uint64_t last_ms = 0;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];

        if (is_at_risk(call, attempt)) {
            count++;
            last_ms = number_max(last_ms, attempt->begun_ms);
            bad_line &= rank_is_nearer(node, attempt->node);
            lost_region &= rank_is_nearer(attempt->node, node) && may_be_lost(attempt);
        }
    }
    return count < STRIKES_MAX || bad_line || lost_region
               ? call->held_ms
               : number_max(call->held_ms, last_ms + FAILOVER_HOLD_MS);
}

/* ---- the decision ---- */

static bool is_due(struct failover_next *next, uint64_t until_ms, uint64_t now_ms)
{
    if (now_ms < until_ms) {
        next->due_ms = number_min(next->due_ms, until_ms);
    }
    return now_ms >= until_ms;
}

bool failover_repeat_admit(struct failover *call, struct failover_next *next, uint64_t now_ms)
{
    struct strikes *strikes = &call->strikes;
    const struct attempt *dying = find_dying(call);
    const bool checked = call->checked == next->node;
    uint64_t until_ms = hold_ms(call, next->node);

    call->checked = NULL;
    call->checked_start = checked ? call->checked_start : 0;
    if (strikes->count == 0 && dying == NULL) {
        return is_due(next, until_ms, now_ms);
    }
    if (strikes->apart_ms == 0) {
        failover_repeat_plan(call, now_ms);
    }
    if (should_split(call, next->node, now_ms)) {
        /* The items begin new calls, which know of no earlier attempt. */
        balancer_count(call->terms.balancer, QUADHSM_COUNT_FAILOVERS);
        strikes->split = true;
        failover_cancel(call, QH_ECONN);
        return false;
    }
    if (failover_strike_adopt(call, now_ms)) {
        next->due_ms = now_ms;
        return false;
    }
    next->unchecked = !checked && !has_time_for_check(call, next->node, now_ms);
    until_ms = number_max(until_ms, nearer_check_ms(call, next->node));
    /* A call that leaves a bad line has waited long enough. */
    if (!next->unchecked && (strikes->count > 0 || !rank_is_nearer(next->node, dying->node))) {
        until_ms = number_max(until_ms, turn_ms(call, next->node, now_ms));
    }
    if (!is_due(next, until_ms, now_ms)) {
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
