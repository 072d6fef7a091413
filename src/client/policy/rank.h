/* Ranks the nodes for a request. This is the only place that decides which node is better.
 *
 * Each node is in one of the states below, and the state counts first. Then the configured region
 * counts, and then the expected time. The node in use keeps the first place until another one is
 * clearly better, so that calls do not alternate between two similar nodes.
 *
 * It has no side effects. Thread: the balancer's. */
#ifndef QH_CLIENT_POLICY_RANK_H
#define QH_CLIENT_POLICY_RANK_H

#include <stdbool.h>
#include <stddef.h>

#include "client/policy/balancer.h"

/* Another node replaces the current one if its expected time is at most this fraction, and less by
 * at least this many ms. */
#define RANK_MARGIN_RATIO 0.8
#define RANK_MARGIN_MS 0.5
/* If calls are spread over several nodes, all nodes count as near that are at most this much slower
 * than the fastest one. */
#define RANK_NEAR_RATIO 1.5
#define RANK_NEAR_MS 1.0
#define RANK_BUSY_MS 250.0   /* a node with a longer queue is busy */
#define RANK_BURST_CALLS 64u /* with so many in flight at one node, further calls are spread */

/* From the best to the worst. */
enum rank_state {
    RANK_READY,
    RANK_BUSY,        /* It works, but its queue is long or full. */
    RANK_SUSPECT,     /* It has lately failed a call, or has never answered. It is worth a try. */
    RANK_STALE,       /* It serves, but another node has newer data or a leader. */
    RANK_UNAVAILABLE, /* It cannot serve, or is too far away or too stale for this request. */
    RANK_DOWN,
};

/* All zeros describe a read. */
struct rank_query {
    enum hedge_kind kind;
    uint64_t flow;
    bool needs_leader;
    bool uses_keys;
    unsigned deadline_ms; /* 0: none */
};

struct rank_entry {
    struct health *node;
    enum rank_state state;
    double expected_ms;
};

struct ranking {
    size_t count;
    struct rank_entry entries[BALANCER_NODES_MAX]; /* the best first */
};

/* Nodes that must not get the request are left out. */
void rank_nodes(const struct balancer *balancer, const struct rank_query *query, uint64_t now_ms,
                struct ranking *ret_ranking);
enum rank_state rank_state_of(const struct balancer *balancer, const struct rank_query *query,
                              const struct health *node, uint64_t now_ms);

/* Returns true if the node is worth a request while others are still open. A node that catches up
 * calls itself starting, so that calls prefer other nodes, but it serves. */
bool rank_may_serve(const struct rank_entry *entry);
/* Returns true if @node is clearly nearer than @other. The configured region counts first. */
bool rank_is_nearer(const struct health *node, const struct health *other);
/* Returns true if @node has a history that the cluster of @other has left behind. */
bool rank_is_obsolete(const struct health *node, const struct health *other);

#endif
