/* Carries out a Resolve with a few searches, and lets keyref.h choose among their results. A node
 * searches its view. A client does the same with Find if the node is older. Each search has an
 * indexed attribute. Pure. Thread: any. */
#ifndef QH_WIRE_KEYREF_GATHER_H
#define QH_WIRE_KEYREF_GATHER_H

#include "proto/quadhsm.pb-c.h"
#include "wire/keyref.h"

#define KEYREF_TERMS_MAX 4u

struct keyref_query {
    struct keyref_term {
        uint64_t type; /* CKA_* */
        struct bytes value;
    } terms[KEYREF_TERMS_MAX];
    unsigned count;
    unsigned way; /* the bit of keyref_hits() that its matches may have */
    bool has_folder;
};

/* Add the objects that have all terms and that the user may see to @set, with keyref_add(). Beyond
 * KEYREF_KEYS_MAX + 1 it may leave some out, except for KEYREF_BY_SERIES. */
typedef enum qh_err (*keyref_search)(void *data, const struct keyref_query *query,
                                     struct keyref_set *set);

/* Fill and mark @set, which has its scope and its own folder. Errors: those of @search. */
QH_RESULT keyref_gather(const Quadhsm__Resolve *ask, keyref_search search, void *data,
                        struct keyref_set *set);
/* Does the answer have @object? That is so if the text fits it, or another object of its name. */
bool keyref_gather_has(const struct keyref_set *set, const struct keyref_object *object);
/* Does the text fit more than KEYREF_KEYS_MAX objects? Then the set may lack some. */
bool keyref_gather_overflows(const struct keyref_set *set);

#endif
