/* Lists the members that this node can ask at their client ports (join_client.h).
 *
 * Thread: control. */
#ifndef QH_NODE_MEMBER_LIST_H
#define QH_NODE_MEMBER_LIST_H

#include "node/admin/join_client.h"
#include "node/request/node.h"

/* Fill in all hsm nodes except this one, which has @raft_id, and return their number. A node that
 * has no records yet uses the addresses that it got when it joined. */
unsigned member_list_fill(const struct node *node, uint64_t raft_id,
                          struct join_client_member ret_members[NODES_MAX]);

#endif
