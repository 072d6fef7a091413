/* Checks structures against their tables. See schema.h. */
#include "gateway/kmip/schema.h"

#include "base/assert.h"

#define FIELDS_MAX 24u

static const char *name_of(uint32_t tag)
{
    const char *name = words_name(tag);

    return name != NULL ? name : "a structure";
}

static bool refuse_unknown(struct ttlv structure, uint32_t tag, struct fault *fault)
{
    const char *name = words_name(tag);

    return fault_set(fault, FAULT_INVALID_FIELD,
                     "%s has the field %06X%s%s, which the gateway does not take there; "
                     "leave it out",
                     name_of(structure.tag), tag, name != NULL ? ", " : "",
                     name != NULL ? name : "");
}

/* NOLINTNEXTLINE(misc-no-recursion): the tables bound the depth */
static bool check_field(struct ttlv item, const struct schema_field *field, unsigned count,
                        struct fault *fault)
{
    unsigned most = (field->flags & SCHEMA_MANY) != 0 ? SCHEMA_REPEATS_MAX : 1;

    if (field->refusal != NULL) {
        return fault_set(fault, FAULT_FEATURE_NOT_SUPPORTED, "%s is not supported; %s",
                         name_of(item.tag), field->refusal);
    }
    if (field->type != 0 && item.type != field->type && item.type != field->other_type) {
        return fault_set(fault, FAULT_INVALID_FIELD, "%s has the type %s; send the type %s",
                         name_of(item.tag), ttlv_type_name(item.type), ttlv_type_name(field->type));
    }
    if (count > most) {
        return fault_set(fault, FAULT_INVALID_FIELD, "%s is repeated too often; send at most %u",
                         name_of(item.tag), most);
    }
    return item.type != TTLV_STRUCTURE || field->fields == NULL ||
           schema_check(item, field->fields, fault);
}

/* NOLINTNEXTLINE(misc-no-recursion): the tables bound the depth */
bool schema_check(struct ttlv structure, const struct schema_field *fields, struct fault *fault)
{
    unsigned counts[FIELDS_MAX] = {0};
    struct bytes rest = structure.value;
    struct ttlv item;

    while (ttlv_next(&rest, &item)) {
        size_t row = 0;

        while (fields[row].tag != 0 && fields[row].tag != item.tag) {
            row++;
        }
        QH_ASSERT(row < FIELDS_MAX);
        if (fields[row].tag == 0 && item.tag >> 16 == 0x42) {
            return refuse_unknown(structure, item.tag, fault);
        }
        if (fields[row].tag != 0 && !check_field(item, &fields[row], ++counts[row], fault)) {
            return false;
        }
    }
    for (size_t row = 0; row < FIELDS_MAX && fields[row].tag != 0; row++) {
        if ((fields[row].flags & SCHEMA_REQUIRED) != 0 && counts[row] == 0) {
            return fault_set(fault, FAULT_INVALID_MESSAGE, "%s lacks %s; add this field",
                             name_of(structure.tag), name_of(fields[row].tag));
        }
    }
    return true;
}
