/* Takes one guard of the product out, to show that the search then finds the hole. The linker
 * redirects the product's calls, so the product has no switch for this. */
#ifndef QH_TESTS_SEARCH_UNFIX_H
#define QH_TESTS_SEARCH_UNFIX_H

#include <stdbool.h>

/* Returns false if no guard has this name. */
bool unfix_choose(const char *name);
/* The chosen guard is out only while this is on, so that the start is the usual one. */
void unfix_enable(bool on);

#endif
