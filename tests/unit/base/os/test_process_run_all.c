/* Tests running programs in parallel. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/process_run.h"
#include "tests/lib/test.h"

#define BIG 3000000u

START_TEST(jobs_run_side_by_side_and_keep_their_results)
{
    struct process_run jobs[3] = {
        {.arguments.list = {"sh", "-c", "cat; echo oops >&2; exit 3"},
         .inputs = {{.base = "one ", .size = 4}, {.base = "two", .size = 3}},
         .input_count = 2},
        {.arguments.list = {"true"}},
        {.arguments.list = {"/there/is/no/such/program"}},
    };

    ck_assert_int_eq(process_run_all(jobs, 3), QH_OK);
    ck_assert_int_eq(jobs[0].status, 3);
    ck_assert_str_eq(jobs[0].out, "one two");
    ck_assert_str_eq(jobs[0].err, "oops\n");
    ck_assert_int_eq(jobs[1].status, 0);
    ck_assert_str_eq(jobs[1].out, "");
    ck_assert_int_eq(jobs[2].status, 127);
    ck_assert_ptr_nonnull(strstr(jobs[2].err, "No such file"));
    for (unsigned i = 0; i < 3; i++) {
        process_run_close(&jobs[i]);
    }
}
END_TEST

START_TEST(large_inputs_come_back_whole_from_memory_and_files)
{
    struct process_run job = {.arguments.list = {"cat"}, .input_count = 2};
    char dir[128], path[160];
    char *big = malloc(BIG);
    int fd;

    ck_assert_ptr_nonnull(big);
    for (size_t i = 0; i < BIG; i++) {
        big[i] = (char)('a' + i * i % 23);
    }
    test_make_dir(dir, sizeof(dir));
    (void)snprintf(path, sizeof(path), "%s/file", dir);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_eq(write(fd, "from a file", 11), 11);
    job.inputs[0] = (struct process_input){.base = big, .size = BIG};
    job.inputs[1] = (struct process_input){.fd = fd, .size = 11};
    ck_assert_int_eq(process_run_all(&job, 1), QH_OK);
    ck_assert_uint_eq(job.out_size, BIG + 11);
    ck_assert_int_eq(memcmp(job.out, big, BIG), 0);
    ck_assert_str_eq(job.out + BIG, "from a file");
    process_run_close(&job);
    (void)close(fd);
    free(big);
    test_remove_dir(dir);
}
END_TEST

START_TEST(program_that_reads_nothing_is_no_error)
{
    struct process_run job = {.arguments.list = {"true"}, .input_count = 1};
    char *big = calloc(1, BIG);

    job.inputs[0] = (struct process_input){.base = big, .size = BIG};
    ck_assert_int_eq(process_run_all(&job, 1), QH_OK);
    ck_assert_int_eq(job.status, 0);
    process_run_close(&job);
    free(big);
}
END_TEST

START_TEST(only_the_end_of_long_errors_is_kept)
{
    struct process_run job = {
        .arguments.list = {"sh", "-c",
                           "i=0; while [ $i -lt 3000 ]; do echo line $i; i=$((i+1)); done >&2"}};

    ck_assert_int_eq(process_run_all(&job, 1), QH_OK);
    ck_assert_uint_eq(strlen(job.err), PROCESS_ERR_ROOM - 1);
    ck_assert_str_eq(job.err + PROCESS_ERR_ROOM - 1 - 10, "line 2999\n");
    process_run_close(&job);
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    suite = suite_create("process_run_all");
    tcase = tcase_create("process_run_all");

    (void)signal(SIGPIPE, SIG_IGN); /* as in the command */
    tcase_add_test(tcase, jobs_run_side_by_side_and_keep_their_results);
    tcase_add_test(tcase, large_inputs_come_back_whole_from_memory_and_files);
    tcase_add_test(tcase, program_that_reads_nothing_is_no_error);
    tcase_add_test(tcase, only_the_end_of_long_errors_is_kept);

    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
