/* Holds what all calls of a handle share: the nodes, the usual times of requests, the watermark and
 * the budget. It also answers the questions that compare a node with the others.
 *
 * Thread: the owner's lock, except for reading the counters. */
#ifndef QH_CLIENT_POLICY_BALANCER_H
#define QH_CLIENT_POLICY_BALANCER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/limits.h"
#include "client/policy/budget.h"
#include "client/policy/health.h"
#include "client/policy/hedge.h"
#include "client/policy/strike.h"
#include "client/policy/watermark.h"
#include "config/client_config.h"

#define BALANCER_NODES_MAX (CLIENT_CONFIG_ENDPOINTS_MAX + NODES_MAX)
#define BALANCER_COUNTERS (QUADHSM_COUNT_THROTTLED + 1)
#define BALANCER_ASSUMED_MS 400.0 /* the round trip while no node was measured */

/* It begins with all zeros. */
struct balancer {
    /* The owner sets these fields. A node may leave the list at any time, but must exist for as
     * long as it has attempts in flight. */
    struct health *nodes[BALANCER_NODES_MAX];
    size_t count;
    bool spread; /* the setting of the configuration */

    const struct health *current; /* where quick calls go; only for comparisons, as it may dangle */
    size_t turn;                  /* counts the calls, so that equal nodes can alternate */
    struct hedge hedge;
    struct watermark watermark;
    struct budget budget;
    struct strike_memory strike_memory;
    atomic_uint_least64_t counters[BALANCER_COUNTERS];
};

void balancer_count(struct balancer *balancer, enum quadhsm_counter counter);

/* @node has just answered a probe. Decide whether it lags, and probe the nodes that it shows to be
 * far behind. */
void balancer_take_pong(struct balancer *balancer, struct health *node);
/* A majority is at @revision. A node that is cut off and has more has therefore diverged. */
void balancer_take_majority(struct balancer *balancer, uint64_t revision);

/* Returns true if @node is cut off, and another node has a leader. */
bool balancer_is_in_minority(const struct balancer *balancer, const struct health *node);
/* Returns true if @node may still allow what this handle has itself forbidden. */
bool balancer_lacks_restriction(const struct balancer *balancer, const struct health *node);
/* Returns for how long all nodes in reach have been without a leader; 0 if none is in reach. */
uint64_t balancer_leaderless_ms(const struct balancer *balancer);
/* The round trip for time limits. A node that was never measured counts as the farthest one. */
double balancer_round_trip_ms(const struct balancer *balancer, const struct health *node);
/* The time that a request of @kind is expected to wait at @node. A node's queue delays neither
 * cheap operations nor a quiet partition. It therefore counts only as far as such requests of this
 * handle have really been slow. */
double balancer_queue_ms(const struct balancer *balancer, const struct health *node,
                         enum hedge_kind kind);

#endif
