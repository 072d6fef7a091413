/* Get, Get Attributes and Get Attribute List. */
#include <sodium.h>

#include "gateway/kmip/verbs.h"

#define PASSWORD 1

/* ---- Get ---- */

static void put_number_of(struct item *item, uint32_t tag)
{
    const struct attr *attr = attrs_find(&item->managed.attrs, tag);

    if (attr != NULL) {
        ttlv_put(item->out, tag, attr->item.type, attr->item.value);
    }
}

/* Key Value has no attributes, because Veeam cannot read them there. */
static void put_block(struct item *item, int64_t format, struct bytes value)
{
    struct ttlv_writer *out = item->out;
    size_t block = ttlv_open(out, KMIP_KEY_BLOCK), key_value;

    ttlv_put_number(out, KMIP_KEY_FORMAT_TYPE, TTLV_ENUMERATION, format);
    key_value = ttlv_open(out, KMIP_KEY_VALUE);
    if (format == WORDS_TRANSPARENT) {
        size_t material = ttlv_open(out, KMIP_KEY_MATERIAL);

        ttlv_put(out, KMIP_KEY, TTLV_BYTES, value);
        ttlv_close(out, material);
    } else {
        ttlv_put(out, KMIP_KEY_MATERIAL, TTLV_BYTES, value);
    }
    ttlv_close(out, key_value);
    put_number_of(item, KMIP_CRYPTOGRAPHIC_ALGORITHM);
    put_number_of(item, KMIP_CRYPTOGRAPHIC_LENGTH);
    ttlv_close(out, block);
}

static bool refuse_format(struct item *item, int64_t format)
{
    return fault_set(&item->fault, FAULT_KEY_FORMAT,
                     "the object has no form with the Key Format Type %u; ask for Raw",
                     (unsigned)format);
}

static bool put_object(struct item *item, struct bytes value)
{
    const struct attrs *attrs = &item->managed.attrs;
    bool is_secret = attrs_number(attrs, KMIP_OBJECT_TYPE, 0) == WORDS_SECRET_DATA;
    int64_t format = attrs_number(attrs, KMIP_KEY_FORMAT_TYPE, WORDS_RAW);
    size_t start;

    format = ttlv_find_number(item->payload, KMIP_KEY_FORMAT_TYPE, format);
    if (format != WORDS_RAW && format != WORDS_OPAQUE &&
        (format != WORDS_TRANSPARENT || is_secret)) {
        return refuse_format(item, format);
    }
    put_number_of(item, KMIP_OBJECT_TYPE);
    item_put_id(item, item->object->id);
    start = ttlv_open(item->out, is_secret ? KMIP_SECRET_DATA : KMIP_SYMMETRIC_KEY);
    if (is_secret) {
        ttlv_put_number(item->out, KMIP_SECRET_DATA_TYPE, TTLV_ENUMERATION,
                        attrs_number(attrs, KMIP_SECRET_DATA_TYPE, PASSWORD));
    }
    put_block(item, format, value);
    ttlv_close(item->out, start);
    return true;
}

static bool get(struct item *item)
{
    int64_t format = ttlv_find_number(item->payload, KMIP_KEY_FORMAT_TYPE, WORDS_RAW);
    uint8_t id[QUADHSM_OBJECT_ID_SIZE], value[MANAGED_VALUE_SIZE_MAX];
    size_t size = 0;
    bool done;
    int err;

    if (format != WORDS_RAW && format != WORDS_OPAQUE && format != WORDS_TRANSPARENT) {
        return refuse_format(item, format);
    }
    if (!item_id(item, id)) {
        return false;
    }
    err = quadhsm_hand_out(item->token, id, value, sizeof value, &size, &item->object);
    if (err == QUADHSM_EUNEXTRACTABLE) {
        item->fault.err = err;
        return fault_set(&item->fault, FAULT_NOT_EXTRACTABLE,
                         "this key never leaves the cluster, because it was not made to be handed "
                         "out; use Encrypt and Decrypt, or make a new key by Create or quadhsm key "
                         "generate --hand-out, in a partition with --hand-out on");
    }
    done = fault_check(&item->fault, err) && item_describe(item) &&
           put_object(item, (struct bytes){value, size});
    sodium_memzero(value, sizeof value);
    return done;
}

static const struct schema_field get_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_KEY_FORMAT_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_KEY_WRAP_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_KEY_COMPRESSION_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_KEY_WRAPPING_SPECIFICATION, .refusal = "ask for the key unwrapped"},
    {0},
};
const struct item_operation get_object = {0x0a, "get", get, get_fields, 0};

/* ---- attributes ---- */

/* Is the attribute at @index the first of its name in @attrs? */
static bool is_first(const struct attrs *attrs, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (attrs_same_name(&attrs->list[i], &attrs->list[index])) {
            return false;
        }
    }
    return true;
}

static bool read_names(struct item *item)
{
    struct bytes rest = item->payload.value;
    struct ttlv field;

    while (ttlv_next(&rest, &field)) {
        if ((field.tag == KMIP_ATTRIBUTE_NAME || field.tag == KMIP_ATTRIBUTE_REFERENCE) &&
            !attrs_read_name(&item->given, field, &item->fault)) {
            return false;
        }
    }
    return true;
}

/* @wanted NULL stands for all attributes. */
static void put_instances(struct item *item, const struct attr *wanted)
{
    const struct attrs *attrs = &item->managed.attrs;

    for (const struct attr *attr = attrs->list; attr < attrs->list + attrs->count; attr++) {
        if ((wanted == NULL || attrs_same_name(attr, wanted)) &&
            attrs_visible(wanted != NULL ? wanted : attr, item->version)) {
            attrs_write(item->out, attr, item->version);
        }
    }
}

static bool attributes(struct item *item)
{
    size_t start = 0;

    if (!read_names(item) || !item_load(item)) {
        return false;
    }
    item_put_id(item, item->object->id);
    if (item->version >= 20) {
        start = ttlv_open(item->out, KMIP_ATTRIBUTES);
    }
    if (item->given.count == 0) {
        put_instances(item, NULL);
    }
    for (size_t i = 0; i < item->given.count; i++) {
        if (is_first(&item->given, i)) {
            put_instances(item, &item->given.list[i]);
        }
    }
    if (item->version >= 20) {
        ttlv_close(item->out, start);
    }
    return true;
}

static const struct schema_field attributes_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_ATTRIBUTE_NAME, TTLV_TEXT, .flags = SCHEMA_MANY},
    {KMIP_ATTRIBUTE_REFERENCE, TTLV_ENUMERATION, TTLV_STRUCTURE, .flags = SCHEMA_MANY},
    {0},
};
const struct item_operation get_attributes = {0x0b, "get_attributes", attributes, attributes_fields,
                                              0};

static bool list(struct item *item)
{
    const struct attrs *attrs = &item->managed.attrs;

    if (!item_load(item)) {
        return false;
    }
    item_put_id(item, item->object->id);
    for (size_t i = 0; i < attrs->count; i++) {
        if (attrs_visible(&attrs->list[i], item->version) && is_first(attrs, i)) {
            attrs_write_name(item->out, &attrs->list[i], item->version);
        }
    }
    return true;
}

static const struct schema_field list_fields[] = {ITEM_ID_FIELD, {0}};
const struct item_operation get_attribute_list = {0x0c, "get_attribute_list", list, list_fields, 0};
