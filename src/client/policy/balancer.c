/* Compares the nodes of a handle with each other. See balancer.h. */
#include "client/policy/balancer.h"

#include "base/number.h"

void balancer_count(struct balancer *balancer, enum quadhsm_counter counter)
{
    atomic_fetch_add_explicit(&balancer->counters[counter], 1, memory_order_relaxed);
}

void balancer_take_pong(struct balancer *balancer, struct health *node)
{
    bool ready = node->readiness == QUADHSM_READY;
    uint64_t newest = 0;

    for (size_t i = 0; i < balancer->count; i++) {
        struct health *other = balancer->nodes[i];

        if (other == node || other->state == HEALTH_DOWN || other->readiness != QUADHSM_READY ||
            other->generation != node->generation) {
            continue;
        }
        newest = number_max(newest, other->revision);
        /* Only a later Pong can tell, because the other node may have moved on since its last. */
        if (ready && !other->lagging && !other->listing.unwatched &&
            node->revision > other->revision + HEALTH_LAG_REVISIONS) {
            health_probe_by(other, node->pong_ms);
        }
    }
    health_compare(node, newest);
    if (ready && !node->listing.excluded) {
        watermark_offered(&balancer->watermark, node->revision);
    }
}

void balancer_take_majority(struct balancer *balancer, uint64_t revision)
{
    for (size_t i = 0; i < balancer->count; i++) {
        struct health *node = balancer->nodes[i];

        if (health_is_cut_off(node) && node->revision > revision) {
            node->diverged = true;
            node->revision = 0;
        }
    }
}

bool balancer_is_in_minority(const struct balancer *balancer, const struct health *node)
{
    for (size_t i = 0; i < balancer->count && health_is_cut_off(node); i++) {
        if (health_is_in_minority(node, balancer->nodes[i])) {
            return true;
        }
    }
    return false;
}

bool balancer_lacks_restriction(const struct balancer *balancer, const struct health *node)
{
    return node->revision < balancer->watermark.restriction;
}

uint64_t balancer_leaderless_ms(const struct balancer *balancer)
{
    uint64_t least_ms = UINT64_MAX;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *node = balancer->nodes[i];

        if (!node->listing.excluded && !node->listing.unwatched &&
            health_readiness(node) == QUADHSM_READY) {
            least_ms = number_min(least_ms, node->leaderless_ms);
        }
    }
    return least_ms == UINT64_MAX ? 0 : least_ms;
}

double balancer_round_trip_ms(const struct balancer *balancer, const struct health *node)
{
    double farthest_ms = -1.0;

    if (node->measured) {
        return node->round_trip_ms;
    }
    for (size_t i = 0; i < balancer->count; i++) {
        const struct health *other = balancer->nodes[i];

        if (other->measured && other->round_trip_ms > farthest_ms) {
            farthest_ms = other->round_trip_ms;
        }
    }
    if (farthest_ms < 0.0) {
        return BALANCER_ASSUMED_MS;
    }
    return node->connect_ms > farthest_ms ? node->connect_ms : farthest_ms;
}

double balancer_queue_ms(const struct balancer *balancer, const struct health *node,
                         enum hedge_kind kind)
{
    double queue_ms = health_queue_ms(node);
    double felt_ms = hedge_node_ms(&balancer->hedge, kind);

    return queue_ms < felt_ms ? queue_ms : felt_ms;
}
