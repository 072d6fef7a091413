/* Judges a move by the rights of users, and by the rule of fixed keys. */
#ifndef QH_TESTS_SEARCH_ORACLE_RIGHTS_H
#define QH_TESTS_SEARCH_ORACLE_RIGHTS_H

#include "tests/search/harm.h"
#include "tests/search/start.h"

/* As oracle_judge(). */
unsigned oracle_rights(const struct state *state, const struct survey *after,
                       const struct person *anna, const struct outcome *outcome);

#endif
