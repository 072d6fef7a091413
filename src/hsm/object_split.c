/* Splits objects into their own attributes and those that they share with others. */
#include "hsm/object_split.h"

#include <string.h>

#include "base/assert.h"
#include "base/cryptoki_former.h"
#include "hsm/object_private.h"

/* Attributes that differ in almost all objects, although their values are often short. */
static bool names_object(CK_ATTRIBUTE_TYPE type)
{
    switch (type) {
    case CKA_LABEL:
    case CKA_ID:
    case CKA_CHECK_VALUE:
    case CKA_VALUE:
    case CKA_APPLICATION:
    case CKA_OBJECT_ID:
    case CKA_SUBJECT:
    case CKA_ISSUER:
    case CKA_SERIAL_NUMBER:
    case CKA_URL:
    case CKA_QUADHSM_NAME:
    case CKA_QUADHSM_VERSION:
    case CKA_QUADHSM_TAGS:
    case CKA_QUADHSM_FORMER_LABEL:
        return true;
    default:
        return type >= CKA_QUADHSM_CREATED_AT && type <= CKA_QUADHSM_REPLACED_BY;
    }
}

static bool is_common(const struct attribute *attribute)
{
    return attribute->value.size == 0 ||
           (attribute->value.size <= OBJECT_COMMON_VALUE_MAX && !names_object(attribute->type));
}

QH_RESULT object_split(struct bytes plain, struct object_split *ret_split)
{
    struct object_parts parts;
    struct bytes_writer common;
    enum qh_err err = object_read_parts(plain, &parts);

    if (err != QH_OK) {
        return err;
    }
    ret_split->own_count = ret_split->common_count = 0;
    ret_split->own_size = 0;
    ret_split->exposed = parts.exposed;
    bytes_writer_init(&common, ret_split->common, sizeof ret_split->common);
    for (unsigned i = 0; i < parts.count; i++) {
        if (is_common(&parts.list[i])) {
            object_write_attribute(&common, OBJECT_WIDE, &parts.list[i]);
            ret_split->common_count++;
        } else {
            ret_split->own[ret_split->own_count++] = parts.list[i];
            ret_split->own_size += parts.list[i].value.size;
        }
    }
    QH_ASSERT(!common.failed);
    ret_split->common_size = common.size;
    return QH_OK;
}

QH_RESULT object_split_common(const struct object_split *split, struct object **ret_common)
{
    struct attribute list[ATTRIBUTES_MAX];
    enum qh_err err = object_read_list((struct bytes){split->common, split->common_size},
                                       OBJECT_WIDE, split->common_count, list);

    return err == QH_OK
               ? object_from_list((struct attributes){list, split->common_count}, ret_common)
               : err;
}

size_t object_split_size(const struct object_split *split)
{
    return split->own_count * sizeof split->own[0] + split->own_size;
}

QH_RESULT object_split_join(const struct object_split *split, const struct object *common,
                            struct attribute *room, struct object *ret_object)
{
    uint8_t *block = (uint8_t *)(room + split->own_count), *at = block;

    for (unsigned i = 0; i < split->own_count; i++) {
        struct bytes value = split->own[i].value;

        if (!object_attribute_fits(common->object_class, common->key_type, &split->own[i])) {
            return QH_EMALFORMED;
        }
        memcpy(at, value.base, value.size);
        room[i] = (struct attribute){split->own[i].type, {at, value.size}};
        at += value.size;
    }
    *ret_object = (struct object){.object_class = common->object_class,
                                  .key_type = common->key_type,
                                  .token = common->token,
                                  .is_private = common->is_private,
                                  .exposed = split->exposed,
                                  .attribute_count = split->own_count,
                                  .attributes = room,
                                  .block = block,
                                  .block_size = split->own_size,
                                  .common = common};
    return QH_OK;
}
