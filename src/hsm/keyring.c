/* Derives and uses the keys that come from the cluster master key. */
#include "hsm/keyring.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "base/scoped.h"
#include "crypto/core/scoped.h"
#include "crypto/core/seal.h"

#define KEYRING_CLUSTER_SIZE 16u

enum purpose {
    RECORDS,
    TICKETS,
    MEMBERS,
    WRAPPING,
    ONCE,
    RECEIPTS,
    HISTORY,
    AUDIT,
    OBJECTS,
    PURPOSES
};

/* The contexts of the derivation. Stored data depends on them. */
static const char *const contexts[PURPOSES] = {
    [RECORDS] = "records",   [TICKETS] = "tickets", [MEMBERS] = "members",
    [WRAPPING] = "wrapping", [ONCE] = "once",       [RECEIPTS] = "receipts",
    [HISTORY] = "history",   [AUDIT] = "audit",     [OBJECTS] = "objects"};

struct keyring {
    uint8_t cluster[KEYRING_CLUSTER_SIZE];
    struct secret *keys[PURPOSES];
};

_Static_assert(KEYRING_CMK_SIZE == SEAL_KEY_SIZE, "the cluster key is one to derive from");
_Static_assert(SEAL_MAC_SIZE == SEAL_KEY_SIZE, "a MAC can serve as a key");

QH_RESULT keyring_new(const struct secret *cmk, const uint8_t cluster[16],
                      struct keyring **ret_keyring)
{
    struct keyring *keyring;
    enum qh_err err = QH_OK;

    if (secret_size(cmk) != KEYRING_CMK_SIZE) {
        return QH_EINVAL;
    }
    keyring = calloc(1, sizeof *keyring);
    if (keyring == NULL) {
        return QH_ENOMEM;
    }
    memcpy(keyring->cluster, cluster, KEYRING_CLUSTER_SIZE);
    for (unsigned i = 0; i < PURPOSES && err == QH_OK; i++) {
        err = seal_derive(cmk, contexts[i], 0, &keyring->keys[i]);
    }
    if (err != QH_OK) {
        keyring_free(keyring);
        return err;
    }
    *ret_keyring = keyring;
    return QH_OK;
}

void keyring_free(struct keyring *keyring)
{
    if (keyring == NULL) {
        return;
    }
    for (unsigned i = 0; i < PURPOSES; i++) {
        secret_free(keyring->keys[i]);
    }
    free(keyring);
}

const uint8_t *keyring_cluster(const struct keyring *keyring)
{
    return keyring->cluster;
}

const struct secret *keyring_ticket_key(const struct keyring *keyring)
{
    return keyring->keys[TICKETS];
}

const struct secret *keyring_once_key(const struct keyring *keyring)
{
    return keyring->keys[ONCE];
}

const struct secret *keyring_receipt_key(const struct keyring *keyring)
{
    return keyring->keys[RECEIPTS];
}

const struct secret *keyring_history_key(const struct keyring *keyring)
{
    return keyring->keys[HISTORY];
}

const struct secret *keyring_audit_key(const struct keyring *keyring)
{
    return keyring->keys[AUDIT];
}

/* ---- sealed records ---- */

static QH_RESULT seal(const struct secret *key, const struct seal_place *place, struct bytes plain,
                      struct buffer *ret_value)
{
    enum qh_err err = buffer_new(plain.size + SEAL_OVERHEAD, ret_value);

    if (err == QH_OK) {
        /* This cannot fail, because there is enough room. */
        QH_ASSERT(seal_close(key, place, plain, ret_value->base, ret_value->size,
                             &ret_value->size) == QH_OK);
    }
    return err;
}

QH_RESULT keyring_seal(const struct keyring *keyring, struct bytes record_key, uint64_t counter,
                       struct bytes plain, struct buffer *ret_value)
{
    struct seal_place place = {keyring->cluster, record_key, counter};

    if (plain.size == 0) {
        return QH_EINVAL;
    }
    if (plain.size > STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD) {
        return explain_limit(NULL, "a record has at most %u bytes", STORE_VALUE_SIZE_MAX);
    }
    return seal(keyring->keys[RECORDS], &place, plain, ret_value);
}

QH_RESULT keyring_open_in(const struct keyring *keyring, struct bytes record_key,
                          struct bytes value, struct secret *room, size_t *ret_size)
{
    struct seal_place place = {.cluster = keyring->cluster, .record_key = record_key};

    return seal_open(keyring->keys[RECORDS], &place, value, secret_bytes(room), secret_size(room),
                     ret_size);
}

QH_RESULT keyring_open(const struct keyring *keyring, struct bytes record_key, struct bytes value,
                       struct secret **ret_plain, uint64_t *ret_counter)
{
    struct seal_place place = {.cluster = keyring->cluster, .record_key = record_key};
    uint64_t counter;
    enum qh_err err = seal_counter(value, &counter);

    if (err == QH_OK) {
        err = seal_open_secret(keyring->keys[RECORDS], &place, value, ret_plain);
    }
    if (err == QH_OK && ret_counter != NULL) {
        *ret_counter = counter;
    }
    return err;
}

/* ---- signed records ---- */

/* The signed bytes: cluster, u16 size of the record's key, this key, the plaintext. */
static QH_RESULT signed_data(const struct keyring *keyring, struct bytes record_key,
                             struct bytes plain, struct buffer *ret_data)
{
    size_t room = KEYRING_CLUSTER_SIZE + 2 + record_key.size + plain.size;
    struct bytes_writer writer;
    uint8_t *base = malloc(room);

    QH_ASSERT(record_key.size <= STORE_KEY_SIZE_MAX);
    if (base == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, base, room);
    bytes_write_span(&writer, keyring->cluster, KEYRING_CLUSTER_SIZE);
    bytes_write_u16(&writer, (uint16_t)record_key.size);
    bytes_write_span(&writer, record_key.base, record_key.size);
    bytes_write_span(&writer, plain.base, plain.size);
    QH_ASSERT(!writer.failed);
    *ret_data = (struct buffer){base, room};
    return QH_OK;
}

QH_RESULT keyring_sign(const struct keyring *keyring, struct bytes record_key, struct bytes plain,
                       struct buffer *ret_value)
{
    SCOPED(buffer_free) struct buffer data = {0};
    enum qh_err err;

    if (plain.size > STORE_VALUE_SIZE_MAX - SEAL_MAC_SIZE) {
        return explain_limit(NULL, "a record has at most %u bytes", STORE_VALUE_SIZE_MAX);
    }
    err = signed_data(keyring, record_key, plain, &data);
    err = err == QH_OK ? buffer_new(SEAL_MAC_SIZE + plain.size, ret_value) : err;
    if (err != QH_OK) {
        return err;
    }
    seal_mac(keyring->keys[MEMBERS], buffer_bytes(data), ret_value->base);
    if (plain.size > 0) {
        memcpy(ret_value->base + SEAL_MAC_SIZE, plain.base, plain.size);
    }
    return QH_OK;
}

QH_RESULT keyring_open_signed(const struct keyring *keyring, struct bytes record_key,
                              struct bytes value, struct bytes *ret_plain)
{
    struct bytes plain;
    SCOPED(buffer_free) struct buffer data = {0};
    enum qh_err err = QH_OK;

    if (value.size < SEAL_MAC_SIZE || value.size > STORE_VALUE_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    plain = (struct bytes){value.base + SEAL_MAC_SIZE, value.size - SEAL_MAC_SIZE};
    if (keyring != NULL) {
        err = signed_data(keyring, record_key, plain, &data);
    }
    if (keyring != NULL && err == QH_OK) {
        err = seal_mac_check(keyring->keys[MEMBERS], buffer_bytes(data),
                             (struct bytes){value.base, SEAL_MAC_SIZE});
    }
    if (err == QH_OK) {
        *ret_plain = plain;
    }
    return err;
}

/* ---- partition keys ---- */

QH_RESULT keyring_partition_wrap(const struct keyring *keyring,
                                 const uint8_t partition[PARTITION_ID_SIZE],
                                 const struct secret *key, struct buffer *ret_wrapped)
{
    struct seal_place place = {keyring->cluster, {partition, PARTITION_ID_SIZE}, 0};

    return seal(keyring->keys[WRAPPING], &place, (struct bytes){secret_view(key), SEAL_KEY_SIZE},
                ret_wrapped);
}

QH_RESULT keyring_partition_new(const struct keyring *keyring,
                                const uint8_t partition[PARTITION_ID_SIZE], struct secret **ret_key,
                                struct buffer *ret_wrapped)
{
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err = secret_new(SEAL_KEY_SIZE, &key);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(key), SEAL_KEY_SIZE);
        err = keyring_partition_wrap(keyring, partition, key, ret_wrapped);
    }
    return scoped_give(err, &key, ret_key);
}

QH_RESULT keyring_partition_open(const struct keyring *keyring,
                                 const uint8_t partition[PARTITION_ID_SIZE], struct bytes wrapped,
                                 struct secret **ret_key)
{
    struct seal_place place = {keyring->cluster, {partition, PARTITION_ID_SIZE}, 0};

    if (wrapped.size != SEAL_KEY_SIZE + SEAL_OVERHEAD) {
        return QH_EMALFORMED;
    }
    return seal_open_secret(keyring->keys[WRAPPING], &place, wrapped, ret_key);
}

QH_RESULT keyring_partition_seal_key(const struct keyring *keyring,
                                     const struct secret *partition_key, bool resealed,
                                     struct secret **ret_key)
{
    struct bytes value = {secret_view(partition_key), SEAL_KEY_SIZE};
    enum qh_err err = secret_from(value.base, value.size, ret_key);

    if (err == QH_OK && resealed) {
        seal_mac(keyring->keys[OBJECTS], value, secret_bytes(*ret_key));
    }
    return err;
}
