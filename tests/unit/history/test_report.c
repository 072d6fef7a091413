/* Tests the report: rates, pauses, and a page that untrusted text cannot break. */
#include "history/report.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/fixture/history_fixture.h"

/* Client 1 creates a key and signs every 100 us up to 1000, and from 5000 to 6000. */
static void open_with_pause(struct fixture *fixture)
{
    fixture_open(fixture);
    FIXTURE_ADD(fixture, 1, LINE_CREATE, 10, 20, LINE_OK, 0, 50);
    for (unsigned i = 100; i <= 6000; i += 100) {
        if (i <= 1000 || i >= 5000) {
            FIXTURE_ADD(fixture, 1, LINE_SIGN, 10, 0, LINE_OK, i - 20, i);
        }
    }
    FIXTURE_ADD(fixture, 1, LINE_SIGN, 10, 0, LINE_REFUSED, 2000, 3000);
}

static void open_stats(struct fixture *fixture, struct stats *ret_stats)
{
    (void)fixture_check(fixture);
    ck_assert_int_eq(stats_open(&fixture->trace, ret_stats), QH_OK);
}

START_TEST(a_pause_lasts_from_success_to_success)
{
    struct fixture fixture;
    struct stats stats;
    struct pauses pauses;
    struct stats_pause pause;

    open_with_pause(&fixture);
    open_stats(&fixture, &stats);
    ck_assert_uint_eq(stats.client_count, 1);
    ck_assert_uint_eq(stats.clients[0].pause.start_us, 1000);
    ck_assert_uint_eq(stats.clients[0].pause.length_us, 4000);
    ck_assert_int_eq(pauses_open(&fixture.trace, &pauses), QH_OK);
    ck_assert_ptr_nonnull(pauses_find_longest(&pauses, STATS_USES, 2000, 2500, &pause));
    ck_assert(pause.start_us == 1000 && pause.length_us == 4000);
    ck_assert_ptr_nonnull(pauses_find_longest(&pauses, STATS_USES, 5300, 5500, &pause));
    ck_assert_uint_eq(pause.length_us, 100);
    ck_assert_ptr_null(pauses_find_longest(&pauses, STATS_USES, 6001, 7000, &pause));
    pauses_close(&pauses);
    stats_close(&stats);
    fixture_close(&fixture);
}
END_TEST

START_TEST(calls_are_counted_by_client_and_kind)
{
    struct fixture fixture;
    struct stats stats;

    open_with_pause(&fixture);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 0, LINE_ABSENT, 10, 40);
    open_stats(&fixture, &stats);
    ck_assert_uint_eq(stats.client_count, 2);
    ck_assert_uint_eq(stats.clients[0].calls, 23);
    ck_assert_uint_eq(stats.clients[0].failures, 1);
    ck_assert_uint_eq(stats.clients[0].median_us, 20);
    ck_assert_uint_eq(stats.clients[0].longest_us, 1000);
    ck_assert_uint_eq(stats.clients[1].failures, 0); /* the answer was right */
    ck_assert_uint_eq(stats.series[STATS_CHANGES].count, 1);
    ck_assert_uint_eq(stats.series[STATS_USES].count, 21);
    ck_assert_uint_eq(stats.series[STATS_USES].failures, 1);
    ck_assert_uint_eq(stats.series[STATS_READS].count, 1);
    stats_close(&stats);
    fixture_close(&fixture);
}
END_TEST

/* Owns: free(). */
static char *print(struct fixture *fixture)
{
    struct stats stats;
    struct pauses pauses;
    struct report report = {&fixture->trace, &fixture->faults, &fixture->check, &stats, &pauses};
    char *text = NULL;
    size_t size;
    FILE *file = open_memstream(&text, &size);

    ck_assert_ptr_nonnull(file);
    open_stats(fixture, &stats);
    ck_assert_int_eq(pauses_open(&fixture->trace, &pauses), QH_OK);
    report_print(&report, file);
    pauses_close(&pauses);
    ck_assert_int_eq(fclose(file), 0);
    stats_close(&stats);
    return text;
}

START_TEST(the_page_shows_verdict_and_proofs)
{
    struct fixture fixture;
    char *page;

    open_with_pause(&fixture);
    page = print(&fixture);
    ck_assert_ptr_nonnull(strstr(page, "<strong>Correct</strong>"));
    ck_assert_ptr_null(strstr(page, "<h2>Violations</h2>"));
    free(page);
    fixture_close(&fixture);

    open_with_pause(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 0, LINE_ABSENT, 7000, 7001);
    page = print(&fixture);
    ck_assert_ptr_nonnull(strstr(page, "<strong>Wrong</strong>"));
    ck_assert_ptr_nonnull(strstr(page, "<b>lost key</b>"));
    ck_assert_ptr_nonnull(strstr(page, "history:25"));
    free(page);
    fixture_close(&fixture);
}
END_TEST

/* While the first client pauses, a second client signs all the time and fails to make a change. */
static void open_with_two_files(struct fixture *fixture)
{
    open_with_pause(fixture);
    ck_assert_int_eq(trace_add_file(&fixture->trace, "friday/www2.jsonl"), QH_OK);
    FIXTURE_ADD(fixture, 2, LINE_CHANGE, 10, 21, LINE_OK, 100, 200);
    FIXTURE_ADD(fixture, 2, LINE_CHANGE, 10, 22, LINE_REFUSED, 300, 5200);
    for (unsigned i = 100; i <= 6000; i += 100) {
        FIXTURE_ADD(fixture, 2 + i / 100 % 2, LINE_SIGN, 10, 0, LINE_OK, i - 20, i);
    }
}

START_TEST(each_file_has_its_own_pauses_and_failures)
{
    const struct pauses_calls *first, *second;
    struct fixture fixture;
    struct pauses pauses;

    open_with_two_files(&fixture);
    (void)fixture_check(&fixture);
    ck_assert_int_eq(pauses_open(&fixture.trace, &pauses), QH_OK);
    ck_assert_uint_eq(pauses.count, 2);
    ck_assert_str_eq(pauses.list[0].name, "history");
    ck_assert_str_eq(pauses.list[1].name, "www2");
    first = pauses.list[0].groups;
    second = pauses.list[1].groups;
    ck_assert_uint_eq(first[STATS_USES].pause.length_us, 4000);
    ck_assert_uint_eq(first[STATS_USES].slowest_us, 1000);
    ck_assert_uint_eq(second[STATS_USES].pause.length_us, 100);
    ck_assert_uint_eq(second[STATS_USES].count, 60);
    /* A pause that never ends lasts until the last call has failed. */
    ck_assert_uint_eq(second[STATS_CHANGES].pause.start_us, 200);
    ck_assert_uint_eq(second[STATS_CHANGES].pause.length_us, 5000);
    ck_assert_uint_eq(second[STATS_CHANGES].failures, 1);
    ck_assert_uint_eq(pauses_count_failures(&pauses, STATS_USES), 1);
    pauses_close(&pauses);
    fixture_close(&fixture);
}
END_TEST

START_TEST(one_client_does_not_hide_the_pause_of_another)
{
    struct fault fault = {2000, 2500, "cut-link", "alpha", "gamma"};
    struct fixture fixture;
    char *page;

    open_with_two_files(&fixture);
    fixture.faults = (struct faults){&fault, 1};
    page = print(&fixture);
    ck_assert_ptr_nonnull(strstr(page, "<td>alpha to gamma</td>"));
    ck_assert_ptr_nonnull(strstr(page, ">history</span> 4.00 ms</td>"));
    ck_assert_ptr_nonnull(strstr(page, ">www2</span> 5.00 ms</td>"));
    ck_assert_ptr_nonnull(strstr(page, "<b>www2</b></td><td class=\"n\">60</td>"));
    ck_assert_ptr_nonnull(strstr(page, "<dt>Failed signatures</dt><dd>1</dd>"));
    free(page);
    fixture_close(&fixture);
}
END_TEST

START_TEST(text_from_outside_is_escaped)
{
    struct fault fault = {1000, 5000, "<script>alert(1)</script>", "\"><img src='x'>&", "<u>to"};
    struct fixture fixture;
    char *page;

    memset(&fixture, 0, sizeof fixture);
    fixture.limit_us = TRACE_NEVER;
    ck_assert_int_eq(trace_add_file(&fixture.trace, "<i>file"), QH_OK);
    fixture_add_run(&fixture, 1, "<b>host</b>", 0);
    FIXTURE_ADD(&fixture, 1, LINE_CREATE, 10, 20, LINE_OK, 0, 50);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 0, LINE_ABSENT, 7000, 7001);
    fixture.faults = (struct faults){&fault, 1};
    page = print(&fixture);
    ck_assert_ptr_null(strstr(page, "<script"));
    ck_assert_ptr_null(strstr(page, "<img"));
    ck_assert_ptr_null(strstr(page, "<u>"));
    ck_assert_ptr_null(strstr(page, "<b>host"));
    ck_assert_ptr_null(strstr(page, "<i>file"));
    ck_assert_ptr_nonnull(strstr(page, "&lt;script&gt;alert(1)&lt;/script&gt;"));
    ck_assert_ptr_nonnull(strstr(page, "&quot;&gt;&lt;img src=&#39;x&#39;&gt;&amp;"));
    free(page);
    fixture_close(&fixture);
}
END_TEST

START_TEST(the_page_needs_nothing_from_elsewhere)
{
    struct fixture fixture;
    char *page;

    open_with_pause(&fixture);
    page = print(&fixture);
    ck_assert_ptr_null(strstr(page, "http://"));
    ck_assert_ptr_null(strstr(page, "https://"));
    ck_assert_ptr_null(strstr(page, "url("));
    ck_assert_ptr_null(strstr(page, "src="));
    free(page);
    fixture_close(&fixture);
}
END_TEST

START_TEST(an_empty_history_has_a_page)
{
    struct fixture fixture;
    char *page;

    fixture_open(&fixture);
    page = print(&fixture);
    ck_assert_ptr_nonnull(strstr(page, "<strong>Undecided</strong>"));
    free(page);
    fixture_close(&fixture);
}
END_TEST

START_TEST(a_file_that_cannot_be_written_is_an_error)
{
    struct fixture fixture;
    struct stats stats;
    struct pauses pauses;
    struct report report = {&fixture.trace, &fixture.faults, &fixture.check, &stats, &pauses};

    open_with_pause(&fixture);
    open_stats(&fixture, &stats);
    ck_assert_int_eq(pauses_open(&fixture.trace, &pauses), QH_OK);
    ck_assert_int_eq(report_write(&report, "/nowhere/report.html"), QH_EIO);
    ck_assert_int_eq(report_write(&report, "/dev/full"), QH_EIO);
    ck_assert_int_eq(report_write(&report, "/dev/null"), QH_OK);
    pauses_close(&pauses);
    stats_close(&stats);
    fixture_close(&fixture);
}
END_TEST

START_TEST(the_time_line_has_the_last_of_many_faults)
{
    static struct fault faults[1000];
    struct fixture fixture = {.limit_us = TRACE_NEVER, .faults = {faults, 1000}};
    char *page;

    for (unsigned i = 0; i < 999; i++) {
        faults[i] = (struct fault){i, i + 1, "kill", "alpha", ""};
    }
    faults[999] = (struct fault){999, 1000, "freeze", "beta", ""};
    ck_assert_int_eq(trace_add_file(&fixture.trace, "file"), QH_OK);
    fixture_add_run(&fixture, 1, "host", 0);
    FIXTURE_ADD(&fixture, 1, LINE_CREATE, 10, 20, LINE_OK, 0, 2000);
    page = print(&fixture);
    ck_assert_ptr_nonnull(strstr(page, "title=\"freeze beta\""));
    free(page);
    fixture_close(&fixture);
}
END_TEST

START_TEST(a_goal_is_missed_only_above_its_limit)
{
    const struct goal met[GOAL_KINDS] = {
        [GOAL_SIGNATURE_PAUSE] = {true, 4}, [GOAL_FAILED_SIGNATURES] = {true, 1}};
    const struct goal missed[GOAL_KINDS] = {[GOAL_SIGNATURE_PAUSE] = {true, 3},
                                            [GOAL_FAILED_SIGNATURES] = {true, 0},
                                            [GOAL_FAILED_CHANGES] = {true, 0}};
    struct fixture fixture;
    struct pauses pauses;

    open_with_pause(&fixture);
    (void)fixture_check(&fixture);
    ck_assert_int_eq(pauses_open(&fixture.trace, &pauses), QH_OK);
    ck_assert_int_eq(pauses_check_goals(&pauses, met), QH_OK);
    ck_assert_uint_eq(pauses.miss_count, 0);
    ck_assert_int_eq(pauses_check_goals(&pauses, missed), QH_OK);
    ck_assert_uint_eq(pauses.miss_count, 2);
    ck_assert_uint_eq(pauses.misses[0].value, 4);
    ck_assert_str_eq(pauses.misses[1].option, "max-failed-signatures");
    pauses_close(&pauses);
    fixture_close(&fixture);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("history_report");
    TCase *tcase = tcase_create("report");

    tcase_add_test(tcase, a_goal_is_missed_only_above_its_limit);
    tcase_add_test(tcase, a_pause_lasts_from_success_to_success);
    tcase_add_test(tcase, the_time_line_has_the_last_of_many_faults);
    tcase_add_test(tcase, calls_are_counted_by_client_and_kind);
    tcase_add_test(tcase, the_page_shows_verdict_and_proofs);
    tcase_add_test(tcase, each_file_has_its_own_pauses_and_failures);
    tcase_add_test(tcase, one_client_does_not_hide_the_pause_of_another);
    tcase_add_test(tcase, text_from_outside_is_escaped);
    tcase_add_test(tcase, the_page_needs_nothing_from_elsewhere);
    tcase_add_test(tcase, an_empty_history_has_a_page);
    tcase_add_test(tcase, a_file_that_cannot_be_written_is_an_error);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
