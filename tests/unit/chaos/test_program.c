/* Tests running programs and waiting for them. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chaos/program.h"
#include "tests/lib/test.h"

START_TEST(outputs_and_status_are_kept)
{
    struct process_run run = {
        .arguments.list = {"sh", "-c", "cat; echo first >&2; echo last >&2; exit 3"},
        .inputs = {{.base = "input", .size = 5}},
        .input_count = 1};

    ck_assert_int_eq(program_run(&run, 20000), QH_OK);
    ck_assert_int_eq(run.status, 3);
    ck_assert_str_eq(run.out, "input");
    ck_assert_str_eq(program_last_line(run.err), "last");
    process_run_close(&run);
}
END_TEST

START_TEST(missing_program_has_a_status_of_its_own)
{
    struct process_run run = {.arguments.list = {"/there/is/no/such/program"}};

    ck_assert_int_eq(program_run(&run, 20000), QH_ENOTFOUND);
    ck_assert_int_eq(run.status, 127);
    process_run_close(&run);
}
END_TEST

START_TEST(program_that_takes_too_long_is_killed)
{
    struct process_run run = {.arguments.list = {"sleep", "1000"}};

    ck_assert_int_eq(program_run(&run, 10), QH_ETIMEOUT);
    ck_assert_int_eq(run.status, PROCESS_SIGNALED + SIGKILL);
    process_run_close(&run);
}
END_TEST

START_TEST(end_of_a_process_is_waited_for)
{
    const char *const words[] = {"cat", NULL};
    struct process process, same;
    int input;

    ck_assert_int_eq(program_start(NULL, "", words, STDOUT_FILENO, &input, &process), QH_OK);
    same = process_attach(process.pid);
    ck_assert(!process_wait(&process, 10));
    ck_assert_int_eq(close(input), 0);
    ck_assert(process_wait(&process, PROCESS_FOREVER));
    ck_assert_int_eq(process.status, 0);
    ck_assert(process_wait(&same, 10)); /* there is no such process any more */
}
END_TEST

START_TEST(last_line_is_found_without_its_end)
{
    char text[] = "one\ntwo\n\n";
    char nothing[] = "";

    ck_assert_str_eq(program_last_line(text), "two");
    ck_assert_str_eq(program_last_line(nothing), "");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_program");
    TCase *tcase = tcase_create("program");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, outputs_and_status_are_kept);
    tcase_add_test(tcase, missing_program_has_a_status_of_its_own);
    tcase_add_test(tcase, program_that_takes_too_long_is_killed);
    tcase_add_test(tcase, end_of_a_process_is_waited_for);
    tcase_add_test(tcase, last_line_is_found_without_its_end);
    return test_main(suite);
}
