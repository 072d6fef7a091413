/* Gives handlers on the control thread access to the replica of the log and the keys.
 * life/thread.h starts and stops the thread. Changes of the store go through change.h.
 *
 * Thread: control, unless a function names another. */
#ifndef QH_NODE_CONTROL_H
#define QH_NODE_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "node/request/node.h"
#include "node/request/request.h"
#include "raft-glue/replica.h"

/* NULL before init or join. */
struct replica *control_replica(const struct control *control);
/* Call this only after init or join. */
const struct store *control_store(const struct control *control);
const uint8_t *control_cluster(const struct control *control); /* 16 bytes */
/* NULL on a witness and while the node is locked. */
const struct keyring *control_keyring(const struct control *control);
const struct secret *control_master_key(const struct control *control);

/* Init, join and unlock exclude each other. While one of them is in progress, @owner is the address
 * of its state. control_end_booting() returns false if @owner was no longer in progress. */
bool control_is_booting(const struct control *control);
void control_begin_booting(struct control *control, const void *owner);
bool control_end_booting(struct control *control, const void *owner);

/* Call @look at each tick until it returns true, which means that it has answered the request. Only
 * one request at a time can do this, so an earlier one is answered with QH_ECANCELED. */
typedef bool (*control_look)(struct request *request, uint64_t now_ms);
void control_watch(struct control *control, struct request *request, control_look look);

/* Has the cluster lost changes? A client has then shown a receipt for this revision, but the leader
 * has an older one. 0: no. */
uint64_t control_lost_revision(const struct control *control);

/* Has there been no leader for longer than an election takes? Then there is no majority, and
 * changes are refused at once. Thread: any. */
#define CONTROL_ALONE_MS 3000u
bool control_is_alone(const struct node *node);

#endif
