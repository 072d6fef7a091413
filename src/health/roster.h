/* Joins items to a text of limited length, such as "alpha, beta and 12 more". It cuts only a first
 * item that is longer than the limit. Pure. Thread: one for each roster. */
#ifndef QH_HEALTH_ROSTER_H
#define QH_HEALTH_ROSTER_H

#include <stddef.h>

#define ROSTER_LENGTH_MAX 140u /* of the items, so that the text fits into a cell of a table */

/* All zeros is an empty roster. */
struct roster {
    char text[ROSTER_LENGTH_MAX + sizeof(" and 4294967295 more")];
    size_t length; /* of the items in @text */
    unsigned omitted;
};

void roster_add(struct roster *roster, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
