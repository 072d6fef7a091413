/* The moves of each world. Together they have each operation that changes records, uses keys or
 * gives out a backup, with a few fixed arguments. */
#ifndef QH_TESTS_SEARCH_MOVES_H
#define QH_TESTS_SEARCH_MOVES_H

#include "tests/search/start.h"

#define MOVES_MAX 255u

struct moves {
    const struct move *list;
    unsigned count;
};

extern const struct moves moves_of[START_WORLDS];

/* Print each operation of the protocol that has no row here, or none in the table of effects.
 * Returns their number. */
unsigned moves_check_table(void);

#endif
