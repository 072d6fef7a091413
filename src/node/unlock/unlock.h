/* Unlocks a node with the cluster's key from a running member. member_ask.c asks, and
 * handle_node_key.c answers. node/jobs/member_key.h says which nodes get the key. */
#ifndef QH_NODE_UNLOCK_H
#define QH_NODE_UNLOCK_H

#include "node/request/request.h"

/* Ask the members one after the other until one gives the key, unlock this node, and answer the
 * request. The answer can be QH_ECONN (no member answers), QH_ELOCKED (no member has the key),
 * QH_EREFUSED or QH_EPERM (the owner does not allow it, or this node is no longer a member), or
 * QH_EPIN (the key is not that of this node's cluster). Thread: control. */
void member_ask_run(struct request *request);

/* An older node recognises these reasons by their texts, so they must not change. */
#define HANDLE_NODE_KEY_LEFT_OUT "the cluster was recovered without this node"
#define HANDLE_NODE_KEY_REMOVED "the cluster has removed this node"
/* Hash what the signature of a NodeKey covers. @exporter is the connection's. Errors: QH_ENOMEM.
 * Thread: any. */
QH_RESULT handle_node_key_hash(const Quadhsm__NodeKey *ask, const uint8_t exporter[32],
                               uint8_t ret_hash[FINGERPRINT_SIZE]);

#endif
