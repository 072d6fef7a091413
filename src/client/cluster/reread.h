/* Lets a handle that reaches no majority take over what a new process would read from its folder:
 * the endpoints of the configuration, the cached list of nodes, the authority, the certificate and
 * the key. The other settings of the configuration stay as they were.
 *
 * Thread: the one that probes, without the lock. */
#ifndef QH_CLIENT_CLUSTER_REREAD_H
#define QH_CLIENT_CLUSTER_REREAD_H

#include <stdint.h>

#define REREAD_LOOK_MS 1000u

struct quadhsm;

/* Call this before a new handle reads its certificate. */
void reread_open(struct quadhsm *handle);
/* Take the list of nodes from the cache file, unless that is unreadable or damaged, or belongs to
 * other endpoints. */
void reread_cache(struct quadhsm *handle);
/* Unless a ready node has a leader, read the files that have changed. This is cheap. */
void reread_look(struct quadhsm *handle, uint64_t now_ms);

#endif
