/* Logs one line when the calls of a handle leave their region, and one when they return.
 *
 * Their region is the configured one, or else that of the nearest node. Calls have left it if
 * another region answers while none of its nodes is ready. A single hedge therefore logs nothing.
 *
 * Thread: with the handle's lock. */
#ifndef QH_CLIENT_CLUSTER_REGION_LOG_H
#define QH_CLIENT_CLUSTER_REGION_LOG_H

#include "client/cluster/endpoints.h"
#include "client/policy/balancer.h"

/* If calls leave more often than this, the line about their return waits until they have stayed for
 * this time. A line that flaps therefore cannot flood the log. */
#define REGION_LOG_CALM_MS 30000u

/* It begins with all zeros. */
struct region_log {
    char left[REGION_NAME_LENGTH_MAX + 1]; /* the region that calls have left; "": none */
    unsigned departures;
    uint64_t left_ms; /* when the last one was */
    uint64_t away_ms; /* when a call was last answered elsewhere since */
    bool flaps;
};

/* @endpoint has given the final answer to a request of @kind that any node could have answered. */
void region_log_answer(struct region_log *log, const struct balancer *balancer,
                       const struct endpoint *endpoint, enum hedge_kind kind, uint64_t now_ms);

#endif
