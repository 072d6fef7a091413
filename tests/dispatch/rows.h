/* The requests that edits begin with. Each operation of the protocol has at least one row: those in
 * rows.c, or else its moves in tests/search/moves.c, or else its empty message. */
#ifndef QH_TESTS_DISPATCH_ROWS_H
#define QH_TESTS_DISPATCH_ROWS_H

#include "tests/dispatch/edit.h"
#include "tests/dispatch/world.h"

#define ROWS_MAX 512u

struct row {
    const char *partition, *request; /* as in struct move */
    unsigned slowness;               /* 0, or how many usual requests it costs */
    bool follows;                    /* the row before it is sent first */

    unsigned operation;
    struct buffer frames[WORLDS];
    struct place *places;
    unsigned place_count;
    /* For whom and where it gets furthest; story_open() sets these. */
    unsigned user;
    enum world world;
};

extern struct row rows[ROWS_MAX];
extern unsigned row_count;

/* Call this once, after world_open(). */
void rows_open(void);

/* Why no request of this operation succeeds in the rig, or NULL. */
const char *rows_never(unsigned operation);
/* Would the operation use the disk or the network if root sent it? The rig has neither. */
bool rows_needs_machine(unsigned operation);

#endif
