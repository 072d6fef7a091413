/* `quadhsm user`: the people behind the roles. */
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "cli/access/rights_ask.h"
#include "cli/access/user_pages.h"
#include "cli/core/early.h"
#include "cli/login/manager.h"
#include "cli/login/signer.h"
#include "cli/reach/unreached.h"
#include "cli/shares/share_input.h"

static const char *name_of(Quadhsm__Role role)
{
    const char *word = cli_role_word((int)role);

    return word[0] != '\0' ? word : "unknown role";
}

/* Parse --role, and choose the partition if the role belongs to one. */
static int read_role(struct cli *cli, Quadhsm__Role *ret_role)
{
    const char *text = options_text(&cli->options, "role");
    bool has_partition = cli_given(cli, "partition");

    *ret_role = cli_role_of(text);
    if (*ret_role == QUADHSM__ROLE__ROLE_NONE) {
        return output_misuse(
            &cli->output,
            "\"%s\" is not a role: so, auditor and monitor belong to the cluster, po, "
            "co and cu to a partition",
            text);
    }
    if (cli_role_is_of_partition(*ret_role)) {
        return cli_choose_partition(cli);
    }
    if (has_partition) {
        return output_misuse(&cli->output,
                             "the role belongs to the cluster: leave --partition out");
    }
    return EXIT_DONE;
}

/* ---- what is told ---- */

static json_t *user_json(const Quadhsm__UserInfo *info)
{
    char key[CLI_SIGNER_HASH_ROOM] = "";

    cli_signer_hash(wire_span(info->public_key), key);
    return json_pack("{s:o, s:s, s:o, s:b, s:o, s:b, s:I, s:o, s:i, s:o, s:b}", "name",
                     cli_json_maybe_text(info->name), "role", name_of(info->role), "partition",
                     cli_json_maybe_text(info->partition), "password", (int)info->has_password,
                     "key", cli_json_maybe_text(key), "locked", (int)info->locked, "created_unix_s",
                     (json_int_t)info->created_unix_s, "gateways",
                     cli_json_texts(info->gateways, info->n_gateways), "credentials",
                     (int)info->credential_count, "awaited_gateways",
                     cli_json_texts(info->awaited_gateways, info->n_awaited_gateways), "limited",
                     (int)info->limited);
}

static void say_programs(const struct cli *cli, const Quadhsm__UserInfoList *list)
{
    for (size_t i = 0; i < list->n_users; i++) {
        const Quadhsm__UserInfo *info = list->users[i];
        char names[TABLE_CELL_ROOM] = "";
        bool whole = true;

        for (size_t j = 0; j < info->n_gateways && whole; j++) {
            whole = text_join(names, sizeof(names), ", ", "%s", info->gateways[j]);
        }
        if (info->n_gateways > 0 || info->credential_count > 0) {
            output_say(&cli->output, "%s (%s): credentials: %u; gateways: %s%s", info->name,
                       name_of(info->role), (unsigned)info->credential_count,
                       info->n_gateways > 0 ? names : "none", whole ? "" : "...");
        }
        for (size_t j = 0; j < info->n_awaited_gateways; j++) {
            output_say(&cli->output, "%s (%s): waits for `quadhsm gateway reassign --gateway %s`",
                       info->name, name_of(info->role), info->awaited_gateways[j]);
        }
    }
}

static void print_users(const struct cli *cli, const Quadhsm__UserInfoList *list)
{
    static const char *const heads[] = {"role",     "partition", "user", "added",
                                        "password", "key",       "",     NULL};
    struct table table;
    char key[CLI_SIGNER_HASH_ROOM];

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_users; i++) {
        const Quadhsm__UserInfo *info = list->users[i];

        cli_signer_hash(wire_span(info->public_key), key);
        table_cell(&table, STYLE_PLAIN, "%s", name_of(info->role));
        table_cell(&table, STYLE_PLAIN, "%s", info->partition);
        table_cell(&table, info->name[0] != '\0' ? STYLE_BOLD : STYLE_DIM, "%s",
                   info->name[0] != '\0' ? info->name : "(shared)");
        table_day(&table, info->created_unix_s);
        table_cell(&table, STYLE_PLAIN, "%s", info->has_password ? "yes" : "-");
        table_cell(&table, info->public_key.len > 0 ? STYLE_PLAIN : STYLE_DIM, "%s",
                   key[0] != '\0' ? key : "-");
        table_cell(&table, info->locked ? STYLE_BAD : STYLE_PLAIN, "%s%s%s",
                   info->limited ? "limited" : "", info->limited && info->locked ? ", " : "",
                   info->locked ? "locked" : "");
    }
    table_print(&table, &cli->output, 0, true);
    say_programs(cli, list);
    if (list->monitor_off) {
        output_say(&cli->output, "the monitor role is switched off");
    }
}

/* @name is NULL for the shared password. */
static void warn_of_end(const struct cli *cli, Quadhsm__Role role, const char *name)
{
    cli_notice(cli, "if this succeeds, the logins %s%s end at once, also in running applications%s",
               name != NULL ? "of " : "with the shared password", name != NULL ? name : "",
               role == QUADHSM__ROLE__ROLE_SO ? ", and so do the join tokens that they made" : "");
}

/* Report success. The JSON form is {"VERB": NAME, "role": ..., "partition": ...}. */
static int say_done(const struct cli *cli, const char *verb, Quadhsm__Role role, const char *name)
{
    const char *partition = options_text(&cli->options, "partition");

    return output_result(&cli->output,
                         json_pack("{s:o, s:s, s:o}", verb, cli_json_maybe_text(name), "role",
                                   name_of(role), "partition", cli_json_maybe_text(partition)),
                         "%s, %s%s%s: %s", name != NULL ? name : "the shared password",
                         name_of(role), partition != NULL ? " of " : "",
                         partition != NULL ? partition : "", verb);
}

/* ---- add and reset ---- */

static int read_key(struct cli *cli, struct buffer *ret_key)
{
    struct cli_signer_place place = {.key = options_text(&cli->options, "key"),
                                     .module = options_text(&cli->options, "module"),
                                     .key_option = "key",
                                     .module_option = "module",
                                     .pin_option = "new-password-file"};

    return place.key != NULL ? cli_signer_read_public(cli, &place, ret_key) : EXIT_DONE;
}

static int ask_new(struct cli *cli, Quadhsm__Role role, const char *name,
                   struct secret **ret_password)
{
    char prompt[USER_NAME_LENGTH_MAX + 32];

    (void)snprintf(prompt, sizeof(prompt), "new password of %.*s", (int)USER_NAME_LENGTH_MAX, name);
    return cli_password(cli, "new-password-file", prompt, true,
                        cli_role_is_of_partition(role) ? PIN_SIZE_MIN : PASSWORD_SIZE_MIN,
                        ret_password);
}

/* A reset replaces only what it is given, although the owner may have lost the other means. */
static void warn_of_rest(const struct cli *cli, const Quadhsm__UserSet *set,
                         const Quadhsm__UserInfo *info)
{
    bool key = info->public_key.len > 0 && set->public_key.len == 0;

    if (key || (info->has_password && set->password.len == 0)) {
        cli_notice(cli,
                   "the %s of %s stays valid%s: if it is lost, replace it with %s, or remove the "
                   "user and add it again",
                   key ? "key" : "password", set->name,
                   key && set->role == QUADHSM__ROLE__ROLE_SO ? ", also for approvals" : "",
                   key ? "--key" : "--new-password-file");
    }
}

static int set_user(struct cli *cli, bool change, const struct key_rights *rights)
{
    SECRET_SCOPED struct secret *password = NULL;
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__UserSet set = {.name = wire_borrow(name), .change = change};
    struct cli_request request = CLI_OP(user_set, &set);
    SCOPED(buffer_free) struct buffer key = {NULL, 0};
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = read_role(cli, &set.role);

    if (status == EXIT_DONE) {
        status = read_key(cli, &key);
    }
    if (status == EXIT_DONE) {
        status = share_input_override(cli, "recovery");
    }
    if (status == EXIT_DONE) {
        status = manager_login(cli, set.role, &token);
    }
    /* With --key a user needs no password, but can have one. */
    if (status == EXIT_DONE && (key.size == 0 || cli_given(cli, "new-password-file"))) {
        status = ask_new(cli, set.role, name, &password);
    }
    if (status == EXIT_DONE && change) {
        warn_of_end(cli, set.role, name);
    }
    if (status == EXIT_DONE) {
        set.public_key = (ProtobufCBinaryData){.data = key.base, .len = key.size};
        set.password = cli_borrow(password);
        request.token = token;
        status = rights_ask_with(cli, request, rights,
                                 change ? "changing the user" : "adding the user", &answer);
    }
    if (status == EXIT_DONE && answer->result_case == CLI_RESULT(USERS) &&
        answer->users->n_users == 1) {
        warn_of_rest(cli, &set, answer->users->users[0]);
    }
    return status == EXIT_DONE ? say_done(cli, change ? "changed" : "added", set.role, name)
                               : status;
}

/* Add a user without a password, or replace the gateways of a user. */
static int set_program(struct cli *cli, bool change, const struct key_rights *rights)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    const char *name = options_argument(&cli->options, 0);
    char *gateways[OPTIONS_VALUES_MAX];
    Quadhsm__ProgramSet set = {.name = wire_borrow(name), .gateways = gateways, .change = change};
    struct cli_request request = CLI_OP(program_set, &set);
    const char *gateway;
    int status = read_role(cli, &set.role);

    if (status != EXIT_DONE) {
        return status;
    }
    if (set.role != QUADHSM__ROLE__ROLE_CO && set.role != QUADHSM__ROLE__ROLE_CU) {
        return output_misuse(&cli->output,
                             "a program is a crypto officer (co) or a crypto user (cu)");
    }
    for (unsigned i = 0; (gateway = options_many(&cli->options, "gateway", i)) != NULL; i++) {
        gateways[set.n_gateways++] = wire_borrow(gateway);
    }
    if (change) {
        cli_notice(cli, "if this succeeds, the logins of %s at other gateways end at once", name);
    }
    request.if_unsupported = "all nodes must run the new version before programs can have users: "
                             "quadhsm cluster status names those that do not";
    status = manager_login(cli, set.role, &token);
    if (status == EXIT_DONE) {
        request.token = token;
        status = rights_ask_with(cli, request, rights,
                                 change ? "changing the user" : "adding the user", NULL);
    }
    return status == EXIT_DONE ? say_done(cli, change ? "changed" : "added", set.role, name)
                               : status;
}

static int run_add(struct cli *cli)
{
    static const struct cli_advice advice[] = {
        {QH_EEXIST, "that user keeps its rights, and may be unlimited: see `quadhsm rights list`"},
        {QH_OK, NULL},
    };
    MEMORY_SCOPED struct key_rights *rights = NULL;
    int status = rights_ask_options(cli, NULL, &rights);

    if (status != EXIT_DONE) {
        return status;
    }
    cli->advice = rights != NULL ? advice : NULL;
    if (!cli_given(cli, "gateway") && !options_flag(&cli->options, "program")) {
        return set_user(cli, false, rights);
    }
    if (cli_given(cli, "key") || cli_given(cli, "new-password-file")) {
        return output_misuse(&cli->output,
                             "a program's user has no password and no key: add a credential with "
                             "`quadhsm credential add USER --role ROLE`");
    }
    return set_program(cli, false, rights);
}

static int run_gateways(struct cli *cli)
{
    if (cli_given(cli, "gateway") == options_flag(&cli->options, "none")) {
        return output_misuse(&cli->output, "give --gateway for each gateway, or --none");
    }
    return set_program(cli, true, NULL);
}

static int run_reset(struct cli *cli)
{
    return set_user(cli, true, NULL);
}

/* ---- remove and unlock ---- */

/* `quadhsm approval policy` refuses this state without --all. A removal is accepted, because the
 * key of an officer who has left must go at once. */
static void warn_of_policy(struct cli *cli, const char *name)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__ApprovalList list = {0};
    const Quadhsm__ApprovalPolicy *policy = NULL;

    if (cli_try(cli, CLI_OP(approval_list, &list), CLI_RESULT(APPROVALS), &response) == QH_OK) {
        policy = response->approvals->policy;
    }
    if (policy != NULL && policy->needed > 0 && policy->officers == policy->needed + 1) {
        cli_notice(cli,
                   "if %s is an officer whose key no other has, approvals will need all %u "
                   "officers who remain, and one more lost key ends them for good: add another "
                   "officer with `quadhsm user add NAME --role ROLE`",
                   name, (unsigned)policy->needed);
    }
}

static int run_remove(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__UserRemove remove = {.name = wire_borrow(name)};
    int status = read_role(cli, &remove.role);

    if (status == EXIT_DONE) {
        status = share_input_override(cli, "recovery");
    }
    if (status == EXIT_DONE && name != NULL && remove.role == QUADHSM__ROLE__ROLE_SO) {
        status = cli_open(cli);
        if (status == EXIT_DONE) {
            warn_of_policy(cli, name);
        }
    }
    if (status == EXIT_DONE) {
        unreached_warn(cli);
        warn_of_end(cli, remove.role, name);
        status = name != NULL ? cli_confirm(cli, "remove %s", name)
                              : cli_confirm(cli, "remove the password that all holders of %s share",
                                            name_of(remove.role));
    }
    if (status == EXIT_DONE) {
        status = manager_ask(cli, remove.role, CLI_OP(user_remove, &remove), "removing the user");
    }
    return status == EXIT_DONE ? say_done(cli, "removed", remove.role, name) : status;
}

static int run_unlock(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__UserUnlock unlock = {.name = wire_borrow(name)};
    int status = read_role(cli, &unlock.role);

    if (status == EXIT_DONE) {
        status = manager_ask(cli, unlock.role, CLI_OP(user_unlock, &unlock), "unlocking the user");
    }
    return status == EXIT_DONE ? say_done(cli, "unlocked", unlock.role, name) : status;
}

/* ---- passwd, by the user ---- */

static int run_passwd(struct cli *cli)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "log in with the new password to find out"},
        {QH_EPIN, "if an interrupted run has changed it, the new one is valid already"},
        {QH_OK, NULL},
    };
    SECRET_SCOPED struct secret *old_password = NULL;
    SECRET_SCOPED struct secret *new_password = NULL;
    const char *name = options_argument(&cli->options, 0);
    char prompt[USER_NAME_LENGTH_MAX + 32];
    Quadhsm__UserPasswd passwd = {.name = wire_borrow(name)};
    struct cli_request request = CLI_OP(user_passwd, &passwd);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = read_role(cli, &passwd.role);

    if (status == EXIT_DONE) {
        status = cli_open(cli);
    }
    if (status == EXIT_DONE) {
        (void)snprintf(prompt, sizeof(prompt), "old password of %.*s", (int)USER_NAME_LENGTH_MAX,
                       name);
        status = cli_password(cli, "password-file", prompt, false, PIN_SIZE_MIN, &old_password);
    }
    if (status == EXIT_DONE) {
        status = early_check_pin(cli, passwd.role, name, old_password, "new-password-file");
    }
    if (status == EXIT_DONE) {
        status = ask_new(cli, passwd.role, name, &new_password);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    passwd.old_password = cli_borrow(old_password);
    passwd.new_password = cli_borrow(new_password);
    warn_of_end(cli, passwd.role, name);
    cli->advice = advice;
    status = cli_role_is_of_partition(passwd.role) ? cli_open_token(cli, &token) : EXIT_DONE;
    request.token = token;
    if (status == EXIT_DONE) {
        status = cli_ask(cli, request, CLI_ANY_RESULT, "changing the password", NULL);
    }
    return status == EXIT_DONE ? say_done(cli, "changed", passwd.role, name) : status;
}

/* ---- list ---- */

/* Without --pin-file, --user may name an officer of the cluster or of the partition. */
static int log_in_to_list(struct cli *cli, struct quadhsm_token **ret_token)
{
    bool by_po = cli_given(cli, "pin-file");
    int status;

    if (!cli_given(cli, "partition")) {
        return by_po ? output_misuse(&cli->output, "--pin-file is for the PIN of a partition's po: "
                                                   "give --partition, or --password-file")
                     : cli_login_auditor(cli);
    }
    if (by_po) {
        return cli_open_logged_in(cli, QUADHSM_PO, ret_token);
    }
    status = cli_open_token(cli, ret_token);
    return status == EXIT_DONE ? cli_login_officer(cli, *ret_token) : status;
}

static int compare_users(const void *left, const void *right)
{
    const Quadhsm__UserInfo *a = *(Quadhsm__UserInfo *const *)left;
    const Quadhsm__UserInfo *b = *(Quadhsm__UserInfo *const *)right;
    int order = strcmp(a->partition, b->partition); /* The cluster's roles have "". */

    order = order != 0 ? order : (a->role > b->role) - (a->role < b->role);
    return order != 0 ? order : strcmp(a->name, b->name);
}

static int run_list(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(user_pages_close) struct user_pages pages = {0};
    Quadhsm__UserList ask = {0};
    struct cli_request request = CLI_OP(user_list, &ask);
    int status = log_in_to_list(cli, &token);

    if (status == EXIT_DONE) {
        request.token = token;
        status = user_pages_ask(cli, request, &pages);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    cli_sort(pages.users.users, pages.users.n_users, sizeof(Quadhsm__UserInfo *), compare_users);
    if (cli->output.json) {
        output_json(&cli->output, CLI_JSON_LIST(pages.users.users, pages.users.n_users, user_json));
    } else {
        print_users(cli, &pages.users);
    }
    return EXIT_DONE;
}

/* ---- the table ---- */

#define ROLE_OPTION OPT_REQUIRED("role", "so|auditor|monitor|po|co|cu", "the user's role")
#define PARTITION_OPTION OPT_TEXT("partition", "P", "the partition of po, co or cu")
#define PIN_OPTION OPT_TEXT("pin-file", "FILE", "po's PIN, for co and cu users (-: standard input)")
#define NEW_PASSWORD_OPTION               \
    OPT_TEXT("new-password-file", "FILE", \
             "the user's new password (-: the next line of standard input)")
#define KEY_OPTIONS                                                                       \
    OPT_TEXT("key", "FILE|URI",                                                           \
             "the user's certificate or public key: a file, or pkcs11:token=T;object=O"), \
        OPT_TEXT("module", "FILE", "the PKCS#11 library of the key's token")
#define GATEWAY_OPTION OPT_MANY("gateway", "CLIENT", "a gateway that may act for the user")

static const struct option_spec add_options[] = {
    ROLE_OPTION,
    PARTITION_OPTION,
    NEW_PASSWORD_OPTION,
    KEY_OPTIONS,
    GATEWAY_OPTION,
    OPT_FLAG("program", "add a program's user that has no gateway"),
    RIGHTS_ASK_OPTIONS,
    PIN_OPTION,
    SHARE_INPUT_OVERRIDE("recovery"),
    OPT_END,
};
static const struct option_spec set_options[] = {
    ROLE_OPTION, PARTITION_OPTION, NEW_PASSWORD_OPTION,
    KEY_OPTIONS, PIN_OPTION,       SHARE_INPUT_OVERRIDE("recovery"),
    OPT_END,
};
static const struct option_spec gateways_options[] = {
    OPT_REQUIRED("role", "co|cu", "the user's role"),    OPT_PARTITION, GATEWAY_OPTION,
    OPT_FLAG("none", "let no gateway act for the user"), PIN_OPTION,    OPT_END,
};
static const struct option_spec remove_options[] = {
    ROLE_OPTION, PARTITION_OPTION, PIN_OPTION, SHARE_INPUT_OVERRIDE("recovery"), OPT_YES, OPT_END,
};
static const struct option_spec unlock_options[] = {
    ROLE_OPTION,
    PARTITION_OPTION,
    PIN_OPTION,
    OPT_END,
};
static const struct option_spec passwd_options[] = {
    ROLE_OPTION,
    PARTITION_OPTION,
    OPT_TEXT("password-file", "FILE", "the old password (-: standard input)"),
    NEW_PASSWORD_OPTION,
    OPT_END,
};
static const struct option_spec list_options[] = {
    PARTITION_OPTION,
    PIN_OPTION,
    OPT_END,
};

const struct command user_commands[] = {
    {"user", "add", "NAME", 1, 1, "Add a named user to a role.",
     "In a partition, co makes, uses and destroys keys, cu only uses them, and po, its\n"
     "officer, sets PINs and rights. In the cluster, so is the security officer, auditor\n"
     "reads the audit trail, and monitor sees the health.\n\n"
     "The security officer adds so, auditor, monitor and po users. A partition officer adds\n"
     "co and cu users. A user has a password, a key, or both. With --key, the private key\n"
     "stays with the user, who logs in with --user NAME --user-key KEY.\n"
     "--key names the user's certificate or public key.\n\n"
     "With --gateway or --program, the user is a program's and has neither. It logs in with\n"
     "the tokens and certificates of `quadhsm credential add`.\n\n"
     "With --allow or --folder, a co or cu is limited from the start. --folder gives all rights "
     "in\n"
     "the folder, unless a pattern of --allow names that folder.",
     "quadhsm user add ann --role so --key ann.crt", add_options, cli_so_options, run_add},
    {"user", "gateways", "NAME", 1, 1, "Choose the gateways that may act for a user.",
     "The named gateways replace the present ones, which `quadhsm user list` shows.",
     "quadhsm user gateways shop --role cu --partition payments --gateway gw1 --gateway gw2",
     gateways_options, cli_so_options, run_gateways},
    {"user", "reset", "NAME", 1, 1, "Give a user another password or key.",
     "Replace a lost key with --key, and a lost password without it. The other one stays valid.\n"
     "All logins of the user end. Its tokens and certificates stay: see `quadhsm credential list`.",
     "quadhsm user reset ann --role co --partition payments", set_options, cli_so_options,
     run_reset},
    {"user", "passwd", "NAME", 1, 1, "Change your own password.",
     "All your logins end, also those of applications that log in as you.",
     "quadhsm user passwd ann --role co --partition payments", passwd_options, cli_client_options,
     run_passwd},
    {"user", "unlock", "NAME", 1, 1, "Unlock a user after too many wrong passwords.",
     "A security officer cannot be unlocked, and must wait a minute instead.",
     "quadhsm user unlock ann --role co --partition payments", unlock_options, cli_so_options,
     run_unlock},
    {"user", "remove", "NAME", 0, 1, "Take a person's login away.",
     "The user's logins end at once. Without NAME, removes the password that all holders of the\n"
     "role share, so that everybody logs in by name. The last security officer cannot be\n"
     "removed.",
     "quadhsm user remove ann --role so", remove_options, cli_so_options, run_remove},
    {"user", "list", "", 0, 0, "List the users of the cluster, or of a partition.",
     "A partition's officer gives --partition, and --pin-file or --user.",
     "quadhsm user list --partition payments", list_options, cli_so_options, run_list},
    {.run = NULL},
};
