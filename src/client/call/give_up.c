/* Tells when a call may end before its time, because no node is left that could do better. */
#include "base/clock.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/core/haste.h"

/* A node that restarts is down for a moment, and may still answer within the call's time. */
static bool is_long_gone(const struct health *health)
{
    uint64_t heard_ms = health_heard_ms(health);

    return health->state == HEALTH_DOWN &&
           (heard_ms == 0 || clock_monotonic_ms() >= heard_ms + CALL_STRANDED_MS);
}

bool call_can_spare_strayed(const struct call *call)
{
    const struct endpoints *endpoints = &call->handle->endpoints;

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;
        uint64_t last_ms =
            health->readiness == QUADHSM_READY ? health_heard_ms(health) : health->ready_ms;

        if (!health->strayed &&
            ((health->state == HEALTH_UP &&
              (health->readiness == QUADHSM_READY || health->readiness == QUADHSM_STARTING)) ||
             (last_ms != 0 && clock_monotonic_ms() < last_ms + CALL_STRANDED_MS))) {
            return true;
        }
    }
    return false;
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
