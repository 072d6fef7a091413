/* Decides which probes a handle has, and which channels it keeps warm. probe.h runs the probes.
 *
 * Thread: the one that owns the probes (prober.h). */
#ifndef QH_CLIENT_CLUSTER_PROBE_SET_H
#define QH_CLIENT_CLUSTER_PROBE_SET_H

#include <stdint.h>

struct quadhsm;
struct shared_channel;

/* Drop finished probes and those of retired nodes, close the probes' connections to resting nodes,
 * and add probes for new nodes. The caller holds the lock. */
void probe_set_synchronize(struct quadhsm *handle);
/* Keep enough channels to each of the best nodes for the concurrent calls, so that a call that
 * leaves a dead node finds a channel. A deadline leaves no time to connect, so the other watched
 * nodes then get one channel each. The caller holds the lock. */
void probe_set_keep_warm(struct quadhsm *handle);
/* Returns an expired channel, which the caller closes, or NULL. The caller does not hold the lock.
 */
struct shared_channel *probe_set_expire(struct quadhsm *handle, uint64_t now_ms);

#endif
