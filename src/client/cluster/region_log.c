/* Tells the log when calls leave their region, and when they return. See region_log.h. */
#include "client/cluster/region_log.h"

#include <stdio.h>
#include <string.h>

#include "client/core/notice.h"
#include "client/policy/rank.h"

static const char *const complaints[] = {
    [RANK_BUSY] = "are overloaded",         [RANK_SUSPECT] = "do not answer calls",
    [RANK_STALE] = "are cut off or behind", [RANK_UNAVAILABLE] = "cannot serve",
    [RANK_DOWN] = "cannot be reached",
};

/* Returns a node of the calls' own region, which is @answering unless another is clearly nearer. */
static const struct endpoint *find_home(const struct balancer *balancer,
                                        const struct endpoint *answering)
{
    const struct endpoint *home = answering;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct endpoint *other = endpoint_of(balancer->nodes[i]);

        if (!other->health.listing.excluded && other->region[0] != '\0' &&
            rank_is_nearer(&other->health, &home->health)) {
            home = other;
        }
    }
    return home;
}

/* A node that has not had the time to answer its first ping counts as ready. */
static enum rank_state best_state_in(const struct balancer *balancer, const char *region,
                                     enum hedge_kind kind, uint64_t now_ms)
{
    enum rank_state best = RANK_DOWN;

    for (size_t i = 0; i < balancer->count; i++) {
        struct health *node = balancer->nodes[i];
        enum rank_state state = RANK_READY;

        if (node->listing.excluded || strcmp(endpoint_of(node)->region, region) != 0) {
            continue;
        }
        if (node->state != HEALTH_NEW) {
            state = rank_state_of(balancer, &(struct rank_query){.kind = kind}, node, now_ms);
        }
        best = state < best ? state : best;
    }
    return best;
}

/* Each line has the number of the departure, because the log leaves out repetitions. */
static void note_departure(struct region_log *log, const struct balancer *balancer,
                           const struct endpoint *endpoint, enum hedge_kind kind, uint64_t now_ms)
{
    const char *home = find_home(balancer, endpoint)->region;
    enum rank_state state;

    if (strcmp(home, endpoint->region) == 0) {
        return;
    }
    state = best_state_in(balancer, home, kind, now_ms);
    if (state == RANK_READY) {
        return;
    }
    (void)snprintf(log->left, sizeof log->left, "%s", home);
    log->flaps = log->departures > 0 && now_ms < log->away_ms + REGION_LOG_CALM_MS;
    log->departures++;
    log->left_ms = log->away_ms = now_ms;
    notice_warning("calls have left region %s, whose nodes %s, and go to node %s in region %s "
                   "(departure %u); run `quadhsm cluster status`",
                   home, complaints[state], endpoint->seen, endpoint->region, log->departures);
}

void region_log_answer(struct region_log *log, const struct balancer *balancer,
                       const struct endpoint *endpoint, enum hedge_kind kind, uint64_t now_ms)
{
    if (endpoint->region[0] == '\0') {
        return;
    }
    if (log->left[0] == '\0') {
        note_departure(log, balancer, endpoint, kind, now_ms);
    } else if (strcmp(log->left, endpoint->region) != 0) {
        log->away_ms = now_ms;
    } else if (!log->flaps || now_ms >= log->away_ms + REGION_LOG_CALM_MS) {
        notice_warning("calls have returned to region %s after %llu s (departure %u)", log->left,
                       (unsigned long long)(log->away_ms - log->left_ms + 999u) / 1000u,
                       log->departures);
        log->left[0] = '\0';
    }
}
