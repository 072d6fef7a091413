/* Unlocks this node with the cluster's key from a running member. The member's side is in
 * handle_node_key.c. node/jobs/member_key.h says which nodes get the key. */
#ifndef QH_NODE_MEMBER_ASK_H
#define QH_NODE_MEMBER_ASK_H

#include "node/request/request.h"

/* Ask the members one after the other until one gives the key, unlock this node, and answer the
 * request. The answer can be QH_ECONN (no member answers), QH_ELOCKED (no member has the key),
 * QH_EREFUSED or QH_EPERM (the owner does not allow it, or this node is no longer a member), or
 * QH_EPIN (the key is not that of this node's cluster). Thread: control. */
void member_ask_run(struct request *request);

#endif
