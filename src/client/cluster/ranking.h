/* Compares the nodes of a handle with one another: which are current, and how far away they are.
 *
 * Thread: the handle's lock. */
#ifndef QH_CLIENT_CLUSTER_RANKING_H
#define QH_CLIENT_CLUSTER_RANKING_H

#include <stdbool.h>

#include "client/cluster/endpoints.h"

#define RANKING_ASSUMED_MS 400.0 /* the round trip while no node was measured */

/* @endpoint has just answered a ping. Decide whether it lags, and probe the nodes that it shows to
 * be far behind. */
void ranking_take_pong(const struct endpoints *endpoints, struct endpoint *endpoint);
/* Returns true if @endpoint is cut off, and another node is not. */
bool ranking_is_outdone(const struct endpoints *endpoints, const struct endpoint *endpoint);
bool ranking_any_cut_off(const struct endpoints *endpoints);
/* The round trip for time limits. A node that was never measured counts as the farthest one. */
double ranking_round_trip_ms(const struct endpoints *endpoints, const struct endpoint *endpoint);

#endif
