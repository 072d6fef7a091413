/* Tests which mechanisms a program is offered under the rules of a partition. */
#include "pkcs11/allowed_info.h"

#include "proto/quadhsm.pb-c.h"
#include "tests/lib/test.h"

#define EVERYTHING UINT32_MAX /* abilities */

static Quadhsm__Rules rules;

static void setup(void)
{
    quadhsm__rules__init(&rules);
}

static struct mech_info left(CK_MECHANISM_TYPE type)
{
    struct allowed allowed;

    allowed_read(&rules, 0, &allowed);
    return allowed_info(&allowed, mech_find(type));
}

START_TEST(without_rules_everything_is_left)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);
    struct allowed allowed;

    allowed_read(NULL, EVERYTHING, &allowed);
    for (unsigned i = 0; i < count; i++) {
        struct mech_info info = allowed_info(&allowed, &table[i]);

        ck_assert_uint_eq(info.flags, table[i].flags);
        ck_assert_uint_eq(info.key_min, table[i].key_min);
    }
}
END_TEST

START_TEST(post_quantum_mechanisms_need_all_nodes)
{
    struct allowed allowed;

    ck_assert_uint_eq(left(CKM_ML_DSA).flags, 0);
    ck_assert_uint_eq(left(CKM_ML_KEM).flags, 0);
    allowed_read(NULL, 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM, &allowed);
    ck_assert_uint_ne(allowed_info(&allowed, mech_find(CKM_ML_DSA)).flags, 0);
    ck_assert_uint_ne(allowed_info(&allowed, mech_find(CKM_ML_KEM)).flags, 0);
}
END_TEST

START_TEST(a_list_leaves_its_mechanisms_and_digests)
{
    uint64_t list[] = {CKM_ECDSA};

    rules.mechanisms = list;
    rules.n_mechanisms = 1;
    ck_assert_uint_ne(left(CKM_ECDSA).flags, 0);
    ck_assert_uint_eq(left(CKM_ECDSA_SHA256).flags, 0);
    ck_assert_uint_ne(left(CKM_SHA256).flags, 0);
}
END_TEST

START_TEST(keys_begin_at_their_least_size)
{
    rules.rsa_bits_min = 3072;
    rules.ec_bits_min = 256;
    ck_assert_uint_eq(left(CKM_RSA_PKCS).key_min, 3072);
    ck_assert_uint_eq(left(CKM_ECDSA).key_min, 256);
    ck_assert_uint_eq(left(CKM_EDDSA).key_min, 255);
    ck_assert_uint_eq(left(CKM_AES_GCM).key_min, 16);
    rules.ec_bits_min = 449;
    ck_assert_uint_eq(left(CKM_EDDSA).flags, 0);
    ck_assert_uint_ne(left(CKM_ECDSA).flags, 0);
}
END_TEST

START_TEST(fips_takes_operations_away)
{
    rules.fips = true;
    ck_assert_uint_eq(left(CKM_AES_GCM).flags, CKF_DECRYPT | CKF_UNWRAP);
    ck_assert_uint_eq(left(CKM_EC_MONTGOMERY_KEY_PAIR_GEN).flags, 0);
    ck_assert_uint_eq(left(CKM_SHA256_HMAC).key_min, 112);
    ck_assert_uint_ne(left(CKM_ECDSA).flags & CKF_EC_F_P, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("allowed");
    TCase *tcase = tcase_create("allowed");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, without_rules_everything_is_left);
    tcase_add_test(tcase, post_quantum_mechanisms_need_all_nodes);
    tcase_add_test(tcase, a_list_leaves_its_mechanisms_and_digests);
    tcase_add_test(tcase, keys_begin_at_their_least_size);
    tcase_add_test(tcase, fips_takes_operations_away);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
