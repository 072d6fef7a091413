/* Writes the fields of a request as text. */
#include "node/audit/details.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "hsm/rules_text.h"

struct text {
    char *base; /* has room for AUDIT_DETAILS_LENGTH_MAX + 1 bytes */
    size_t length;
    bool cut;
};

static void add(struct text *text, const char *part, size_t length)
{
    if (text->cut || length > AUDIT_DETAILS_LENGTH_MAX - 3u - text->length) {
        if (!text->cut) {
            memcpy(text->base + text->length, "...", 4);
        }
        text->cut = true;
        return;
    }
    memcpy(text->base + text->length, part, length);
    text->length += length;
    text->base[text->length] = '\0';
}

static void add_text(struct text *text, const char *part)
{
    add(text, part, strlen(part));
}

/* Quote and escape a user's text, so that it cannot be mistaken for another field. */
static void add_quoted(struct text *text, const char *value)
{
    add_text(text, "\"");
    for (; *value != '\0'; value++) {
        if (*value == '"' || *value == '\\') {
            add_text(text, "\\");
        }
        add(text, value, 1);
    }
    add_text(text, "\"");
}

static void add_number(struct text *text, uint64_t value)
{
    char digits[24];

    (void)snprintf(digits, sizeof digits, "%" PRIu64, value);
    add_text(text, digits);
}

/* Show an enum value without its prefix: EXPORT_NEVER becomes "never". */
static void add_enum(struct text *text, const ProtobufCEnumDescriptor *type, int value)
{
    const ProtobufCEnumValue *found = protobuf_c_enum_descriptor_get_value(type, value);
    const char *name = found != NULL ? strchr(found->name, '_') : NULL;

    if (name == NULL) {
        add_number(text, (uint64_t)value);
        return;
    }
    for (name++; *name != '\0'; name++) {
        char letter = (char)(*name >= 'A' && *name <= 'Z' ? *name - 'A' + 'a' : *name);

        add(text, &letter, 1);
    }
}

/* Add the value at @member. Returns false if events omit fields of this type. */
static bool add_value(struct text *text, const ProtobufCFieldDescriptor *field, const void *member)
{
    const char *string;
    protobuf_c_boolean flag;
    uint32_t small;
    uint64_t large;
    int number;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_STRING:
        memcpy(&string, member, sizeof string);
        add_quoted(text, string != NULL ? string : "");
        return true;
    case PROTOBUF_C_TYPE_ENUM:
        memcpy(&number, member, sizeof number);
        add_enum(text, field->descriptor, number);
        return true;
    case PROTOBUF_C_TYPE_BOOL:
        memcpy(&flag, member, sizeof flag);
        add_text(text, flag ? "yes" : "no");
        return true;
    case PROTOBUF_C_TYPE_UINT32:
        memcpy(&small, member, sizeof small);
        add_number(text, small);
        return true;
    case PROTOBUF_C_TYPE_UINT64:
        memcpy(&large, member, sizeof large);
        add_number(text, large);
        return true;
    default:
        return false;
    }
}

/* The token that lets a node join is the only secret in a string field. */
static bool is_secret(const ProtobufCFieldDescriptor *field)
{
    return strcmp(field->name, "token") == 0;
}

static bool is_told(const ProtobufCFieldDescriptor *field)
{
    return field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_ENUM ||
           field->type == PROTOBUF_C_TYPE_BOOL || field->type == PROTOBUF_C_TYPE_UINT32 ||
           field->type == PROTOBUF_C_TYPE_UINT64;
}

/* Fields with their default value are omitted. An enum field is always shown, because its first
 * value also has a meaning. */
static bool is_default(const ProtobufCFieldDescriptor *field, const void *member)
{
    const char *string;
    uint64_t large;
    uint32_t small;
    protobuf_c_boolean flag;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_STRING:
        memcpy(&string, member, sizeof string);
        return string == NULL || string[0] == '\0';
    case PROTOBUF_C_TYPE_BOOL:
        memcpy(&flag, member, sizeof flag);
        return !flag;
    case PROTOBUF_C_TYPE_UINT32:
        memcpy(&small, member, sizeof small);
        return small == 0;
    case PROTOBUF_C_TYPE_UINT64:
        memcpy(&large, member, sizeof large);
        return large == 0;
    default:
        return false;
    }
}

static void begin_field(struct text *text, const ProtobufCFieldDescriptor *field)
{
    if (text->length > 0) {
        add_text(text, ", ");
    }
    add_text(text, field->name);
    add_text(text, "=");
}

static void add_strings(struct text *text, const ProtobufCFieldDescriptor *field,
                        const uint8_t *message)
{
    size_t count;
    char **list;

    memcpy(&count, message + field->quantifier_offset, sizeof count);
    if (count == 0 || field->type != PROTOBUF_C_TYPE_STRING) {
        return;
    }
    memcpy(&list, message + field->offset, sizeof list);
    begin_field(text, field);
    for (size_t i = 0; i < count; i++) {
        if (i > 0) {
            add_text(text, " ");
        }
        add_quoted(text, list[i]);
    }
}

/* The rules of a partition are a nested message. */
static void add_rules(struct text *text, const ProtobufCFieldDescriptor *field,
                      const uint8_t *message)
{
    char words[AUDIT_DETAILS_LENGTH_MAX + 1];
    const Quadhsm__Rules *rules;

    memcpy(&rules, message + field->offset, sizeof rules);
    if (rules != NULL) {
        rules_text(rules, words, sizeof words);
        begin_field(text, field);
        add_quoted(text, words);
    }
}

static void add_field(struct text *text, const ProtobufCFieldDescriptor *field,
                      const uint8_t *message)
{
    bool one_of = (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
    uint32_t which = 0;

    if (is_secret(field)) {
        return;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        add_strings(text, field, message);
        return;
    }
    if (field->descriptor == &quadhsm__rules__descriptor) {
        add_rules(text, field, message);
        return;
    }
    if (one_of) {
        memcpy(&which, message + field->quantifier_offset, sizeof which);
    }
    if (!is_told(field) ||
        (one_of ? which != field->id : is_default(field, message + field->offset))) {
        return;
    }
    begin_field(text, field);
    (void)add_value(text, field, message + field->offset);
}

void audit_details(const ProtobufCMessage *message, char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    struct text text = {.base = ret_text};

    ret_text[0] = '\0';
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        add_field(&text, &message->descriptor->fields[i], (const uint8_t *)message);
    }
}

void audit_quoted(const char *value, char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    struct text text = {.base = ret_text};

    add_quoted(&text, value);
}
