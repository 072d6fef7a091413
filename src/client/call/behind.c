/* Lets a call go back to older data if no node offers the revision that the handle has seen.
 *
 * The handle keeps its revision meanwhile, so it reads its own writes again as soon as a node has
 * them. Uses of keys need only the revision of their key, and begin.c lowers that. */
#include <inttypes.h>

#include "base/clock.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/core/haste.h"
#include "client/core/notice.h"
#include "client/policy/classify.h"
#include "wire/operation.h"

static uint64_t earlier(uint64_t left, uint64_t right)
{
    return left < right ? left : right;
}

void call_require(struct call *call)
{
    struct quadhsm *handle = call->handle;
    const Quadhsm__Request *request = call->request;
    const uint64_t *job_revision = haste_of_thread().revision;

    call->level = request->level;
    call->seen_revision = atomic_load(&handle->revision);
    call->may_go_back = call->level == QUADHSM__LEVEL__LEVEL_SESSION && !kind_uses_keys(request) &&
                        job_revision == NULL;
    call->min_revision = call->may_go_back ? call->seen_revision : request->min_revision;
    if (job_revision != NULL && *job_revision > call->min_revision) {
        call->min_revision = *job_revision;
    }
    /* A key or a login from before a recovery may have a revision that the cluster has lost. */
    if (call->min_revision > call->seen_revision &&
        call->min_revision <= atomic_load(&handle->lost_revision)) {
        call->min_revision = call->seen_revision;
    }
    call->wanted_revision = call->min_revision;
    call->behind_at_ms = call->may_go_back ? call->begun_ms + CALL_BEHIND_LOOK_MS : CALL_NEVER;
}

static uint64_t last_heard_ms(const struct health *health)
{
    return health->served_ms > health->pong_ms ? health->served_ms : health->pong_ms;
}

/* After a line has lost packets, a probe gets seconds before it counts as failed. */
static bool is_quiet(const struct call *call, const struct health *health, uint64_t now_ms)
{
    uint64_t heard_ms = last_heard_ms(health);

    return now_ms >= (heard_ms > call->begun_ms ? heard_ms : call->begun_ms) + CALL_QUIET_MS +
                         (uint64_t)health->round_trip_ms;
}

/* A node that is cut off makes no change, whatever its revision. Another one may have a leader
 * whose disks were rolled back. */
static bool cannot_make(const struct call *call, const struct health *health)
{
    const struct endpoints *endpoints = &call->handle->endpoints;

    for (size_t i = 0; call->once && i < endpoints->count; i++) {
        if (health_is_outdone(health, &endpoints->list[i]->health)) {
            return true;
        }
    }
    return false;
}

/* A node that has the revision counts only while it answers, and has not refused this call. */
static bool offers(const struct call *call, const struct endpoint *endpoint, uint64_t now_ms)
{
    const struct health *health = &endpoint->health;
    enum quadhsm_readiness readiness = health_readiness(health);

    if ((readiness != QUADHSM_READY && readiness != QUADHSM_STARTING) ||
        endpoints_is_superseded(&call->handle->endpoints, endpoint)) {
        return false;
    }
    return health->revision < call->min_revision ||
           (health->state == HEALTH_UP && endpoint->declined_ms < call->begun_ms &&
            !is_quiet(call, health, now_ms) && !cannot_make(call, health));
}

/* Returns the node that offers the newest data, or NULL. */
static const struct health *best_offer(const struct call *call, uint64_t now_ms)
{
    const struct endpoints *endpoints = &call->handle->endpoints;
    const struct health *best = NULL;

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *endpoint = endpoints->list[i];

        if (offers(call, endpoint, now_ms) &&
            (best == NULL || endpoint->health.revision > best->revision)) {
            best = &endpoint->health;
        }
    }
    return best;
}

void call_go_back(struct call *call, uint64_t now_ms)
{
    struct quadhsm *handle = call->handle;
    const struct health *best;
    uint64_t due_ms;

    if (!call->may_go_back) {
        return;
    }
    /* The handle may have followed a recovery since the call began. */
    call->wanted_revision = earlier(call->wanted_revision, atomic_load(&handle->revision));
    call->min_revision = earlier(call->min_revision, call->wanted_revision);
    best = best_offer(call, now_ms);
    if (best == NULL || best->revision >= call->min_revision) {
        return;
    }
    if (handle->lacking_ms == 0) {
        handle->lacking_ms = now_ms;
    }
    due_ms = earlier(earlier(handle->lacking_ms, call->begun_ms) + CALL_BEHIND_MS +
                         (uint64_t)(8.0 * best->round_trip_ms),
                     call->begun_ms + (call->deadline_ms - call->begun_ms) / 2u);
    if (now_ms >= due_ms || handle->went_back) {
        call->min_revision = best->revision;
    } else {
        call->behind_at_ms = earlier(call->behind_at_ms, due_ms);
    }
}

/* Returns true if the node makes @attempt wait for a revision that the call no longer needs. */
static bool waits_in_vain(const struct call *call, const struct attempt *attempt)
{
    bool waits;

    handle_lock(call->handle);
    waits = attempt->min_revision > call->min_revision &&
            attempt->min_revision > attempt->endpoint->health.revision;
    handle_unlock(call->handle);
    return waits;
}

void call_look_behind(struct call *call, uint64_t now_ms)
{
    uint64_t before = call->min_revision;

    call->behind_at_ms = now_ms + CALL_BEHIND_LOOK_MS;
    handle_lock(call->handle);
    call_go_back(call, now_ms);
    handle_unlock(call->handle);
    if (call->min_revision < before) {
        call->retry_at_ms = now_ms; /* The nodes that were too far behind can answer now. */
    }
    for (size_t i = call->attempt_count; i-- > 0;) {
        if (waits_in_vain(call, &call->attempts[i])) {
            call->attempts[i].late_at_ms = CALL_NEVER; /* the delay is not the node's fault */
            call_abandon(call, i, false);
            call->retry_at_ms = now_ms;
        }
    }
}

/* A node that restarts is down for a moment, and may still answer within the call's time. */
static bool is_long_gone(const struct health *health)
{
    uint64_t heard_ms = last_heard_ms(health);

    return health->state == HEALTH_DOWN &&
           (heard_ms == 0 || clock_monotonic_ms() >= heard_ms + CALL_STRANDED_MS);
}

bool call_is_stranded(const struct call *call, const struct attempt *attempt)
{
    const struct endpoints *endpoints = &call->handle->endpoints;
    const struct health *asked = &attempt->endpoint->health;
    bool stranded;

    /* A node that has declined the call refuses for max-staleness, which another may not do yet. */
    handle_lock(call->handle);
    stranded = (attempt->lowered ||
                (haste_threads_are_shared() && attempt->endpoint->declined_ms >= call->begun_ms)) &&
               asked->leaderless_ms >= CALL_STRANDED_MS;
    for (size_t i = 0; stranded && i < endpoints->count; i++) {
        const struct health *other = &endpoints->list[i]->health;

        stranded = endpoints->list[i] == attempt->endpoint || is_long_gone(other) ||
                   (health_is_cut_off(other) &&
                    (attempt->lowered ? other->revision <= asked->revision
                                      : endpoints->list[i]->declined_ms >= call->begun_ms));
    }
    handle_unlock(call->handle);
    return stranded;
}

bool call_is_refused_by_all(const struct call *call)
{
    const struct endpoints *endpoints = &call->handle->endpoints;
    struct choice_candidate candidates[ENDPOINTS_MAX];
    bool refused = true;

    if (!haste_of_thread().impatient) {
        return false;
    }
    handle_lock(call->handle);
    handle_candidates(call->handle, false, candidates);
    for (size_t i = 0; refused && i < endpoints->count; i++) {
        refused = candidates[i].excluded || endpoints->list[i]->health.state == HEALTH_DOWN ||
                  endpoints->list[i]->declined_ms >= call->begun_ms;
    }
    handle_unlock(call->handle);
    return refused;
}

/* Returns true if the node has refused the request although it needed no other node for it. */
static bool has_declined(const struct attempt *attempt, const Quadhsm__Response *response)
{
    switch ((int)response->error) {
    case QH_ENOQUORUM:
    case QH_ENOTLEADER:
    case QH_EUNKNOWN:
    case QH_ETIMEOUT:
        return false;
    default:
        return response->revision >= attempt->min_revision;
    }
}

static const struct operation *operation_of(const struct call *call)
{
    return operation_find((unsigned)call->request->op_case);
}

static bool is_change(const struct call *call)
{
    return operation_of(call)->access == OPERATION_CHANGES;
}

/* A node makes a session object by itself. */
static bool has_session_object(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_ENCAPSULATED ||
           (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
            response->objects->n_objects > 0 && response->objects->objects[0]->revision == 0);
}

/* Returns true if the answer shows the state of a majority. A cluster whose disks were rolled back
 * keeps its generation, so only such an answer tells that the newer revision is gone. */
static bool is_of_majority(const struct call *call, const struct attempt *attempt,
                           const Quadhsm__Response *response)
{
    if (is_change(call)) {
        return response->error == QH_OK && attempt->endpoint->health.has_leader &&
               !has_session_object(response);
    }
    return operation_of(call)->waits && call->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE &&
           (response->error == QH_OK || response->error == QH_ENOTFOUND);
}

/* A majority has @revision. A node that is cut off and has more has changes that the cluster has
 * lost. */
static void mark_strayed(struct quadhsm *handle, uint64_t revision)
{
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        struct health *health = &handle->endpoints.list[i]->health;

        if (health_is_cut_off(health) && health->revision > revision) {
            health->strayed = true;
            health->revision = 0;
        }
    }
}

void call_take_revision(struct call *call, const struct attempt *attempt,
                        const Quadhsm__Response *response, bool final, uint64_t now_ms)
{
    struct quadhsm *handle = call->handle;
    const struct haste haste = haste_of_thread();
    uint64_t revision = attempt->endpoint->health.strayed ? 0 : response->revision;

    if (!final && has_declined(attempt, response)) {
        attempt->endpoint->declined_ms = now_ms;
    }
    if (health_is_superseded(&attempt->endpoint->health, handle->generation)) {
        return; /* the revisions of two generations cannot be compared */
    }
    if (final && haste.is_job && revision > *haste.revision) {
        *haste.revision = revision;
    }
    if (is_of_majority(call, attempt, response)) {
        mark_strayed(handle, response->revision);
        /* A change that asked for the handle's revision has found it. */
        if ((attempt->lowered || !is_change(call)) &&
            response->revision < earlier(call->seen_revision, atomic_load(&handle->revision))) {
            handle_restart_at(handle, response->revision);
            return;
        }
    }
    handle_saw_revision(handle, revision);
    if (final && attempt->lowered && revision < call->wanted_revision && !handle->went_back) {
        handle->went_back = true;
        notice_warning("no node offers revision %" PRIu64 ", which this process has seen, so it "
                       "went back to revision %" PRIu64 " of node %s, and may miss recent "
                       "changes; run `quadhsm cluster status`",
                       call->wanted_revision, revision, attempt->endpoint->seen);
    }
}
