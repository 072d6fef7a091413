/* Measures the nodes, finds new ones, and keeps connections to the best ones open. It also renews
 * the tickets of logins (tickets.h) and the client's certificate (renewal.h). The work is done
 * in a thread, or during calls if threads are forbidden or cannot be created. */
#ifndef QH_CLIENT_CLUSTER_PROBE_H
#define QH_CLIENT_CLUSTER_PROBE_H

#include <stdint.h>

#define PROBE_FIRST_MS 1500u /* the first call waits so long for a node, even 400 ms away */
#define PROBE_SETTLE_MS 100u /* after this, a node outside the preferred region will do */
#define PROBE_IN_CALL_MS 50u /* how long later calls may probe if there is no thread */

struct quadhsm;

/* Prepare a call. This starts the thread if need be, and waits until there is a node to choose.
 * Without a thread it makes the probes that are due. Returns at @deadline_ms at the latest.
 * Thread: with the lock, which is released while it waits. */
void probe_prepare(struct quadhsm *handle, uint64_t deadline_ms);
/* Measure every node now, and wait for the results.
 * Thread: without the lock. */
void probe_measure(struct quadhsm *handle, uint64_t deadline_ms);
/* During a long call, make the probes that are due: in the thread, or here for a short time.
 * Thread: with the lock, which is released meanwhile. */
void probe_watch(struct quadhsm *handle);
/* End the thread and close all probes.
 * Thread: without the lock. */
void probe_close(struct quadhsm *handle);

/* Only for probe_wait.c: begin the probes that are due, wait for the first event, and handle it.
 * Thread: the one that owns the probes (prober.h), without the lock. */
void probe_turn(struct quadhsm *handle, uint64_t until_ms);
/* Create the thread. Only while no thread owns the probes. Thread: with the lock. */
void probe_start(struct quadhsm *handle);

#endif
