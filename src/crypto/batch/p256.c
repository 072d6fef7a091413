/* Batches ECDSA signatures with P-256 keys. */
#include "crypto/batch/p256.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/obj_mac.h>
#include <openssl/rand.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/der.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/check.h"
#include "crypto/mech/mech_private.h"

#define SIZE P256X8_SIZE
#define SIGNATURE_SIZE (2 * SIZE)
/* OpenSSL's generator takes almost the same time for many bytes as for a few. */
#define RANDOMS 64u

struct entry {
    struct mech_batch_job job;
    EVP_PKEY *pkey;
    uint8_t hash[SIZE];
};

/* The secret part of a batch. */
struct room {
    uint8_t values[MECH_P256_MAX][SIZE]; /* private keys */
    uint8_t randoms[RANDOMS][SIZE];      /* each for one nonce */
};

struct mech_p256 {
    unsigned count, randoms_left;
    struct entry entries[MECH_P256_MAX];
    struct secret *secret; /* a struct room */
};

static struct room *room_of(struct mech_p256 *batch)
{
    return (struct room *)(void *)secret_bytes(batch->secret);
}

QH_RESULT mech_p256_new(struct mech_p256 **ret_batch)
{
    struct mech_p256 *batch;
    enum qh_err err = p256x8_begin();

    if (err != QH_OK) {
        return err;
    }
    batch = calloc(1, sizeof *batch);
    if (batch == NULL) {
        return QH_ENOMEM;
    }
    err = secret_new(sizeof(struct room), &batch->secret);
    if (err != QH_OK) {
        free(batch);
        return err;
    }
    *ret_batch = batch;
    return QH_OK;
}

void mech_p256_free(struct mech_p256 *batch)
{
    if (batch != NULL) {
        QH_ASSERT(batch->count == 0);
        secret_free(batch->secret);
        free(batch);
    }
}

bool mech_p256_is_full(const struct mech_p256 *batch)
{
    return batch->count == MECH_P256_MAX;
}

/* ---- before ---- */

/* Cache the private value in the key, because OpenSSL takes microseconds to export it. */
static const uint8_t *value_of(struct key *key)
{
    SCOPED_BY(BN_clear_free) BIGNUM *number = NULL;

    if (key->value != NULL) {
        return key->value;
    }
    number = BN_secure_new();
    if (number != NULL &&
        EVP_PKEY_get_bn_param(key->pkey, OSSL_PKEY_PARAM_PRIV_KEY, &number) == 1) {
        key->value = OPENSSL_secure_malloc(SIZE);
    }
    if (key->value != NULL) {
        QH_ASSERT(BN_bn2binpad(number, key->value, (int)SIZE) == (int)SIZE);
    }
    return key->value;
}

/* Refill before the first entry of a batch, so that there are enough for the whole batch. */
static bool draw_randoms(struct mech_p256 *batch)
{
    if (batch->count == 0 && batch->randoms_left < MECH_P256_MAX) {
        if (RAND_priv_bytes_ex(library_context(), room_of(batch)->randoms[0], RANDOMS * SIZE, 0) !=
            1) {
            return false;
        }
        batch->randoms_left = RANDOMS;
    }
    return true;
}

/* Take the leftmost bytes of a long hash. Pad a short hash with leading zeroes, which keep its
 * value. */
static void take_hash(struct entry *entry, struct bytes hash)
{
    size_t size = hash.size < SIZE ? hash.size : SIZE;

    memset(entry->hash, 0, SIZE - size);
    memcpy(entry->hash + SIZE - size, hash.base, size);
}

bool mech_p256_add(struct mech_p256 *batch, struct key *key, const struct mech_params *params,
                   const struct mech_batch_job *job)
{
    struct entry *entry = &batch->entries[batch->count];
    uint8_t hash[KEY_HASH_SIZE_MAX];
    struct mech_call call;
    const uint8_t *value;

    if (mech_p256_is_full(batch) || key->type != CKK_EC || key->curve == NULL ||
        key->curve->nid != NID_X9_62_prime256v1 || job->decrypt || job->room < SIGNATURE_SIZE) {
        return false;
    }
    if (mech_begin(key, params, CKF_SIGN, KEY_SIGN, job->data, &call) != QH_OK ||
        mech_hash_first(&call, hash) != QH_OK || call.data.size == 0 || !draw_randoms(batch)) {
        return false;
    }
    value = value_of(key);
    if (value == NULL) {
        return false;
    }
    take_hash(entry, call.data);
    memcpy(room_of(batch)->values[batch->count], value, SIZE);
    (void)EVP_PKEY_up_ref(key->pkey);
    entry->pkey = key->pkey;
    entry->job = *job;
    batch->count++;
    return true;
}

/* ---- the signatures ---- */

/* Sign one entry with OpenSSL instead, and check that signature too. */
static enum qh_err sign_alone(const struct entry *entry)
{
    SCOPED_BY(EVP_PKEY_CTX_free)
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_pkey(library_context(), entry->pkey, NULL);
    uint8_t der[DER_PAIR_ROOM];
    size_t size = sizeof der;

    if (ctx == NULL || EVP_PKEY_sign_init(ctx) != 1 ||
        EVP_PKEY_sign(ctx, der, &size, entry->hash, SIZE) != 1 || EVP_PKEY_verify_init(ctx) != 1 ||
        EVP_PKEY_verify(ctx, der, size, entry->hash, SIZE) != 1 ||
        der_to_pair((struct bytes){der, size}, SIZE, entry->job.out) != QH_OK) {
        return material_error(QH_ESYSTEM);
    }
    return QH_OK;
}

static unsigned sign_together(struct mech_p256 *batch)
{
    struct room *room = room_of(batch);
    struct p256x8_job jobs[MECH_P256_MAX];

    for (unsigned i = 0; i < batch->count; i++) {
        jobs[i] = (struct p256x8_job){.value = room->values[i],
                                      .hash = batch->entries[i].hash,
                                      .random = room->randoms[--batch->randoms_left],
                                      .signature = batch->entries[i].job.out};
    }
    return p256x8_run(jobs, batch->count);
}

unsigned mech_p256_run(struct mech_p256 *batch)
{
    unsigned count = batch->count, wrong = 0, good = count > 0 ? sign_together(batch) : 0;
    struct room *room = room_of(batch);

    sodium_memzero(room->values, count * SIZE);
    sodium_memzero(room->randoms[batch->randoms_left], count * SIZE);
    batch->count = 0;
    for (unsigned i = 0; i < count; i++) {
        const struct entry *entry = &batch->entries[i];
        enum qh_err err = QH_OK;

        if ((good >> i & 1) == 0) {
            err = sign_alone(entry);
        }
        /* Without a locked stack nothing was computed, and the processor is not to blame. */
        if ((good >> i & 1) == 0 && (good != 0 || p256x8_begin() == QH_OK)) {
            mech_check_count_wrong();
            wrong++;
        }
        EVP_PKEY_free(entry->pkey);
        entry->job.done(entry->job.caller, err, SIGNATURE_SIZE);
    }
    return wrong;
}
