/* Lets a call go back to older data if no node offers the revision that the handle has seen.
 *
 * The handle keeps its revision meanwhile, so it reads its own writes again as soon as a node has
 * them. Uses of keys need only the revision of their key, and begin.c lowers that. */
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/core/haste.h"
#include "client/policy/classify.h"
#include "base/number.h"

void call_require(struct call *call)
{
    struct quadhsm *handle = call->handle;
    const Quadhsm__Request *request = call->request;

    call->level = request->level;
    call->seen_revision = atomic_load(&handle->revision);
    call->may_go_back = call->level == QUADHSM__LEVEL__LEVEL_SESSION && !kind_uses_keys(request) &&
                        !haste_of_thread().any_revision;
    call->min_revision = call->may_go_back ? call->seen_revision : request->min_revision;
    /* A key or a login from before a recovery may have a revision that the cluster has lost. */
    if (call->min_revision > call->seen_revision &&
        call->min_revision <= atomic_load(&handle->lost_revision)) {
        call->min_revision = call->seen_revision;
    }
    call->wanted_revision = call->min_revision;
    call->behind_at_ms = call->may_go_back ? call->begun_ms + CALL_BEHIND_LOOK_MS : CALL_NEVER;
}

/* After a line has lost packets, a probe gets seconds before it counts as failed. */
static bool is_quiet(const struct call *call, const struct health *health, uint64_t now_ms)
{
    uint64_t heard_ms = health_heard_ms(health);

    return now_ms >= (heard_ms > call->begun_ms ? heard_ms : call->begun_ms) + CALL_QUIET_MS +
                         (uint64_t)health->round_trip_ms;
}

/* A node that has the revision counts only while it answers, and has not refused this call. It
 * makes no change while it is cut off, and the others may have a leader whose disks were rolled
 * back. */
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
            !is_quiet(call, health, now_ms) &&
            !(call->once && endpoints_is_outdone(&call->handle->endpoints, endpoint)));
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
    call->wanted_revision = number_min(call->wanted_revision, atomic_load(&handle->revision));
    call->min_revision = number_min(call->min_revision, call->wanted_revision);
    best = best_offer(call, now_ms);
    if (best == NULL || best->revision >= call->min_revision) {
        return;
    }
    if (handle->lacking_ms == 0) {
        handle->lacking_ms = now_ms;
    }
    due_ms = number_min(number_min(handle->lacking_ms, call->begun_ms) + CALL_BEHIND_MS +
                            (uint64_t)(8.0 * best->round_trip_ms),
                        call->begun_ms + (call->deadline_ms - call->begun_ms) / 2u);
    if (now_ms >= due_ms || (handle->waited && handle->went_back)) {
        handle->waited = true;
        call->min_revision = best->revision;
    } else {
        call->behind_at_ms = number_min(call->behind_at_ms, due_ms);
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
