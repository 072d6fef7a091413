/* Describes nodes in answers. Thread: control. */
#ifndef QH_NODE_NODE_STATE_H
#define QH_NODE_NODE_STATE_H

#include "node/control/control.h"

void node_state_fill(const struct node *node, Quadhsm__NodeState *state);
/* "HOST:PORT", or "[HOST]:PORT" for IPv6. NULL without memory. Owns: free it with
 * wire_allocator. */
char *node_state_address(const char *host, uint16_t port);
/* The name of a node, its number if it has left the cluster, or "" for 0. NULL and Owns: as
 * above. */
char *node_state_name(const struct directory *directory, uint64_t raft_id);
/* The condition of @peer, with the names that @status has. NULL if it is not known, and without
 * memory. Owns: wire_message_free(). */
Quadhsm__NodeCondition *node_state_condition(const struct replica_status *status,
                                             const struct replica_peer_status *peer);
/* Add the crash of @peer to its @condition, which may be NULL. Without @with_names, the crash has
 * only its operation. Without memory nothing is added. Inside view_enter(). */
void node_state_add_crash(const struct directory *directory, const struct replica_peer_status *peer,
                          bool with_names, Quadhsm__NodeCondition *condition);

#endif
