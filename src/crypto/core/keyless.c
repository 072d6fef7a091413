/* Recognizes plainly weak public keys. See keyless.h. */
#include "crypto/core/keyless.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#include "crypto/core/scoped.h"

#define ED448_Y_SIZE 56u

/* On Ed448, these points have y = 0, 1 or -1 modulo 2^448 - 2^224 - 1 (RFC 8032, 5.2). */
static bool has_small_order(const uint8_t y[ED448_Y_SIZE])
{
    uint8_t one[ED448_Y_SIZE] = {1}, minus_one[ED448_Y_SIZE];

    memset(minus_one, 0xff, sizeof minus_one);
    minus_one[0] = minus_one[ED448_Y_SIZE / 2] = 0xfe;
    return sodium_compare(y, one, ED448_Y_SIZE) <= 0 ||
           sodium_compare(y, minus_one, ED448_Y_SIZE) >= 0;
}

static bool is_weak_edwards(const EVP_PKEY *key)
{
    uint8_t point[ED448_Y_SIZE + 1];
    size_t size = sizeof point;

    if (EVP_PKEY_get_raw_public_key(key, point, &size) != 1) {
        return true;
    }
    if (size == sizeof point) {
        return has_small_order(point);
    }
    return crypto_core_ed25519_is_valid_point(point) != 1;
}

static bool is_weak_rsa(const EVP_PKEY *key, const BIGNUM *modulus)
{
    SCOPED_BY(BN_free) BIGNUM *exponent = NULL;

    if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &exponent) != 1) {
        return true;
    }
    return BN_is_one(exponent) || !BN_is_odd(exponent) || !BN_is_odd(modulus);
}

static bool is_weak_ec(EVP_PKEY *key)
{
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
    char curve[64];

    if (context == NULL) {
        return true;
    }
    /* OpenSSL's check is only for named curves. With parameters of its own, a key could make it
     * take a minute. */
    if (EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) != 1) {
        return true;
    }
    return EVP_PKEY_public_check(context) != 1;
}

/* No private key has a public value outside of 1 < y < p - 1. The full check needs a power. */
static bool is_weak_dsa(const EVP_PKEY *key)
{
    SCOPED_BY(BN_free) BIGNUM *y = NULL;
    SCOPED_BY(BN_free) BIGNUM *bound = NULL;

    if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PUB_KEY, &y) != 1 ||
        EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_FFC_P, &bound) != 1) {
        return true;
    }
    if (BN_sub_word(bound, 1) != 1) {
        return true;
    }
    return BN_cmp(y, BN_value_one()) <= 0 || BN_cmp(y, bound) >= 0;
}

bool keyless_detect(EVP_PKEY *key)
{
    SCOPED_BY(BN_free) BIGNUM *modulus = NULL;

    if (EVP_PKEY_is_a(key, "ED25519") || EVP_PKEY_is_a(key, "ED448")) {
        return is_weak_edwards(key);
    }
    if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_N, &modulus) == 1) {
        return is_weak_rsa(key, modulus);
    }
    if (EVP_PKEY_is_a(key, "EC") || EVP_PKEY_is_a(key, "SM2")) {
        return is_weak_ec(key);
    }
    if (EVP_PKEY_is_a(key, "DSA")) {
        return is_weak_dsa(key);
    }
    return false;
}
