/* Compares the nodes of a handle with one another. */
#include "client/cluster/ranking.h"

void ranking_take_pong(const struct endpoints *endpoints, struct endpoint *endpoint)
{
    struct health *health = &endpoint->health;
    uint64_t newest = 0;

    for (size_t i = 0; i < endpoints->count; i++) {
        struct health *other = &endpoints->list[i]->health;

        if (other == health || other->state == HEALTH_DOWN || other->readiness != QUADHSM_READY ||
            other->generation != health->generation) {
            continue;
        }
        newest = other->revision > newest ? other->revision : newest;
        /* Only a later Pong can tell, because the other node may have moved on since its last. */
        if (!other->lagging && endpoints->list[i]->attention == ENDPOINT_WATCHED &&
            health->readiness == QUADHSM_READY &&
            health->revision > other->revision + HEALTH_LAG_REVISIONS) {
            health_hurry(other, health->pong_ms);
        }
    }
    health_compare(health, newest);
}

bool ranking_is_outdone(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    for (size_t i = 0; i < endpoints->count && health_is_cut_off(&endpoint->health); i++) {
        if (health_is_outdone(&endpoint->health, &endpoints->list[i]->health)) {
            return true;
        }
    }
    return false;
}

bool ranking_any_cut_off(const struct endpoints *endpoints)
{
    for (size_t i = 0; i < endpoints->count; i++) {
        if (health_is_cut_off(&endpoints->list[i]->health)) {
            return true;
        }
    }
    return false;
}

double ranking_round_trip_ms(const struct endpoints *endpoints, const struct endpoint *endpoint)
{
    double farthest_ms = -1.0;

    if (endpoint->health.measured) {
        return endpoint->health.round_trip_ms;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *other = &endpoints->list[i]->health;

        if (other->measured && other->round_trip_ms > farthest_ms) {
            farthest_ms = other->round_trip_ms;
        }
    }
    if (farthest_ms < 0.0) {
        return RANKING_ASSUMED_MS;
    }
    return endpoint->health.connect_ms > farthest_ms ? endpoint->health.connect_ms : farthest_ms;
}
