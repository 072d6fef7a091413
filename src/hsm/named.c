/* Makes and judges name objects and versions, and generates the next version. */
#include "hsm/named.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "base/scoped.h"
#include "base/text.h"
#include "crypto/key/material.h"
#include "hsm/lifecycle.h"
#include "hsm/object_origin.h"
#include "hsm/object_private.h"

#define HEAD_SERIES_SIZE (KEY_NAME_SERIES_SIZE + KEY_NAME_PARTS * OBJECT_ID_SIZE)
#define CLOCK_SLACK_S 3600u /* by which the clocks of two leaders may differ */

static const CK_ATTRIBUTE_TYPE settings[] = {CKA_QUADHSM_MIN_DECRYPT_VERSION,
                                             CKA_QUADHSM_MIN_ENCRYPT_VERSION,
                                             CKA_QUADHSM_ROTATE_EVERY, CKA_QUADHSM_WITH_HMAC};
#define SETTING_COUNT (sizeof settings / sizeof settings[0])

static const uint8_t *series_of(const struct object *member)
{
    struct bytes series = object_bytes(member, CKA_QUADHSM_SERIES);

    QH_ASSERT(series.size > KEY_NAME_SERIES_SIZE);
    return series.base;
}

/* ---- ids ---- */

void named_id(const struct secret *partition_key, struct bytes name, uint8_t ret_id[OBJECT_ID_SIZE])
{
    static const uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = "quadhsm name id";

    QH_ASSERT(crypto_generichash_blake2b_salt_personal(
                  ret_id, OBJECT_ID_SIZE, name.base, name.size, secret_view(partition_key),
                  secret_size(partition_key), NULL, personal) == 0);
}

void named_version_id(const struct object *head, uint64_t version, enum key_name_part part,
                      uint8_t ret_id[OBJECT_ID_SIZE])
{
    const uint8_t *series = series_of(head);
    uint8_t data[KEY_NAME_SERIES_SIZE + sizeof version + 1];
    struct bytes_writer writer;

    QH_ASSERT(named_is_head(head));
    if (version == 1) {
        memcpy(ret_id, series + KEY_NAME_SERIES_SIZE + (size_t)part * OBJECT_ID_SIZE,
               OBJECT_ID_SIZE);
        return;
    }
    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_span(&writer, series, KEY_NAME_SERIES_SIZE);
    bytes_write_u64(&writer, version);
    bytes_write_u8(&writer, (uint8_t)part);
    QH_ASSERT(crypto_generichash(ret_id, OBJECT_ID_SIZE, data, sizeof data, NULL, 0) == 0);
}

/* ---- reading ---- */

struct bytes named_name(const struct object *object)
{
    return object_bytes(object, CKA_QUADHSM_NAME);
}

const char *named_full_name(const struct object *object, char ret_name[NAMED_FULL_NAME_ROOM])
{
    const struct bytes folder = object_bytes(object, CKA_QUADHSM_FOLDER), name = named_name(object);
    struct text text = text_begin(ret_name, NAMED_FULL_NAME_ROOM, "");

    if (folder.size > 0) {
        text_put(&text, (const char *)folder.base, folder.size);
        text_add(&text, "/");
    }
    if (name.size > 0) {
        text_put(&text, (const char *)name.base, name.size);
    }
    return ret_name;
}

uint64_t named_version(const struct object *object)
{
    return object_ulong(object, CKA_QUADHSM_VERSION, 0);
}

bool named_is_head(const struct object *object)
{
    return object->object_class == CKO_DATA &&
           object_bytes(object, CKA_QUADHSM_SERIES).size == HEAD_SERIES_SIZE;
}

enum key_name_part named_part(const struct object *object)
{
    struct bytes series = object_bytes(object, CKA_QUADHSM_SERIES);

    return series.size == KEY_NAME_SERIES_SIZE + 1 &&
                   series.base[KEY_NAME_SERIES_SIZE] < KEY_NAME_PARTS
               ? (enum key_name_part)series.base[KEY_NAME_SERIES_SIZE]
               : KEY_NAME_PARTS;
}

bool named_same_series(const struct object *one, const struct object *other)
{
    struct bytes first = object_bytes(one, CKA_QUADHSM_SERIES);
    struct bytes second = object_bytes(other, CKA_QUADHSM_SERIES);

    return first.size > KEY_NAME_SERIES_SIZE && second.size > KEY_NAME_SERIES_SIZE &&
           memcmp(first.base, second.base, KEY_NAME_SERIES_SIZE) == 0;
}

/* ---- places and numbers ---- */

struct named_place named_beside(const struct object *key, enum key_name_part part)
{
    return (struct named_place){key, named_version(key), part};
}

bool named_is_at(const struct object *key, struct named_place place)
{
    return named_part(key) == place.part && named_version(key) == place.version &&
           named_same_series(key, place.member) &&
           bytes_compare(named_name(key), named_name(place.member)) == 0;
}

bool named_is_pending(const struct object *head, const struct object *key)
{
    return named_version(key) > named_version(head) && object_flag(key, CKA_QUADHSM_PENDING);
}

struct bytes named_place_bytes(struct named_place place, uint8_t room[NAMED_PLACE_ROOM])
{
    struct bytes name = named_name(place.member);
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, NAMED_PLACE_ROOM);
    bytes_write_span(&writer, series_of(place.member), KEY_NAME_SERIES_SIZE);
    bytes_write_u64(&writer, place.version);
    bytes_write_u8(&writer, (uint8_t)place.part);
    bytes_write_span(&writer, name.base, name.size);
    return (struct bytes){room, writer.size};
}

/* An older node raises only the newest version. */
uint64_t named_highest(const struct object *head)
{
    uint64_t highest = object_ulong(head, CKA_QUADHSM_HIGHEST_VERSION, 0);

    return highest > named_version(head) ? highest : named_version(head);
}

/* Two restores of one backup differ only in their generations. The first generation follows none.
 */
static uint64_t draw_skip(uint64_t generation, uint64_t choices)
{
    uint8_t number[sizeof generation], hash[crypto_generichash_BYTES_MIN];
    struct bytes_writer writer;
    uint64_t drawn = 0;

    if (generation <= 1 || choices == 0) {
        return 0;
    }
    bytes_writer_init(&writer, number, sizeof number);
    bytes_write_u64(&writer, generation);
    (void)crypto_generichash(hash, sizeof hash, number, sizeof number, NULL, 0);
    for (size_t i = 0; i < sizeof drawn; i++) {
        drawn = drawn << 8 | hash[i];
    }
    return drawn % choices;
}

/* A name object of an older build states no generation, and is trusted only in the first one. The
 * gap takes at most half of the numbers that are left, because a short period misses millions.
 * The drawn skip comes after this limit, so that it always counts. */
uint64_t named_next_number(const struct object *head, uint64_t generation, uint64_t now_unix_s)
{
    uint64_t every_s = object_ulong(head, CKA_QUADHSM_ROTATE_EVERY, 0);
    uint64_t last = object_ulong(head, CKA_QUADHSM_ROTATED_AT, 0);
    uint64_t highest = named_highest(head);
    uint64_t left = highest < KEY_VERSIONS_MAX ? KEY_VERSIONS_MAX - highest : 0;
    uint64_t gap = KEY_NAME_MARGIN;

    if (object_ulong(head, CKA_QUADHSM_GENERATION, 1) == generation) {
        return highest + 1;
    }
    if (every_s > 0 && now_unix_s > last) {
        gap += (now_unix_s - last) / every_s;
    }
    return highest + 1 + (gap < left / 2 ? gap : left / 2) +
           draw_skip(generation, left / NAMED_SKIP_DIVISOR);
}

/* ---- judging ---- */

const char *named_explain_pending(const struct object *key)
{
    char name[NAMED_FULL_NAME_ROOM];

    return explain_text("version %" PRIu64 " is pending: use the newest version, or first run "
                        "quadhsm key rotate %s --promote",
                        named_version(key), named_full_name(key, name));
}

static bool protects_data(enum object_use use)
{
    return use == OBJECT_ENCRYPT || use == OBJECT_WRAP || use == OBJECT_ENCAPSULATE;
}

/* A pending version signs the request for its certificate. It protects no data, so that its owner
 * can give it up. */
QH_RESULT named_may(const struct object *head, const struct object *key, enum object_use use,
                    bool was_newest, const char **ret_why)
{
    uint64_t version = named_version(key);
    uint64_t least = object_ulong(head, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0);
    uint64_t least_new = object_ulong(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
    char name[NAMED_FULL_NAME_ROOM];

    if (object_flag(head, CKA_QUADHSM_DISABLED)) {
        *ret_why = explain_text("the key is disabled: run quadhsm key enable %s",
                                named_full_name(head, name));
        return QH_EKEYUSE;
    }
    if (version < least) {
        *ret_why = explain_text("version %" PRIu64 " is too old, the minimum is %" PRIu64
                                ": lower it with quadhsm key set %s --min-decrypt-version N",
                                version, least, named_full_name(head, name));
        return QH_EKEYUSE;
    }
    if (!object_use_opens(use) && !was_newest &&
        version < (least_new > 0 ? least_new : named_version(head))) {
        *ret_why = explain_text("version %" PRIu64 " was rotated, and only decrypts and verifies: "
                                "use the newest version, or allow this one with quadhsm key set "
                                "%s --min-encrypt-version N",
                                version, named_full_name(head, name));
        return QH_EKEYUSE;
    }
    if (!was_newest && protects_data(use) && named_is_pending(head, key)) {
        *ret_why = named_explain_pending(key);
        return QH_EKEYUSE;
    }
    return QH_OK;
}

/* A time far in the future comes from a wrong clock, and must not suspend the schedule. */
bool named_is_due(const struct object *head, uint64_t now_unix_s)
{
    uint64_t every_s = object_ulong(head, CKA_QUADHSM_ROTATE_EVERY, 0);
    uint64_t last = object_ulong(head, CKA_QUADHSM_ROTATED_AT, 0);

    return every_s > 0 && !object_flag(head, CKA_QUADHSM_DISABLED) &&
           (now_unix_s >= last + every_s || last > now_unix_s + every_s + CLOCK_SLACK_S);
}

QH_RESULT named_check_settings(const struct object *head, const char **ret_why)
{
    uint64_t least = object_ulong(head, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0);
    uint64_t least_new = object_ulong(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
    uint64_t every_s = object_ulong(head, CKA_QUADHSM_ROTATE_EVERY, 0);

    if (least > named_version(head) || least_new > named_version(head)) {
        *ret_why = explain_text("a minimum version is above the newest one: give at most %" PRIu64,
                                named_version(head));
    } else if (least_new > 0 && least_new < least) {
        *ret_why = "a version would encrypt but not decrypt: raise the minimum version for "
                   "encryption as well, or set it to 0";
    } else if (every_s > 0 && (every_s < ROTATE_EVERY_MIN_S || every_s > ROTATE_EVERY_MAX_S)) {
        *ret_why = explain_text("the period of rotation is out of range: give %u seconds to %u "
                                "days, or 0 for none",
                                ROTATE_EVERY_MIN_S, ROTATE_EVERY_MAX_S / 86400u);
    } else {
        return QH_OK;
    }
    return QH_EATTRVALUE;
}

bool named_has_settings(const struct object *key)
{
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        if (object_attribute(key, settings[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool named_same_kind(const struct object *key, const struct object *other)
{
    static const CK_ATTRIBUTE_TYPE same[] = {CKA_CLASS, CKA_KEY_TYPE, CKA_VALUE_LEN, CKA_EC_PARAMS,
                                             CKA_PARAMETER_SET};

    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        if (bytes_compare(object_bytes(key, same[i]), object_bytes(other, same[i])) != 0) {
            return false;
        }
    }
    return key->key_type != CKK_RSA || material_bits(object_bytes(key, CKA_MODULUS)) ==
                                           material_bits(object_bytes(other, CKA_MODULUS));
}

/* ---- changing ---- */

/* The label is the name with @suffix, and then @version unless that is 0. */
static struct bytes write_label(struct bytes name, const char *suffix, uint64_t version,
                                char room[KEY_NAME_LABEL_ROOM])
{
    /* With a precision of zero, printf() writes no digit for 0. */
    (void)snprintf(room, KEY_NAME_LABEL_ROOM, "%.*s%s%.0" PRIu64, (int)name.size,
                   (const char *)name.base, suffix, version);
    return (struct bytes){(const uint8_t *)room, strlen(room)};
}

static struct bytes retired_label(struct named_place place, char room[KEY_NAME_LABEL_ROOM])
{
    return write_label(named_name(place.member), place.part == KEY_NAME_HMAC ? ":hmac:v" : ":v",
                       place.version, room);
}

void named_retire(struct amendment *amendment, struct named_place place)
{
    char room[KEY_NAME_LABEL_ROOM];

    amendment_put(amendment, CKA_LABEL, retired_label(place, room));
}

bool named_is_retired_label(const struct object *key, struct bytes label)
{
    char room[KEY_NAME_LABEL_ROOM];

    return bytes_compare(label, retired_label(named_beside(key, named_part(key)), room)) == 0;
}

bool named_is_retired(const struct object *key)
{
    return named_is_retired_label(key, object_bytes(key, CKA_LABEL));
}

void named_join(struct amendment *amendment, struct named_place place)
{
    uint8_t series[KEY_NAME_SERIES_SIZE + 1];

    memcpy(series, series_of(place.member), KEY_NAME_SERIES_SIZE);
    series[KEY_NAME_SERIES_SIZE] = (uint8_t)place.part;
    amendment_put(amendment, CKA_QUADHSM_SERIES, (struct bytes){series, sizeof series});
    amendment_put(amendment, CKA_QUADHSM_NAME, named_name(place.member));
    amendment_put_folder(amendment, object_bytes(place.member, CKA_QUADHSM_FOLDER));
    amendment_put_ulong(amendment, CKA_QUADHSM_VERSION, place.version);
    amendment_put_ulong(amendment, CKA_QUADHSM_STATE, lifecycle_state(amendment->object));
}

void named_rename(struct amendment *amendment, const struct secret *partition_key,
                  struct bytes name)
{
    char room[KEY_NAME_LABEL_ROOM];
    uint8_t id[OBJECT_ID_SIZE];

    named_id(partition_key, name, id);
    amendment_put_id(amendment, id);
    amendment_put(amendment, CKA_QUADHSM_NAME, name);
    amendment_put(amendment, CKA_LABEL, write_label(name, KEY_NAME_SUFFIX, 0, room));
}

/* ---- making ---- */

static void put_all(struct draft *draft, const struct amendment *amendment)
{
    for (unsigned i = 0; i < amendment->count; i++) {
        draft_put(draft, amendment->list[i].type, amendment->list[i].value);
    }
}

QH_RESULT named_begin(const struct secret *partition_key, struct bytes name,
                      const struct object *first, const struct object *public, bool keeps_series,
                      uint64_t now_unix_s, struct object **ret_head)
{
    static const uint8_t application[] = KEY_NAME_APPLICATION;
    static const struct object nothing;
    const struct object *parts[] = {[KEY_NAME_KEY] = first, [KEY_NAME_PUBLIC] = public};
    struct amendment naming = {.object = &nothing};
    uint8_t series[HEAD_SERIES_SIZE];
    SCOPED(draft_close) struct draft draft = {0};

    randombytes_buf(series, sizeof series);
    for (size_t i = 0; i < 2 && parts[i] != NULL; i++) {
        object_id(parts[i], series + KEY_NAME_SERIES_SIZE + i * OBJECT_ID_SIZE);
    }
    /* A key that gets its name again after a restore belongs to the versions that were lost. */
    if (keeps_series) {
        memcpy(series, series_of(first), KEY_NAME_SERIES_SIZE);
    } else {
        QH_ASSERT(crypto_generichash(series, KEY_NAME_SERIES_SIZE, series + KEY_NAME_SERIES_SIZE,
                                     OBJECT_ID_SIZE, NULL, 0) == 0);
    }
    named_rename(&naming, partition_key, name);
    amendment_put_folder(&naming, object_bytes(first, CKA_QUADHSM_FOLDER));
    draft_init(&draft, CKO_DATA, CK_UNAVAILABLE_INFORMATION);
    put_all(&draft, &naming);
    draft_put_flag(&draft, CKA_TOKEN, true);
    draft_put_flag(&draft, CKA_PRIVATE, true);
    draft_put_flag(&draft, CKA_COPYABLE, false);
    draft_put(&draft, CKA_APPLICATION, (struct bytes){application, sizeof application - 1});
    draft_put(&draft, CKA_QUADHSM_SERIES, (struct bytes){series, sizeof series});
    draft_put_ulong(&draft, CKA_QUADHSM_CREATED_AT, now_unix_s);
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        if (object_attribute(first, settings[i]) != NULL) {
            draft_put(&draft, settings[i], object_bytes(first, settings[i]));
        }
    }
    return draft_finish(&draft, ret_head);
}

QH_RESULT named_make_part(const struct object *key, struct named_place place, const uint8_t *id,
                          uint64_t now_unix_s, struct object **ret_key)
{
    struct amendment amendment = {.object = key};
    struct object *joined = NULL;
    SCOPED(draft_close) struct draft draft = {0};
    enum qh_err err = draft_init_from(&draft, key);

    named_join(&amendment, place);
    if (id != NULL) {
        amendment_put_id(&amendment, id);
    }
    if (place.part == KEY_NAME_HMAC || place.version < named_version(place.member) ||
        object_flag(key, CKA_QUADHSM_PENDING)) {
        named_retire(&amendment, place);
    } else if (object_bytes(key, CKA_LABEL).size == 0) {
        amendment_put(&amendment, CKA_LABEL, named_name(place.member));
    }
    put_all(&draft, &amendment);
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        draft_remove(&draft, settings[i]);
    }
    err = err == QH_OK ? draft_finish(&draft, &joined) : err;
    if (err == QH_OK) {
        err = lifecycle_stamp(&joined, true, now_unix_s);
    }
    if (err != QH_OK) {
        object_free(joined);
        return err;
    }
    *ret_key = joined;
    return QH_OK;
}

/* ---- the keys of a new version ---- */

#define HMAC_KEY_SIZE 32u
#define SECRET_ID_SIZE 8u /* as `quadhsm key generate` has it */

QH_RESULT named_next_mechanism(const struct object *key, CK_MECHANISM_TYPE *ret_type,
                               const char **ret_why)
{
    if (object_is_weak(key) || !object_generator(key->key_type, ret_type)) {
        *ret_why = "the cluster does not generate keys of this type and size: import the next "
                   "version with quadhsm key import --name NAME --version N";
        return QH_EKEYTYPE;
    }
    return QH_OK;
}

/* These attributes describe one version, and not its successor. */
static bool is_personal(CK_ATTRIBUTE_TYPE type)
{
    switch (type) {
    case CKA_ID:
    case CKA_START_DATE:
    case CKA_END_DATE:
    case CKA_TRUSTED:
    case CKA_QUADHSM_NAME:
    case CKA_QUADHSM_VERSION:
    case CKA_QUADHSM_STATE:
    case CKA_QUADHSM_DISABLED:
        return true;
    default:
        return false;
    }
}

/* The templates are drafts, which keep attributes sorted and have room for numbers. */
static void inherit(struct draft *template, const struct object *from)
{
    const struct attribute *attribute;
    struct object_walk walk = {0, 0};

    while ((attribute = object_next(from, &walk)) != NULL) {
        const struct attribute_rule *rule =
            object_rule(from->object_class, from->key_type, attribute->type);

        if (rule != NULL && (rule->generated == GIVEN_MAY || rule->generated == GIVEN_MUST) &&
            !is_personal(attribute->type)) {
            draft_put(template, attribute->type, attribute->value);
        }
    }
    if (object_was_trusted(from)) {
        draft_put_flag(template, CKA_SENSITIVE, true);
        draft_put_flag(template, CKA_WRAP_WITH_TRUSTED, true);
    }
}

static void inherit_as(struct draft *template, CK_ATTRIBUTE_TYPE type, const struct object *from,
                       CK_ATTRIBUTE_TYPE from_type)
{
    const struct attribute *attribute = object_attribute(from, from_type);

    if (attribute != NULL) {
        draft_put(template, type, attribute->value);
    }
}

/* A private key has all that the template of its lost or missing half needs. */
static void describe_public(struct draft *template, const struct object *key)
{
    const struct attribute *modulus = object_attribute(key, CKA_MODULUS);

    draft_put_flag(template, CKA_TOKEN, true);
    inherit_as(template, CKA_VERIFY, key, CKA_SIGN);
    inherit_as(template, CKA_ENCRYPT, key, CKA_DECRYPT);
    inherit_as(template, CKA_WRAP, key, CKA_UNWRAP);
    inherit_as(template, CKA_EC_PARAMS, key, CKA_EC_PARAMS);
    inherit_as(template, CKA_PARAMETER_SET, key, CKA_PARAMETER_SET);
    inherit_as(template, CKA_LABEL, key, CKA_LABEL);
    if (modulus != NULL) {
        draft_put_ulong(template, CKA_MODULUS_BITS, material_bits(modulus->value));
    }
}

static struct attributes attributes_of(const struct draft *template)
{
    return (struct attributes){template->list, template->count};
}

static void inherit_public(struct draft *template, const struct object *key,
                           const struct object *public)
{
    describe_public(template, key);
    if (public != NULL) {
        inherit(template, public);
    }
    /* An imported key may have an exponent that new keys must not have. */
    draft_remove(template, CKA_PUBLIC_EXPONENT);
}

static void hash_template(crypto_generichash_state *state, const struct draft *template)
{
    for (unsigned i = 0; i < template->count; i++) {
        const struct attribute *attribute = &template->list[i];
        const uint64_t head[] = {i, attribute->type, attribute->value.size};

        (void)crypto_generichash_update(state, (const uint8_t *)head, sizeof head);
        (void)crypto_generichash_update(state, attribute->value.base, attribute->value.size);
    }
}

void named_next_hash(const struct object *key, const struct object *public,
                     uint8_t ret_hash[NAMED_NEXT_HASH_SIZE])
{
    struct draft template = {.count = 0}, other = {.count = 0};
    crypto_generichash_state state;

    inherit(&template, key);
    if (key->object_class != CKO_SECRET_KEY) {
        inherit_public(&other, key, public);
    }
    (void)crypto_generichash_init(&state, NULL, 0, NAMED_NEXT_HASH_SIZE);
    hash_template(&state, &template);
    hash_template(&state, &other);
    (void)crypto_generichash_final(&state, ret_hash, NAMED_NEXT_HASH_SIZE);
}

static bool has_inherited(const struct object *next, const struct attribute *wanted,
                          enum purpose purpose)
{
    const CK_ATTRIBUTE_TYPE type = wanted->type;
    const struct attribute_rule *rule = object_rule(next->object_class, next->key_type, type);

    if (rule == NULL || type == CKA_LABEL || type == CKA_QUADHSM_PURPOSE ||
        type == CKA_PUBLIC_EXPONENT) {
        return true;
    }
    if (rule->kind != ATTRIBUTE_BOOL) {
        return bytes_compare(object_bytes(next, type), wanted->value) == 0;
    }
    if (object_flag(next, type)) {
        return wanted->value.base[0] != 0 || rule->twin == TWIN_TRUE || rule->twin == TWIN_PRIVATE;
    }
    return wanted->value.base[0] == 0 || rule->twin == TWIN_FALSE ||
           (purpose != PURPOSE_NONE && object_purpose_excludes(purpose, type));
}

bool named_next_is_current(const struct object *last, const struct object *next,
                           enum purpose purpose)
{
    /* A key without tags may lack the attribute. */
    const struct attribute tags = {CKA_QUADHSM_TAGS, object_bytes(last, CKA_QUADHSM_TAGS)};
    struct draft template = {.count = 0};
    bool is_current = has_inherited(next, &tags, purpose);

    inherit(&template, last);
    for (unsigned i = 0; is_current && i < template.count; i++) {
        is_current = has_inherited(next, &template.list[i], purpose);
    }
    return is_current;
}

QH_RESULT named_next_generate(const struct object *key, const struct object *public,
                              struct object **ret_key, struct object **ret_public)
{
    struct draft template = {.count = 0}, other = {.count = 0};
    struct mech_params mechanism = {.type = 0};
    uint8_t id[SECRET_ID_SIZE];

    if (!object_generator(key->key_type, &mechanism.type)) {
        return QH_EKEYTYPE;
    }
    inherit(&template, key);
    if (key->object_class == CKO_SECRET_KEY) {
        randombytes_buf(id, sizeof id);
        draft_put(&template, CKA_ID, (struct bytes){id, sizeof id});
        *ret_public = NULL;
        return object_generate(&mechanism, attributes_of(&template), attributes_of(&other), ret_key,
                               NULL);
    }
    inherit_public(&other, key, public);
    return object_generate(&mechanism, attributes_of(&other), attributes_of(&template), ret_public,
                           ret_key);
}

QH_RESULT named_next_hmac(const struct object *key, struct object **ret_hmac)
{
    const struct mech_params mechanism = {.type = CKM_GENERIC_SECRET_KEY_GEN};
    struct draft template = {.count = 0};

    draft_put_flag(&template, CKA_TOKEN, true);
    draft_put_flag(&template, CKA_SENSITIVE, true);
    draft_put_flag(&template, CKA_ENCRYPT, false);
    draft_put_flag(&template, CKA_DECRYPT, false);
    draft_put_ulong(&template, CKA_VALUE_LEN, HMAC_KEY_SIZE);
    inherit_as(&template, CKA_QUADHSM_APPROVAL, key, CKA_QUADHSM_APPROVAL);
    inherit_as(&template, CKA_DESTROYABLE, key, CKA_DESTROYABLE);
    if (object_purpose(key) != PURPOSE_NONE) {
        draft_put_ulong(&template, CKA_QUADHSM_PURPOSE, PURPOSE_SIGN);
        draft_put_flag(&template, CKA_COPYABLE, false);
    }
    return object_generate(&mechanism, attributes_of(&template), (struct attributes){NULL, 0},
                           ret_hmac, NULL);
}
