/* Watches attempts whose work at a node takes long. */
#include "client/call/attempt.h"

#include "base/number.h"
#include "client/cluster/handle.h"
#include "client/cluster/probe.h"

/* The caller holds the lock. */
static bool works(const struct attempt *attempt, const struct shared_channel_signs *signs,
                  uint64_t deadline_ms, uint64_t now_ms)
{
    const struct health *health = &attempt->endpoint->health;
    uint64_t answered_ms = attempt->begun_ns / 1000000u;

    if (!signs->sent) {
        return now_ms < deadline_ms && now_ms < attempt->late_at_ms;
    }
    answered_ms = number_max(answered_ms, attempt->endpoint->answered_ms);
    answered_ms = number_max(answered_ms, signs->heard_ms);
    answered_ms += (uint64_t)(4.0 * health->round_trip_ms);
    if (now_ms < deadline_ms && health->state != HEALTH_UP &&
        health->silent_ms > attempt->begun_ns / 1000000u) {
        return now_ms < answered_ms + ATTEMPT_MUTE_MS;
    }
    return now_ms < answered_ms + ATTEMPT_HUNG_MS;
}

bool attempt_any_works(struct quadhsm *handle, const struct attempt *attempts, size_t count,
                       uint64_t deadline_ms, uint64_t now_ms)
{
    bool any = false;

    for (size_t i = 0; i < count && !any; i++) {
        struct shared_channel_signs signs = shared_channel_signs(attempts[i].exchange);

        handle_lock(handle);
        any = works(&attempts[i], &signs, deadline_ms, now_ms);
        handle_unlock(handle);
    }
    return any;
}

void attempt_watch(struct quadhsm *handle, const struct attempt *attempts, size_t count,
                   uint64_t now_ms)
{
    /* A probe may first have to connect, which can take too long for a handle without a thread. */
    for (size_t i = 0; i < count; i++) {
        shared_channel_ping(attempts[i].shared, atomic_fetch_add(&handle->next_id, 1) + 1);
    }
    handle_lock(handle);
    for (size_t i = 0; i < count; i++) {
        health_hurry(&attempts[i].endpoint->health, now_ms);
    }
    probe_watch(handle);
    handle_unlock(handle);
}
