/* Functions of probe.c for probe_wait.c. */
#ifndef QH_CLIENT_CLUSTER_PROBE_PRIVATE_H
#define QH_CLIENT_CLUSTER_PROBE_PRIVATE_H

#include <stdint.h>

struct quadhsm;

/* Begin the probes that are due, wait for the first event, and handle it.
 * Thread: the one that owns the probes (prober.h), without the lock. */
void probe_turn(struct quadhsm *handle, uint64_t until_ms);
/* Create the thread. Only while no thread owns the probes.
 * Thread: with the lock. */
void probe_start(struct quadhsm *handle);

#endif
