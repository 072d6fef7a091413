/* Reads the attributes of the library's objects. Pure. Thread: any. */
#ifndef QH_CLIENT_API_ATTRIBUTE_H
#define QH_CLIENT_API_ATTRIBUTE_H

#include "base/bytes.h"
#include "client/quadhsm.h"

/* The result is empty if the object lacks the attribute. */
static inline struct bytes attribute_bytes(const struct quadhsm_object *object, uint64_t type)
{
    const struct quadhsm_attribute *found = quadhsm_object_attribute(object, type);

    return found != NULL ? (struct bytes){found->value, found->size} : (struct bytes){NULL, 0};
}

static inline uint64_t attribute_number(const struct quadhsm_object *object, uint64_t type,
                                        uint64_t otherwise)
{
    (void)quadhsm_object_number(object, type, &otherwise);
    return otherwise;
}

#endif
