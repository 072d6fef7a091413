/* Keys as managed objects. See managed.h. */
#include "gateway/kmip/managed.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/tags.h"
#include "base/text.h"

/* These two tags describe the tag after them. Without them, an instance has the next index, and a
 * name is plain text. */
#define INDEX_TAG "Attribute Index"
#define NAME_TYPE_TAG "Name Type"
#define PLAIN_NAME 1u

#define TAGS_READ_MAX 320u
#define LAST_SECOND 253402300799 /* of the year 9999 */
#define SHA_256 6
#define REPLACEMENT_LINK 0x106
#define REPLACED_LINK 0x107
#define RNG_UNSPECIFIED 1

/* ---- identifiers ---- */

void managed_id_format(const uint8_t id[QUADHSM_OBJECT_ID_SIZE], char ret_text[MANAGED_ID_ROOM])
{
    char hex[2 * QUADHSM_OBJECT_ID_SIZE + 1];

    (void)sodium_bin2hex(hex, sizeof hex, id, QUADHSM_OBJECT_ID_SIZE);
    (void)snprintf(ret_text, MANAGED_ID_ROOM, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
                   hex + 16, hex + 20);
}

bool managed_id_parse(struct bytes text, uint8_t ret_id[QUADHSM_OBJECT_ID_SIZE])
{
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    size_t size;

    if (text.size == 0 || text.size >= MANAGED_ID_ROOM || memchr(text.base, 0, text.size) != NULL ||
        sodium_hex2bin(id, sizeof id, (const char *)text.base, text.size, "-", &size, NULL) != 0 ||
        size != sizeof id) {
        return false;
    }
    memcpy(ret_id, id, sizeof id);
    return true;
}

/* ---- from a key to its attributes ---- */

/* Other programs also write tags. A tag that is no attribute has no rule, and is only kept. */
static const struct attrs_rule *rule_of_tag(struct attr attr)
{
    struct fault ignored = {.reason = FAULT_GENERAL};

    attr.rule = attrs_rule_of_name(attr.name);
    return attr.rule != NULL && (attr.rule->flags & ATTRS_STORED) != 0 &&
                   (attr.item.type != TTLV_STRUCTURE || ttlv_check(attr.item.value) == NULL) &&
                   (attr.item.type != TTLV_BIG_INTEGER || attr.item.value.size % 8 == 0) &&
                   (attr.item.type != TTLV_BOOLEAN || (uint64_t)ttlv_number(attr.item) <= 1) &&
                   attrs_check(&attr, &ignored)
               ? attr.rule
               : NULL;
}

/* Returns false if the object has too many tags. */
static bool read_tags(struct attrs *attrs, struct bytes tags)
{
    struct attr attr = {.name_type = PLAIN_NAME};
    struct bytes_reader reader;
    struct tag tag;

    bytes_reader_init(&reader, tags.base, tags.size);
    while (tags_read(&reader, &tag)) {
        attr.name = text_bytes(tag.name);
        attr.item = (struct ttlv){KMIP_ATTRIBUTE_VALUE, (enum ttlv_type)tag.type, tag.value};
        if (strcmp(tag.name, INDEX_TAG) == 0) {
            attr.index = (uint32_t)ttlv_number(attr.item);
        } else if (strcmp(tag.name, NAME_TYPE_TAG) == 0) {
            attr.name_type = (uint32_t)ttlv_number(attr.item);
        } else if (attrs->count == TAGS_READ_MAX) {
            return false;
        } else {
            attr.rule = rule_of_tag(attr);
            attr.index = attr.index != 0 ? attr.index : attrs_next_index(attrs, &attr);
            (void)attrs_append(attrs, &attr);
            attr = (struct attr){.name_type = PLAIN_NAME};
        }
    }
    return true;
}

/* A stored attribute comes before a derived one. */
static void derive(struct attrs *attrs, uint32_t tag, int64_t number)
{
    if (attrs_find(attrs, tag) == NULL) {
        attrs_set_number(attrs, tag, number)->derived = true;
    }
}

/* Takes the items of @writer. Without memory the attribute is left out. */
static void derive_structure(struct attrs *attrs, uint32_t tag, struct ttlv_writer *writer)
{
    if (!writer->failed) {
        attrs_add(attrs, tag, (struct bytes){writer->buffer.base, writer->buffer.size})->derived =
            true;
    }
    ttlv_rewind(writer, 0);
}

/* Returns false without memory. */
static bool derive_structures(struct attrs *attrs, const struct quadhsm_object *object)
{
    static const struct {
        uint64_t attribute;
        int type;
    } links[] = {{QUADHSM_CKA_REPLACES, REPLACED_LINK},
                 {QUADHSM_CKA_REPLACED_BY, REPLACEMENT_LINK}};
    struct bytes digest = attribute_bytes(object, QUADHSM_CKA_DIGEST);
    struct ttlv_writer writer = {.failed = false};
    char text[MANAGED_ID_ROOM];

    if (digest.size == crypto_hash_sha256_BYTES) {
        ttlv_put_number(&writer, KMIP_HASHING_ALGORITHM, TTLV_ENUMERATION, SHA_256);
        ttlv_put(&writer, KMIP_DIGEST_VALUE, TTLV_BYTES, digest);
        ttlv_put_number(&writer, KMIP_KEY_FORMAT_TYPE, TTLV_ENUMERATION, WORDS_RAW);
        derive_structure(attrs, KMIP_DIGEST, &writer);
    }
    if (quadhsm_object_flag(object, QUADHSM_CKA_LOCAL)) {
        ttlv_put_number(&writer, KMIP_RNG_ALGORITHM, TTLV_ENUMERATION, RNG_UNSPECIFIED);
        derive_structure(attrs, KMIP_RANDOM_NUMBER_GENERATOR, &writer);
    }
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        struct bytes id = attribute_bytes(object, links[i].attribute);

        if (id.size == QUADHSM_OBJECT_ID_SIZE) {
            managed_id_format(id.base, text);
            ttlv_put_number(&writer, KMIP_LINK_TYPE, TTLV_ENUMERATION, links[i].type);
            ttlv_put_text(&writer, KMIP_LINKED_OBJECT_IDENTIFIER, text);
            derive_structure(attrs, KMIP_LINK, &writer);
        }
    }
    wipe_clear(&writer.buffer);
    return !writer.failed;
}

static void derive_dates(struct attrs *attrs, const struct quadhsm_object *object)
{
    static const struct {
        uint32_t tag;
        uint64_t attribute;
    } dates[] = {{KMIP_INITIAL_DATE, QUADHSM_CKA_CREATED_AT},
                 {KMIP_ACTIVATION_DATE, QUADHSM_CKA_ACTIVATED_AT},
                 {KMIP_DEACTIVATION_DATE, QUADHSM_CKA_DEACTIVATED_AT},
                 {KMIP_COMPROMISE_DATE, QUADHSM_CKA_COMPROMISED_AT}};
    int64_t stored = attrs_number(attrs, KMIP_LAST_CHANGE_DATE, 0), last = stored;
    int64_t created = (int64_t)attribute_number(object, QUADHSM_CKA_CREATED_AT, 0);

    for (size_t i = 0; i < sizeof dates / sizeof *dates; i++) {
        int64_t date = (int64_t)attribute_number(object, dates[i].attribute, 0);

        if (date != 0) {
            derive(attrs, dates[i].tag, date);
            last = date > last ? date : last;
        }
    }
    if (last > stored) {
        attrs_set_number(attrs, KMIP_LAST_CHANGE_DATE, last)->derived = true;
    }
    if (created != 0 && quadhsm_object_flag(object, QUADHSM_CKA_LOCAL)) {
        derive(attrs, KMIP_ORIGINAL_CREATION_DATE, created);
    }
}

/* KMIP stores these four with each key that it makes. */
static void derive_kind(struct attrs *attrs, const struct quadhsm_object *object)
{
    int64_t key_type = (int64_t)attribute_number(object, QUADHSM_CKA_KEY_TYPE, 0);
    bool aes = key_type == QUADHSM_CKK_AES;

    derive(attrs, KMIP_OBJECT_TYPE, WORDS_SYMMETRIC_KEY);
    if (aes || key_type == QUADHSM_CKK_DES3) {
        derive(attrs, KMIP_CRYPTOGRAPHIC_ALGORITHM, aes ? WORDS_AES : WORDS_DES3);
    }
    derive(attrs, KMIP_CRYPTOGRAPHIC_LENGTH,
           8 * (int64_t)attribute_number(object, QUADHSM_CKA_VALUE_LEN, 0));
    derive(attrs, KMIP_CRYPTOGRAPHIC_USAGE_MASK,
           (aes && quadhsm_object_flag(object, QUADHSM_CKA_ENCRYPT) ? WORDS_ENCRYPT : 0) |
               (aes && quadhsm_object_flag(object, QUADHSM_CKA_DECRYPT) ? WORDS_DECRYPT : 0));
}

static void derive_name(struct attrs *attrs, const struct quadhsm_object *object)
{
    struct bytes label = attribute_bytes(object, QUADHSM_CKA_LABEL);

    if (label.size > 0 && attrs_find(attrs, KMIP_NAME) == NULL) {
        struct attr *name = attrs_add(attrs, KMIP_NAME, (struct bytes){NULL, 0});

        name->item.value = label;
        name->name_type = PLAIN_NAME;
        name->derived = true;
    }
}

static void derive_rest(struct attrs *attrs, const struct quadhsm_object *object)
{
    bool leaves = quadhsm_object_flag(object, QUADHSM_CKA_HAND_OUT);
    bool may_leave = leaves || quadhsm_object_flag(object, QUADHSM_CKA_EXTRACTABLE);
    char text[MANAGED_ID_ROOM];

    managed_id_format(object->id, text);
    attrs_add(attrs, KMIP_UNIQUE_IDENTIFIER, text_bytes(text))->derived = true;
    attrs_add(attrs, KMIP_SHORT_UNIQUE_IDENTIFIER, (struct bytes){object->id, sizeof object->id})
        ->derived = true;
    derive(attrs, KMIP_KEY_FORMAT_TYPE, WORDS_RAW);
    derive(attrs, KMIP_SENSITIVE, !leaves);
    derive(attrs, KMIP_EXTRACTABLE, may_leave);
    derive(attrs, KMIP_ALWAYS_SENSITIVE,
           !leaves && quadhsm_object_flag(object, QUADHSM_CKA_ALWAYS_SENSITIVE));
    derive(attrs, KMIP_NEVER_EXTRACTABLE,
           !may_leave && quadhsm_object_flag(object, QUADHSM_CKA_NEVER_EXTRACTABLE));
    /* Get writes nothing, so the gateway cannot promise that no client has had a key. */
    derive(attrs, KMIP_FRESH, false);
    derive(attrs, KMIP_LEASE_TIME, 0);
    derive(attrs, KMIP_PROTECTION_STORAGE_MASK, WORDS_SOFTWARE);
}

/* Call this before the dates of the nodes are derived, because the clocks may differ. */
static enum quadhsm_state state_of(const struct managed *managed, int64_t now_s)
{
    int64_t state = (int64_t)attribute_number(managed->object, QUADHSM_CKA_STATE, QUADHSM_ACTIVE);

    if (state != QUADHSM_ACTIVE) {
        return state == QUADHSM_PRE_ACTIVE || state == QUADHSM_DEACTIVATED
                   ? (enum quadhsm_state)state
                   : QUADHSM_COMPROMISED;
    }
    if (attrs_number(&managed->attrs, KMIP_ACTIVATION_DATE, now_s) > now_s) {
        return QUADHSM_PRE_ACTIVE;
    }
    return attrs_number(&managed->attrs, KMIP_DEACTIVATION_DATE, INT64_MAX) <= now_s
               ? QUADHSM_DEACTIVATED
               : QUADHSM_ACTIVE;
}

bool managed_read(struct managed *managed, const struct quadhsm_object *object, int64_t now_s)
{
    struct attrs *attrs = &managed->attrs;

    if (attribute_number(object, QUADHSM_CKA_CLASS, 0) != QUADHSM_CKO_SECRET_KEY) {
        return false;
    }
    managed->object = object;
    attrs_init(attrs);
    managed->foreign = !read_tags(attrs, attribute_bytes(object, QUADHSM_CKA_TAGS)) ||
                       (attrs_find(attrs, KMIP_OBJECT_TYPE) == NULL &&
                        !quadhsm_object_flag(object, QUADHSM_CKA_HAND_OUT));
    managed->state = state_of(managed, now_s);
    derive(attrs, KMIP_STATE, managed->state);
    if (attrs_find(attrs, KMIP_OBJECT_TYPE) == NULL) {
        derive_kind(attrs, object);
    }
    if (managed->foreign) {
        derive_name(attrs, object);
    }
    derive_dates(attrs, object);
    managed->is_incomplete = !derive_structures(attrs, object);
    derive_rest(attrs, object);
    return true;
}

/* ---- from attributes to a key ---- */

void managed_put(struct managed_template *template, struct quadhsm_attribute attribute)
{
    QH_ASSERT(template->count < MANAGED_TEMPLATE_COUNT_MAX);
    template->list[template->count++] = attribute;
}

void managed_put_number(struct managed_template *template, uint64_t type, uint64_t number)
{
    uint64_t *room = &template->numbers[template->count];

    managed_put(template, quadhsm_bytes(type, room, sizeof *room));
    *room = quadhsm_little_endian(number);
}

static void write_note(struct bytes_writer *writer, const char *name, enum ttlv_type type,
                       uint32_t number)
{
    uint8_t room[8];

    tags_write(writer, &(struct tag){type, name, ttlv_of_number(0, type, number, room).value});
}

static void write_tag(struct bytes_writer *writer, const struct attrs *attrs,
                      const struct attr *attr)
{
    char name[ATTRS_NAME_SIZE_MAX + 1];
    uint32_t usual_index = 0;

    for (const struct attr *before = attrs->list; before < attr; before++) {
        if (!before->derived && before->index >= usual_index && attrs_same_name(before, attr)) {
            usual_index = before->index + 1;
        }
    }
    if (attr->index != usual_index) {
        write_note(writer, INDEX_TAG, TTLV_INTEGER, attr->index);
    }
    if (attr->rule != NULL && attr->rule->tag == KMIP_NAME && attr->name_type != PLAIN_NAME) {
        write_note(writer, NAME_TYPE_TAG, TTLV_ENUMERATION, attr->name_type);
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)attr->name.size, (const char *)attr->name.base);
    tags_write(writer, &(struct tag){attr->item.type, name, attr->item.value});
}

static void put_changed(struct managed_template *template, const struct quadhsm_object *old,
                        uint64_t type, struct bytes value)
{
    if (old == NULL || bytes_compare(attribute_bytes(old, type), value) != 0) {
        managed_put(template, quadhsm_bytes(type, value.base, value.size));
    }
}

static void put_day(struct managed_template *template, const struct quadhsm_object *old,
                    uint64_t type, int64_t unix_s)
{
    char *room = template->dates[type == QUADHSM_CKA_END_DATE];
    int64_t seconds = unix_s < 0 ? 0 : unix_s > LAST_SECOND ? LAST_SECOND : unix_s;

    if (strlen(text_time((uint64_t)seconds, "%Y%m%d", room, sizeof *template->dates)) == 8) {
        put_changed(template, old, type, (struct bytes){(const uint8_t *)room, 8});
    }
}

static bool has_stored(struct attrs *attrs, uint32_t tag)
{
    const struct attr *attr = attrs_find(attrs, tag);

    return attr != NULL && !attr->derived;
}

static void put_days(struct managed_template *template, struct attrs *attrs,
                     const struct quadhsm_object *old)
{
    int64_t stop_s = attrs_number(attrs, KMIP_PROTECT_STOP_DATE, INT64_MAX);
    int64_t end_s = attrs_number(attrs, KMIP_DEACTIVATION_DATE, INT64_MAX);

    if (has_stored(attrs, KMIP_ACTIVATION_DATE)) {
        put_day(template, old, QUADHSM_CKA_START_DATE,
                attrs_number(attrs, KMIP_ACTIVATION_DATE, 0));
    }
    if (has_stored(attrs, KMIP_PROTECT_STOP_DATE) || has_stored(attrs, KMIP_DEACTIVATION_DATE)) {
        put_day(template, old, QUADHSM_CKA_END_DATE, stop_s < end_s ? stop_s : end_s);
    }
}

bool managed_put_attrs(struct managed_template *template, struct attrs *attrs,
                       const struct quadhsm_object *old, size_t size_max, struct fault *fault)
{
    const struct attr *name = attrs_find(attrs, KMIP_NAME);
    struct bytes_writer writer;
    size_t count = 0;

    bytes_writer_init(&writer, template->tags, size_max);
    for (const struct attr *attr = attrs->list; attr < attrs->list + attrs->count; attr++) {
        if (!attr->derived) {
            write_tag(&writer, attrs, attr);
            count++;
        }
    }
    if (writer.failed || (size_max < QUADHSM_TAGS_SIZE_MAX && count > MANAGED_ATTRS_MAX)) {
        return fault_set(fault, FAULT_LIMIT,
                         "an object has room for %u attributes with %u bytes in all; use fewer "
                         "or shorter ones",
                         MANAGED_ATTRS_MAX, MANAGED_ATTRS_SIZE_MAX);
    }
    put_changed(template, old, QUADHSM_CKA_TAGS, (struct bytes){template->tags, writer.size});
    put_changed(template, old, QUADHSM_CKA_LABEL,
                name != NULL ? name->item.value : (struct bytes){(const uint8_t *)"", 0});
    put_days(template, attrs, old);
    if (old == NULL || (has_stored(attrs, KMIP_ACTIVATION_DATE) &&
                        attribute_number(old, QUADHSM_CKA_STATE, 0) == QUADHSM_PRE_ACTIVE)) {
        managed_put_number(template, QUADHSM_CKA_STATE,
                           has_stored(attrs, KMIP_ACTIVATION_DATE) ? QUADHSM_ACTIVE
                                                                   : QUADHSM_PRE_ACTIVE);
    }
    return true;
}
