/* Simulates links that half work: they drop large messages, or they flap. Checks that changes
 * commit whenever a majority can exchange entries. Also gives each process its measure of progress.
 */
#ifndef QH_SIM_PATHS_H
#define QH_SIM_PATHS_H

#include <raft.h>

struct node;

void paths_setup(void);

/* Let the process of @node measure its progress, and resign. Call this when it has started. */
void paths_attach(struct node *node);

/* A change that was submitted at the server @id has come back in the log. */
void paths_committed(raft_id id);

#endif
