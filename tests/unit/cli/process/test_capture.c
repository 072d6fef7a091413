/* Tests capturing the output of programs and files, with limits on size and time. */
#include "cli/process/capture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "tests/lib/test.h"

#define WAIT_MS 60000u

static struct capture capture;

#define RUN(timeout_ms, size_max, ...) \
    capture_run((const char *[]){__VA_ARGS__, NULL}, timeout_ms, size_max, &capture)

START_TEST(both_outputs_and_the_exit_status_are_kept)
{
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "sh", "-c", "echo one; echo two >&2; exit 7"), QH_OK);
    ck_assert_str_eq(capture.text, "one\ntwo\n");
    ck_assert_uint_eq(capture.size, 8);
    ck_assert_int_eq(capture.status, 7);
    free(capture.text);
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "true"), QH_OK);
    ck_assert_str_eq(capture.text, "");
    ck_assert_int_eq(capture.status, 0);
    free(capture.text);
}
END_TEST

START_TEST(a_program_that_does_not_exist_is_told)
{
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "/nonexistent/program"), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_program_that_hangs_ends_with_its_children)
{
    uint64_t began_ms = clock_monotonic_ms();

    ck_assert_int_eq(RUN(100, 1000, "sh", "-c", "sleep 60 & sleep 60"), QH_ETIMEOUT);
    ck_assert_uint_lt(clock_monotonic_ms() - began_ms, 30000);
}
END_TEST

/* 1,000,000 lines of 8 bytes. */
START_TEST(only_the_end_of_long_output_is_kept)
{
    ck_assert_int_eq(RUN(WAIT_MS, 800, "seq", "-f", "%07.0f", "1", "1000000"), QH_OK);
    ck_assert_uint_le(capture.size, 800);
    ck_assert_uint_ge(capture.size, 792);
    ck_assert_uint_eq(capture.size % 8, 0);
    ck_assert_str_eq(capture.text + capture.size - 8, "1000000\n");
    free(capture.text);
}
END_TEST

START_TEST(output_that_fits_is_whole)
{
    ck_assert_int_eq(RUN(WAIT_MS, 800000, "seq", "-f", "%07.0f", "1", "100000"), QH_OK);
    ck_assert_uint_eq(capture.size, 800000);
    ck_assert_int_eq(strncmp(capture.text, "0000001\n", 8), 0);
    free(capture.text);
}
END_TEST

START_TEST(a_file_is_read_from_its_end)
{
    char dir[128];
    char path[160];
    char *text;
    size_t size;
    FILE *file;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/log", dir);
    ck_assert_int_eq(capture_file(path, 100, &text, &size), QH_ENOTFOUND);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    (void)fputs("first line\nsecond line\nthird line\n", file);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(capture_file(path, 34, &text, &size), QH_OK);
    ck_assert_str_eq(text, "first line\nsecond line\nthird line\n");
    free(text);
    ck_assert_int_eq(capture_file(path, 33, &text, &size), QH_OK);
    ck_assert_str_eq(text, "second line\nthird line\n");
    ck_assert_uint_eq(size, strlen(text));
    free(text);
    test_remove_dir(dir);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("capture");
    TCase *tcase = tcase_create("capture");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, both_outputs_and_the_exit_status_are_kept);
    tcase_add_test(tcase, a_program_that_does_not_exist_is_told);
    tcase_add_test(tcase, a_program_that_hangs_ends_with_its_children);
    tcase_add_test(tcase, only_the_end_of_long_output_is_kept);
    tcase_add_test(tcase, output_that_fits_is_whole);
    tcase_add_test(tcase, a_file_is_read_from_its_end);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
