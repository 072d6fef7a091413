/* Generates keys. */
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>

#include "crypto/core/der.h"
#include "crypto/core/library.h"
#include "crypto/key/key_private.h"
#include "crypto/key/material.h"

#define RSA_EXPONENT_MIN_BITS 17u /* 65,537 is the smallest odd number of 17 bits */

/* Write a component of @pkey to @room as @size big-endian bytes. OpenSSL returns it in native byte
 * order. */
static enum qh_err get_number(EVP_PKEY *pkey, const char *name, uint8_t *room, size_t size)
{
    OSSL_PARAM params[2] = {OSSL_PARAM_construct_BN(name, room, size), OSSL_PARAM_construct_end()};

    if (EVP_PKEY_get_params(pkey, params) != 1) {
        return material_error(QH_ESYSTEM);
    }
    for (size_t i = 0; i < size / 2; i++) {
        uint8_t swapped = room[i];

        room[i] = room[size - 1 - i];
        room[size - 1 - i] = swapped;
    }
    return QH_OK;
}

static enum qh_err write_rsa(EVP_PKEY *pkey, struct secret **ret_private,
                             struct key_public *ret_public)
{
    struct bytes list[MATERIAL_RSA_PARTS];
    struct material material = {.type = CKK_RSA};
    SECRET_SCOPED struct secret *room = NULL;
    enum qh_err err = secret_new(MATERIAL_RSA_PARTS * MATERIAL_RSA_SIZE_MAX, &room);

    for (size_t i = 0; err == QH_OK && i < MATERIAL_RSA_PARTS; i++) {
        uint8_t *number = secret_bytes(room) + i * MATERIAL_RSA_SIZE_MAX;

        err = get_number(pkey, material_rsa_names[i], number, MATERIAL_RSA_SIZE_MAX);
        list[i] = (struct bytes){number, MATERIAL_RSA_SIZE_MAX};
    }
    if (err != QH_OK) {
        return err;
    }
    material.rsa = material_unlist_rsa(list);
    return material_write_pair(&material, (struct bytes){NULL, 0}, ret_private, ret_public);
}

QH_RESULT key_generate_rsa(unsigned bits, struct bytes exponent, struct secret **ret_private,
                           struct key_public *ret_public)
{
    uint8_t reversed[MATERIAL_EXPONENT_SIZE_MAX];
    struct bytes e = der_trim(exponent);
    OSSL_PARAM params[3];
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;

    /* For an odd number of bits, OpenSSL would make a key that is one bit shorter. */
    if (bits < KEY_RSA_BITS_MIN || bits > KEY_RSA_BITS_MAX || bits % 2 != 0) {
        return QH_EKEYSIZE;
    }
    if (material_bits(e) < RSA_EXPONENT_MIN_BITS || e.size > sizeof reversed ||
        (e.base[e.size - 1] & 1) == 0) {
        return QH_EATTRVALUE;
    }
    for (size_t i = 0; i < e.size; i++) {
        reversed[i] = e.base[e.size - 1 - i];
    }
    params[0] = OSSL_PARAM_construct_uint(OSSL_PKEY_PARAM_RSA_BITS, &bits);
    params[1] = OSSL_PARAM_construct_BN(OSSL_PKEY_PARAM_RSA_E, reversed, e.size);
    params[2] = OSSL_PARAM_construct_end();
    ctx = EVP_PKEY_CTX_new_from_name(library_context(), "RSA", NULL);
    if (ctx == NULL || EVP_PKEY_keygen_init(ctx) != 1 ||
        EVP_PKEY_CTX_set_params(ctx, params) != 1 || EVP_PKEY_generate(ctx, &pkey) != 1) {
        return material_error(QH_ESYSTEM);
    }
    return write_rsa(pkey, ret_private, ret_public);
}

/* Draw a number from 1 to the group's order less 1, as OpenSSL does for a key pair. A whole
 * EVP_PKEY would take more than twice the time. */
static bool draw_number(const struct curve *curve, uint8_t *ret_value)
{
    const EC_GROUP *group = curve_group(curve);
    SCOPED_BY(BN_CTX_free)
    BN_CTX *ctx = BN_CTX_new_ex(library_context()); /* only selects the random generator */
    SCOPED_BY(BN_clear_free) BIGNUM *number = BN_secure_new();
    bool drawn = group != NULL && ctx != NULL && number != NULL;

    while (drawn && BN_is_zero(number)) {
        drawn = BN_priv_rand_range_ex(number, EC_GROUP_get0_order(group), 0, ctx) == 1;
    }
    return drawn && BN_bn2binpad(number, ret_value, (int)curve->size) > 0;
}

static enum qh_err generate_value(const struct curve *curve, uint8_t *ret_value,
                                  uint8_t ret_point[CURVE_POINT_SIZE_MAX])
{
    bool drawn = curve->type == CKK_EC
                     ? draw_number(curve, ret_value)
                     : RAND_priv_bytes_ex(library_context(), ret_value, curve->size, 0) == 1;

    return drawn ? material_derive_point(curve, (struct bytes){ret_value, curve->size}, ret_point)
                 : material_error(QH_ESYSTEM);
}

QH_RESULT key_generate_ec(CK_KEY_TYPE type, struct bytes ec_params, struct secret **ret_private,
                          struct key_public *ret_public)
{
    struct material material = {.type = type};
    SECRET_SCOPED struct secret *value = NULL;
    uint8_t point[CURVE_POINT_SIZE_MAX];
    enum qh_err err = curve_find(type, ec_params, &material.curve);

    if (err == QH_OK) {
        err = secret_new(material.curve->size, &value);
    }
    if (err == QH_OK) {
        err = generate_value(material.curve, secret_bytes(value), point);
    }
    if (err != QH_OK) {
        return err;
    }
    material.value = (struct bytes){secret_view(value), secret_size(value)};
    material.point = (struct bytes){point, material.curve->point_size};
    return material_write_pair(&material, curve_params(material.curve, ec_params), ret_private,
                               ret_public);
}

QH_RESULT key_generate_secret(CK_KEY_TYPE type, size_t size, struct secret **ret_secret)
{
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err;

    if (!key_type_is_secret(type) || type == CKK_DES3) {
        return QH_EKEYTYPE; /* no new triple DES keys */
    }
    if (size == 0 || size > KEY_SECRET_SIZE_MAX ||
        (type == CKK_AES && size != 16 && size != 24 && size != 32)) {
        return QH_EKEYSIZE;
    }
    err = secret_new(size, &secret);
    if (err == QH_OK && RAND_priv_bytes_ex(library_context(), secret_bytes(secret), size, 0) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    return scoped_give(err, &secret, ret_secret);
}
