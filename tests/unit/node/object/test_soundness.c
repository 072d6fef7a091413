/* Tests what a node refuses after a failed self-test, and the pairwise test of new keys. */
#include "node/jobs/soundness.h"

#include "crypto/mech/check.h"
#include "tests/unit/fixture/handler_fixture.h"

static uint32_t failing;
static unsigned pairs_tested;
static bool pairs_fail;

__typeof__(mech_check_pair) __real_mech_check_pair;
TEST_WRAPS(mech_check_pair);
TEST_WRAPS(self_test_run);

struct self_test __wrap_self_test_run(bool with_batches)
{
    (void)with_batches;
    return (struct self_test){.failed = failing};
}

enum qh_err __wrap_mech_check_pair(CK_KEY_TYPE type, struct bytes private, struct bytes public)
{
    pairs_tested++;
    return pairs_fail ? QH_ESIGNATURE : __real_mech_check_pair(type, private, public);
}

static void start_without(enum family family)
{
    failing = FAMILY_BIT(family);
    soundness_start(true);
}

static void generate_pair(enum qh_err err)
{
    static const uint8_t ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    struct template template = empty, private_template = empty;

    with(&template, CKA_EC_PARAMS, span(ed25519, sizeof ed25519));
    with_flag(&private_template, CKA_TOKEN, true);
    with_flag(&private_template, CKA_SIGN, true);
    run_generate(HSM_ROLE_CO, CKM_EC_EDWARDS_KEY_PAIR_GEN, &template, &private_template, err);
}

START_TEST(a_failed_family_is_refused_and_the_others_are_served)
{
    Quadhsm__Mechanism eddsa;
    struct kept kept;
    struct bytes key;

    quadhsm__mechanism__init(&eddsa);
    eddsa.type = CKM_EDDSA;
    start_without(FAMILY_RSA);
    generate_pair(QH_OK);
    key = keep(&kept, answer_object(1)->ref->id);
    run_sign(HSM_ROLE_CU, key, &eddsa, text_span("text"), QH_OK);
    start_without(_i == 0 ? FAMILY_EDDSA : FAMILY_HASH);
    run_sign(HSM_ROLE_CU, key, &eddsa, text_span("text"), QH_ESYSTEM);
    ck_assert_ptr_nonnull(
        strstr(asked.response->detail, _i == 0 ? "self-test of eddsa" : "self-test of hash"));
    generate_pair(QH_ESYSTEM);
    ck_assert_uint_eq(stored(), 1);
}
END_TEST

START_TEST(only_a_failed_family_closes_a_partition_with_fips)
{
    const char *why = NULL;

    start_without(FAMILY_BATCHES);
    ck_assert(soundness_forbids_batches());
    ck_assert_int_eq(soundness_judge_mechanism(CKM_RSA_PKCS, &why), QH_OK);
    ck_assert_int_eq(soundness_judge_partition(&(struct rules){.fips = 1}, &why), QH_OK);
    start_without(FAMILY_DES3);
    ck_assert(!soundness_forbids_batches());
    ck_assert_int_eq(soundness_judge_partition(&(struct rules){.fips = 0}, &why), QH_OK);
    ck_assert_int_eq(soundness_judge_partition(&(struct rules){.fips = 1}, &why), QH_ESYSTEM);
}
END_TEST

START_TEST(a_pair_is_tested_under_fips_and_dropped_if_it_fails)
{
    generate_pair(QH_OK);
    ck_assert_uint_eq(pairs_tested, 0);
    RULES(.fips = 1);
    generate_pair(QH_OK);
    ck_assert_uint_eq(pairs_tested, 1);
    ck_assert(!soundness_forbids_batches());
    pairs_fail = true;
    generate_pair(QH_ESYSTEM);
    ck_assert_ptr_nonnull(strstr(asked.response->detail, "pairwise test"));
    ck_assert_uint_eq(stored(), 2);
    ck_assert_uint_eq(mech_check_wrong_results(), 1);
    ck_assert(soundness_forbids_batches());
}
END_TEST

START_TEST(a_bad_key_is_no_fault_of_the_node)
{
    const char *why = NULL;

    ck_assert_int_eq(soundness_blame(QH_ESYSTEM, &why), QH_ESYSTEM);
    ck_assert_ptr_null(why);
    ck_assert_int_eq(soundness_blame(QH_ECORRUPT, &why), QH_EKEYTYPE);
    ck_assert_ptr_nonnull(strstr(why, "not prime"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("soundness");
    TCase *group = tcase_create("soundness");

    tcase_add_checked_fixture(group, setup, teardown);
    tcase_set_timeout(group, 120);
    tcase_add_loop_test(group, a_failed_family_is_refused_and_the_others_are_served, 0, 2);
    tcase_add_test(group, only_a_failed_family_closes_a_partition_with_fips);
    tcase_add_test(group, a_pair_is_tested_under_fips_and_dropped_if_it_fails);
    tcase_add_test(group, a_bad_key_is_no_fault_of_the_node);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
