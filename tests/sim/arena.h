/* Gives each simulated process a heap that is freed completely when the process dies. New blocks
 * are zeroed, as with raft-glue/base/heap.h. Freed blocks are poisoned to expose a use after free.
 * A double free, or a free by the wrong process, ends the run. */
#ifndef QH_SIM_ARENA_H
#define QH_SIM_ARENA_H

#include <stddef.h>

struct arena_block;

struct arena {
    struct arena_block *first;
    size_t size; /* bytes of all blocks */
};

/* Make libraft allocate from the arena that is current. */
void arena_install(void);

/* Make @arena current. Pass NULL for code that runs outside every process. */
void arena_enter(struct arena *arena);

void arena_free_all(struct arena *arena);

#endif
