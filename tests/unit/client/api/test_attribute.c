/* Tests the attributes and mechanisms that the client library prepares for applications. */
#include <string.h>

#include "client/quadhsm.h"
#include "tests/lib/test.h"

START_TEST(a_number_is_eight_bytes_and_the_smallest_comes_first)
{
    static const uint8_t expected[8] = {0xef, 0xcd, 0xab, 0x89, 0x67, 0x45, 0x23, 0x01};
    const struct quadhsm_attribute attribute =
        quadhsm_number(QUADHSM_CKA_VALUE_LEN, 0x0123456789abcdef);

    ck_assert_uint_eq(attribute.type, 0x161);
    ck_assert_uint_eq(attribute.size, 8);
    ck_assert_mem_eq(attribute.value, expected, 8);
}
END_TEST

START_TEST(numbers_of_one_list_do_not_share_their_bytes)
{
    const struct quadhsm_attribute list[] = {quadhsm_number(QUADHSM_CKA_CLASS, 1),
                                             quadhsm_number(QUADHSM_CKA_CLASS, 2)};

    ck_assert_int_eq(*(const uint8_t *)list[0].value, 1);
    ck_assert_int_eq(*(const uint8_t *)list[1].value, 2);
}
END_TEST

START_TEST(a_curve_is_the_oid_of_its_name)
{
    /* SEC 2, A.2.1: 1.2.840.10045.3.1.7; RFC 5639: 1.3.36.3.3.2.8.1.1.13; RFC 8410: 1.3.101.112 */
    static const uint8_t brainpool[] = {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03,
                                        0x02, 0x08, 0x01, 0x01, 0x0d};
    static const uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    static const uint8_t ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    struct quadhsm_attribute curve = quadhsm_curve("P-256");

    ck_assert_uint_eq(curve.size, sizeof p256);
    ck_assert_mem_eq(curve.value, p256, sizeof p256);
    curve = quadhsm_curve("brainpoolP512r1");
    ck_assert_uint_eq(curve.size, sizeof brainpool);
    ck_assert_mem_eq(curve.value, brainpool, sizeof brainpool);
    curve = quadhsm_curve("ed25519");
    ck_assert_uint_eq(curve.size, sizeof ed25519);
    ck_assert_mem_eq(curve.value, ed25519, sizeof ed25519);
    ck_assert_uint_eq(quadhsm_curve("P-255").size, 0);
}
END_TEST

START_TEST(pss_and_oaep_take_one_hash_for_all)
{
    struct quadhsm_mechanism mechanism = quadhsm_mechanism_pss(QUADHSM_CKM_SHA384);

    ck_assert_uint_eq(mechanism.type, QUADHSM_CKM_SHA384_RSA_PKCS_PSS);
    ck_assert_uint_eq(mechanism.hash, QUADHSM_CKM_SHA384);
    ck_assert_uint_eq(mechanism.mgf, QUADHSM_CKG_MGF1_SHA384);
    ck_assert_uint_eq(mechanism.salt_size, 48);
    mechanism = quadhsm_mechanism_oaep(QUADHSM_CKM_SHA256);
    ck_assert_uint_eq(mechanism.type, QUADHSM_CKM_RSA_PKCS_OAEP);
    ck_assert_uint_eq(mechanism.mgf, QUADHSM_CKG_MGF1_SHA256);
    mechanism = quadhsm_mechanism_pss(QUADHSM_CKM_AES_GCM);
    ck_assert_uint_eq(mechanism.mgf, 0); /* so that nodes refuse it */
}
END_TEST

START_TEST(numbers_and_flags_are_read_if_they_have_their_size)
{
    static const uint8_t bits[8] = {0x00, 0x08};
    static const uint8_t yes = 1;
    const struct quadhsm_attribute attributes[] = {{QUADHSM_CKA_LABEL, "label", 5},
                                                   {QUADHSM_CKA_SIGN, &yes, 1},
                                                   {QUADHSM_CKA_MODULUS_BITS, bits, 8}};
    const struct quadhsm_object object = {.attributes = attributes, .attribute_count = 3};
    uint64_t number = 7;

    ck_assert(quadhsm_object_number(&object, QUADHSM_CKA_MODULUS_BITS, &number));
    ck_assert_uint_eq(number, 2048);
    ck_assert(!quadhsm_object_number(&object, QUADHSM_CKA_LABEL, &number));
    ck_assert(!quadhsm_object_number(&object, QUADHSM_CKA_VALUE_LEN, &number));
    ck_assert_uint_eq(number, 2048);
    ck_assert(quadhsm_object_flag(&object, QUADHSM_CKA_SIGN));
    ck_assert(!quadhsm_object_flag(&object, QUADHSM_CKA_LABEL));
    ck_assert(!quadhsm_object_flag(&object, QUADHSM_CKA_VERIFY));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("client_attribute");
    TCase *attributes = tcase_create("attributes");

    tcase_add_test(attributes, a_number_is_eight_bytes_and_the_smallest_comes_first);
    tcase_add_test(attributes, numbers_of_one_list_do_not_share_their_bytes);
    tcase_add_test(attributes, a_curve_is_the_oid_of_its_name);
    tcase_add_test(attributes, pss_and_oaep_take_one_hash_for_all);
    tcase_add_test(attributes, numbers_and_flags_are_read_if_they_have_their_size);
    suite_add_tcase(suite, attributes);
    return test_main(suite);
}
