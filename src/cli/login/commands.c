/* `quadhsm login` and `quadhsm logout`: they keep, show and remove tickets. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "cli/core/ask.h"
#include "cli/login/kept.h"
#include "cli/login/login.h"

#define DETAIL_ROOM (PATH_MAX + 256u)
#define ROLES_MAX 6u

/* ---- the folder ---- */

/* Without @create, a missing folder is no error, and its descriptor is -1. */
static int open_folder(struct cli *cli, bool create, struct ticket_folder *ret_folder)
{
    char detail[DETAIL_ROOM];

    if (ticket_folder_open(create, ret_folder) != QH_EPERM) {
        return EXIT_DONE;
    }
    (void)snprintf(detail, sizeof(detail),
                   "%s cannot hold logins: %s\nremove it, or set XDG_RUNTIME_DIR to a folder of "
                   "your own",
                   ret_folder->path, ret_folder->fault);
    return output_fail(&cli->output, QH_EPERM, detail, "opening the folder of logins");
}

static int fail_folder(struct cli *cli, const struct ticket_folder *folder, enum qh_err err,
                       const char *doing)
{
    char detail[DETAIL_ROOM];

    (void)snprintf(detail, sizeof(detail), "%s: %s\ncheck its permissions and its free space",
                   folder->path, err_message(err));
    return output_fail(&cli->output, err, detail, "%s", doing);
}

/* List the logins of the open client, or all logins if no client is open. */
static int list_files(struct cli *cli, const struct ticket_folder *folder,
                      struct ticket_file **ret_files, size_t *ret_count)
{
    uint8_t owner[TICKET_FILE_OWNER_SIZE];
    enum qh_err err;

    *ret_files = NULL;
    *ret_count = 0;
    if (folder->fd < 0) {
        return EXIT_DONE;
    }
    if (cli->handle != NULL) {
        kept_owner(cli, owner);
    }
    err = ticket_files_list(folder, cli->handle != NULL ? owner : NULL, ret_files, ret_count);
    return err == QH_OK ? EXIT_DONE : fail_folder(cli, folder, err, "listing the logins");
}

/* ---- showing logins ---- */

static uint64_t seconds_left(const struct ticket_file *file)
{
    uint64_t now_unix_ms = clock_unix_ms();

    return file->ends_unix_ms > now_unix_ms ? (file->ends_unix_ms - now_unix_ms + 999u) / 1000u : 0;
}

static json_t *file_json(const struct ticket_file *file)
{
    return json_pack("{s:s, s:o, s:o, s:I, s:I}", "role", cli_role_word((int)file->role), "user",
                     cli_json_maybe_text(file->user), "partition",
                     cli_json_maybe_text(file->partition_name), "until_unix_s",
                     (json_int_t)(file->ends_unix_ms / 1000u), "accepted_until_unix_s",
                     (json_int_t)(file->accepted_until_unix_ms / 1000u));
}

static void say_login(const struct cli *cli, const struct ticket_file *file)
{
    char title[KEPT_TITLE_ROOM], left[DURATION_WORDS_ROOM], until[OUTPUT_TIME_ROOM];
    const char *variable = cli_role_variable((int)file->role);

    (void)duration_words(seconds_left(file), left);
    output_say(&cli->output, "logged in as %s for %s, until %s UTC", kept_title(file, title), left,
               output_time(file->ends_unix_ms / 1000u, TIME_SECOND, until));
    if (variable != NULL) {
        cli_notice(cli, "%s is set, and commands prefer it to this login; run `unset %s`", variable,
                   variable);
    }
}

/* Ask the cluster about the login, and remove it if it has ended. */
static int check_file(struct cli *cli, const struct ticket_folder *folder,
                      const struct ticket_file *file, bool *ret_valid)
{
    const char *reason = "it has expired";
    char title[KEPT_TITLE_ROOM];
    struct client_ticket ticket;
    uint64_t revision;
    enum qh_err err;

    *ret_valid = false;
    if (!kept_has_expired(file, clock_unix_ms())) {
        err = kept_exchange(cli, file, 1, &ticket, &revision);
        sodium_memzero(&ticket, sizeof(ticket));
        *ret_valid = err == QH_OK;
        reason = kept_refusal(err);
        if (reason == NULL) {
            return *ret_valid ? EXIT_DONE
                              : cli_fail(cli, (int)err, "checking the login of %s",
                                         kept_title(file, title));
        }
    }
    cli_notice(cli, "the login of %s has ended: %s", kept_title(file, title), reason);
    err = ticket_file_remove(folder, file);
    return err == QH_OK ? EXIT_DONE : fail_folder(cli, folder, err, "removing the login");
}

/* Show the valid logins if one of them is like @wanted in role and partition, or if @wanted is NULL
 * and there is any. */
static int show(struct cli *cli, const struct ticket_folder *folder,
                const struct ticket_file *wanted, bool *ret_shown)
{
    struct ticket_file *files;
    size_t count, valid_count = 0;
    int status = list_files(cli, folder, &files, &count);

    *ret_shown = false;
    for (size_t i = 0; i < count && status == EXIT_DONE; i++) {
        bool valid;

        status = check_file(cli, folder, &files[i], &valid);
        if (valid) {
            *ret_shown = *ret_shown || wanted == NULL ||
                         (files[i].role == wanted->role &&
                          strcmp(files[i].partition_name, wanted->partition_name) == 0);
            memmove(&files[valid_count++], &files[i], sizeof(*files));
        }
    }
    if (status == EXIT_DONE && *ret_shown) {
        json_t *list = json_array();

        for (size_t i = 0; i < valid_count; i++) {
            say_login(cli, &files[i]);
            (void)json_array_append_new(list, file_json(&files[i]));
        }
        output_json_only(&cli->output, list);
    }
    ticket_files_free(files);
    return status;
}

/* ---- choosing the role ---- */

struct target {
    Quadhsm__Role roles[ROLES_MAX + 1]; /* for login_anew() */
    size_t count;
    struct quadhsm_token *token; /* NULL if no role is of a partition */
};

static void add_roles(struct target *target, const Quadhsm__Role *roles)
{
    while (*roles != LOGIN_ROLE(NONE) && target->count < ROLES_MAX) {
        target->roles[target->count++] = *roles++;
    }
}

/* Only an administrator's client may list the partitions. */
static int ask_admin(struct cli *cli, bool *ret_admin)
{
    Quadhsm__PartitionList list = {0};
    enum qh_err err = cli_try(cli, CLI_OP(partition_list, &list), CLI_ANY_RESULT, NULL);

    *ret_admin = err == QH_OK;
    return err == QH_OK || err == QH_EPERM ? EXIT_DONE : cli_fail(cli, (int)err, "logging in");
}

static int guess_roles(struct cli *cli, struct target *target)
{
    bool of_partition = cli_given(cli, "partition") || cli_given(cli, "pin-file");
    bool named = cli_given(cli, "user");
    bool admin = true;
    int status = EXIT_DONE;

    if (!of_partition && !named && !cli_given(cli, "password-file")) {
        status = ask_admin(cli, &admin);
    }
    if (status == EXIT_DONE && !of_partition && admin) {
        add_roles(target, LOGIN_ROLES(LOGIN_ROLE(SO)));
        if (!named) {
            return EXIT_DONE;
        }
        add_roles(target, LOGIN_ROLES(LOGIN_ROLE(AUDITOR), LOGIN_ROLE(MONITOR)));
        if (login_user_role(cli) == LOGIN_ROLE(NONE)) {
            return EXIT_DONE;
        }
    }
    if (status == EXIT_DONE) {
        status = cli_open_token(cli, &target->token);
    }
    if (status == EXIT_DONE && login_user_role(cli) == LOGIN_ROLE(CU)) {
        add_roles(target, LOGIN_ROLES(LOGIN_ROLE(CU), LOGIN_ROLE(PO), LOGIN_ROLE(CO)));
    } else {
        add_roles(target, LOGIN_ROLES(LOGIN_ROLE(CO), LOGIN_ROLE(CU), LOGIN_ROLE(PO)));
    }
    return status;
}

/* An option that the login would ignore is refused, so that no password goes to the wrong role. */
static int check_options(struct cli *cli, Quadhsm__Role role)
{
    bool of_partition = role != LOGIN_ROLE(NONE)
                            ? cli_role_is_of_partition(role)
                            : cli_given(cli, "partition") || cli_given(cli, "pin-file");

    if (cli_given(cli, "role") && role == LOGIN_ROLE(NONE)) {
        return output_misuse(&cli->output,
                             "\"%s\" is not a role: write so, auditor, monitor, po, co or cu",
                             options_text(&cli->options, "role"));
    }
    if (cli_given(cli, "password-file") && cli_given(cli, "pin-file")) {
        return output_misuse(&cli->output, "a login has one password: give only one of "
                                           "--password-file and --pin-file");
    }
    if (!of_partition && (cli_given(cli, "partition") || cli_given(cli, "pin-file"))) {
        return output_misuse(&cli->output, "the role belongs to the cluster: leave --%s out",
                             cli_given(cli, "partition") ? "partition" : "pin-file");
    }
    if (!cli_given(cli, "user") && of_partition && cli_given(cli, "password-file")) {
        return output_misuse(&cli->output, "the roles of a partition have a PIN: give --pin-file "
                                           "instead of --password-file");
    }
    if (!cli_given(cli, "user") && (role == LOGIN_ROLE(AUDITOR) || role == LOGIN_ROLE(MONITOR))) {
        return output_misuse(&cli->output, "this role has only named users: give --user NAME");
    }
    return EXIT_DONE;
}

static int choose_target(struct cli *cli, Quadhsm__Role role, struct target *target)
{
    if (role == LOGIN_ROLE(NONE)) {
        return guess_roles(cli, target);
    }
    target->roles[0] = role;
    return cli_role_is_of_partition(role) ? cli_open_token(cli, &target->token) : EXIT_DONE;
}

/* ---- login ---- */

static void set_role(const struct cli *cli, Quadhsm__Role role, struct ticket_file *file)
{
    file->role = role;
    (void)snprintf(file->partition_name, sizeof(file->partition_name), "%s",
                   cli_role_is_of_partition(role) ? options_text(&cli->options, "partition") : "");
}

/* Set the ticket of @file, and its times. */
static void set_ticket(struct ticket_file *file, const uint8_t *ticket, size_t size,
                       uint64_t left_ms, uint32_t ttl_s)
{
    uint64_t now_unix_ms = clock_unix_ms();
    uint64_t ttl_ms = ttl_s * UINT64_C(1000);

    memcpy(file->ticket, ticket, size);
    file->ticket_size = size;
    file->accepted_until_unix_ms = now_unix_ms + left_ms;
    file->ends_unix_ms = now_unix_ms + (left_ms < ttl_ms ? left_ms : ttl_ms);
}

/* Copy the login that the command has just made into @file. */
static void take_login(struct cli *cli, struct quadhsm_token *token, uint32_t ttl_s,
                       struct ticket_file *file)
{
    const char *user = options_text(&cli->options, "user");
    struct token_login login = {.role = QUADHSM_ROLE_NONE};

    if (cli_role_is_of_partition(file->role)) {
        token_take_login(token, &login);
        user = login.user; /* the configuration may have named the user */
        memcpy(file->partition, login.ticket.partition, sizeof(file->partition));
        set_ticket(file, login.ticket.ticket, login.ticket.ticket_size,
                   tickets_left_ms(&login.ticket), ttl_s);
    } else {
        set_ticket(file, cli->so_ticket, cli->so_ticket_size, cli->so_ticket_left_ms, ttl_s);
    }
    (void)snprintf(file->user, sizeof(file->user), "%s", user != NULL ? user : "");
    kept_owner(cli, file->owner);
    sodium_memzero(&login, sizeof(login));
}

/* The ticket of a login lasts for days, so exchange it for one that expires with the file. */
static int keep(struct cli *cli, const struct ticket_folder *folder, uint32_t ttl_s,
                struct ticket_file *file)
{
    char until[OUTPUT_TIME_ROOM];
    struct client_ticket ticket;
    uint64_t revision;
    enum qh_err err = kept_exchange(cli, file, ttl_s, &ticket, &revision);

    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for a ticket");
    }
    set_ticket(file, ticket.ticket, ticket.ticket_size, tickets_left_ms(&ticket), ttl_s);
    sodium_memzero(&ticket, sizeof(ticket));
    err = ticket_file_write(folder, file);
    if (err != QH_OK) {
        return fail_folder(cli, folder, err, "keeping the login");
    }
    say_login(cli, file);
    output_json_only(&cli->output, json_pack("[o]", file_json(file)));
    if (folder->temporary) {
        cli_notice(cli, "XDG_RUNTIME_DIR names no folder of this user, so the ticket is in %s",
                   folder->path);
    }
    if (file->accepted_until_unix_ms > file->ends_unix_ms) {
        cli_notice(cli,
                   "the node runs an older version, so the cluster accepts a copy of the ticket "
                   "until %s UTC; run `quadhsm logout` when you are done",
                   output_time(file->accepted_until_unix_ms / 1000u, TIME_SECOND, until));
    }
    return EXIT_DONE;
}

static int read_ttl(struct cli *cli, uint32_t *ret_ttl_s)
{
    const char *text = options_text(&cli->options, "ttl");

    *ret_ttl_s = KEPT_TTL_DEFAULT_S;
    if (text != NULL &&
        (!duration_parse(text, ret_ttl_s) || *ret_ttl_s == 0 || *ret_ttl_s > KEPT_TTL_MAX_S)) {
        return output_misuse(&cli->output,
                             "\"%s\" is not a time for --ttl: write 1s to 12h, such as 30m", text);
    }
    return EXIT_DONE;
}

/* Does the command line ask for a login? */
static bool has_work(const struct cli *cli)
{
    static const char *const names[] = {"role", "partition", "ttl",      "password-file",
                                        "user", "user-key",  "pin-file", "user-module"};
    bool any = false;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        any = any || cli_given(cli, names[i]);
    }
    return any;
}

static int log_in(struct cli *cli, const struct ticket_folder *folder, Quadhsm__Role role,
                  uint32_t ttl_s)
{
    struct target target = {.token = NULL};
    struct ticket_file file = {.ticket_size = 0};
    bool bare = !has_work(cli), shown = false;
    int status = choose_target(cli, role, &target);

    if (status == EXIT_DONE && bare) {
        set_role(cli, target.roles[0], &file);
        status = show(cli, folder, &file, &shown);
    }
    if (status == EXIT_DONE && !shown) {
        status = login_anew(cli, target.roles, target.token,
                            cli_given(cli, "pin-file") ? "pin-file" : "password-file", &role);
    }
    if (status == EXIT_DONE && !shown) {
        set_role(cli, role, &file);
        take_login(cli, target.token, ttl_s, &file);
        status = keep(cli, folder, ttl_s, &file);
    }
    sodium_memzero(&file, sizeof(file));
    quadhsm_token_close(target.token);
    return status;
}

static int show_status(struct cli *cli, const struct ticket_folder *folder)
{
    bool shown;
    int status = show(cli, folder, NULL, &shown);

    if (status == EXIT_DONE && !shown) {
        return output_fail(&cli->output, QH_ENOLOGIN,
                           "this client has no kept login: run `quadhsm login`",
                           "showing the logins");
    }
    return status;
}

static int run_login(struct cli *cli)
{
    bool only_show = options_flag(&cli->options, "status");
    Quadhsm__Role role = cli_given(cli, "role") ? cli_role_of(options_text(&cli->options, "role"))
                                                : LOGIN_ROLE(NONE);
    SCOPED(ticket_folder_close) struct ticket_folder folder = {.fd = -1};
    uint32_t ttl_s = 0;
    int status = only_show && has_work(cli)
                     ? output_misuse(&cli->output, "--status only shows the logins: leave the "
                                                   "options of a login out")
                     : check_options(cli, role);

    if (status == EXIT_DONE) {
        status = read_ttl(cli, &ttl_s);
    }
    if (status == EXIT_DONE) {
        status = cli_open(cli);
    }
    if (status == EXIT_DONE) {
        status = open_folder(cli, !only_show, &folder);
    }
    if (status == EXIT_DONE) {
        status = only_show ? show_status(cli, &folder) : log_in(cli, &folder, role, ttl_s);
    }
    return status;
}

/* ---- logout ---- */

/* Remove @files, and add those that had not expired to @removed. */
static int remove_files(struct cli *cli, const struct ticket_folder *folder,
                        const struct ticket_file *files, size_t count, json_t *removed)
{
    char title[KEPT_TITLE_ROOM], until[OUTPUT_TIME_ROOM];

    for (const struct ticket_file *file = files; count > 0; file++, count--) {
        enum qh_err err = ticket_file_remove(folder, file);

        if (err != QH_OK) {
            return fail_folder(cli, folder, err, "removing the login");
        }
        if (file->accepted_until_unix_ms > clock_unix_ms()) {
            (void)json_array_append_new(removed, file_json(file));
            output_say(&cli->output, "logged out %s; the ticket expires at %s UTC",
                       kept_title(file, title),
                       output_time(file->accepted_until_unix_ms / 1000u, TIME_SECOND, until));
        }
    }
    return EXIT_DONE;
}

/* Nodes keep no list of tickets, so there is nothing to end at the cluster. */
static int run_logout(struct cli *cli)
{
    SCOPED(ticket_folder_close) struct ticket_folder folder = {.fd = -1};
    JSON_SCOPED json_t *removed = json_array();
    size_t count = TICKET_FILES_MAX;
    int status = options_flag(&cli->options, "all") ? EXIT_DONE : cli_open(cli);

    if (status == EXIT_DONE) {
        status = open_folder(cli, false, &folder);
    }
    while (status == EXIT_DONE && count == TICKET_FILES_MAX) {
        struct ticket_file *files;

        status = list_files(cli, &folder, &files, &count);
        if (status == EXIT_DONE) {
            status = remove_files(cli, &folder, files, count, removed);
        }
        ticket_files_free(files);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    output_say(&cli->output, "%s",
               json_array_size(removed) == 0
                   ? "nobody was logged in"
                   : "the cluster cannot withdraw a single ticket: if somebody may have copied "
                     "one, change the password");
    output_json_only(&cli->output, json_incref(removed));
    return EXIT_DONE;
}

/* ---- the tables ---- */

static const struct option_spec login_options[] = {
    OPT_TEXT("role", "so|auditor|monitor|po|co|cu", "the role to log in as"),
    OPT_PARTITION,
    OPT_TEXT("pin-file", "FILE", "the PIN of a partition's role (-: standard input)"),
    OPT_TEXT("ttl", "TIME", "how long the login is kept, up to 12h (default: 15m)"),
    OPT_FLAG("status", "only show who is logged in; exit with 4 if nobody is"),
    OPT_END,
};
static const struct option_spec logout_options[] = {
    OPT_FLAG("all", "the logins of all clusters and clients; needs no configuration"),
    OPT_END,
};

const struct command login_commands[] = {
    {"login", "", "", 0, 0, "Log in once for the commands of the next minutes.",
     "Keeps a ticket, never a password, in $XDG_RUNTIME_DIR/quadhsm-logins. Without such a\n"
     "directory, it uses quadhsm-logins-UID in $TMPDIR or /tmp. A client can keep one login for\n"
     "each role and partition. Applications, `quadhsm deploy` and control sockets never use them.\n"
     "\n"
     "Without --role, an administrator's client logs in as security officer. Another client logs\n"
     "in as co, or as cu if it is limited to that; so does any client with --partition or\n"
     "--pin-file. With --user, the role is the first of so, auditor, monitor, co, cu and po that\n"
     "has this user. Without any option, the command only shows the logins if its own is kept.\n"
     "\n"
     "Other commands prefer a password or key on their command line to a kept login, and also\n"
     "QUADHSM_PASSWORD_FILE and QUADHSM_PIN_FILE. With --user, they use only that user's login.",
     "quadhsm login --user ann --ttl 1h", login_options, cli_so_options, run_login},
    {.run = NULL},
};

const struct command logout_commands[] = {
    {"logout", "", "", 0, 0, "Remove the logins that `quadhsm login` has kept.",
     "Removes all tickets of this client, and needs no cluster. Commands that are running go on.\n"
     "The cluster cannot withdraw a single ticket. A change of the password ends all of them.",
     "quadhsm logout", logout_options, cli_client_options, run_logout},
    {.run = NULL},
};
