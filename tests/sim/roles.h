/* Changes the roles of servers, and makes standbys fail. Only scenarios with standbys use it. */
#ifndef QH_SIM_ROLES_H
#define QH_SIM_ROLES_H

#include <raft.h>

struct node;

void roles_setup(void);

/* As leader: start the change that gives @target the role @role, like reconfigure.c. -1 removes
 * it. A server that is not a member only becomes a spare. Does nothing if the rules forbid the
 * change. Call this from outside of libraft. */
void roles_change(struct node *leader, raft_id target, int role);
/* The same for a random server and role. */
void roles_change_any(struct node *leader);

#endif
