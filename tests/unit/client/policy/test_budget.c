/* Tests the budget for hedges and retries. */
#include "client/policy/budget.h"

#include "tests/lib/test.h"

static unsigned empty(struct budget *budget, uint64_t now_ms)
{
    unsigned count = 0;

    while (budget_withdraw(budget, now_ms)) {
        count++;
    }
    return count;
}

START_TEST(time_refills_the_budget_up_to_its_limit)
{
    struct budget budget = {0};

    ck_assert_uint_eq(empty(&budget, 5000), BUDGET_TOKENS_MAX);
    ck_assert_uint_eq(empty(&budget, 4999 + BUDGET_MS_PER_TOKEN), 0);
    ck_assert_uint_eq(empty(&budget, 5000 + BUDGET_MS_PER_TOKEN), 1);
    ck_assert_uint_eq(empty(&budget, 5000000), BUDGET_TOKENS_MAX);
}
END_TEST

START_TEST(answered_calls_refill_the_budget_up_to_its_limit)
{
    struct budget budget = {0};

    (void)empty(&budget, 5000);
    for (unsigned i = 0; i < BUDGET_CALLS_PER_TOKEN; i++) {
        ck_assert_uint_eq(empty(&budget, 5000), 0);
        budget_deposit(&budget);
    }
    ck_assert_uint_eq(empty(&budget, 5000), 1);
    for (unsigned i = 0; i < 100000; i++) {
        budget_deposit(&budget);
    }
    ck_assert_uint_eq(empty(&budget, 5000), BUDGET_TOKENS_MAX);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("budget");
    TCase *tcase = tcase_create("budget");

    tcase_add_test(tcase, time_refills_the_budget_up_to_its_limit);
    tcase_add_test(tcase, answered_calls_refill_the_budget_up_to_its_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
