/* Writes the fields of a request as text. */
#include "node/audit/details.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/tags.h"
#include "crypto/key/curve.h"
#include "crypto/key/material.h"
#include "crypto/key/pq_set.h"
#include "hsm/lifecycle.h"
#include "hsm/rule.h"
#include "node/request/answered.h"
#include "wire/effect.h"
#include "wire/frame.h"
#include "wire/operation.h"

static void add_text(struct text *text, const char *part)
{
    text_put(text, part, strlen(part));
}

/* Quote and escape a user's text, so that it cannot be mistaken for another field. */
static void add_quoted(struct text *text, const char *value)
{
    add_text(text, "\"");
    for (; *value != '\0'; value++) {
        if (*value == '"' || *value == '\\') {
            add_text(text, "\\");
        }
        text_put(text, value, 1);
    }
    add_text(text, "\"");
}

/* Show an enum value without its prefix: EXPORT_NEVER becomes "never". */
static void add_enum(struct text *text, const ProtobufCEnumDescriptor *type, int value)
{
    const ProtobufCEnumValue *found = protobuf_c_enum_descriptor_get_value(type, value);
    const char *name = found != NULL ? strchr(found->name, '_') : NULL;

    if (name == NULL) {
        text_add(text, "%" PRIu64, (uint64_t)value);
        return;
    }
    for (name++; *name != '\0'; name++) {
        char letter = (char)(*name >= 'A' && *name <= 'Z' ? *name - 'A' + 'a' : *name);

        text_put(text, &letter, 1);
    }
}

/* Read a number, an enum or a boolean. Returns false for other types. */
static bool read_number(const ProtobufCFieldDescriptor *field, const void *member,
                        uint64_t *ret_number)
{
    uint32_t small;
    int number;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_BOOL:
        memcpy(&number, member, sizeof number);
        *ret_number = (uint64_t)number;
        return true;
    case PROTOBUF_C_TYPE_UINT32:
        memcpy(&small, member, sizeof small);
        *ret_number = small;
        return true;
    case PROTOBUF_C_TYPE_UINT64:
        memcpy(ret_number, member, sizeof *ret_number);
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

/* The kinds of an approval policy are bits. */
static void add_kinds(struct text *text, uint64_t kinds)
{
    const char *between = "";

    for (unsigned i = 0; i < EFFECT_KIND_COUNT; i++) {
        if ((kinds & (1u << effect_kinds[i].kind)) != 0) {
            add_text(text, between);
            add_text(text, effect_kinds[i].name);
            between = ",";
        }
    }
}

/* A field with its default value is omitted, unless it is the chosen member of a oneof. An enum
 * field is always shown, because its first value also has a meaning. */
static void add_scalar(struct text *text, const ProtobufCFieldDescriptor *field, const void *member,
                       bool chosen)
{
    const char *string;
    uint64_t number;

    if (field->type == PROTOBUF_C_TYPE_STRING) {
        memcpy(&string, member, sizeof string);
        if (chosen || (string != NULL && string[0] != '\0')) {
            begin_field(text, field);
            add_quoted(text, string != NULL ? string : "");
        }
        return;
    }
    if (!read_number(field, member, &number) ||
        (number == 0 && !chosen && field->type != PROTOBUF_C_TYPE_ENUM)) {
        return;
    }
    begin_field(text, field);
    if (field->type == PROTOBUF_C_TYPE_ENUM) {
        add_enum(text, field->descriptor, (int)number);
    } else if (field->type == PROTOBUF_C_TYPE_BOOL) {
        add_text(text, number != 0 ? "yes" : "no");
    } else if (strcmp(field->name, "kinds") == 0) {
        add_kinds(text, number);
    } else {
        text_add(text, "%" PRIu64, number);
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
    if (!one_of || which == field->id) {
        add_scalar(text, field, message + field->offset, one_of);
    }
}

static void write_details(const char *first, const ProtobufCMessage *message, char *ret_text)
{
    struct text text = text_begin(ret_text, AUDIT_DETAILS_LENGTH_MAX + 1, "...");

    add_text(&text, first);
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        add_field(&text, &message->descriptor->fields[i], (const uint8_t *)message);
    }
}

void audit_request_details(const Quadhsm__Request *request,
                           char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    write_details(request->recovery.len > 0 ? "recovery_secret=yes" : "",
                  operation_message(request), ret_text);
}

void audit_credential_details(const struct request *request, char *ret_text)
{
    const Quadhsm__Response *response = request->response;
    const Quadhsm__CredentialInfo *info;
    bool adds = request->message->op_case == QUADHSM__REQUEST__OP_CREDENTIAL_ADD;
    char first[AUDIT_DETAILS_LENGTH_MAX + 1];
    struct text text = text_begin(first, sizeof first, "...");

    if (response->result_case != QUADHSM__RESPONSE__RESULT_CREDENTIALS ||
        response->credentials->n_credentials != 1) {
        return;
    }
    info = response->credentials->credentials[0];
    add_text(&text, adds ? "id=" : "user=");
    add_quoted(&text, adds ? info->id : info->user);
    if (info->fingerprint.len == FINGERPRINT_SIZE) {
        char hex[2 * FINGERPRINT_SIZE + 1];

        add_text(&text, ", sha256=");
        add_text(&text, sodium_bin2hex(hex, sizeof hex, info->fingerprint.data, FINGERPRINT_SIZE));
    }
    write_details(first, operation_message(request->message), ret_text);
}

void audit_issuer_details(const struct request *request, char *ret_text)
{
    const Quadhsm__Response *response = request->response;
    const Quadhsm__IssuerInfo *info;
    char first[AUDIT_DETAILS_LENGTH_MAX + 1], hex[2 * FINGERPRINT_SIZE + 1];
    struct text text = text_begin(first, sizeof first, "...");

    if (response->result_case != QUADHSM__RESPONSE__RESULT_ISSUERS ||
        response->issuers->n_issuers != 1) {
        return;
    }
    info = response->issuers->issuers[0];
    text_add(&text, "keys=%u, sha256=%s", (unsigned)info->key_count,
             sodium_bin2hex(hex, sizeof hex, info->fingerprint.data, info->fingerprint.len));
    if (request->message->op_case == QUADHSM__REQUEST__OP_ISSUER_REFRESH) {
        add_text(&text, ", name=");
        add_quoted(&text, info->name);
    }
    write_details(first, operation_message(request->message), ret_text);
}

void audit_quoted(const char *value, char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    struct text text = text_begin(ret_text, AUDIT_DETAILS_LENGTH_MAX + 1, "...");

    add_quoted(&text, value);
}

/* ---- attributes ---- */

#define VALUE_SIZE_MAX 64u /* bytes of a value that are shown */

/* clang-format off */
#define FLAG(type) {type, #type, AUDIT_FORM_FLAG}
#define TEXT(type) {type, #type, AUDIT_FORM_TEXT}
#define HEX(type) {type, #type, AUDIT_FORM_HEX}
#define NUMBER(type) {type, #type, AUDIT_FORM_NUMBER}
static const struct audit_attribute attributes[] = {
    FLAG(CKA_TOKEN), FLAG(CKA_PRIVATE), FLAG(CKA_MODIFIABLE), FLAG(CKA_COPYABLE),
    FLAG(CKA_DESTROYABLE), FLAG(CKA_TRUSTED), FLAG(CKA_SENSITIVE), FLAG(CKA_EXTRACTABLE),
    FLAG(CKA_WRAP_WITH_TRUSTED), FLAG(CKA_QUADHSM_APPROVAL), FLAG(CKA_ENCRYPT), FLAG(CKA_DECRYPT),
    FLAG(CKA_SIGN), FLAG(CKA_SIGN_RECOVER), FLAG(CKA_VERIFY), FLAG(CKA_VERIFY_RECOVER),
    FLAG(CKA_WRAP), FLAG(CKA_UNWRAP), FLAG(CKA_DERIVE), FLAG(CKA_ENCAPSULATE),
    FLAG(CKA_DECAPSULATE), FLAG(CKA_QUADHSM_DISABLED), FLAG(CKA_QUADHSM_WITH_HMAC),
    FLAG(CKA_QUADHSM_HAND_OUT),
    {CKA_QUADHSM_STATE, "CKA_QUADHSM_STATE", AUDIT_FORM_STATE},
    NUMBER(CKA_QUADHSM_MIN_DECRYPT_VERSION), NUMBER(CKA_QUADHSM_MIN_ENCRYPT_VERSION),
    NUMBER(CKA_QUADHSM_ROTATE_EVERY),
    TEXT(CKA_LABEL), TEXT(CKA_START_DATE), TEXT(CKA_END_DATE), TEXT(CKA_QUADHSM_FOLDER),
    HEX(CKA_ID), HEX(CKA_SUBJECT), HEX(CKA_ISSUER), HEX(CKA_SERIAL_NUMBER), HEX(CKA_CHECK_VALUE),
    HEX(CKA_PUBLIC_KEY_INFO), HEX(CKA_QUADHSM_TAGS),
};
/* clang-format on */

const struct audit_attribute *audit_attribute_find(CK_ATTRIBUTE_TYPE type)
{
    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++) {
        if (attributes[i].type == type) {
            return &attributes[i];
        }
    }
    return NULL;
}

const char *audit_state_word(struct bytes value)
{
    return key_name_state(value.size > 0 ? object_number_of(value) : LIFECYCLE_ACTIVE);
}

static struct bytes value_of(const struct object *object, const struct audit_attribute *attribute)
{
    return attribute->form == AUDIT_FORM_FLAG
               ? text_bytes(object_flag(object, attribute->type) ? "true" : "false")
               : object_bytes(object, attribute->type);
}

/* Applications choose any bytes, so all that are not plain ASCII are escaped. */
static void add_value(struct text *text, enum audit_form form, struct bytes value)
{
    const char *quote = form == AUDIT_FORM_FLAG ? "" : "\"";

    if (form == AUDIT_FORM_NUMBER) {
        text_add(text, "%" PRIu64, object_number_of(value));
        return;
    }
    if (form == AUDIT_FORM_STATE) {
        add_text(text, audit_state_word(value));
        return;
    }
    add_text(text, quote);
    for (size_t i = 0; i < value.size && i < VALUE_SIZE_MAX; i++) {
        uint8_t byte = value.base[i];

        if (form == AUDIT_FORM_HEX) {
            text_add(text, "%02x", byte);
        } else if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\') {
            text_add(text, "\\x%02x", byte);
        } else {
            text_add(text, "%c", byte);
        }
    }
    add_text(text, quote);
    add_text(text, value.size > VALUE_SIZE_MAX ? "..." : "");
}

void audit_tags_beyond(struct bytes tags, struct bytes others, struct text *text)
{
    struct bytes_reader reader;
    const uint8_t *from = tags.base;
    size_t length = text->length;
    struct tag tag;

    bytes_reader_init(&reader, tags.base, tags.size);
    for (; tags_read(&reader, &tag); from = reader.next) {
        if (!tags_contain(others, (struct bytes){from, (size_t)(reader.next - from)})) {
            add_text(text, text->length > length ? " " : "");
            add_value(text, AUDIT_FORM_TEXT, text_bytes(tag.name));
            add_text(text, "=");
            add_value(text, tag.type == TAGS_NAME_TYPE ? AUDIT_FORM_TEXT : AUDIT_FORM_HEX,
                      tag.value);
        }
    }
    add_text(text, text->length > length ? "" : "none");
}

void audit_object_changes(const struct object *before, const struct object *after,
                          char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    struct text text = text_begin(ret_text, AUDIT_DETAILS_LENGTH_MAX + 1, "...");

    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++) {
        const struct audit_attribute *attribute = &attributes[i];
        struct bytes from = value_of(before, attribute), to = value_of(after, attribute);

        if (bytes_compare(from, to) != 0) {
            add_text(&text, text.length > 0 ? ", " : "");
            add_text(&text, attribute->name);
            if (attribute->type == CKA_QUADHSM_TAGS) {
                add_text(&text, " loses ");
                audit_tags_beyond(from, to, &text);
                add_text(&text, " and gains ");
                audit_tags_beyond(to, from, &text);
                continue;
            }
            if (attribute->type != CKA_CHECK_VALUE) { /* it would give a short secret away */
                add_text(&text, " from ");
                add_value(&text, attribute->form, from);
            }
            add_text(&text, " to ");
            add_value(&text, attribute->form, to);
        }
    }
}

/* The attributes of a key in an answer. They may include the parts of its value. */
#define ANSWERED_MAX (2 * ATTRIBUTES_MAX)
struct answered_key {
    size_t count;
    struct attribute list[ANSWERED_MAX];
};

static enum qh_err list_answered(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    struct answered_key *key = data;

    if (key->count == ANSWERED_MAX) {
        return QH_EROOM;
    }
    key->list[key->count++] = (struct attribute){type, value};
    return QH_OK;
}

static struct bytes answered(const struct answered_key *key, CK_ATTRIBUTE_TYPE type)
{
    for (size_t i = 0; i < key->count; i++) {
        if (key->list[i].type == type) {
            return key->list[i].value;
        }
    }
    return (struct bytes){NULL, 0};
}

static void add_key_type(struct text *text, const struct answered_key *key, CK_KEY_TYPE type)
{
    const struct pq_set *set =
        pq_set_find(type, object_number_of(answered(key, CKA_PARAMETER_SET)));
    const struct curve *curve;

    if (type == CKK_RSA) {
        text_add(text, "rsa:%u", material_bits(answered(key, CKA_MODULUS)));
    } else if (set != NULL) {
        add_text(text, set->name);
    } else if (answered(key, CKA_EC_PARAMS).size > 0 &&
               curve_find(type, answered(key, CKA_EC_PARAMS), &curve) == QH_OK) {
        text_add(text, "%s%s", type == CKK_EC ? "ec:" : "", curve->name);
    } else {
        text_add(text, "%s:%" PRIu64,
                 type == CKK_AES    ? "aes"
                 : type == CKK_DES3 ? "des3"
                                    : "secret",
                 8 * object_number_of(answered(key, CKA_VALUE_LEN)));
    }
}

static struct bytes traits_of(const struct answered_key *key, char room[AUDIT_TRAITS_ROOM])
{
    /* clang-format off */
    static const struct { CK_ATTRIBUTE_TYPE type; const char *word; } flags[] = {
        {CKA_PRIVATE, "private"}, {CKA_SENSITIVE, "sensitive"}, {CKA_EXTRACTABLE, "extractable"},
        {CKA_QUADHSM_HAND_OUT, "hand-out"}, {CKA_QUADHSM_APPROVAL, "approval"},
        {CKA_TRUSTED, "trusted"}, {CKA_SIGN, "sign"}, {CKA_VERIFY, "verify"},
        {CKA_ENCRYPT, "encrypt"}, {CKA_DECRYPT, "decrypt"}, {CKA_WRAP, "wrap"},
        {CKA_UNWRAP, "unwrap"}, {CKA_DERIVE, "derive"}, {CKA_ENCAPSULATE, "encapsulate"},
        {CKA_DECAPSULATE, "decapsulate"},
    };
    /* clang-format on */
    struct text text = text_begin(room, AUDIT_TRAITS_ROOM, "...");
    struct bytes type = answered(key, CKA_KEY_TYPE), folder = answered(key, CKA_QUADHSM_FOLDER);

    if (type.size == 0) {
        return type;
    }
    add_key_type(&text, key, object_number_of(type));
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        struct bytes value = answered(key, flags[i].type);

        if (value.size > 0 && value.base[0] != 0) {
            add_text(&text, " ");
            add_text(&text, flags[i].word);
        }
    }
    if (answered(key, CKA_QUADHSM_PURPOSE).size > 0) {
        text_add(&text, " purpose=%s",
                 purpose_name(object_number_of(answered(key, CKA_QUADHSM_PURPOSE))));
    }
    if (folder.size > 0) {
        text_add(&text, " folder=%.*s", (int)folder.size, (const char *)folder.base);
    }
    return text_bytes(room);
}

void audit_describe_key(const Quadhsm__Object *answer, char room[AUDIT_TRAITS_ROOM],
                        Quadhsm__AuditObject *object)
{
    struct answered_key key;

    key.count = 0;
    if (answered_visit(answer, list_answered, &key) == QH_OK) {
        object->version = object_number_of(answered(&key, CKA_QUADHSM_VERSION));
        object->place_case = QUADHSM__AUDIT_OBJECT__PLACE_FOLDER;
        object->folder = wire_lend(answered(&key, CKA_QUADHSM_FOLDER));
        object->name = wire_lend(answered(&key, CKA_QUADHSM_NAME));
        object->traits = wire_lend(traits_of(&key, room));
    }
}

QH_RESULT audit_details_replace(struct request *request, const char *details)
{
    free(request->details);
    request->details = strdup(details);
    return request->details != NULL ? QH_OK : QH_ENOMEM;
}
