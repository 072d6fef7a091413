/* Encodes objects and seals them for their place, and does the reverse. */
#include <string.h>

#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "hsm/object_private.h"
#include "hsm/object_split.h"
#include "hsm/record.h"

#define OBJECT_PLAIN_MAX (STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD)

/* Read exactly @count attributes, which must be sorted by type. */
static QH_RESULT read_attributes(struct object *object, struct bytes_reader *reader, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const struct attribute *before = i > 0 ? &object->attributes[i - 1] : NULL;
        enum qh_err err =
            object_read_attribute(reader, OBJECT_WIDE, before, &object->attributes[i]);

        if (err != QH_OK) {
            return err;
        }
    }
    object->attribute_count = count;
    return reader->left == 0 ? QH_OK : QH_EMALFORMED;
}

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

QH_RESULT object_from_block(uint8_t *block, size_t block_size, unsigned count,
                            struct object **ret_object)
{
    struct bytes_reader reader;
    struct object *object;
    enum qh_err err;

    if (count == 0 || count > ATTRIBUTES_MAX) {
        return QH_EMALFORMED;
    }
    object = calloc(1, sizeof *object);
    if (object == NULL) {
        return QH_ENOMEM;
    }
    object->attributes = calloc(count, sizeof *object->attributes);
    bytes_reader_init(&reader, block, block_size);
    err = object->attributes != NULL ? read_attributes(object, &reader, count) : QH_ENOMEM;
    if (err == QH_OK) {
        err = check_attributes(object);
    }
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    object->block = block;
    object->block_size = block_size;
    *ret_object = object;
    return QH_OK;
}

static size_t attributes_size(const struct object *object, enum object_form form)
{
    size_t size = 0;

    for (unsigned i = 0; i < object->attribute_count; i++) {
        size += object_attribute_size(form, &object->attributes[i]);
    }
    return size;
}

QH_RESULT object_encode(const struct object *object, enum object_form form,
                        struct secret **ret_plain)
{
    size_t material_size = object->material != NULL ? secret_size(object->material) : 0;
    size_t size = OBJECT_HEADER_SIZE + attributes_size(object, form) + material_size;
    struct bytes_writer writer;
    struct secret *plain;
    enum qh_err err;

    QH_ASSERT(object->common == NULL);
    /* The wide form also counts, so that the limit for users is the same in all clusters. */
    if (size > OBJECT_PLAIN_MAX ||
        OBJECT_HEADER_SIZE + object->block_size + material_size > OBJECT_PLAIN_MAX) {
        return explain_limit(NULL, EXPLAIN_OBJECT "%u bytes: shorten its attributes",
                             STORE_VALUE_SIZE_MAX);
    }
    err = secret_new(size, &plain);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, secret_bytes(plain), size);
    bytes_write_u8(&writer, (uint8_t)form);
    bytes_write_u8(&writer, 0);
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

/* Copy the attributes in the wide form. Owns: free(*ret_block). */
static QH_RESULT widen(const struct object_parts *parts, uint8_t **ret_block, size_t *ret_size)
{
    struct attribute list[ATTRIBUTES_MAX];
    struct bytes_reader reader;
    struct bytes_writer writer;
    size_t size = 0;
    uint8_t *block;

    bytes_reader_init(&reader, parts->attributes.base, parts->attributes.size);
    for (unsigned i = 0; i < parts->count; i++) {
        enum qh_err err =
            object_read_attribute(&reader, parts->form, i > 0 ? &list[i - 1] : NULL, &list[i]);

        if (err != QH_OK) {
            return err;
        }
        size += object_attribute_size(OBJECT_WIDE, &list[i]);
    }
    if (size == 0 || reader.left > 0 ||
        OBJECT_HEADER_SIZE + size + parts->material.size > OBJECT_PLAIN_MAX) {
        return QH_EMALFORMED;
    }
    block = malloc(size);
    if (block == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, block, size);
    for (unsigned i = 0; i < parts->count; i++) {
        object_write_attribute(&writer, OBJECT_WIDE, &list[i]);
    }
    *ret_block = block;
    *ret_size = size;
    return QH_OK;
}

static QH_RESULT decode_parts(const struct object_parts *parts, bool with_material,
                              struct object **ret_object)
{
    struct bytes material = parts->material;
    struct secret *copy = NULL;
    struct object *object;
    uint8_t *block = NULL;
    size_t size = 0;
    enum qh_err err = widen(parts, &block, &size);

    if (err != QH_OK) {
        return err;
    }
    if (with_material && material.size > 0) {
        err = secret_from(material.base, material.size, &copy);
    }
    if (err == QH_OK) {
        err = object_from_block(block, size, parts->count, &object);
    }
    if (err != QH_OK) {
        secret_free(copy);
        sodium_memzero(block, size);
        free(block);
        return err;
    }
    object->material = copy;
    object->was_compact = parts->form == OBJECT_COMPACT;
    *ret_object = object;
    return QH_OK;
}

QH_RESULT object_read_parts(struct bytes plain, struct object_parts *ret_parts)
{
    struct bytes_reader reader;
    uint32_t material_size;
    uint8_t form, zero;
    unsigned count;

    bytes_reader_init(&reader, plain.base, plain.size);
    form = bytes_read_u8(&reader);
    zero = bytes_read_u8(&reader);
    count = bytes_read_u16(&reader);
    material_size = bytes_read_u32(&reader);
    if (reader.failed) {
        return QH_EMALFORMED;
    }
    if (form != OBJECT_WIDE && form != OBJECT_COMPACT) {
        return QH_EVERSION;
    }
    if (zero != 0 || count > ATTRIBUTES_MAX || plain.size > OBJECT_PLAIN_MAX ||
        material_size >= reader.left) {
        return QH_EMALFORMED;
    }
    ret_parts->form = (enum object_form)form;
    ret_parts->count = count;
    ret_parts->attributes = bytes_read_span(&reader, reader.left - material_size);
    ret_parts->material = bytes_read_span(&reader, material_size);
    QH_ASSERT(!reader.failed);
    return QH_OK;
}

QH_RESULT object_decode(struct bytes plain, bool with_material, struct object **ret_object)
{
    struct object_parts parts;
    enum qh_err err = object_read_parts(plain, &parts);

    return err == QH_OK ? decode_parts(&parts, with_material, ret_object) : err;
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
    size_t room, size;
    uint8_t *value;
    enum qh_err err = object_encode(object, form, &plain);

    if (err != QH_OK) {
        return err;
    }
    room = secret_size(plain) + SEAL_OVERHEAD;
    value = malloc(room);
    if (value == NULL) {
        return QH_ENOMEM;
    }
    err = seal_close(partition_key, &place, (struct bytes){secret_view(plain), secret_size(plain)},
                     value, room, &size);
    if (err != QH_OK) {
        free(value);
        return err;
    }
    *ret_value = (struct buffer){value, size};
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
