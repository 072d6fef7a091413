/* Tests the command lines for ssh. A local shell stands in for the remote one. */
#include "base/os/ssh.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/os/process_run.h"
#include "tests/lib/test.h"

static void expect_command(const struct ssh_target *target, const char *wanted)
{
    struct arguments arguments;
    char *line, text[512] = "";
    size_t at = 0;

    ck_assert_int_eq(ssh_command(target, (const char *[]){"id", "a b", NULL}, &arguments, &line),
                     QH_OK);
    for (unsigned i = 0; arguments.list[i] != NULL; i++) {
        at += (size_t)snprintf(text + at, sizeof(text) - at, "%s|", arguments.list[i]);
    }
    ck_assert_str_eq(text, wanted);
    free(line);
}

START_TEST(only_given_settings_become_options)
{
    expect_command(&(struct ssh_target){.host = "-h", .user = ""},
                   "ssh|-T|-o|BatchMode=yes|-o|ConnectTimeout=15|--|-h|exec id 'a b'|");
    expect_command(&(struct ssh_target){.host = "h",
                                        .user = "u",
                                        .port = 22,
                                        .identity = "key",
                                        .config = "file",
                                        .alive_s = 5,
                                        .sudo = true},
                   "ssh|-T|-o|BatchMode=yes|-o|ConnectTimeout=15|-o|ServerAliveInterval=5|"
                   "-F|file|-i|key|-l|u|-p|22|--|h|exec sudo -n id 'a b'|");
}
END_TEST

START_TEST(words_pass_the_remote_shell_unchanged)
{
    const char *const words[] = {"printf", "<%s>", "",   "it's", "$HOME `id`", "a\nb",
                                 "*",      "~",    "=x", "\\",   NULL};
    struct process_run run = {.arguments.list = {"sh", "-c"}};
    struct arguments arguments;
    char *line;

    ck_assert_int_eq(ssh_command(&(struct ssh_target){.host = "h"}, words, &arguments, &line),
                     QH_OK);
    arguments_add(&run.arguments, line);
    ck_assert_int_eq(process_run(&run, PROCESS_FOREVER), QH_OK);
    ck_assert_str_eq(run.out, "<><it's><$HOME `id`><a\nb><*><~><=x><\\>");
    process_run_close(&run);
    free(line);
}
END_TEST

START_TEST(only_texts_that_need_quotes_get_them)
{
    char *plain = ssh_quote("a/b-c.yaml");
    char *empty = ssh_quote("");
    char *blank = ssh_quote("it's");

    ck_assert_str_eq(plain, "a/b-c.yaml");
    ck_assert_str_eq(empty, "''");
    ck_assert_str_eq(blank, "'it'\\''s'");
    free(plain);
    free(empty);
    free(blank);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("ssh");
    TCase *tcase = tcase_create("ssh");

    tcase_add_test(tcase, only_given_settings_become_options);
    tcase_add_test(tcase, words_pass_the_remote_shell_unchanged);
    tcase_add_test(tcase, only_texts_that_need_quotes_get_them);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
