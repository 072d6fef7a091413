/* Tests how a restart of a peer is told from a copy. */
#include "raft-glue/base/rivals.h"

#include "tests/lib/test.h"

static struct rivals rivals;

#define JUDGE(nonce, now_ms, ...) \
    rivals_judge(&rivals, nonce, &(struct rivals_incumbent){__VA_ARGS__}, now_ms)
#define REPORTED(ms) .connected = true, .heard = true, .report_ms = (ms)

static void setup(void)
{
    rivals = (struct rivals){0};
}

START_TEST(a_restart_after_a_known_end_does_not_wait)
{
    ck_assert_int_eq(JUDGE(1, 1000, .ended = true), RIVALS_SUCCESSOR);
}
END_TEST

START_TEST(a_reboot_gets_in_although_the_old_connections_are_open)
{
    ck_assert_int_eq(JUDGE(1, 1000, REPORTED(900)), RIVALS_UNDECIDED);
    ck_assert_int_eq(JUDGE(1, 60000, .connected = true), RIVALS_UNDECIDED);
    ck_assert_int_eq(JUDGE(1, 60001, .connected = true, .displaced = true), RIVALS_SUCCESSOR);
}
END_TEST

START_TEST(a_burst_of_delayed_reports_makes_no_duplicate)
{
    ck_assert_int_eq(JUDGE(1, 1000, REPORTED(900)), RIVALS_UNDECIDED);
    for (uint64_t ms = 5000; ms < 5000 + RIVALS_REPORT_GAP_MS; ms += 50) {
        ck_assert_int_eq(JUDGE(1, ms, REPORTED(ms)), RIVALS_UNDECIDED);
    }
    ck_assert_int_eq(JUDGE(1, 6000, .ended = true), RIVALS_SUCCESSOR);
}
END_TEST

START_TEST(copies_stay_duplicates_while_the_original_restarts)
{
    for (uint64_t i = 0; i <= RIVALS_REPORTS; i++) {
        enum rivals_verdict expected = i < RIVALS_REPORTS ? RIVALS_UNDECIDED : RIVALS_DUPLICATE;
        uint64_t ms = 1000 + 1000 * i;

        ck_assert_int_eq(JUDGE(1, ms, REPORTED(ms)), expected);
        ck_assert_int_eq(JUDGE(2, ms, REPORTED(ms), .displaced = true), expected);
    }
    ck_assert_int_eq(JUDGE(1, 9000, .ended = true), RIVALS_DUPLICATE);
    ck_assert_int_eq(JUDGE(3, 9000, .ended = true), RIVALS_SUCCESSOR);
}
END_TEST

START_TEST(the_search_for_an_incumbent_has_a_limit)
{
    ck_assert_int_eq(JUDGE(1, 1000, 0), RIVALS_UNDECIDED);
    ck_assert_int_eq(JUDGE(1, 999 + RIVALS_SEARCH_MS, 0), RIVALS_UNDECIDED);
    ck_assert_int_eq(JUDGE(1, 1000 + RIVALS_SEARCH_MS, 0), RIVALS_SUCCESSOR);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rivals");
    TCase *tcase = tcase_create("rivals");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_restart_after_a_known_end_does_not_wait);
    tcase_add_test(tcase, a_reboot_gets_in_although_the_old_connections_are_open);
    tcase_add_test(tcase, a_burst_of_delayed_reports_makes_no_duplicate);
    tcase_add_test(tcase, copies_stay_duplicates_while_the_original_restarts);
    tcase_add_test(tcase, the_search_for_an_incumbent_has_a_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
