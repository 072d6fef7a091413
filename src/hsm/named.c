/* Makes and judges name objects and versions. named_next.c generates the next version. */
#include "hsm/named.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "crypto/key/material.h"
#include "hsm/lifecycle.h"
#include "hsm/object_private.h"

#define HEAD_SERIES_SIZE (KEY_NAME_SERIES_SIZE + KEY_NAME_PARTS * OBJECT_ID_SIZE)
#define CLOCK_SLACK_S 3600u /* by which the clocks of two leaders may differ */

static const CK_ATTRIBUTE_TYPE settings[] = {CKA_QUADHSM_MIN_DECRYPT_VERSION,
                                             CKA_QUADHSM_MIN_ENCRYPT_VERSION,
                                             CKA_QUADHSM_ROTATE_EVERY, CKA_QUADHSM_WITH_HMAC};
#define SETTING_COUNT (sizeof settings / sizeof settings[0])

static struct bytes value_of(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);

    return attribute != NULL ? attribute->value : (struct bytes){NULL, 0};
}

static const uint8_t *series_of(const struct object *head)
{
    const struct attribute *series = object_attribute(head, CKA_QUADHSM_SERIES);

    QH_ASSERT(series != NULL);
    QH_ASSERT(series->value.size == HEAD_SERIES_SIZE);
    return series->value.base;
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
    return value_of(object, CKA_QUADHSM_NAME);
}

uint64_t named_version(const struct object *object)
{
    return object_ulong(object, CKA_QUADHSM_VERSION, 0);
}

bool named_is_head(const struct object *object)
{
    return object->object_class == CKO_DATA &&
           value_of(object, CKA_QUADHSM_SERIES).size == HEAD_SERIES_SIZE;
}

bool named_same_series(const struct object *head, const struct object *other)
{
    return memcmp(series_of(head), series_of(other), KEY_NAME_SERIES_SIZE) == 0;
}

bool named_has(const struct object *head, const struct object *key)
{
    struct bytes own = value_of(key, CKA_QUADHSM_SERIES);

    return own.size == KEY_NAME_SERIES_SIZE + 1 &&
           memcmp(own.base, series_of(head), KEY_NAME_SERIES_SIZE) == 0;
}

QH_RESULT named_may(const struct object *head, const struct object *key, enum object_use use,
                    bool was_newest, const char **ret_why)
{
    uint64_t version = named_version(key);
    uint64_t least = object_ulong(head, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0);
    uint64_t least_new = object_ulong(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
    struct bytes name = named_name(head);

    if (object_flag(head, CKA_QUADHSM_DISABLED)) {
        *ret_why = explain_text("the key is disabled: run quadhsm key enable %.*s", (int)name.size,
                                (const char *)name.base);
        return QH_EKEYUSE;
    }
    if (was_newest) {
        return QH_OK;
    }
    if (version < least) {
        *ret_why = explain_text("version %" PRIu64 " is too old, the minimum is %" PRIu64
                                ": lower it with quadhsm key set %.*s --min-decrypt-version",
                                version, least, (int)name.size, (const char *)name.base);
        return QH_EKEYUSE;
    }
    if (!object_use_opens(use) && version < (least_new > 0 ? least_new : named_version(head))) {
        *ret_why = explain_text("version %" PRIu64 " was rotated, and only decrypts and verifies: "
                                "use the newest version, or allow this one with quadhsm key set "
                                "%.*s --min-encrypt-version",
                                version, (int)name.size, (const char *)name.base);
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
        if (bytes_compare(value_of(key, same[i]), value_of(other, same[i])) != 0) {
            return false;
        }
    }
    return key->key_type != CKK_RSA ||
           material_bits(value_of(key, CKA_MODULUS)) == material_bits(value_of(other, CKA_MODULUS));
}

/* ---- making ---- */

static void put_id(struct draft *draft, const uint8_t id[OBJECT_ID_SIZE])
{
    (void)sodium_bin2hex(draft->unique_id, sizeof draft->unique_id, id, OBJECT_ID_SIZE);
    draft_put(draft, CKA_UNIQUE_ID,
              (struct bytes){(const uint8_t *)draft->unique_id, sizeof draft->unique_id - 1});
}

/* The label is the name with @suffix, and then @version unless that is 0. */
static void put_label(struct draft *draft, struct bytes name, const char *suffix, uint64_t version,
                      char room[KEY_NAME_LABEL_ROOM])
{
    /* With a precision of zero, printf() writes no digit for 0. */
    (void)snprintf(room, KEY_NAME_LABEL_ROOM, "%.*s%s%.0" PRIu64, (int)name.size,
                   (const char *)name.base, suffix, version);
    draft_put(draft, CKA_LABEL, (struct bytes){(const uint8_t *)room, strlen(room)});
}

static QH_RESULT finish(struct draft *draft, enum qh_err err, struct object **ret_object)
{
    if (err == QH_OK) {
        err = draft_finish(draft, ret_object);
    }
    draft_close(draft);
    return err;
}

QH_RESULT named_begin(const struct secret *partition_key, struct bytes name,
                      const struct object *first, const struct object *public, uint64_t now_unix_s,
                      struct object **ret_head)
{
    static const uint8_t application[] = KEY_NAME_APPLICATION;
    const struct object *parts[] = {[KEY_NAME_KEY] = first, [KEY_NAME_PUBLIC] = public};
    uint8_t id[OBJECT_ID_SIZE], series[HEAD_SERIES_SIZE];
    char label[KEY_NAME_LABEL_ROOM];
    struct draft draft;

    randombytes_buf(series, sizeof series);
    for (size_t i = 0; i < 2 && parts[i] != NULL; i++) {
        QH_ASSERT(object_unique_id(value_of(parts[i], CKA_UNIQUE_ID),
                                   series + KEY_NAME_SERIES_SIZE + i * OBJECT_ID_SIZE));
    }
    named_id(partition_key, name, id);
    draft_init(&draft, CKO_DATA, CK_UNAVAILABLE_INFORMATION);
    put_id(&draft, id);
    put_label(&draft, name, KEY_NAME_SUFFIX, 0, label);
    draft_put_flag(&draft, CKA_TOKEN, true);
    draft_put_flag(&draft, CKA_PRIVATE, true);
    draft_put_flag(&draft, CKA_COPYABLE, false);
    draft_put(&draft, CKA_APPLICATION, (struct bytes){application, sizeof application - 1});
    draft_put(&draft, CKA_QUADHSM_NAME, name);
    draft_put(&draft, CKA_QUADHSM_SERIES, (struct bytes){series, sizeof series});
    draft_put_ulong(&draft, CKA_QUADHSM_CREATED_AT, now_unix_s);
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        if (object_attribute(first, settings[i]) != NULL) {
            draft_put(&draft, settings[i], value_of(first, settings[i]));
        }
    }
    return finish(&draft, QH_OK, ret_head);
}

QH_RESULT named_advance(const struct object *head, uint64_t version, uint64_t now_unix_s,
                        struct object **ret_head)
{
    struct draft draft;
    enum qh_err err = draft_init_from(&draft, head);

    draft_put_ulong(&draft, CKA_QUADHSM_VERSION, version);
    draft_put_ulong(&draft, CKA_QUADHSM_ROTATED_AT, now_unix_s);
    return finish(&draft, err, ret_head);
}

QH_RESULT named_join(const struct object *head, const struct object *key, uint64_t version,
                     enum key_name_part part, uint64_t now_unix_s, struct object **ret_key)
{
    uint8_t id[OBJECT_ID_SIZE], series[KEY_NAME_SERIES_SIZE + 1];
    char label[KEY_NAME_LABEL_ROOM];
    struct bytes name = named_name(head);
    struct object *joined = NULL;
    struct draft draft;
    enum qh_err err = draft_init_from(&draft, key);

    named_version_id(head, version, part, id);
    put_id(&draft, id);
    memcpy(series, series_of(head), KEY_NAME_SERIES_SIZE);
    series[KEY_NAME_SERIES_SIZE] = (uint8_t)part;
    draft_put(&draft, CKA_QUADHSM_SERIES, (struct bytes){series, sizeof series});
    draft_put(&draft, CKA_QUADHSM_NAME, name);
    draft_put_ulong(&draft, CKA_QUADHSM_VERSION, version);
    draft_put_ulong(&draft, CKA_QUADHSM_STATE, lifecycle_state(key));
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        draft_remove(&draft, settings[i]);
    }
    if (part == KEY_NAME_HMAC || version < named_version(head)) {
        put_label(&draft, name, part == KEY_NAME_HMAC ? ":hmac:v" : ":v", version, label);
    } else if (value_of(key, CKA_LABEL).size == 0) {
        draft_put(&draft, CKA_LABEL, name);
    }
    err = finish(&draft, err, &joined);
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

QH_RESULT named_retire(const struct object *key, struct object **ret_key)
{
    char label[KEY_NAME_LABEL_ROOM];
    struct draft draft;
    enum qh_err err = draft_init_from(&draft, key);

    put_label(&draft, named_name(key), ":v", named_version(key), label);
    return finish(&draft, err, ret_key);
}
