/* Checks that each key of a cluster opens, and that each pair matches. */
#include "hsm/drill/key_check.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "crypto/mech/check.h"
#include "hsm/named.h"
#include "hsm/record.h"
#include "wire/frame.h"

#define HASH_SIZE 16u

/* A private or public key that waits to be paired. */
struct half {
    uint8_t group[HASH_SIZE];
    uint8_t public_key[HASH_SIZE];
    uint8_t id[OBJECT_ID_SIZE];
    bool is_private;
    bool matched;
};

struct walk {
    struct key_check *check;
    const struct keyring *keyring;
    const uint8_t *cluster;
    const struct store *store;
    struct secret *room;
    enum qh_err err; /* of a scan */
    /* The partition that is being checked. */
    const uint8_t *partition;
    const struct secret *partition_key;
    struct key_check_partition *counts;
    struct half *halves;
    size_t half_count;
};

static bool is_fault_of_machine(enum qh_err err)
{
    return err == QH_ENOMEM || err == QH_ESYSTEM;
}

/* @object is NULL if its record does not open. */
static QH_RESULT add_failure(struct walk *walk, const uint8_t *id, const struct object *object,
                             bool destroyed, const char *problem)
{
    struct key_check *check = walk->check;
    struct key_check_failure failure = {
        .partition = check->partition_count - 1, .destroyed = destroyed, .problem = problem};
    struct bytes label = object != NULL ? object_bytes(object, CKA_LABEL) : (struct bytes){NULL, 0};

    if (!ARRAY_GROW(check->failures, check->failure_count)) {
        return QH_ENOMEM;
    }
    memcpy(failure.object, id, OBJECT_ID_SIZE);
    if (label.size > 0) {
        (void)snprintf(failure.label, sizeof failure.label, "%.*s", (int)label.size,
                       (const char *)label.base);
    }
    check->failures[check->failure_count++] = failure;
    walk->counts->failed++;
    return QH_OK;
}

/* ---- one key ---- */

static bool is_half(const struct object *object)
{
    return object->object_class == CKO_PRIVATE_KEY || object->object_class == CKO_PUBLIC_KEY;
}

static bool is_key(const struct object *object)
{
    return is_half(object) || object->object_class == CKO_SECRET_KEY;
}

static QH_RESULT test_check_value(const struct object *key, struct bytes material)
{
    struct bytes stated = object_bytes(key, CKA_CHECK_VALUE);
    uint8_t value[3];
    enum qh_err err = mech_check_value(key->key_type, material, value);

    if (err != QH_OK || stated.size == 0) {
        return err;
    }
    return bytes_compare(stated, (struct bytes){value, sizeof value}) == 0 ? QH_OK : QH_ESIGNATURE;
}

/* Errors: QH_ESIGNATURE (the value contradicts the attributes), those of mech_check_pair(). */
static QH_RESULT test_key(const struct object *key)
{
    struct bytes public_key = object_bytes(key, CKA_PUBLIC_KEY_INFO);
    KEY_SCOPED struct key *loaded = NULL;
    struct bytes material;
    enum qh_err err;

    if (key->material == NULL) {
        return QH_EMALFORMED;
    }
    material = (struct bytes){secret_view(key->material), secret_size(key->material)};
    if (key->object_class == CKO_PRIVATE_KEY) {
        return mech_check_pair(key->key_type, material, public_key);
    }
    err = key_open(key->object_class, key->key_type, material, &loaded);
    if (err != QH_OK) {
        return err;
    }
    if (key->object_class == CKO_SECRET_KEY) {
        return test_check_value(key, material);
    }
    return bytes_compare(material, public_key) == 0 ? QH_OK : QH_ESIGNATURE;
}

static const char *describe_problem(const struct object *key, enum qh_err err)
{
    switch ((int)err) {
    case QH_ESIGNATURE:
        return is_half(key) ? "the key's value does not match its public key info"
                            : "the key's value does not match its check value";
    case QH_EUNSUPPORTED:
        return "the OpenSSL of this machine lacks the key's type";
    case QH_ESYSTEM:
        return "this machine has failed to compute with the key";
    default:
        return "the key's value is no valid key";
    }
}

/* ---- pairs ---- */

static void hash(struct bytes value, CK_ATTRIBUTE_TYPE type, uint8_t ret_hash[HASH_SIZE])
{
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
    (void)crypto_generichash_update(&state, (const uint8_t *)&type, sizeof type);
    (void)crypto_generichash_update(&state, value.base, value.size);
    (void)crypto_generichash_final(&state, ret_hash, HASH_SIZE);
}

static void hash_group(const struct object *key, uint8_t ret_hash[HASH_SIZE])
{
    uint8_t room[NAMED_PLACE_ROOM];
    CK_ATTRIBUTE_TYPE type = CKA_PUBLIC_KEY_INFO;

    if (named_part(key) != KEY_NAME_PARTS) {
        hash(named_place_bytes(named_beside(key, KEY_NAME_KEY), room), CKA_QUADHSM_NAME, ret_hash);
        return;
    }
    if (object_bytes(key, CKA_ID).size > 0) {
        type = CKA_ID;
    } else if (object_bytes(key, CKA_LABEL).size > 0) {
        type = CKA_LABEL;
    }
    hash(object_bytes(key, type), type, ret_hash);
}

static QH_RESULT add_half(struct walk *walk, const uint8_t *id, const struct object *key)
{
    struct half half = {.is_private = key->object_class == CKO_PRIVATE_KEY};

    if (!ARRAY_GROW(walk->halves, walk->half_count)) {
        return QH_ENOMEM;
    }
    hash_group(key, half.group);
    hash(object_bytes(key, CKA_PUBLIC_KEY_INFO), CKA_PUBLIC_KEY_INFO, half.public_key);
    memcpy(half.id, id, OBJECT_ID_SIZE);
    walk->halves[walk->half_count++] = half;
    return QH_OK;
}

static int compare_groups(const void *left, const void *right)
{
    const struct half *one = left, *other = right;

    return sodium_compare(one->group, other->group, HASH_SIZE);
}

static int compare_halves(const void *left, const void *right)
{
    const struct half *one = left, *other = right;
    int order = compare_groups(one, other);

    return order != 0 ? order : sodium_compare(one->public_key, other->public_key, HASH_SIZE);
}

/* Return the index after the sorted halves that are equal to the half at @first. */
static size_t end_of_run(const struct walk *walk, size_t first,
                         int (*compare)(const void *, const void *))
{
    size_t end = first + 1;

    while (end < walk->half_count && compare(&walk->halves[first], &walk->halves[end]) == 0) {
        end++;
    }
    return end;
}

/* @halves have one group and one public key. There are more than two if a half was copied. */
static void match(struct key_check_partition *counts, struct half *halves, size_t count)
{
    size_t private_count = 0, pairs;

    for (size_t i = 0; i < count; i++) {
        private_count += halves[i].is_private;
    }
    pairs = private_count < count - private_count ? private_count : count - private_count;
    for (size_t i = 0; i < count; i++) {
        halves[i].matched = pairs > 0;
    }
    counts->pairs += pairs;
    counts->keys -= pairs;
}

static QH_RESULT add_mismatch(struct walk *walk, const uint8_t *id)
{
    struct record_key key = record_key_object(walk->partition, id);
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct store_record record;
    enum qh_err err;

    (void)store_get(walk->store, record_key_bytes(&key), &record);
    err = object_open_in(walk->partition_key, walk->cluster, walk->partition, id, record.value,
                         false, walk->room, &object);
    if (err != QH_OK) {
        return err;
    }
    return add_failure(walk, id, object, false,
                       "the private key does not match the public key of its pair");
}

static QH_RESULT check_group(struct walk *walk, const struct half *halves, size_t count)
{
    bool public_is_left = false;
    enum qh_err err = QH_OK;

    for (size_t i = 0; i < count; i++) {
        public_is_left = public_is_left || (!halves[i].is_private && !halves[i].matched);
    }
    for (size_t i = 0; public_is_left && err == QH_OK && i < count; i++) {
        if (halves[i].is_private && !halves[i].matched) {
            err = add_mismatch(walk, halves[i].id);
        }
    }
    return err;
}

static QH_RESULT check_pairs(struct walk *walk)
{
    enum qh_err err = QH_OK;

    if (walk->half_count > 0) {
        qsort(walk->halves, walk->half_count, sizeof *walk->halves, compare_halves);
    }
    for (size_t first = 0, end; first < walk->half_count; first = end) {
        end = end_of_run(walk, first, compare_halves);
        match(walk->counts, walk->halves + first, end - first);
    }
    for (size_t first = 0, end; err == QH_OK && first < walk->half_count; first = end) {
        end = end_of_run(walk, first, compare_groups);
        err = check_group(walk, walk->halves + first, end - first);
    }
    return err;
}

/* ---- records ---- */

static QH_RESULT check_object(struct walk *walk, const uint8_t *id, struct bytes value,
                              bool destroyed)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err = object_open_in(walk->partition_key, walk->cluster, walk->partition, id, value,
                                     true, walk->room, &object);

    if (is_fault_of_machine(err)) {
        return err;
    }
    if (err != QH_OK) {
        return add_failure(walk, id, NULL, destroyed, "the object does not open");
    }
    if (!is_key(object)) {
        return QH_OK;
    }
    walk->counts->keys += !destroyed;
    err = test_key(object);
    if (err == QH_ENOMEM) {
        return err;
    }
    if (err != QH_OK) {
        return add_failure(walk, id, object, destroyed, describe_problem(object, err));
    }
    return is_half(object) && !destroyed ? add_half(walk, id, object) : QH_OK;
}

static bool visit_object(void *data, const struct store_record *record)
{
    struct walk *walk = data;
    const uint8_t *partition, *id;

    if (record_key_is_object(record->key, &partition, &id)) {
        walk->counts->objects++;
        walk->err = check_object(walk, id, record->value, false);
    } else {
        walk->check->damaged_records++;
    }
    return walk->err == QH_OK;
}

static bool visit_destroyed(void *data, const struct store_record *record)
{
    struct walk *walk = data;
    struct record_trash trash;

    if (record_key_is_trash(record->key, &trash) &&
        sodium_memcmp(trash.partition, walk->partition, PARTITION_ID_SIZE) == 0) {
        walk->counts->destroyed++;
        walk->err = check_object(walk, trash.object, record->value, true);
    }
    return walk->err == QH_OK;
}

static QH_RESULT check_partition(struct walk *walk, const uint8_t *id, const struct secret *key,
                                 const char *name, bool deleted)
{
    struct key_check *check = walk->check;

    if (!ARRAY_GROW(check->partitions, check->partition_count)) {
        return QH_ENOMEM;
    }
    walk->partition = id;
    walk->partition_key = key;
    walk->counts = &check->partitions[check->partition_count++];
    *walk->counts = (struct key_check_partition){.deleted = deleted};
    (void)snprintf(walk->counts->name, sizeof walk->counts->name, "%s", name);

    record_scan(walk->store, record_prefix_objects(id), visit_object, walk);
    if (walk->err == QH_OK) {
        walk->err = check_pairs(walk);
    }
    if (walk->err == QH_OK) {
        record_scan(walk->store, record_prefix("k"), visit_destroyed, walk);
    }
    free(walk->halves);
    walk->halves = NULL;
    walk->half_count = 0;
    return walk->err;
}

/* The objects of a deleted partition stay in their place. Only its own record is in the trash. */
static QH_RESULT check_deleted(struct walk *walk, const uint8_t *id, struct bytes value)
{
    struct record_key place = record_key_partition(id);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    SECRET_SCOPED struct secret *id_key = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    const Qhrec__Partition *partition;
    enum qh_err err = record_open(walk->keyring, record_key_bytes(&place), value,
                                  &qhrec__partition__descriptor, &message);

    if (err != QH_OK) {
        return err;
    }
    partition = (const Qhrec__Partition *)message;
    err = keyring_partition_open(walk->keyring, id, wire_span(partition->wrapped_key), &id_key);
    if (err == QH_OK) {
        err = keyring_partition_seal_key(walk->keyring, id_key, partition->first_reseal > 0, &key);
    }
    return err == QH_OK ? check_partition(walk, id, key, partition->name, true) : err;
}

static bool visit_deleted(void *data, const struct store_record *record)
{
    struct walk *walk = data;
    struct record_trash trash;
    enum qh_err err = QH_ECORRUPT;

    if (record_key_is_trash(record->key, &trash)) {
        err = check_deleted(walk, trash.partition, record->value);
    }
    if (is_fault_of_machine(err)) {
        walk->err = err;
    } else if (err != QH_OK) {
        walk->check->damaged_records++;
    }
    return walk->err == QH_OK;
}

QH_RESULT key_check_run(struct key_check *check, const struct keyring *keyring,
                        const uint8_t cluster[16], const struct store *store)
{
    struct walk walk = {.check = check, .keyring = keyring, .cluster = cluster, .store = store};
    struct directory *directory;

    walk.err = directory_build(keyring, store, &directory);
    if (walk.err != QH_OK) {
        return walk.err;
    }
    check->damaged_records = directory->damaged;
    walk.err = secret_new(STORE_VALUE_SIZE_MAX, &walk.room);
    for (unsigned i = 0; walk.err == QH_OK && i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        walk.err =
            check_partition(&walk, partition->id, partition->seal_key, partition->name, false);
    }
    if (walk.err == QH_OK) {
        record_scan(store, record_prefix("d"), visit_deleted, &walk);
    }
    secret_free(walk.room);
    directory_free(directory);
    return walk.err;
}

void key_check_close(struct key_check *check)
{
    free(check->partitions);
    free(check->failures);
}
