/* Tests of src/crypto/core/pkcs8.c, beside OpenSSL's own function. */
#include "crypto/core/pkcs8.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include "crypto/core/scoped.h"
#include "tests/lib/test.h"

static const struct {
    const char *type, *curve;
} kinds[] = {
    {"RSA", NULL},     {"RSA-PSS", NULL}, {"EC", "P-256"},  {"EC", "secp256k1"},
    {"ED25519", NULL}, {"ED448", NULL},   {"X25519", NULL}, {"X448", NULL},
};

static PKCS8_PRIV_KEY_INFO *make_info(const char *type, const char *curve)
{
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *key = NULL;

    ck_assert_int_eq(EVP_PKEY_keygen_init(maker), 1);
    ck_assert(curve == NULL || EVP_PKEY_CTX_set_group_name(maker, curve) == 1);
    ck_assert_int_eq(EVP_PKEY_generate(maker, &key), 1);
    return EVP_PKEY2PKCS8(key);
}

static void check_as_openssl(const PKCS8_PRIV_KEY_INFO *info)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *ours = pkcs8_open(info);
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *theirs = EVP_PKCS82PKEY(info);

    ck_assert_ptr_nonnull(ours);
    ck_assert_str_eq(EVP_PKEY_get0_type_name(ours), EVP_PKEY_get0_type_name(theirs));
    ck_assert_int_eq(EVP_PKEY_eq(ours, theirs), 1);
}

START_TEST(each_kind_of_key_opens_as_in_openssl)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free)
    PKCS8_PRIV_KEY_INFO *info = make_info(kinds[_i].type, kinds[_i].curve);

    check_as_openssl(info);
    ck_assert_uint_eq(ERR_peek_error(), 0);
}
END_TEST

START_TEST(a_key_with_the_identifier_of_x500_still_opens)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free) PKCS8_PRIV_KEY_INFO *info = make_info("RSA", NULL);

    ck_assert_int_eq(PKCS8_pkey_set0(info, OBJ_nid2obj(NID_rsa), 0, V_ASN1_NULL, NULL, NULL, 0), 1);
    check_as_openssl(info);
}
END_TEST

START_TEST(a_key_under_another_identifier_is_refused)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free) PKCS8_PRIV_KEY_INFO *info = make_info("ED25519", NULL);
    ASN1_OBJECT *other = OBJ_nid2obj(_i == 0 ? NID_rsaEncryption : NID_commonName);

    ck_assert_int_eq(PKCS8_pkey_set0(info, other, 0, V_ASN1_NULL, NULL, NULL, 0), 1);
    ck_assert_ptr_null(pkcs8_open(info));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs8");
    TCase *tcase = tcase_create("pkcs8");

    tcase_add_loop_test(tcase, each_kind_of_key_opens_as_in_openssl, 0,
                        sizeof kinds / sizeof kinds[0]);
    tcase_add_test(tcase, a_key_with_the_identifier_of_x500_still_opens);
    tcase_add_loop_test(tcase, a_key_under_another_identifier_is_refused, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
