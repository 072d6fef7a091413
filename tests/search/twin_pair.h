/* Sends one request to a current node, and to a node that has missed one change. It then judges
 * whether the two answers may differ as they do. */
#ifndef QH_TESTS_SEARCH_TWIN_PAIR_H
#define QH_TESTS_SEARCH_TWIN_PAIR_H

#include "tests/search/start.h"

struct twin_pair {
    const struct state *before, *after; /* the missed change */
    bool restricts;                     /* the client of that change waits for all data nodes */
    const char *start, *missed, *asked; /* for findings */
    const Quadhsm__Request *request;
    const struct person_login *login; /* NULL: none */
    const uint8_t *fingerprint;
    bool prints_all; /* otherwise only the first finding of each kind and operation */
};

/* Returns the error of the current node. */
enum qh_err twin_pair_compare(const struct twin_pair *pair);

/* Report each operation without a pair whose answer depended on the missed change. */
void twin_pair_check_coverage(void);
/* Print the totals. Returns false after a finding, or if nothing was compared. */
bool twin_pair_summarize(void);

#endif
