/* Finds the parameter set of a post-quantum key (crypto/key/pq_set.h).
 * Thread: any. */
#ifndef QH_CLIENT_API_PARAMETER_SET_H
#define QH_CLIENT_API_PARAMETER_SET_H

#include "client/quadhsm.h"
#include "crypto/key/pq_set.h"

/* Find a set by its name, such as "ML-DSA-65". The case of letters does not matter. Returns NULL if
 * there is none. */
const struct pq_set *parameter_set_named(const char *name);
/* The set of this key, by its attributes. NULL if it has none. */
const struct pq_set *parameter_set_of(const struct quadhsm_object *key);

#endif
