/* `quadhsm migrate`: the objects of another PKCS#11 token, copied into a partition. */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/core/cli.h"
#include "cli/key/bounds.h"
#include "cli/migrate/copy.h"
#include "cli/object/find.h"
#include "cli/term/progress.h"

/* ---- the work ---- */

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

/* The first ^C stops after the current object and prints the report. A second ^C kills the
 * process. */
static void catch_interrupt(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
    struct sigaction before;

    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
        /* Leave signals ignored if nohup, or a shell for a background job, has ignored them. */
        if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN) {
            (void)sigaction(signals[i], &action, NULL);
        }
    }
}

static int copy_all(struct migration *migration, struct migrate_item *items, size_t *ret_count)
{
    size_t total = migration->source.count;
    char text[PROGRESS_TEXT_ROOM];
    struct progress *progress;
    size_t count = 0;
    int status = EXIT_DONE;

    (void)snprintf(text, sizeof(text), "%s token %s", migration->dry_run ? "reading" : "copying",
                   migration->source.name);
    progress = progress_begin_steps(&migration->cli->output, text, total);
    while (count < total && status == EXIT_DONE && interrupted == 0) {
        status = migrate_copy(migration, migration->source.objects[count], &items[count]);
        count += items[count].decided ? 1 : 0;
        progress_step(progress, count);
    }
    progress_end(progress);
    *ret_count = count;
    if (status == EXIT_DONE && count < total) {
        if (!migration->cli->output.json) { /* JSON has "complete": false instead */
            (void)fprintf(
                migration->cli->output.err,
                "quadhsm: interrupted after %zu of %zu objects; run this command again: it "
                "goes on from here\n",
                count, total);
        }
        status = EXIT_FAILED;
    }
    return status;
}

static bool saw_everything(const struct migration *migration)
{
    if (migration->source.doubtful) {
        (void)fputs(
            "quadhsm: objects may be missing: the source has no majority, or its module is older "
            "than this command; keep the source, mend that, and run this command again\n",
            migration->cli->output.err);
        return false;
    }
    return source_check_files(migration->cli, &migration->source);
}

static int copy_and_report(struct migration *migration)
{
    size_t total = migration->source.count;
    MEMORY_SCOPED struct migrate_item *items = calloc(total + 1, sizeof(*items));
    size_t count = 0;
    int status;

    if (items == NULL) {
        return output_fail(&migration->cli->output, QH_ENOMEM, NULL, "copying");
    }
    catch_interrupt();
    status = copy_all(migration, items, &count);
    migrate_forget(migration);
    if (count > 0 || status == EXIT_DONE) {
        int reported = migrate_report(migration, items, count, total);

        status = status != EXIT_DONE ? status : reported;
    }
    bool ended = status == EXIT_DONE || status == EXIT_STAYED;
    return ended && !saw_everything(migration) ? EXIT_STAYED : status;
}

static int run_opened(struct migration *migration)
{
    int status = source_list(migration->cli, &migration->source);

    if (status == EXIT_DONE) {
        status = cli_open_logged_in(migration->cli, QUADHSM_CO, &migration->token);
    }
    if (status == EXIT_DONE) {
        status = keybounds_find_scope(migration->cli, &migration->folder);
    }
    if (status == EXIT_DONE) {
        status = transfer_begin(migration->cli, migration->token, &migration->transfer);
    }
    if (status == EXIT_DONE) {
        ways_init(&migration->ways, &migration->source, &migration->transfer);
        status = copy_and_report(migration);
        ways_close(&migration->ways);
    }
    transfer_end(&migration->transfer);
    quadhsm_token_close(migration->token);
    return status;
}

static int run_module(struct cli *cli, const char *path)
{
    static const struct source_words words = {"other", "choose one with --token or --slot",
                                              "source-pin-file"};
    SECRET_SCOPED struct secret *pin = NULL;
    struct migration migration = {.cli = cli,
                                  .dry_run = options_flag(&cli->options, "dry-run"),
                                  .extractable = options_flag(&cli->options, "extractable")};
    const char *slot = options_text(&cli->options, "slot");
    const char *label = options_text(&cli->options, "token");
    int status;

    if (slot != NULL && label != NULL) {
        return output_misuse(&cli->output, "give --token or --slot, not both");
    }
    status = source_open(cli, &words, path, label, slot, &migration.source);
    if (status == EXIT_DONE && migration.source.login_required) {
        status =
            cli_password(cli, "source-pin-file", "user PIN of the other token", false, 1, &pin);
        if (status == EXIT_DONE) {
            status = source_login(cli, &migration.source, pin);
        }
    }
    if (status == EXIT_DONE) {
        status = run_opened(&migration);
    }
    source_close(&migration.source);
    return status;
}

static int run_softhsm(struct cli *cli)
{
    static const char *const places[] = {
        "/usr/lib/softhsm/libsofthsm2.so",
        "/usr/lib/x86_64-linux-gnu/softhsm/libsofthsm2.so",
        "/usr/lib/aarch64-linux-gnu/softhsm/libsofthsm2.so",
        "/usr/lib64/softhsm/libsofthsm2.so",
        "/usr/local/lib/softhsm/libsofthsm2.so",
    };
    const char *path = options_text(&cli->options, "module");
    const char *conf = options_text(&cli->options, "conf");

    if (conf != NULL && (access(conf, R_OK) != 0 || setenv("SOFTHSM2_CONF", conf, 1) != 0)) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "the file cannot be read: --conf names the softhsm2.conf of the token, "
                           "and it must be readable",
                           "reading %s", conf);
    }
    for (size_t i = 0; path == NULL && i < sizeof(places) / sizeof(places[0]); i++) {
        path = access(places[i], R_OK) == 0 ? places[i] : NULL;
    }
    if (path == NULL) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "it is not installed: install the package softhsm2, or name its library "
                           "with --module FILE",
                           "looking for libsofthsm2.so");
    }
    return run_module(cli, path);
}

static int run_pkcs11(struct cli *cli)
{
    return run_module(cli, options_text(&cli->options, "module"));
}

/* ---- the table ---- */

#define COMMON_OPTIONS                                                       \
    OPT_TEXT("token", "LABEL", "the other token (default: the only one)"),   \
        OPT_TEXT("slot", "N", "the other token, by the number of its slot"), \
        OPT_TEXT("source-pin-file", "FILE",                                  \
                 "the user PIN of the other token (-: standard input)"),     \
        OPT_FLAG("dry-run", "try each object, but store nothing"),           \
        OPT_FLAG("extractable", "allow the copies to leave the cluster wrapped"), OPT_END

static const struct option_spec softhsm_options[] = {
    OPT_TEXT("conf", "FILE", "the softhsm2.conf (default: as SoftHSM finds it)"),
    OPT_TEXT("module", "FILE", "the path of libsofthsm2.so, if it is not found"),
    COMMON_OPTIONS,
};
static const struct option_spec pkcs11_options[] = {
    OPT_REQUIRED("module", "FILE", "the other PKCS#11 module"),
    COMMON_OPTIONS,
};

#define TEXT                                                                                      \
    "Copies keys, certificates and data objects with their label, id, subject and uses. Lists\n"  \
    "each object that it does not copy, with the reason. If it can, the other token wraps each\n" \
    "key with a key that the cluster made. The copies are sensitive, and extractable only\n"      \
    "with --extractable. Each key is used on both sides to verify the copy. The other token is\n" \
    "not changed. Existing copies are skipped, so you can run the command again after an\n"       \
    "interruption. Asks for the other token's PIN first, then for the PIN of co. The exit\n"      \
    "status is 6 if nothing failed but something had to stay in the other token."

const struct command migrate_commands[] = {
    {"migrate", "softhsm", "", 0, 0, "Copy the objects of a SoftHSM token.", TEXT,
     "quadhsm migrate softhsm --partition payments --token old --dry-run", softhsm_options,
     cli_co_options, run_softhsm},
    {"migrate", "pkcs11", "", 0, 0, "Copy the objects of any PKCS#11 token.", TEXT,
     "quadhsm migrate pkcs11 --module /usr/lib/other.so --partition payments", pkcs11_options,
     cli_co_options, run_pkcs11},
    {.run = NULL},
};
