/* Gives handlers on the control thread access to the replica of the log and the keys.
 * life/thread.h starts and stops the thread. Changes of the store go through change.h.
 *
 * Thread: control, unless a function names another. */
#ifndef QH_NODE_CONTROL_H
#define QH_NODE_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "hsm/record.h"
#include "node/request/node.h"
#include "node/request/request.h"
#include "raft-glue/replica.h"

/* NULL before init or join. */
struct replica *control_replica(const struct control *control);
/* Call this only after init or join. */
const struct store *control_store(const struct control *control);
/* As replica_status() and replica_own_status(). A status is too large to be returned by value. */
void control_status(const struct control *control, struct replica_status *ret_status);
void control_own_status(const struct control *control, struct replica_status *ret_status);
const uint8_t *control_cluster(const struct control *control); /* 16 bytes */
/* NULL on a witness and while the node is locked. */
const struct keyring *control_keyring(const struct control *control);
const struct secret *control_master_key(const struct control *control);
uv_loop_t *control_loop(const struct control *control);

/* Does the node lack the master key that it needs? A witness is never locked. */
bool control_is_locked(const struct control *control);
/* A node is started from its init or join until it begins to stop. */
bool control_is_started(const struct control *control);
bool control_is_stopping(const struct control *control);
/* Does this node lead, and has it applied all committed changes? Only after init or join. */
bool control_is_leader(const struct control *control);
/* Returns true if this node leads, and no other one votes. It cannot have been deposed, so it has
 * all that is committed. */
bool control_is_sole_voter(const struct control *control);

/* This node's id in the membership. Only after init or join. */
uint64_t control_raft_id(const struct control *control);

/* record_load() from this node's store, with this node's keyring. @ret_message is the address of a
 * pointer to a message of @type. */
QH_RESULT control_load_record(const struct control *control, const struct record_key *key,
                              const ProtobufCMessageDescriptor *type, void *ret_message);

/* Init, join and unlock exclude each other. While one of them is in progress, @owner is the address
 * of its state. control_end_booting() returns false if @owner was no longer in progress. */
bool control_is_booting(const struct control *control);
void control_begin_booting(struct control *control, const void *owner);
bool control_end_booting(struct control *control, const void *owner);

/* Has the cluster lost changes? A client has then shown a proof of this revision, but the leader
 * has an older one. 0: no. */
uint64_t control_lost_revision(const struct control *control);

/* Has there been no leader for longer than an election takes? Then there is no majority, and
 * changes are refused at once. A leader that this node cannot reach does not count. Thread: any. */
#define CONTROL_ALONE_MS 3000u
#define CONTROL_ALONE_ROUND_TRIPS 8u /* three candidates, one after the other, and a barrier */
bool control_is_alone(const struct node *node);

#endif
