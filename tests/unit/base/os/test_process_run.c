/* Tests capturing the output of programs and files, with limits on size and time. */
#include "base/os/process_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <signal.h>
#include <unistd.h>

#include "tests/lib/test.h"
#include "base/os/tail.h"

#define WAIT_MS 60000u

static struct process_run capture;

static enum qh_err run_merged(const char *const *words, unsigned timeout_ms, size_t size_max)
{
    capture = (struct process_run){
        .flags = PROCESS_NEW_GROUP, .errors = PROCESS_ERRORS_MERGED, .out_size_max = size_max};
    arguments_add_all(&capture.arguments, words);
    return process_run(&capture, timeout_ms);
}

#define RUN(timeout_ms, size_max, ...) \
    run_merged((const char *[]){__VA_ARGS__, NULL}, timeout_ms, size_max)

START_TEST(both_outputs_and_the_exit_status_are_kept)
{
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "sh", "-c", "echo one; echo two >&2; exit 7"), QH_OK);
    ck_assert_str_eq(capture.out, "one\ntwo\n");
    ck_assert_uint_eq(capture.out_size, 8);
    ck_assert_int_eq(capture.status, 7);
    process_run_close(&capture);
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "true"), QH_OK);
    ck_assert_str_eq(capture.out, "");
    ck_assert_int_eq(capture.status, 0);
    process_run_close(&capture);
}
END_TEST

START_TEST(a_program_that_does_not_exist_is_told)
{
    ck_assert_int_eq(RUN(WAIT_MS, 1000, "/nonexistent/program"), QH_ENOTFOUND);
    ck_assert_int_eq(capture.status, PROCESS_NOT_STARTED);
    process_run_close(&capture);
}
END_TEST

/* All of them inherit a pipe, which reaches its end only when none is left. */
START_TEST(a_program_that_hangs_ends_with_its_children)
{
    int fds[2];
    char byte;

    ck_assert_int_eq(pipe(fds), 0);
    ck_assert_int_eq(RUN(100, 1000, "sh", "-c", "sleep 1000 & sleep 1000"), QH_ETIMEOUT);
    process_run_close(&capture);
    (void)close(fds[1]);
    ck_assert_int_eq(read(fds[0], &byte, 1), 0);
}
END_TEST

START_TEST(a_run_ends_although_a_daemon_keeps_its_output)
{
    ck_assert_int_eq(RUN(PROCESS_FOREVER, 1000, "sh", "-c", "sleep 1000 & echo $!"), QH_OK);
    ck_assert_int_gt(strtol(capture.out, NULL, 10), 1);
    ck_assert_int_eq(kill((pid_t)strtol(capture.out, NULL, 10), SIGKILL), 0);
    process_run_close(&capture);
}
END_TEST

START_TEST(a_program_can_share_standard_input_and_error)
{
    struct process_run run = {.arguments.list = {"sh", "-c", "cat; printf oops >&2"},
                              .inherits_input = true,
                              .errors = PROCESS_ERRORS_SHOWN};
    int in[2], errors[2], saved = dup(STDERR_FILENO);
    char text[8] = "";

    ck_assert(pipe(in) == 0 && pipe(errors) == 0 && write(in[1], "typed", 5) == 5);
    (void)close(in[1]);
    ck_assert(dup2(in[0], STDIN_FILENO) >= 0 && dup2(errors[1], STDERR_FILENO) >= 0);
    ck_assert_int_eq(process_run(&run, WAIT_MS), QH_OK);
    ck_assert_int_ge(dup2(saved, STDERR_FILENO), 0);
    ck_assert_str_eq(run.out, "typed");
    ck_assert_str_eq(run.err, "");
    ck_assert_int_eq(read(errors[0], text, sizeof(text) - 1), 4);
    ck_assert_str_eq(text, "oops");
    process_run_close(&run);
}
END_TEST

/* 1,000,000 lines of 8 bytes. */
START_TEST(only_the_end_of_long_output_is_kept)
{
    ck_assert_int_eq(RUN(WAIT_MS, 800, "seq", "-f", "%07.0f", "1", "1000000"), QH_OK);
    ck_assert_uint_le(capture.out_size, 800);
    ck_assert_uint_ge(capture.out_size, 792);
    ck_assert_uint_eq(capture.out_size % 8, 0);
    ck_assert_str_eq(capture.out + capture.out_size - 8, "1000000\n");
    process_run_close(&capture);
}
END_TEST

START_TEST(output_that_fits_is_whole)
{
    ck_assert_int_eq(RUN(WAIT_MS, 800000, "seq", "-f", "%07.0f", "1", "100000"), QH_OK);
    ck_assert_uint_eq(capture.out_size, 800000);
    ck_assert_int_eq(strncmp(capture.out, "0000001\n", 8), 0);
    process_run_close(&capture);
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
    ck_assert_int_eq(tail_of_file(path, 100, &text, &size), QH_ENOTFOUND);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    (void)fputs("first line\nsecond line\nthird line\n", file);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(tail_of_file(path, 34, &text, &size), QH_OK);
    ck_assert_str_eq(text, "first line\nsecond line\nthird line\n");
    free(text);
    ck_assert_int_eq(tail_of_file(path, 33, &text, &size), QH_OK);
    ck_assert_str_eq(text, "second line\nthird line\n");
    ck_assert_uint_eq(size, strlen(text));
    free(text);
    test_remove_dir(dir);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("process_run");
    TCase *tcase = tcase_create("process_run");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, both_outputs_and_the_exit_status_are_kept);
    tcase_add_test(tcase, a_program_that_does_not_exist_is_told);
    tcase_add_test(tcase, a_program_that_hangs_ends_with_its_children);
    tcase_add_test(tcase, a_run_ends_although_a_daemon_keeps_its_output);
    tcase_add_test(tcase, a_program_can_share_standard_input_and_error);
    tcase_add_test(tcase, only_the_end_of_long_output_is_kept);
    tcase_add_test(tcase, output_that_fits_is_whole);
    tcase_add_test(tcase, a_file_is_read_from_its_end);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
