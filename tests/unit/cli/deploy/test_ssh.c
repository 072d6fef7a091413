/* Tests that users' texts in scripts reach a remote shell unchanged. A local shell stands in,
 * started with the command line that ssh would send. */
#include "cli/deploy/ssh.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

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
static void run_remote(struct process_run *job)
{
    unsigned last = 0;

    while (job->arguments.list[last + 1] != NULL) {
        last++;
    }
    job->arguments.list[0] = "sh";
    job->arguments.list[1] = "-c";
    job->arguments.list[2] = job->arguments.list[last];
    job->arguments.list[3] = NULL;
    ck_assert_int_eq(process_run_all(job, 1, NULL), QH_OK);
}

START_TEST(variable_reaches_the_script_as_it_was_written)
{
    const struct deploy_host host = {.ssh = {.host = "h"}};
    const struct deploy_variable variables[] = {{"text", texts[_i]}, {NULL, NULL}};
    struct deploy_remote remote;
    struct process_run job;
    char wanted[128];

    ck_assert_int_eq(
        deploy_remote_prepare(&host, "printf '<%s>' \"$text\"; cat\n", variables, &remote, &job),
        QH_OK);
    job.inputs[job.input_count++] = (struct process_input){.base = "data\n'$x", .size = 8};
    run_remote(&job);
    (void)snprintf(wanted, sizeof(wanted), "<%s>data\n'$x", texts[_i]);
    ck_assert_int_eq(job.status, 0);
    ck_assert(!deploy_remote_trim(&job));
    ck_assert_str_eq(job.out, wanted);
    process_run_close(&job);
    deploy_remote_free(&remote);
}
END_TEST

START_TEST(text_of_the_login_is_removed_at_both_ends)
{
    const struct deploy_host host = {.ssh = {.host = "h"}};
    struct deploy_remote remote;
    struct process_run job;
    char line[512];
    unsigned last = 0;

    ck_assert_int_eq(
        deploy_remote_prepare(&host, "exec sh -c 'printf own; exit 3'\n", NULL, &remote, &job),
        QH_OK);
    while (job.arguments.list[last + 1] != NULL) {
        last++;
    }
    (void)snprintf(line, sizeof(line), "echo hello; trap 'echo bye' EXIT; (%s)",
                   job.arguments.list[last]);
    job.arguments.list[last] = line;
    run_remote(&job);
    ck_assert_int_eq(job.status, 3);
    ck_assert(deploy_remote_trim(&job));
    ck_assert_str_eq(job.out, "own");
    process_run_close(&job);
    deploy_remote_free(&remote);
}
END_TEST

START_TEST(script_that_arrives_in_part_does_not_run)
{
    const struct deploy_host host = {.ssh = {.host = "h"}};
    struct deploy_remote remote;
    struct process_run job;

    ck_assert_int_eq(deploy_remote_prepare(&host, "echo first\necho second\n", NULL, &remote, &job),
                     QH_OK);
    job.inputs[0].size = (size_t)(strstr(remote.script, "echo second") - remote.script);
    run_remote(&job);
    ck_assert_int_ne(job.status, 0);
    ck_assert_ptr_null(strstr(job.out, "first"));
    process_run_close(&job);
    deploy_remote_free(&remote);
}
END_TEST

/* The script prints more than a pipe holds, and reports its end on another descriptor. */
START_TEST(script_runs_to_its_end_when_its_reader_is_gone)
{
    static const char script[] = "seq 99999 && seq 99999 >&2 && printf ended >&5\n";
    const struct deploy_host host = {.ssh = {.host = "h"}};
    struct deploy_remote remote;
    struct process_run job;
    char line[512];
    unsigned last = 0;

    ck_assert_int_eq(deploy_remote_prepare(&host, script, NULL, &remote, &job), QH_OK);
    while (job.arguments.list[last + 1] != NULL) {
        last++;
    }
    (void)snprintf(line, sizeof(line), "exec 5>&1; (%s) 2>&1 | head -c 1 >/dev/null",
                   job.arguments.list[last]);
    job.arguments.list[last] = line;
    run_remote(&job);
    ck_assert_str_eq(job.out, "ended");
    process_run_close(&job);
    deploy_remote_free(&remote);
}
END_TEST

START_TEST(ssh_gets_its_options_and_no_text_of_the_script)
{
    const struct deploy_host host = {
        .ssh = {.host = "h.example", .user = "ops", .port = 2222, .sudo = true}};
    const struct deploy_variable variables[] = {{"secret", "xyzzy"}, {NULL, NULL}};
    struct deploy_remote remote;
    struct process_run job;
    char line[1024] = "";
    size_t at = 0;

    ck_assert_int_eq(deploy_remote_prepare(&host, "true\n", variables, &remote, &job), QH_OK);
    for (unsigned i = 0; job.arguments.list[i] != NULL; i++) {
        at += (size_t)snprintf(line + at, sizeof(line) - at, "%s ", job.arguments.list[i]);
    }
    ck_assert_ptr_nonnull(strstr(line, " -l ops -p 2222 -- h.example exec sudo -n /bin/sh -c "));
    ck_assert_ptr_null(strstr(line, "xyzzy"));
    ck_assert_ptr_null(strstr(line, "StrictHostKeyChecking"));
    deploy_remote_free(&remote);
}
END_TEST

START_TEST(setting_that_forbids_a_command_gets_a_hint)
{
    ck_assert_ptr_nonnull(
        strstr(deploy_remote_hint("sudo: sorry, you must have a tty to run sudo"), "requiretty"));
    ck_assert_ptr_nonnull(strstr(
        deploy_remote_hint("Cannot execute command-line and remote command."), "RemoteCommand"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_ssh");
    TCase *tcase = tcase_create("deploy_ssh");

    (void)signal(SIGPIPE, SIG_IGN); /* as in the command */
    tcase_add_loop_test(tcase, variable_reaches_the_script_as_it_was_written, 0, TEXTS);
    tcase_add_test(tcase, text_of_the_login_is_removed_at_both_ends);
    tcase_add_test(tcase, script_that_arrives_in_part_does_not_run);
    tcase_add_test(tcase, script_runs_to_its_end_when_its_reader_is_gone);
    tcase_add_test(tcase, ssh_gets_its_options_and_no_text_of_the_script);
    tcase_add_test(tcase, setting_that_forbids_a_command_gets_a_hint);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
