/* Encodes objects and seals them for their place, and does the reverse. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "hsm/object_private.h"
#include "hsm/object_split.h"
#include "hsm/record.h"
#include "wire/detail.h"

#define OBJECT_PLAIN_MAX (STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD)
#define OBJECT_FLAGS_OFFSET 1u /* in the header */
#define OBJECT_FLAG_EXPOSED 1u

bool object_attribute_fits(CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type,
                           const struct attribute *attribute)
{
    const struct attribute_rule *rule = object_rule(object_class, key_type, attribute->type);

    return rule == NULL || (!rule->sensitive && object_value_fits(rule, attribute->value));
}

static QH_RESULT check_attributes(struct object *object)
{
    CK_OBJECT_CLASS object_class = object_ulong(object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION);
    CK_KEY_TYPE key_type = object_class_is_key(object_class)
                               ? object_ulong(object, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION)
                               : CK_UNAVAILABLE_INFORMATION;

    if (!object_key_type_fits(object_class, key_type) ||
        object_attribute(object, CKA_TOKEN) == NULL ||
        object_attribute(object, CKA_PRIVATE) == NULL) {
        return QH_EMALFORMED;
    }
    for (unsigned i = 0; i < object->attribute_count; i++) {
        if (!object_attribute_fits(object_class, key_type, &object->attributes[i])) {
            return QH_EMALFORMED;
        }
    }
    object->object_class = object_class;
    object->key_type = key_type;
    object->token = object_flag(object, CKA_TOKEN);
    object->is_private = object_flag(object, CKA_PRIVATE);
    return QH_OK;
}

/* Reading the block back checks the order and the sizes of the attributes. */
static QH_RESULT fill(struct object *object, struct attributes attributes)
{
    struct bytes_writer writer;
    enum qh_err err;

    object->attribute_count = attributes.count;
    object->attributes = calloc(attributes.count, sizeof *object->attributes);
    object->block_size = object_list_size(OBJECT_WIDE, attributes);
    object->block = malloc(object->block_size);
    if (object->attributes == NULL || object->block == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, object->block, object->block_size);
    for (unsigned i = 0; i < attributes.count; i++) {
        object_write_attribute(&writer, OBJECT_WIDE, &attributes.list[i]);
    }
    QH_ASSERT(!writer.failed);
    err = object_read_list((struct bytes){object->block, writer.size}, OBJECT_WIDE,
                           attributes.count, object->attributes);
    return err == QH_OK ? check_attributes(object) : err;
}

QH_RESULT object_from_list(struct attributes attributes, struct object **ret_object)
{
    struct object *object;
    enum qh_err err;

    if (attributes.count == 0 || attributes.count > ATTRIBUTES_MAX) {
        return QH_EMALFORMED;
    }
    object = calloc(1, sizeof *object);
    err = object != NULL ? fill(object, attributes) : QH_ENOMEM;
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    *ret_object = object;
    return QH_OK;
}

QH_RESULT object_encode(const struct object *object, enum object_form form,
                        struct secret **ret_plain)
{
    struct attributes attributes = {object->attributes, object->attribute_count};
    size_t material_size = object->material != NULL ? secret_size(object->material) : 0;
    size_t size = OBJECT_HEADER_SIZE + object_list_size(form, attributes) + material_size;
    struct bytes_writer writer;
    struct secret *plain;
    enum qh_err err;

    QH_ASSERT(object->common == NULL);
    /* The wide form also counts, so that the limit for users is the same in all clusters. */
    if (size > OBJECT_PLAIN_MAX ||
        OBJECT_HEADER_SIZE + object->block_size + material_size > OBJECT_PLAIN_MAX) {
        return detail_explain_limit(DETAIL_REASON_OBJECT_TOO_LARGE,
                                    EXPLAIN_OBJECT "%u bytes: shorten its attributes",
                                    STORE_VALUE_SIZE_MAX);
    }
    err = secret_new(size, &plain);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, secret_bytes(plain), size);
    bytes_write_u8(&writer, (uint8_t)form);
    bytes_write_u8(&writer, object->exposed ? OBJECT_FLAG_EXPOSED : 0);
    bytes_write_u16(&writer, (uint16_t)object->attribute_count);
    bytes_write_u32(&writer, (uint32_t)material_size);
    for (unsigned i = 0; i < object->attribute_count; i++) {
        object_write_attribute(&writer, form, &object->attributes[i]);
    }
    if (material_size > 0) {
        bytes_write_span(&writer, secret_view(object->material), material_size);
    }
    QH_ASSERT(!writer.failed && writer.size == size);
    *ret_plain = plain;
    return QH_OK;
}

QH_RESULT object_read_parts(struct bytes plain, struct object_parts *ret_parts)
{
    struct bytes_reader reader;
    struct bytes attributes;
    uint32_t material_size;
    uint8_t form, flags;
    unsigned count;

    bytes_reader_init(&reader, plain.base, plain.size);
    form = bytes_read_u8(&reader);
    flags = bytes_read_u8(&reader);
    count = bytes_read_u16(&reader);
    material_size = bytes_read_u32(&reader);
    if (reader.failed) {
        return QH_EMALFORMED;
    }
    if (form != OBJECT_WIDE && form != OBJECT_COMPACT) {
        return QH_EVERSION;
    }
    if ((flags & ~OBJECT_FLAG_EXPOSED) != 0 || count > ATTRIBUTES_MAX ||
        plain.size > OBJECT_PLAIN_MAX || material_size >= reader.left) {
        return QH_EMALFORMED;
    }
    ret_parts->form = (enum object_form)form;
    ret_parts->exposed = (flags & OBJECT_FLAG_EXPOSED) != 0;
    ret_parts->count = count;
    attributes = bytes_read_span(&reader, reader.left - material_size);
    ret_parts->material = bytes_read_span(&reader, material_size);
    QH_ASSERT(!reader.failed);
    return object_read_list(attributes, ret_parts->form, count, ret_parts->list);
}

QH_RESULT object_decode(struct bytes plain, bool with_material, struct object **ret_object)
{
    struct object_parts parts;
    struct object *object;
    enum qh_err err = object_read_parts(plain, &parts);

    if (err == QH_OK) {
        err = object_from_list((struct attributes){parts.list, parts.count}, &object);
    }
    if (err != QH_OK) {
        return err;
    }
    object->exposed = parts.exposed;
    object->was_compact = parts.form == OBJECT_COMPACT;
    if (OBJECT_HEADER_SIZE + object->block_size + parts.material.size > OBJECT_PLAIN_MAX) {
        err = QH_EMALFORMED;
    } else if (with_material && parts.material.size > 0) {
        err = secret_from(parts.material.base, parts.material.size, &object->material);
    }
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    *ret_object = object;
    return QH_OK;
}

static bool holds_secret(const struct object *object)
{
    CK_OBJECT_CLASS object_class = object_ulong(object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION);

    if (object_class == CKO_DATA) {
        return object_flag(object, CKA_PRIVATE) && object_bytes(object, CKA_VALUE).size > 0 &&
               object_attribute(object, CKA_QUADHSM_NAME) == NULL;
    }
    return object_class == CKO_SECRET_KEY || object_class == CKO_PRIVATE_KEY;
}

QH_RESULT object_mark_exposed(uint8_t *plain, size_t size)
{
    struct object_parts parts;
    enum qh_err err = object_read_parts((struct bytes){plain, size}, &parts);

    if (err == QH_OK &&
        holds_secret(&(struct object){.attributes = parts.list, .attribute_count = parts.count})) {
        plain[OBJECT_FLAGS_OFFSET] |= OBJECT_FLAG_EXPOSED;
    }
    return err;
}

/* The place of a sealed object. */
static struct record_key place_key(const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id)
{
    struct record_key key = {{'s', '/'}, 2 + PARTITION_ID_SIZE};

    if (id != NULL) {
        return record_key_object(partition, id);
    }
    memcpy(key.base + 2, partition, PARTITION_ID_SIZE);
    return key;
}

QH_RESULT object_seal(const struct secret *partition_key, const uint8_t cluster[16],
                      const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                      uint64_t counter, const struct object *object, enum object_form form,
                      struct buffer *ret_value)
{
    struct record_key key = place_key(partition, id);
    struct seal_place place = {cluster, record_key_bytes(&key), counter};
    SECRET_SCOPED struct secret *plain = NULL;
    struct buffer value;
    enum qh_err err = object_encode(object, form, &plain);

    if (err == QH_OK) {
        err = buffer_new(secret_size(plain) + SEAL_OVERHEAD, &value);
    }
    if (err != QH_OK) {
        return err;
    }
    err = seal_close(partition_key, &place, (struct bytes){secret_view(plain), secret_size(plain)},
                     value.base, value.size, &value.size);
    if (err != QH_OK) {
        buffer_free(&value);
        return err;
    }
    *ret_value = value;
    return QH_OK;
}

QH_RESULT object_check_generation(struct bytes sealed, uint64_t generation)
{
    uint64_t counter;

    return seal_counter(sealed, &counter) == QH_OK && counter == generation ? QH_OK : QH_ENOTFOUND;
}

/* *ret_plain is in @room. */
static QH_RESULT unseal(const struct secret *partition_key, const uint8_t cluster[16],
                        const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                        struct bytes value, struct secret *room, struct bytes *ret_plain)
{
    struct record_key key = place_key(partition, id);
    struct seal_place place = {cluster, record_key_bytes(&key), 0};
    enum qh_err err;
    size_t size;

    if (value.size > STORE_VALUE_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    err = seal_open(partition_key, &place, value, secret_bytes(room), secret_size(room), &size);
    if (err == QH_OK) {
        *ret_plain = (struct bytes){secret_view(room), size};
    }
    return err;
}

QH_RESULT object_open_in(const struct secret *partition_key, const uint8_t cluster[16],
                         const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                         struct bytes value, bool with_material, struct secret *room,
                         struct object **ret_object)
{
    struct bytes plain;
    enum qh_err err = unseal(partition_key, cluster, partition, id, value, room, &plain);

    return err == QH_OK ? object_decode(plain, with_material, ret_object) : err;
}

QH_RESULT object_open_split(const struct secret *partition_key, const uint8_t cluster[16],
                            const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                            struct bytes value, struct secret *room, struct object_split *ret_split)
{
    struct bytes plain;
    enum qh_err err = unseal(partition_key, cluster, partition, id, value, room, &plain);

    return err == QH_OK ? object_split(plain, ret_split) : err;
}

QH_RESULT object_open(const struct secret *partition_key, const uint8_t cluster[16],
                      const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                      struct bytes value, bool with_material, struct object **ret_object)
{
    SECRET_SCOPED struct secret *room = NULL;
    enum qh_err err;

    if (value.size <= SEAL_OVERHEAD || value.size > STORE_VALUE_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    err = secret_new(value.size - SEAL_OVERHEAD, &room);
    if (err != QH_OK) {
        return err;
    }
    return object_open_in(partition_key, cluster, partition, id, value, with_material, room,
                          ret_object);
}
