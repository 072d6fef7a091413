/* Reads objects: finds and compares attributes, and selects those that a client may see. */
#include "hsm/object.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/tags.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"
#include "hsm/object_private.h"

static const struct attribute exposed = {CKA_QUADHSM_EXPOSED, {(const uint8_t[]){1}, 1}};

void object_free(struct object *object)
{
    if (object == NULL) {
        return;
    }
    secret_free(object->material);
    free(object->attributes);
    if (object->block != NULL) {
        /* Wipe labels and the values of private data objects. */
        sodium_memzero(object->block, object->block_size);
        free(object->block);
    }
    free(object);
}

void object_drop_material(struct object *object)
{
    secret_cleanup(&object->material);
}

static const struct attribute *find_own(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *first = object->attributes;
    size_t count = object->attribute_count;

    while (count > 1) {
        const size_t half = count / 2;

        first += first[half].type <= type ? half : 0;
        count -= half;
    }
    return count > 0 && first->type == type ? first : NULL;
}

const struct attribute *object_attribute(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *found = find_own(object, type);

    if (type == CKA_QUADHSM_EXPOSED) {
        return object->exposed ? &exposed : NULL;
    }
    return found == NULL && object->common != NULL ? find_own(object->common, type) : found;
}

const struct attribute *object_next(const struct object *object, struct object_walk *walk)
{
    const struct object *common = object->common;
    const struct attribute *own =
        walk->own < object->attribute_count ? &object->attributes[walk->own] : NULL;
    const struct attribute *other = common != NULL && walk->common < common->attribute_count
                                        ? &common->attributes[walk->common]
                                        : NULL;

    if (own == NULL || (other != NULL && other->type < own->type)) {
        walk->common += other != NULL;
        return other;
    }
    walk->own++;
    return own;
}

struct bytes object_bytes(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);

    return attribute != NULL ? attribute->value : (struct bytes){NULL, 0};
}

bool object_flag(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);

    return attribute != NULL && attribute->value.size == 1 && attribute->value.base[0] == 1;
}

CK_ULONG object_number_of(struct bytes value)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, value.base, value.size);
    return bytes_read_u64(&reader);
}

CK_ULONG object_ulong(const struct object *object, CK_ATTRIBUTE_TYPE type, CK_ULONG otherwise)
{
    struct bytes value = object_bytes(object, type);

    return value.size == sizeof(uint64_t) ? object_number_of(value) : otherwise;
}

bool object_matches(const struct object *object, struct attributes template)
{
    for (unsigned i = 0; i < template.count; i++) {
        const struct attribute *own = object_attribute(object, template.list[i].type);

        if (own == NULL || (own->type == CKA_QUADHSM_TAGS
                                ? !tags_contain(own->value, template.list[i].value)
                                : bytes_compare(own->value, template.list[i].value) != 0)) {
            return false;
        }
    }
    return true;
}

bool object_are_halves(const struct object *private, const struct object *public)
{
    const struct attribute *info = object_attribute(private, CKA_PUBLIC_KEY_INFO);

    return private->object_class == CKO_PRIVATE_KEY && public->object_class == CKO_PUBLIC_KEY &&
           info != NULL && object_matches(public, (struct attributes){info, 1});
}

bool object_unique_id(struct bytes value, uint8_t ret_id[OBJECT_ID_SIZE])
{
    uint8_t id[OBJECT_ID_SIZE];
    char again[2 * OBJECT_ID_SIZE + 1];

    if (value.size != 2 * OBJECT_ID_SIZE || sodium_hex2bin(id, sizeof id, (const char *)value.base,
                                                           value.size, NULL, NULL, NULL) != 0) {
        return false;
    }
    (void)sodium_bin2hex(again, sizeof again, id, sizeof id);
    if (memcmp(again, value.base, value.size) != 0) {
        return false; /* upper-case digits, because each id has only one text */
    }
    memcpy(ret_id, id, sizeof id);
    return true;
}

void object_id(const struct object *object, uint8_t ret_id[OBJECT_ID_SIZE])
{
    QH_ASSERT(object_unique_id(object_bytes(object, CKA_UNIQUE_ID), ret_id));
}

/* The readable parts of key material and the flag of the header, sorted by type. */
struct parts {
    unsigned count;
    struct attribute list[7];
    struct secret *block; /* the values point into it; NULL: into the object's material */
};

static void add_part(struct parts *parts, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    if (value.size > 0) {
        parts->list[parts->count++] = (struct attribute){.type = type, .value = value};
    }
}

static QH_RESULT open_parts(const struct object *object, struct parts *ret_parts)
{
    struct bytes material = {secret_view(object->material), secret_size(object->material)};
    struct bytes value = {NULL, 0}, seed = {NULL, 0};
    struct key_rsa_parts rsa = {.n = {NULL, 0}};
    enum qh_err err;

    if (object->object_class == CKO_SECRET_KEY) {
        add_part(ret_parts, CKA_VALUE, material);
        return QH_OK;
    }
    if (pq_set_is_type(object->key_type)) {
        err = key_pq_parts(object->key_type, material, &seed, &value, &ret_parts->block);
    } else {
        err = key_private_parts(object->key_type, material, &rsa, &value, &ret_parts->block);
    }
    if (err != QH_OK) {
        return err;
    }
    add_part(ret_parts, CKA_VALUE, value);
    add_part(ret_parts, CKA_PRIVATE_EXPONENT, rsa.d);
    add_part(ret_parts, CKA_PRIME_1, rsa.p);
    add_part(ret_parts, CKA_PRIME_2, rsa.q);
    add_part(ret_parts, CKA_EXPONENT_1, rsa.dp);
    add_part(ret_parts, CKA_EXPONENT_2, rsa.dq);
    add_part(ret_parts, CKA_COEFFICIENT, rsa.qinv);
    add_part(ret_parts, CKA_SEED, seed);
    return QH_OK;
}

/* Clients refuse an object with more than ATTRIBUTES_MAX attributes. */
static void add_exposed(const struct object *object, struct parts *parts)
{
    unsigned common_count = object->common != NULL ? object->common->attribute_count : 0;

    if (object->exposed && object->attribute_count + common_count + parts->count < ATTRIBUTES_MAX) {
        add_part(parts, exposed.type, exposed.value);
    }
}

bool object_was_token(const struct object *object)
{
    return object_attribute(object, OBJECT_WAS_TOKEN) != NULL;
}

bool object_is_stored(const struct object *object)
{
    return object->token || object_was_token(object);
}

bool object_shows(const struct object *object, enum object_export export)
{
    if ((object->object_class != CKO_PRIVATE_KEY && object->object_class != CKO_SECRET_KEY) ||
        !object_flag(object, CKA_EXTRACTABLE) || object_flag(object, CKA_SENSITIVE)) {
        return false;
    }
    return export == OBJECT_EXPORT_CLEAR ||
           (object->object_class == CKO_SECRET_KEY && !object_is_stored(object));
}

QH_RESULT object_read(const struct object *object, enum object_export export, object_visit visit,
                      void *data)
{
    const struct attribute *attribute = NULL;
    struct object_walk walk = {0, 0};
    struct parts parts = {0};
    enum qh_err err = QH_OK;
    unsigned next = 0;

    if (object->material != NULL && object_shows(object, export)) {
        err = open_parts(object, &parts);
    }
    add_exposed(object, &parts);
    do {
        attribute = object_next(object, &walk);
        while (err == QH_OK && next < parts.count &&
               (attribute == NULL || parts.list[next].type < attribute->type)) {
            err = visit(data, parts.list[next].type, parts.list[next].value);
            next++;
        }
        if (err == QH_OK && attribute != NULL && attribute->type != OBJECT_WAS_TOKEN) {
            err = visit(data, attribute->type, attribute->value);
        }
    } while (err == QH_OK && attribute != NULL);
    secret_free(parts.block);
    return err;
}
