/* quadhsm: the administrator's command. Finds the command in its tables and runs it. */
#include <malloc.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/secret.h"
#include "base/version.h"
#include "cli/core/cli.h"
#include "cli/core/outfile.h"
#include "cli/partition/rules.h"
#include "cli/status/check.h"
#include "client/core/notice.h"

static const struct {
    const char *group;
    const char *text;
    const struct command *commands;
} groups[] = {
    {"node", "this machine's node, and the cluster's membership", node_commands},
    {"cluster", "the cluster as a whole", cluster_commands},
    {"partition", "separate key stores within the cluster", partition_commands},
    {"role", "the PINs of a partition's roles", role_commands},
    {"user", "people, each with a password or key of their own", user_commands},
    {"approval", "actions that several officers must approve", approval_commands},
    {"client", "who may use the cluster", client_commands},
    {"key", "the keys of a partition", key_commands},
    {"audit", "who changed what", audit_commands},
    {"backup", "files that a lost cluster is restored from", backup_commands},
    {"zeroize", "permanent destruction of keys", zeroize_commands},
    {"support", "diagnostics in one file", support_commands},
    {"deploy", "clusters described in a file, over ssh", deploy_commands},
    {"bench", "how fast the cluster is", bench_commands},
    {"migrate", "keys of other tokens, copied into a partition", migrate_commands},
};
#define GROUPS (sizeof(groups) / sizeof(groups[0]))

static void print_group(size_t group, FILE *file)
{
    (void)fprintf(file, "\n%s: %s\n", groups[group].group, groups[group].text);
    for (const struct command *at = groups[group].commands; at->run != NULL; at++) {
        (void)fprintf(file, "  quadhsm %-9s %-12s %s\n", at->group, at->name, at->summary);
    }
}

static void print_all(FILE *file)
{
    (void)fputs("usage: quadhsm GROUP COMMAND [options]\n", file);
    for (size_t i = 0; i < GROUPS; i++) {
        print_group(i, file);
    }
    (void)fprintf(file,
                  "\n`quadhsm GROUP COMMAND --help` explains a command. See also quadhsm(1).\n\n%s",
                  OUTPUT_EXIT_HELP);
}

static bool is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0 || strcmp(text, "help") == 0;
}

static const struct command *find_command(size_t group, const char *name)
{
    for (const struct command *at = groups[group].commands; at->run != NULL; at++) {
        if (strcmp(at->name, name) == 0) {
            return at;
        }
    }
    return NULL;
}

/* Look for --json before the options are parsed, so that usage errors are also JSON. */
static bool wants_json(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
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
    const struct rlimit none = {0, 0};

    return CRYPTO_set_mem_functions(wiping_malloc, wiping_realloc, wiping_free) == 1 &&
           setrlimit(RLIMIT_CORE, &none) == 0 && secret_setup() == QH_OK;
}

static int run_command(const struct command *command, int count, char **arguments,
                       struct output *output)
{
    struct cli cli = {.output = *output};
    char error[OPTIONS_ERROR_ROOM];
    int status;

    if (options_parse(command, count, (const char *const *)arguments, &cli.options, error) !=
        QH_OK) {
        if (command->run == check_run) { /* a monitoring system reads its output */
            return check_unknown(output, error);
        }
        (void)output_misuse(output, "%s", error);
        if (!output->json) {
            options_print_usage(command, output->err);
        }
        return EXIT_USAGE;
    }
    if (cli.options.help) {
        options_print_help(command, output->out);
        return EXIT_DONE;
    }
    /* The exit status of the check is its result, even without the output. */
    if (command->run != check_run && outfile_check_streams(output) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    if (!harden()) {
        return output_fail(output, QH_ESYSTEM, NULL, "starting");
    }
    status = command->run(&cli);
    cli_close(&cli);
    /* The command fails if its output could not be written. */
    if ((fflush(output->out) != 0 || ferror(output->out) != 0) && status == EXIT_DONE) {
        status = output_fail(output, QH_EIO,
                             "the command was carried out, but standard output cannot be written",
                             "printing");
    }
    return status;
}

static int run_group(size_t group, int argc, char **argv, struct output *output)
{
    const struct command *command = find_command(group, "");

    if (command != NULL) { /* the group has one command, and no name for it */
        return run_command(command, argc - 2, argv + 2, output);
    }
    if (argc < 3 || is_help(argv[2])) {
        FILE *file = argc < 3 ? output->err : output->out;

        (void)fprintf(file, "usage: quadhsm %s COMMAND [options]\n", argv[1]);
        print_group(group, file);
        return argc < 3 ? EXIT_USAGE : EXIT_DONE;
    }
    command = find_command(group, argv[2]);
    if (command == NULL) {
        return output_misuse(output,
                             "there is no command \"%s %s\"; `quadhsm %s --help` lists them",
                             argv[1], argv[2], argv[1]);
    }
    return run_command(command, argc - 3, argv + 3, output);
}

int main(int argc, char **argv)
{
    struct output output;

    output_init(&output, wants_json(argc, argv));
    partition_rules_setup();
    notice_only_on_request();
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* if it were ignored, exit statuses would be lost */
    if (argc < 2) {
        print_all(stderr);
        return EXIT_USAGE;
    }
    if (is_help(argv[1])) {
        print_all(stdout);
        return EXIT_DONE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        (void)printf("quadhsm %s\n", version_text());
        return EXIT_DONE;
    }
    for (size_t i = 0; i < GROUPS; i++) {
        if (strcmp(groups[i].group, argv[1]) == 0) {
            return run_group(i, argc, argv, &output);
        }
    }
    return output_misuse(&output, "there is no command \"%s\"; `quadhsm --help` lists them",
                         argv[1]);
}
