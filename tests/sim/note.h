/* Keeps the note of how far a server has applied its log (raft-glue/disk/applied_index.h) on the
 * simulated disk. */
#ifndef QH_SIM_NOTE_H
#define QH_SIM_NOTE_H

#include "tests/sim/node_types.h"

/* Implements applied() of struct guard_callbacks. @data is the node. */
void note_write(void *data, raft_index index, raft_term term);

/* Call this when the process has died. Every second death is also a power failure. */
void note_crash(struct node *node);

/* Call this after raft_start(). It applies the noted entries again and checks that none is
 * missing. */
void note_apply(struct node *node);

#endif
