/* Decides which probes a handle has, and which channels it keeps warm. */
#include "client/cluster/probe_set.h"

#include <string.h>

#include "client/cluster/handle.h"

static void add(struct prober *prober, struct endpoint *endpoint, bool warm)
{
    struct probe *probe = &prober->probes[prober->count++];

    memset(probe, 0, sizeof *probe);
    probe->warm = warm;
    probe->endpoint = endpoint_ref(endpoint);
}

static bool has_probe(const struct prober *prober, const struct endpoint *endpoint)
{
    for (size_t i = 0; i < prober->count; i++) {
        if (prober->probes[i].endpoint == endpoint && !prober->probes[i].warm) {
            return true;
        }
    }
    return false;
}

/* Nodes count each request with the previous certificate as a program that still depends on it. */
static bool is_outdated(const struct quadhsm *handle, const struct channel *channel)
{
    return channel_certificate(channel) != handle->renewal.current;
}

void probe_set_synchronize(struct quadhsm *handle)
{
    struct prober *prober = &handle->prober;
    size_t kept = 0;

    for (size_t i = 0; i < prober->count; i++) {
        struct probe *probe = &prober->probes[i];

        if (probe->stage == PROBE_REST && probe->channel != NULL &&
            (probe->endpoint->attention == ENDPOINT_RESTING ||
             is_outdated(handle, probe_channel_channel(probe->channel)))) {
            probe_channel_close(probe->channel);
            probe->channel = NULL;
        }
        if (probe->stage == PROBE_REST && (probe->warm || probe->endpoint->retired)) {
            probe_channel_close(probe->channel);
            endpoint_unref(probe->endpoint);
        } else {
            prober->probes[kept++] = *probe;
        }
    }
    prober->count = kept;
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        if (!has_probe(prober, handle->endpoints.list[i]) && prober->count < PROBES_MAX) {
            add(prober, handle->endpoints.list[i], false);
        }
    }
}

static size_t warming(const struct prober *prober, const struct endpoint *endpoint)
{
    size_t count = 0;

    for (size_t i = 0; i < prober->count; i++) {
        count += prober->probes[i].endpoint == endpoint && prober->probes[i].warm;
    }
    return count;
}

static size_t warm_wanted(const struct quadhsm *handle)
{
    size_t wanted = handle->calls_peak < POOL_UNSHARED
                        ? handle->calls_peak
                        : POOL_UNSHARED + (handle->calls_peak - POOL_UNSHARED) / POOL_CALLS_MAX;

    return wanted == 0 ? 1 : wanted < PROBE_WARM_MAX ? wanted : PROBE_WARM_MAX;
}

void probe_set_keep_warm(struct quadhsm *handle)
{
    struct ranking ranking;
    struct prober *prober = &handle->prober;
    size_t nodes = atomic_load(&handle->deadline_ms) != 0 ? ENDPOINTS_MAX : PROBE_WARM_NODES;

    if (prober->measuring > 0 && endpoints_are_many(&handle->endpoints)) {
        return; /* all nodes are watched, but only for a moment */
    }
    handle_rank(handle, &ranking);
    for (size_t rank = 0; rank < nodes && rank < ranking.count; rank++) {
        size_t wanted = rank < PROBE_WARM_NODES ? warm_wanted(handle) : 1;
        struct endpoint *endpoint = endpoint_of(ranking.entries[rank].node);

        if (ranking.entries[rank].state > RANK_BUSY) {
            return;
        }
        for (size_t have = endpoint->pool.count + warming(prober, endpoint);
             have < wanted && prober->count < PROBES_MAX; have++) {
            add(prober, endpoint, true);
        }
    }
}

/* Under a deadline, a failover has no time to find that the node has closed its warm channel. A
 * handle that is in use therefore replaces such a channel before the node would close it. */
struct shared_channel *probe_set_expire(struct quadhsm *handle, uint64_t now_ms)
{
    struct shared_channel *shared = NULL;
    bool replaces;
    size_t keep;

    handle_lock(handle);
    replaces = handle->prober.running && atomic_load(&handle->deadline_ms) != 0 &&
               now_ms < handle->last_call_ms + POOL_STALE_MS;
    keep = warm_wanted(handle);
    for (size_t i = 0; i < handle->endpoints.count && shared == NULL; i++) {
        struct endpoint *endpoint = handle->endpoints.list[i];

        shared = pool_expire(&endpoint->pool, now_ms,
                             endpoint->attention == ENDPOINT_RESTING ? 0 : keep);
        if (shared == NULL && replaces) {
            shared = pool_expire_stale(&endpoint->pool, now_ms);
        }
        for (size_t j = endpoint->pool.count; shared == NULL && j-- > 0;) {
            if (is_outdated(handle, shared_channel_channel(endpoint->pool.list[j]))) {
                shared = pool_drop(&endpoint->pool, endpoint->pool.list[j]);
            }
        }
    }
    handle_unlock(handle);
    return shared;
}
