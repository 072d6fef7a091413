/* Maintains the set of known nodes. */
#include "client/cluster/endpoints.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/host.h"
#include "base/number.h"
#include "client/net/tls.h"
#include "client/policy/focus.h"
#include "wire/frame.h"

static struct endpoint *endpoint_new(const char *host, uint16_t port, uint64_t now_ms)
{
    struct endpoint *endpoint = calloc(1, sizeof *endpoint);

    if (endpoint != NULL) {
        endpoint->references = 1;
        endpoint->port = port;
        (void)snprintf(endpoint->host, sizeof endpoint->host, "%s", host);
        health_init(&endpoint->health, now_ms);
    }
    return endpoint;
}

struct endpoint *endpoint_of(struct health *health)
{
    return (struct endpoint *)(void *)((char *)health - offsetof(struct endpoint, health));
}

struct endpoint *endpoint_ref(struct endpoint *endpoint)
{
    endpoint->references++;
    return endpoint;
}

void endpoint_unref(struct endpoint *endpoint)
{
    QH_ASSERT(endpoint->references > 0);
    if (--endpoint->references > 0) {
        return;
    }
    while (endpoint->pool.count > 0) {
        shared_channel_close(pool_drop(&endpoint->pool, endpoint->pool.list[0]));
    }
    endpoint_drop_slots(endpoint);
    free(endpoint);
}

void endpoint_drop_slots(struct endpoint *endpoint)
{
    wire_message_free((ProtobufCMessage *)endpoint->slots);
    endpoint->slots = NULL;
}

static struct endpoint *find(const struct endpoints *endpoints, const char *host, uint32_t port)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (endpoints->list[i]->port == port && host_equal(endpoints->list[i]->host, host)) {
            return endpoints->list[i];
        }
    }
    return NULL;
}

/* Retire the endpoints that are neither listed nor seeds. */
static void retire_unnamed(struct endpoints *endpoints)
{
    size_t kept = 0;

    for (size_t i = 0; i < endpoints->count; i++) {
        struct endpoint *endpoint = endpoints->list[i];

        if (endpoint->listed || endpoint->seed) {
            if (!endpoint->listed) {
                endpoint->node[0] = '\0';
            }
            endpoints->list[kept++] = endpoint;
        } else {
            endpoint->retired = true;
            endpoint->foreign = endpoints->unconfirmed;
            endpoint_unref(endpoint);
        }
    }
    endpoints->count = kept;
}

static void drop_list(struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        endpoints->list[i]->listed = false;
    }
    retire_unnamed(endpoints);
    endpoints->revision = endpoints->generation = 0;
    endpoints->origin.count = 0;
    endpoints->unconfirmed = false;
}

QH_RESULT endpoints_seed(struct endpoints *endpoints, const struct client_config *config,
                         uint64_t now_ms)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        endpoints->list[i]->seed = false;
    }
    endpoints->seeds = seeds_of(config);
    if (endpoints->origin.count > 0) {
        endpoints->unconfirmed = !seeds_equal(&endpoints->origin, &endpoints->seeds);
    }
    if (seeds_are_disjoint(&endpoints->origin, &endpoints->seeds)) {
        drop_list(endpoints);
    }
    retire_unnamed(endpoints);
    for (unsigned i = 0; i < config->endpoint_count; i++) {
        const struct config_address *address = &config->endpoints[i];
        struct endpoint *endpoint = find(endpoints, address->host, address->port);

        if (endpoint == NULL) {
            endpoint = endpoint_new(address->host, address->port, now_ms);
            if (endpoint == NULL) {
                return QH_ENOMEM;
            }
            endpoints->list[endpoints->count++] = endpoint;
        }
        endpoint->seed = true;
    }
    return QH_OK;
}

QH_RESULT endpoints_init(struct endpoints *endpoints, const struct client_config *config,
                         uint64_t now_ms)
{
    enum qh_err err;

    memset(endpoints, 0, sizeof *endpoints);
    err = endpoints_seed(endpoints, config, now_ms);
    if (err != QH_OK) {
        endpoints_close(endpoints);
    }
    return err;
}

void endpoints_close(struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        endpoints->list[i]->retired = true;
        endpoint_unref(endpoints->list[i]);
    }
    endpoints->count = 0;
}

bool endpoints_any_ready(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;

        if (health->state == HEALTH_UP && health->readiness == QUADHSM_READY) {
            return true;
        }
    }
    return false;
}

bool endpoints_any_probed(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (endpoints->list[i]->probed_ms != 0) {
            return true;
        }
    }
    return false;
}

bool endpoints_are_many(const struct endpoints *endpoints)
{
    unsigned listed = 0, seeds = 0;

    for (size_t i = 0; i < endpoints->count; i++) {
        listed += endpoints->list[i]->listed;
        seeds += endpoints->list[i]->seed;
    }
    return (listed > 0 ? listed : seeds) > FOCUS_SMALL_MAX;
}

const char *endpoint_node(const struct endpoint *endpoint)
{
    return endpoint->node[0] != '\0' ? endpoint->node : endpoint->seen;
}

const char *endpoint_text(const struct endpoint *endpoint, char buffer[ENDPOINT_TEXT_ROOM])
{
    const char *name = endpoint_node(endpoint);

    if (name[0] != '\0') {
        return name;
    }
    (void)snprintf(buffer, ENDPOINT_TEXT_ROOM,
                   strchr(endpoint->host, ':') != NULL ? "[%s]:%u" : "%s:%u", endpoint->host,
                   endpoint->port);
    return buffer;
}

bool endpoints_is_alias(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    bool earlier = true; /* than @endpoint; of two seeds the first one counts */

    if (endpoint->listed || endpoint->seen[0] == '\0') {
        return false;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *other = endpoints->list[i];

        if (other == endpoint) {
            earlier = false;
        } else if (strcmp(endpoint_node(other), endpoint->seen) == 0 &&
                   other->health.state == HEALTH_UP && !endpoints_is_superseded(endpoints, other)) {
            return other->listed || earlier;
        }
    }
    return false;
}

/* What the seeds have answered. */
struct seed_answers {
    uint64_t generation; /* the newest of those that serve clients; 0: none does */
    bool answered;       /* a seed has told its generation, even if it is locked or left out */
    bool refused;        /* a seed that the list does not name refuses this client */
    bool pending;        /* a seed has neither answered nor failed yet */
};

static struct seed_answers look_at_seeds(const struct endpoints *endpoints)
{
    struct seed_answers seeds = {.generation = 0};

    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *endpoint = endpoints->list[i];
        const struct health *health = &endpoint->health;

        if (!endpoint->seed || health->state == HEALTH_DOWN) {
            continue;
        }
        seeds.answered |= health->generation != 0;
        seeds.refused |= health->state != HEALTH_NEW &&
                         health->readiness == QUADHSM_UNINITIALIZED && !endpoint->listed;
        seeds.pending |= health->generation == 0 && health->state != HEALTH_UP;
        if (health->readiness == QUADHSM_READY || health->readiness == QUADHSM_DRAINING) {
            seeds.generation = number_max(seeds.generation, health->generation);
        }
    }
    return seeds;
}

bool endpoints_awaits_seeds(const struct endpoints *endpoints)
{
    struct seed_answers seeds;

    if (!endpoints->unconfirmed) {
        return false;
    }
    seeds = look_at_seeds(endpoints);
    return seeds.pending && !seeds.answered && clock_monotonic_ms() < endpoints->seeds_until_ms;
}

/* A seed that is locked or left out does not hold back a newer generation, because the client
 * would then miss a recovery. A restored copy refuses a client that is younger than its backup. */
static bool only_seeds_decide(const struct endpoints *endpoints)
{
    struct seed_answers seeds;

    if (!endpoints->unconfirmed) {
        return false;
    }
    seeds = look_at_seeds(endpoints);
    return seeds.generation != 0 || seeds.refused || endpoints_awaits_seeds(endpoints);
}

uint64_t endpoints_newest_generation(const struct endpoints *endpoints)
{
    uint64_t newest = 0;

    if (only_seeds_decide(endpoints)) {
        return look_at_seeds(endpoints).generation;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;

        if ((health->state == HEALTH_UP || health->state == HEALTH_SUSPECT) &&
            health->generation > newest) {
            newest = health->generation;
        }
    }
    return newest;
}

bool endpoints_is_superseded(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    return endpoints_is_superseded_at(endpoints, endpoint, endpoints_newest_generation(endpoints));
}

bool endpoints_is_superseded_at(const struct endpoints *endpoints, const struct endpoint *endpoint,
                                uint64_t newest)
{
    uint64_t own = endpoint->health.generation;

    if (endpoints->unconfirmed && !endpoint->seed &&
        (only_seeds_decide(endpoints) || look_at_seeds(endpoints).answered)) {
        return own == 0 || own != newest;
    }
    return own != 0 && own < newest;
}

bool endpoints_awaits_list(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    uint64_t generation = endpoint->health.generation;

    if (!endpoints->unconfirmed || !endpoint->seed || generation == 0 ||
        generation != look_at_seeds(endpoints).generation) {
        return false;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *other = endpoints->list[i];

        if (other != endpoint && other->listed && other->health.generation == generation) {
            return false;
        }
    }
    return true;
}

const char *endpoints_expected(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    struct resolver_answer answer;

    resolver_peek(endpoint->host, endpoint->port, &answer);
    if (answer.named < answer.count &&
        socket_address_equal(&endpoint->address, &answer.addresses[answer.named])) {
        return endpoint->node;
    }
    for (size_t i = 0; i < endpoints->count && !endpoint->seed; i++) {
        if (endpoints->list[i] != endpoint && endpoints->list[i]->health.state == HEALTH_UP) {
            return endpoint->node;
        }
    }
    return "";
}

bool endpoints_any_cut_off(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (health_is_cut_off(&endpoints->list[i]->health)) {
            return true;
        }
    }
    return false;
}

/* ---- addresses ---- */

unsigned endpoint_follow_host(struct endpoint *endpoint, struct resolver_answer *ret_answer)
{
    unsigned index;

    resolver_peek(endpoint->host, endpoint->port, ret_answer);
    index = socket_address_find(ret_answer->addresses, ret_answer->count, &endpoint->address);
    if (index < ret_answer->count || ret_answer->count == 0) {
        return index;
    }
    endpoint->address = ret_answer->addresses[0];
    health_probe_by(&endpoint->health, clock_monotonic_ms());
    return 0;
}

bool endpoint_address(struct endpoint *endpoint, struct socket_address *ret_address)
{
    struct resolver_answer answer;

    if (endpoint->address.size == 0 || host_is_name(endpoint->host)) {
        (void)endpoint_follow_host(endpoint, &answer);
    }
    if (endpoint->address.size == 0) {
        return false;
    }
    *ret_address = endpoint->address;
    return true;
}

void endpoint_leave_address(struct endpoint *endpoint, const struct socket_address *address)
{
    struct resolver_answer answer;
    unsigned index = endpoint_follow_host(endpoint, &answer);

    if (answer.count > 0 && socket_address_equal(&endpoint->address, address)) {
        endpoint->address = answer.addresses[(index + 1) % answer.count];
    }
}

void endpoints_take_moved(const struct endpoints *endpoints, const Quadhsm__Endpoint *moved)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        struct endpoint *endpoint = endpoints->list[i];
        struct socket_address address;

        if (endpoint->listed && strcmp(endpoint->node, moved->node) == 0 &&
            endpoint->health.state != HEALTH_UP && socket_address_parse(moved->host, 0, &address) &&
            resolver_hint(endpoint->host, &address)) {
            health_probe_by(&endpoint->health, clock_monotonic_ms());
        }
    }
}

/* ---- the cluster's list ---- */

static bool host_valid(const char *host)
{
    size_t length = strnlen(host, CONFIG_HOST_LENGTH_MAX + 1);

    if (length == 0 || length > CONFIG_HOST_LENGTH_MAX) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        if (host[i] <= ' ' || host[i] > '~') {
            return false;
        }
    }
    return true;
}

static bool region_valid(const char *region)
{
    return region[0] == '\0' ||
           (strlen(region) <= REGION_NAME_LENGTH_MAX && client_tls_node_name_valid(region));
}

QH_RESULT endpoints_check(const Quadhsm__EndpointList *list)
{
    if (list->n_endpoints == 0 || list->n_endpoints > NODES_MAX ||
        list->cluster.len != CLUSTER_ID_SIZE ||
        strlen(list->cluster_name) > CLUSTER_NAME_LENGTH_MAX) {
        return QH_EMALFORMED;
    }
    for (size_t i = 0; i < list->n_endpoints; i++) {
        const Quadhsm__Endpoint *entry = list->endpoints[i];

        if (!client_tls_node_name_valid(entry->node) || !region_valid(entry->region) ||
            !host_valid(entry->host) || entry->port == 0 || entry->port > UINT16_MAX) {
            return QH_EMALFORMED;
        }
    }
    return QH_OK;
}

/* If two nodes have the same address, only the first gets an entry. */
static bool listed_before(const Quadhsm__EndpointList *list, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (list->endpoints[i]->port == list->endpoints[index]->port &&
            host_equal(list->endpoints[i]->host, list->endpoints[index]->host)) {
            return true;
        }
    }
    return false;
}

static void name_endpoint(struct endpoint *endpoint, const Quadhsm__Endpoint *entry,
                          uint64_t now_ms)
{
    if (endpoint->node[0] != '\0' && strcmp(endpoint->node, entry->node) != 0) {
        health_reset(&endpoint->health, now_ms); /* another node has the address now */
    }
    endpoint->listed = true;
    (void)snprintf(endpoint->node, sizeof endpoint->node, "%s", entry->node);
    (void)snprintf(endpoint->region, sizeof endpoint->region, "%s", entry->region);
}

/* Allocate an endpoint for each listed address that is not known yet. The new set has the listed
 * nodes and the unlisted seeds. */
static QH_RESULT build(const struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                       uint64_t now_ms, struct endpoint *fresh[NODES_MAX])
{
    for (size_t i = 0; i < list->n_endpoints; i++) {
        const Quadhsm__Endpoint *entry = list->endpoints[i];

        fresh[i] = NULL;
        if (listed_before(list, i) || find(endpoints, entry->host, entry->port) != NULL) {
            continue;
        }
        fresh[i] = endpoint_new(entry->host, (uint16_t)entry->port, now_ms);
        if (fresh[i] == NULL) {
            while (i-- > 0) {
                free(fresh[i]);
            }
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static bool newer(const struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                  uint64_t generation)
{
    return list->endpoints_revision > endpoints->revision || generation > endpoints->generation ||
           memcmp(list->cluster.data, endpoints->cluster, CLUSTER_ID_SIZE) != 0;
}

QH_RESULT endpoints_update(struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                           uint64_t generation, uint64_t now_ms, bool *ret_changed)
{
    struct endpoint *fresh[NODES_MAX];
    enum qh_err err;

    if (!newer(endpoints, list, generation)) {
        *ret_changed = false;
        return QH_OK;
    }
    err = build(endpoints, list, now_ms, fresh);
    if (err != QH_OK) {
        return err;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        endpoints->list[i]->listed = false;
    }
    for (size_t i = 0; i < list->n_endpoints; i++) {
        const Quadhsm__Endpoint *entry = list->endpoints[i];
        struct endpoint *old = find(endpoints, entry->host, entry->port);

        if (old != NULL && !old->listed) {
            name_endpoint(old, entry, now_ms);
        } else if (fresh[i] != NULL) {
            name_endpoint(fresh[i], entry, now_ms);
        }
    }
    retire_unnamed(endpoints);
    /* The set has room for all seeds and all nodes of a cluster. */
    for (size_t i = 0; i < list->n_endpoints; i++) {
        if (fresh[i] != NULL) {
            endpoints->list[endpoints->count++] = fresh[i];
        }
    }
    QH_ASSERT(endpoints->count <= ENDPOINTS_MAX);
    endpoints->revision = list->endpoints_revision;
    endpoints->generation = generation;
    memcpy(endpoints->cluster, list->cluster.data, CLUSTER_ID_SIZE);
    (void)snprintf(endpoints->cluster_name, sizeof endpoints->cluster_name, "%s",
                   list->cluster_name);
    *ret_changed = true;
    return QH_OK;
}

/* Returns true if the list names a seed, or is of a seed's generation. */
static bool belongs_to_seeds(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct endpoint *endpoint = endpoints->list[i];

        if (endpoint->seed &&
            (endpoint->listed || endpoint->health.generation == endpoints->generation)) {
            return true;
        }
    }
    return false;
}

bool endpoints_take_list(struct endpoints *endpoints, const struct endpoint *sender,
                         const Quadhsm__EndpointList *list, uint64_t generation, uint64_t now_ms)
{
    bool changed;

    /* Another node may have answered while this list was on its way. */
    if (endpoints_is_superseded(endpoints, sender) ||
        (sender->foreign && generation != endpoints->generation)) {
        return false;
    }
    if (endpoints_awaits_list(endpoints, sender)) {
        endpoints->revision = 0;
    }
    /* Without memory, the next Pong tries again. */
    if (endpoints_update(endpoints, list, generation, now_ms, &changed) != QH_OK || !changed) {
        return false;
    }
    if (!endpoints->unconfirmed || belongs_to_seeds(endpoints)) {
        endpoints->origin = endpoints->seeds;
        endpoints->unconfirmed = false;
    }
    return true;
}

void endpoints_take_cache(struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                          uint64_t now_ms)
{
    struct seeds origin = endpoints_file_origin(list);
    bool changed;

    if (seeds_are_disjoint(&origin, &endpoints->seeds)) {
        return;
    }
    endpoints->revision = 0; /* the file may be of another generation */
    if (endpoints_update(endpoints, list, 0, now_ms, &changed) != QH_OK || !changed) {
        return;
    }
    endpoints->origin = origin;
    endpoints->unconfirmed = !seeds_equal(&origin, &endpoints->seeds);
    if (endpoints->unconfirmed) {
        endpoints->revision = 0; /* so that the list is fetched, and stored with its origin */
    }
}
