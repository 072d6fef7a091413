/* Converts CK_ATTRIBUTE to struct quadhsm_attribute and back. */
#include "pkcs11/template.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "client/api/parameter_set.h"
#include "client/core/reason.h"
#include "pkcs11/client/cluster.h"

#define NUMBER_SIZE 8u /* of a CK_ULONG, in the cluster */

#define NESTED_OVERHEAD 12u /* type and size of each attribute in a nested template */

enum kind { BYTES, FLAG, NUMBER, NUMBERS, NESTED, UNKNOWN_ARRAY };

/* Our own numbers have the bit CKF_ARRAY_ATTRIBUTE, although none is an array. */
static enum kind other_kind_of(CK_ATTRIBUTE_TYPE type)
{
    switch (type) {
    case CKA_QUADHSM_APPROVAL:
    case CKA_QUADHSM_DISABLED:
    case CKA_QUADHSM_WITH_HMAC:
    case CKA_QUADHSM_HAND_OUT:
    case CKA_QUADHSM_EXPOSED:
    case CKA_QUADHSM_PENDING:
        return FLAG;
    case CKA_QUADHSM_VERSION:
    case CKA_QUADHSM_STATE:
    case CKA_QUADHSM_PURPOSE:
    case CKA_QUADHSM_MIN_DECRYPT_VERSION:
    case CKA_QUADHSM_MIN_ENCRYPT_VERSION:
    case CKA_QUADHSM_ROTATE_EVERY:
    case CKA_QUADHSM_CREATED_AT:
    case CKA_QUADHSM_ACTIVATED_AT:
    case CKA_QUADHSM_DEACTIVATED_AT:
    case CKA_QUADHSM_COMPROMISED_AT:
    case CKA_QUADHSM_DISABLED_AT:
    case CKA_QUADHSM_ROTATED_AT:
    case CKA_QUADHSM_HIGHEST_VERSION:
    case CKA_QUADHSM_GENERATION:
        return NUMBER;
    case CKA_QUADHSM_NAME:
    case CKA_QUADHSM_FOLDER:
    case CKA_QUADHSM_TAGS:
    case CKA_QUADHSM_SERIES:
    case CKA_QUADHSM_DIGEST:
    case CKA_QUADHSM_REPLACES:
    case CKA_QUADHSM_REPLACED_BY:
        return BYTES;
    default:
        return (type & CKF_ARRAY_ATTRIBUTE) != 0 ? UNKNOWN_ARRAY : BYTES;
    }
}

static enum kind kind_of(CK_ATTRIBUTE_TYPE type)
{
    switch (type) {
    case CKA_TOKEN:
    case CKA_PRIVATE:
    case CKA_TRUSTED:
    case CKA_SENSITIVE:
    case CKA_ENCRYPT:
    case CKA_DECRYPT:
    case CKA_WRAP:
    case CKA_UNWRAP:
    case CKA_SIGN:
    case CKA_SIGN_RECOVER:
    case CKA_VERIFY:
    case CKA_VERIFY_RECOVER:
    case CKA_DERIVE:
    case CKA_EXTRACTABLE:
    case CKA_LOCAL:
    case CKA_NEVER_EXTRACTABLE:
    case CKA_ALWAYS_SENSITIVE:
    case CKA_MODIFIABLE:
    case CKA_COPYABLE:
    case CKA_DESTROYABLE:
    case CKA_SECONDARY_AUTH:
    case CKA_ALWAYS_AUTHENTICATE:
    case CKA_WRAP_WITH_TRUSTED:
    case CKA_ENCAPSULATE:
    case CKA_DECAPSULATE:
        return FLAG;
    case CKA_CLASS:
    case CKA_CERTIFICATE_TYPE:
    case CKA_CERTIFICATE_CATEGORY:
    case CKA_NAME_HASH_ALGORITHM:
    case CKA_JAVA_MIDP_SECURITY_DOMAIN:
    case CKA_KEY_TYPE:
    case CKA_MODULUS_BITS:
    case CKA_PRIME_BITS:
    case CKA_SUBPRIME_BITS:
    case CKA_VALUE_BITS:
    case CKA_VALUE_LEN:
    case CKA_KEY_GEN_MECHANISM:
    case CKA_AUTH_PIN_FLAGS:
    case CKA_HW_FEATURE_TYPE:
    case CKA_MECHANISM_TYPE:
    case CKA_PROFILE_ID:
    case CKA_PARAMETER_SET:
        return NUMBER;
    case CKA_ALLOWED_MECHANISMS:
        return NUMBERS;
    case CKA_WRAP_TEMPLATE:
    case CKA_UNWRAP_TEMPLATE:
    case CKA_DERIVE_TEMPLATE:
    case CKA_ENCAPSULATE_TEMPLATE:
    case CKA_DECAPSULATE_TEMPLATE:
        return NESTED;
    default:
        return other_kind_of(type);
    }
}

/* Copy one element, because the application's list may be misaligned. */
static CK_ATTRIBUTE aligned(const CK_ATTRIBUTE *list, CK_ULONG index)
{
    CK_ATTRIBUTE attribute;

    memcpy(&attribute, (const uint8_t *)list + index * sizeof attribute, sizeof attribute);
    return attribute;
}

/* ---- in ---- */

/* The total size of a nested template is checked in check_nested(). */
static CKR_RESULT check_value(const CK_ATTRIBUTE *attribute)
{
    CK_ULONG size = attribute->ulValueLen;

    if (size > ATTRIBUTE_SIZE_MAX || (size > 0 && attribute->pValue == NULL)) {
        return CKR_ATTRIBUTE_VALUE_INVALID;
    }
    switch (kind_of(attribute->type)) {
    case FLAG:
        return size == sizeof(CK_BBOOL) ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
    case NUMBER:
        return size == sizeof(CK_ULONG) ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
    case NUMBERS:
        return size % sizeof(CK_ULONG) == 0 ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
    case UNKNOWN_ARRAY:
        return CKR_ATTRIBUTE_TYPE_INVALID;
    case NESTED:
        return size % sizeof(CK_ATTRIBUTE) == 0 ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
    case BYTES:
        break;
    }
    return CKR_OK;
}

/* Return the size of the translated value, or 0 if the application's value is used as it is. */
static size_t plain_size(const CK_ATTRIBUTE *attribute)
{
    enum kind kind = kind_of(attribute->type);

    if (kind == NUMBER || kind == NUMBERS) {
        return attribute->ulValueLen / sizeof(CK_ULONG) * NUMBER_SIZE;
    }
    return kind == FLAG ? 1 : 0;
}

static CK_ULONG standard_number(CK_ATTRIBUTE_TYPE type, CK_ULONG number)
{
    switch (type) {
    case CKA_KEY_TYPE:
        return dialect_resolve(cluster_dialect()->key_types, number);
    case CKA_ALLOWED_MECHANISMS:
    case CKA_KEY_GEN_MECHANISM:
        return dialect_standard(cluster_dialect(), number);
    default:
        return number;
    }
}

static void write_plain(const CK_ATTRIBUTE *from, struct bytes_writer *writer)
{
    const uint8_t *value = from->pValue;

    switch (kind_of(from->type)) {
    case FLAG:
        bytes_write_u8(writer, value[0] != CK_FALSE);
        break;
    case NUMBER:
    case NUMBERS:
        for (size_t at = 0; at < from->ulValueLen; at += sizeof(CK_ULONG)) {
            CK_ULONG number;

            memcpy(&number, value + at, sizeof number);
            number = standard_number(from->type, number);
            /* The constant has as many ones as a CK_ULONG, which has 32 bits on Windows. */
            bytes_write_u64(writer, number == CK_UNAVAILABLE_INFORMATION ? UINT64_MAX : number);
        }
        break;
    case BYTES:
    case NESTED:
    case UNKNOWN_ARRAY:
        bytes_write_span(writer, value, from->ulValueLen);
        break;
    }
}

/* A nested template, in the order in which it is stored. */
struct nested {
    unsigned count;
    CK_ATTRIBUTE list[NESTED_ATTRIBUTES_MAX];
};

/* Templates nest only one level deep, and each attribute may have only one value. */
static CKR_RESULT open_nested(const CK_ATTRIBUTE *attribute, struct nested *ret_nested)
{
    CK_ULONG count = attribute->ulValueLen / sizeof(CK_ATTRIBUTE);

    if (count > NESTED_ATTRIBUTES_MAX) {
        return CKR_TEMPLATE_INCONSISTENT;
    }
    for (CK_ULONG i = 0; i < count; i++) {
        CK_ATTRIBUTE inner = aligned(attribute->pValue, i);
        CK_ULONG place = i;
        CK_RV rv = check_value(&inner);

        if (rv == CKR_OK && kind_of(inner.type) == NESTED) {
            rv = CKR_TEMPLATE_INCONSISTENT;
        }
        if (rv != CKR_OK) {
            return rv;
        }
        for (; place > 0 && ret_nested->list[place - 1].type > inner.type; place--) {
            ret_nested->list[place] = ret_nested->list[place - 1];
        }
        if (place > 0 && ret_nested->list[place - 1].type == inner.type) {
            return CKR_TEMPLATE_INCONSISTENT;
        }
        ret_nested->list[place] = inner;
    }
    ret_nested->count = (unsigned)count;
    return CKR_OK;
}

static size_t inner_size(const CK_ATTRIBUTE *inner)
{
    return kind_of(inner->type) == BYTES ? inner->ulValueLen : plain_size(inner);
}

static CKR_RESULT check_nested(const CK_ATTRIBUTE *attribute, size_t *ret_size)
{
    struct nested nested = {.count = 0};
    CK_RV rv = open_nested(attribute, &nested);
    size_t size = 0;

    if (rv != CKR_OK) {
        return rv;
    }
    for (unsigned i = 0; i < nested.count; i++) {
        size += NESTED_OVERHEAD + inner_size(&nested.list[i]);
    }
    if (size > NESTED_SIZE_MAX) {
        return CKR_TEMPLATE_INCONSISTENT;
    }
    *ret_size = size;
    return CKR_OK;
}

static void write_nested(const CK_ATTRIBUTE *from, struct bytes_writer *writer)
{
    struct nested nested = {.count = 0};

    if (open_nested(from, &nested) != CKR_OK) {
        return; /* the application changed it after the check */
    }
    for (unsigned i = 0; i < nested.count; i++) {
        bytes_write_u64(writer, nested.list[i].type);
        bytes_write_u32(writer, (uint32_t)inner_size(&nested.list[i]));
        write_plain(&nested.list[i], writer);
    }
}

static CKR_RESULT translated_size(const CK_ATTRIBUTE *attribute, size_t *ret_size)
{
    CK_RV rv = check_value(attribute);

    if (rv != CKR_OK) {
        return rv;
    }
    if (kind_of(attribute->type) == NESTED) {
        return check_nested(attribute, ret_size);
    }
    *ret_size = plain_size(attribute);
    return CKR_OK;
}

/* Programs for early versions of PKCS#11 write "no date" as zeroes or blanks (v3.2, CK_DATE). */
static bool is_blank_date(const CK_ATTRIBUTE *attribute)
{
    const uint8_t *date = attribute->pValue;

    return (attribute->type == CKA_START_DATE || attribute->type == CKA_END_DATE) &&
           attribute->ulValueLen == sizeof(CK_DATE) &&
           (date[0] == 0 || date[0] == '0' || date[0] == ' ') &&
           memcmp(date, date + 1, sizeof(CK_DATE) - 1) == 0;
}

static void translate(const CK_ATTRIBUTE *from, struct bytes_writer *writer,
                      struct quadhsm_attribute *to)
{
    size_t before = writer->size;

    to->type = from->type;
    to->value = from->pValue;
    to->size = is_blank_date(from) ? 0 : from->ulValueLen;
    if (kind_of(from->type) == BYTES) {
        return;
    }
    if (kind_of(from->type) == NESTED) {
        write_nested(from, writer);
    } else {
        write_plain(from, writer);
    }
    to->value = writer->base + before;
    to->size = writer->size - before;
}

#define NSS_CERT_SHA1_HASH 0xce5363b4ul /* the first of its own attributes in a trust object */

CKR_RESULT template_open(const CK_ATTRIBUTE *list, CK_ULONG count, struct template *ret_template)
{
    struct template template = {.count = count};
    struct bytes_writer writer;
    size_t size = 0;
    CK_RV rv;

    if (count > 0 && list == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    if (count > ATTRIBUTES_MAX) {
        return CKR_TEMPLATE_INCONSISTENT;
    }
    for (CK_ULONG i = 0; i < count; i++) {
        CK_ATTRIBUTE attribute = aligned(list, i);
        size_t one = 0;

        rv = translated_size(&attribute, &one);
        if (rv != CKR_OK && attribute.type == NSS_CERT_SHA1_HASH) {
            return rv; /* NSS then keeps the object in its own database, so nothing has failed. */
        }
        if (rv != CKR_OK) {
            reason_give("the template's attribute 0x%lx has a wrong type, size or structure",
                        attribute.type);
            return rv;
        }
        size += one;
    }
    /* Never allocate 0 bytes, so that NULL means failure. */
    template.attributes = calloc(count + TEMPLATE_ADDED_MAX, sizeof *template.attributes);
    template.numbers = calloc(1, size + 1);
    if (template.attributes == NULL || template.numbers == NULL) {
        template_close(&template);
        return CKR_HOST_MEMORY;
    }
    bytes_writer_init(&writer, template.numbers, size);
    for (CK_ULONG i = 0; i < count; i++) {
        CK_ATTRIBUTE attribute = aligned(list, i);

        translate(&attribute, &writer, &template.attributes[i]);
    }
    *ret_template = template;
    return CKR_OK;
}

void template_close(struct template *template)
{
    free(template->attributes);
    free(template->numbers);
    *template = (struct template){0};
}

const struct quadhsm_attribute *template_get(const struct template *template, uint64_t type)
{
    for (size_t i = 0; i < template->count; i++) {
        if (template->attributes[i].type == type) {
            return &template->attributes[i];
        }
    }
    return NULL;
}

bool template_flag(const struct template *template, uint64_t type, bool otherwise)
{
    const struct quadhsm_attribute *attribute = template_get(template, type);

    if (attribute == NULL || attribute->size != 1) {
        return otherwise;
    }
    return *(const uint8_t *)attribute->value != 0;
}

uint64_t template_number(const struct template *template, uint64_t type)
{
    const struct quadhsm_attribute *attribute = template_get(template, type);
    struct bytes_reader reader;

    if (attribute == NULL) {
        return CK_UNAVAILABLE_INFORMATION;
    }
    bytes_reader_init(&reader, attribute->value, attribute->size);
    return bytes_read_u64(&reader);
}

void template_add(struct template *template, struct quadhsm_attribute attribute)
{
    template->attributes[template->count++] = attribute;
}

void template_remove(struct template *template, uint64_t type)
{
    size_t kept = 0;

    for (size_t i = 0; i < template->count; i++) {
        if (template->attributes[i].type != type) {
            template->attributes[kept++] = template->attributes[i];
        }
    }
    template->count = kept;
}

/* Read the next attribute of an object's nested template. Returns false at the end. */
static bool next_nested(struct bytes_reader *reader, struct quadhsm_attribute *ret_inner)
{
    struct bytes value;

    if (reader->left == 0) {
        return false;
    }
    ret_inner->type = bytes_read_u64(reader);
    value = bytes_read_span(reader, bytes_read_u32(reader));
    ret_inner->value = value.base;
    ret_inner->size = value.size;
    return !reader->failed;
}

/* Find the attribute @wanted in the template @type of @key, which may be NULL. */
static bool find_nested(const struct quadhsm_object *key, CK_ATTRIBUTE_TYPE type,
                        CK_ATTRIBUTE_TYPE wanted, struct quadhsm_attribute *ret_inner)
{
    const struct quadhsm_attribute *nested =
        key != NULL ? quadhsm_object_attribute(key, type) : NULL;
    struct bytes_reader reader;

    if (nested == NULL) {
        return false;
    }
    bytes_reader_init(&reader, nested->value, nested->size);
    while (next_nested(&reader, ret_inner)) {
        if (ret_inner->type == wanted) {
            return true;
        }
    }
    return false;
}

static void default_to_true(struct template *template, CK_ATTRIBUTE_TYPE flag)
{
    static const uint8_t yes = CK_TRUE;

    if (template->count < ATTRIBUTES_MAX && template_get(template, flag) == NULL) {
        template_add(template, (struct quadhsm_attribute){flag, &yes, 1});
    }
}

void template_take_token(struct template *template, const struct quadhsm_object *key,
                         CK_ATTRIBUTE_TYPE type)
{
    struct quadhsm_attribute inner;

    if (find_nested(key, type, CKA_TOKEN, &inner) && inner.size == 1 &&
        *(const uint8_t *)inner.value != 0) {
        default_to_true(template, CKA_TOKEN);
    }
}

void template_take_defaults(struct template *template, const struct quadhsm_object *key,
                            CK_ATTRIBUTE_TYPE type)
{
    struct quadhsm_attribute inner;

    if (!cluster_dialect()->exportable_by_default) {
        return;
    }
    if (!find_nested(key, type, CKA_SENSITIVE, &inner)) {
        default_to_true(template, CKA_SENSITIVE);
    }
    /* No default may reveal a value, which an extractable key that is not sensitive does. */
    if (template_flag(template, CKA_SENSITIVE, false) &&
        !find_nested(key, type, CKA_EXTRACTABLE, &inner)) {
        default_to_true(template, CKA_EXTRACTABLE);
    }
}

bool template_matches(const struct template *template, const struct quadhsm_object *object)
{
    for (size_t i = 0; i < template->count; i++) {
        const struct quadhsm_attribute *wanted = &template->attributes[i];
        const struct quadhsm_attribute *has = quadhsm_object_attribute(object, wanted->type);

        if (has == NULL || bytes_compare((struct bytes){has->value, has->size},
                                         (struct bytes){wanted->value, wanted->size}) != 0) {
            return false;
        }
    }
    return true;
}

/* ---- out ---- */

static bool class_is(const struct quadhsm_object *object, CK_OBJECT_CLASS object_class)
{
    uint64_t own;

    return quadhsm_object_number(object, CKA_CLASS, &own) && own == object_class;
}

/* Return true if a key of this class has the attribute even when the cluster withholds it. */
static bool is_sensitive(const struct quadhsm_object *object, CK_ATTRIBUTE_TYPE type)
{
    bool rsa = quadhsm_object_attribute(object, CKA_MODULUS) != NULL;
    const struct pq_set *set = parameter_set_of(object);

    switch (type) {
    case CKA_VALUE:
        return class_is(object, CKO_SECRET_KEY) || (class_is(object, CKO_PRIVATE_KEY) && !rsa);
    case CKA_SEED: /* a key that shows its value would also show a seed */
        return class_is(object, CKO_PRIVATE_KEY) && set != NULL && set->type != CKK_SLH_DSA &&
               quadhsm_object_attribute(object, CKA_VALUE) == NULL;
    case CKA_PRIVATE_EXPONENT:
    case CKA_PRIME_1:
    case CKA_PRIME_2:
    case CKA_EXPONENT_1:
    case CKA_EXPONENT_2:
    case CKA_COEFFICIENT:
        return class_is(object, CKO_PRIVATE_KEY) && rsa;
    default:
        return false;
    }
}

static bool is_number(const struct quadhsm_attribute *attribute)
{
    enum kind kind = kind_of((CK_ATTRIBUTE_TYPE)attribute->type);

    return (kind == NUMBER || kind == NUMBERS) && attribute->size % NUMBER_SIZE == 0;
}

static size_t size_outside(const struct quadhsm_attribute *attribute)
{
    return is_number(attribute) ? attribute->size / NUMBER_SIZE * sizeof(CK_ULONG)
                                : attribute->size;
}

static void copy_outside(const struct quadhsm_attribute *attribute, uint8_t *to)
{
    struct bytes_reader reader;

    if (!is_number(attribute)) {
        if (attribute->size > 0) {
            memcpy(to, attribute->value, attribute->size);
        }
        return;
    }
    bytes_reader_init(&reader, attribute->value, attribute->size);
    while (reader.left > 0) {
        CK_ULONG number = (CK_ULONG)bytes_read_u64(&reader);

        memcpy(to, &number, sizeof number);
        to += sizeof number;
    }
}

/* Copy the value to the application, or report only its size. */
static CKR_RESULT give_plain(const struct quadhsm_attribute *has, CK_ATTRIBUTE *attribute)
{
    CK_ULONG room = attribute->ulValueLen;

    attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
    if (attribute->pValue != NULL && room < size_outside(has)) {
        return CKR_BUFFER_TOO_SMALL;
    }
    attribute->ulValueLen = (CK_ULONG)size_outside(has);
    if (attribute->pValue != NULL) {
        copy_outside(has, attribute->pValue);
    }
    return CKR_OK;
}

/* The application passes an array, in which each element has a buffer or asks for a size. It first
 * asks for the number of elements, and then for their sizes (5.7.5). */
static CKR_RESULT give_nested(const struct quadhsm_attribute *has, CK_ATTRIBUTE *attribute)
{
    CK_ULONG room = attribute->ulValueLen / sizeof(CK_ATTRIBUTE), count = 0;
    struct quadhsm_attribute inner;
    struct bytes_reader reader;
    CK_RV result = CKR_OK;

    attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
    bytes_reader_init(&reader, has->value, has->size);
    while (next_nested(&reader, &inner)) {
        count++;
    }
    if (attribute->pValue != NULL && room < count) {
        return CKR_BUFFER_TOO_SMALL;
    }
    attribute->ulValueLen = count * sizeof(CK_ATTRIBUTE);
    if (attribute->pValue == NULL) {
        return CKR_OK;
    }
    bytes_reader_init(&reader, has->value, has->size);
    for (CK_ULONG i = 0; i < count && next_nested(&reader, &inner); i++) {
        CK_ATTRIBUTE element = aligned(attribute->pValue, i);
        CK_RV rv;

        element.type = (CK_ATTRIBUTE_TYPE)inner.type;
        rv = give_plain(&inner, &element);
        memcpy((uint8_t *)attribute->pValue + i * sizeof element, &element, sizeof element);
        result = result == CKR_OK ? rv : result;
    }
    return result;
}

/* Return the default of an attribute that the object's class has but the object lacks, or NULL. */
static const struct quadhsm_attribute *implied(const struct quadhsm_object *object,
                                               CK_ATTRIBUTE_TYPE type)
{
    static const uint8_t no = CK_FALSE;
    static const uint8_t sha1[NUMBER_SIZE] = {CKM_SHA_1 & 0xff, CKM_SHA_1 >> 8};
    static const struct {
        CK_OBJECT_CLASS object_class;
        struct quadhsm_attribute attribute;
    } rows[] = {
        {CKO_PUBLIC_KEY, {CKA_WRAP_TEMPLATE, NULL, 0}},
        {CKO_SECRET_KEY, {CKA_WRAP_TEMPLATE, NULL, 0}},
        {CKO_PRIVATE_KEY, {CKA_UNWRAP_TEMPLATE, NULL, 0}},
        {CKO_SECRET_KEY, {CKA_UNWRAP_TEMPLATE, NULL, 0}},
        {CKO_PRIVATE_KEY, {CKA_QUADHSM_APPROVAL, &no, 1}},
        {CKO_SECRET_KEY, {CKA_QUADHSM_APPROVAL, &no, 1}},
        {CKO_CERTIFICATE, {CKA_NAME_HASH_ALGORITHM, sha1, sizeof sha1}},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].attribute.type == type && class_is(object, rows[i].object_class)) {
            return &rows[i].attribute;
        }
    }
    return NULL;
}

static CKR_RESULT read_one(const struct quadhsm_object *object, CK_ATTRIBUTE *attribute)
{
    const struct quadhsm_attribute *has = quadhsm_object_attribute(object, attribute->type);

    if (has == NULL) {
        has = implied(object, attribute->type);
    }
    if (has == NULL) {
        attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
        return is_sensitive(object, attribute->type) ? CKR_ATTRIBUTE_SENSITIVE
                                                     : CKR_ATTRIBUTE_TYPE_INVALID;
    }
    return kind_of(attribute->type) == NESTED ? give_nested(has, attribute)
                                              : give_plain(has, attribute);
}

CKR_RESULT template_read(const struct quadhsm_object *object, CK_ATTRIBUTE *list, CK_ULONG count)
{
    CK_RV result = CKR_OK;

    if (list == NULL || count > TEMPLATE_READ_MAX) {
        return CKR_ARGUMENTS_BAD;
    }
    for (CK_ULONG i = 0; i < count; i++) {
        CK_ATTRIBUTE attribute = aligned(list, i);
        CK_RV rv = read_one(object, &attribute);

        memcpy((uint8_t *)list + i * sizeof attribute, &attribute, sizeof attribute);
        /* The standard leaves open which of several errors is returned. */
        if (result == CKR_OK) {
            result = rv;
        }
    }
    return result;
}

bool template_asks_hidden(const struct quadhsm_object *object, const CK_ATTRIBUTE *list,
                          CK_ULONG count)
{
    for (CK_ULONG i = 0; i < count && count <= TEMPLATE_READ_MAX; i++) {
        CK_ATTRIBUTE_TYPE type = aligned(list, i).type;

        if (quadhsm_object_attribute(object, type) == NULL && is_sensitive(object, type)) {
            return true;
        }
    }
    return false;
}

CK_ULONG template_object_size(const struct quadhsm_object *object)
{
    CK_ULONG size = 0;

    for (size_t i = 0; i < object->attribute_count; i++) {
        size += (CK_ULONG)(object->attributes[i].size + sizeof(CK_ATTRIBUTE));
    }
    return size;
}
