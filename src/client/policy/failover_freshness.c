/* Decides how old the data behind an answer may be. This is the whole rule for the level session:
 *
 *   reads and changes   They need the watermark. If no node has offered it for
 *                       FAILOVER_REVISION_MS, they need the newest revision that a node offers.
 *                       A node that reaches the watermark later is asked for it again.
 *   uses of keys        They want only the revision of their key and login. A node that lacks it
 *                       gets a moment to catch up, and is then asked to use what it has. The node
 *                       itself refuses that beyond the partition's maximum staleness.
 *
 * A node that was allowed old data cannot say that something does not exist. Such an answer counts
 * as QH_ESTALE. The other levels need no revision. */
#include "base/number.h"
#include "client/policy/failover_private.h"
#include "client/policy/portion.h"
#include "wire/operation.h"

#define CATCH_UP_MS 200u /* for a lagging node, before a key is used */
#define CHECK_MS 100u    /* how often a waiting call looks at the nodes' revisions */
/* A node that runs answers a probe within this time and a round trip. After a line has lost
 * packets, the probe itself gets seconds before it counts as failed. */
#define HEARD_MS 1500u

static bool needs_watermark(const struct failover *call)
{
    return call->freshness.level == QUADHSM__LEVEL__LEVEL_SESSION &&
           !call->terms.traits.uses_keys && !call->options.thread.any_revision;
}

void failover_freshness_begin(struct failover *call)
{
    const struct watermark *watermark = &call->terms.balancer->watermark;
    uint64_t seen = atomic_load(&watermark->revision), wanted = call->request->min_revision;

    call->freshness.level = call->request->level;
    /* A key or a login from before a recovery may have a revision that the cluster has lost. */
    if (needs_watermark(call) || (wanted > seen && wanted <= watermark->lost_revision)) {
        wanted = seen;
    }
    call->freshness.seen = seen;
    call->freshness.wanted = wanted;
    call->freshness.needed = wanted;
    call->freshness.check_ms =
        needs_watermark(call) ? call->time.begun_ms + CHECK_MS : ATTEMPT_NEVER;
}

/* ---- falling back to older data ---- */

/* A node that has the needed revision counts only while it answers, and has not refused this call.
 * In a minority it makes no change, and the others may have a leader whose disks were rolled back.
 */
static bool offers(const struct failover *call, const struct health *node, uint64_t now_ms)
{
    enum quadhsm_readiness readiness = health_readiness(node);
    uint64_t heard_ms = number_max(health_heard_ms(node), call->time.begun_ms);

    if ((readiness != QUADHSM_READY && readiness != QUADHSM_STARTING) || node->listing.excluded) {
        return false;
    }
    if (node->revision < call->freshness.needed) {
        return true;
    }
    if (call->terms.traits.deduplicated && balancer_is_in_minority(call->terms.balancer, node)) {
        return false;
    }
    return node->state == HEALTH_UP && node->declined_ms < call->time.begun_ms &&
           now_ms < heard_ms + HEARD_MS + (uint64_t)node->round_trip_ms;
}

/* Returns the node that offers the newest data, or NULL. */
static const struct health *best_offer(const struct failover *call, uint64_t now_ms)
{
    const struct balancer *balancer = call->terms.balancer;
    const struct health *best = NULL;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *node = balancer->nodes[i];

        if (offers(call, node, now_ms) && (best == NULL || node->revision > best->revision)) {
            best = node;
        }
    }
    return best;
}

/* Returns when the call stops waiting for a better offer than that of @best. */
static uint64_t patience_end_ms(const struct failover *call, const struct health *best)
{
    const struct watermark *watermark = &call->terms.balancer->watermark;
    uint64_t begun_ms = call->time.begun_ms;

    if ((watermark->waited && watermark->went_back) || failover_give_up_on_quorum(call)) {
        return 0;
    }
    return number_min(number_min(watermark->lacking_ms, begun_ms) + FAILOVER_REVISION_MS +
                          (uint64_t)(8.0 * best->round_trip_ms),
                      begun_ms + (call->terms.expiry_ms - begun_ms) / 2u);
}

static void lower_need(struct failover *call, uint64_t now_ms)
{
    struct watermark *watermark = &call->terms.balancer->watermark;
    const struct health *best;
    uint64_t end_ms;

    /* The handle may have followed a recovery since the call began. */
    call->freshness.wanted = number_min(call->freshness.wanted, atomic_load(&watermark->revision));
    call->freshness.needed = number_min(call->freshness.needed, call->freshness.wanted);
    best = best_offer(call, now_ms);
    if (best == NULL || best->revision >= call->freshness.needed) {
        return;
    }
    if (watermark->lacking_ms == 0) {
        watermark->lacking_ms = now_ms;
    }
    end_ms = patience_end_ms(call, best);
    if (now_ms >= end_ms) {
        watermark->waited = true;
        call->freshness.needed = best->revision;
    } else {
        call->freshness.check_ms = number_min(call->freshness.check_ms, end_ms);
    }
}

bool failover_freshness_relax(struct failover *call, uint64_t now_ms)
{
    uint64_t before = call->freshness.needed;
    bool repeats = false;

    call->freshness.check_ms = now_ms + CHECK_MS;
    lower_need(call, now_ms);
    for (size_t i = 0; i < FAILOVER_ATTEMPTS_MAX; i++) {
        struct attempt *attempt = &call->attempts[i];

        /* The node waits for a revision that the call no longer needs, which is not its fault. */
        if (attempt->node != NULL &&
            attempt->min_revision > number_max(call->freshness.needed, attempt->node->revision)) {
            attempt->state = ATTEMPT_ON_TIME;
            attempt->need = ATTEMPT_NEEDS_END;
            repeats = true;
        }
    }
    return repeats || call->freshness.needed < before;
}

/* ---- requests ---- */

/* Returns true if a use should not wait for the node of @attempt to catch up. */
static bool is_known_stale(const struct failover *call, const struct attempt *attempt,
                           uint64_t now_ms)
{
    const struct health *node = attempt->node;

    return now_ms < node->stale_until_ms || health_is_cut_off(node) ||
           attempt->cause == ATTEMPT_FALLBACK || (call->terms.has_deadline && node->lagging);
}

/* The need of a call never rises again. If a node that has caught up were still allowed old data,
 * the call would reject each absence that the node reports, until its time-out. */
static uint64_t revision_for(const struct failover *call, const struct health *node)
{
    return node->revision >= call->freshness.wanted ? call->freshness.wanted
                                                    : call->freshness.needed;
}

void failover_freshness_demand(struct failover *call, struct attempt *attempt,
                               Quadhsm__Request *request, uint64_t now_ms)
{
    bool behind = attempt->node->revision < call->freshness.needed;

    if (behind && needs_watermark(call)) {
        lower_need(call, now_ms);
    }
    request->level = call->freshness.level;
    attempt->needed_revision = call->freshness.needed;
    request->min_revision = attempt->min_revision = revision_for(call, attempt->node);
    attempt->freshness =
        attempt->min_revision < call->freshness.wanted ? ATTEMPT_STALE_ALLOWED : ATTEMPT_FRESH;
    if (request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE && failover_give_up_on_quorum(call)) {
        request->timeout_ms = (uint32_t)number_min(request->timeout_ms, CATCH_UP_MS);
    }
    if (!behind || !call->terms.traits.uses_keys ||
        request->level != QUADHSM__LEVEL__LEVEL_SESSION) {
        return;
    }
    if (is_known_stale(call, attempt, now_ms)) {
        attempt->freshness = ATTEMPT_STALE_ALLOWED;
        request->level = QUADHSM__LEVEL__LEVEL_LOCAL;
        request->min_revision = 0;
    } else {
        attempt->freshness = ATTEMPT_CATCH_UP;
        request->timeout_ms = (uint32_t)number_min(
            request->timeout_ms, number_min(CATCH_UP_MS, call->terms.limit_ms / 5u));
    }
}

/* ---- answers ---- */

/* A node makes a session object by itself. */
static bool has_session_object(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_ENCAPSULATED ||
           (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
            response->objects->n_objects > 0 && response->objects->objects[0]->revision == 0);
}

/* Returns true if a node with newer records has ended the login, and @node follows no leader, so
 * that it may lack the reason. A change that was committed stands. */
static bool is_overruled(const struct failover *call, const struct health *node,
                         const Quadhsm__Response *response)
{
    return response->revision < call->refusal.revision &&
           !(node->has_leader && node->readiness == QUADHSM_READY) &&
           (!call->terms.traits.changes || has_session_object(response));
}

enum qh_err failover_freshness_read(const struct failover *call, const struct attempt *attempt,
                                    Quadhsm__Response *response)
{
    const struct kind_traits *traits = &call->terms.traits;
    enum qh_err err = (enum qh_err)response->error;
    bool stale = attempt->freshness == ATTEMPT_STALE_ALLOWED;
    /* Nodes of the first release refuse a login that is newer than their records without a detail.
     */
    bool absent = err == QH_ENOTFOUND || (err == QH_ETICKET && response->detail[0] == '\0');

    /* This node's log has diverged, so its check of min_revision means nothing. Uses are exempt,
     * because they were sent with stale data allowed. */
    if (attempt->node->diverged && attempt->min_revision > 0 && !traits->deduplicated &&
        !traits->uses_keys) {
        return QH_ESTALE;
    }
    if (!refusal_is(err) && kind_verdict(call->request, err) == KIND_FINAL &&
        is_overruled(call, attempt->node, response)) {
        return QH_ESTALE;
    }
    if (err == QH_OK && call->request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        return portion_judge(call->request, stale, response);
    }
    return stale && absent ? QH_ESTALE : err;
}

/* Returns true if the answer shows the state of a majority. A cluster whose disks were rolled back
 * keeps its generation, so only such an answer tells that a newer revision is gone. */
static bool is_of_majority(const struct failover *call, const struct health *node,
                           const Quadhsm__Response *response)
{
    if (call->terms.traits.changes) {
        return response->error == QH_OK && node->has_leader && !has_session_object(response);
    }
    return call->freshness.level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE &&
           operation_find((unsigned)call->request->op_case)->confirm != OPERATION_CONFIRM_NEVER &&
           (response->error == QH_OK || response->error == QH_ENOTFOUND);
}

/* Returns true if a use has taken older data only because a node with the wanted data was late. */
static bool has_only_bypassed(const struct failover *call)
{
    const struct balancer *balancer = call->terms.balancer;

    for (size_t i = 0; i < balancer->count && call->terms.traits.uses_keys; i++) {
        const struct health *node = balancer->nodes[i];

        if (!node->listing.excluded && health_readiness(node) == QUADHSM_READY &&
            node->revision >= call->freshness.wanted) {
            return true;
        }
    }
    return false;
}

void failover_freshness_learn(struct failover *call, const struct attempt *attempt,
                              const Quadhsm__Response *response, struct failover_news *news)
{
    struct watermark *watermark = &call->terms.balancer->watermark;
    uint64_t revision = attempt->node->diverged ? 0 : response->revision;
    uint64_t seen = number_min(call->freshness.seen, atomic_load(&watermark->revision));
    bool stale = attempt->freshness == ATTEMPT_STALE_ALLOWED;

    if (health_is_superseded(attempt->node, watermark->generation)) {
        return; /* the revisions of two generations cannot be compared */
    }
    if (response->error == QH_ETICKET) {
        call->refusal.revision = number_max(call->refusal.revision, revision);
    }
    if (is_of_majority(call, attempt->node, response)) {
        balancer_take_majority(call->terms.balancer, response->revision);
        /* A change that was sent with the whole watermark proves that the cluster still has it. */
        if ((stale || !call->terms.traits.changes) && response->revision < seen) {
            news->lost_revision = watermark_restart(watermark, response->revision);
            return;
        }
    }
    watermark_raise(watermark, revision);
    if (news->err == QH_OK && call->terms.traits.changes && kind_restricts(call->request)) {
        watermark->restriction = number_max(watermark->restriction, revision);
    }
    if (call->answered && stale && revision < call->freshness.wanted && !watermark->went_back &&
        !has_only_bypassed(call)) {
        watermark->went_back = true;
        news->went_back = true;
    }
}
