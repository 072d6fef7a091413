/* Tests of src/client/policy/report.c. */
#include "client/policy/report.h"

#include <string.h>

#include "tests/lib/test.h"

START_TEST(a_round_names_its_nodes_and_their_errors)
{
    struct report report = {0};

    report_add(&report, "alpha", QH_ECONN, DETAIL_REASON_NONE, "refused");
    report_add(&report, "beta", QH_EBUSY, DETAIL_REASON_NONE, "");
    ck_assert_int_eq(report.worst, QH_EBUSY);
    ck_assert_ptr_nonnull(strstr(report.text, "alpha: refused; beta: "));
    ck_assert_ptr_nonnull(strstr(report.text, err_message(QH_EBUSY)));
}
END_TEST

START_TEST(the_error_that_says_the_most_outlives_later_rounds)
{
    struct report report = {0};

    report_add(&report, "alpha", QH_ENOQUORUM, DETAIL_REASON_NONE, "no majority");
    report_begin_round(&report);
    report_add(&report, "beta", QH_ECONN, DETAIL_REASON_NONE, "refused");
    ck_assert_int_eq(report.worst, QH_ENOQUORUM);
    ck_assert_str_eq(report.text, "alpha: no majority");
}
END_TEST

START_TEST(of_equal_errors_the_latest_round_is_told)
{
    struct report report = {0};

    report_add(&report, "alpha", QH_ECONN, DETAIL_REASON_NONE, "refused");
    report_begin_round(&report);
    report_add(&report, "beta", QH_ECONN, DETAIL_REASON_NONE, "reset");
    ck_assert_str_eq(report.text, "beta: reset");
    report_add(&report, "gamma", QH_EIO, DETAIL_REASON_NONE, "");
    ck_assert_int_eq(report.worst, QH_EIO); /* a node's own error outranks silence */
}
END_TEST

START_TEST(many_nodes_do_not_overrun_the_text)
{
    struct report report = {0};

    for (unsigned i = 0; i < 100; i++) {
        report_add(&report, "a-node-with-a-long-name", QH_ETIMEOUT, DETAIL_REASON_NONE,
                   "no answer");
    }
    ck_assert_uint_lt(strlen(report.text), REPORT_TEXT_ROOM);
    ck_assert_str_eq(strstr(report.text, " ..."), " ...; 89 more");
    report_begin_round(&report);
    report_add(&report, "alpha", QH_ETIMEOUT, DETAIL_REASON_NONE, "no answer");
    ck_assert_str_eq(report.text, "alpha: no answer");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("report");
    TCase *report = tcase_create("report");

    tcase_add_test(report, a_round_names_its_nodes_and_their_errors);
    tcase_add_test(report, the_error_that_says_the_most_outlives_later_rounds);
    tcase_add_test(report, of_equal_errors_the_latest_round_is_told);
    tcase_add_test(report, many_nodes_do_not_overrun_the_text);
    suite_add_tcase(suite, report);
    return test_main(suite);
}
