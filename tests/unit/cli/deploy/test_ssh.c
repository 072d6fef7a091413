/* Tests that users' texts in scripts reach a remote shell unchanged. A local shell stands in,
 * started with the command line that ssh would send. */
#include "cli/deploy/ssh.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cli/term/scoped.h"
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

/* Runs the command that ssh would run, through the user's shell, between @before and @after. */
static struct process_run *run_remote(struct deploy_calls *calls, const char *before,
                                      const char *after)
{
    static char line[4096];
    struct process_run *job = calls->runs;

    ck_assert_int_eq(deploy_calls_prepare(calls, 0), QH_OK);
    (void)snprintf(line, sizeof(line), "%s(%s)%s", before, calls->all[0].line, after);
    job->arguments = (struct arguments){.list = {"sh", "-c", line}};
    ck_assert_int_eq(process_run_all(job, 1), QH_OK);
    return job;
}

static const struct deploy_host host = {.ssh = {.host = "h"}};

START_TEST(variable_reaches_the_script_as_it_was_written)
{
    const struct deploy_variable variables[] = {{"text", texts[_i]}, {NULL, NULL}};
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = NULL};
    char wanted[128];

    deploy_calls_add(&calls, &host, "printf '<%s>' \"$text\"; cat\n", variables);
    deploy_calls_feed(&calls, (struct process_input){.base = "data\n'$x", .size = 8});
    (void)snprintf(wanted, sizeof(wanted), "<%s>data\n'$x", texts[_i]);
    ck_assert_int_eq(run_remote(&calls, "", "")->status, 0);
    ck_assert_ptr_nonnull(strstr(calls.runs[0].out, wanted));
}
END_TEST

START_TEST(script_that_arrives_in_part_does_not_run)
{
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = NULL};
    char cut[64];

    deploy_calls_add(&calls, &host, "echo first\necho second\n", NULL);
    (void)snprintf(cut, sizeof cut, "head -c %td | ",
                   strstr(calls.all[0].script, "echo second") - calls.all[0].script);
    ck_assert_int_ne(run_remote(&calls, cut, "")->status, 0);
    ck_assert_ptr_null(strstr(calls.runs[0].out, "first"));
}
END_TEST

/* The script prints more than a pipe holds, and reports its end on another descriptor. */
START_TEST(script_runs_to_its_end_when_its_reader_is_gone)
{
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = NULL};

    deploy_calls_add(&calls, &host, "seq 99999 && seq 99999 >&2 && printf ended >&9\n", NULL);
    ck_assert_str_eq(run_remote(&calls, "exec 9>&1; ", " 2>&1 | head -c 1 >/dev/null")->out,
                     "ended");
}
END_TEST

START_TEST(ssh_gets_its_options_and_no_text_of_the_script)
{
    const struct deploy_host other = {
        .ssh = {.host = "h.example", .user = "ops", .port = 2222, .sudo = true}};
    const struct deploy_variable variables[] = {{"secret", "xyzzy"}, {NULL, NULL}};
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = NULL};
    char line[4096] = "";

    deploy_calls_add(&calls, &other, "true\n", variables);
    ck_assert_int_eq(deploy_calls_prepare(&calls, 0), QH_OK);
    for (unsigned i = 0; calls.runs[0].arguments.list[i] != NULL; i++) {
        (void)text_append(line, sizeof line, "%s ", calls.runs[0].arguments.list[i]);
    }
    ck_assert_ptr_nonnull(strstr(line, " -l ops -p 2222 -- h.example "));
    ck_assert_ptr_nonnull(strstr(line, "sudo -n "));
    ck_assert_ptr_null(strstr(line, "xyzzy"));
    ck_assert_ptr_null(strstr(line, "StrictHostKeyChecking"));
}
END_TEST

START_TEST(setting_that_forbids_a_command_gets_a_hint)
{
    struct process_run tty = {.status = 1, .err = "sudo: sorry, you must have a tty to run sudo"};
    struct process_run command = {.status = DEPLOY_SSH_FAILED,
                                  .err = "Cannot execute command-line and remote command."};
    char text[600];

    deploy_calls_explain(&tty, text, sizeof text);
    ck_assert_ptr_nonnull(strstr(text, "requiretty"));
    deploy_calls_explain(&command, text, sizeof text);
    ck_assert_ptr_nonnull(strstr(text, "RemoteCommand"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_ssh");
    TCase *tcase = tcase_create("deploy_ssh");

    (void)signal(SIGPIPE, SIG_IGN); /* as in the command */
    tcase_add_loop_test(tcase, variable_reaches_the_script_as_it_was_written, 0, TEXTS);
    tcase_add_test(tcase, script_that_arrives_in_part_does_not_run);
    tcase_add_test(tcase, script_runs_to_its_end_when_its_reader_is_gone);
    tcase_add_test(tcase, ssh_gets_its_options_and_no_text_of_the_script);
    tcase_add_test(tcase, setting_that_forbids_a_command_gets_a_hint);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
