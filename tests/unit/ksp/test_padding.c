/* Tests the translation of CNG's paddings. OpenSSL encodes the expected DigestInfo. */
#include "ksp/padding.h"

#include <openssl/x509.h>

#include "crypto/mech/mech.h"
#include "tests/lib/test.h"

static const uint8_t hash[PADDING_HASH_SIZE_MAX + 1] = {1, 2, 3};
static struct padding_signature made;

static enum cng_status pad(const uint16_t *algorithm, uint32_t flags, const void *info, size_t size)
{
    return padding_for_signature(algorithm_by_name(algorithm), flags, info,
                                 (struct bytes){hash, size}, &made);
}

static void expect_digest_info(const uint16_t *name, const EVP_MD *digest)
{
    X509_SIG *info = X509_SIG_new();
    ASN1_OCTET_STRING *value;
    X509_ALGOR *algorithm;
    uint8_t *der = NULL;
    int size;

    X509_SIG_getm(info, &algorithm, &value);
    ck_assert(X509_ALGOR_set0(algorithm, OBJ_nid2obj(EVP_MD_get_type(digest)), V_ASN1_NULL, NULL));
    ck_assert(ASN1_OCTET_STRING_set(value, hash, EVP_MD_get_size(digest)));
    size = i2d_X509_SIG(info, &der);
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PKCS1_FLAG | CNG_SILENT_FLAG,
                          &(struct cng_pkcs1_padding){name}, (size_t)EVP_MD_get_size(digest)),
                      CNG_OK);
    ck_assert_uint_eq(made.size, (size_t)size);
    ck_assert_mem_eq(made.data, der, made.size);
    OPENSSL_free(der);
    X509_SIG_free(info);
}

START_TEST(pkcs1_wraps_a_named_hash_in_a_digest_info)
{
    expect_digest_info(u"SHA1", EVP_sha1());
    expect_digest_info(u"SHA256", EVP_sha256());
    expect_digest_info(u"SHA384", EVP_sha384());
    expect_digest_info(u"SHA512", EVP_sha512());
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PKCS1_FLAG, &(struct cng_pkcs1_padding){NULL}, 36),
                      CNG_OK);
    ck_assert_uint_eq(made.size, 36);
}
END_TEST

START_TEST(pss_has_the_callers_salt)
{
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG, &(struct cng_pss_padding){u"SHA384", 7}, 48),
                      CNG_OK);
    ck_assert_uint_eq(made.mechanism.type, QUADHSM_CKM_RSA_PKCS_PSS);
    ck_assert_uint_eq(made.mechanism.mgf, QUADHSM_CKG_MGF1_SHA384);
    ck_assert_uint_eq(made.mechanism.salt_size, 7);
    ck_assert_uint_eq(made.size, 48);
}
END_TEST

START_TEST(rsa_refuses_a_padding_that_does_not_fit)
{
    struct cng_pss_padding info = {u"SHA256", 32};

    ck_assert_uint_eq(pad(u"RSA", 0, &info, 32), CNG_BAD_FLAGS);
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG | CNG_PAD_PKCS1_FLAG, &info, 32), CNG_BAD_FLAGS);
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG, NULL, 32), CNG_INVALID_PARAMETER);
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG, &info, 31), CNG_INVALID_PARAMETER);
    info.hash = NULL;
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG, &info, 32), CNG_INVALID_PARAMETER);
    info.hash = u"MD5";
    ck_assert_uint_eq(pad(u"RSA", CNG_PAD_PSS_FLAG, &info, 16), CNG_NOT_SUPPORTED);
}
END_TEST

START_TEST(ecdsa_takes_1_to_64_bytes_and_ignores_the_padding)
{
    ck_assert_uint_eq(pad(u"ECDSA_P256", 0, NULL, 0), CNG_INVALID_PARAMETER);
    ck_assert_uint_eq(pad(u"ECDSA_P256", 0, NULL, 1), CNG_OK);
    ck_assert_uint_eq(pad(u"ECDSA_P256", CNG_PAD_PKCS1_FLAG, NULL, PADDING_HASH_SIZE_MAX), CNG_OK);
    ck_assert_uint_eq(made.mechanism.type, QUADHSM_CKM_ECDSA);
    ck_assert_uint_eq(pad(u"ECDSA_P256", 0, NULL, PADDING_HASH_SIZE_MAX + 1),
                      CNG_INVALID_PARAMETER);
    ck_assert_uint_eq(pad(u"ECDSA_P256", CNG_PAD_OAEP_FLAG, NULL, 32), CNG_BAD_FLAGS);
}
END_TEST

START_TEST(oaep_takes_a_label_up_to_its_limit)
{
    static const uint8_t label[MECH_LABEL_SIZE_MAX + 1];
    struct cng_oaep_padding info = {u"SHA1", label, MECH_LABEL_SIZE_MAX};
    struct quadhsm_mechanism mechanism;

    ck_assert_uint_eq(padding_for_cipher(CNG_PAD_OAEP_FLAG, &info, &mechanism), CNG_OK);
    ck_assert_uint_eq(mechanism.label_size, MECH_LABEL_SIZE_MAX);
    info.label_size++;
    ck_assert_uint_eq(padding_for_cipher(CNG_PAD_OAEP_FLAG, &info, &mechanism),
                      CNG_INVALID_PARAMETER);
    info = (struct cng_oaep_padding){u"SHA1", NULL, 1};
    ck_assert_uint_eq(padding_for_cipher(CNG_PAD_OAEP_FLAG, &info, &mechanism),
                      CNG_INVALID_PARAMETER);
    ck_assert_uint_eq(padding_for_cipher(CNG_PAD_PSS_FLAG, &info, &mechanism), CNG_BAD_FLAGS);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("padding");
    TCase *tcase = tcase_create("padding");

    tcase_add_test(tcase, pkcs1_wraps_a_named_hash_in_a_digest_info);
    tcase_add_test(tcase, pss_has_the_callers_salt);
    tcase_add_test(tcase, rsa_refuses_a_padding_that_does_not_fit);
    tcase_add_test(tcase, ecdsa_takes_1_to_64_bytes_and_ignores_the_padding);
    tcase_add_test(tcase, oaep_takes_a_label_up_to_its_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
