/* Ranks the nodes for a request. See rank.h. */
#include "client/policy/rank.h"

#include <string.h>

/* A node is clearly farther if its base round trip is longer by this factor and this time. */
#define FARTHER_RATIO 1.5
#define FARTHER_MS 2.0
#define FAR_MS 5.0 /* more than a round trip within a region */

/* ---- the state of a node ---- */

static bool is_unavailable(const struct rank_query *query, const struct health *node)
{
    return (node->state == HEALTH_UP && node->readiness != QUADHSM_READY) ||
           (query->deadline_ms != 0 && node->round_trip_ms >= query->deadline_ms);
}

static bool is_suspect(const struct rank_query *query, const struct health *node, uint64_t now_ms)
{
    if (node->state != HEALTH_UP || node->listing.unwatched) {
        return true;
    }
    if (query->needs_leader && !node->has_leader) {
        return true;
    }
    return now_ms < node->ejection[query->needs_leader].until_ms || now_ms < node->stale_until_ms ||
           now_ms < node->ticket_refused_until_ms;
}

enum rank_state rank_state_of(const struct balancer *balancer, const struct rank_query *query,
                              const struct health *node, uint64_t now_ms)
{
    if (node->state == HEALTH_DOWN) {
        return RANK_DOWN;
    }
    if (is_unavailable(query, node)) {
        return RANK_UNAVAILABLE;
    }
    if (node->lagging || balancer_is_in_minority(balancer, node)) {
        return query->uses_keys && balancer_lacks_restriction(balancer, node) ? RANK_UNAVAILABLE
                                                                              : RANK_STALE;
    }
    if (is_suspect(query, node, now_ms)) {
        return RANK_SUSPECT;
    }
    if (health_is_full(node, query->flow, now_ms) ||
        balancer_queue_ms(balancer, node, query->kind) > RANK_BUSY_MS) {
        return RANK_BUSY;
    }
    return RANK_READY;
}

bool rank_may_serve(const struct rank_entry *entry)
{
    return entry->state <= RANK_STALE || health_readiness(entry->node) == QUADHSM_STARTING;
}

/* ---- nodes that are left out ---- */

bool rank_is_obsolete(const struct health *node, const struct health *other)
{
    return (node->diverged && !other->diverged) || health_is_superseded(node, other->generation);
}

static bool has_served_lately(const struct health *node, uint64_t now_ms)
{
    bool ready = node->readiness == QUADHSM_READY;
    uint64_t last_ms = ready ? health_heard_ms(node) : node->ready_ms;

    if (node->state == HEALTH_UP && (ready || node->readiness == QUADHSM_STARTING)) {
        return true;
    }
    return last_ms != 0 && now_ms < last_ms + HEALTH_OUTAGE_MS;
}

/* Returns a node with the newest history that has served lately, or NULL. */
static const struct health *find_newest(const struct balancer *balancer, uint64_t now_ms)
{
    const struct health *newest = NULL;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *node = balancer->nodes[i];

        if (!node->listing.excluded && !node->diverged && has_served_lately(node, now_ms) &&
            (newest == NULL || node->generation > newest->generation)) {
            newest = node;
        }
    }
    return newest;
}

/* ---- the order ---- */

static double base_ms(const struct health *node)
{
    return node->measured ? health_base_ms(node) : health_distance_ms(node);
}

bool rank_is_nearer(const struct health *node, const struct health *other)
{
    if (node->listing.remote != other->listing.remote) {
        return other->listing.remote;
    }
    return FARTHER_RATIO * base_ms(node) + FARTHER_MS < base_ms(other);
}

/* Entries of one tier are compared only by their expected time. Between busy nodes the region does
 * not count, because the queues are longer than the distances. */
static unsigned tier_of(const struct rank_query *query, const struct rank_entry *entry)
{
    enum rank_state state = entry->state;

    /* A use prefers a near node with old data to a far node that has fallen silent. */
    if (query->uses_keys && state == RANK_SUSPECT && entry->node->state == HEALTH_SUSPECT &&
        base_ms(entry->node) > FAR_MS) {
        state = RANK_STALE;
    }
    return 2u * state + (entry->node->listing.remote && state != RANK_BUSY);
}

static bool is_better(const struct rank_query *query, const struct rank_entry *left,
                      const struct rank_entry *right)
{
    unsigned left_tier = tier_of(query, left), right_tier = tier_of(query, right);

    return left_tier != right_tier ? left_tier < right_tier
                                   : left->expected_ms < right->expected_ms;
}

/* The handle's own calls count only at a busy node. Otherwise each call in flight would send the
 * next one to another node, although the configuration does not ask for that. */
static double expected_ms(const struct balancer *balancer, const struct rank_query *query,
                          const struct rank_entry *entry)
{
    double queue_ms = balancer_queue_ms(balancer, entry->node, query->kind);

    if (entry->state != RANK_BUSY && queue_ms > entry->node->load.wait_ms) {
        queue_ms = entry->node->load.wait_ms;
    }
    return health_distance_ms(entry->node) + queue_ms;
}

/* Returns the place of the current node among the first @count, or 0 if the best node is clearly
 * better. */
static size_t place_of_current(const struct balancer *balancer, const struct rank_entry *entries,
                               size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (entries[0].expected_ms < entries[i].expected_ms * RANK_MARGIN_RATIO &&
            entries[0].expected_ms + RANK_MARGIN_MS < entries[i].expected_ms) {
            break;
        }
        if (entries[i].node == balancer->current) {
            return i;
        }
    }
    return 0;
}

/* Returns the place of the near node with the fewest calls. Equal nodes take turns. */
static size_t place_of_least_used(const struct balancer *balancer, const struct rank_entry *entries,
                                  size_t count)
{
    double limit_ms = entries[0].expected_ms * RANK_NEAR_RATIO + RANK_NEAR_MS;
    size_t near = 1, best;

    while (near < count && entries[near].expected_ms <= limit_ms) {
        near++;
    }
    best = balancer->turn % near;
    for (size_t k = 1; k < near; k++) {
        size_t i = (balancer->turn + k) % near;

        if (entries[i].node->in_flight < entries[best].node->in_flight) {
            best = i;
        }
    }
    return best;
}

/* Choose the first place within the best tier. A burst is spread before any node can report it. */
static void choose_first(const struct balancer *balancer, const struct rank_query *query,
                         struct ranking *ranking)
{
    struct rank_entry *entries = ranking->entries, first;
    size_t count = 1, place;

    while (count < ranking->count && tier_of(query, &entries[count]) == tier_of(query, entries)) {
        count++;
    }
    place = place_of_current(balancer, entries, count);
    if (balancer->spread || entries[place].state == RANK_BUSY ||
        entries[place].node->in_flight >= RANK_BURST_CALLS) {
        place = place_of_least_used(balancer, entries, count);
    }
    first = entries[place];
    memmove(entries + 1, entries, place * sizeof *entries);
    entries[0] = first;
}

void rank_nodes(const struct balancer *balancer, const struct rank_query *query, uint64_t now_ms,
                struct ranking *ret_ranking)
{
    struct rank_entry *entries = ret_ranking->entries;
    /* In an obsolete history a version can be another key, whose ciphertexts nobody could open. A
     * use therefore waits out a short outage of the other nodes. */
    const struct health *newest = query->uses_keys ? find_newest(balancer, now_ms) : NULL;

    ret_ranking->count = 0;
    for (size_t i = 0; i < balancer->count; i++) {
        struct rank_entry entry = {.node = balancer->nodes[i]};
        size_t place = ret_ranking->count;

        if (entry.node->listing.excluded ||
            (newest != NULL && rank_is_obsolete(entry.node, newest))) {
            continue;
        }
        entry.state = rank_state_of(balancer, query, entry.node, now_ms);
        entry.expected_ms = expected_ms(balancer, query, &entry);
        for (; place > 0 && is_better(query, &entry, &entries[place - 1]); place--) {
            entries[place] = entries[place - 1];
        }
        entries[place] = entry;
        ret_ranking->count++;
    }
    if (ret_ranking->count > 1) {
        choose_first(balancer, query, ret_ranking);
    }
}
