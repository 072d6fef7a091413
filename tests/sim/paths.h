/* Simulates links that half work: they drop large messages, or they flap. Checks that changes
 * commit whenever a majority can exchange entries. */
#ifndef QH_SIM_PATHS_H
#define QH_SIM_PATHS_H

#include <raft.h>

void paths_setup(void);

/* A change that was submitted at the server @id has come back in the log. */
void paths_committed(raft_id id);

#endif
