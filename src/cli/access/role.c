/* `quadhsm role`: the PIN of each partition role. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/limits.h"
#include "cli/core/ask.h"
#include "cli/shares/backup_input.h"
#include "cli/reach/cluster_state.h"
#include "cli/core/early.h"
#include "cli/core/node_socket.h"
#include "cli/shares/share_input.h"
#include "cli/login/manager.h"
#include "cli/reach/unreached.h"
#include "hsm/formats.h"

/* Parse --role, which must be a role of a partition or, with @or_so, the security officer. */
static int read_role(struct cli *cli, bool or_so, int *ret_role)
{
    const char *text = options_text(&cli->options, "role");
    Quadhsm__Role role = cli_role_of(text);

    *ret_role = (int)role;
    if (cli_role_is_of_partition(role) || (or_so && role == QUADHSM__ROLE__ROLE_SO)) {
        return EXIT_DONE;
    }
    return output_misuse(
        &cli->output,
        "\"%s\" is not a role here: po is the partition's officer, co makes and uses keys, cu uses "
        "them%s",
        text, or_so ? ", so is the cluster's security officer" : "");
}

/* Return the option for the file with the new or the present secret of @role. The security officer
 * has a password. `role passwd` also takes it from the options for PINs, which are its old forms.
 */
static const char *file_option(const struct cli *cli, int role, bool fresh)
{
    const char *pin = fresh ? "new-pin-file" : "pin-file";

    if (role != QUADHSM__ROLE__ROLE_SO || options_maybe_text(&cli->options, pin) != NULL) {
        return pin;
    }
    return fresh ? "new-password-file" : "password-file";
}

/* Refuse an option for a password that file_option() would not use. */
static int check_files(struct cli *cli, int role)
{
    for (int fresh = 0; fresh <= 1; fresh++) {
        const char *password = fresh ? "new-password-file" : "password-file";
        const char *used = file_option(cli, role, fresh);

        if (!cli_given(cli, password) || strcmp(used, password) == 0) {
            continue;
        }
        return role == QUADHSM__ROLE__ROLE_SO
                   ? output_misuse(&cli->output, "--%s is an old form of --%s here; leave it out",
                                   used, password)
                   : output_misuse(&cli->output,
                                   "%s has a PIN, and --%s is for --role so; give --%s instead",
                                   cli_role_name(role), password, used);
    }
    return EXIT_DONE;
}

/* @which is "new", or says which existing PIN it is. */
static int ask_pin(struct cli *cli, int role, const char *which, struct secret **ret_pin)
{
    bool so = role == QUADHSM__ROLE__ROLE_SO;
    bool fresh = strcmp(which, "new") == 0;
    char prompt[64];

    (void)snprintf(prompt, sizeof(prompt), "%s %s of %s", which, so ? "password" : "PIN",
                   so ? "the security officer" : cli_role_name(role));
    if (!fresh) {
        return cli_role_password(cli, role, file_option(cli, role, false), prompt, ret_pin);
    }
    return cli_password(cli, file_option(cli, role, true), prompt, true,
                        so ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN, ret_pin);
}

/* ---- two PINs at once ---- */

/* An older node would ignore the overlap and end all logins. */
static int check_versions(struct cli *cli)
{
    return cluster_state_require(cli, FEATURE_PIN_OVERLAP, "keeping two PINs valid at once");
}

/* Parse --overlap. The result is 0 if the option is absent. */
static int read_overlap(struct cli *cli, uint32_t *ret_overlap_s)
{
    const char *text = options_text(&cli->options, "overlap");

    *ret_overlap_s = 0;
    if (text == NULL) {
        return EXIT_DONE;
    }
    if (!duration_parse(text, ret_overlap_s) || *ret_overlap_s == 0 ||
        *ret_overlap_s > QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S) {
        return output_misuse(
            &cli->output, "\"%s\" is not an overlap: write a time of up to 30d, such as 1h or 30m",
            text);
    }
    return check_versions(cli);
}

/* Return true if a PIN is typed on the terminal. Scripts name files, and get no prompt. */
static bool is_typed(const struct cli *cli, int role, const char *first_option)
{
    return (!cli_given(cli, first_option) &&
            options_maybe_text(&cli->options, "user-key") == NULL) ||
           !cli_given(cli, file_option(cli, role, true));
}

/* Return false if the role certainly has no overlap now. Only an administrator's client learns
 * this, and only for the roles of a partition. */
static bool may_overlap(struct cli *cli, const char *partition, int role)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(partition)};
    const Quadhsm__PartitionInfo *info;

    if (partition == NULL ||
        cli_try(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS), &response) != QH_OK ||
        response->partitions->n_partitions != 1) {
        return true;
    }
    info = response->partitions->partitions[0];
    for (size_t i = 0; i < info->n_roles; i++) {
        if ((int)info->roles[i]->role == role) {
            return info->roles[i]->overlap_until_unix_ms > 0;
        }
    }
    return true;
}

/* Say which logins of running applications a new PIN ends. Without an overlap, ask for confirmation
 * if a person is at the terminal. */
static int warn_of_end(struct cli *cli, int role, bool typed)
{
    const char *partition = options_text(&cli->options, "partition");

    if (cli_given(cli, "overlap")) {
        if (may_overlap(cli, partition, role)) {
            cli_notice(
                cli,
                "only two PINs are valid at a time, so an earlier overlap ends at once, "
                "with the logins of its old PIN, unless this command only repeats a `role init`");
        }
        return EXIT_DONE;
    }
    cli_notice(
        cli,
        "if this succeeds, every login as %s%s%s ends at once, also in running applications; "
        "`--overlap 1h` gives them an hour to get the new PIN",
        cli_role_name(role), partition != NULL ? " of " : "", partition != NULL ? partition : "");
    return typed ? cli_confirm(cli, "end them now") : EXIT_DONE;
}

static void say_overlap(const struct cli *cli, uint32_t overlap_s)
{
    time_t until = (time_t)(clock_unix_ms() / 1000u + overlap_s);
    struct tm parts;
    char text[64];

    if (overlap_s > 0 && localtime_r(&until, &parts) != NULL &&
        strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &parts) > 0) {
        output_say(&cli->output,
                   "the old PIN and its logins stay valid until %s; `quadhsm role passwd "
                   "--end-overlap --role ROLE` ends them earlier",
                   text);
    }
}

/* ---- what was done ---- */

#define OVERLAP_ENDED "overlap_ended"

static int say_done(const struct cli *cli, const char *verb, int role)
{
    const char *partition = options_text(&cli->options, "partition");
    const char *said = strcmp(verb, OVERLAP_ENDED) == 0 ? "only the present PIN is valid" : verb;

    return output_result(&cli->output,
                         json_pack("{s:s, s:o}", verb, cli_role_name(role), "partition",
                                   cli_json_maybe_text(partition)),
                         "%s%s%s: %s", cli_role_name(role), partition != NULL ? " of " : "",
                         partition != NULL ? partition : "", said);
}

/* Report a new PIN, and list the unreached nodes, which still accept the old one. The security
 * officer's old password changes nothing on a cut-off node, so list none for it. */
static int say_new_pin(struct cli *cli, const char *verb, int role, uint32_t overlap_s)
{
    const char *partitions[] = {options_text(&cli->options, "partition"), NULL};
    struct unreached unreached;

    if (!cli->output.json || role == QUADHSM__ROLE__ROLE_SO) {
        (void)say_done(cli, verb, role);
        say_overlap(cli, overlap_s);
    }
    if (role != QUADHSM__ROLE__ROLE_SO) {
        unreached_ask(cli, partitions, &unreached);
        unreached_say(cli, &unreached);
        output_json_only(&cli->output,
                         json_pack("{s:s, s:o, s:o, s:I}", verb, cli_role_name(role), "partition",
                                   cli_json_text(partitions[0]), "unreached",
                                   unreached_json(&unreached), "overlap_s", (json_int_t)overlap_s));
    }
    return EXIT_DONE;
}

/* ---- without the old PIN ---- */

/* Return true if the role already has a PIN, whose logins a new PIN would end. */
static bool has_pin(struct cli *cli, int role)
{
    const char *name = options_text(&cli->options, "partition");
    MEMORY_SCOPED struct quadhsm_partition *list = NULL;
    size_t count = 0;

    if (cli_open(cli) != EXIT_DONE ||
        freshness_partitions(&cli->freshness, &list, &count) != QUADHSM_OK) {
        return false; /* setting the PIN will report the error */
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            return role == QUADHSM_PO   ? list[i].po_ready
                   : role == QUADHSM_CO ? list[i].co_ready
                                        : list[i].cu_ready;
        }
    }
    return false;
}

static int init_pin(struct cli *cli, int role, uint32_t overlap_s)
{
    SECRET_SCOPED struct secret *pin = NULL;
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    Quadhsm__RoleInit init = {.role = (Quadhsm__Role)role, .overlap_s = overlap_s};
    struct cli_request request = CLI_OP(role_init, &init);
    int status = manager_login(cli, init.role, &token);
    int err;

    if (status == EXIT_DONE) {
        status = ask_pin(cli, role, "new", &pin);
    }
    if (status == EXIT_DONE && has_pin(cli, role)) {
        status = warn_of_end(
            cli, role, is_typed(cli, role, role == QUADHSM_PO ? "password-file" : "pin-file"));
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (role == QUADHSM_PO) {
        init.pin = cli_borrow(pin);
        request.token = token;
        return cli_ask(cli, request, CLI_ANY_RESULT, "setting the PIN of po", NULL);
    }
    err = token_init_pin(token, (enum quadhsm_role)role, secret_view(pin), secret_size(pin),
                         overlap_s);
    return err == QUADHSM_OK ? EXIT_DONE
                             : cli_fail(cli, err, "setting the PIN of %s", cli_role_name(role));
}

/* ---- with the old PIN ---- */

/* @new_pin NULL ends an overlap. */
static int send_passwd(struct cli *cli, int role, struct secret *old_pin, struct secret *new_pin,
                       uint32_t overlap_s)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status, err;

    if (role == QUADHSM__ROLE__ROLE_SO) {
        Quadhsm__RolePasswd passwd = {.role = QUADHSM__ROLE__ROLE_SO,
                                      .old_pin = cli_borrow(old_pin),
                                      .new_pin = cli_borrow(new_pin),
                                      .overlap_s = overlap_s};

        return cli_ask(cli, CLI_OP(role_passwd, &passwd), CLI_ANY_RESULT,
                       "changing the security officer's password", NULL);
    }
    status = cli_open_token(cli, &token);
    if (status != EXIT_DONE) {
        return status;
    }
    err = token_set_pin(token, (enum quadhsm_role)role, secret_view(old_pin), secret_size(old_pin),
                        cli_span(new_pin).base, cli_span(new_pin).size, overlap_s);
    if (err != QUADHSM_OK) {
        status = cli_fail(cli, err,
                          new_pin != NULL ? "changing the PIN of %s" : "ending the old PIN of %s",
                          cli_role_name(role));
    }
    return status;
}

static int change_secret(struct cli *cli, int role, uint32_t overlap_s)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "log in with the new one to find out"},
        {QH_EPIN, "if an interrupted run has changed it, the new one is valid already"},
        {QH_OK, NULL},
    };
    SECRET_SCOPED struct secret *old_pin = NULL;
    SECRET_SCOPED struct secret *new_pin = NULL;
    int status = cli_open(cli);

    if (status == EXIT_DONE && role == QUADHSM__ROLE__ROLE_SO) {
        status = early_check_officer(cli, file_option(cli, role, false));
    }
    if (status == EXIT_DONE) {
        status = ask_pin(cli, role, "old", &old_pin);
    }
    if (status == EXIT_DONE) {
        status =
            early_check_pin(cli, (Quadhsm__Role)role, NULL, old_pin, file_option(cli, role, true));
    }
    if (status == EXIT_DONE) {
        status = ask_pin(cli, role, "new", &new_pin);
    }
    if (status == EXIT_DONE) {
        status = warn_of_end(cli, role, is_typed(cli, role, file_option(cli, role, false)));
    }
    if (status != EXIT_DONE) {
        return status;
    }
    cli->advice = advice;
    return send_passwd(cli, role, old_pin, new_pin, overlap_s);
}

/* Only the present PIN is valid from now on. */
static int end_overlap(struct cli *cli, int role)
{
    SECRET_SCOPED struct secret *pin = NULL;
    int status;

    if (cli_given(cli, "overlap") || cli_given(cli, file_option(cli, role, true))) {
        return output_misuse(&cli->output,
                             "--end-overlap changes no PIN: leave --overlap and --%s out",
                             file_option(cli, role, true));
    }
    status = check_versions(cli);
    if (status == EXIT_DONE) {
        status = ask_pin(cli, role, "present", &pin);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    cli_notice(
        cli, "if this succeeds, logins with the old PIN end at once, also in running applications");
    return send_passwd(cli, role, pin, NULL, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END);
}

/* ---- the commands ---- */

static int run_init(struct cli *cli)
{
    uint32_t overlap_s = 0;
    int role = 0;
    int status = read_role(cli, false, &role);

    if (status == EXIT_DONE) {
        status = read_overlap(cli, &overlap_s);
    }
    if (status == EXIT_DONE) {
        status = share_input_override(cli, "recovery");
    }
    if (status == EXIT_DONE) {
        status = init_pin(cli, role, overlap_s);
    }
    return status == EXIT_DONE ? say_new_pin(cli, "initialized", role, overlap_s) : status;
}

static int run_passwd(struct cli *cli)
{
    bool ends = options_flag(&cli->options, "end-overlap");
    const char *verb = ends ? OVERLAP_ENDED : "changed";
    uint32_t overlap_s = 0;
    int role = 0;
    int status = read_role(cli, true, &role);
    bool has_partition = role != QUADHSM__ROLE__ROLE_SO;

    if (status != EXIT_DONE) {
        return status;
    }
    if (!has_partition && cli_given(cli, "partition")) {
        return output_misuse(&cli->output,
                             "the security officer belongs to the cluster: leave --partition out");
    }
    status = check_files(cli, role);
    if (status == EXIT_DONE && has_partition) {
        status = cli_choose_partition(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    status = ends ? end_overlap(cli, role) : read_overlap(cli, &overlap_s);
    if (status == EXIT_DONE && !ends) {
        status = change_secret(cli, role, overlap_s);
    }
    return status == EXIT_DONE ? say_new_pin(cli, verb, role, overlap_s) : status;
}

static int run_unlock(struct cli *cli)
{
    int role = 0;
    int status = read_role(cli, false, &role);

    if (status == EXIT_DONE) {
        Quadhsm__RoleUnlock unlock = {.role = (Quadhsm__Role)role};

        status = manager_ask(cli, unlock.role, CLI_OP(role_unlock, &unlock),
                             role == QUADHSM_PO ? "unlocking po" : "unlocking the role");
    }
    return status == EXIT_DONE ? say_done(cli, "unlocked", role) : status;
}

/* ---- with the recovery secret ---- */

/* An older node does not say whether there was a password. */
static int say_reset(const struct cli *cli, const Quadhsm__Response *answer)
{
    bool added = answer->result_case == CLI_RESULT(USERS) && answer->users->n_users == 1 &&
                 !answer->users->users[0]->has_password;
    json_t *json = json_pack("{s:s, s:n, s:b}", "changed", "so", "partition", "added", (int)added);

    if (!added) {
        return output_result(&cli->output, json,
                             "the security officer has the new password, and the old one is "
                             "not valid any more");
    }
    (void)output_result(&cli->output, json,
                        "the officers shared no password, and now have this one; it logs "
                        "in without --user, and the named officers are unchanged");
    output_say(&cli->output, "restore their logins with `quadhsm user reset NAME --role ROLE`, "
                             "then remove it again with `quadhsm user remove --role so`");
    return EXIT_DONE;
}

static int run_reset(struct cli *cli)
{
    SECRET_SCOPED struct secret *recovery = NULL;
    SECRET_SCOPED struct secret *password = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = share_input_recovery(cli, &recovery);

    if (status == EXIT_DONE) {
        status = ask_pin(cli, QUADHSM__ROLE__ROLE_SO, "new", &password);
    }
    if (status == EXIT_DONE) {
        Quadhsm__PasswordReset reset = {.recovery = cli_borrow(recovery),
                                        .new_password = cli_borrow(password)};

        status = cli_ask(cli, CLI_OP(password_reset, &reset), CLI_ANY_RESULT,
                         "setting the security officer's password", &response);
    }
    return status == EXIT_DONE ? say_reset(cli, response) : status;
}

/* ---- the table ---- */

#define ROLE_OPTION(roles)        \
    OPT_REQUIRED("role", (roles), \
                 "po: the partition's officer, co: crypto officer, cu: crypto user")
#define PIN_OPTION(text) OPT_TEXT("pin-file", "FILE", (text))
#define NEW_PIN_OPTION \
    OPT_TEXT("new-pin-file", "FILE", "the new PIN (-: the next line of standard input)")
#define NEW_PASSWORD_OPTION \
    OPT_TEXT("new-password-file", "FILE", "the new password (-: the next line of standard input)")

#define OVERLAP_OPTION \
    OPT_TEXT("overlap", "TIME", "how long the old PIN and its logins stay valid, such as 1h")
#define YES_OPTION OPT_FLAG("yes", "do not ask before logins end")

static const struct option_spec init_options[] = {
    OPT_PARTITION,
    ROLE_OPTION("po|co|cu"),
    PIN_OPTION("po's PIN, to set the co or cu PIN (-: standard input)"),
    NEW_PIN_OPTION,
    OVERLAP_OPTION,
    SHARE_INPUT_OVERRIDE("recovery"),
    YES_OPTION,
    OPT_END,
};
static const struct option_spec passwd_options[] = {
    OPT_PARTITION,
    ROLE_OPTION("so|po|co|cu"),
    PIN_OPTION("the old PIN of po, co or cu (-: standard input)"),
    NEW_PIN_OPTION,
    OPT_TEXT("password-file", "FILE", "the security officer's old password (-: standard input)"),
    NEW_PASSWORD_OPTION,
    OVERLAP_OPTION,
    OPT_FLAG("end-overlap", "only end the overlap, with the current PIN or password"),
    YES_OPTION,
    OPT_END,
};
static const struct option_spec unlock_options[] = {
    OPT_PARTITION,
    ROLE_OPTION("po|co|cu"),
    PIN_OPTION("po's PIN, to unlock co or cu (-: standard input)"),
    OPT_END,
};
static const struct option_spec reset_options[] = {
    BACKUP_INPUT_RECOVERY,
    NEW_PASSWORD_OPTION,
    OPT_OLD("new-pin-file", "new-password-file"),
    OPT_END,
};

const struct command role_commands[] = {
    {"role", "init", "", 0, 0, "Set a role's first PIN, or a new one.",
     "The security officer sets the po PIN (--password-file). po sets the co and cu PINs\n"
     "(--pin-file). The old PIN is not needed. All logins with it end at once, or\n"
     "after --overlap.",
     "quadhsm role init --partition payments --role co", init_options, cli_so_options, run_init},
    {"role", "passwd", "", 0, 0, "Change a PIN, with the old one.",
     "With --role so and without --partition, changes the security officer's password. All\n"
     "logins of the role end at once, unless --overlap gives applications time to get the new\n"
     "PIN. A second change also ends the overlap. If a PIN is typed on a terminal, the command\n"
     "asks first.\n\n"
     "During an overlap the old PIN is valid only for logins, and cannot set another PIN.\n"
     "The command never asks scripts that name files for both PINs.\n\n"
     "With --role so, --pin-file and --new-pin-file are old forms of --password-file and\n"
     "--new-password-file.",
     "quadhsm role passwd --partition payments --role cu --overlap 1h", passwd_options,
     cli_client_options, run_passwd},
    {"role", "unlock", "", 0, 0, "Unlock a role after too many wrong PINs.",
     "The security officer unlocks po, and po unlocks co and cu.",
     "quadhsm role unlock --partition payments --role co", unlock_options, cli_so_options,
     run_unlock},
    {"role", "reset", "", 0, 0, "Replace the security officer's password if it is lost.",
     "The recovery secret of backups takes the place of the old password. The command runs on the\n"
     "machine of an unlocked node, and asks that node on its control socket. If the officers have\n"
     "only named logins, it adds a shared password. If no administrator's client is left either,\n"
     "`quadhsm client enroll NAME --admin --control PATH --out DIR` makes one there.",
     "quadhsm role reset --recovery recovery.txt", reset_options, node_socket_options, run_reset},
    {.run = NULL},
};
