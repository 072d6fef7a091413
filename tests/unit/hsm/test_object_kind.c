/* Tests the kinds of keys that test_object.c does not cover: triple DES, small RSA keys and further
 * curves. */
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include "tests/unit/fixture/object_fixture.h"

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
}

static void refuses(const struct template *template, enum qh_err err)
{
    struct object *object = NULL;

    ck_assert_str_eq(err_name(create(template, &object)), err_name(err));
    ck_assert_ptr_null(object);
}

static void assert_may(const struct object *object, enum object_use use, CK_MECHANISM_TYPE type,
                       enum qh_err err)
{
    struct mech_params mechanism = {.type = type};

    ck_assert_str_eq(err_name(object_may(object, use, &mechanism)), err_name(err));
}

START_TEST(a_key_of_triple_des_has_its_parity)
{
    static const uint8_t good[24] = {1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2,
                                     2, 2, 2, 2, 4, 4, 4, 4, 4, 4, 4, 4};
    static const uint8_t bad[24] = {0};
    struct template template;
    struct object *object;

    begin(&template, CKO_SECRET_KEY, CKK_DES3);
    with(&template, CKA_VALUE, span(good, sizeof good));
    object = created(&template);
    ck_assert(object_is_weak(object));
    ck_assert_uint_eq(object_format(object), 3);
    ck_assert_uint_eq(object_ulong(object, CKA_VALUE_LEN, 0), 24);
    ck_assert_uint_eq(object_attribute(object, CKA_CHECK_VALUE)->value.size, 3);
    object_free(object);
    without(&template, CKA_VALUE);
    with(&template, CKA_VALUE, span(bad, sizeof bad));
    refuses(&template, QH_EATTRVALUE);
    without(&template, CKA_VALUE);
    with(&template, CKA_VALUE, span(good, 16));
    refuses(&template, QH_EKEYSIZE);
}
END_TEST

START_TEST(a_key_for_hmac_with_sha_3_is_of_a_later_format)
{
    static const CK_KEY_TYPE types[] = {CKK_SHA3_224_HMAC, CKK_SHA3_256_HMAC, CKK_SHA3_384_HMAC,
                                        CKK_SHA3_512_HMAC, CKK_SHA512_HMAC,   CKK_GENERIC_SECRET};

    for (unsigned i = 0; i < sizeof types / sizeof types[0]; i++) {
        struct template template;
        struct object *object;

        begin(&template, CKO_SECRET_KEY, types[i]);
        with_text(&template, CKA_VALUE, "a secret");
        object = created(&template);
        ck_assert_uint_eq(object_format(object), i < 4 ? 3 : 1);
        object_free(object);
    }
}
END_TEST

/* The template has the curve's explicit parameters, but the object has the curve's name. */
START_TEST(a_curve_that_is_written_out_becomes_its_name)
{
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    uint8_t *der = NULL;
    struct template template;
    struct object *object;
    int size;

    EC_GROUP_set_asn1_flag(group, OPENSSL_EC_EXPLICIT_CURVE);
    size = i2d_ECPKParameters(group, &der);
    ck_assert_int_gt(size, 200);
    begin(&template, CKO_PRIVATE_KEY, CKK_EC);
    with_text(&template, CKA_VALUE, "a number");
    with(&template, CKA_EC_PARAMS, span(der, (size_t)size));
    object = created(&template);
    assert_value(object, CKA_EC_PARAMS, span(p256_params, sizeof p256_params));
    ck_assert_uint_eq(object_format(object), 1);
    object_free(object);
    der[size - 40] ^= 1;
    refuses(&template, QH_ECURVE);
    OPENSSL_free(der);
    EC_GROUP_free(group);
}
END_TEST

static struct object *rsa_private(unsigned bits)
{
    EVP_PKEY *pkey = EVP_RSA_gen(bits);
    static uint8_t n[512], e[8], d[512];
    BIGNUM *numbers[3] = {NULL, NULL, NULL};
    struct template template;
    struct object *object;

    ck_assert_int_eq(EVP_PKEY_get_bn_param(pkey, "n", &numbers[0]), 1);
    ck_assert_int_eq(EVP_PKEY_get_bn_param(pkey, "e", &numbers[1]), 1);
    ck_assert_int_eq(EVP_PKEY_get_bn_param(pkey, "d", &numbers[2]), 1);
    begin(&template, CKO_PRIVATE_KEY, CKK_RSA);
    with(&template, CKA_MODULUS, span(n, (size_t)BN_bn2bin(numbers[0], n)));
    with(&template, CKA_PUBLIC_EXPONENT, span(e, (size_t)BN_bn2bin(numbers[1], e)));
    with(&template, CKA_PRIVATE_EXPONENT, span(d, (size_t)BN_bn2bin(numbers[2], d)));
    with_flag(&template, CKA_UNWRAP, true);
    object = created(&template);
    for (unsigned i = 0; i < 3; i++) {
        BN_clear_free(numbers[i]);
    }
    EVP_PKEY_free(pkey);
    return object;
}

START_TEST(a_weak_key_opens_what_exists_and_signs_nothing)
{
    for (unsigned bits = 2040; bits <= 2048; bits += 8) {
        struct object *object = rsa_private(bits);

        ck_assert(object_is_weak(object) == (bits < 2048));
        ck_assert_uint_eq(object_format(object), bits < 2048 ? 3 : 1);
        assert_may(object, OBJECT_DECRYPT, CKM_RSA_PKCS_OAEP, QH_OK);
        assert_may(object, OBJECT_UNWRAP, CKM_RSA_PKCS, QH_OK);
        assert_may(object, OBJECT_SIGN, CKM_SHA256_RSA_PKCS, bits < 2048 ? QH_EKEYSIZE : QH_OK);
        object_free(object);
    }
}
END_TEST

/* Keys that a released node would refuse to use have format 3. */
START_TEST(keys_on_further_curves_are_of_a_later_format)
{
    static const struct {
        const char *params;
        unsigned size, format;
    } curves[] = {{"\x06\x05\x2b\x81\x04\x00\x21", 7, 3},
                  {"\x06\x05\x2b\x81\x04\x00\x22", 7, 1},
                  {"\x06\x05\x2b\x81\x04\x00\x23", 7, 1},
                  {"\x06\x05\x2b\x81\x04\x00\x0a", 7, 1},
                  {"\x06\x09\x2b\x24\x03\x03\x02\x08\x01\x01\x07", 11, 3}};

    for (unsigned i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        struct mech_params mechanism = {.type = CKM_EC_KEY_PAIR_GEN};
        struct template template = {.count = 0}, nothing = {.count = 0};
        struct object *public, *private;

        with(&template, CKA_EC_PARAMS, span(curves[i].params, curves[i].size));
        ck_assert_int_eq(
            object_generate(&mechanism, all_of(&template), all_of(&nothing), &public, &private),
            QH_OK);
        ck_assert_uint_eq(object_format(public), curves[i].format);
        ck_assert_uint_eq(object_format(private), curves[i].format);
        ck_assert(!object_is_weak(private));
        object_free(public);
        object_free(private);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("object_kind");
    TCase *tests = tcase_create("object_kind");

    tcase_add_checked_fixture(tests, setup, NULL);
    tcase_add_test(tests, a_key_of_triple_des_has_its_parity);
    tcase_add_test(tests, a_key_for_hmac_with_sha_3_is_of_a_later_format);
    tcase_add_test(tests, a_curve_that_is_written_out_becomes_its_name);
    tcase_add_test(tests, a_weak_key_opens_what_exists_and_signs_nothing);
    tcase_add_test(tests, keys_on_further_curves_are_of_a_later_format);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
