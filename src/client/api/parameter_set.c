/* Finds a parameter set by its name or from an object. */
#include "client/api/parameter_set.h"

#include <strings.h>

#define NUMBER_MAX 12u /* SLH-DSA has the most sets */

const struct pq_set *parameter_set_named(const char *name)
{
    static const CK_KEY_TYPE types[] = {CKK_ML_DSA, CKK_ML_KEM, CKK_SLH_DSA};

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        for (CK_ULONG number = 1; number <= NUMBER_MAX; number++) {
            const struct pq_set *set = pq_set_find(types[i], number);

            if (set != NULL && strcasecmp(set->name, name) == 0) {
                return set;
            }
        }
    }
    return NULL;
}

const struct pq_set *parameter_set_of(const struct quadhsm_object *key)
{
    uint64_t key_type, number;

    return quadhsm_object_number(key, CKA_KEY_TYPE, &key_type) &&
                   quadhsm_object_number(key, CKA_PARAMETER_SET, &number)
               ? pq_set_find((CK_KEY_TYPE)key_type, (CK_ULONG)number)
               : NULL;
}
