/* Describes keys for output. See describe.h. */
#include "cli/object/describe.h"

#include <openssl/x509.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/object/attrlist.h"
#include "cli/object/template.h"
#include "client/api/parameter_set.h"
#include "crypto/core/scoped.h"
#include "crypto/pki/pki.h"

static const char *class_name(uint64_t object_class)
{
    switch (object_class) {
    case CKO_PRIVATE_KEY:
        return " private";
    case CKO_PUBLIC_KEY:
        return " public";
    case CKO_SECRET_KEY:
        return "";
    case CKO_CERTIFICATE:
        return "certificate";
    case CKO_DATA:
        return "data";
    default:
        return "object";
    }
}

static const char *key_type_name(uint64_t key_type)
{
    static const struct {
        uint64_t type;
        const char *name;
    } names[] = {
        {CKK_RSA, "RSA"},
        {CKK_EC, "EC"},
        {CKK_EC_EDWARDS, "EdDSA"},
        {CKK_EC_MONTGOMERY, "XDH"},
        {CKK_AES, "AES"},
        {CKK_DES3, "3DES"},
        {CKK_GENERIC_SECRET, "HMAC"},
        {CKK_ML_DSA, "ML-DSA"},
        {CKK_ML_KEM, "ML-KEM"},
        {CKK_SLH_DSA, "SLH-DSA"},
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i].type == key_type) {
            return names[i].name;
        }
    }
    return "key";
}

/* Format the size: bits, the curve, or the suffix of a parameter set's name, such as "65". */
static void size_of(const struct quadhsm_object *object, uint64_t key_type, char *ret_text,
                    size_t room)
{
    const struct quadhsm_attribute *modulus = quadhsm_object_attribute(object, CKA_MODULUS);
    const struct pq_set *set = parameter_set_of(object);
    uint64_t number;

    ret_text[0] = '\0';
    if (set != NULL) {
        (void)snprintf(ret_text, room, "%s", set->name + strlen(key_type_name(key_type)) + 1);
    } else if (key_type == CKK_EC || key_type == CKK_EC_EDWARDS || key_type == CKK_EC_MONTGOMERY) {
        struct bytes params = attribute_bytes(object, CKA_EC_PARAMS);
        const char *curve = keyplan_curve_name(params);

        (void)snprintf(ret_text, room, "%s",
                       curve != NULL     ? curve
                       : params.size > 0 ? "other"
                                         : "");
    } else if (quadhsm_object_number(object, CKA_MODULUS_BITS, &number)) {
        (void)snprintf(ret_text, room, "%llu", (unsigned long long)number);
    } else if (key_type == CKK_RSA && modulus != NULL) {
        (void)snprintf(ret_text, room, "%zu", modulus->size * 8);
    } else if (quadhsm_object_number(object, CKA_VALUE_LEN, &number)) {
        (void)snprintf(ret_text, room, "%llu", (unsigned long long)number * 8);
    }
}

static void usage_of(const struct quadhsm_object *object, char *ret_text, size_t room)
{
    static const struct {
        uint64_t type;
        const char *name;
    } uses[] = {
        {CKA_SIGN, "sign"},
        {CKA_VERIFY, "verify"},
        {CKA_ENCRYPT, "encrypt"},
        {CKA_DECRYPT, "decrypt"},
        {CKA_WRAP, "wrap"},
        {CKA_UNWRAP, "unwrap"},
        {CKA_DERIVE, "derive"},
        {CKA_ENCAPSULATE, "encapsulate"},
        {CKA_DECAPSULATE, "decapsulate"},
        {CKA_QUADHSM_HAND_OUT, "hand-out"},
    };

    ret_text[0] = '\0';
    for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++) {
        if (quadhsm_object_flag(object, uses[i].type)) {
            (void)text_join(ret_text, room, ",", "%s", uses[i].name);
        }
    }
}

static const struct {
    const char *name, *words;
} origins[] = {
    [KEYINFO_NO_KEY] = {NULL, NULL},
    [KEYINFO_GENERATED] = {"generated", "generated in the cluster"},
    [KEYINFO_IMPORTED] = {"imported", "imported"},
    [KEYINFO_DERIVED] = {"derived", "derived from another key"},
    [KEYINFO_IMPORTED_OR_DERIVED] = {"imported_or_derived",
                                     "imported or derived; an older node has not recorded which"},
};

static enum keyinfo_origin origin_of(const struct quadhsm_object *key)
{
    if (quadhsm_object_flag(key, CKA_LOCAL)) {
        return KEYINFO_GENERATED;
    }
    if (!attrlist_class_is(key, CKO_SECRET_KEY)) {
        return KEYINFO_IMPORTED; /* Only secret keys are derived. */
    }
    /* No import has the last two flags, so they also identify some derived keys of older nodes. */
    if (quadhsm_object_flag(key, CKA_QUADHSM_DERIVED) ||
        quadhsm_object_flag(key, CKA_ALWAYS_SENSITIVE) ||
        quadhsm_object_flag(key, CKA_NEVER_EXTRACTABLE)) {
        return KEYINFO_DERIVED;
    }
    return quadhsm_object_attribute(key, CKA_QUADHSM_DERIVED) != NULL ? KEYINFO_IMPORTED
                                                                      : KEYINFO_IMPORTED_OR_DERIVED;
}

/* The text is cut to fit. */
static void hex_of(struct bytes value, char *ret_text, size_t room)
{
    ret_text[0] = '\0';
    if (value.size > 0) {
        cli_hex(value.base, (size_t)number_min(value.size, (room - 1) / 2), ret_text, room);
    }
}

void keyinfo_name(struct bytes label, struct bytes id, char ret_label[KEYINFO_TEXT_ROOM],
                  char ret_id[KEYINFO_TEXT_ROOM])
{
    output_safe((const char *)label.base, label.size, ret_label, KEYINFO_TEXT_ROOM);
    hex_of(id, ret_id, KEYINFO_TEXT_ROOM);
}

/* Programs can store any bytes as a certificate. */
static void describe_certificate(struct bytes der, struct keyinfo *info)
{
    const unsigned char *next = der.base;
    SCOPED_BY(X509_free) X509 *certificate = d2i_X509(NULL, &next, (long)der.size);
    SCOPED_BY(BIO_free) BIO *bio = BIO_new(BIO_s_mem());
    struct pki_life life;
    char *text = NULL;

    if (certificate == NULL || bio == NULL || pki_cert_life(der, &life) != QH_OK) {
        return;
    }
    info->ends_unix_s = life.until_s;
    if (X509_NAME_print_ex(bio, X509_get_subject_name(certificate), 0,
                           XN_FLAG_ONELINE & ~ASN1_STRFLGS_ESC_MSB) > 0) {
        size_t length = (size_t)BIO_get_mem_data(bio, &text);

        output_safe(text, length, info->subject, sizeof info->subject);
    }
}

bool keyinfo_has_expired(const struct keyinfo *info)
{
    return info->ends_unix_s != 0 && info->ends_unix_s < clock_unix_ms() / 1000u;
}

void keyinfo_of(const struct quadhsm_object *object, struct keyinfo *ret_info)
{
    uint64_t object_class = attribute_number(object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION);
    uint64_t key_type = CK_UNAVAILABLE_INFORMATION;
    struct bytes folder = attribute_bytes(object, CKA_QUADHSM_FOLDER);
    bool key;

    *ret_info = (struct keyinfo){0};
    cli_hex(object->id, sizeof(object->id), ret_info->handle, sizeof(ret_info->handle));
    keyinfo_name(attribute_bytes(object, CKA_LABEL), attribute_bytes(object, CKA_ID),
                 ret_info->label, ret_info->id);
    key = quadhsm_object_number(object, CKA_KEY_TYPE, &key_type);
    (void)snprintf(ret_info->type, sizeof(ret_info->type), "%s%s",
                   key ? key_type_name(key_type) : "", class_name(object_class));
    size_of(object, key_type, ret_info->size, sizeof(ret_info->size));
    usage_of(object, ret_info->usage, sizeof(ret_info->usage));
    if (object_class == CKO_SECRET_KEY) {
        hex_of(attribute_bytes(object, CKA_CHECK_VALUE), ret_info->check_value,
               sizeof(ret_info->check_value));
    } else if (object_class == CKO_CERTIFICATE) {
        describe_certificate(attribute_bytes(object, CKA_VALUE), ret_info);
    }
    ret_info->extractable = quadhsm_object_flag(object, CKA_EXTRACTABLE);
    ret_info->sensitive = quadhsm_object_flag(object, CKA_SENSITIVE);
    ret_info->is_private = quadhsm_object_flag(object, CKA_PRIVATE);
    ret_info->exposed = quadhsm_object_flag(object, CKA_QUADHSM_EXPOSED);
    ret_info->origin = key ? origin_of(object) : KEYINFO_NO_KEY;
    ret_info->purpose = (enum purpose)number_min(
        attribute_number(object, CKA_QUADHSM_PURPOSE, PURPOSE_NONE), PURPOSE_COUNT);
    output_safe((const char *)folder.base, folder.size, ret_info->folder, sizeof ret_info->folder);
}

/* The nodes decide this in fixed_purpose(), and change no attribute for it. */
void keyinfo_of_ruled(const struct quadhsm_object *object, bool fixes_all, struct keyinfo *ret_info)
{
    keyinfo_of(object, ret_info);
    if (fixes_all && ret_info->purpose == PURPOSE_NONE &&
        (attrlist_class_is(object, CKO_PRIVATE_KEY) || attrlist_class_is(object, CKO_SECRET_KEY)) &&
        !quadhsm_object_flag(object, CKA_QUADHSM_HAND_OUT)) {
        ret_info->purpose = PURPOSE_GENERAL;
        ret_info->by_rule = true;
    }
}

json_t *keyinfo_json(const struct keyinfo *info)
{
    json_t *json = json_pack(
        "{s:s, s:s, s:s, s:s, s:s, s:s, s:b, s:b, s:b, s:s*, s:o*, s:s*, s:s*, s:o*, s:s*}",
        "object", info->handle, "id", info->id, "label", info->label, "type", info->type, "size",
        info->size, "usage", info->usage, "extractable", (int)info->extractable, "sensitive",
        (int)info->sensitive, "private", (int)info->is_private, "check_value",
        info->check_value[0] != '\0' ? info->check_value : NULL, "exposed",
        info->exposed ? json_true() : NULL, "origin", origins[info->origin].name, "purpose",
        info->purpose != PURPOSE_NONE ? purpose_name(info->purpose) : NULL, "purpose_by_rule",
        info->by_rule ? json_true() : NULL, "folder",
        info->folder[0] != '\0' ? info->folder : NULL);

    if (info->ends_unix_s != 0) {
        (void)json_object_set_new(json, "subject", cli_json_text(info->subject));
        (void)json_object_set_new(json, "ends_unix_s", json_integer((json_int_t)info->ends_unix_s));
    }
    return json;
}

/* ---- names, states and tags ---- */

static const struct {
    uint64_t type;
    const char *word, *field;
} times[] = {
    {CKA_QUADHSM_CREATED_AT, "made", "created_unix_s"},
    {CKA_QUADHSM_ACTIVATED_AT, "activated", "activated_unix_s"},
    {CKA_QUADHSM_DEACTIVATED_AT, "deactivated", "deactivated_unix_s"},
    {CKA_QUADHSM_COMPROMISED_AT, "compromised", "compromised_unix_s"},
    {CKA_QUADHSM_DISABLED_AT, "disabled", "disabled_unix_s"},
};

/* A tag for people: a text as it is, and any other type in hexadecimal digits. */
struct tag_words {
    char name[4 * UINT8_MAX + 1];
    char value[4 * QUADHSM_TAGS_SIZE_MAX + 1];
};

static void word_tag(const struct quadhsm_tag *tag, struct tag_words *words)
{
    output_safe(tag->name, strlen(tag->name), words->name, sizeof words->name);
    if (tag->type == QUADHSM_TAG_TEXT) {
        output_safe(tag->value, tag->size, words->value, sizeof words->value);
    } else {
        cli_hex(tag->value, tag->size, words->value, sizeof words->value);
    }
}

json_t *keyinfo_object_json(const struct quadhsm_object *object)
{
    return keyinfo_ruled_json(object, false);
}

json_t *keyinfo_ruled_json(const struct quadhsm_object *object, bool fixes_all)
{
    struct bytes name = attribute_bytes(object, CKA_QUADHSM_NAME);
    json_t *json, *tags = json_array();
    struct tag_words words;
    struct quadhsm_tag tag;
    struct keyinfo info;
    uint64_t number;

    keyinfo_of_ruled(object, fixes_all, &info);
    json = keyinfo_json(&info);
    if (quadhsm_object_number(object, CKA_QUADHSM_VERSION, &number)) {
        (void)json_object_set_new(json, "name", json_stringn((const char *)name.base, name.size));
        (void)json_object_set_new(json, "version", json_integer((json_int_t)number));
    }
    if (quadhsm_object_number(object, CKA_QUADHSM_STATE, &number)) {
        (void)json_object_set_new(json, "state", json_string(key_name_state(number)));
    }
    if (quadhsm_object_flag(object, CKA_QUADHSM_PENDING)) {
        (void)json_object_set_new(json, "pending", json_true());
    }
    if (quadhsm_object_flag(object, CKA_QUADHSM_DISABLED)) {
        (void)json_object_set_new(json, "disabled", json_true());
    }
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (quadhsm_object_number(object, times[i].type, &number)) {
            (void)json_object_set_new(json, times[i].field, json_integer((json_int_t)number));
        }
    }
    for (size_t i = 0; quadhsm_object_tag(object, i, &tag); i++) {
        word_tag(&tag, &words);
        (void)json_array_append_new(tags, json_pack("{s:s, s:i, s:s}", "name", words.name, "type",
                                                    (int)tag.type, "value", words.value));
    }
    if (json_array_size(tags) > 0) {
        (void)json_object_set(json, "tags", tags);
    }
    json_decref(tags);
    return json;
}

static void add_lifecycle(const struct quadhsm_object *object, struct table *table)
{
    struct bytes name = attribute_bytes(object, CKA_QUADHSM_NAME);
    char time[OUTPUT_TIME_ROOM];
    struct tag_words words;
    struct quadhsm_tag tag;
    uint64_t number;

    if (quadhsm_object_number(object, CKA_QUADHSM_VERSION, &number)) {
        table_pair(table, "name", STYLE_PLAIN, "%.*s, version %llu%s", (int)name.size,
                   (const char *)name.base, (unsigned long long)number,
                   quadhsm_object_flag(object, CKA_QUADHSM_PENDING) ? ", pending" : "");
    }
    if (quadhsm_object_number(object, CKA_QUADHSM_STATE, &number)) {
        table_pair(table, "state", STYLE_PLAIN, "%s", key_name_state(number));
    }
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (quadhsm_object_number(object, times[i].type, &number)) {
            table_pair(table, times[i].word, STYLE_PLAIN, "%s UTC",
                       output_time(number, TIME_SECOND, time));
        }
    }
    for (size_t i = 0; quadhsm_object_tag(object, i, &tag); i++) {
        word_tag(&tag, &words);
        table_pair(table, "tag", STYLE_PLAIN, "%s=%s", words.name, words.value);
    }
}

static void add_certificate(const struct keyinfo *info, struct table *table)
{
    const bool expired = keyinfo_has_expired(info);
    char time[OUTPUT_TIME_ROOM];

    if (info->ends_unix_s != 0) {
        table_pair(table, "subject", STYLE_PLAIN, "%s",
                   info->subject[0] != '\0' ? info->subject : "-");
        table_pair(table, "ends", expired ? STYLE_BAD : STYLE_PLAIN, "%s UTC%s",
                   output_time(info->ends_unix_s, TIME_SECOND, time), expired ? ", expired" : "");
    }
    if (info->id[0] != '\0') {
        table_pair(table, "key", STYLE_PLAIN, "see `quadhsm key show %s%s%s`",
                   KEYINFO_WITH_FOLDER(*info, id));
    }
}

void keyinfo_print(const struct quadhsm_object *object, bool fixes_all, const struct output *output)
{
    struct keyinfo info;
    struct table table;

    if (output->json) {
        return;
    }
    output_say(output, "%s", "");
    keyinfo_of_ruled(object, fixes_all, &info);
    table_init(&table, TABLE_PAIRS);
    table_pair(&table, "label", STYLE_BOLD, "%s", info.label);
    table_pair(&table, "id", STYLE_PLAIN, "%s", info.id);
    table_pair(&table, "object", STYLE_PLAIN, "%s", info.handle);
    table_pair(&table, "type", STYLE_PLAIN, "%s %s", info.type, info.size);
    table_pair(&table, "usage", STYLE_PLAIN, "%s", info.usage);
    if (info.purpose != PURPOSE_NONE) {
        table_pair(&table, "purpose", STYLE_PLAIN, "%s%s", purpose_name(info.purpose),
                   info.by_rule ? ", while the partition has the rule fixed-keys" : "");
    }
    if (info.folder[0] != '\0') {
        table_pair(&table, "folder", STYLE_PLAIN, "%s", info.folder);
    }
    if (quadhsm_object_flag(object, CKA_TRUSTED)) {
        table_pair(&table, "trusted", STYLE_PLAIN, "by the partition officer");
    }
    if (info.check_value[0] != '\0') {
        table_pair(&table, "check value", STYLE_PLAIN, "%s", info.check_value);
    }
    if (attrlist_class_is(object, CKO_PRIVATE_KEY) || attrlist_class_is(object, CKO_SECRET_KEY)) {
        table_pair(&table, "access", STYLE_PLAIN, "%s, %s, %s",
                   info.is_private ? "private" : "public",
                   info.sensitive ? "sensitive" : "not sensitive",
                   info.extractable ? "extractable" : "not extractable");
    } else {
        table_pair(&table, "access", STYLE_PLAIN, "%s", info.is_private ? "private" : "public");
    }
    if (attrlist_class_is(object, CKO_CERTIFICATE)) {
        add_certificate(&info, &table);
    }
    if (info.origin != KEYINFO_NO_KEY) {
        table_pair(&table, "origin", STYLE_PLAIN, "%s", origins[info.origin].words);
    }
    if (quadhsm_object_flag(object, CKA_QUADHSM_HAND_OUT)) {
        table_pair(&table, "hand-out", STYLE_PLAIN, "co and cu can fetch its value all the same");
    }
    if (quadhsm_object_flag(object, CKA_QUADHSM_APPROVAL)) {
        table_pair(&table, "approval", STYLE_PLAIN, "officers approve each use");
    }
    if (info.exposed) {
        table_pair(&table, "exposed", STYLE_BAD, "a thief may have its value: replace it");
    }
    add_lifecycle(object, &table);
    table_print(&table, output, 0, false);
}

/* ---- lists ---- */

void keyinfo_add_cells(const struct keyinfo *info, struct table *table)
{
    table_cell(table, STYLE_PLAIN, "%s", info->id[0] != '\0' ? info->id : "-");
    table_cell(table, STYLE_BOLD, "%s", info->label[0] != '\0' ? info->label : "-");
    table_cell(table, STYLE_PLAIN, "%s", info->type);
    table_cell(table, STYLE_PLAIN, "%s", info->size);
    table_cell(table, STYLE_PLAIN, "%s", info->usage);
}

void keyinfo_warn_exposed(const struct output *output, const struct quadhsm_object *key,
                          const char *misuse)
{
    struct keyinfo info;

    keyinfo_of(key, &info);
    if (info.exposed) {
        output_aside(output, "quadhsm: ",
                     "warning: key %s is exposed, so a thief can %s: use a new key instead",
                     info.label[0] != '\0' ? info.label : info.handle, misuse);
    }
}

const char *keyinfo_explain_extractable(const struct quadhsm_object *object, bool wanted)
{
    if (!attrlist_class_is(object, CKO_PRIVATE_KEY) && !attrlist_class_is(object, CKO_SECRET_KEY)) {
        return NULL;
    }
    return quadhsm_object_flag(object, CKA_EXTRACTABLE) == wanted ? NULL
           : wanted
               ? "the existing key is not extractable, and stays so"
               : "the existing key is extractable; to change that, run `quadhsm key restrict KEY`";
}
