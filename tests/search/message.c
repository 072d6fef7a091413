/* Fills requests through the descriptors of their fields. */
#include "tests/search/message.h"

#include <string.h>

#include "base/cryptoki.h"
#include "crypto/mech/mech.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

#define TEXT_ROOM 768u
#define REPEATS_MAX 24u

struct making {
    message_look_up look_up;
    void *data;
    bool missing;         /* a name is not known */
    const char *template; /* the field that takes the attributes */
};

#define NAMED(constant)     \
    {                       \
#constant, constant \
    }

static const struct {
    const char *name;
    uint64_t number;
} constants[] = {
    NAMED(CKA_ALLOWED_MECHANISMS),
    NAMED(CKA_ALWAYS_AUTHENTICATE),
    NAMED(CKA_CERTIFICATE_TYPE),
    NAMED(CKA_CLASS),
    NAMED(CKA_COPYABLE),
    NAMED(CKA_DECRYPT),
    NAMED(CKA_DERIVE),
    NAMED(CKA_DERIVE_TEMPLATE),
    NAMED(CKA_DESTROYABLE),
    NAMED(CKA_EC_PARAMS),
    NAMED(CKA_EC_POINT),
    NAMED(CKA_ENCRYPT),
    NAMED(CKA_END_DATE),
    NAMED(CKA_EXTRACTABLE),
    NAMED(CKA_ID),
    NAMED(CKA_KEY_TYPE),
    NAMED(CKA_LABEL),
    NAMED(CKA_MODIFIABLE),
    NAMED(CKA_MODULUS_BITS),
    NAMED(CKA_PRIVATE),
    NAMED(CKA_QUADHSM_APPROVAL),
    NAMED(CKA_QUADHSM_DISABLED),
    NAMED(CKA_QUADHSM_FOLDER),
    NAMED(CKA_QUADHSM_HAND_OUT),
    NAMED(CKA_QUADHSM_IF_REVISION),
    NAMED(CKA_QUADHSM_MIN_DECRYPT_VERSION),
    NAMED(CKA_QUADHSM_MIN_ENCRYPT_VERSION),
    NAMED(CKA_QUADHSM_NAME),
    NAMED(CKA_QUADHSM_PURPOSE),
    NAMED(CKA_QUADHSM_ROTATE_EVERY),
    NAMED(CKA_QUADHSM_STATE),
    NAMED(CKA_QUADHSM_TAGS),
    NAMED(CKA_QUADHSM_VERSION),
    NAMED(CKA_QUADHSM_WITH_HMAC),
    NAMED(CKA_SENSITIVE),
    NAMED(CKA_SIGN),
    NAMED(CKA_START_DATE),
    NAMED(CKA_SUBJECT),
    NAMED(CKA_TOKEN),
    NAMED(CKA_UNWRAP),
    NAMED(CKA_UNWRAP_TEMPLATE),
    NAMED(CKA_VALUE),
    NAMED(CKA_VALUE_LEN),
    NAMED(CKA_VERIFY),
    NAMED(CKA_WRAP),
    NAMED(CKA_WRAP_TEMPLATE),
    NAMED(CKA_WRAP_WITH_TRUSTED),
    NAMED(CKD_NULL),
    NAMED(CKD_SHA256_KDF),
    NAMED(CKG_MGF1_SHA256),
    NAMED(CKK_AES),
    NAMED(CKK_DES3),
    NAMED(CKK_EC),
    NAMED(CKK_GENERIC_SECRET),
    NAMED(CKO_CERTIFICATE),
    NAMED(CKO_DATA),
    NAMED(CKO_PRIVATE_KEY),
    NAMED(CKO_PUBLIC_KEY),
    NAMED(CKO_SECRET_KEY),
};

/* ---- values ---- */

static struct bytes bytes_of(struct making *making, const char *value)
{
    struct bytes found = {(const uint8_t *)value, strlen(value)};

    if (value[0] == '$' && !making->look_up(making->data, value + 1, &found)) {
        making->missing = true;
    }
    return found;
}

static bool is_number(const char *value)
{
    return (value[0] >= '0' && value[0] <= '9') || strncmp(value, "CK", 2) == 0;
}

static uint64_t number_of(struct making *making, const char *value)
{
    struct bytes found = bytes_of(making, value);
    uint64_t number = 0;
    CK_MECHANISM_TYPE mechanism;
    const char *why;
    unsigned uses;

    if (value[0] == '$') {
        memcpy(&number, found.base, making->missing ? 0 : sizeof number);
        return number;
    }
    if (value[0] >= '0' && value[0] <= '9') {
        return strtoull(value, NULL, 0);
    }
    if (value[0] >= 'a' && key_rights_read_uses(value, &uses, &why) == QH_OK) {
        return uses;
    }
    if (mech_by_name(value, &mechanism)) {
        return mechanism;
    }
    for (size_t i = 0; i < COUNT(constants); i++) {
        if (strcmp(constants[i].name, value) == 0) {
            return constants[i].number;
        }
    }
    DIE("%s is no number: add it to the constants in message.c", value);
}

static int enum_of(const ProtobufCEnumDescriptor *type, const char *value)
{
    for (unsigned i = 0; i < type->n_values; i++) {
        if (strcmp(strrchr(type->values[i].name, '_') + 1, value) == 0) {
            return type->values[i].value;
        }
    }
    DIE("%s has no value %s", type->name, value);
}

/* ---- fields ---- */

static const ProtobufCFieldDescriptor *field_of(const ProtobufCMessageDescriptor *type,
                                                const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(type, name);

    if (field == NULL) {
        DIE("%s has no field %s", type->name, name);
    }
    return field;
}

/* Return where the field's value is. A list gets a new element of @size bytes, unless @last is set
 * and it has one. */
static void *place_of(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t size,
                      bool last)
{
    void *member = (uint8_t *)message + field->offset;
    void *quantifier = (uint8_t *)message + field->quantifier_offset;
    uint8_t **list = member;
    size_t *count = quantifier;

    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        *(uint32_t *)quantifier = field->id;
    }
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        return member;
    }
    if (*count == 0) {
        *list = wire_zalloc(REPEATS_MAX * size);
    }
    *count += *count == 0 || !last;
    QH_ASSERT(*count <= REPEATS_MAX);
    return *list + (*count - 1) * size;
}

static ProtobufCMessage *nested_of(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                                   bool last)
{
    ProtobufCMessage **place = place_of(message, field, sizeof(ProtobufCMessage *), last);

    if (*place == NULL) {
        *place = wire_message_new(field->descriptor);
    }
    return *place;
}

static void set_ref(Quadhsm__ObjectRef *ref, struct bytes value)
{
    *(value.size == OBJECT_ID_SIZE ? &ref->id : &ref->session) = wire_bytes(value);
}

static void set_field(struct making *making, ProtobufCMessage *message,
                      const ProtobufCFieldDescriptor *field, const char *value)
{
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        QH_ASSERT(field->descriptor == &quadhsm__object_ref__descriptor);
        set_ref((Quadhsm__ObjectRef *)nested_of(message, field, false), bytes_of(making, value));
        break;
    case PROTOBUF_C_TYPE_STRING:
        *(char **)place_of(message, field, sizeof(char *), false) =
            wire_string((const char *)bytes_of(making, value).base);
        break;
    case PROTOBUF_C_TYPE_BYTES:
        *(ProtobufCBinaryData *)place_of(message, field, sizeof(ProtobufCBinaryData), false) =
            wire_bytes(bytes_of(making, value));
        break;
    case PROTOBUF_C_TYPE_ENUM:
        *(int *)place_of(message, field, sizeof(int), false) = enum_of(field->descriptor, value);
        break;
    case PROTOBUF_C_TYPE_UINT64:
        *(uint64_t *)place_of(message, field, sizeof(uint64_t), false) = number_of(making, value);
        break;
    default:
        QH_ASSERT(field->type == PROTOBUF_C_TYPE_UINT32 || field->type == PROTOBUF_C_TYPE_BOOL);
        *(uint32_t *)place_of(message, field, sizeof(uint32_t), false) =
            (uint32_t)number_of(making, value);
    }
}

/* In a list of messages, the field number 1 begins the next element. */
static void set_path(struct making *making, ProtobufCMessage *message, char *path,
                     const char *value)
{
    const ProtobufCFieldDescriptor *field = field_of(message->descriptor, strsep(&path, "."));

    while (path != NULL) {
        const ProtobufCFieldDescriptor *inner = field_of(field->descriptor, strsep(&path, "."));

        message = nested_of(message, field, inner->id != 1);
        field = inner;
    }
    set_field(making, message, field, value);
}

static void add_attribute(struct making *making, ProtobufCMessage *message, const char *type,
                          struct bytes value)
{
    Quadhsm__Attribute *attribute;

    if (message->descriptor == &quadhsm__replace__descriptor) {
        message = nested_of(message, field_of(message->descriptor, "generate"), true);
    }
    attribute = (Quadhsm__Attribute *)nested_of(
        message, field_of(message->descriptor, making->template), false);
    attribute->type = number_of(making, type);
    attribute->value = wire_bytes(value);
}

static void take_word(struct making *making, ProtobufCMessage *message, char *word)
{
    uint8_t room[sizeof(uint64_t)] = {word[0] == '+'};
    struct bytes_writer writer;
    struct bytes found;
    char *name;

    if (word[0] == '!') {
        making->missing = making->missing || making->look_up(making->data, word + 1, &found);
    } else if (word[0] == '/') {
        making->template = "private_template";
    } else if (word[0] == '+' || word[0] == '-') {
        add_attribute(making, message, word + 1, (struct bytes){room, 1});
    } else if (strchr(word, '=') != NULL) {
        name = strsep(&word, "=");
        set_path(making, message, name, word);
    } else {
        name = strsep(&word, ":");
        QH_ASSERT(word != NULL);
        found = bytes_of(making, word);
        if (is_number(word)) {
            bytes_writer_init(&writer, room, sizeof room);
            bytes_write_u64(&writer, number_of(making, word));
            found = (struct bytes){room, sizeof room};
        }
        add_attribute(making, message, name, found);
    }
}

Quadhsm__Request *message_make(const char *text, message_look_up look_up, void *data)
{
    Quadhsm__Request *request = wire_message_new(&quadhsm__request__descriptor);
    struct making making = {look_up, data, false, "template"};
    char words[TEXT_ROOM], *rest = words;
    ProtobufCMessage *message;

    QH_ASSERT(strlen(text) < sizeof words);
    memcpy(words, text, strlen(text) + 1);
    message =
        nested_of(&request->base, field_of(request->base.descriptor, strsep(&rest, " ")), true);
    while (rest != NULL && !making.missing) {
        char *word = strsep(&rest, " ");

        take_word(&making, word[0] == '^' ? &request->base : message, word + (word[0] == '^'));
    }
    if (making.missing) {
        wire_message_free(&request->base);
        return NULL;
    }
    return request;
}

unsigned message_operation(const char *text)
{
    char name[TEXT_ROOM];

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, " "), text);
    return field_of(&quadhsm__request__descriptor, name)->id;
}

uint64_t message_digest(const ProtobufCMessage *message)
{
    struct buffer frame;
    uint64_t digest;

    MUST(wire_pack(message, &frame));
    digest = cheap_hash(0, frame.base, frame.size);
    wire_frame_free(&frame);
    return digest;
}
