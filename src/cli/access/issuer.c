/* `quadhsm issuer`: the issuers of JWTs that a partition's credentials name. */
#include <string.h>

#include "base/duration.h"
#include "cli/access/certfile.h"
#include "cli/access/credential.h"
#include "cli/access/issuer_refresh.h"
#include "cli/access/jwks.h"
#include "cli/reach/unreached.h"
#include "hsm/jwt.h"

#define DEFAULT_JWT_LIFETIME_S (24u * 3600u)
#define DEFAULT_LATE_AFTER_S (6u * 3600u)

static json_t *issuer_json(const Quadhsm__IssuerInfo *info)
{
    return json_pack("{s:o, s:o, s:o, s:I, s:o, s:o, s:b, s:I, s:I, s:o, s:I, s:o, s:b, s:I}",
                     "name", cli_json_text(info->name), "partition", cli_json_text(info->partition),
                     "url", cli_json_text(info->url), "keys", (json_int_t)info->key_count,
                     "fingerprint", cli_json_hex(info->fingerprint.data, info->fingerprint.len),
                     "refresher", cli_json_maybe_text(info->refresher), "refresher_revoked",
                     (int)info->refresher_revoked, "leeway_s", (json_int_t)info->leeway_s,
                     "jwt_lifetime_s", (json_int_t)info->jwt_lifetime_s, "session_lifetime_s",
                     cli_json_nonzero(info->session_lifetime_s), "late_after_s",
                     (json_int_t)info->late_after_s, "refreshed_unix_s",
                     cli_json_nonzero(info->refreshed_unix_s), "late", (int)info->late,
                     "credentials", (json_int_t)info->credential_count);
}

static int ask_list(struct cli *cli, struct quadhsm_token *token, Quadhsm__Response **ret_answer)
{
    Quadhsm__IssuerList list = {0};

    return issuer_refresh_ask(cli, token, CLI_OP(issuer_list, &list), "listing the issuers",
                              ret_answer);
}

/* Ask for a change, and print that its issuer is @done. */
static int ask_change(struct cli *cli, struct quadhsm_token *token, struct cli_request request,
                      const char *doing, const char *done)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    const Quadhsm__IssuerInfo *info;
    int status = issuer_refresh_ask(cli, token, request, doing, &answer);

    if (status != EXIT_DONE) {
        return status;
    }
    if (answer->issuers->n_issuers != 1) {
        return cli_malformed(cli, doing);
    }
    info = answer->issuers->issuers[0];
    return output_result(&cli->output, issuer_json(info), "issuer %s is %s", info->name, done);
}

/* ---- add and change ---- */

/* Overwrite the settings that the command line has. @set borrows @keys. */
static int read_settings(struct cli *cli, Quadhsm__IssuerSet *set, struct buffer *keys)
{
    const struct {
        const char *option;
        uint32_t *seconds;
    } times[] = {{"leeway", &set->leeway_s},
                 {"jwt-lifetime", &set->jwt_lifetime_s},
                 {"session-lifetime", &set->session_lifetime_s},
                 {"late-after", &set->late_after_s}};
    int status;

    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        const char *text = options_text(&cli->options, times[i].option);

        if (text != NULL && !duration_parse(text, times[i].seconds)) {
            return output_misuse(&cli->output, "--%s takes a duration such as 30s, 10m or 12h",
                                 times[i].option);
        }
    }
    set->name = wire_borrow(options_argument(&cli->options, 0));
    if (cli_given(cli, "refresher")) {
        set->refresher = wire_borrow(options_text(&cli->options, "refresher"));
    }
    if (!cli_given(cli, "keys")) {
        return EXIT_DONE;
    }
    status = certfile_read_keys(cli, options_text(&cli->options, "keys"), keys);
    if (status == EXIT_DONE && jwks_sort(keys) != QH_OK) {
        status = output_fail(&cli->output, QH_ENOMEM, NULL, "sorting the keys");
    }
    set->keys = wire_lend(buffer_bytes(*keys));
    return status;
}

static int run_add(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(buffer_free) struct buffer keys = {NULL, 0};
    Quadhsm__IssuerSet set = {.url = wire_borrow(options_text(&cli->options, "url")),
                              .leeway_s = JWT_LEEWAY_S,
                              .jwt_lifetime_s = DEFAULT_JWT_LIFETIME_S,
                              .late_after_s = DEFAULT_LATE_AFTER_S};
    int status;

    if (!cli_given(cli, "keys") && !cli_given(cli, "refresher")) {
        return output_misuse(&cli->output, "give --refresher CLIENT, --keys FILE, or both");
    }
    status = read_settings(cli, &set, &keys);
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    }
    if (status == EXIT_DONE) {
        status = ask_change(cli, token, CLI_OP(issuer_set, &set), "adding the issuer", "added");
    }
    if (status == EXIT_DONE && cli_given(cli, "refresher")) {
        cli_notice(cli, "let client %s run `quadhsm issuer refresh` now, and then each minute",
                   set.refresher);
    }
    return status;
}

/* The request has all settings, so that officers see what they approve. */
static int change(struct cli *cli, struct quadhsm_token *token, const Quadhsm__IssuerInfo *info)
{
    bool no_refresher = options_flag(&cli->options, "no-refresher");
    SCOPED(buffer_free) struct buffer keys = {NULL, 0};
    Quadhsm__IssuerSet set = {.change = true,
                              .url = info->url,
                              .refresher = no_refresher ? NULL : info->refresher,
                              .leeway_s = info->leeway_s,
                              .jwt_lifetime_s = info->jwt_lifetime_s,
                              .session_lifetime_s = info->session_lifetime_s,
                              .late_after_s = info->late_after_s};
    int status;

    if (info->refresher_revoked && !no_refresher && !cli_given(cli, "refresher")) {
        return output_misuse(&cli->output, "the refresher was revoked or not restored: give "
                                           "--refresher CLIENT or --no-refresher");
    }
    status = read_settings(cli, &set, &keys);
    if (status != EXIT_DONE) {
        return status;
    }
    return ask_change(cli, token, CLI_OP(issuer_set, &set), "changing the issuer", "changed");
}

static int run_change(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *known = NULL;
    int status;

    if (options_flag(&cli->options, "no-refresher") && cli_given(cli, "refresher")) {
        return output_misuse(&cli->output, "give only one of --refresher and --no-refresher");
    }
    status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    if (status == EXIT_DONE) {
        status = ask_list(cli, token, &known);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    for (size_t i = 0; i < known->issuers->n_issuers; i++) {
        if (strcmp(known->issuers->issuers[i]->name, name) == 0) {
            return change(cli, token, known->issuers->issuers[i]);
        }
    }
    return cli_refuse(cli, QH_ENOTFOUND,
                      "the partition has no issuer of this name: see quadhsm issuer list",
                      "changing issuer %s", name);
}

/* ---- remove ---- */

static int run_remove(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    Quadhsm__IssuerRemove remove = {.name = wire_borrow(options_argument(&cli->options, 0))};
    int status = cli_choose_partition(cli);

    if (status == EXIT_DONE) {
        unreached_warn(cli);
        cli_notice(cli, "all credentials that name this issuer end at once, with their logins");
        status = cli_confirm(cli, "remove issuer %s", remove.name);
    }
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return ask_change(cli, token, CLI_OP(issuer_remove, &remove), "removing the issuer", "removed");
}

/* ---- list ---- */

static void cell_duration(struct table *table, const json_t *value)
{
    char text[DURATION_WORDS_ROOM];

    (void)duration_words((uint64_t)json_integer_value(value), text);
    table_cell(table, STYLE_PLAIN, "%s", json_is_null(value) ? "as JWT" : text);
}

static void cell_refresher(struct table *table, const json_t *row)
{
    const char *name = cli_json_field_text(row, "refresher");

    if (json_is_true(json_object_get(row, "refresher_revoked"))) {
        table_cell(table, STYLE_BAD, "(revoked)");
    } else {
        table_cell(table, STYLE_PLAIN, "%s", name[0] != '\0' ? name : "-");
    }
}

static void cell_refreshed(struct table *table, const json_t *row)
{
    uint64_t unix_s = (uint64_t)cli_json_field(row, "refreshed_unix_s");
    bool late = json_is_true(json_object_get(row, "late"));
    char time[OUTPUT_TIME_ROOM];

    table_cell(table, late ? STYLE_BAD : STYLE_PLAIN, "%s%s",
               unix_s > 0 ? output_time(unix_s, TIME_MINUTE, time) : "never", late ? ", late" : "");
}

static int compare_issuers(const void *left, const void *right)
{
    return strcmp((*(Quadhsm__IssuerInfo *const *)left)->name,
                  (*(Quadhsm__IssuerInfo *const *)right)->name);
}

static int run_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"name", "name", STYLE_BOLD, NULL},
        {"keys", "keys", STYLE_PLAIN, NULL},
        {"refresher", NULL, STYLE_PLAIN, cell_refresher},
        {"refreshed", NULL, STYLE_PLAIN, cell_refreshed},
        {"leeway", "leeway_s", STYLE_PLAIN, cell_duration},
        {"jwt", "jwt_lifetime_s", STYLE_PLAIN, cell_duration},
        {"session", "session_lifetime_s", STYLE_PLAIN, cell_duration},
        {"credentials", "credentials", STYLE_PLAIN, NULL},
        {"url", "url", STYLE_PLAIN, NULL},
        {.head = NULL},
    };
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__IssuerInfoList *list;
    int status = credential_open_to_list(cli, &token);

    if (status == EXIT_DONE) {
        status = ask_list(cli, token, &answer);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    list = answer->issuers;
    cli_sort(list->issuers, list->n_issuers, sizeof(Quadhsm__IssuerInfo *), compare_issuers);
    output_rows(&cli->output, columns, CLI_JSON_LIST(list->issuers, list->n_issuers, issuer_json));
    return EXIT_DONE;
}

/* ---- the table ---- */

#define SETTING_OPTIONS                                                                       \
    OPT_TEXT("refresher", "CLIENT", "let this client replace the keys"),                      \
        OPT_TEXT("keys", "FILE", "the issuer's public keys, as JWKS or PEM"),                 \
        OPT_TEXT("leeway", "DURATION", "accept a JWT this early (at first 1m)"),              \
        OPT_TEXT("jwt-lifetime", "DURATION", "refuse a JWT that lasts longer (at first 1d)"), \
        OPT_TEXT("session-lifetime", "DURATION",                                              \
                 "of a login (at first 0s: it ends with its JWT)"),                           \
        OPT_TEXT("late-after", "DURATION", "warn if the last refresh is older (at first 6h)")

static const struct option_spec add_options[] = {
    OPT_REQUIRED("url", "URL", "exactly the claim \"iss\" of its JWTs"),
    OPT_PARTITION,
    SETTING_OPTIONS,
    OPT_PO_PIN,
    OPT_END,
};
static const struct option_spec change_options[] = {
    OPT_PARTITION,
    SETTING_OPTIONS,
    OPT_FLAG("no-refresher", "let no client replace the keys; needs --keys"),
    OPT_PO_PIN,
    OPT_END,
};
static const struct option_spec list_options[] = {OPT_PARTITION, OPT_PO_PIN, OPT_END};
static const struct option_spec remove_options[] = {OPT_PARTITION, OPT_PO_PIN, OPT_YES, OPT_END};

const struct command issuer_commands[] = {
    {"issuer", "add", "NAME", 1, 1, "Add an issuer of JWTs to a partition.",
     "`quadhsm credential add USER --issuer NAME --role ROLE` then lets one of its subjects log\n"
     "in. The partition's officer runs this command.\n\n"
     "The refresher replaces the keys without a login or an approval, so it could log in as each\n"
     "of these users. It needs no other right: enroll it with --monitor.",
     "quadhsm issuer add ci --partition payments --url https://git.example --refresher keys1",
     add_options, cli_so_options, run_add},
    {"issuer", "change", "NAME", 1, 1, "Change an issuer's keys, refresher or limits.",
     "Settings without an option stay. The partition's officer runs this command.",
     "quadhsm issuer change ci --partition payments --session-lifetime 2h", change_options,
     cli_so_options, run_change},
    {"issuer", "list", "", 0, 0, "List the issuers of a partition.",
     "The partition's officer, a security officer or an auditor runs this command. For the shared\n"
     "password of the security officer, give --password-file.",
     "quadhsm issuer list --partition payments", list_options, cli_so_options, run_list},
    {"issuer", "refresh", "[NAME]", 0, 1, "Fetch the keys of the issuers that name this client.",
     "The command finds each issuer's keys by OpenID Connect Discovery, over HTTPS, and replaces\n"
     "those in the cluster. If it gets no usable key, the old keys stay. It needs no login.\n\n"
     "A JWT with a new key is refused until the next refresh, so run this each minute, as\n"
     "quadhsm-issuer-refresh.timer and the chart's CronJob do.",
     "quadhsm issuer refresh", issuer_refresh_options, cli_client_options, issuer_refresh_run},
    {"issuer", "remove", "NAME", 1, 1, "Remove an issuer, and end its credentials.",
     "Their logins and session tokens end at once. A new issuer of the same name does not bring\n"
     "them back. The command lists the nodes that have not received the change.",
     "quadhsm issuer remove ci --partition payments", remove_options, cli_so_options, run_remove},
    {.run = NULL},
};
