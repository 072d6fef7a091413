/* The table of KMIP's attributes, and their encodings. See attrs.h. */
#include "gateway/kmip/attrs.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"

#define OWN_ROOM 2048u /* of a list's room, for the values that the gateway adds */
#define NEVER_SHOWN 99u
#define FREE (ATTRS_STORED | ATTRS_GIVEN | ATTRS_CHANGED | ATTRS_DELETED)
#define FIXED (ATTRS_STORED | ATTRS_GIVEN)
#define DATE (ATTRS_STORED | ATTRS_GIVEN | ATTRS_CHANGED)

const struct schema_field attrs_parameter_fields[] = {
    {KMIP_BLOCK_CIPHER_MODE, .type = TTLV_ENUMERATION},
    {KMIP_PADDING_METHOD, .type = TTLV_ENUMERATION},
    {KMIP_HASHING_ALGORITHM, .type = TTLV_ENUMERATION},
    {KMIP_KEY_ROLE_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_DIGITAL_SIGNATURE_ALGORITHM, .type = TTLV_ENUMERATION},
    {KMIP_CRYPTOGRAPHIC_ALGORITHM, .type = TTLV_ENUMERATION},
    {KMIP_RANDOM_IV, .type = TTLV_BOOLEAN},
    {KMIP_IV_LENGTH, .type = TTLV_INTEGER},
    {KMIP_TAG_LENGTH, .type = TTLV_INTEGER},
    {KMIP_FIXED_FIELD_LENGTH, .type = TTLV_INTEGER},
    {KMIP_INVOCATION_FIELD_LENGTH, .type = TTLV_INTEGER},
    {KMIP_COUNTER_LENGTH, .type = TTLV_INTEGER},
    {KMIP_INITIAL_COUNTER_VALUE, .type = TTLV_INTEGER},
    {KMIP_SALT_LENGTH, .type = TTLV_INTEGER},
    {KMIP_MASK_GENERATOR, .type = TTLV_ENUMERATION},
    {KMIP_MASK_GENERATOR_HASH, .type = TTLV_ENUMERATION},
    {KMIP_P_SOURCE, .type = TTLV_BYTES},
    {KMIP_TRAILER_FIELD, .type = TTLV_INTEGER},
    {0},
};

const struct schema_field attrs_revocation_fields[] = {
    {KMIP_REVOCATION_REASON_CODE, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    {KMIP_REVOCATION_MESSAGE, .type = TTLV_TEXT},
    {0},
};

/* Locate may leave out any field of a structure, so these require none. */
static const struct schema_field application_fields[] = {
    {KMIP_APPLICATION_NAMESPACE, .type = TTLV_TEXT},
    {KMIP_APPLICATION_DATA, .type = TTLV_TEXT},
    {0},
};
static const struct schema_field link_fields[] = {
    {KMIP_LINK_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_LINKED_OBJECT_IDENTIFIER, .type = TTLV_TEXT},
    {0},
};
static const struct schema_field alternative_fields[] = {
    {KMIP_ALTERNATIVE_NAME_VALUE, .type = TTLV_TEXT},
    {KMIP_ALTERNATIVE_NAME_TYPE, .type = TTLV_ENUMERATION},
    {0},
};

static const struct schema_field name_fields[] = {
    {KMIP_NAME_VALUE, TTLV_TEXT, .flags = SCHEMA_REQUIRED},
    {KMIP_NAME_TYPE, .type = TTLV_ENUMERATION},
    {0},
};
static const struct schema_field attribute_fields[] = {
    {KMIP_VENDOR_IDENTIFICATION, .type = TTLV_TEXT},
    {KMIP_ATTRIBUTE_NAME, TTLV_TEXT, .flags = SCHEMA_REQUIRED},
    {KMIP_ATTRIBUTE_INDEX, .type = TTLV_INTEGER},
    {KMIP_ATTRIBUTE_VALUE, .flags = SCHEMA_REQUIRED},
    {0},
};
static const struct schema_field reference_fields[] = {
    {KMIP_VENDOR_IDENTIFICATION, TTLV_TEXT, .flags = SCHEMA_REQUIRED},
    {KMIP_ATTRIBUTE_NAME, TTLV_TEXT, .flags = SCHEMA_REQUIRED},
    {0},
};

static const struct attrs_rule custom = {KMIP_ATTRIBUTE, 0, FREE | ATTRS_MANY, .since = 10};
static const struct attrs_rule rules[] = {
    {KMIP_NAME, TTLV_TEXT, FREE | ATTRS_MANY, .since = 10},
    {KMIP_OBJECT_GROUP, TTLV_TEXT, FREE | ATTRS_MANY, .since = 10},
    {KMIP_OBJECT_TYPE, TTLV_ENUMERATION, FIXED, .since = 10},
    {KMIP_CRYPTOGRAPHIC_ALGORITHM, TTLV_ENUMERATION, FIXED, .since = 10},
    {KMIP_CRYPTOGRAPHIC_LENGTH, TTLV_INTEGER, FIXED, .since = 10},
    {KMIP_CRYPTOGRAPHIC_USAGE_MASK, TTLV_INTEGER, FIXED, .since = 10},
    {KMIP_KEY_FORMAT_TYPE, TTLV_ENUMERATION, FIXED, .since = 20},
    {KMIP_SECRET_DATA_TYPE, TTLV_ENUMERATION, ATTRS_STORED, .since = NEVER_SHOWN},
    {KMIP_UNIQUE_IDENTIFIER, TTLV_TEXT, 0, .since = 10},
    {KMIP_SHORT_UNIQUE_IDENTIFIER, TTLV_BYTES, 0, .since = 20},
    {KMIP_STATE, TTLV_ENUMERATION, 0, .since = 10},
    {KMIP_DIGEST, TTLV_STRUCTURE, 0, .since = 10},
    {KMIP_LEASE_TIME, TTLV_INTERVAL, 0, .since = 10},
    {KMIP_INITIAL_DATE, TTLV_DATE_TIME, 0, .since = 10},
    {KMIP_LAST_CHANGE_DATE, TTLV_DATE_TIME, ATTRS_STORED, .since = 10},
    {KMIP_ORIGINAL_CREATION_DATE, TTLV_DATE_TIME, FIXED, .since = 12},
    {KMIP_ACTIVATION_DATE, TTLV_DATE_TIME, DATE, .since = 10},
    {KMIP_PROCESS_START_DATE, TTLV_DATE_TIME, DATE, .since = 10},
    {KMIP_PROTECT_STOP_DATE, TTLV_DATE_TIME, DATE, .since = 10},
    {KMIP_DEACTIVATION_DATE, TTLV_DATE_TIME, DATE, .since = 10},
    {KMIP_COMPROMISE_DATE, TTLV_DATE_TIME, 0, .since = 10},
    {KMIP_COMPROMISE_OCCURRENCE_DATE, TTLV_DATE_TIME, ATTRS_STORED, .since = 10},
    {KMIP_REVOCATION_REASON, TTLV_STRUCTURE, ATTRS_STORED, .since = 10},
    {KMIP_FRESH, TTLV_BOOLEAN, ATTRS_GIVEN, .since = 11},
    {KMIP_SENSITIVE, TTLV_BOOLEAN, ATTRS_GIVEN, .since = 14},
    {KMIP_EXTRACTABLE, TTLV_BOOLEAN, ATTRS_GIVEN, .since = 14},
    {KMIP_ALWAYS_SENSITIVE, TTLV_BOOLEAN, 0, .since = 14},
    {KMIP_NEVER_EXTRACTABLE, TTLV_BOOLEAN, 0, .since = 14},
    {KMIP_RANDOM_NUMBER_GENERATOR, TTLV_STRUCTURE, 0, .since = 13},
    {KMIP_PROTECTION_STORAGE_MASK, TTLV_INTEGER, 0, .since = 20},
    {KMIP_OPERATION_POLICY_NAME, TTLV_TEXT, FREE, 10, .until = 14},
    {KMIP_CONTACT_INFORMATION, TTLV_TEXT, FREE, .since = 10},
    {KMIP_DESCRIPTION, TTLV_TEXT, FREE, .since = 14},
    {KMIP_COMMENT, TTLV_TEXT, FREE, .since = 14},
    {KMIP_LINK, TTLV_STRUCTURE, FREE | ATTRS_MANY, 10, .fields = link_fields},
    {KMIP_ALTERNATIVE_NAME, TTLV_STRUCTURE, FREE | ATTRS_MANY, 12, .fields = alternative_fields},
    {KMIP_CRYPTOGRAPHIC_PARAMETERS, TTLV_STRUCTURE, FREE | ATTRS_MANY, 10,
     .fields = attrs_parameter_fields},
    {KMIP_APPLICATION_SPECIFIC_INFORMATION, TTLV_STRUCTURE, FREE | ATTRS_MANY, 10,
     .fields = application_fields},
};

/* ---- rules ---- */

static const struct attrs_rule *rule_of_tag(uint32_t tag)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (rules[i].tag == tag) {
            return &rules[i];
        }
    }
    return NULL;
}

/* The size of the vendor's name before the first hyphen, or 0 if @name is not custom. */
static size_t vendor_size(struct bytes name)
{
    size_t size = 0;

    while (size < name.size && text_is_alnum(name.base[size], "_.")) {
        size++;
    }
    return size < name.size && name.base[size] == '-' ? size : 0;
}

const struct attrs_rule *attrs_rule_of_name(struct bytes name)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (text_equals(name, words_name(rules[i].tag))) {
            return &rules[i];
        }
    }
    return vendor_size(name) > 0 && name.size <= ATTRS_NAME_SIZE_MAX &&
                   memchr(name.base, 0, name.size) == NULL
               ? &custom
               : NULL;
}

bool attrs_visible(const struct attr *attr, unsigned version)
{
    const struct attrs_rule *rule = attr->rule;

    if (rule == &custom && version < 20) {
        return vendor_size(attr->name) == 1 && strchr("xy", attr->name.base[0]) != NULL;
    }
    /* PyKMIP, which speaks 1.2 unless it is told otherwise, cannot read this optional attribute.
     * A client of 1.2 gets it only if it asks for it by name. */
    if (rule != NULL && rule->tag == KMIP_ORIGINAL_CREATION_DATE && attr->derived) {
        return version > 12;
    }
    return rule != NULL && version >= rule->since && (rule->until == 0 || version <= rule->until);
}

bool attrs_check(const struct attr *attr, struct fault *fault)
{
    const struct attrs_rule *rule = attr->rule;

    if (rule->type != 0 ? attr->item.type != rule->type : attr->item.type > TTLV_INTERVAL) {
        return fault_set(fault, FAULT_ATTRIBUTE_VALUE,
                         "the attribute %.*s has the type %s; send the type %s",
                         FAULT_TEXT(attr->name), ttlv_type_name(attr->item.type),
                         ttlv_type_name(rule->type != 0 ? rule->type : TTLV_DATE_TIME));
    }
    return rule->fields == NULL || schema_check(attr->item, rule->fields, fault);
}

bool attrs_same_name(const struct attr *left, const struct attr *right)
{
    return left->rule == right->rule && bytes_compare(left->name, right->name) == 0;
}

bool attrs_same(const struct attr *left, const struct attr *right)
{
    return attrs_same_name(left, right) && ttlv_same(left->item, right->item);
}

/* ---- lists ---- */

void attrs_init(struct attrs *attrs)
{
    attrs->count = 0;
    attrs->used = 0;
}

struct attr *attrs_append(struct attrs *attrs, const struct attr *attr)
{
    if (attrs->count == ATTRS_COUNT_MAX) {
        return NULL;
    }
    attrs->list[attrs->count] = *attr;
    return &attrs->list[attrs->count++];
}

void attrs_remove(struct attrs *attrs, struct attr *attr)
{
    attrs->count--;
    memmove(attr, attr + 1, (size_t)(attrs->list + attrs->count - attr) * sizeof *attr);
}

static size_t place_of(const struct attrs *attrs, uint32_t tag)
{
    size_t i = 0;

    while (i < attrs->count && (attrs->list[i].rule == NULL || attrs->list[i].rule->tag != tag)) {
        i++;
    }
    return i;
}

struct attr *attrs_find(struct attrs *attrs, uint32_t tag)
{
    size_t place = place_of(attrs, tag);

    return place < attrs->count ? &attrs->list[place] : NULL;
}

void attrs_remove_all(struct attrs *attrs, uint32_t tag)
{
    for (struct attr *attr; (attr = attrs_find(attrs, tag)) != NULL;) {
        attrs_remove(attrs, attr);
    }
}

int64_t attrs_number(const struct attrs *attrs, uint32_t tag, int64_t otherwise)
{
    size_t place = place_of(attrs, tag);

    return place < attrs->count ? ttlv_number(attrs->list[place].item) : otherwise;
}

uint32_t attrs_next_index(const struct attrs *attrs, const struct attr *attr)
{
    uint32_t next = 0;

    for (const struct attr *other = attrs->list; other < attrs->list + attrs->count; other++) {
        if (other->index >= next && attrs_same_name(other, attr)) {
            next = other->index + 1;
        }
    }
    return next;
}

static struct bytes keep(struct attrs *attrs, struct bytes bytes)
{
    uint8_t *copy = attrs->room + attrs->used;

    QH_ASSERT(bytes.size <= ATTRS_ROOM - attrs->used);
    if (bytes.size > 0) {
        memcpy(copy, bytes.base, bytes.size);
    }
    attrs->used += bytes.size;
    return (struct bytes){copy, bytes.size};
}

struct attr *attrs_add(struct attrs *attrs, uint32_t tag, struct bytes value)
{
    struct attr attr = {.rule = rule_of_tag(tag), .name = text_bytes(words_name(tag))}, *added;

    QH_ASSERT(attr.rule != NULL);
    attr.item = (struct ttlv){tag, attr.rule->type, keep(attrs, value)};
    attr.index = attrs_next_index(attrs, &attr);
    added = attrs_append(attrs, &attr);
    QH_ASSERT(added != NULL);
    return added;
}

struct attr *attrs_set_number(struct attrs *attrs, uint32_t tag, int64_t number)
{
    const struct attrs_rule *rule = rule_of_tag(tag);
    uint8_t room[8];

    QH_ASSERT(rule != NULL);
    attrs_remove_all(attrs, tag);
    return attrs_add(attrs, tag, ttlv_of_number(tag, rule->type, number, room).value);
}

/* ---- reading ---- */

static bool append_read(struct attrs *attrs, const struct attr *attr, struct fault *fault)
{
    if (attrs->count >= SCHEMA_REPEATS_MAX) {
        return fault_set(fault, FAULT_INVALID_FIELD,
                         "the request has too many attributes; send at most %u",
                         SCHEMA_REPEATS_MAX);
    }
    return attrs_append(attrs, attr) != NULL;
}

/* @structure is an Attribute or an Attribute Reference. */
static bool read_name(struct attrs *attrs, struct ttlv structure, struct attr *attr,
                      struct fault *fault)
{
    struct ttlv vendor = ttlv_find(structure, KMIP_VENDOR_IDENTIFICATION);
    struct bytes name = ttlv_find(structure, KMIP_ATTRIBUTE_NAME).value;

    attr->name = name;
    if (vendor.tag != 0) {
        size_t size = vendor.value.size + 1 + name.size;

        if (size > ATTRS_NAME_SIZE_MAX || attrs->used + size > ATTRS_ROOM - OWN_ROOM) {
            return fault_set(fault, FAULT_INVALID_FIELD,
                             "the name of the attribute %.*s is too long; with its vendor it may "
                             "have 255 bytes, and all such names of an item 14,336",
                             FAULT_TEXT(name));
        }
        attr->name = (struct bytes){keep(attrs, vendor.value).base, size};
        (void)keep(attrs, text_bytes("-"));
        (void)keep(attrs, name);
        if (vendor_size(attr->name) != vendor.value.size) {
            return fault_set(fault, FAULT_INVALID_FIELD,
                             "a Vendor Identification has other characters than letters, digits, "
                             "'_' and '.'; change it");
        }
    }
    attr->rule = attrs_rule_of_name(attr->name);
    return true;
}

static struct attr attr_of_tag(uint32_t tag)
{
    const char *name = words_name(tag);

    return (struct attr){.rule = rule_of_tag(tag),
                         .name = text_bytes(name != NULL ? name : "of an unknown tag")};
}

bool attrs_read(struct attrs *attrs, struct ttlv item, struct fault *fault)
{
    struct attr attr = attr_of_tag(item.tag);

    attr.item = item;
    if (item.tag == KMIP_ATTRIBUTE && item.type == TTLV_STRUCTURE) {
        if (!schema_check(item, attribute_fields, fault) || !read_name(attrs, item, &attr, fault)) {
            return false;
        }
        attr.item = ttlv_find(item, KMIP_ATTRIBUTE_VALUE);
        attr.index = (uint32_t)ttlv_find_number(item, KMIP_ATTRIBUTE_INDEX, 0);
    }
    if (attr.rule != NULL && attr.rule->tag == KMIP_NAME) {
        if (attr.item.type != TTLV_STRUCTURE) {
            return fault_set(fault, FAULT_ATTRIBUTE_VALUE,
                             "a Name is no structure; send Name Value and Name Type");
        }
        if (!schema_check(attr.item, name_fields, fault)) {
            return false;
        }
        attr.name_type = (uint32_t)ttlv_find_number(attr.item, KMIP_NAME_TYPE, 1);
        attr.item = ttlv_find(attr.item, KMIP_NAME_VALUE);
    }
    return (attr.rule == NULL || attrs_check(&attr, fault)) && append_read(attrs, &attr, fault);
}

static bool read_inner(struct attrs *attrs, struct ttlv outer, struct fault *fault)
{
    struct ttlv item;

    while (outer.type == TTLV_STRUCTURE && ttlv_next(&outer.value, &item)) {
        if (outer.tag == KMIP_TEMPLATE_ATTRIBUTE && item.tag == KMIP_NAME) {
            return fault_set(fault, FAULT_ITEM_NOT_FOUND,
                             "the gateway has no templates; send the attributes themselves");
        }
        if (!attrs_read(attrs, item, fault)) {
            return false;
        }
    }
    return true;
}

bool attrs_read_all(struct attrs *attrs, struct ttlv payload, struct fault *fault)
{
    struct bytes rest = payload.value;
    struct ttlv item;

    while (ttlv_next_of(&rest, KMIP_ATTRIBUTE, &item)) {
        if (!attrs_read(attrs, item, fault)) {
            return false;
        }
    }
    return read_inner(attrs, ttlv_find(payload, KMIP_TEMPLATE_ATTRIBUTE), fault) &&
           read_inner(attrs, ttlv_find(payload, KMIP_ATTRIBUTES), fault);
}

bool attrs_read_name(struct attrs *attrs, struct ttlv item, struct fault *fault)
{
    struct attr attr = attr_of_tag((uint32_t)ttlv_number(item));

    if (item.type == TTLV_TEXT) {
        attr.name = item.value;
        attr.rule = attrs_rule_of_name(item.value);
    } else if (item.type == TTLV_STRUCTURE && (!schema_check(item, reference_fields, fault) ||
                                               !read_name(attrs, item, &attr, fault))) {
        return false;
    }
    return append_read(attrs, &attr, fault);
}

/* ---- writing ---- */

static void write_value(struct ttlv_writer *out, uint32_t tag, const struct attr *attr)
{
    size_t start;

    if (attr->rule->tag != KMIP_NAME) {
        ttlv_put(out, tag, attr->item.type, attr->item.value);
        return;
    }
    start = ttlv_open(out, tag);
    ttlv_put(out, KMIP_NAME_VALUE, TTLV_TEXT, attr->item.value);
    ttlv_put_number(out, KMIP_NAME_TYPE, TTLV_ENUMERATION, attr->name_type);
    ttlv_close(out, start);
}

static void write_vendor_and_name(struct ttlv_writer *out, struct bytes name)
{
    size_t size = vendor_size(name);

    ttlv_put(out, KMIP_VENDOR_IDENTIFICATION, TTLV_TEXT, (struct bytes){name.base, size});
    ttlv_put(out, KMIP_ATTRIBUTE_NAME, TTLV_TEXT,
             (struct bytes){name.base + size + 1, name.size - size - 1});
}

void attrs_write(struct ttlv_writer *out, const struct attr *attr, unsigned version)
{
    size_t start;

    if (version >= 20 && attr->rule != &custom) {
        write_value(out, attr->rule->tag, attr);
        return;
    }
    start = ttlv_open(out, KMIP_ATTRIBUTE);
    if (version >= 20) {
        write_vendor_and_name(out, attr->name);
    } else {
        ttlv_put(out, KMIP_ATTRIBUTE_NAME, TTLV_TEXT, attr->name);
    }
    if (version < 20 && attr->index != 0) {
        ttlv_put_number(out, KMIP_ATTRIBUTE_INDEX, TTLV_INTEGER, attr->index);
    }
    write_value(out, KMIP_ATTRIBUTE_VALUE, attr);
    ttlv_close(out, start);
}

void attrs_write_name(struct ttlv_writer *out, const struct attr *attr, unsigned version)
{
    if (version < 20) {
        ttlv_put(out, KMIP_ATTRIBUTE_NAME, TTLV_TEXT, attr->name);
    } else if (attr->rule != &custom) {
        ttlv_put_number(out, KMIP_ATTRIBUTE_REFERENCE, TTLV_ENUMERATION, attr->rule->tag);
    } else {
        size_t start = ttlv_open(out, KMIP_ATTRIBUTE_REFERENCE);

        write_vendor_and_name(out, attr->name);
        ttlv_close(out, start);
    }
}
