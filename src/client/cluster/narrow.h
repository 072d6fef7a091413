/* Chooses the segment size of a handle's connections, so that they also work on a path that drops
 * large packets (base/segment.h). */
#ifndef QH_CLIENT_CLUSTER_NARROW_H
#define QH_CLIENT_CLUSTER_NARROW_H

#include "client/cluster/endpoints.h"
#include "client/cluster/prober.h"

#define NARROW_CHECK_MS 100u /* between two calls of narrow_blocks() while a probe waits */

/* The size for a new connection. The caller holds the lock. */
unsigned narrow_segment_size(const struct endpoint *endpoint, uint64_t now_ms);

/* Returns true if a segment of @probe does not get through, so that it should dial again. A busy
 * node is no such case, because it loses no segment. */
bool narrow_blocks(struct probe *probe, uint64_t now_ms);

#endif
