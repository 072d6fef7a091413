/* Tests running programs and waiting for them. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/program.h"
#include "tests/lib/test.h"

START_TEST(outputs_and_status_are_kept)
{
    const char *const arguments[] = {"sh", "-c", "cat; echo first >&2; echo last >&2; exit 3",
                                     NULL};
    struct program program;

    ck_assert_int_eq(program_run(arguments, "input", 20000, &program), QH_OK);
    ck_assert_int_eq(program.status, 3);
    ck_assert_str_eq(program.out, "input");
    ck_assert_str_eq(program_last_line(program.err), "last");
    program_free(&program);
}
END_TEST

START_TEST(missing_program_has_a_status_of_its_own)
{
    const char *const arguments[] = {"/there/is/no/such/program", NULL};
    struct program program;

    ck_assert_int_eq(program_run(arguments, NULL, 20000, &program), QH_OK);
    ck_assert_int_eq(program.status, 127);
    program_free(&program);
}
END_TEST

START_TEST(program_that_takes_too_long_is_killed)
{
    const char *const arguments[] = {"sleep", "1000", NULL};
    struct program program;

    ck_assert_int_eq(program_run(arguments, NULL, 10, &program), QH_ETIMEOUT);
}
END_TEST

START_TEST(end_of_a_process_is_waited_for)
{
    const char *const arguments[] = {"cat", NULL};
    int in[2];
    pid_t pid;

    ck_assert_int_eq(pipe(in), 0);
    ck_assert_int_eq(program_start(arguments, (const int[3]){in[0], 1, 2}, true, &pid), QH_OK);
    ck_assert_int_eq(program_wait(pid, 10), QH_ETIMEOUT);
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    ck_assert_int_eq(program_wait(pid, 20000), QH_OK);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    ck_assert_int_eq(program_wait(pid, 10), QH_OK); /* there is no such process any more */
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
