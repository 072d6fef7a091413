/* Derives keys by ECDH, with the KDFs of ANSI X9.63 and NIST SP 800-56A, and by HKDF (RFC 5869).
 * The other derivations are in derive_simple.c and sp800.c. */
#include <sodium.h>
#include <string.h>

#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

#define HKDF_BLOCKS_MAX 255u
/* Bytes of stack to wipe, because OpenSSL leaves the coordinates of X25519 there. */
#define STACK_SIZE 8192u

/* ---- ECDH ---- */

struct kdf {
    CK_EC_KDF_TYPE type;
    CK_MECHANISM_TYPE hash;
    bool count_first; /* the counter precedes the secret in SP 800-56A, but not in X9.63 */
};

static const struct kdf kdfs[] = {
    {CKD_SHA1_KDF, CKM_SHA_1, false},
    {CKD_SHA224_KDF, CKM_SHA224, false},
    {CKD_SHA256_KDF, CKM_SHA256, false},
    {CKD_SHA384_KDF, CKM_SHA384, false},
    {CKD_SHA512_KDF, CKM_SHA512, false},
    {CKD_SHA1_KDF_SP800, CKM_SHA_1, true},
    {CKD_SHA224_KDF_SP800, CKM_SHA224, true},
    {CKD_SHA256_KDF_SP800, CKM_SHA256, true},
    {CKD_SHA384_KDF_SP800, CKM_SHA384, true},
    {CKD_SHA512_KDF_SP800, CKM_SHA512, true},
    {CKD_SHA3_224_KDF, CKM_SHA3_224, false},
    {CKD_SHA3_256_KDF, CKM_SHA3_256, false},
    {CKD_SHA3_384_KDF, CKM_SHA3_384, false},
    {CKD_SHA3_512_KDF, CKM_SHA3_512, false},
    {CKD_SHA3_224_KDF_SP800, CKM_SHA3_224, true},
    {CKD_SHA3_256_KDF_SP800, CKM_SHA3_256, true},
    {CKD_SHA3_384_KDF_SP800, CKM_SHA3_384, true},
    {CKD_SHA3_512_KDF_SP800, CKM_SHA3_512, true},
};

static const struct kdf *find_kdf(CK_EC_KDF_TYPE type)
{
    for (size_t i = 0; i < sizeof kdfs / sizeof kdfs[0]; i++) {
        if (kdfs[i].type == type) {
            return &kdfs[i];
        }
    }
    return NULL;
}

bool mech_is_kdf(CK_EC_KDF_TYPE type)
{
    return type == CKD_NULL || find_kdf(type) != NULL;
}

/* Check the sizes and combinations that need no curve arithmetic. */
static enum qh_err check_ecdh(const struct mech_call *call, const struct kdf *kdf, size_t size)
{
    const struct mech_params *params = call->params;

    if (params->shared_data.size > MECH_DERIVE_DATA_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    if (kdf == NULL) {
        if (params->kdf != CKD_NULL || params->shared_data.size != 0) {
            return QH_EPARAMETER;
        }
        return size <= call->key->curve->size ? QH_OK : QH_EKEYSIZE;
    }
    return size > 0 && size <= KEY_SECRET_SIZE_MAX ? QH_OK : QH_EKEYSIZE;
}

/* The cofactor of all these curves is 1: a point on the curve is in the group. */
static enum qh_err load_peer(const struct mech_call *call, EVP_PKEY **ret_peer)
{
    const struct curve *curve = call->key->curve;
    struct material material = {.type = call->key->type, .curve = curve};
    struct bytes raw = material_unwrap_point(curve, call->params->public_data);
    uint8_t point[CURVE_POINT_SIZE_MAX];
    enum qh_err err = raw.size > 0 ? material_check_point(curve, raw, point) : QH_EPARAMETER;

    if (err == QH_OK) {
        material.point = (struct bytes){point, curve->point_size};
        err = material_load(&material, false, ret_peer);
    }
    return err == QH_EATTRVALUE || err == QH_EMALFORMED ? QH_EPARAMETER : err;
}

/* On a Montgomery curve, a point of small order gives zero, which is refused (RFC 7748, 6.1). On
 * the other curves, zero is an ordinary coordinate. */
static enum qh_err agree(const struct mech_call *call, struct secret *shared)
{
    size_t size = secret_size(shared);
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *peer = NULL;
    EVP_PKEY_CTX *ctx = NULL;
    enum qh_err err = load_peer(call, &peer);

    if (err == QH_OK) {
        err = mech_ec_context(call, &ctx);
    }
    if (err == QH_OK &&
        (EVP_PKEY_derive_set_peer_ex(ctx, peer, 0) != 1 ||
         EVP_PKEY_derive(ctx, secret_bytes(shared), &size) != 1 || size != secret_size(shared) ||
         (call->key->type == CKK_EC_MONTGOMERY &&
          sodium_is_zero(secret_view(shared), size) == 1))) {
        err = material_error(QH_EPARAMETER);
    }
    sodium_stackzero(STACK_SIZE);
    return err;
}

/* Hash the shared secret, the block counter and the shared data. */
static enum qh_err hash_block(EVP_MD_CTX *ctx, const EVP_MD *hash, const struct kdf *kdf,
                              struct bytes shared, uint32_t count, struct bytes data,
                              uint8_t ret_block[MECH_DIGEST_SIZE_MAX])
{
    const uint8_t counter[4] = {(uint8_t)(count >> 24), (uint8_t)(count >> 16),
                                (uint8_t)(count >> 8), (uint8_t)count};
    struct bytes number = {counter, sizeof counter};
    struct bytes first = kdf->count_first ? number : shared;
    struct bytes second = kdf->count_first ? shared : number;

    if (EVP_DigestInit_ex2(ctx, hash, NULL) != 1 ||
        EVP_DigestUpdate(ctx, first.base, first.size) != 1 ||
        EVP_DigestUpdate(ctx, second.base, second.size) != 1 ||
        EVP_DigestUpdate(ctx, data.base, data.size) != 1 ||
        EVP_DigestFinal_ex(ctx, ret_block, NULL) != 1) {
        return material_error(QH_ESYSTEM);
    }
    return QH_OK;
}

static enum qh_err expand_shared(const struct kdf *kdf, struct bytes shared, struct bytes data,
                                 struct secret *value)
{
    const struct key_hash *hash = key_hash_find(kdf->hash);
    SCOPED_BY(EVP_MD_free) EVP_MD *algorithm = EVP_MD_fetch(library_context(), hash->name, NULL);
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    uint8_t block[MECH_DIGEST_SIZE_MAX];
    enum qh_err err = algorithm == NULL || ctx == NULL ? material_error(QH_ENOMEM) : QH_OK;
    uint32_t count = 1;

    for (size_t at = 0; err == QH_OK && at < secret_size(value); at += hash->size) {
        size_t left = secret_size(value) - at;

        err = hash_block(ctx, algorithm, kdf, shared, count++, data, block);
        if (err == QH_OK) {
            memcpy(secret_bytes(value) + at, block, left < hash->size ? left : hash->size);
        }
    }
    sodium_memzero(block, sizeof block);
    return err;
}

static enum qh_err derive_ecdh(const struct mech_call *call, size_t size, struct secret **ret_value)
{
    SECRET_SCOPED struct secret *shared = NULL;
    SECRET_SCOPED struct secret *value = NULL;
    struct bytes all;
    const struct kdf *kdf = find_kdf(call->params->kdf);
    enum qh_err err = check_ecdh(call, kdf, size);

    if (err == QH_OK) {
        err = secret_new(call->key->curve->size, &shared);
    }
    if (err == QH_OK) {
        err = agree(call, shared);
    }
    if (err != QH_OK) {
        return err;
    }
    all = (struct bytes){secret_view(shared), secret_size(shared)};
    if (kdf == NULL) {
        size = size == 0 ? all.size : size;
        return secret_from(all.base + all.size - size, size, ret_value);
    }
    err = secret_new(size, &value);
    if (err == QH_OK) {
        err = expand_shared(kdf, all, call->params->shared_data, value);
    }
    return scoped_give(err, &value, ret_value);
}

/* ---- HKDF ---- */

/* Compute one HMAC over up to three spans. The hash was set when @mac was made. */
static enum qh_err compute_hmac(EVP_MAC_CTX *mac, struct bytes key, const struct bytes parts[3],
                                uint8_t ret_mac[MECH_DIGEST_SIZE_MAX])
{
    size_t size;

    if (EVP_MAC_init(mac, key.base, key.size, NULL) != 1) {
        return material_error(QH_ESYSTEM);
    }
    for (size_t i = 0; i < 3; i++) {
        if (parts[i].size > 0 && EVP_MAC_update(mac, parts[i].base, parts[i].size) != 1) {
            return material_error(QH_ESYSTEM);
        }
    }
    return EVP_MAC_final(mac, ret_mac, &size, MECH_DIGEST_SIZE_MAX) == 1
               ? QH_OK
               : material_error(QH_ESYSTEM);
}

/* A missing salt means as many zero bytes as the hash has. */
static enum qh_err extract(EVP_MAC_CTX *mac, const struct mech_call *call,
                           const struct key_hash *hash, uint8_t ret_key[MECH_DIGEST_SIZE_MAX])
{
    static const uint8_t zeroes[MECH_DIGEST_SIZE_MAX];
    const struct bytes parts[3] = {{secret_view(call->key->secret), call->key->size}};
    struct bytes salt = call->params->salt;

    if (salt.size == 0) {
        salt = (struct bytes){zeroes, hash->size};
    }
    return compute_hmac(mac, salt, parts, ret_key);
}

static enum qh_err expand(EVP_MAC_CTX *mac, struct bytes key, struct bytes info,
                          const struct key_hash *hash, struct secret *value)
{
    uint8_t block[MECH_DIGEST_SIZE_MAX], count = 1;
    struct bytes parts[3] = {{NULL, 0}, info, {&count, 1}};
    enum qh_err err = QH_OK;

    for (size_t at = 0; err == QH_OK && at < secret_size(value); at += hash->size) {
        size_t left = secret_size(value) - at;

        err = compute_hmac(mac, key, parts, block);
        if (err == QH_OK) {
            memcpy(secret_bytes(value) + at, block, left < hash->size ? left : hash->size);
        }
        parts[0] = (struct bytes){block, hash->size};
        count++;
    }
    sodium_memzero(block, sizeof block);
    return err;
}

static enum qh_err run_hkdf(const struct mech_call *call, const struct key_hash *hash,
                            EVP_MAC_CTX *mac, struct secret *value)
{
    struct bytes key = {secret_view(call->key->secret), call->key->size};
    uint8_t extracted[MECH_DIGEST_SIZE_MAX];
    enum qh_err err = QH_OK;

    if (call->params->extract) {
        err = extract(mac, call, hash, extracted);
        key = (struct bytes){extracted, hash->size};
    }
    if (err == QH_OK && call->params->expand) {
        err = expand(mac, key, call->params->info, hash, value);
    } else if (err == QH_OK) {
        memcpy(secret_bytes(value), extracted, secret_size(value));
    }
    sodium_memzero(extracted, sizeof extracted);
    return err;
}

static enum qh_err check_hkdf(const struct mech_call *call, const struct key_hash *hash,
                              size_t size)
{
    const struct mech_params *params = call->params;
    size_t size_max = params->expand ? HKDF_BLOCKS_MAX * hash->size : hash->size;

    /* The salt is ignored without the extract step (PKCS#11 3.0, CK_HKDF_PARAMS). */
    if ((!params->extract && !params->expand) || params->salt.size > MECH_DERIVE_DATA_SIZE_MAX ||
        params->info.size > MECH_DERIVE_DATA_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    return size <= size_max && size <= KEY_SECRET_SIZE_MAX ? QH_OK : QH_EKEYSIZE;
}

static enum qh_err derive_hkdf(const struct mech_call *call, size_t size, struct secret **ret_value)
{
    const struct key_hash *hash = key_hash_find(call->params->hash);
    SECRET_SCOPED struct secret *value = NULL;
    SCOPED_BY(EVP_MAC_CTX_free) EVP_MAC_CTX *mac = NULL;
    enum qh_err err = hash == NULL ? QH_EPARAMETER : check_hkdf(call, hash, size);

    if (err == QH_OK) {
        err = mech_hmac_open(hash, &mac);
    }
    if (err == QH_OK) {
        err = secret_new(size == 0 ? hash->size : size, &value);
    }
    if (err == QH_OK) {
        err = run_hkdf(call, hash, mac, value);
    }
    return scoped_give(err, &value, ret_value);
}

QH_RESULT mech_derive(struct key *key, const struct mech_params *params, size_t size,
                      struct secret **ret_value)
{
    struct mech_call call;
    enum qh_err err =
        mech_begin(key, params, CKF_DERIVE, KEY_DERIVE, (struct bytes){NULL, 0}, &call);

    if (err != QH_OK) {
        return err;
    }
    switch (params->type) {
    case CKM_HKDF_DERIVE:
        return derive_hkdf(&call, size, ret_value);
    case CKM_ECDH1_DERIVE:
    case CKM_ECDH1_COFACTOR_DERIVE:
        return derive_ecdh(&call, size, ret_value);
    case CKM_SP800_108_COUNTER_KDF:
    case CKM_SP800_108_FEEDBACK_KDF:
    case CKM_SP800_108_DOUBLE_PIPELINE_KDF:
        return mech_derive_sp800(&call, size, ret_value);
    default:
        return mech_derive_simple(&call, size, ret_value);
    }
}
