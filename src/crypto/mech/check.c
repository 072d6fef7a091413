/* Checks results of RSA keys, and new key pairs. */
#include "crypto/mech/check.h"

#include <openssl/core_names.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

static atomic_uint wrong_results;

void mech_check_count_wrong(void)
{
    atomic_fetch_add(&wrong_results, 1);
}

unsigned mech_check_wrong_results(void)
{
    return atomic_load(&wrong_results);
}

/* ---- RSA ---- */

/* Compare (root * r)^e with power * r^e for a random r. OpenSSL's time depends on the leading
 * zeroes of a number, which would reveal a padding. So @marked is the root behind a byte 1, and
 * this byte is only taken off after the multiplication with r. */
static enum qh_err compare_blinded(const EVP_PKEY *pkey, struct bytes marked, const uint8_t *power,
                                   BN_CTX *ctx)
{
    BIGNUM *n = BN_CTX_get(ctx), *e = BN_CTX_get(ctx), *r = BN_CTX_get(ctx);
    BIGNUM *left = BN_CTX_get(ctx), *right = BN_CTX_get(ctx);
    int size = (int)marked.size - 1;

    if (right == NULL || EVP_PKEY_get_bn_param(pkey, OSSL_PKEY_PARAM_RSA_N, &n) != 1 ||
        EVP_PKEY_get_bn_param(pkey, OSSL_PKEY_PARAM_RSA_E, &e) != 1 ||
        BN_priv_rand_range_ex(r, n, 0, ctx) != 1 ||
        BN_bin2bn(marked.base, size + 1, left) == NULL || BN_mul(left, left, r, ctx) != 1 ||
        BN_lshift(right, r, 8 * size) != 1 ||
        BN_mod_mul(right, right, BN_value_one(), n, ctx) != 1 ||
        BN_mod_sub(left, left, right, n, ctx) != 1 || BN_mod_exp(left, left, e, n, ctx) != 1 ||
        BN_mod_exp(r, r, e, n, ctx) != 1 || BN_bin2bn(power, size, right) == NULL ||
        BN_mod_mul(right, right, r, n, ctx) != 1) {
        return material_error(QH_ENOMEM);
    }
    return BN_cmp(left, right) == 0 ? QH_OK : QH_ESIGNATURE;
}

QH_RESULT mech_check_root(const EVP_PKEY *pkey, const uint8_t *root, const uint8_t *power,
                          size_t size)
{
    SECRET_SCOPED struct secret *marked = NULL;
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = BN_CTX_secure_new_ex(library_context());
    enum qh_err err = ctx != NULL ? secret_new(size + 1, &marked) : QH_ENOMEM;

    if (err == QH_OK) {
        secret_bytes(marked)[0] = 1;
        memcpy(secret_bytes(marked) + 1, root, size);
        BN_CTX_start(ctx);
        err = compare_blinded(pkey, (struct bytes){secret_view(marked), size + 1}, power, ctx);
        BN_CTX_end(ctx);
    }
    return err;
}

/* Fermat's test is enough, because RSA also works with a composite number that always passes it.
 * The primes take turns, so that a bad key is found after little work. */
static enum qh_err test_primes(const EVP_PKEY *pkey, BN_CTX *ctx)
{
    BIGNUM *primes[] = {BN_CTX_get(ctx), BN_CTX_get(ctx)};
    BIGNUM *base = BN_CTX_get(ctx), *power = BN_CTX_get(ctx);

    if (power == NULL ||
        EVP_PKEY_get_bn_param(pkey, OSSL_PKEY_PARAM_RSA_FACTOR1, &primes[0]) != 1 ||
        EVP_PKEY_get_bn_param(pkey, OSSL_PKEY_PARAM_RSA_FACTOR2, &primes[1]) != 1) {
        return material_error(QH_ENOMEM);
    }
    for (unsigned i = 0; i < 2 * MECH_CHECK_ROUNDS; i++) {
        const BIGNUM *prime = primes[i % 2];

        if (BN_priv_rand_range_ex(base, prime, 0, ctx) != 1 ||
            BN_mod_exp_mont_consttime(power, base, prime, prime, ctx, NULL) != 1) {
            return material_error(QH_ENOMEM);
        }
        if (BN_cmp(power, base) != 0) {
            return QH_ECORRUPT;
        }
    }
    return QH_OK;
}

QH_RESULT mech_check_blame(const EVP_PKEY *pkey)
{
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = BN_CTX_secure_new_ex(library_context());
    enum qh_err err;

    if (ctx == NULL) {
        return material_error(QH_ENOMEM);
    }
    BN_CTX_start(ctx);
    err = test_primes(pkey, ctx);
    BN_CTX_end(ctx);
    if (err != QH_OK) {
        return err;
    }
    mech_check_count_wrong();
    return QH_ESYSTEM;
}

/* ---- new pairs ---- */

static enum qh_err sign_and_verify(struct key *private, struct key *public, CK_MECHANISM_TYPE type)
{
    static const uint8_t text[] = "pairwise consistency test";
    const struct bytes data = {text, sizeof text};
    const struct mech_params params = {.type = type};
    size_t size = mech_signature_size(private, &params);
    MEMORY_SCOPED uint8_t *signature = malloc(size + 1);
    enum qh_err err =
        signature != NULL ? mech_sign(private, &params, data, signature, size, &size) : QH_ENOMEM;

    if (err == QH_OK) {
        err = mech_verify(public, &params, data, (struct bytes){signature, size});
    }
    return err;
}

static enum qh_err share_a_secret(struct key *private, struct key *public)
{
    const struct mech_params params = {.type = CKM_ML_KEM};
    SECRET_SCOPED struct secret *sent = NULL;
    SECRET_SCOPED struct secret *received = NULL;
    uint8_t ciphertext[MECH_KEM_CIPHERTEXT_SIZE_MAX];
    size_t size = 0;
    enum qh_err err =
        mech_encapsulate(public, &params, ciphertext, sizeof ciphertext, &size, &sent);

    if (err == QH_OK) {
        err = mech_decapsulate(private, &params, (struct bytes){ciphertext, size}, &received);
    }
    if (err == QH_OK &&
        sodium_memcmp(secret_view(sent), secret_view(received), MECH_KEM_VALUE_SIZE) != 0) {
        err = QH_ESIGNATURE;
    }
    return err;
}

/* A legacy key may neither sign nor encrypt, so this decrypts the number 2 and checks the root. */
static enum qh_err decrypt_and_check(struct key *private, const struct key *public)
{
    const struct mech_params params = {.type = CKM_RSA_X_509};
    uint8_t power[KEY_RSA_BITS_MIN / 8] = {0}, root[sizeof power];
    size_t size = (private->bits + 7) / 8;
    enum qh_err err;

    power[size - 1] = 2;
    err = mech_decrypt(private, &params, (struct bytes){power, size}, root, sizeof root, &size);
    if (err == QH_OK) {
        err = mech_check_root(public->pkey, root, power, size);
    }
    sodium_memzero(root, sizeof root);
    return err;
}

static enum qh_err check_halves(struct key *private, struct key *public)
{
    switch (private->type) {
    case CKK_RSA:
        return private->bits < KEY_RSA_BITS_MIN
                   ? decrypt_and_check(private, public)
                   : sign_and_verify(private, public, CKM_SHA256_RSA_PKCS);
    case CKK_EC:
        return sign_and_verify(private, public, CKM_ECDSA_SHA256);
    case CKK_EC_EDWARDS:
        return sign_and_verify(private, public, CKM_EDDSA);
    case CKK_ML_DSA:
        return sign_and_verify(private, public, CKM_ML_DSA);
    case CKK_ML_KEM:
        return share_a_secret(private, public);
    default:
        /* A signature of SLH-DSA takes up to seconds, and its private key holds the public one. */
        return EVP_PKEY_eq(private->pkey, public->pkey) == 1 ? QH_OK
                                                             : material_error(QH_ESIGNATURE);
    }
}

QH_RESULT mech_check_pair(CK_KEY_TYPE type, struct bytes private_material,
                          struct bytes public_material)
{
    KEY_SCOPED struct key *private = NULL;
    KEY_SCOPED struct key *public = NULL;
    enum qh_err err = key_open(CKO_PRIVATE_KEY, type, private_material, &private);

    if (err == QH_OK) {
        err = key_open(CKO_PUBLIC_KEY, type, public_material, &public);
    }
    return err == QH_OK ? check_halves(private, public) : err;
}
