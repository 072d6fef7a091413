/* Tests running programs in parallel, and that users' texts in scripts reach a remote shell
 * unchanged. A local shell stands in, started with the command line that ssh would send. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/deploy/ssh.h"
#include "cli/process/parallel.h"
#include "tests/lib/test.h"

#define BIG 3000000u

START_TEST(jobs_run_side_by_side_and_keep_their_results)
{
    struct deploy_job jobs[3] = {
        {.arguments = {"sh", "-c", "cat; echo oops >&2; exit 3"},
         .inputs = {{.base = "one ", .size = 4}, {.base = "two", .size = 3}},
         .input_count = 2},
        {.arguments = {"true"}},
        {.arguments = {"/there/is/no/such/program"}},
    };

    ck_assert_int_eq(deploy_run(jobs, 3, NULL), QH_OK);
    ck_assert_int_eq(jobs[0].status, 3);
    ck_assert_str_eq(jobs[0].out, "one two");
    ck_assert_str_eq(jobs[0].err, "oops\n");
    ck_assert_int_eq(jobs[1].status, 0);
    ck_assert_ptr_null(jobs[1].out);
    ck_assert_int_eq(jobs[2].status, 127);
    ck_assert_ptr_nonnull(strstr(jobs[2].err, "No such file"));
    for (unsigned i = 0; i < 3; i++) {
        deploy_job_free(&jobs[i]);
    }
}
END_TEST

START_TEST(large_inputs_come_back_whole_from_memory_and_files)
{
    struct deploy_job job = {.arguments = {"cat"}, .input_count = 2};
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
    job.inputs[0] = (struct deploy_input){.base = big, .size = BIG};
    job.inputs[1] = (struct deploy_input){.fd = fd, .size = 11};
    ck_assert_int_eq(deploy_run(&job, 1, NULL), QH_OK);
    ck_assert_uint_eq(job.out_size, BIG + 11);
    ck_assert_int_eq(memcmp(job.out, big, BIG), 0);
    ck_assert_str_eq(job.out + BIG, "from a file");
    deploy_job_free(&job);
    (void)close(fd);
    free(big);
    test_remove_dir(dir);
}
END_TEST

START_TEST(program_that_reads_nothing_is_no_error)
{
    struct deploy_job job = {.arguments = {"true"}, .input_count = 1};
    char *big = calloc(1, BIG);

    job.inputs[0] = (struct deploy_input){.base = big, .size = BIG};
    ck_assert_int_eq(deploy_run(&job, 1, NULL), QH_OK);
    ck_assert_int_eq(job.status, 0);
    deploy_job_free(&job);
    free(big);
}
END_TEST

START_TEST(only_the_end_of_long_errors_is_kept)
{
    struct deploy_job job = {
        .arguments = {"sh", "-c",
                      "i=0; while [ $i -lt 3000 ]; do echo line $i; i=$((i+1)); done >&2"}};

    ck_assert_int_eq(deploy_run(&job, 1, NULL), QH_OK);
    ck_assert_uint_eq(strlen(job.err), DEPLOY_ERR_ROOM - 1);
    ck_assert_str_eq(job.err + DEPLOY_ERR_ROOM - 1 - 10, "line 2999\n");
    deploy_job_free(&job);
}
END_TEST

/* When run as a job, this program sends a greeting to the socket @path and prints the answer. */
static int run_visitor(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char answer[16] = "";
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        write(fd, "hello", 5) != 5 || shutdown(fd, SHUT_WR) != 0 ||
        recv(fd, answer, sizeof(answer) - 1, MSG_WAITALL) < 0) {
        return 1;
    }
    return puts(answer) >= 0 ? 0 : 1;
}

START_TEST(connection_to_the_door_gets_a_program)
{
    static const char *const visitor[] = {"tr", "a-z", "A-Z", NULL};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct deploy_door door = {.arguments = visitor};
    struct deploy_job job = {.arguments = {"/proc/self/exe", "visitor", address.sun_path}};
    char dir[96];

    test_make_dir(dir, sizeof(dir));
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/s", dir);
    door.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(door.fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(door.fd, 4), 0);
    ck_assert_int_eq(deploy_run(&job, 1, &door), QH_OK);
    ck_assert_msg(job.status == 0, "%s", job.err);
    ck_assert_str_eq(job.out, "HELLO\n");
    deploy_job_free(&job);
    (void)close(door.fd);
    test_remove_dir(dir);
}
END_TEST

/* ---- scripts ---- */

static const char *const texts[] = {
    "plain",
    "",
    " a  b ",
    "it's",
    "''",
    "\\",
    "\\'",
    "$(touch no)`touch no`",
    "\";touch no;\"",
    "a\nb",
    "*",
    "-n",
    "!x",
    "\303\244\303\266",
};
#define TEXTS (sizeof(texts) / sizeof(texts[0]))

/* Runs the command that ssh would run, through the user's shell. */
static void run_remote(struct deploy_job *job)
{
    unsigned last = 0;

    while (job->arguments[last + 1] != NULL) {
        last++;
    }
    job->arguments[0] = "sh";
    job->arguments[1] = "-c";
    job->arguments[2] = job->arguments[last];
    job->arguments[3] = NULL;
    ck_assert_int_eq(deploy_run(job, 1, NULL), QH_OK);
}

START_TEST(variable_reaches_the_script_as_it_was_written)
{
    const struct deploy_host host = {.ssh = {.host = "h"}};
    const struct deploy_variable variables[] = {{"text", texts[_i]}, {NULL, NULL}};
    struct deploy_remote remote;
    struct deploy_job job;
    char wanted[128];

    ck_assert_int_eq(
        deploy_remote_prepare(&host, "printf '<%s>' \"$text\"; cat\n", variables, &remote, &job),
        QH_OK);
    job.inputs[job.input_count++] = (struct deploy_input){.base = "data\n'$x", .size = 8};
    run_remote(&job);
    (void)snprintf(wanted, sizeof(wanted), "<%s>data\n'$x", texts[_i]);
    ck_assert_int_eq(job.status, 0);
    ck_assert_str_eq(job.out, wanted);
    deploy_job_free(&job);
    deploy_remote_free(&remote);
}
END_TEST

START_TEST(only_texts_that_need_quotes_get_them)
{
    char *plain = deploy_remote_quote("a/b-c.yaml");
    char *empty = deploy_remote_quote("");
    char *blank = deploy_remote_quote("it's");

    ck_assert_str_eq(plain, "a/b-c.yaml");
    ck_assert_str_eq(empty, "''");
    ck_assert_str_eq(blank, "'it'\\''s'");
    free(plain);
    free(empty);
    free(blank);
}
END_TEST

START_TEST(ssh_gets_its_options_and_no_text_of_the_script)
{
    const struct deploy_host host = {
        .ssh = {.host = "h.example", .user = "ops", .port = 2222, .sudo = true}};
    const struct deploy_variable variables[] = {{"secret", "xyzzy"}, {NULL, NULL}};
    struct deploy_remote remote;
    struct deploy_job job;
    char line[1024] = "";
    size_t at = 0;

    ck_assert_int_eq(deploy_remote_prepare(&host, "true\n", variables, &remote, &job), QH_OK);
    for (unsigned i = 0; job.arguments[i] != NULL; i++) {
        at += (size_t)snprintf(line + at, sizeof(line) - at, "%s ", job.arguments[i]);
    }
    ck_assert_ptr_nonnull(strstr(line, " -l ops -p 2222 -- h.example exec sudo -n /bin/sh -c "));
    ck_assert_ptr_null(strstr(line, "xyzzy"));
    ck_assert_ptr_null(strstr(line, "StrictHostKeyChecking"));
    deploy_remote_free(&remote);
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (argc == 3 && strcmp(argv[1], "visitor") == 0) {
        return run_visitor(argv[2]);
    }
    suite = suite_create("deploy_run");
    tcase = tcase_create("deploy_run");

    (void)signal(SIGPIPE, SIG_IGN); /* as in the command */
    tcase_add_test(tcase, jobs_run_side_by_side_and_keep_their_results);
    tcase_add_test(tcase, large_inputs_come_back_whole_from_memory_and_files);
    tcase_add_test(tcase, program_that_reads_nothing_is_no_error);
    tcase_add_test(tcase, only_the_end_of_long_errors_is_kept);
    tcase_add_test(tcase, connection_to_the_door_gets_a_program);
    tcase_add_loop_test(tcase, variable_reaches_the_script_as_it_was_written, 0, TEXTS);
    tcase_add_test(tcase, only_texts_that_need_quotes_get_them);
    tcase_add_test(tcase, ssh_gets_its_options_and_no_text_of_the_script);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
