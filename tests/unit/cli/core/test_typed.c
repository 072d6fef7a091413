/* Tests secrets, shares and join tokens on a terminal. The user types only in answer to a prompt,
 * and before the command reads again, so no test depends on timing. */
#include "cli/term/typed.h"

#include <pty.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cluster/join_token.h"
#include "cli/shares/share_input.h"
#include "crypto/recovery/paper.h"
#include "hsm/join_token.h"
#include "tests/lib/test.h"

#define END "\x04"
#define AGAIN(line) "Line " #line " has a typing error. Type it again:\n"
#define FIRST "Type the 4 lines of the recovery secret, or the 5 lines of a share:\n"
#define NEXT "1 more share is needed. Type the next one:\n"
#define NONE \
    "No secret was found so far. Type line 1, which looks like \"1: 7YQ2-M0FJ-XW4C-9D8E\":\n"
#define TOKEN "Paste the join token:\n"
#define TOKEN_AGAIN "The token is cut off or mistyped. Paste the rest, or all of it again:\n"

static struct cli cli;
static struct secret *secret, *shares[3], *sheets[4], *token;
static int master, slave;
static char said[2048];
static const char *const *pastes; /* one for each prompt */

static void type(const char *text, size_t length)
{
    ck_assert_int_eq(write(master, text, length), (ssize_t)length);
}

/* In @keys, an at sign and two characters stand for other text. "w2" is line 2 of the whole secret,
 * "W2" has a typing error, and "w*" is all lines. The shares are a, b and c. "t1" and "t2" are the
 * halves of the token. */
static void paste(const char *keys)
{
    for (; *keys != '\0'; keys += *keys == '@' ? 3 : 1) {
        const struct secret *sheet;
        char line[PAPER_LINE_LENGTH];

        if (*keys != '@') {
            type(keys, 1);
            continue;
        }
        if (keys[1] == 't') {
            const char *half = (const char *)secret_view(token) + (keys[2] == '1' ? 0 : 60);

            type(half, keys[2] == '1' ? 60 : strlen(half));
            continue;
        }
        sheet = sheets[(keys[1] | 0x20) == 'w' ? 3 : (keys[1] | 0x20) - 'a'];
        if (keys[2] == '*') {
            type((const char *)secret_view(sheet), secret_size(sheet));
            continue;
        }
        memcpy(line, secret_view(sheet) + (size_t)(keys[2] - '1') * sizeof line, sizeof line);
        if (keys[1] < 'a') {
            line[9] = line[9] == '7' ? '8' : '7';
        }
        type(line, sizeof line);
    }
}

static ssize_t hear(void *data, const char *text, size_t size)
{
    size_t length = strlen(said);

    (void)data;
    (void)snprintf(said + length, sizeof said - length, "%.*s", (int)size, text);
    if (size >= 2 && memcmp(text + size - 2, ":\n", 2) == 0) {
        paste(*pastes != NULL ? *pastes++ : END);
    }
    return (ssize_t)size;
}

/* Among many random secrets, one has a check that other text passes by chance. */
static void fill_fixed(void *const base, const size_t size)
{
    static unsigned char seed[randombytes_SEEDBYTES];

    sodium_increment(seed, sizeof seed);
    randombytes_buf_deterministic(base, size, seed);
}

static void make_secrets(void)
{
    static randombytes_implementation fixed = {.buf = fill_fixed};
    struct join_token made = {.address_count = 1, .addresses = {{"10.0.0.1", 7600}}};

    ck_assert_int_eq(randombytes_set_implementation(&fixed), 0);
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    ck_assert_int_eq(shamir_make(SHAMIR_RECOVERY, secret, 2, 3, shares), QH_OK);
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(shamir_write(shares[i], &sheets[i]), QH_OK);
    }
    ck_assert_int_eq(recovery_write(secret, &sheets[3]), QH_OK);
    made.secret = secret;
    ck_assert_int_eq(join_token_make(&made, &token), QH_OK);
}

static void setup(void)
{
    static const struct option_spec specs[] = {OPT_MANY("recovery", "FILE", ""),
                                               OPT_TEXT("token-file", "FILE", ""), OPT_END};
    static const struct command command = {.arguments = "", .options = specs};
    static const char *const arguments[] = {"--recovery", "-", "--token-file", "-"};
    char error[OPTIONS_ERROR_ROOM];

    make_secrets();
    ck_assert_int_eq(options_parse(&command, 4, arguments, &cli.options, error), QH_OK);
    output_init(&cli.output, false);
    said[0] = '\0';
    cli.output.err = fopencookie(NULL, "w", (cookie_io_functions_t){.write = hear});
    ck_assert_ptr_nonnull(cli.output.err);
    (void)setvbuf(cli.output.err, NULL, _IOLBF, 0);
    ck_assert_int_eq(openpty(&master, &slave, NULL, NULL, NULL), 0);
    ck_assert_int_eq(dup2(slave, STDIN_FILENO), STDIN_FILENO);
}

static void teardown(void)
{
    (void)fclose(cli.output.err);
    secret_free(secret);
    secret_free(token);
    for (unsigned i = 0; i < 3; i++) {
        secret_free(shares[i]);
    }
    for (unsigned i = 0; i < 4; i++) {
        secret_free(sheets[i]);
    }
    (void)close(master);
    (void)close(slave);
}

/* The shell's first line must be the one that is typed next. */
static void shell_gets_nothing(void)
{
    char line[256] = "";

    type("ls\n", 3);
    ck_assert_int_gt(read(slave, line, sizeof line - 1), 0);
    ck_assert_str_eq(line, "ls\n");
}

struct dialogue {
    const char *pastes[5];
    const char *said;
};

static const struct dialogue secret_dialogues[] = {
    {{"@w*@w*"}, FIRST},
    {{"@w*an unfinished line"}, FIRST},
    {{"@a*@b*@c*"}, FIRST},
    {{"@a*Best wishes\n", "@c*"}, FIRST NEXT},
    {{"Hi Ben,\nhere it is, as of 26 May 2026\n\n@w*Anna\n"}, FIRST},
    {{"Hi Ben,\n", "@w*"}, FIRST NONE},
    {{"@w1@W2@w3@w4", "@w2"}, FIRST AGAIN(2)},
    {{"@w1@W2", "@w2@w3@w4"}, FIRST AGAIN(2)},
    {{"Hi Ben,\n@W1@w2@w3@w4Anna\n", "@w1"}, FIRST AGAIN(1)},
    {{"@W1", "@w*"}, FIRST AGAIN(1)},
    {{"@w1@W2@w3@W4", "@w2", "@w4"}, FIRST AGAIN(2) AGAIN(4)},
    {{"@w1@W2@w3@w4", "@W2", "oops\n", "@w2"}, FIRST AGAIN(2) AGAIN(2) AGAIN(2)},
    {{"@w1@W2@w3", "@w2", "@w4"}, FIRST AGAIN(2) "Type line 4:\n"},
    {{"@w1@w23: 7YQ2-M0FJ-X\n", "@w3@w4"}, FIRST AGAIN(3)},
    {{"@w1# a comment between the lines of the secret\n@w2>\n@w3@w4"}, FIRST},
    {{"@a1@A2@a3@a4@a5@b*", "@a2"}, FIRST AGAIN(2)},
    {{"@a*@B1@b2@b3@b4@b5", "@b1"}, FIRST AGAIN(1)},
    {{"@a1@A2@a3@a4@a5", "@a*", "@b*"}, FIRST AGAIN(2) NEXT},
};

START_TEST(a_secret_is_read_with_one_prompt_for_each_error)
{
    SECRET_SCOPED struct secret *found = NULL;

    pastes = secret_dialogues[_i].pastes;
    ck_assert_int_eq(share_input_recovery(&cli, &found), EXIT_DONE);
    ck_assert(secret_equal(found, secret));
    ck_assert_str_eq(said, secret_dialogues[_i].said);
    shell_gets_nothing();
}
END_TEST

START_TEST(a_pasted_line_that_is_cut_is_asked_for_again)
{
    char first[64], rest[64];
    const char *const keys[] = {first, rest, NULL};
    const char *lines = (const char *)secret_view(sheets[3]);
    SECRET_SCOPED struct secret *found = NULL;

    (void)snprintf(first, sizeof first, "%.22s %.22s %.14s\n", lines, lines + 23, lines + 46);
    (void)snprintf(rest, sizeof rest, "%.22s %.22s\n", lines + 46, lines + 69);
    pastes = keys;
    ck_assert_int_eq(share_input_recovery(&cli, &found), EXIT_DONE);
    ck_assert(secret_equal(found, secret));
    ck_assert_str_eq(said, FIRST AGAIN(3));
}
END_TEST

START_TEST(a_repeated_share_is_skipped_with_a_notice)
{
    static const char *const keys[] = {"@a*@a*@b*", NULL};
    SECRET_SCOPED struct secret *found = NULL;

    pastes = keys;
    ck_assert_int_eq(share_input_recovery(&cli, &found), EXIT_DONE);
    ck_assert(secret_equal(found, secret));
    ck_assert_ptr_nonnull(strstr(said, "given before"));
}
END_TEST

START_TEST(a_failure_leaves_nothing_for_the_shell)
{
    static const char *const keys[] = {"@w1@W2" END "@w3@w4", NULL};
    SECRET_SCOPED struct secret *found = NULL;

    pastes = keys;
    ck_assert_int_eq(share_input_recovery(&cli, &found), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(said, "line 2"));
    shell_gets_nothing();
}
END_TEST

START_TEST(an_exit_or_a_signal_leaves_nothing_for_the_shell)
{
    int status;
    pid_t child = fork();

    ck_assert_int_ge(child, 0);
    if (child == 0) {
        (void)signal(SIGTERM, SIG_DFL);
        typed_guard(slave);
        paste("@a*");
        if (_i == 1) {
            (void)raise(SIGTERM);
        }
        exit(0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(_i == 1 ? WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM : WIFEXITED(status));
    shell_gets_nothing();
}
END_TEST

static const struct dialogue token_dialogues[] = {
    {{"@t1@t2\n"}, TOKEN},
    {{"Hi Ben,\n> @t1\n> @t2\n\n@a*Anna"}, TOKEN},
    {{"@t1\n", "@t2\n"}, TOKEN TOKEN_AGAIN},
    {{"@t1x@t2\n", "@t1@t2\n"}, TOKEN TOKEN_AGAIN},
    {{"Hi Ben,\n", "@t1@t2\n"}, TOKEN TOKEN},
};

START_TEST(a_token_is_read_without_an_end_of_input)
{
    SECRET_SCOPED struct secret *found = NULL;

    pastes = token_dialogues[_i].pastes;
    ck_assert_int_eq(join_token_read(&cli, &found), EXIT_DONE);
    ck_assert(secret_equal(found, token));
    ck_assert_str_eq(said, token_dialogues[_i].said);
    shell_gets_nothing();
}
END_TEST

START_TEST(a_cut_token_fails_at_the_end_of_input)
{
    static const char *const keys[] = {"@t1\n" END "@t2\n", NULL};
    SECRET_SCOPED struct secret *found = NULL;

    pastes = keys;
    ck_assert_int_eq(join_token_read(&cli, &found), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(said, "cut off"));
    shell_gets_nothing();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("typed");
    TCase *tcase = tcase_create("typed");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 30);
    tcase_add_loop_test(tcase, a_secret_is_read_with_one_prompt_for_each_error, 0,
                        sizeof secret_dialogues / sizeof secret_dialogues[0]);
    tcase_add_test(tcase, a_pasted_line_that_is_cut_is_asked_for_again);
    tcase_add_test(tcase, a_repeated_share_is_skipped_with_a_notice);
    tcase_add_test(tcase, a_failure_leaves_nothing_for_the_shell);
    tcase_add_loop_test(tcase, an_exit_or_a_signal_leaves_nothing_for_the_shell, 0, 2);
    tcase_add_loop_test(tcase, a_token_is_read_without_an_end_of_input, 0,
                        sizeof token_dialogues / sizeof token_dialogues[0]);
    tcase_add_test(tcase, a_cut_token_fails_at_the_end_of_input);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
