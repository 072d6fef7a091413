/* Chooses the segment size of a handle's connections, so that they also work on a path that drops
 * large packets (base/segment.h). */
#ifndef QH_CLIENT_CLUSTER_NARROW_H
#define QH_CLIENT_CLUSTER_NARROW_H

#include "client/cluster/handle.h"

#define NARROW_CHECK_MS 100u /* between two calls of narrow_restart() while a probe waits */

/* The size for a new connection. The caller holds the lock. */
unsigned narrow_segment_size(const struct endpoint *endpoint, uint64_t now_ms);

/* If a segment of @probe does not get through, close its connection and return true. The probe then
 * begins again with the least size. A busy node causes no restart, because it loses no segment. The
 * caller does not hold the lock. */
bool narrow_restart(struct quadhsm *handle, struct probe *probe, uint64_t now_ms);

#endif
