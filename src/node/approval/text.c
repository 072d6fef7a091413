/* Requests as text and as a hash. See text.h. */
#include "node/approval/text.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "wire/operation.h"

#define BYTES_SHOWN 32u

/* ---- text ---- */

void approval_text_add(struct approval_text *text, const char *format, ...)
{
    size_t room = sizeof text->base - text->length;
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = vsnprintf(text->base + text->length, room, format, arguments);
    va_end(arguments);
    if (length < 0 || (size_t)length >= room) {
        text->base[text->length] = '\0';
        text->failed = true;
    } else {
        text->length += (size_t)length;
    }
}

void approval_text_quote(struct approval_text *text, const void *base, size_t length)
{
    const uint8_t *bytes = base;

    approval_text_add(text, "\"");
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] < 0x20 || bytes[i] == 0x7f) {
            approval_text_add(text, "\\x%02x", bytes[i]);
        } else {
            approval_text_add(text, bytes[i] == '"' || bytes[i] == '\\' ? "\\%c" : "%c", bytes[i]);
        }
    }
    approval_text_add(text, "\"");
}

void approval_text_hex(struct approval_text *text, const uint8_t *base, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        approval_text_add(text, "%02x", base[i]);
    }
}

/* ---- fields ---- */

static bool is_secret(const char *name)
{
    static const char *const words[] = {"pin", "password", "passphrase", "recovery", "token"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        const char *at = strstr(name, words[i]);

        if (at != NULL && (at == name || at[-1] == '_') && at[strlen(words[i])] == '\0') {
            return true;
        }
    }
    return false;
}

static void add_bytes(struct approval_text *text, const ProtobufCBinaryData *data)
{
    uint8_t hash[crypto_hash_sha256_BYTES];

    if (data->len <= BYTES_SHOWN) {
        approval_text_hex(text, data->data, data->len);
        return;
    }
    (void)crypto_hash_sha256(hash, data->data, data->len);
    approval_text_add(text, "%zu bytes with the SHA-256 ", data->len);
    approval_text_hex(text, hash, sizeof hash);
}

/* Show an enum value without its prefix: EXPORT_NEVER becomes "never". */
static void add_enum(struct approval_text *text, const ProtobufCEnumDescriptor *type, int number)
{
    const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);
    const char *name = value != NULL ? strchr(value->name, '_') : NULL;

    if (name == NULL) {
        approval_text_add(text, "%d", number);
        return;
    }
    for (name++; *name != '\0'; name++) {
        approval_text_add(text, "%c", *name >= 'A' && *name <= 'Z' ? *name - 'A' + 'a' : *name);
    }
}

static void add_fields(struct approval_text *text, const ProtobufCMessage *message,
                       const char *before, const char *between);

static void add_number(struct approval_text *text, const ProtobufCFieldDescriptor *field,
                       const void *member)
{
    uint64_t large;
    uint32_t small;

    if (field->type == PROTOBUF_C_TYPE_UINT64 || field->type == PROTOBUF_C_TYPE_FIXED64) {
        memcpy(&large, member, sizeof large);
        approval_text_add(text, "%" PRIu64, large);
    } else {
        memcpy(&small, member, sizeof small);
        approval_text_add(text, "%" PRIu32, small);
    }
}

static void add_value(struct approval_text *text, const ProtobufCFieldDescriptor *field,
                      const void *member)
{
    const ProtobufCMessage *message;
    ProtobufCBinaryData data;
    const char *string;
    int number;

    if (is_secret(field->name)) {
        approval_text_add(text, "(a secret)");
        return;
    }
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_STRING:
        memcpy(&string, member, sizeof string);
        approval_text_quote(text, string, strlen(string));
        return;
    case PROTOBUF_C_TYPE_BYTES:
        memcpy(&data, member, sizeof data);
        add_bytes(text, &data);
        return;
    case PROTOBUF_C_TYPE_MESSAGE:
        memcpy(&message, member, sizeof message);
        approval_text_add(text, "{");
        add_fields(text, message, "", ", ");
        approval_text_add(text, "}");
        return;
    case PROTOBUF_C_TYPE_ENUM:
        memcpy(&number, member, sizeof number);
        add_enum(text, field->descriptor, number);
        return;
    case PROTOBUF_C_TYPE_BOOL:
        approval_text_add(text, "yes"); /* false is the default and is not shown */
        return;
    default:
        add_number(text, field, member);
    }
}

static size_t size_of(const ProtobufCFieldDescriptor *field)
{
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    default:
        return sizeof(uint32_t);
    }
}

/* An enum field is always shown, because its first value also has a meaning. */
static bool is_default(const ProtobufCFieldDescriptor *field, const void *member)
{
    static const uint8_t zero[sizeof(ProtobufCBinaryData)];
    ProtobufCBinaryData data;
    const char *string;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_ENUM:
        return false;
    case PROTOBUF_C_TYPE_STRING:
        memcpy(&string, member, sizeof string);
        return string == NULL || string[0] == '\0';
    case PROTOBUF_C_TYPE_BYTES:
        memcpy(&data, member, sizeof data);
        return data.len == 0;
    default:
        return memcmp(member, zero, size_of(field)) == 0;
    }
}

static void add_list(struct approval_text *text, const ProtobufCFieldDescriptor *field,
                     const uint8_t *message)
{
    const uint8_t *list;
    size_t count;

    memcpy(&count, message + field->quantifier_offset, sizeof count);
    memcpy(&list, message + field->offset, sizeof list);
    for (size_t i = 0; i < count; i++) {
        approval_text_add(text, i > 0 ? ", " : "");
        add_value(text, field, list + i * size_of(field));
    }
}

static bool is_there(const ProtobufCFieldDescriptor *field, const uint8_t *message)
{
    uint32_t which;
    size_t count;

    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        memcpy(&count, message + field->quantifier_offset, sizeof count);
        return count > 0;
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        memcpy(&which, message + field->quantifier_offset, sizeof which);
        return which == field->id;
    }
    return !is_default(field, message + field->offset);
}

static void add_fields(struct approval_text *text, const ProtobufCMessage *message,
                       const char *before, const char *between)
{
    const uint8_t *base = (const uint8_t *)message;
    bool first = true;

    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const void *member = base + field->offset;

        if (!is_there(field, base)) {
            continue;
        }
        approval_text_add(text, "%s%s%s: ", first ? "" : between, before, field->name);
        first = false;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            add_list(text, field, base);
        } else if (field->type == PROTOBUF_C_TYPE_BOOL && is_default(field, member)) {
            approval_text_add(text, "no"); /* a oneof member is shown even if false */
        } else {
            add_value(text, field, member);
        }
    }
    /* Unknown fields cannot be shown, so officers would not know what they approve. */
    text->failed = text->failed || message->n_unknown_fields > 0;
}

void approval_text_fields(struct approval_text *text, const ProtobufCMessage *message)
{
    size_t begin = text->length;

    add_fields(text, message, "  ", "\n");
    approval_text_add(text, text->length > begin ? "\n" : "");
}

/* ---- hashes ---- */

struct hasher {
    ProtobufCBuffer buffer; /* must be first, because hash_more() casts it to the hasher */
    crypto_generichash_state state;
};

static void hash_more(ProtobufCBuffer *buffer, size_t size, const uint8_t *base)
{
    (void)crypto_generichash_update(&((struct hasher *)(void *)buffer)->state, base, size);
}

void approval_text_hash(const Quadhsm__Request *message, uint8_t ret_hash[APPROVAL_HASH_SIZE])
{
    struct hasher hasher = {.buffer = {hash_more}};
    uint32_t op_case = (uint32_t)message->op_case;

    (void)crypto_generichash_init(&hasher.state, NULL, 0, APPROVAL_HASH_SIZE);
    hash_more(&hasher.buffer, sizeof op_case, (const uint8_t *)&op_case);
    (void)protobuf_c_message_pack_to_buffer(operation_message(message), &hasher.buffer);
    (void)crypto_generichash_final(&hasher.state, ret_hash, APPROVAL_HASH_SIZE);
    sodium_memzero(&hasher.state, sizeof hasher.state);
}
