/* Keeps the pools of values, and selects them for fields. */
#include "tests/dispatch/values.h"

#include <string.h>

#include "base/key_name.h"
#include "base/tags.h"
#include "base/text.h"
#include "hsm/object_private.h"
#include "proto/quadhsm.pb-c.h"
#include "tests/search/must.h"

#define POOL_ROOM 768u
#define ANSWERED_MAX 64u
#define IN(pool) (1u << POOL_##pool)

static struct {
    struct value list[POOL_ROOM];
    unsigned count;
} all[POOLS];

#define NAMES (IN(KEY_NAMES) | IN(PARTITION_NAMES) | IN(USERS) | IN(CLIENTS))

/* The first row that has a part of a field's name selects its pools. */
static const struct {
    const char *parts;
    unsigned pools;
} for_bytes[] =
    {
        {"request_id", IN(REQUESTS)},
        {"ticket", IN(TICKETS)},
        {"pin password passphrase token", IN(PINS)},
        {"partition", IN(PARTITIONS) | IN(PARTITION_NAMES)},
        {"client gateway refresher", IN(CLIENTS)},
        {"user officer", IN(USERS)},
        {"node leader region", IN(NODES)},
        {"replaces issuer_name", IN(CREDENTIALS)},
        {"pattern folder label rename", IN(KEY_NAMES) | IN(PARTITION_NAMES)},
        {"name wanted", NAMES | IN(CREDENTIALS)},
        {"keys csr cert chain public_data signature wrapped recovery share_key", IN(BLOBS)},
        {"public_key", IN(OBJECTS) | IN(BLOBS)},
        {"key", IN(OBJECTS) | IN(PARTITIONS) | IN(KEY_NAMES)},
        {"id pair after from", IN(OBJECTS) | IN(PARTITIONS) | IN(IDS) | IN(CREDENTIALS)},
        {"value", IN(RECORDS)},
        {"use", IN(USES)},
        {"iv aad data salt info context reference caller", 0},
        {"", IN(SAMPLES)},
},
  for_numbers[] = {
      {"type mechanism", IN(MECHANISMS)},
      {"hash", IN(HASHES)},
      {"revision after confirm", IN(REVISIONS)},
      {"unix", IN(TIMES)},
      {"", 0},
};

static void add(enum pool pool, struct value value)
{
    struct buffer copy = {0};

    for (unsigned i = 0; i < all[pool].count; i++) {
        const struct value *other = &all[pool].list[i];

        if (other->kind == value.kind && other->number == value.number &&
            bytes_compare(other->bytes, value.bytes) == 0) {
            return;
        }
    }
    if (value.bytes.size > 0) {
        MUST(buffer_copy(value.bytes, &copy));
    }
    value.bytes = buffer_bytes(copy);
    QH_ASSERT(all[pool].count < POOL_ROOM);
    all[pool].list[all[pool].count++] = value;
}

void values_add(enum pool pool, struct bytes bytes)
{
    add(pool, (struct value){.bytes = bytes});
}

void values_add_number(enum pool pool, uint64_t number)
{
    add(pool, (struct value){.number = number});
}

struct bytes values_filler(size_t size)
{
    static uint8_t filler[VALUES_FILLER_MAX];

    QH_ASSERT(size <= sizeof filler);
    if (filler[0] == 0) {
        memset(filler, 'a', sizeof filler);
    }
    return (struct bytes){filler, size};
}

/* ---- attributes ---- */

static void add_attribute(CK_ATTRIBUTE_TYPE type, struct bytes bytes)
{
    add(POOL_ATTRIBUTES, (struct value){.number = type, .bytes = bytes});
}

static void add_ulong(CK_ATTRIBUTE_TYPE type, uint64_t number)
{
    uint8_t room[sizeof number];
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, sizeof room);
    bytes_write_u64(&writer, number);
    add_attribute(type, (struct bytes){room, sizeof room});
}

static void add_tags(CK_ATTRIBUTE_TYPE type, unsigned count, struct bytes text)
{
    uint8_t room[4096];
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, sizeof room);
    for (unsigned i = 0; i < count; i++) {
        tags_write(&writer, &(struct tag){TAGS_NAME_TYPE, i == 0 ? TAGS_NAME : "team", text});
    }
    add_attribute(type, (struct bytes){room, writer.size});
}

static void add_names(CK_ATTRIBUTE_TYPE type)
{
    static const char *const names[] = {"fresh", "data", "pair", "gone", "team"};

    for (size_t i = 0; i < COUNT(names); i++) {
        add_attribute(type, text_bytes(names[i]));
    }
    add_attribute(type, values_filler(KEY_NAME_SIZE_MAX));
}

static void add_numbers(CK_ATTRIBUTE_TYPE type)
{
    static const uint64_t numbers[] = {1, 0, 2, 3, 4, 16, 32, 86400, UINT32_MAX, UINT64_MAX};

    for (size_t i = 0; i < COUNT(numbers); i++) {
        add_ulong(type, numbers[i]);
    }
}

static void add_values_of(CK_ATTRIBUTE_TYPE type, enum attribute_kind kind)
{
    static const uint8_t flags[] = {1, 0}, nested[13] = {CKA_TOKEN, [8] = 1, [12] = 1};

    switch (kind) {
    case ATTRIBUTE_BOOL:
        add_attribute(type, (struct bytes){flags, 1});
        add_attribute(type, (struct bytes){flags + 1, 1});
        break;
    case ATTRIBUTE_ULONG:
    case ATTRIBUTE_STATE:
    case ATTRIBUTE_PURPOSE:
        add_numbers(type);
        break;
    case ATTRIBUTE_BYTES:
        add_attribute(type, values_filler(16));
        add_attribute(type, values_filler(ATTRIBUTE_SIZE_MAX));
        break;
    case ATTRIBUTE_DATE:
        add_attribute(type, text_bytes("20000101"));
        add_attribute(type, text_bytes("29990101"));
        break;
    case ATTRIBUTE_MECHANISMS:
        add_ulong(type, CKM_AES_GCM);
        add_attribute(type, values_filler(4096));
        break;
    case ATTRIBUTE_NESTED:
        add_attribute(type, (struct bytes){nested, sizeof nested});
        break;
    case ATTRIBUTE_NAME:
    case ATTRIBUTE_FOLDER:
        add_names(type);
        break;
    case ATTRIBUTE_TAGS:
        add_tags(type, 1, text_bytes("tagged"));
        add_tags(type, 3, values_filler(1000));
        break;
    }
    add_attribute(type, values_filler(0));
}

static void add_attributes(void)
{
    static const uint8_t odd[] = "\xff\"%s\n\0\xc3";
    unsigned count;
    const struct attribute_rule *rules = object_table(&count);

    add_attribute(CKA_LABEL, text_bytes("fresh"));
    for (unsigned i = 0; i < count; i++) {
        add_values_of(rules[i].type, rules[i].kind);
    }
    add_names(CKA_LABEL);
    add_attribute(CKA_LABEL, (struct bytes){odd, sizeof odd - 1});
    add_attribute(CKA_LABEL, values_filler(300));
    add_attribute(CKA_ID, values_filler(300));
    add_ulong(CKA_KEY_TYPE, CKK_AES);
    add_ulong(CKA_KEY_TYPE, CKK_DES3);
    add_ulong(CKA_KEY_TYPE, CKK_EC_EDWARDS);
    add_values_of(CKA_QUADHSM_IF_REVISION, ATTRIBUTE_ULONG);
    add_values_of(CKA_VENDOR_DEFINED, ATTRIBUTE_BYTES);
}

/* ---- the general pools ---- */

static void add_kinds(enum pool pool, enum value_kind first, enum value_kind last)
{
    for (enum value_kind kind = first; kind <= last; kind++) {
        add(pool, (struct value){.kind = kind});
    }
}

static void add_mechanisms(void)
{
    unsigned count;
    const struct mech_info *mechanisms = mech_table(&count);

    for (unsigned i = 0; i < count; i++) {
        values_add_number(POOL_MECHANISMS, mechanisms[i].type);
        if ((mechanisms[i].flags & CKF_DIGEST) != 0 || mechanisms[i].type == CKM_SHA256_HMAC ||
            mechanisms[i].type == CKM_AES_CMAC) {
            values_add_number(POOL_HASHES, mechanisms[i].type);
        }
    }
}

void values_open(void)
{
    static const uint64_t numbers[] = {1,    0,         2,          3,         8,
                                       16,   32,        128,        1000,      86400,
                                       4096, INT32_MAX, UINT32_MAX, INT64_MAX, UINT64_MAX};
    static const size_t sizes[] = {16, 0, 1, 12, 32, 33, 65, 255, VALUES_LONG};
    static const uint8_t zeros[32], odd[] = "\xc3\xa4 \"%s%n\\\n\x1b\xff";

    for (size_t i = 0; i < COUNT(numbers); i++) {
        values_add_number(POOL_NUMBERS, numbers[i]);
    }
    for (size_t i = 0; i < COUNT(sizes); i++) {
        values_add(POOL_BYTES, values_filler(sizes[i]));
    }
    values_add(POOL_BYTES, (struct bytes){zeros, 16});
    values_add(POOL_BYTES, (struct bytes){zeros, sizeof zeros});
    values_add(POOL_BYTES, (struct bytes){odd, sizeof odd - 1});
    for (uint64_t number = 1; number <= 10; number++) {
        values_add_number(POOL_ENUMS, number % 10);
        values_add_number(POOL_FLAGS, number % 2);
    }
    values_add_number(POOL_ENUMS, UINT32_MAX);
    values_add_number(POOL_LISTS, 2);
    values_add_number(POOL_LISTS, 17);
    add_kinds(POOL_NUMBERS, VALUE_ABSENT, VALUE_TOO_LARGE);
    add_kinds(POOL_BYTES, VALUE_ABSENT, VALUE_TOO_LARGE);
    add_kinds(POOL_LISTS, VALUE_ABSENT, VALUE_TOO_LARGE);
    add_kinds(POOL_FLAGS, VALUE_ABSENT, VALUE_ABSENT);
    add_kinds(POOL_ENUMS, VALUE_ABSENT, VALUE_ABSENT);
    add_kinds(POOL_MESSAGES, VALUE_ABSENT, VALUE_ABSENT);
    add_kinds(POOL_MESSAGES, VALUE_SPOILED, VALUE_SPOILED);
    add_mechanisms();
    add_attributes();
    for (enum pool pool = 0; pool <= POOL_USES; pool++) {
        add(POOL_SAMPLES, all[pool].list[0]);
    }
}

/* ---- answers ---- */

static void learn(struct value value)
{
    if (all[POOL_ANSWERED].count < ANSWERED_MAX && (value.number != 0 || value.bytes.size > 0)) {
        all[POOL_ANSWERED].list[all[POOL_ANSWERED].count++] = value;
    }
}

static void learn_member(const ProtobufCFieldDescriptor *field, const void *member, size_t index)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        values_learn(((const ProtobufCMessage *const *)member)[index]);
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        learn((struct value){.bytes = text_bytes(((const char *const *)member)[index])});
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *data = (const ProtobufCBinaryData *)member + index;

        learn((struct value){.bytes = {data->data, data->len}});
    } else if (field->type == PROTOBUF_C_TYPE_UINT64) {
        learn((struct value){.number = ((const uint64_t *)member)[index]});
    }
}

void values_learn(const ProtobufCMessage *answer)
{
    if (answer == NULL || answer->descriptor == &quadhsm__attribute__descriptor) {
        return;
    }
    for (unsigned i = 0; i < answer->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &answer->descriptor->fields[i];
        const void *member = (const uint8_t *)answer + field->offset;
        const void *quantifier = (const uint8_t *)answer + field->quantifier_offset;

        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            for (size_t at = 0; at < *(const size_t *)quantifier; at++) {
                learn_member(field, *(const void *const *)member, at);
            }
        } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
                   *(const uint32_t *)quantifier == field->id) {
            learn_member(field, member, 0);
        }
    }
}

void values_forget(void)
{
    all[POOL_ANSWERED].count = 0;
}

/* ---- selecting ---- */

static bool has_part(const char *name, const char *parts)
{
    for (size_t length; *parts != '\0'; parts += length + (parts[length] == ' ')) {
        length = strcspn(parts, " ");
        if (memmem(name, strlen(name), parts, length) != NULL) {
            return true;
        }
    }
    return false;
}

unsigned values_for(const ProtobufCFieldDescriptor *field)
{
    __typeof__(for_bytes[0]) *row = for_numbers;
    unsigned pools = IN(NUMBERS);

    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        return IN(MESSAGES) |
               (field->descriptor == &quadhsm__object_ref__descriptor ? IN(OBJECTS) : 0);
    }
    if (field->type == PROTOBUF_C_TYPE_BOOL || field->type == PROTOBUF_C_TYPE_ENUM) {
        return field->type == PROTOBUF_C_TYPE_BOOL ? IN(FLAGS) : IN(ENUMS);
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES || field->type == PROTOBUF_C_TYPE_STRING) {
        row = for_bytes;
        pools = IN(BYTES);
    }
    while (row->parts[0] != '\0' && !has_part(field->name, row->parts)) {
        row++;
    }
    /* No text is an id. */
    return (pools | row->pools) &
           (field->type == PROTOBUF_C_TYPE_STRING ? ~(IN(OBJECTS) | IN(PARTITIONS) | IN(IDS))
                                                  : ~0u);
}

unsigned values_count(unsigned pools)
{
    unsigned count = 0;

    for (enum pool pool = 0; pool < POOLS; pool++) {
        count += (pools & 1u << pool) != 0 ? all[pool].count : 0;
    }
    return count;
}

struct value values_at(unsigned pools, unsigned index)
{
    enum pool pool = 0;

    if (index >= values_count(pools)) {
        index -= values_count(pools);
        pools =
            index < ANSWERED_MAX && all[POOL_ANSWERED].count > 0 ? IN(ANSWERED) : IN(ANSWERED) - 1;
        index %= values_count(pools);
    }
    for (; (pools & 1u << pool) == 0 || index >= all[pool].count; pool++) {
        index -= (pools & 1u << pool) != 0 ? all[pool].count : 0;
    }
    return all[pool].list[index];
}
