/* Tests of src/crypto/core/signer.c. */
#include "crypto/core/signer.h"

#include <check.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/core/keyless.h"
#include "tests/lib/public_half.h"
#include "tests/lib/test.h"

static const struct bytes text = {(const uint8_t *)SIGNER_APPROVAL "what",
                                  sizeof SIGNER_APPROVAL + 3};

static void set_up(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
}

/* PKCS#8 of a new key. */
static struct secret *make_key(const char *type, const char *argument)
{
    EVP_PKEY *key = strcmp(type, "RSA") == 0 ? EVP_PKEY_Q_keygen(NULL, NULL, type, (size_t)2048)
                    : argument != NULL       ? EVP_PKEY_Q_keygen(NULL, NULL, type, argument)
                                             : EVP_PKEY_Q_keygen(NULL, NULL, type);
    PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(key);
    unsigned char *der = NULL;
    int size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    struct secret *secret;

    ck_assert_int_gt(size, 0);
    ck_assert_int_eq(secret_from(der, (size_t)size, &secret), QH_OK);
    OPENSSL_free(der);
    PKCS8_PRIV_KEY_INFO_free(info);
    EVP_PKEY_free(key);
    return secret;
}

static const struct {
    const char *type, *argument;
    CK_MECHANISM_TYPE mechanism;
} keys[] = {
    {"ED25519", NULL, CKM_EDDSA}, {"EC", "P-256", CKM_ECDSA},         {"EC", "P-384", CKM_ECDSA},
    {"EC", "P-521", CKM_ECDSA},   {"RSA", NULL, CKM_SHA256_RSA_PKCS},
};

START_TEST(a_signature_is_good_for_its_text_and_key)
{
    struct secret *key = make_key(keys[_i].type, keys[_i].argument);
    struct secret *other = make_key(keys[_i].type, keys[_i].argument);
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer another;
    struct buffer public;
    CK_MECHANISM_TYPE mechanism;
    size_t size;

    ck_assert_int_eq(public_half(key, &public), QH_OK);
    ck_assert_int_eq(public_half(other, &another), QH_OK);
    ck_assert_int_eq(signer_mechanism(buffer_bytes(public), &mechanism), QH_OK);
    ck_assert_uint_eq(mechanism, keys[_i].mechanism);
    ck_assert_int_eq(signer_sign(key, text, signature, &size), QH_OK);
    ck_assert_int_eq(signer_verify(buffer_bytes(public), text, (struct bytes){signature, size}),
                     QH_OK);
    ck_assert_int_eq(signer_verify(buffer_bytes(another), text, (struct bytes){signature, size}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(signer_verify(buffer_bytes(public), (struct bytes){text.base, text.size - 1},
                                   (struct bytes){signature, size}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(signer_verify(buffer_bytes(public), text, (struct bytes){signature, size - 1}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(signer_verify(buffer_bytes(public), text, (struct bytes){signature, 0}),
                     QH_ESIGNATURE);
    signature[size / 2] ^= 1;
    ck_assert_int_eq(signer_verify(buffer_bytes(public), text, (struct bytes){signature, size}),
                     QH_ESIGNATURE);
    buffer_free(&public);
    buffer_free(&another);
    secret_free(key);
    secret_free(other);
}
END_TEST

START_TEST(other_keys_are_refused)
{
    struct secret *curve = make_key("EC", "secp256k1");
    struct secret *exchange = make_key("X25519", NULL);
    static const uint8_t junk[] = {0x30, 0x03, 0x02, 0x01, 0x01};
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    CK_MECHANISM_TYPE mechanism;
    size_t size;

    ck_assert_int_eq(signer_sign(curve, text, signature, &size), QH_ECURVE);
    ck_assert_int_eq(signer_sign(exchange, text, signature, &size), QH_EKEYTYPE);
    ck_assert_int_eq(signer_mechanism((struct bytes){junk, sizeof junk}, &mechanism),
                     QH_EMALFORMED);
    ck_assert_int_eq(signer_mechanism((struct bytes){junk, 0}, &mechanism), QH_EMALFORMED);
    secret_free(curve);
    secret_free(exchange);
}
END_TEST

START_TEST(a_key_for_which_anybody_can_sign_is_refused)
{
    /* The neutral point of Ed25519, and the point at infinity of P-256. */
    static const uint8_t neutral[44] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b,
                                        0x65, 0x70, 0x03, 0x21, 0x00, 0x01};
    static const uint8_t infinity[] = {0x30, 0x19, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48,
                                       0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48,
                                       0xce, 0x3d, 0x03, 0x01, 0x07, 0x03, 0x02, 0x00, 0x00};
    struct secret *key = make_key("RSA", NULL);
    CK_MECHANISM_TYPE mechanism;
    struct buffer rsa;

    ck_assert_int_eq(signer_mechanism((struct bytes){neutral, sizeof neutral}, &mechanism),
                     QH_EMALFORMED);
    ck_assert_int_eq(signer_mechanism((struct bytes){infinity, sizeof infinity}, &mechanism),
                     QH_EMALFORMED);
    ck_assert_int_eq(public_half(key, &rsa), QH_OK);
    rsa.base[rsa.size - 6] ^= 1; /* The modulus gets the factor 2. */
    ck_assert_int_eq(signer_mechanism(buffer_bytes(rsa), &mechanism), QH_EMALFORMED);
    rsa.base[rsa.size - 6] ^= 1;
    /* The exponent 01 00 01 becomes 01. The key and its three envelopes shrink by two bytes. */
    rsa.size -= 2;
    rsa.base[rsa.size - 2] = 1;
    rsa.base[3] -= 2;
    rsa.base[22] -= 2;
    rsa.base[27] -= 2;
    ck_assert_int_eq(signer_verify(buffer_bytes(rsa), text, text), QH_ESIGNATURE);
    ck_assert_int_eq(signer_mechanism(buffer_bytes(rsa), &mechanism), QH_EMALFORMED);
    buffer_free(&rsa);
    secret_free(key);
}
END_TEST

/* y = 0, 1 and -1, with and without the sign of x */
START_TEST(a_point_of_small_order_on_ed448_is_keyless)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED448");
    uint8_t point[57] = {_i / 2 == 1};

    ck_assert(!keyless_detect(key));
    EVP_PKEY_free(key);
    if (_i / 2 == 2) {
        memset(point, 0xff, 56);
        point[0] = point[28] = 0xfe;
    }
    point[56] = _i % 2 == 1 ? 0x80 : 0;
    key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED448, NULL, point, sizeof point);
    ck_assert(keyless_detect(key));
    EVP_PKEY_free(key);
}
END_TEST

/* The point (0, 1) of sect283k1 has the order 2. */
START_TEST(a_point_outside_of_the_subgroup_is_keyless)
{
    static const uint8_t der[96] = {0x30, 0x5e, 0x30, 0x10, 0x06, 0x07, 0x2a,    0x86, 0x48,
                                    0xce, 0x3d, 0x02, 0x01, 0x06, 0x05, 0x2b,    0x81, 0x04,
                                    0x00, 0x10, 0x03, 0x4a, 0x00, 0x04, [95] = 1};
    const unsigned char *at = der;
    EVP_PKEY *key = d2i_PUBKEY(NULL, &at, sizeof der);

    ck_assert_ptr_nonnull(key);
    ck_assert(keyless_detect(key));
    EVP_PKEY_free(key);
}
END_TEST

/* OpenSSL would refuse this key, which has no public value. Its check has no bound. */
START_TEST(a_key_of_a_finite_field_is_not_checked)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "DH", NULL);
    EVP_PKEY *key = NULL;

    ck_assert_int_eq(EVP_PKEY_paramgen_init(context), 1);
    ck_assert_int_eq(EVP_PKEY_CTX_set_group_name(context, "ffdhe2048"), 1);
    ck_assert_int_eq(EVP_PKEY_paramgen(context, &key), 1);
    ck_assert(!keyless_detect(key));
    EVP_PKEY_free(key);
    EVP_PKEY_CTX_free(context);
}
END_TEST

/* The group has p = 23, q = 11 and g = 4. */
START_TEST(a_dsa_key_outside_of_its_range_is_keyless)
{
    uint8_t der[] = {0x30, 0x1c, 0x30, 0x14, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce,
                     0x38, 0x04, 0x01, 0x30, 0x09, 0x02, 0x01, 23,   0x02, 0x01,
                     11,   0x02, 0x01, 4,    0x03, 0x04, 0x00, 0x02, 0x01, (uint8_t)_i};
    const unsigned char *at = der;
    EVP_PKEY *key = d2i_PUBKEY(NULL, &at, sizeof der);

    ck_assert_ptr_nonnull(key);
    ck_assert_int_eq(keyless_detect(key), _i <= 1 || _i >= 22);
    EVP_PKEY_free(key);
}
END_TEST

/* This is P-256 with another generator. */
START_TEST(a_curve_without_a_name_is_refused)
{
    EVP_PKEY *named = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"), *key;
    unsigned char *der = NULL, *generator;
    const unsigned char *at;
    int size;

    ck_assert_int_eq(EVP_PKEY_set_utf8_string_param(named, "encoding", "explicit"), 1);
    size = i2d_PUBKEY(named, &der);
    generator = memmem(der, (size_t)size, "\x04\x6b\x17\xd1\xf2", 5);
    ck_assert_ptr_nonnull(generator);
    memcpy(generator, der + size - 65, 65);
    at = der;
    key = d2i_PUBKEY(NULL, &at, size);
    ck_assert_ptr_nonnull(key);
    ck_assert(!keyless_detect(named));
    ck_assert(keyless_detect(key));
    EVP_PKEY_free(key);
    EVP_PKEY_free(named);
    OPENSSL_free(der);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("signer");
    TCase *signer = tcase_create("signer");

    tcase_add_unchecked_fixture(signer, set_up, NULL);
    tcase_add_loop_test(signer, a_signature_is_good_for_its_text_and_key, 0,
                        (int)(sizeof keys / sizeof keys[0]));
    tcase_add_test(signer, other_keys_are_refused);
    tcase_add_test(signer, a_key_for_which_anybody_can_sign_is_refused);
    tcase_add_loop_test(signer, a_point_of_small_order_on_ed448_is_keyless, 0, 6);
    tcase_add_test(signer, a_point_outside_of_the_subgroup_is_keyless);
    tcase_add_test(signer, a_key_of_a_finite_field_is_not_checked);
    tcase_add_loop_test(signer, a_dsa_key_outside_of_its_range_is_keyless, 0, 25);
    tcase_add_test(signer, a_curve_without_a_name_is_refused);
    suite_add_tcase(suite, signer);
    return test_main(suite);
}
