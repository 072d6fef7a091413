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

/* A pool thread opens the objects of a store with more records than these, so that the node
 * continues to vote and to write the log. */
#define CONTROL_UNLOCK_AT_ONCE_MAX 2048u

/* Unlock the node with the master key @cmk, and then call @done with @request, at once or later.
 * Its error is QH_OK, QH_EEXIST (another request has unlocked the node), QH_EBUSY (another one is
 * doing so), QH_ECANCELED (the node stops), QH_ENOMEM or QH_ESYSTEM. Control thread.
 * Owns: takes *@cmk and sets it to NULL, unless the key could not be used. */
void control_thread_unlock(struct request *request, struct secret **cmk,
                           void (*done)(struct request *request, enum qh_err err));

#endif
