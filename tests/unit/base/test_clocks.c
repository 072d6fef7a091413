/* Tests how a wrong clock is identified. The majority decides, so two clocks are not enough. */
#include "base/clocks.h"

#include "tests/lib/test.h"

#define HOUR 3600000
#define ERROR_OF(...) \
    clocks_error((int64_t[]){__VA_ARGS__}, sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

START_TEST(a_clock_that_agrees_with_most_others_is_right)
{
    ck_assert_int_eq(ERROR_OF(0, 3, -4), 0);
    ck_assert_int_eq(ERROR_OF(0, 3, HOUR), 0);
    ck_assert_int_eq(ERROR_OF(0, -HOUR, 3, HOUR, -9), 0);
}
END_TEST

START_TEST(a_clock_that_most_others_contradict_is_wrong_by_what_they_say)
{
    ck_assert_int_eq(ERROR_OF(0, HOUR, HOUR + 2), HOUR);
    ck_assert_int_eq(ERROR_OF(0, -HOUR, -HOUR, 1, -HOUR), -HOUR);
    ck_assert_int_eq(ERROR_OF(0, CLOCKS_TOLERANCE_MS, CLOCKS_TOLERANCE_MS), 0);
    ck_assert_int_eq(ERROR_OF(0, CLOCKS_TOLERANCE_MS + 1, CLOCKS_TOLERANCE_MS + 1),
                     CLOCKS_TOLERANCE_MS + 1);
}
END_TEST

START_TEST(without_a_majority_nothing_is_corrected)
{
    ck_assert_int_eq(ERROR_OF(0), 0);
    ck_assert_int_eq(ERROR_OF(0, HOUR), 0);
    ck_assert_int_eq(ERROR_OF(0, HOUR, 3 * HOUR), 0);
    ck_assert_int_eq(ERROR_OF(0, 0, HOUR, HOUR), 0);
    ck_assert_int_eq(ERROR_OF(0, 0, -HOUR, -HOUR), 0);
}
END_TEST

START_TEST(a_deadline_from_a_clock_that_was_ahead_has_passed)
{
    const uint64_t now_ms = 1800000000000u, span_ms = 3600000u, day_ms = 86400000u;

    ck_assert(!clocks_before(now_ms, now_ms, span_ms));
    ck_assert(clocks_before(now_ms, now_ms + 1, span_ms));
    ck_assert(clocks_before(now_ms, now_ms + span_ms + day_ms, span_ms));
    ck_assert(!clocks_before(now_ms, now_ms + span_ms + day_ms + 1, span_ms));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("clocks");
    TCase *tcase = tcase_create("clocks");

    tcase_add_test(tcase, a_clock_that_agrees_with_most_others_is_right);
    tcase_add_test(tcase, a_clock_that_most_others_contradict_is_wrong_by_what_they_say);
    tcase_add_test(tcase, without_a_majority_nothing_is_corrected);
    tcase_add_test(tcase, a_deadline_from_a_clock_that_was_ahead_has_passed);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
