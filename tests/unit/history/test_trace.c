/* Tests history files in memory: unfinished changes, truncated lines, and the clocks of several
 * hosts. */
#include "history/trace.h"

#include <stdio.h>

#include "tests/unit/fixture/history_fixture.h"

static const char run_line[] =
    "{\"run\":\"0000000000000001\",\"host\":\"a\",\"boot\":\"b\","
    "\"partition\":\"00000000000000000000000000000000\",\"through\":\"library\","
    "\"clock_offset_us\":5,\"clock_error_us\":0}\n";
static const char list_line[] =
    "{\"client\":\"0000000000000001-1\",\"call\":1,\"op\":\"list\",\"start\":1,\"end\":2,"
    "\"result\":\"ok\"}\n";

static QH_RESULT read_text(const char *text, size_t size, struct trace *ret_trace)
{
    char dir[256], path[300];
    enum qh_err err;
    FILE *file;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/history", dir);
    file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(text, 1, size, file), size);
    ck_assert_int_eq(fclose(file), 0);
    err = trace_read(ret_trace, path);
    test_remove_dir(dir);
    return err;
}

START_TEST(a_last_line_that_is_cut_off_is_left_out)
{
    struct trace trace = {0};
    char text[1024];
    int size = snprintf(text, sizeof text, "%s%s%s", run_line, list_line, list_line);

    ck_assert_int_eq(read_text(text, (size_t)size - 1, &trace), QH_OK);
    ck_assert_uint_eq(trace.call_count, 1);
    trace_close(&trace);
}
END_TEST

START_TEST(a_damaged_line_is_refused)
{
    struct trace trace = {0};
    char text[1024];
    int size = snprintf(text, sizeof text, "%s{\"client\"\n%s", run_line, list_line);

    ck_assert_int_eq(read_text(text, (size_t)size, &trace), QH_EMALFORMED);
    trace_close(&trace);
    ck_assert_int_eq(read_text(list_line, sizeof list_line - 1, &trace), QH_EMALFORMED);
    trace_close(&trace);
    ck_assert_int_eq(trace_read(&trace, "/nowhere"), QH_EIO);
    trace_close(&trace);
}
END_TEST

START_TEST(a_line_has_a_longest_length)
{
    static char text[sizeof run_line + LINE_SIZE_MAX + 1];
    const size_t head = sizeof run_line - 1;

    for (size_t longer = 0; longer < 2; longer++) {
        struct trace trace = {0};
        size_t size = head + LINE_SIZE_MAX + longer;

        memset(text, ' ', size);
        memcpy(text, run_line, head);
        memcpy(text + head, list_line, sizeof list_line - 2); /* without its end */
        text[size - 1] = '\n';
        ck_assert_int_eq(read_text(text, size, &trace), longer == 0 ? QH_OK : QH_EMALFORMED);
        trace_close(&trace);
    }
}
END_TEST

START_TEST(the_end_of_a_change_replaces_its_beginning)
{
    struct fixture fixture;
    struct line_call call = fixture_call(1, LINE_CREATE, 10, 20, LINE_BEGUN, 5, 0);
    struct line_call other = fixture_call(1, LINE_DESTROY, 10, 0, LINE_BEGUN, 7, 0);

    fixture_open(&fixture);
    fixture_add(&fixture, &call);
    fixture_add(&fixture, &other);
    call.outcome = LINE_OK;
    call.end_us = 6;
    fixture_add(&fixture, &call);
    trace_finish(&fixture.trace, TRACE_NEVER);
    ck_assert_uint_eq(fixture.trace.call_count, 2);
    ck_assert_int_eq(fixture.trace.calls[0].outcome, LINE_OK);
    ck_assert_uint_eq(fixture.trace.calls[0].end_us, 6);
    ck_assert_int_eq(fixture.trace.calls[1].outcome, LINE_UNKNOWN);
    trace_close(&fixture.trace);
}
END_TEST

START_TEST(runs_of_one_host_share_its_clock)
{
    struct fixture fixture;
    struct line line = {.is_run = true, .run = {.run = 2, .host = "a", .clock_offset_us = 1000}};
    struct line_call call = fixture_call(1, LINE_LIST, 0, 0, LINE_OK, 5000, 6000);
    const char *why;

    /* The wall clock was 1 ms ahead when the second run began. */
    fixture_open(&fixture);
    ck_assert_int_eq(trace_add_line(&fixture.trace, &line, 2, &why), QH_OK);
    call.client.run = 2;
    fixture_add(&fixture, &call);
    trace_finish(&fixture.trace, TRACE_NEVER);
    ck_assert_uint_eq(fixture.trace.calls[0].start_us, 4000);
    ck_assert_uint_eq(fixture.trace.slack_us, 0);
    trace_close(&fixture.trace);
}
END_TEST

START_TEST(the_worst_clock_of_several_hosts_counts)
{
    struct fixture fixture;

    fixture_open(&fixture);
    fixture_add_run(&fixture, 2, "b", 70);
    fixture_add_run(&fixture, 3, "c", 50);
    trace_finish(&fixture.trace, TRACE_NEVER);
    ck_assert_uint_eq(fixture.trace.slack_us, 70);
    fixture.trace.slack_us = 0;
    trace_finish(&fixture.trace, 9);
    ck_assert_uint_eq(fixture.trace.slack_us, 9);
    trace_close(&fixture.trace);
}
END_TEST

START_TEST(each_tag_has_one_index)
{
    struct tags tags = {0};
    uint32_t index;

    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < 5000; i++) {
            ck_assert_int_eq(tags_put(&tags, (struct tag){i % 7, i}, &index), QH_OK);
            ck_assert_uint_eq(index, i);
        }
    }
    ck_assert_uint_eq(tags.count, 5000);
    ck_assert_int_eq(tags_put(&tags, (struct tag){2, 1}, &index), QH_OK);
    ck_assert_uint_eq(index, 5000);
    tags_close(&tags);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_trace");
    TCase *tcase = tcase_create("trace");

    tcase_add_test(tcase, a_last_line_that_is_cut_off_is_left_out);
    tcase_add_test(tcase, a_damaged_line_is_refused);
    tcase_add_test(tcase, a_line_has_a_longest_length);
    tcase_add_test(tcase, the_end_of_a_change_replaces_its_beginning);
    tcase_add_test(tcase, runs_of_one_host_share_its_clock);
    tcase_add_test(tcase, the_worst_clock_of_several_hosts_counts);
    tcase_add_test(tcase, each_tag_has_one_index);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
