/* Decides whether a call asks another node now, and which one. It is always the first node of the
 * ranking that the round has not tried, and that fits the cause:
 *
 *   the open attempts               cause      the node                       budget
 *   none, stalled or silent         failover   any                            no
 *   the same, after overload        retry      has room                       only for a new round
 *   slow                            hedge      has room                       yes
 *   far, and past fallback_ms       fallback   has room, and is nearer        no
 *   two or more, with a deadline    hedge      is farther, and needs its time no
 *
 * Only the last two rows can pass an attempt that is still on time. */
#include <string.h>

#include "base/number.h"
#include "client/policy/failover_private.h"
#include "client/policy/rank.h"

#define FALLBACK_SHARE 3u /* a nearer node gets at least a third of a deadline */
#define SPARE_MS 30u      /* for the work of a node that is asked as late as the deadline allows */

/* ---- which nodes may be asked ---- */

static bool has_attempt_at(const struct failover *call, const struct health *node)
{
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node == node) {
            return true;
        }
    }
    return false;
}

static bool is_untried(const struct failover *call, const struct health *node)
{
    if (call->options.only != NULL && strcmp(node->listing.name, call->options.only) != 0) {
        return false;
    }
    for (size_t i = 0; i < call->round.tried_count; i++) {
        if (call->round.tried[i] == node) {
            return false;
        }
    }
    return !has_attempt_at(call, node);
}

static bool has_room(const struct failover *call, const struct rank_entry *entry, uint64_t now_ms)
{
    double queue_ms = balancer_queue_ms(call->terms.balancer, entry->node, call->terms.traits.kind);

    return rank_may_serve(entry) && !health_is_full(entry->node, call->terms.traits.flow, now_ms) &&
           2.0 * queue_ms <= (double)failover_time_left_ms(call, now_ms);
}

/* Returns true if the node of @entry can stand in for the farther node @far. */
static bool is_fallback(const struct failover *call, const struct rank_entry *entry,
                        const struct health *far)
{
    const struct attempt_terms *terms = &call->terms;

    if (!(terms->traits.uses_keys || terms->has_deadline) || call->options.only != NULL) {
        return false;
    }
    if (rank_is_obsolete(entry->node, far) ||
        balancer_lacks_restriction(terms->balancer, entry->node)) {
        return false;
    }
    return rank_may_serve(entry) && entry->node->measured && rank_is_nearer(entry->node, far);
}

/* ---- nodes that are due by their distance ---- */

void failover_next_plan(struct failover *call, const struct attempt *attempt)
{
    struct hedge_route sound = {.round_trip_ms = health_base_ms(attempt->node),
                                .size = attempt->size};
    uint64_t delay_ms, expiry_ms = call->terms.expiry_ms;

    if (attempt->report_ms == 0) {
        return;
    }
    delay_ms = hedge_sound_ms(call->terms.traits.kind, &sound) + FAILOVER_FALLBACK_MS;
    /* A long queue explains the delay for as long as the line brings reports of its progress. */
    if (attempt->queue_ms > attempt->report_ms) {
        call->fallback_ms = attempt->progress_ms + attempt->allowance_ms + delay_ms;
        return;
    }
    call->fallback_ms = number_min(call->fallback_ms, attempt->since_ms + delay_ms);
    if (call->terms.has_deadline) {
        call->fallback_ms = number_min(
            call->fallback_ms, expiry_ms - (expiry_ms - call->time.begun_ms) / FALLBACK_SHARE);
    }
}

/* Returns true if all attempts are at farther nodes than that of @entry, or are overdue. */
static bool waits_only_for_farther(const struct failover *call, const struct rank_entry *entry)
{
    bool any = false;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];

        if (attempt->node == NULL || attempt->cause == ATTEMPT_REDIAL) {
            continue;
        }
        if (attempt->state != ATTEMPT_WORKING && is_fallback(call, entry, attempt->node)) {
            any = true;
        } else if (!attempt_is_overdue(attempt)) {
            return false;
        }
    }
    return any;
}

static const struct rank_entry *find_fallback(const struct failover *call,
                                              const struct ranking *ranking, uint64_t now_ms)
{
    for (size_t i = 0; i < ranking->count; i++) {
        const struct rank_entry *entry = &ranking->entries[i];

        if ((is_untried(call, entry->node) || entry->node == call->round.behind) &&
            has_room(call, entry, now_ms) && waits_only_for_farther(call, entry)) {
            return entry;
        }
    }
    return NULL;
}

/* Returns the last time at which @node can be asked and still keep the deadline. That is
 * ATTEMPT_NEVER unless it is farther than all nodes that the call waits for. */
static uint64_t last_chance_ms(const struct failover *call, const struct health *node,
                               uint64_t now_ms)
{
    uint64_t left_ms = failover_time_left_ms(call, now_ms);
    double round_trips = node->listing.connected ? 1.5 : 3.5;
    uint64_t need_ms = (uint64_t)(round_trips * node->round_trip_ms) + SPARE_MS;

    if (!node->measured || node->listing.unwatched || node->round_trip_ms >= (double)left_ms) {
        return ATTEMPT_NEVER;
    }
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        if (call->attempts[i].node != NULL && !rank_is_nearer(call->attempts[i].node, node)) {
            return ATTEMPT_NEVER;
        }
    }
    return now_ms + left_ms - number_min(need_ms, left_ms);
}

/* Lowers *due_ms to the next last chance, if none has come. */
static const struct rank_entry *find_last_chance(const struct failover *call,
                                                 const struct ranking *ranking, uint64_t now_ms,
                                                 uint64_t *due_ms)
{
    for (size_t i = 0; i < ranking->count; i++) {
        const struct rank_entry *entry = &ranking->entries[i];

        if (is_untried(call, entry->node) && has_room(call, entry, now_ms)) {
            *due_ms = number_min(*due_ms, last_chance_ms(call, entry->node, now_ms));
        }
        if (*due_ms <= now_ms) {
            return entry;
        }
    }
    return NULL;
}

/* ---- the next node of the round ---- */

/* Returns the best state of the attempts that the call counts on, or ATTEMPT_SILENT without any. A
 * redial is a gamble, and so is a node whose revision the call has stopped waiting for. */
static enum attempt_state best_state(const struct failover *call)
{
    enum attempt_state best = ATTEMPT_SILENT;

    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        const struct attempt *attempt = &call->attempts[i];
        bool gamble =
            attempt->cause == ATTEMPT_REDIAL || attempt->needed_revision > call->freshness.needed;

        if (attempt->node != NULL && attempt->state < best &&
            !(gamble && attempt->state == ATTEMPT_ON_TIME)) {
            best = attempt->state;
        }
    }
    return best;
}

static enum attempt_cause cause_of_next(const struct failover *call)
{
    if (best_state(call) == ATTEMPT_SLOW) {
        return ATTEMPT_HEDGE;
    }
    if (call->report.round > 0 || call->round.retry_after_ms != 0) {
        return ATTEMPT_RETRY;
    }
    return call->round.tried_count == 0 ? ATTEMPT_FIRST : ATTEMPT_FAILOVER;
}

static const struct rank_entry *find_in_turn(const struct failover *call,
                                             const struct ranking *ranking,
                                             enum attempt_cause cause, uint64_t now_ms)
{
    bool overloaded = call->round.retry_after_ms != 0;
    /* A second opinion on a ticket needs no worker. */
    bool needs_room = (cause == ATTEMPT_HEDGE || overloaded) && !refusal_pending(&call->refusal);
    /* There may be no next round, in which the node that is behind would be asked for old data. */
    const struct health *again = overloaded || call->terms.has_deadline ? call->round.behind : NULL;

    for (size_t i = 0; i < ranking->count && !call->round.congested; i++) {
        const struct rank_entry *entry = &ranking->entries[i];

        if ((is_untried(call, entry->node) || entry->node == again) &&
            (!needs_room || has_room(call, entry, now_ms))) {
            return entry;
        }
    }
    return NULL;
}

bool failover_next_pay(struct failover *call, uint64_t now_ms)
{
    if (budget_withdraw(&call->terms.balancer->budget, now_ms)) {
        return true;
    }
    if (!call->throttled) {
        call->throttled = true;
        balancer_count(call->terms.balancer, QUADHSM_COUNT_THROTTLED);
    }
    return false;
}

/* A node that has just answered a check must not lose its place to an equal one. */
static void prefer_checked(const struct failover *call, struct ranking *ranking)
{
    for (size_t i = 1; i < ranking->count; i++) {
        const struct rank_entry entry = ranking->entries[i];

        if (entry.node == call->checked) {
            memmove(&ranking->entries[1], &ranking->entries[0], i * sizeof entry);
            ranking->entries[0] = entry;
        }
    }
}

/* The result has no node if the call must wait, or has ended. */
static struct failover_next choose(struct failover *call, const struct ranking *ranking,
                                   const struct rank_entry *entry, struct failover_next next,
                                   uint64_t now_ms)
{
    struct balancer *balancer = call->terms.balancer;
    const bool checked = call->checked == entry->node; /* The check has paid. */

    next.node = entry->node;
    if (!failover_repeat_admit(call, &next, now_ms)) {
        return (struct failover_next){.due_ms = next.due_ms};
    }
    if (next.pays && !checked && !failover_next_pay(call, now_ms)) {
        return (struct failover_next){.due_ms = next.due_ms};
    }
    if (entry->node == call->round.behind) {
        call->round.behind = NULL;
    } else if (call->round.tried_count < BALANCER_NODES_MAX) {
        call->round.tried[call->round.tried_count++] = entry->node;
    }
    if (next.cause == ATTEMPT_FIRST && call->options.only == NULL) {
        balancer->turn++;
        if (call->terms.traits.quick && entry->state == RANK_READY) {
            balancer->current = entry->node;
        }
    }
    for (size_t i = 0; i < ranking->count && !next.has_fallback; i++) {
        next.has_fallback = is_fallback(call, &ranking->entries[i], entry->node);
    }
    return next;
}

struct failover_next failover_next(struct failover *call, uint64_t now_ms)
{
    const struct attempt_terms *terms = &call->terms;
    const struct rank_query query = {.kind = terms->traits.kind,
                                     .flow = terms->traits.flow,
                                     .needs_leader = terms->traits.needs_leader,
                                     .uses_keys = terms->traits.uses_keys,
                                     .deadline_ms = terms->has_deadline ? terms->limit_ms : 0};
    bool falls_back = now_ms >= call->fallback_ms;
    bool in_turn =
        (call->state == FAILOVER_ACTIVE || call->open > 0) && best_state(call) >= ATTEMPT_SLOW;
    bool pressed = terms->has_deadline && call->open > 1 && !failover_has(call, ATTEMPT_QUEUED);
    struct failover_next next = {.due_ms = falls_back ? ATTEMPT_NEVER : call->fallback_ms};
    const struct rank_entry *entry;
    struct ranking ranking;

    if (!falls_back && !in_turn && !pressed) {
        call->checked = NULL;
        return next;
    }
    rank_nodes(terms->balancer, &query, now_ms, &ranking);
    prefer_checked(call, &ranking);
    if (falls_back && (entry = find_fallback(call, &ranking, now_ms)) != NULL) {
        next.cause = ATTEMPT_FALLBACK;
        return choose(call, &ranking, entry, next, now_ms);
    }
    if (in_turn) {
        next.cause = cause_of_next(call);
        next.pays = next.cause == ATTEMPT_HEDGE;
        entry = find_in_turn(call, &ranking, next.cause, now_ms);
        if (entry != NULL) {
            return choose(call, &ranking, entry, next, now_ms);
        }
        next.exhausted = call->state == FAILOVER_ACTIVE;
    } else if (pressed &&
               (entry = find_last_chance(call, &ranking, now_ms, &next.due_ms)) != NULL) {
        next.cause = ATTEMPT_HEDGE;
        next.due_ms = ATTEMPT_NEVER;
        return choose(call, &ranking, entry, next, now_ms);
    }
    return next;
}
