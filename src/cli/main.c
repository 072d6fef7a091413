/* quadhsm: the administrator's command. Finds the command in its tables and runs it. */
#include <malloc.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/program.h"
#include "base/secret.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/core/outfile.h"
#include "cli/core/outrule.h"
#include "cli/core/target.h"
#include "cli/login/kept.h"
#include "cli/manual/complete.h"
#include "cli/manual/manual.h"
#include "cli/reach/unreached.h"
#include "cli/table/groups.h"
#include "cli/table/guess.h"
#include "cli/term/output.h"
#include "client/core/guest.h"
#include "client/core/notice.h"

/* ---- lists of commands ---- */

#define USAGE "usage: quadhsm [GROUP] COMMAND [options]\n"

static bool is_one_command(const struct group *group)
{
    return groups_find_command(group, "") != NULL;
}

/* Print the first words by task, on a screen of 24 lines and 80 columns. */
static void overview_print(FILE *file)
{
    (void)fputs(USAGE, file);
    for (const struct group *left = NULL; (left = groups_next(left)) != NULL;) {
        const struct group *right = groups_next(left);

        if (left->heading != NULL) {
            (void)fprintf(file, "%s\n", left->heading);
        }
        if (right == NULL || right->heading != NULL) {
            (void)fprintf(file, "  %-10s %s\n", left->name, left->text);
            continue;
        }
        (void)fprintf(file, "  %-10s %-*s  %-10s %s\n", left->name, (int)GROUPS_TEXT_LENGTH_MAX,
                      left->text, right->name, right->text);
        left = right;
    }
    (void)fputs("--help explains each, and `quadhsm help --all` lists all commands.\n", file);
}

/* @gap stands before each heading. */
static void print_commands(const struct group *group, const char *gap, FILE *file)
{
    const struct command *at = NULL;
    size_t width = 0;

    while ((at = groups_next_command(group, at)) != NULL) {
        width = strlen(at->name) > width ? strlen(at->name) : width;
    }
    (void)fprintf(file, "\n%s: %s\n", group->name, group->text);
    while ((at = groups_next_command(group, at)) != NULL) {
        if (groups_heading(group, at) != NULL) {
            (void)fprintf(file, "%s%s\n", gap, groups_heading(group, at));
        }
        (void)fprintf(file, "  quadhsm %s %-*s  %s\n", at->group, (int)width, at->name,
                      at->summary);
    }
}

static void overview_print_group(const struct group *group, FILE *file)
{
    (void)fprintf(file, "usage: quadhsm %s COMMAND [options]\n", group->name);
    print_commands(group, "\n", file);
    (void)fprintf(file, "\n`quadhsm %s COMMAND --help` explains a command.\n", group->name);
}

static void overview_print_all(FILE *file)
{
    (void)fputs(USAGE, file);
    for (const struct group *at = NULL; (at = groups_next(at)) != NULL;) {
        if (at->heading != NULL) {
            (void)fprintf(file, "\n== %s ==\n", at->heading);
        }
        if (is_one_command(at)) {
            (void)fprintf(file, "%s  quadhsm %-10s %s\n",
                          at->heading != NULL || !is_one_command(at - 1) ? "\n" : "", at->name,
                          at->commands->summary);
            for (const struct command *more = at->commands + 1; more->run != NULL; more++) {
                (void)fprintf(file, "  quadhsm %s %-6s %s\n", at->name, more->name, more->summary);
            }
        } else {
            print_commands(at, " ", file);
        }
    }
    (void)fputs("\n--help explains each command. See also quadhsm(1).\n\n" OUTPUT_EXIT_HELP, file);
}

/* ---- running a command ---- */

/* `quadhsm __parse WORD...` judges a command line without running it, for tests/checks/advice.py.
 */
static bool only_parses;

static bool is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0 || strcmp(text, "help") == 0;
}

/* Look for --json before the options are parsed, so that usage errors are also JSON. */
static bool wants_json(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--json") == 0) {
            return true;
        }
    }
    return false;
}

/* These allocators wipe on free, because OpenSSL's decoders leave parts of private keys on the
 * heap. */
static void *wiping_malloc(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return malloc(size);
}

static void wiping_free(void *base, const char *file, int line)
{
    (void)file;
    (void)line;
    if (base != NULL) {
        explicit_bzero(base, malloc_usable_size(base));
        free(base);
    }
}

static void *wiping_realloc(void *base, size_t size, const char *file, int line)
{
    size_t before = base != NULL ? malloc_usable_size(base) : 0;
    void *moved = malloc(size);

    if (moved != NULL && base != NULL) {
        memcpy(moved, base, before < size ? before : size);
        wiping_free(base, file, line);
    }
    return moved;
}

/* This must run before OpenSSL allocates any memory. It also disables core files, which could
 * contain a PIN or a key. */
static bool harden(void)
{
    secret_share_if_scarce();
    return CRYPTO_set_mem_functions(wiping_malloc, wiping_realloc, wiping_free) == 1 &&
           guest_keep_openssl_private() && program_forbid_dumps() && secret_setup() == QH_OK;
}

/* The command fails if its output could not be written. */
static int flush_output(const struct output *output, int status, const char *detail)
{
    if ((fflush(output->out) != 0 || ferror(output->out) != 0) && status == EXIT_DONE) {
        return output_fail(output, QH_EIO, detail, "printing");
    }
    return status;
}

static int flush_help(const struct output *output)
{
    (void)fprintf(output->out, groups_others[0] != '\0' ? "\n%s\n" : "%s", groups_others);
    return flush_output(output, EXIT_DONE, "standard output cannot be written");
}

/* @old is NULL unless the command was called by an old name. */
static int print_help(const struct command *command, const struct old_command *old,
                      const struct output *output)
{
    options_print_help(command, output->out);
    if (old != NULL) {
        (void)fprintf(output->out, "\nThis is an old form of `quadhsm %s %s`.\n", old->new_group,
                      old->new_name);
    }
    return flush_help(output);
}

static void amend_json(void *cli, json_t *result)
{
    target_add_json(cli, result);
    unreached_add_json(cli, result);
}

static int run_command(const struct command *command, const struct old_command *old, int count,
                       char **arguments, const struct output *output)
{
    struct cli cli = {.output = *output};
    char error[OPTIONS_ERROR_ROOM];
    int status;

    if (options_parse(command, count, (const char *const *)arguments, &cli.options, error) !=
        QH_OK) {
        if (command->run == groups_monitor.run) {
            return groups_monitor.misuse(output, error);
        }
        (void)output_misuse(output, "%s", error);
        if (!output->json) {
            options_print_usage(command, output->err);
        }
        return EXIT_USAGE;
    }
    if (cli.options.help || only_parses) {
        return print_help(command, old, output);
    }
    if (old != NULL) { /* Rules about commands know only their present names. */
        cli.options.command = groups_old_runs(old);
    }
    /* The exit status of the check is its result, even without the output. */
    if (command->run != groups_monitor.run && outfile_check_streams(output) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    if (!harden()) {
        return output_fail(output, QH_ESYSTEM, NULL, "starting");
    }
    if (outrule_check_path(&cli) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    cli.output.amend = amend_json;
    cli.output.amend_data = &cli;
    status = command->run(&cli);
    if (status == EXIT_DONE) {
        target_finish(&cli);
    }
    unreached_finish(&cli);
    kept_forget_revoked(&cli);
    status = freshness_end(&cli.freshness, &cli.output, status);
    cli_close(&cli);
    if (output_foreign.was_named) {
        output_aside(output, "", "%s", groups_others);
    }
    return flush_output(output, status,
                        "the command was carried out, but standard output cannot be written");
}

/* @first is the name of @group or, if @group is NULL, an unknown word. */
static int refuse_words(const struct group *group, const char *first, const char *second,
                        const struct output *output)
{
    const char *unknown = group != NULL ? second : first;
    const char *gap = group != NULL ? " " : "";
    const char *known = group != NULL ? first : "";
    char guess[GUESS_ROOM];

    guess_command(first, second, guess);
    if (groups_others[0] != '\0' && unknown[0] != '-') {
        (void)text_join(guess, sizeof guess, " ", "%s", groups_others);
    }
    if (guess[0] == '\0' && unknown[0] == '-') { /* The value may be a secret, so it is left out. */
        return output_misuse(
            output,
            "the option %.*s stands before the command; write `quadhsm %s%sCOMMAND [options]`",
            (int)strcspn(unknown, "="), unknown, known, gap);
    }
    return output_misuse(output,
                         "there is no command \"%s%s%.80s\"; `quadhsm %s%s--help` lists them%s%s",
                         known, gap, unknown, known, gap, guess[0] != '\0' ? ". " : "", guess);
}

/* @words are the arguments after the group's name. */
static int run_group(const struct group *group, int count, char **words,
                     const struct output *output)
{
    const struct command *command = groups_find_command(group, "");
    const struct old_command *old;

    /* A command without a name gets all words that name no other command of its group. */
    if (command != NULL &&
        (count == 0 || words[0][0] == '\0' || groups_find_command(group, words[0]) == NULL)) {
        return run_command(command, NULL, count, words, output);
    }
    if (count == 0) {
        overview_print_group(group, output->err);
        return EXIT_USAGE;
    }
    if (is_help(words[0])) {
        overview_print_group(group, output->out);
        return flush_help(output);
    }
    command = groups_find_command(group, words[0]);
    if (command != NULL) {
        return run_command(command, NULL, count - 1, words + 1, output);
    }
    old = groups_find_old(group, words[0]);
    if (old != NULL) {
        struct command renamed = groups_old_as_command(old);

        return run_command(&renamed, old, count - 1, words + 1, output);
    }
    return refuse_words(group, group->name, words[0], output);
}

static int run_words(int count, char **words, const struct output *output)
{
    const struct group *group =
        groups_find(strcmp(words[0], "--version") == 0 ? "version" : words[0]);

    if (group == NULL) {
        return refuse_words(NULL, words[0], count > 1 ? words[1] : "", output);
    }
    return run_group(group, count - 1, words + 1, output);
}

/* @words are the arguments after `help`. `help key list` is the same as `key list --help`. */
static int run_help(int count, char **words, const struct output *output)
{
    static char help[] = "--help";

    if (count > 0 && words[0][0] != '-' && !is_help(words[0])) {
        char *asked[] = {words[0], count > 1 ? words[1] : help, help};

        return run_words(count > 1 ? 3 : 2, asked, output);
    }
    if (count > 0 && strcmp(words[0], "--all") == 0) {
        overview_print_all(output->out);
    } else {
        overview_print(output->out);
    }
    return flush_help(output);
}

/* The build runs `quadhsm __manual <TEMPLATE`. */
static int run_manual(const struct output *output)
{
    enum qh_err err = manual_print(stdin, output->out);

    if (err == QH_EINVAL) {
        return output_misuse(output, "standard input is not the template doc/man/quadhsm.1.in");
    }
    return err == QH_OK ? EXIT_DONE : output_fail(output, err, NULL, "printing the man page");
}

int main(int argc, char **argv)
{
    bool started = program_start(&argc, &argv);
    struct output output;

    output_init(&output, wants_json(argc, argv));
    if (!started) {
        return output_misuse(&output, "an argument is not valid Unicode; type it again");
    }
    groups_setup();
    notice_only_on_request();
    if (argc < 2) {
        overview_print(output.err);
        return EXIT_USAGE;
    }
    if (strcmp(argv[1], "__complete") == 0) {
        complete_print(argc - 2, (const char *const *)argv + 2, output.out);
        return flush_help(&output);
    }
    if (strcmp(argv[1], "__manual") == 0) {
        return run_manual(&output);
    }
    if (strcmp(argv[1], "__parse") == 0 && argc > 2) {
        only_parses = true;
        return run_words(argc - 2, argv + 2, &output);
    }
    return is_help(argv[1]) ? run_help(argc - 2, argv + 2, &output)
                            : run_words(argc - 1, argv + 1, &output);
}
