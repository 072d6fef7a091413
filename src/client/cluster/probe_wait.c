/* Lets calls wait for probes. */
#include <string.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/shield.h"
#include "client/cluster/handle.h"
#include "client/cluster/probe.h"
#include "client/cluster/prober.h"
#include "client/cluster/renewal.h"

#define LINE_SPARED 8u /* waiting in line leaves a call an eighth of its time */

/* The condition that a call waits for. */
struct wish {
    bool all;          /* wait for all nodes, not only for one to choose */
    uint64_t since_ms; /* earlier measurements do not count */
    uint64_t begun_ms;
    bool current; /* a node that is cut off will not do */
    bool seeds;   /* wait only while the cached nodes wait for the seeds (endpoints.h) */
    bool in_line; /* wait only while the first connections are in line (struct crowd) */
};

static bool fulfilled(const struct quadhsm *handle, const struct wish *wish, uint64_t now_ms)
{
    const char *region = handle->config->region;
    bool all_probed = true, ready = false;

    if (wish->in_line) {
        return !handle->prober.crowd.in_line;
    }
    if (wish->seeds) {
        return !endpoints_awaits_seeds(&handle->endpoints);
    }
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct endpoint *endpoint = handle->endpoints.list[i];

        /* A list that is on its way may have further nodes. */
        if (endpoint->probed_ms < wish->since_ms ||
            ((wish->all || wish->current) && endpoint->listing)) {
            all_probed = false;
        }
        if (endpoint->health.state == HEALTH_UP && endpoint->health.readiness == QUADHSM_READY &&
            !endpoints_is_superseded(&handle->endpoints, endpoint) &&
            !(wish->current && health_is_cut_off(&endpoint->health))) {
            ready = ready || region[0] == '\0' || strcmp(region, endpoint->region) == 0 ||
                    now_ms >= wish->begun_ms + PROBE_SETTLE_MS;
        }
    }
    return all_probed || (ready && !wish->all);
}

/* The caller holds the lock, which is released while waiting. */
static void wait_for(struct quadhsm *handle, const struct wish *wish, uint64_t until_ms)
{
    struct prober *prober = &handle->prober;
    uint64_t now_ms = clock_monotonic_ms();

    while (!fulfilled(handle, wish, now_ms) && now_ms < until_ms) {
        uint64_t slice_ms =
            now_ms + PROBE_SETTLE_MS < until_ms ? now_ms + PROBE_SETTLE_MS : until_ms;

        if (prober->running || prober->busy) {
            (void)condition_wait_until(&prober->changed, &handle->lock, slice_ms);
            shield_check();
        } else {
            prober->busy = true;
            handle_unlock(handle);
            probe_turn(handle, slice_ms);
            handle_lock(handle);
            prober->busy = false;
            condition_broadcast(&prober->changed);
        }
        now_ms = clock_monotonic_ms();
    }
}

/* A connection of the call's own would only wait behind those of the probes. */
static void wait_in_line(struct quadhsm *handle, uint64_t begun_ms, uint64_t deadline_ms)
{
    if (deadline_ms > begun_ms) {
        wait_for(handle, &(struct wish){.in_line = true},
                 deadline_ms - (deadline_ms - begun_ms) / LINE_SPARED);
    }
}

static bool anything_due(const struct quadhsm *handle, uint64_t now_ms)
{
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        if (handle->endpoints.list[i]->health.next_probe_ms <= now_ms) {
            return true;
        }
    }
    return false;
}

/* Return true if a probe that began at @since_ms or later is still running. */
static bool under_way(const struct prober *prober, uint64_t since_ms)
{
    for (size_t i = 0; i < prober->count; i++) {
        if (prober->probes[i].stage != PROBE_REST && prober->probes[i].begun_ms >= since_ms) {
            return true;
        }
    }
    return false;
}

/* Without a probing thread, the call itself probes. It waits briefly for new probes and checks
 * those from earlier calls. The caller holds the lock, which is released meanwhile. */
static void work_in_call(struct quadhsm *handle, uint64_t now_ms, uint64_t deadline_ms)
{
    struct prober *prober = &handle->prober;
    uint64_t until_ms = now_ms;

    if (anything_due(handle, now_ms)) {
        until_ms = number_min(deadline_ms, now_ms + PROBE_IN_CALL_MS);
    } else if (!under_way(prober, 0)) {
        return;
    }
    prober->busy = true;
    handle_unlock(handle);
    do {
        probe_turn(handle, until_ms);
    } while (under_way(prober, now_ms) && clock_monotonic_ms() < until_ms);
    handle_lock(handle);
    prober->busy = false;
    condition_broadcast(&prober->changed);
}

/* The waits for a better node than the first that answers all count from the first call, so that
 * they do not add up. */
static void note_first_call(struct quadhsm *handle, uint64_t now_ms)
{
    if (handle->prober.first_ms == 0) {
        handle->prober.first_ms = now_ms;
        handle->endpoints.seeds_until_ms =
            now_ms + number_min(atomic_load(&handle->timeout_ms) / 2u, PROBE_FIRST_MS);
    }
}

/* A cached node may belong to a copy of the cluster, and a node that is cut off may lack keys. The
 * first calls therefore wait for farther nodes. The wait for a leader leaves a call half its time.
 */
static void wait_for_better_node(struct quadhsm *handle, uint64_t begun_ms, uint64_t deadline_ms)
{
    uint64_t first_ms = handle->prober.first_ms;
    uint64_t until_ms = number_min((begun_ms + deadline_ms) / 2u, first_ms + PROBE_FIRST_MS);

    if (handle->endpoints.unconfirmed) {
        wait_for(handle, &(struct wish){.seeds = true},
                 number_min(deadline_ms, handle->endpoints.seeds_until_ms));
        handle_follow_generation(handle);
    }
    if (!handle->served && endpoints_any_cut_off(&handle->endpoints)) {
        wait_for(handle, &(struct wish){.since_ms = 1, .begun_ms = first_ms, .current = true},
                 until_ms);
    }
}

void probe_prepare(struct quadhsm *handle, uint64_t deadline_ms)
{
    struct prober *prober = &handle->prober;
    uint64_t now_ms = clock_monotonic_ms();
    struct wish wish = {.since_ms = 1, .begun_ms = now_ms};

    note_first_call(handle, now_ms);
    /* The certificate may have ended since the last call, which may have been the parent's. */
    if (!prober->running) {
        renewal_look(handle);
    }
    if (!prober->running && !prober->busy && !handle->threads_forbidden) {
        probe_start(handle);
    }
    if (!endpoints_any_probed(&handle->endpoints)) {
        wait_for(handle, &wish, number_min(deadline_ms, now_ms + PROBE_FIRST_MS));
        wait_in_line(handle, now_ms, deadline_ms);
    } else if (!prober->running && !prober->busy) {
        work_in_call(handle, now_ms, deadline_ms);
    }
    wait_for_better_node(handle, now_ms, deadline_ms);
}

void probe_watch(struct quadhsm *handle)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (handle->prober.running) {
        prober_wake(&handle->prober);
    } else if (!handle->prober.busy) {
        work_in_call(handle, now_ms, now_ms + PROBE_IN_CALL_MS);
    }
}

void probe_measure(struct quadhsm *handle, uint64_t deadline_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct wish wish = {.all = true, .since_ms = now_ms, .begun_ms = now_ms};

    handle_lock(handle);
    note_first_call(handle, now_ms);
    if (!handle->prober.running && !handle->prober.busy && !handle->threads_forbidden) {
        probe_start(handle);
    }
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        health_probe_by(&handle->endpoints.list[i]->health, now_ms);
    }
    handle->prober.measuring++;
    prober_wake(&handle->prober);
    wait_for(handle, &wish, deadline_ms);
    handle->prober.measuring--;
    handle_unlock(handle);
}
