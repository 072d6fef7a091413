/* Says what a move has led to, and whether a policy forbids that. It looks only at the records
 * before and after the move, at the answers and at the events. It does not use the product's table
 * of effects, which is what the search tests. */
#ifndef QH_TESTS_SEARCH_ORACLE_H
#define QH_TESTS_SEARCH_ORACLE_H

#include "tests/search/harm.h"
#include "tests/search/start.h"

/* One word, and a sentence without its full stop. */
const char *oracle_name(enum harm harm);
const char *oracle_words(enum harm harm);

/* The harms that one person must not reach under @policy. */
unsigned oracle_forbidden(const struct start_policy *policy);

/* The harms of the move from @state to @after and @anna. The rig's log must have only this move. */
unsigned oracle_judge(const struct state *state, const struct survey *after,
                      const struct person *anna, const struct outcome *outcome);

#endif
