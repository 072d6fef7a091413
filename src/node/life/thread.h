/* The control thread: one loop for Raft, store, view, peers, membership, unlock and the control
 * socket. Nothing slow runs here.
 *
 *   STARTING --> UNINITIALIZED --init/join--> REPLICATING
 *       |                                       | has the cluster key
 *       +-------------------> LOCKED <----------+----> READY --> STOPPING
 */
#ifndef QH_NODE_LIFE_THREAD_H
#define QH_NODE_LIFE_THREAD_H

#include <uv.h>

#include "base/secret.h"
#include "node/control/control.h"

/* Errors: those of replica_start(), QH_ECONFIG, QH_EIO, ...; each is logged with what to do. */
QH_RESULT control_thread_start(struct node *node, uv_loop_t *loop);
/* Drain: refuse new requests, hand over leadership, then call @stopped. Control thread. */
void control_thread_stop(struct control *control, void (*stopped)(void *data), void *data);

/* Make this node a member of @cluster. Its data directory must be complete. @cmk is the master key,
 * if the node may have it. @founding means that this is the first node, and that the cluster's
 * first records are still to be written. Control thread. Errors: logged.
 * Owns: takes *@cmk and sets it to NULL, unless the key could not be used. */
QH_RESULT control_thread_open_cluster(struct control *control, const uint8_t cluster[16],
                                      struct secret **cmk, bool founding);
/* Load the view with the master key @cmk. Control thread. Owns: takes @cmk on success. */
QH_RESULT control_thread_unlock(struct control *control, struct secret *cmk);

#endif
