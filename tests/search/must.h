/* Ends the search when its own machinery fails. A finding is not such a failure. */
#ifndef QH_TESTS_SEARCH_MUST_H
#define QH_TESTS_SEARCH_MUST_H

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/err.h"

#define MUST(call) QH_ASSERT((call) == QH_OK)

#define DIE(...) (fprintf(stderr, "qh-search: " __VA_ARGS__), fputc('\n', stderr), exit(2))

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Declares a function that the linker puts in place of @function (-Wl,--wrap), and the original. */
#define WRAPS(function) __typeof__(function) __wrap_##function, __real_##function

#endif
