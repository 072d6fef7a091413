/* `quadhsm trash`: the period of the trash, and the table of the group. */
#include <string.h>

#include "base/duration.h"
#include "cli/core/ask.h"
#include "cli/object/trash.h"
#include "cli/object/trash_private.h"

/* ---- the period ---- */

static json_t *period_json(uint32_t keep_s)
{
    return json_pack("{s:I}", "keep_s", (json_int_t)keep_s);
}

/* The policy on approvals can make the period longer than @asked_s. */
static int say_period(struct cli *cli, uint32_t keep_s, uint32_t asked_s)
{
    char period[DURATION_WORDS_ROOM];

    if (keep_s == 0) {
        return output_result(
            &cli->output, period_json(keep_s),
            "partitions and keys that are deleted from now on cannot be restored: `quadhsm trash "
            "keep 7d` changes that. Earlier deletions stay in the trash until their period ends");
    }
    (void)duration_words(keep_s, period);
    return output_result(
        &cli->output, period_json(keep_s),
        "partitions and keys that are deleted from now on can be restored for %s%s: see "
        "`quadhsm trash list` and `quadhsm trash list-partitions`",
        period, keep_s > asked_s ? ", the least period while officers approve deletions" : "");
}

static int show_period(struct cli *cli, uint32_t asked_s, const char *doing)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err = trash_ask_settings(cli, &response);

    return err == QH_OK ? say_period(cli, response->kept->keep_s, asked_s)
                        : cli_fail(cli, (int)err, "%s", doing);
}

static int set_period(struct cli *cli, const char *text)
{
    Quadhsm__BackupSettings settings = {.keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S};
    enum qh_err err;
    int status;

    if (strcmp(text, "none") != 0 && strcmp(text, "0") != 0 &&
        !duration_parse(text, &settings.keep_s)) {
        return output_misuse(
            &cli->output, "\"%s\" is no period: write 7d or 12h, or none; " DURATION_UNITS, text);
    }
    status = cli_login_so(cli);
    if (status != EXIT_DONE) {
        return status;
    }
    err = cli_try_newer(cli, CLI_OP(backup_settings, &settings), CLI_ANY_RESULT, NULL);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "changing the period");
    }
    return show_period(cli, settings.keep_s,
                       "the period is changed, but asking for its effect failed");
}

static int run_keep(struct cli *cli)
{
    const char *text = options_argument(&cli->options, 0);
    int status;

    if (text != NULL) {
        return set_period(cli, text);
    }
    status = cli_open(cli);
    return status == EXIT_DONE ? show_period(cli, UINT32_MAX, "asking for the period") : status;
}

/* ---- the table ---- */

#define ALL_OPTION OPT_FLAG("all", "all keys that can be restored")
static const struct option_spec restore_options[] = {ALL_OPTION, OPT_END};
static const struct option_spec purge_options[] = {ALL_OPTION, OPT_YES, OPT_END};
static const struct option_spec restore_partition_options[] = {
    OPT_TEXT("name", "NEW", "a new name, if another partition has taken the old one"), OPT_END};
static const struct option_spec purge_partition_options[] = {OPT_YES, OPT_END};

const struct command trash_commands[] = {
    {"trash", "keep", "TIME", 0, 1, "Show or set how long deletions can be undone.",
     "A new cluster keeps nothing, so set the period before you need it. TIME is a duration of\n"
     "up to a year, such as 7d or 12h, or none. Without TIME, the command shows the period and\n"
     "needs no login. While the policy on approvals has delete, the period is at least 7 days,\n"
     "and a shorter one than before needs an approval.",
     "quadhsm trash keep 7d", NULL, cli_so_options, run_keep},
    {"trash", "list", "", 0, 0, "List a partition's destroyed keys that can be restored.",
     "`quadhsm trash keep` shows how long they are kept. Asks for the PIN of po.",
     "quadhsm trash list --partition payments", NULL, cli_po_options, trash_run_keys},
    {"trash", "restore", "KEY", 0, 1, "Undelete a destroyed key, both halves of it.",
     "With --all, restores every destroyed key of the partition, for example after C_InitToken.\n"
     "Asks for the PIN of po.\n"
     "The certificates that have the key's id are also restored. A name means all its destroyed\n"
     "versions, and NAME:vN all parts of one. If several keys or names fit, the command lists\n"
     "their ids. It says which keys are usable again, and which have got another name.",
     "quadhsm trash restore signing --partition payments", restore_options, cli_po_options,
     trash_run_key_undelete},
    {"trash", "purge", "KEY", 0, 1, "Permanently remove a destroyed key now.",
     "With --all, removes every destroyed key of the partition. Asks for the PIN of po, and for\n"
     "confirmation unless --yes is given. A name means all its destroyed versions, and NAME:vN\n"
     "all parts of one. If several keys or names fit, the command lists their ids.",
     "quadhsm trash purge signing --partition payments", purge_options, cli_po_options,
     trash_run_key_purge},
    {"trash", "list-partitions", "", 0, 0, "List the deleted partitions that can be restored.",
     "`quadhsm trash keep` shows how long they are kept.", "quadhsm trash list-partitions", NULL,
     cli_client_options, trash_run_partitions},
    {"trash", "restore-partition", "NAME|ID", 1, 1, "Undelete a deleted partition.",
     "Restores the partition with its keys, PINs and clients, within the period of\n"
     "`quadhsm trash keep`. Returns when its keys can be used.",
     "quadhsm trash restore-partition payments", restore_partition_options, cli_so_options,
     trash_run_undelete},
    {"trash", "purge-partition", "NAME|ID", 1, 1, "Permanently remove a deleted partition now.",
     "Asks first, unless --yes is given.", "quadhsm trash purge-partition payments",
     purge_partition_options, cli_so_options, trash_run_purge},
    {.run = NULL},
};
