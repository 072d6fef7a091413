/* Changes the roles of servers, makes standbys fail, and checks that a standby never counts. Only
 * scenarios with standbys use it. */
#ifndef QH_SIM_ROLES_H
#define QH_SIM_ROLES_H

#include <raft.h>
#include <stdbool.h>

struct node;

void roles_setup(void);

/* Returns true if the first configuration has @id as a standby. */
bool roles_began_as_standby(raft_id id);

/* As leader: start the change that gives @target the role @role, like replica_members.c. -1 removes
 * it. A server that is not a member only becomes a spare. Does nothing if the rules forbid the
 * change. Call this from outside of libraft. */
void roles_change(struct node *leader, raft_id target, int role);
/* The same for a random server and role. */
void roles_change_any(struct node *leader);

/* Call this after each event of @node's process. */
void roles_check_node(struct node *node);
void roles_check_send(const struct node *node, const struct raft_message *message);

#endif
