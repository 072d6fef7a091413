/* Looks up the names of endpoints, and keeps their addresses in a file. */
#include "client/cluster/lookup.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/host.h"
#include "base/os/file.h"
#include "base/resolver.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/cluster/handle.h"

/* ---- the file ---- */

/* Returns NULL without a cache or without memory. Owns: free(). */
static char *file_path(const struct quadhsm *handle)
{
    char *path;

    if (handle->config->cache == NULL ||
        asprintf(&path, "%s" LOOKUP_FILE_SUFFIX, handle->config->cache) < 0) {
        return NULL;
    }
    return path;
}

void lookup_open(struct quadhsm *handle)
{
    MEMORY_SCOPED char *path = file_path(handle);

    if (path != NULL &&
        !endpoints_file_is_foreign(handle->config->cache, &handle->endpoints.seeds) &&
        file_read(path, RESOLVER_TEXT_SIZE_MAX, &handle->addresses) == QH_OK) {
        resolver_import(buffer_bytes(handle->addresses));
    }
}

/* Returns true if handle->addresses has changed. The caller holds the lock. */
static bool update_text(struct quadhsm *handle)
{
    const char *hosts[ENDPOINTS_MAX];
    struct buffer text;
    size_t count = 0;

    for (size_t i = 0; i < handle->endpoints.count; i++) {
        if (host_is_name(handle->endpoints.list[i]->host)) {
            hosts[count++] = handle->endpoints.list[i]->host;
        }
    }
    if (count == 0 || resolver_export(hosts, count, &text) != QH_OK) {
        return false;
    }
    if (bytes_compare(buffer_bytes(text), buffer_bytes(handle->addresses)) == 0) {
        buffer_free(&text);
        return false;
    }
    buffer_free(&handle->addresses);
    handle->addresses = text;
    return true;
}

/* An error such as a full disk is only logged, because the addresses are also in memory. */
void lookup_save(struct quadhsm *handle)
{
    bool changed;
    MEMORY_SCOPED char *path = NULL;

    handle_lock(handle);
    changed = handle->config->cache != NULL && update_text(handle);
    handle_unlock(handle);
    path = changed ? file_path(handle) : NULL;
    /* If "cache:" names a foreign file, nothing is written beside it either. */
    if (path != NULL &&
        endpoints_file_may_replace(handle->config->cache, ENDPOINTS_FILE_LIST) != QH_EEXIST) {
        (void)!endpoints_file_put(path, ENDPOINTS_FILE_ADDRESSES, buffer_bytes(handle->addresses));
    }
}

void lookup_close(struct quadhsm *handle)
{
    lookup_save(handle);
    buffer_free(&handle->addresses);
}

/* ---- lookups ---- */

void lookup_explain(const struct endpoint *endpoint, char *text, size_t room)
{
    struct resolver_answer answer;

    resolver_peek(endpoint->host, endpoint->port, &answer);
    if (answer.problem != NULL || answer.count == 0) {
        (void)text_join(text, room, " at the last known address, and ",
                        "the host name does not resolve (%s): %s",
                        answer.problem != NULL ? answer.problem : "no name server has answered yet",
                        endpoint->host);
    }
}

bool lookup_is_pending(const struct endpoint *endpoint)
{
    struct resolver_answer answer;

    resolver_peek(endpoint->host, endpoint->port, &answer);
    return answer.pending_ms > 0 || (answer.count == 0 && answer.problem == NULL);
}

/* The caller holds the lock. */
static bool all_fail(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (endpoints->list[i]->health.state != HEALTH_DOWN) {
            return false;
        }
    }
    return true;
}

/* Returns true if a node with an address has not had its turn yet. The caller holds the lock. */
static bool others_come_first(struct quadhsm *handle, const struct lookup_wish *wish)
{
    for (size_t i = 0; wish->probing && i < handle->prober.count; i++) {
        const struct probe *probe = &handle->prober.probes[i];

        if (probe->stage != PROBE_REST && probe->endpoint->health.state != HEALTH_DOWN) {
            return true;
        }
    }
    for (size_t i = 0; !wish->only && i < handle->endpoints.count; i++) {
        struct endpoint *other = handle->endpoints.list[i];
        struct socket_address address;

        if (other->health.state == HEALTH_NEW && other->health.served_ms == 0 &&
            !(other->attention == ENDPOINT_RESTING && other->health.connected) &&
            endpoint_address(other, &address)) {
            return true;
        }
    }
    return false;
}

/* Returns true if no lookup of the name has ended, and no address is saved for it. */
static bool is_unasked(const struct resolver_answer *answer)
{
    return answer->count == 0 && answer->problem == NULL;
}

/* Returns true if a node has an address that has not failed. The caller holds the lock. */
static bool any_address_left(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (endpoints->list[i]->address.size > 0 &&
            endpoints->list[i]->health.state != HEALTH_DOWN) {
            return true;
        }
    }
    return false;
}

static bool any_name_left(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        struct resolver_answer answer;

        resolver_peek(endpoints->list[i]->host, endpoints->list[i]->port, &answer);
        if (is_unasked(&answer)) {
            return true;
        }
    }
    return false;
}

/* Returns false if another lookup that hangs would do more harm than good. The caller holds the
 * lock. */
static bool is_worth_blocking(const struct quadhsm *handle, const struct lookup_wish *wish,
                              bool unasked)
{
    if (!handle->lookup_hung || (unasked && !any_address_left(&handle->endpoints))) {
        return true;
    }
    for (size_t i = 0; !wish->only && i < handle->endpoints.count; i++) {
        const struct health *health = &handle->endpoints.list[i]->health;

        if ((health->state == HEALTH_UP && health->readiness == QUADHSM_READY) ||
            (health->state == HEALTH_NEW && health->served_ms != 0)) {
            return false;
        }
    }
    return clock_monotonic_ms() < wish->limit_ms;
}

static void block(struct quadhsm *handle, struct endpoint *endpoint,
                  const struct resolver_answer *old)
{
    uint64_t begun_ms = clock_monotonic_ms(), took_ms;
    struct resolver_answer answer;

    resolver_run(endpoint->host);
    took_ms = clock_monotonic_ms() - begun_ms;
    handle_lock(handle);
    handle->blocked_ms += took_ms;
    handle->lookup_hung = handle->lookup_hung || took_ms >= LOOKUP_HUNG_MS;
    (void)endpoint_follow_host(endpoint, &answer);
    /* Its failures say nothing about a new address. */
    if (answer.count > 0 && endpoint->health.state == HEALTH_DOWN &&
        socket_address_find(old->addresses, old->count, &endpoint->address) == old->count) {
        endpoint->health.state = HEALTH_NEW;
        endpoint->health.served_ms = 0;
    }
    handle_unlock(handle);
}

uint64_t lookup_refund_ms(const struct quadhsm *handle, uint64_t before_ms)
{
    if (handle->blocked_ms > before_ms &&
        (any_address_left(&handle->endpoints) || any_name_left(&handle->endpoints))) {
        return handle->blocked_ms - before_ms;
    }
    return 0;
}

/* The first knock uses a saved address, so that a new process does not look up all names. */
static bool is_in_doubt(const struct endpoint *endpoint)
{
    return endpoint->health.state != HEALTH_UP &&
           !(endpoint->health.state == HEALTH_NEW && endpoint->attention == ENDPOINT_RESTING);
}

bool lookup_ask(struct quadhsm *handle, struct endpoint *endpoint, const struct lookup_wish *wish)
{
    struct resolver_answer answer;
    bool threaded, needed, waiting;

    if (!host_is_name(endpoint->host)) {
        return true;
    }
    handle_lock(handle);
    (void)endpoint_follow_host(endpoint, &answer);
    threaded = handle->prober.running;
    needed =
        is_unasked(&answer) || (threaded ? is_in_doubt(endpoint) : all_fail(&handle->endpoints));
    needed = needed && (threaded || is_worth_blocking(handle, wish, is_unasked(&answer)));
    waiting = needed && !threaded && others_come_first(handle, wish) &&
              !(endpoint->seed && endpoints_awaits_seeds(&handle->endpoints));
    if (waiting && answer.count == 0) {
        endpoint->health.next_probe_ms = clock_monotonic_ms() + LOOKUP_TURN_MS;
    }
    handle_unlock(handle);
    if (waiting) {
        return answer.count > 0;
    }
    if (needed && threaded) {
        resolver_start(endpoint->host);
    } else if (needed) {
        block(handle, endpoint, &answer);
    }
    if (is_unasked(&answer)) {
        uint64_t late_ms = clock_monotonic_ms() + RESOLVER_LATE_MS;

        resolver_wait(endpoint->host, wish->until_ms < late_ms ? wish->until_ms : late_ms);
    }
    handle_lock(handle);
    (void)endpoint_follow_host(endpoint, &answer);
    waiting = answer.count == 0 && answer.pending_ms > 0 && answer.problem == NULL;
    if (waiting) {
        endpoint->health.next_probe_ms = clock_monotonic_ms() + answer.pending_ms;
    }
    handle_unlock(handle);
    return !waiting;
}

/* ---- probes ---- */

static const struct socket_address *address_of(const struct probe *probe)
{
    return channel_address(probe_channel_channel(probe->channel));
}

/* Returns when the probe must stop waiting for TCP, if that is before its deadline. */
static uint64_t patience_end_ms(const struct probe *probe, const struct resolver_answer *answer)
{
    bool dropped =
        socket_address_find(answer->addresses, answer->count, address_of(probe)) == answer->count;

    if (dropped) {
        return probe->begun_ms;
    }
    if ((probe->endpoint->health.failures == 0 || answer->named < answer->count) &&
        probe->addresses_tried + 1 < answer->count) {
        return probe->begun_ms + LOOKUP_NEXT_ADDRESS_MS;
    }
    return UINT64_MAX;
}

static bool waits_for_tcp(const struct probe *probe)
{
    return probe->channel != NULL &&
           probe_channel_state(probe->channel) == PROBE_CHANNEL_CONNECTING &&
           !socket_poll_one(channel_fd(probe_channel_channel(probe->channel)), SOCKET_OUT, 0);
}

/* Returns the time at which the probe needs attention again. The caller holds the lock. */
static uint64_t tend_probe(struct probe *probe, uint64_t now_ms)
{
    struct resolver_answer answer;
    uint64_t next_ms, end_ms;

    (void)endpoint_follow_host(probe->endpoint, &answer);
    next_ms = answer.pending_ms > 0 ? now_ms + answer.pending_ms : UINT64_MAX;
    end_ms = waits_for_tcp(probe) ? patience_end_ms(probe, &answer) : UINT64_MAX;
    if (end_ms <= now_ms) {
        probe->deadline_ms = now_ms;
    }
    return end_ms < next_ms ? end_ms : next_ms;
}

uint64_t lookup_tend(struct quadhsm *handle, uint64_t until_ms)
{
    struct prober *prober = &handle->prober;
    uint64_t now_ms = clock_monotonic_ms();

    handle_lock(handle);
    for (size_t i = 0; i < prober->count; i++) {
        if (!prober->probes[i].warm && host_is_name(prober->probes[i].endpoint->host)) {
            uint64_t next_ms = tend_probe(&prober->probes[i], now_ms);

            until_ms = next_ms < until_ms ? next_ms : until_ms;
        }
    }
    handle_unlock(handle);
    lookup_save(handle);
    return until_ms;
}

bool lookup_retry(struct quadhsm *handle, struct probe *probe)
{
    struct endpoint *endpoint = probe->endpoint;
    struct resolver_answer answer;
    bool dropped = false, again;

    handle_lock(handle);
    if (probe->channel != NULL) {
        endpoint_leave_address(endpoint, address_of(probe));
    }
    (void)endpoint_follow_host(endpoint, &answer);
    if (probe->channel != NULL && answer.count > 0) {
        dropped =
            socket_address_find(answer.addresses, answer.count, address_of(probe)) == answer.count;
    }
    again = ++probe->addresses_tried < answer.count + (dropped ? 1u : 0u);
    if (again) {
        health_probe_by(&endpoint->health, clock_monotonic_ms());
    } else {
        probe->addresses_tried = 0;
    }
    handle_unlock(handle);
    return again;
}

void lookup_connected(struct probe *probe)
{
    probe->addresses_tried = 0;
    resolver_prefer(probe->endpoint->host, address_of(probe));
}
