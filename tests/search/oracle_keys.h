/* The oracle's checks of ids, names and versions. They follow each key by its bytes, whatever its
 * label is, and also the keys that moves have made. */
#ifndef QH_TESTS_SEARCH_ORACLE_KEYS_H
#define QH_TESTS_SEARCH_ORACLE_KEYS_H

#include "tests/search/harm.h"
#include "tests/search/start.h"

/* The harms of the change from @state to @after. */
unsigned oracle_keys_change(const struct state *state, const struct survey *after);

/* The harms of a request in @state that the node has carried out. */
unsigned oracle_keys_use(const struct state *state, const struct outcome *outcome);

#endif
