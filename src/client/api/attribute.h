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

static inline bool attribute_flag(const struct quadhsm_object *object, uint64_t type,
                                  bool otherwise)
{
    struct bytes value = attribute_bytes(object, type);

    return value.size == 1 ? value.base[0] != 0 : otherwise;
}

/* A key without a list of mechanisms allows all. */
static inline bool attribute_allows(const struct quadhsm_object *key, uint64_t mechanism)
{
    struct bytes list = attribute_bytes(key, QUADHSM_CKA_ALLOWED_MECHANISMS);
    struct bytes_reader reader;

    bytes_reader_init(&reader, list.base, list.size);
    while (reader.left >= sizeof(uint64_t)) {
        if (bytes_read_u64(&reader) == mechanism) {
            return true;
        }
    }
    return list.size == 0;
}

#endif
