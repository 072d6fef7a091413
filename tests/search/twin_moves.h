/* The tables of the twin test: what it adds to the moves of the search, and its exceptions. */
#ifndef QH_TESTS_SEARCH_TWIN_MOVES_H
#define QH_TESTS_SEARCH_TWIN_MOVES_H

#include "tests/search/moves.h"

#define TWIN_STEPS_MAX 3u

/* Changes that build on each other. The node misses each of them in turn. */
struct twin_sequence {
    struct move steps[TWIN_STEPS_MAX]; /* a move without a request ends them */
    unsigned repeats;                  /* how often the first step has been made before */
};

/* These return NULL after the last one. The moves begin with those of the search. */
const struct move *twin_moves_at(enum start_world world, unsigned index);
const struct twin_sequence *twin_moves_sequence(enum start_world world, unsigned index);

/* May a node say "yes" to this operation by its own records? The test does not take this from the
 * product's table, because it checks that table. */
bool twin_moves_is_local(unsigned operation);
/* Is there a reason why the test does not cover this operation? */
bool twin_moves_is_left_out(unsigned operation);
/* Is there a reason why a client does not wait for this operation, although it forbids things? */
bool twin_moves_need_not_wait(unsigned operation);

#endif
