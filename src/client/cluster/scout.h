/* Keeps a handle's probes on the few best nodes of a large cluster (policy/focus.h). In a small
 * cluster, all endpoints are always WATCHED.
 *
 *                         it seems better than a watched node,
 *                         or a probe is due
 *   new --> RESTING ------------------------------------------> VISITED
 *              ^                                                   |
 *              |    it is not among the best                       | it has answered or failed
 *              +------------------------------- WATCHED <----------+
 *
 * The first probe of a resting node is a *knock*: a TCP connection without TLS, which shows the
 * distance and costs the node next to nothing. The nearest nodes accept first, and their
 * connections go on as visits, so a new process loses no round trip.
 *
 * Calls use a resting node only after the watched ones that are ready, or if they name it.
 *
 * Thread: the one that owns the probes, with the handle's lock. */
#ifndef QH_CLIENT_CLUSTER_SCOUT_H
#define QH_CLIENT_CLUSTER_SCOUT_H

#include <stdbool.h>
#include <stdint.h>

#define SCOUT_HOME_NODES 2u   /* the nearest nodes stay watched while they fail */
#define SCOUT_RETRY_MS 30000u /* a resting node that was not good is not visited sooner */
#define SCOUT_REST_MS 600000u /* between two pings of a resting node, on average */

struct endpoint;
struct probe;
struct quadhsm;

/* Note the distances of the connections that were just accepted. Returns true if there are any. */
bool scout_note_distances(struct quadhsm *handle);
/* Move the endpoints between the states. Returns when
 * this is due again, or @until_ms if that is earlier. */
uint64_t scout_update(struct quadhsm *handle, uint64_t until_ms);
/* A probe of @endpoint begins. */
void scout_begin(struct quadhsm *handle, struct endpoint *endpoint);
/* The node has answered a ping, or its probe has failed. */
void scout_end(struct endpoint *endpoint, uint64_t now_ms);
/* Returns true if @probe is a knock that has done its work, so that it must end without TLS. */
bool scout_ends_knock(const struct probe *probe);

#endif
