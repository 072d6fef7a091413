/* Builds the keys of records, and seals and opens their messages. The plaintext is u8 version (1),
 * then the packed message. */
#include "hsm/record.h"

#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "base/number.h"
#include "base/secret.h"
#include "crypto/core/seal.h"
#include "hsm/record_kinds.h"
#include "wire/frame.h"

#define RECORD_VERSION 1u
#define OBJECT_KEY_SIZE (2u + PARTITION_ID_SIZE + 1u + OBJECT_ID_SIZE)
#define UNTIL_SIZE 8u
#define DELETED_KEY_SIZE (2u + UNTIL_SIZE + 1u + PARTITION_ID_SIZE)
#define DESTROYED_KEY_SIZE (DELETED_KEY_SIZE + 1u + OBJECT_ID_SIZE)

/* ---- keys ---- */

static struct record_key key_add(struct record_key key, const void *base, size_t size)
{
    QH_ASSERT(size <= sizeof key.base - key.size);
    memcpy(key.base + key.size, base, size);
    key.size += size;
    return key;
}

static struct record_key key_below(struct record_key key, const void *base, size_t size)
{
    return key_add(key_add(key, "/", 1), base, size);
}

static struct record_key key_make(const char *prefix, const void *id, size_t id_size)
{
    return key_add(key_add((struct record_key){.size = 0}, prefix, strlen(prefix)), id, id_size);
}

/* The number is big-endian, so that keys are sorted by it. */
static struct record_key key_of_number(const char *prefix, uint64_t number)
{
    uint8_t encoded[8];

    number_put_big(encoded, sizeof encoded, number);
    return key_make(prefix, encoded, sizeof encoded);
}

/* Each row below defines the function of record.h for a key with at most one variable part. */
#define KEY_FIXED(name, text)         \
    struct record_key name(void)      \
    {                                 \
        return key_make(text, "", 0); \
    }
#define KEY_OF_ID(name, prefix, size)              \
    struct record_key name(const uint8_t id[size]) \
    {                                              \
        return key_make(prefix, id, size);         \
    }
#define KEY_OF_NUMBER(name, prefix)           \
    struct record_key name(uint64_t number)   \
    {                                         \
        return key_of_number(prefix, number); \
    }

KEY_FIXED(record_key_settings, "c/settings")
KEY_FIXED(record_key_authority, "c/ca")
KEY_FIXED(record_key_format, "c/format")
KEY_FIXED(record_key_former, "c/former")
KEY_FIXED(record_key_freeze, "c/freeze")
KEY_FIXED(record_key_stolen, "c/stolen")
KEY_FIXED(record_key_removals, "c/removed")
KEY_FIXED(record_key_backup, "c/backup")
KEY_FIXED(record_key_copy, "c/copy")
KEY_FIXED(record_key_unlock, "c/unlock")
KEY_FIXED(record_key_audit, "c/audit")
KEY_FIXED(record_key_retention, "c/retention")
KEY_FIXED(record_key_exported, "c/exported")
KEY_OF_ID(record_key_token, "c/t/", 16)
KEY_OF_ID(record_key_client, "a/", CLIENT_ID_SIZE)
KEY_OF_ID(record_key_succession, "f/", CLIENT_ID_SIZE)
KEY_OF_ID(record_key_issued, "i/", CLIENT_ID_SIZE)
KEY_OF_ID(record_key_user, "w/", USER_ID_SIZE)
KEY_OF_ID(record_key_issuer, "t/", ISSUER_ID_SIZE)
KEY_OF_ID(record_key_approval, "q/", 16)
KEY_OF_ID(record_key_votes, "b/", 16)
KEY_OF_ID(record_key_partition, "p/", PARTITION_ID_SIZE)
KEY_OF_ID(record_key_returning, "u/", PARTITION_ID_SIZE)
KEY_OF_ID(record_key_name_guard, "s/name/", 2)
KEY_OF_ID(record_key_protected, "y/", PARTITION_ID_SIZE)
KEY_OF_NUMBER(record_key_node, "n/")
KEY_OF_NUMBER(record_key_removed, "x/")
KEY_OF_NUMBER(record_key_member, "m/")
KEY_OF_NUMBER(record_key_seen, "v/")
KEY_OF_NUMBER(record_key_block, "h/")

struct record_key record_key_logins(const uint8_t partition[PARTITION_ID_SIZE], uint32_t role)
{
    QH_ASSERT(role <= UINT8_MAX);
    return key_below(key_make("l/", partition, PARTITION_ID_SIZE), &(uint8_t){(uint8_t)role}, 1);
}

struct record_key record_key_object(const uint8_t partition[PARTITION_ID_SIZE],
                                    const uint8_t object[OBJECT_ID_SIZE])
{
    return key_add(record_prefix_objects(partition), object, OBJECT_ID_SIZE);
}

struct record_key record_key_deleted(uint64_t until_unix_s, const uint8_t id[PARTITION_ID_SIZE])
{
    return key_below(key_of_number("d/", until_unix_s), id, PARTITION_ID_SIZE);
}

struct record_key record_key_destroyed(uint64_t until_unix_s,
                                       const uint8_t partition[PARTITION_ID_SIZE],
                                       const uint8_t object[OBJECT_ID_SIZE])
{
    return key_below(key_below(key_of_number("k/", until_unix_s), partition, PARTITION_ID_SIZE),
                     object, OBJECT_ID_SIZE);
}

struct record_key record_key_event(uint64_t revision, const uint8_t random[8])
{
    return key_below(key_of_number("e/", revision), random, 8);
}

struct record_key record_prefix_older(enum hsm_role role)
{
    return key_make("g/", &(uint8_t){(uint8_t)role}, 1);
}

struct record_key record_key_older(enum hsm_role role, uint64_t first_event)
{
    struct record_key number = key_of_number("", first_event);

    return key_add(record_prefix_older(role), number.base, number.size);
}

uint64_t record_event_revision(struct bytes key)
{
    return key.size >= 10 ? number_get_big(key.base + 2, 8) : 0;
}

struct record_key record_prefix(const char *letter)
{
    return key_make(letter, "/", 1);
}

struct record_key record_prefix_objects(const uint8_t partition[PARTITION_ID_SIZE])
{
    return key_add(key_make("o/", partition, PARTITION_ID_SIZE), "/", 1);
}

void record_scan(const struct store *store, struct record_key prefix, store_visit visit, void *data)
{
    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit, data);
}

uint64_t record_count(const struct store *store, struct record_key prefix)
{
    return store_count_prefix(store, record_key_bytes(&prefix));
}

bool record_key_is_object(struct bytes key, const uint8_t **ret_partition,
                          const uint8_t **ret_object)
{
    if (key.size != OBJECT_KEY_SIZE || key.base[0] != 'o' || key.base[1] != '/' ||
        key.base[2 + PARTITION_ID_SIZE] != '/') {
        return false;
    }
    *ret_partition = key.base + 2;
    *ret_object = key.base + 2 + PARTITION_ID_SIZE + 1;
    return true;
}

bool record_key_is_trash(struct bytes key, struct record_trash *ret_trash)
{
    bool destroyed = key.size == DESTROYED_KEY_SIZE && key.base[0] == 'k';

    if ((!destroyed && (key.size != DELETED_KEY_SIZE || key.base[0] != 'd')) ||
        key.base[1] != '/') {
        return false;
    }
    ret_trash->until_unix_s = number_get_big(key.base + 2, 8);
    ret_trash->partition = key.base + 2 + UNTIL_SIZE + 1;
    ret_trash->object = destroyed ? ret_trash->partition + PARTITION_ID_SIZE + 1 : NULL;
    return true;
}

static bool key_is_signed(struct bytes key)
{
    const struct record_kind *kind = record_kinds_find(key);

    return kind != NULL && kind->form == RECORD_SIGNED;
}

/* ---- values ---- */

static QH_RESULT message_pack(const ProtobufCMessage *message, struct secret **ret_plain)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    enum qh_err err;

    if (size >= STORE_VALUE_SIZE_MAX) {
        return explain_limit(NULL, "a record has at most %u bytes", STORE_VALUE_SIZE_MAX);
    }
    err = secret_new(1 + size, ret_plain);
    if (err == QH_OK) {
        secret_bytes(*ret_plain)[0] = RECORD_VERSION;
        (void)protobuf_c_message_pack(message, secret_bytes(*ret_plain) + 1);
    }
    return err;
}

static QH_RESULT message_unpack(struct bytes plain, const ProtobufCMessageDescriptor *type,
                                ProtobufCMessage **ret_message)
{
    if (plain.size == 0) {
        return QH_EMALFORMED;
    }
    if (plain.base[0] != RECORD_VERSION) {
        return QH_EVERSION;
    }
    return wire_unpack(type, (struct bytes){plain.base + 1, plain.size - 1}, ret_message);
}

QH_RESULT record_seal(const struct keyring *keyring, const struct record_key *key, struct bytes old,
                      const ProtobufCMessage *message, struct buffer *ret_value)
{
    SECRET_SCOPED struct secret *packed = NULL;
    struct bytes plain;
    uint64_t counter = 0;
    enum qh_err err = message_pack(message, &packed);

    if (err != QH_OK) {
        return err;
    }
    plain = (struct bytes){secret_view(packed), secret_size(packed)};
    if (key_is_signed(record_key_bytes(key))) {
        return keyring_sign(keyring, record_key_bytes(key), plain, ret_value);
    }
    if (old.size > 0) {
        err = seal_counter(old, &counter);
        if (err != QH_OK) {
            return err;
        }
        counter++;
    }
    return keyring_seal(keyring, record_key_bytes(key), counter, plain, ret_value);
}

QH_RESULT record_open_in(const struct keyring *keyring, struct bytes key, struct bytes value,
                         struct secret *room, const ProtobufCMessageDescriptor *type,
                         ProtobufCMessage **ret_message)
{
    struct bytes plain = {0};
    enum qh_err err;

    if (key_is_signed(key)) {
        err = keyring_open_signed(keyring, key, value, &plain);
    } else {
        QH_ASSERT(keyring != NULL);
        err = keyring_open_in(keyring, key, value, room, &plain.size);
        plain.base = secret_view(room);
    }
    return err == QH_OK ? message_unpack(plain, type, ret_message) : err;
}

QH_RESULT record_open(const struct keyring *keyring, struct bytes key, struct bytes value,
                      const ProtobufCMessageDescriptor *type, ProtobufCMessage **ret_message)
{
    SECRET_SCOPED struct secret *room = NULL;

    if (!key_is_signed(key)) {
        enum qh_err err;

        /* Sealed values are always larger. */
        if (value.size <= SEAL_OVERHEAD) {
            return QH_EMALFORMED;
        }
        err = secret_new(value.size - SEAL_OVERHEAD, &room);
        if (err != QH_OK) {
            return err == QH_ELIMIT ? QH_EMALFORMED : err;
        }
    }
    return record_open_in(keyring, key, value, room, type, ret_message);
}

QH_RESULT record_load(const struct keyring *keyring, const struct store *store,
                      const struct record_key *key, const ProtobufCMessageDescriptor *type,
                      ProtobufCMessage **ret_message, struct store_record *ret_record)
{
    struct store_record record;
    enum qh_err err;

    if (!store_get(store, record_key_bytes(key), &record)) {
        return QH_ENOTFOUND;
    }
    err = record_open(keyring, record_key_bytes(key), record.value, type, ret_message);
    if (err == QH_OK && ret_record != NULL) {
        *ret_record = record;
    }
    return err;
}
