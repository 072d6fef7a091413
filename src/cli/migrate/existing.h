/* Finds objects that a partition already has before others are copied into it. The cluster is asked
 * once for each name. The time therefore grows with the number of objects and not with its square,
 * even if thousands of them have the same name. Thread: one. */
#ifndef QH_CLI_MIGRATE_EXISTING_H
#define QH_CLI_MIGRATE_EXISTING_H

#include "cli/object/attrlist.h"
#include "client/quadhsm.h"

struct there;
/* The objects with one name, as they were at the first request. The caller sets those that it frees
 * to NULL. */
struct there_name {
    struct quadhsm_object **list;
    size_t count;
};

/* @expected is the expected number of names. NULL without memory. Owns: there_free(), before the
 * token is closed. */
struct there *there_new(struct quadhsm_token *token, size_t expected);
void there_free(struct there *there); /* NULL is allowed */
/* @name has class, label and id. Returns a code of quadhsm.h. Owns: @there keeps the result. */
int there_find(struct there *there, const struct attrlist *name, struct there_name **ret_found);

#endif
