/* Tests when a node measures RSA batches, and what its workers learn. The times are given. */
#include "node/object/batch_plan.h"

#include "crypto/batch/rsa_choice.h"
#include "crypto/lanes/rsa8.h"
#include "tests/lib/test.h"

static unsigned rounds;
static bool rounds_fail;

TEST_WRAPS(rsa_choice_lanes);
TEST_WRAPS(rsa_choice_measure);

unsigned __wrap_rsa_choice_lanes(void)
{
    return 4;
}

bool __wrap_rsa_choice_measure(unsigned bits, uint64_t (*clock_ns)(void),
                               struct rsa_choice_round *ret_round)
{
    (void)clock_ns;
    ck_assert_uint_eq(bits, 3072);
    rounds++;
    *ret_round = (struct rsa_choice_round){1000, 1700, 3300};
    return !rounds_fail;
}

static void use_and_measure(uint64_t now_ms)
{
    (void)batch_plan_batched(3072, 1);
    batch_plan_measure(now_ms, NULL);
}

START_TEST(only_a_size_in_use_is_measured)
{
    ck_assert_uint_eq(batch_plan_batched(2560, RSA8_JOBS_MAX), 0);
    batch_plan_measure(0, NULL);
    ck_assert_uint_eq(rounds, 0);
    use_and_measure(0);
    batch_plan_measure(BATCH_PLAN_PAUSE_MS, NULL);
    ck_assert_uint_eq(rounds, 1);
}
END_TEST

START_TEST(the_estimate_holds_until_enough_rounds_have_succeeded)
{
    const unsigned estimate = rsa8_available() ? 3 : 0;

    rounds_fail = _i == 1;
    for (unsigned i = 0; i < RSA_CHOICE_ROUNDS_MIN; i++) {
        ck_assert_uint_eq(batch_plan_batched(3072, 3), estimate);
        batch_plan_measure(0, NULL);
    }
    ck_assert_uint_eq(batch_plan_batched(3072, 3), rounds_fail ? estimate : 2);
    ck_assert_uint_eq(batch_plan_batched(2048, 3), estimate);
}
END_TEST

START_TEST(later_rounds_are_rare_even_if_they_fail)
{
    rounds_fail = _i == 1;
    for (unsigned i = 0; i < 2 * RSA_CHOICE_ROUNDS_MAX; i++) {
        use_and_measure(0);
    }
    use_and_measure(BATCH_PLAN_PAUSE_MS - 1);
    ck_assert_uint_eq(rounds, RSA_CHOICE_ROUNDS_MAX);
    use_and_measure(BATCH_PLAN_PAUSE_MS);
    use_and_measure(BATCH_PLAN_PAUSE_MS);
    ck_assert_uint_eq(rounds, RSA_CHOICE_ROUNDS_MAX + 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("batch_plan");
    TCase *group = tcase_create("batch_plan");

    tcase_add_test(group, only_a_size_in_use_is_measured);
    tcase_add_loop_test(group, the_estimate_holds_until_enough_rounds_have_succeeded, 0, 2);
    tcase_add_loop_test(group, later_rounds_are_rare_even_if_they_fail, 0, 2);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
