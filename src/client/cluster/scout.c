/* Finds the best nodes of a large cluster, and lets the others rest. */
#include "client/cluster/scout.h"

#include <string.h>

#include "base/clock.h"
#include "base/os/tcp.h"
#include "client/cluster/handle.h"
#include "client/policy/focus.h"

#define VISIT_ROUND_TRIPS 4.0 /* TCP, TLS, the ping, and one to spare */

/* Spreads the probes of many clients over time. */
static uint64_t about(uint64_t time_ms)
{
    return time_ms / 2u + clock_monotonic_ns() * 2654435761u % time_ms;
}

static bool is_preferred(const struct quadhsm *handle, const struct endpoint *endpoint)
{
    return endpoint->region[0] != '\0' && strcmp(handle->config->region, endpoint->region) == 0;
}

static bool is_located(const struct health *health)
{
    return health->measured || health->connected;
}

static double distance_ms(const struct health *health)
{
    return health->measured || !health->connected ? health_distance_ms(health) : health->connect_ms;
}

/* Judges the node by its last answer or failure. */
static enum focus_grade grade_of(const struct quadhsm *handle, const struct endpoint *endpoint,
                                 uint64_t now_ms)
{
    const struct health *health = &endpoint->health;

    if (health->state != HEALTH_UP || health->readiness != QUADHSM_READY ||
        now_ms < health->ejection[false].until_ms ||
        endpoints_is_superseded(&handle->endpoints, endpoint)) {
        return FOCUS_BAD;
    }
    return health->lagging || health_is_cut_off(health) ? FOCUS_BEHIND : FOCUS_GOOD;
}

/* ---- the states ---- */

static void visit(struct endpoint *endpoint, uint64_t now_ms)
{
    endpoint->attention = ENDPOINT_VISITED;
    endpoint->visited_ms = now_ms;
    endpoint->health.outdated = true;
    health_probe_by(&endpoint->health, now_ms);
}

static void rest(struct endpoint *endpoint, bool good, uint64_t now_ms)
{
    endpoint->attention = ENDPOINT_RESTING;
    endpoint->shunned_until_ms = good ? 0 : now_ms + SCOUT_RETRY_MS;
    endpoint->health.next_probe_ms =
        now_ms + about(is_located(&endpoint->health) ? SCOUT_REST_MS : SCOUT_RETRY_MS);
}

/* The search might never reach a far seed. Of the listed seeds, which may be many, one will do. */
static bool is_awaited(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    return endpoint->seed && endpoint->probed_ms == 0 &&
           (!endpoint->listed || endpoint == endpoints->list[0]) && endpoints->unconfirmed;
}

/* Make the transitions that do not depend on other nodes. */
static void settle(const struct quadhsm *handle, struct endpoint *endpoint, uint64_t now_ms)
{
    if (endpoint->attention == ENDPOINT_WATCHED && endpoint->probed_ms == 0) {
        /* It is new, or its first probe began while the cluster seemed small. */
        endpoint->attention = endpoint->visited_ms != 0 ? ENDPOINT_VISITED : ENDPOINT_RESTING;
    }
    if (endpoint->attention == ENDPOINT_RESTING &&
        (handle->prober.measuring > 0 || is_awaited(&handle->endpoints, endpoint))) {
        visit(endpoint, now_ms);
    }
}

/* ---- probes ---- */

static bool has_connected(const struct probe *probe, double *ret_ms)
{
    return probe->stage == PROBE_CONNECT &&
           probe_channel_state(probe->channel) == PROBE_CHANNEL_CONNECTING &&
           tcp_round_trip(channel_fd(probe_channel_channel(probe->channel)), ret_ms);
}

bool scout_note_distances(struct quadhsm *handle)
{
    const struct prober *prober = &handle->prober;
    bool many = endpoints_are_many(&handle->endpoints), any = false;

    for (size_t i = 0; many && i < prober->count; i++) {
        struct endpoint *endpoint = prober->probes[i].endpoint;

        if (has_connected(&prober->probes[i], &endpoint->health.connect_ms)) {
            endpoint->health.connected = true;
            endpoint->shunned_until_ms = 0;
            any = true;
        }
    }
    return any;
}

void scout_begin(struct quadhsm *handle, struct endpoint *endpoint)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (endpoint->attention == ENDPOINT_WATCHED) {
        endpoint->visited_ms = now_ms;
    } else if (endpoint->attention == ENDPOINT_RESTING &&
               (is_located(&endpoint->health) || handle->prober.measuring > 0)) {
        visit(endpoint, now_ms);
    }
}

void scout_end(struct endpoint *endpoint, uint64_t now_ms)
{
    endpoint->probed_ms = now_ms;
    endpoint->attention = ENDPOINT_WATCHED;
}

bool scout_ends_knock(const struct probe *probe)
{
    double round_trip_ms;

    if (probe->endpoint->attention != ENDPOINT_RESTING || !probe->endpoint->health.connected ||
        !has_connected(probe, &round_trip_ms)) {
        return false;
    }
    rest(probe->endpoint, true, clock_monotonic_ms());
    return true;
}

/* ---- the choice ---- */

static struct focus_candidate describe(const struct quadhsm *handle,
                                       const struct endpoint *endpoint, uint64_t now_ms)
{
    const struct health *health = &endpoint->health;
    struct focus_candidate candidate = {.region = endpoint->region,
                                        .distance_ms = distance_ms(health),
                                        .grade = FOCUS_EXCLUDED,
                                        .preferred = is_preferred(handle, endpoint),
                                        .untried = endpoint->attention == ENDPOINT_RESTING};
    double visit_ms =
        FOCUS_VISIT_MS + (is_located(health) ? VISIT_ROUND_TRIPS * candidate.distance_ms : 0.0);

    if (endpoints_is_alias(&handle->endpoints, endpoint)) {
        return candidate;
    }
    if (endpoint->attention == ENDPOINT_WATCHED) {
        candidate.grade = grade_of(handle, endpoint, now_ms);
    } else if (endpoint->attention == ENDPOINT_VISITED) {
        candidate.grade =
            now_ms < endpoint->visited_ms + (uint64_t)visit_ms ? FOCUS_GOOD : FOCUS_BAD;
    } else if (is_located(health) && now_ms >= endpoint->shunned_until_ms) {
        candidate.grade = FOCUS_GOOD;
    }
    return candidate;
}

static void choose(const struct quadhsm *handle, struct focus_candidate *candidates)
{
    focus_choose(candidates, handle->endpoints.count, FOCUS_NEAREST, FOCUS_SPARES);
    if (handle->config->spread) {
        focus_widen(candidates, handle->endpoints.count);
    }
}

/* Returns the nearest resting node that was chosen, or NULL. */
static struct focus_candidate *next_visit(struct focus_candidate *candidates, size_t count)
{
    struct focus_candidate *best = NULL;

    for (struct focus_candidate *other = candidates; other < candidates + count; other++) {
        if (other->chosen && other->untried &&
            (best == NULL ||
             (other->preferred != best->preferred ? other->preferred
                                                  : other->distance_ms < best->distance_ms))) {
            best = other;
        }
    }
    return best;
}

/* Visit the resting nodes that would be among the best. Returns true if the search is not over. */
static bool search(struct quadhsm *handle, struct focus_candidate *candidates, uint64_t now_ms)
{
    const struct endpoints *endpoints = &handle->endpoints;
    struct focus_candidate *next;
    bool served = false, open = false;

    choose(handle, candidates);
    for (size_t i = 0; i < endpoints->count; i++) {
        bool watched = endpoints->list[i]->attention == ENDPOINT_WATCHED;

        served = served || (watched && candidates[i].grade == FOCUS_GOOD);
        open = open || (!watched && candidates[i].chosen);
    }
    if (served && crowd_holds_back(&handle->prober.crowd, now_ms)) {
        return false;
    }
    while ((next = next_visit(candidates, endpoints->count)) != NULL &&
           focus_pace_take(&handle->prober.pace, next->preferred, now_ms)) {
        next->untried = false;
        visit(endpoints->list[next - candidates], now_ms);
    }
    return open;
}

/* Let the watched nodes rest that are neither among the best nor the very nearest. */
static void trim(struct quadhsm *handle, struct focus_candidate *candidates, uint64_t now_ms)
{
    const struct endpoints *endpoints = &handle->endpoints;
    struct focus_candidate homes[ENDPOINTS_MAX];

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;

        if (endpoints->list[i]->attention != ENDPOINT_WATCHED) {
            candidates[i].grade = FOCUS_EXCLUDED;
        }
        homes[i] = candidates[i];
        homes[i].grade = homes[i].grade == FOCUS_EXCLUDED ? FOCUS_EXCLUDED : FOCUS_GOOD;
        homes[i].distance_ms = health->connected ? health->connect_ms : homes[i].distance_ms;
    }
    choose(handle, candidates);
    focus_choose(homes, endpoints->count, SCOUT_HOME_NODES, 0);
    for (size_t i = 0; i < endpoints->count; i++) {
        struct endpoint *endpoint = endpoints->list[i];

        if (endpoint->attention == ENDPOINT_WATCHED && !candidates[i].chosen && !homes[i].chosen &&
            &endpoint->health != handle->balancer.current && endpoint->health.in_flight == 0) {
            rest(endpoint, candidates[i].grade == FOCUS_GOOD, now_ms);
        }
    }
}

/* The cluster may have become small. */
static void watch_all(const struct endpoints *endpoints, uint64_t now_ms)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (endpoints->list[i]->attention != ENDPOINT_WATCHED) {
            endpoints->list[i]->attention = ENDPOINT_WATCHED;
            health_probe_by(&endpoints->list[i]->health, now_ms);
        }
    }
}

uint64_t scout_update(struct quadhsm *handle, uint64_t until_ms)
{
    const struct endpoints *endpoints = &handle->endpoints;
    struct focus_candidate candidates[ENDPOINTS_MAX];
    uint64_t now_ms = clock_monotonic_ms(), again_ms = now_ms + FOCUS_VISIT_MS / 4u;
    bool open;

    if (!endpoints_are_many(endpoints)) {
        watch_all(endpoints, now_ms);
        return until_ms;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        settle(handle, endpoints->list[i], now_ms);
        candidates[i] = describe(handle, endpoints->list[i], now_ms);
    }
    if (handle->prober.measuring > 0) {
        return until_ms;
    }
    open = search(handle, candidates, now_ms);
    trim(handle, candidates, now_ms);
    return open && again_ms < until_ms ? again_ms : until_ms;
}
