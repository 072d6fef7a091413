/* Tests the built `quadhsm`: help, usage errors and their exit status, and its behavior without a
 * node. */
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cluster/commands.h"
#include "cli/core/cli.h"
#include "cli/status/check.h"
#include "cli/table/groups.h"
#include "cli/table/guess.h"
#include "tests/lib/test.h"

#define PROGRAM "./quadhsm" /* tests run in the build directory */

static char dir[128];
static char out_text[16384], err_text[16384];

static void make_dir(void)
{
    test_make_dir(dir, sizeof(dir));
    /* The program must not find any configuration of this machine. */
    ck_assert_int_eq(setenv("HOME", dir, 1), 0);
    ck_assert_int_eq(setenv("QUADHSM_CONFIG", "/nonexistent/client.yaml", 1), 0);
}

static void remove_dir(void)
{
    test_remove_dir(dir);
}

static void read_back(const char *name, char *text, size_t room)
{
    char path[192];
    FILE *file;
    size_t size;

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    size = fread(text, 1, room - 1, file);
    text[size] = '\0';
    (void)fclose(file);
}

static void send_to(int fd, const char *name)
{
    char path[192];
    int file;

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    if (file < 0 || dup2(file, fd) != fd) {
        _exit(127);
    }
}

/* Runs the program without a terminal, so that it cannot prompt. */
static int run(const char *const *arguments)
{
    pid_t pid = fork();
    int status;

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        (void)setsid();
        send_to(STDOUT_FILENO, "out");
        send_to(STDERR_FILENO, "err");
        (void)execv(PROGRAM, (char *const *)(uintptr_t)arguments);
        _exit(127);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    read_back("out", out_text, sizeof(out_text));
    read_back("err", err_text, sizeof(err_text));
    ck_assert_msg(WIFEXITED(status) && WEXITSTATUS(status) != 127, "%s", err_text);
    return WEXITSTATUS(status);
}

#define RUN(...) run((const char *[]){PROGRAM, __VA_ARGS__, NULL})

static void says(const char *text)
{
    ck_assert_msg(strstr(err_text, text) != NULL, "wanted: %s\ngot: %s", text, err_text);
}

START_TEST(wrong_use_ends_with_2_and_says_what_there_is)
{
    ck_assert_int_eq(run((const char *[]){PROGRAM, NULL}), 2);
    says("usage: quadhsm [GROUP] COMMAND");
    ck_assert_int_eq(RUN("nodes"), 2);
    says("there is no command \"nodes\"; `quadhsm --help` lists them");
    ck_assert_int_eq(RUN("node"), 2);
    says("usage: quadhsm node COMMAND");
    ck_assert_int_eq(RUN("node", "start"), 2);
    says("there is no command \"node start\"; `quadhsm node --help` lists them");
    ck_assert_int_eq(RUN("client", "grant", "shop"), 2);
    says("--partition P is missing; `quadhsm client grant --help` explains it");
    says("usage: quadhsm client grant NAME --partition P [options]");
    ck_assert_int_eq(RUN("partition", "create"), 2);
    says("NAME is missing");
    ck_assert_int_eq(RUN("cluster", "status", "--wtch"), 2);
    says("there is no option --wtch");
    ck_assert_int_eq(RUN("key", "generate", "--partition", "p", "--label", "l", "--type", "dsa"),
                     2);
    says("write rsa:2048, ec:P-256");
    ck_assert_int_eq(RUN("key", "generate"), 2);
    says("NAME is missing");
    ck_assert_int_eq(RUN("key", "generate", "site", "--name", "other"), 2);
    says("not both");
    ck_assert_int_eq(RUN("role", "init", "--partition", "p", "--role", "admin"), 2);
    says("\"admin\" is not a role here");
    ck_assert_int_eq(RUN("role", "passwd", "--partition", "p"), 2);
    says("--role so|po|co|cu is missing");
    ck_assert_int_eq(RUN("role", "passwd", "--role", "so", "--partition", "p"), 2);
    says("leave --partition out");
    ck_assert_str_eq(out_text, "");
}
END_TEST

START_TEST(every_command_has_help_with_an_example_and_the_exit_status)
{
    for (const struct group *group = groups_next(NULL); group != NULL; group = groups_next(group)) {
        for (const struct command *at = group->commands; at->run != NULL; at++) {
            /* The only command of a group has no name. */
            ck_assert_int_eq(RUN(at->group, at->name[0] != '\0' ? at->name : "--json", "--help"),
                             0);
            ck_assert_ptr_nonnull(strstr(out_text, at->run == node_run_check
                                                       ? "\nexample:\n  sudo -u quadhsm quadhsm "
                                                       : "\nexample:\n  quadhsm "));
            ck_assert_ptr_nonnull(strstr(out_text, at->run == check_run ? "\nexit status: 0 OK"
                                                                        : "\nexit status: 0 done"));
            ck_assert_ptr_nonnull(strstr(out_text, "--json"));
            ck_assert_ptr_null(strstr(at->arguments, "LABEL"));
            ck_assert(strstr(at->arguments, "KEY") == NULL ||
                      strstr(out_text, "\nKEY is a name, NAME:vN ") != NULL);
        }
        ck_assert(RUN(group->name, "--help") == 0);
    }
    ck_assert_int_eq(RUN("help", "--all"), 0);
    ck_assert_ptr_nonnull(strstr(out_text, "quadhsm partition create"));
    ck_assert_int_eq(RUN("--version"), 0);
    ck_assert_int_eq(strncmp(out_text, "quadhsm ", 8), 0);
}
END_TEST

START_TEST(overview_fits_one_screen_and_names_each_group)
{
    unsigned lines = 0;
    char word[64];

    ck_assert_int_eq(RUN("--help"), 0);
    for (const char *at = out_text; *at != '\0'; at += strcspn(at, "\n") + 1, lines++) {
        ck_assert_msg(strcspn(at, "\n") <= 80, "too wide: %s", at);
    }
    ck_assert_uint_le(lines, 24);
    for (const struct group *at = groups_next(NULL); at != NULL; at = groups_next(at)) {
        (void)snprintf(word, sizeof(word), "  %s ", at->name);
        ck_assert_msg(strstr(out_text, word) != NULL, "%s", at->name);
        ck_assert_uint_le(strlen(at->text), GROUPS_TEXT_LENGTH_MAX);
    }
    ck_assert_ptr_nonnull(strstr(out_text, "[options]\nTry it\n  dev "));
    ck_assert_ptr_nonnull(strstr(out_text, "\nKeys\n  key "));
    ck_assert_int_eq(RUN("key", "--help"), 0);
    ck_assert_ptr_nonnull(strstr(out_text, "\nMake and find keys\n  quadhsm key generate "));
    ck_assert_ptr_nonnull(strstr(out_text, "\nUse a key\n  quadhsm key sign "));
    ck_assert_int_eq(RUN("help", "node"), 0);
    ck_assert(strstr(out_text, "node init") < strstr(out_text, "node check"));
    ck_assert_int_eq(RUN("help", "node", "list"), 0);
    ck_assert_ptr_nonnull(strstr(out_text, "usage: quadhsm node list "));
    ck_assert_int_eq(RUN("status", "-h"), 0);
    ck_assert_int_eq(RUN("version", "--json"), 0);
    ck_assert_ptr_nonnull(strstr(out_text, "\"version\": \"0."));
}
END_TEST

START_TEST(outlines_list_each_command_once_except_the_relay)
{
    for (const struct group *group = NULL; (group = groups_next(group)) != NULL;) {
        for (const struct command *row = group->commands; row->run != NULL; row++) {
            unsigned count = 0;

            for (const struct command *at = NULL;
                 count < 2 && (at = groups_next_command(group, at)) != NULL;) {
                count += at == row;
            }
            ck_assert_msg(count == (strcmp(row->name, "relay") != 0),
                          "correct %s in the outline of %s", row->name, row->group);
        }
    }
}
END_TEST

START_TEST(old_command_has_its_help_and_is_in_no_list)
{
    for (const struct old_command *at = groups_old_commands; at->group != NULL; at++) {
        char old[64], now[64];

        (void)snprintf(old, sizeof(old), "quadhsm %s %s ", at->group, at->name);
        (void)snprintf(now, sizeof(now), "old form of `quadhsm %s %s`", at->new_group,
                       at->new_name);
        ck_assert_int_eq(RUN(at->group, at->name, "--help"), 0);
        ck_assert_ptr_nonnull(strstr(out_text, old));
        ck_assert_ptr_nonnull(strstr(out_text, now));
        ck_assert_int_eq(RUN("help", "--all"), 0);
        ck_assert_ptr_null(strstr(out_text, old));
    }
}
END_TEST

START_TEST(help_that_cannot_be_written_fails)
{
    char path[192];

    (void)snprintf(path, sizeof(path), "%s/out", dir);
    ck_assert_int_eq(symlink("/dev/full", path), 0);
    ck_assert_int_eq(RUN("--help"), 1);
    says("standard output cannot be written");
    ck_assert_int_eq(RUN("help", "--all"), 1);
    ck_assert_int_eq(RUN("key", "--help"), 1);
    ck_assert_int_eq(RUN("key", "list", "--help"), 1);
    ck_assert_int_eq(RUN("--version"), 1);
}
END_TEST

START_TEST(unknown_command_gets_a_suggestion)
{
    static const char *const rows[][3] = {
        {"stauts", "", "status"},
        {"partiton", "list", "partition list"},
        {"partiton", "crate", "partition create"},
        {"partiton", "", "partition"},
        {"key", "genrate", "key generate"},
        {"KEY", "List", "key list"},
        {"keys", "", "key"},
        {"key", "create", "key generate"},
        {"key", "delete", "key destroy"},
        {"key", "ls", "key list"},
        {"list", "keys", "key list"},
        {"member", "list", "node list"},
        {"member", "remove", "node remove"},
        {"member", "add", "node join"},
        {"snapshot", "save", "backup create"},
        {"snapshot", "restore", "backup restore"},
        {"operator", "unseal", "node unlock"},
        {"endpoint", "health", "status"},
        {"client", "add", "client enroll"},
        {"user", "delete", "user remove"},
        {"cluster", "bakup", "backup create"},
        {"key", "restore", "trash restore"},
        {"undelete", "site", "trash"},
        {"drain", "beta", "node drain"},
        {"-V", "", "version"},
        {"frobnicate", "", NULL},
        {"key", "frobnicate", NULL},
        {"backup", "list", "backup contents"},
        {"", "", NULL},
    };
    char text[GUESS_ROOM], wanted[GUESS_ROOM];

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        guess_command(rows[i][0], rows[i][1], text);
        (void)snprintf(wanted, sizeof(wanted), "Did you mean `quadhsm %s`?",
                       rows[i][2] != NULL ? rows[i][2] : "");
        ck_assert_str_eq(text, rows[i][2] != NULL ? wanted : "");
    }
    for (const struct guess_phrase *at = guess_phrases; at->firsts != NULL; at++) {
        const struct group *group = groups_find(at->group);

        ck_assert_msg(group != NULL &&
                          (at->name[0] == '\0' || groups_find_command(group, at->name) != NULL),
                      "%s %s", at->group, at->name);
    }
    ck_assert_int_eq(RUN("ls"), 2);
    says("Did you mean `quadhsm key list`, `quadhsm trash list`, `quadhsm partition list`, ");
    ck_assert_int_eq(RUN("init"), 2);
    says("Did you mean `quadhsm role init` or `quadhsm node init`?");
    ck_assert_int_eq(RUN("key", "delete", "site"), 2);
    says("Did you mean `quadhsm key destroy`?");
    ck_assert_int_eq(RUN("key", "rename", "site"), 2);
    says("No command renames a key");
    ck_assert_int_eq(RUN("--config=c.yaml", "key", "list"), 2);
    says("the option --config stands before the command");
}
END_TEST

START_TEST(role_passwd_takes_a_password_only_for_the_officer)
{
    ck_assert_int_eq(RUN("role", "passwd", "--role", "co", "--password-file", "p"), 2);
    says("give --pin-file instead");
    ck_assert_int_eq(
        RUN("role", "passwd", "--role", "so", "--new-password-file", "p", "--new-pin-file", "p"),
        2);
    says("--new-pin-file is an old form of --new-password-file");
}
END_TEST

START_TEST(no_node_at_the_socket_ends_with_3)
{
    char path[192];

    (void)snprintf(path, sizeof(path), "%s/control.sock", dir);
    ck_assert_int_eq(RUN("node", "status", "--control", path), 3);
    says("asking the node: nobody listens at ");
    says("start quadhsmd");
}
END_TEST

START_TEST(missing_configuration_ends_with_1_and_names_the_file)
{
    ck_assert_int_eq(RUN("cluster", "status"), 1);
    says("/nonexistent/client.yaml: cannot be read");
    ck_assert_int_eq(RUN("node", "status", "--config", "/nonexistent/node.yaml"), 1);
    says("/nonexistent/node.yaml: cannot be read");
}
END_TEST

static void write_file(const char *name, const char *text)
{
    char path[192];
    FILE *file;

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(offline_plan_reads_the_configuration_of_rclone)
{
    char path[192];

    (void)snprintf(path, sizeof(path), "%s/d.yaml", dir);
    write_file("d.yaml", "cluster: t\nregions: [east]\n"
                         "hosts: [{name: a, region: east, address: 127.0.0.1}]\n"
                         "recovery: {out: r}\nbackups: {to: 'vault:q', rclone_config: r.conf}\n");
    ck_assert_msg(RUN("deploy", "plan", "--offline", path) == 0, "%s", err_text);
    ck_assert_ptr_nonnull(strstr(out_text, "r.conf: No such file"));
    write_file("r.conf", "");
    ck_assert_int_eq(RUN("deploy", "plan", "--offline", path), 0);
    ck_assert_ptr_nonnull(strstr(out_text, "r.conf: it lacks the remote"));
    write_file("r.conf", "\xef\xbb\xbf[vault]\ntype = local\n"); /* with a byte order mark */
    ck_assert_int_eq(RUN("deploy", "plan", "--offline", path), 0);
    ck_assert_ptr_null(strstr(out_text, "r.conf"));
}
END_TEST

START_TEST(errors_are_json_when_asked_for)
{
    json_t *object;

    ck_assert_int_eq(RUN("cluster", "status", "--json"), 1);
    object = json_loads(err_text, 0, NULL);
    ck_assert_ptr_nonnull(object);
    ck_assert_int_eq(
        json_integer_value(json_object_get(json_object_get(object, "error"), "exit_status")), 1);
    json_decref(object);
    ck_assert_int_eq(RUN("--json", "nodes"), 2);
    ck_assert_int_eq(RUN("key", "show", "--json"), 2);
    object = json_loads(err_text, 0, NULL);
    ck_assert_ptr_nonnull(object);
    json_decref(object);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("cli_main");
    TCase *tcase = tcase_create("cli_main");

    tcase_add_checked_fixture(tcase, make_dir, remove_dir);
    tcase_set_timeout(tcase, 60); /* one test starts the command for each help text */
    tcase_add_test(tcase, wrong_use_ends_with_2_and_says_what_there_is);
    tcase_add_test(tcase, every_command_has_help_with_an_example_and_the_exit_status);
    tcase_add_test(tcase, overview_fits_one_screen_and_names_each_group);
    tcase_add_test(tcase, outlines_list_each_command_once_except_the_relay);
    tcase_add_test(tcase, old_command_has_its_help_and_is_in_no_list);
    tcase_add_test(tcase, help_that_cannot_be_written_fails);
    tcase_add_test(tcase, unknown_command_gets_a_suggestion);
    tcase_add_test(tcase, role_passwd_takes_a_password_only_for_the_officer);
    tcase_add_test(tcase, no_node_at_the_socket_ends_with_3);
    tcase_add_test(tcase, missing_configuration_ends_with_1_and_names_the_file);
    tcase_add_test(tcase, offline_plan_reads_the_configuration_of_rclone);
    tcase_add_test(tcase, errors_are_json_when_asked_for);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
