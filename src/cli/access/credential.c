/* `quadhsm credential`: the tokens, certificates, JWTs and access keys with which programs log in
 * as named users. The folder of a new client is made in credentials.c. */
#include "cli/access/credential.h"

#include <string.h>
#include <strings.h>

#include "base/duration.h"
#include "base/os/file.h"
#include "cli/access/certfile.h"
#include "cli/access/issuer_refresh.h"
#include "cli/access/user_pages.h"
#include "cli/core/variables.h"
#include "cli/reach/unreached.h"
#include "cli/login/login.h"
#include "crypto/pki/pki.h"
#include "hsm/access_key.h"
#include "hsm/bearer.h"

#define KIND(kind) QUADHSM__CREDENTIAL_KIND__CREDENTIAL_##kind

/* Each kind has the name of its option, except that JWTs have --issuer. */
static const char *const kinds[] = {
    [KIND(TOKEN)] = "token",   [KIND(CERTIFICATE)] = "certificate", [KIND(AUTHORITY)] = "authority",
    [KIND(CLIENT)] = "client", [KIND(ACCESS_KEY)] = "access-key",   [KIND(JWT)] = "jwt"};

static const char *kind_word(Quadhsm__CredentialKind kind)
{
    return kind >= KIND(TOKEN) && kind <= KIND(JWT) ? kinds[kind] : "unknown";
}

static json_t *credential_json(const struct cli *cli, const Quadhsm__CredentialInfo *info)
{
    return json_pack(
        "{s:o, s:o, s:s, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:I, s:o, s:b, s:o, s:o, s:o, s:o, "
        "s:o}",
        "id", cli_json_text(info->id), "user", cli_json_text(info->user), "role",
        cli_role_word((int)info->role), "partition",
        cli_json_text(options_text(&cli->options, "partition")), "kind", kind_word(info->kind),
        "fingerprint",
        info->fingerprint.len > 0 ? cli_json_hex(info->fingerprint.data, info->fingerprint.len)
                                  : json_null(),
        "common_name", cli_json_maybe_text(info->common_name), "client",
        cli_json_maybe_text(info->client), "access_key_id",
        cli_json_maybe_text(info->access_key_id), "gateways",
        cli_json_texts(info->gateways, info->n_gateways), "created_unix_s",
        (json_int_t)info->created_unix_s, "ends_unix_s", cli_json_nonzero(info->ends_unix_s),
        "ended", (int)info->ended, "used_unix_s", cli_json_nonzero(info->used_unix_s), "issuer",
        cli_json_maybe_text(info->issuer), "audience", cli_json_maybe_text(info->audience),
        "subject", cli_json_maybe_text(info->subject), "issuer_name",
        cli_json_maybe_text(info->issuer_name));
}

/* Ask for a change whose answer is one credential. */
static int ask_one(struct cli *cli, struct quadhsm_token *token, struct cli_request request,
                   const char *doing, Quadhsm__Response **ret_answer)
{
    int status;

    request.token = token;
    request.if_unsupported = "all nodes must run the new version before programs can have such "
                             "credentials: quadhsm cluster status names those that do not; some "
                             "older builds take a certificate only without its issuers";
    status = cli_ask(cli, request, CLI_RESULT(CREDENTIALS), doing, ret_answer);
    if (status == EXIT_DONE && (*ret_answer)->credentials->n_credentials != 1) {
        status = cli_malformed(cli, doing);
    }
    return status;
}

/* ---- add ---- */

static int read_duration(struct cli *cli, const char *option, uint32_t *ret_seconds)
{
    const char *text = options_maybe_text(&cli->options, option);

    if (text != NULL && (!duration_parse(text, ret_seconds) || *ret_seconds == 0)) {
        return output_misuse(&cli->output, "--%s takes a duration such as 10m, 12h or 90d", option);
    }
    return EXIT_DONE;
}

static bool has_secret(unsigned kind)
{
    return kind == KIND(TOKEN) || kind == KIND(ACCESS_KEY);
}

static int read_kind(struct cli *cli, Quadhsm__CredentialAdd *add)
{
    static const char *const of_jwt[] = {"issuer", "audience", "subject"};
    unsigned given = options_maybe_given(&cli->options, "issuer");

    add->kind = KIND(JWT);
    for (size_t i = 0; i < sizeof of_jwt / sizeof of_jwt[0]; i++) {
        if (options_maybe_given(&cli->options, of_jwt[i]) != (given > 0)) {
            return output_misuse(&cli->output, "give --issuer, --audience and --subject together");
        }
    }
    if (given == 0 && options_maybe_given(&cli->options, "keys")) {
        return output_misuse(&cli->output, "give --keys together with --issuer URL");
    }
    for (unsigned kind = KIND(TOKEN); kind <= KIND(ACCESS_KEY); kind++) {
        if (options_maybe_given(&cli->options, kinds[kind])) {
            add->kind = (Quadhsm__CredentialKind)kind;
            given++;
        }
    }
    if (given != 1) {
        return output_misuse(
            &cli->output,
            "give one of --token, --certificate, --authority, --client, --access-key and --issuer");
    }
    if ((add->kind == KIND(AUTHORITY)) !=
        (options_maybe_text(&cli->options, "common-name") != NULL)) {
        return output_misuse(&cli->output, "give --authority and --common-name together");
    }
    return EXIT_DONE;
}

static int read_add(struct cli *cli, Quadhsm__CredentialAdd *add)
{
    const char *issuer = options_maybe_text(&cli->options, "issuer");
    bool has_keys = options_maybe_given(&cli->options, "keys");
    int status = read_kind(cli, add);

    add->user = wire_borrow(options_argument(&cli->options, 0));
    add->role = cli_role_of(options_maybe_text(&cli->options, "role"));
    add->common_name = wire_borrow(options_maybe_text(&cli->options, "common-name"));
    add->client = wire_borrow(options_maybe_text(&cli->options, "client"));
    add->issuer = wire_borrow(has_keys ? issuer : NULL);
    add->issuer_name = wire_borrow(has_keys ? NULL : issuer);
    add->audience = wire_borrow(options_maybe_text(&cli->options, "audience"));
    add->subject = wire_borrow(options_maybe_text(&cli->options, "subject"));
    add->replaces = wire_borrow(options_maybe_text(&cli->options, "replace"));
    if (status != EXIT_DONE) {
        return status;
    }
    if (!has_keys && issuer != NULL && strchr(issuer, '/') != NULL) {
        return output_misuse(&cli->output, "give --issuer a name from `quadhsm issuer list`, or a "
                                           "URL together with --keys");
    }
    if (add->role != QUADHSM__ROLE__ROLE_CO && add->role != QUADHSM__ROLE__ROLE_CU) {
        return output_misuse(&cli->output,
                             "only crypto officers and crypto users have credentials");
    }
    if (options_maybe_text(&cli->options, "overlap") != NULL &&
        options_maybe_text(&cli->options, "replace") == NULL) {
        return output_misuse(&cli->output, "--overlap needs --replace ID");
    }
    status = read_duration(cli, "lifetime", &add->lifetime_s);
    return status == EXIT_DONE ? read_duration(cli, "overlap", &add->overlap_s) : status;
}

static int make_token(struct cli *cli, Quadhsm__CredentialAdd *add, struct secret **ret_token)
{
    enum qh_err err =
        add->kind == KIND(TOKEN) ? bearer_token_new(ret_token) : access_key_secret_new(ret_token);

    if (err != QH_OK) {
        return output_fail(
            &cli->output, err,
            "memory cannot be locked: the limit of locked memory may be too low (ulimit -l)",
            "making the secret");
    }
    add->token = (ProtobufCBinaryData){secret_size(*ret_token) - 1, secret_bytes(*ret_token)};
    return EXIT_DONE;
}

static json_t *describe_added(struct cli *cli, const Quadhsm__CredentialInfo *info,
                              const struct secret *secret)
{
    json_t *json = credential_json(cli, info);

    if (info->kind != KIND(CLIENT) && info->n_gateways == 0) {
        cli_notice(
            cli,
            "no gateway may act for %s yet: name one with `quadhsm user gateways NAME --role ROLE`",
            info->user);
    }
    if (strchr(info->subject, '*') != NULL) {
        cli_notice(cli, "the subject is no pattern, so * matches only itself");
    }
    if (secret != NULL) {
        cli_notice(cli, "credential %s of %s is added; its %s is shown only this once", info->id,
                   info->user, info->kind == KIND(TOKEN) ? "token" : "secret");
        (void)json_object_set_new(json, info->kind == KIND(TOKEN) ? "token" : "secret_access_key",
                                  json_string((const char *)secret_view(secret)));
    }
    return json;
}

/* Is @info a credential for this authority and common name? */
static bool is_for(const Quadhsm__CredentialInfo *info, const struct certfile_end *end,
                   const Quadhsm__CredentialAdd *add)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    return !info->ended && info->role == add->role &&
           strcmp(info->common_name, add->common_name) == 0 &&
           pki_fingerprint(end->certificate, fingerprint) == QH_OK &&
           bytes_compare(wire_span(info->fingerprint),
                         (struct bytes){fingerprint, sizeof fingerprint}) == 0;
}

/* Leave out the authorities that the user has, because the command is run again for each approval.
 * The authority of the replaced credential comes last, because only its replacement may have it. */
static int plan_bundle(struct cli *cli, struct quadhsm_token *token, Quadhsm__CredentialAdd *add,
                       const struct certfile *file, const struct certfile_end **ret_ends)
{
    ANSWER_SCOPED Quadhsm__Response *known = NULL;
    Quadhsm__CredentialList list = {.user = add->user};
    struct cli_request request = CLI_OP(credential_list, &list);
    const char *replaces = options_maybe_text(&cli->options, "replace");
    const Quadhsm__CredentialInfo *replaced = NULL;
    const struct certfile_end *last = NULL;
    unsigned count = 0;
    int status;

    request.token = token;
    status = cli_ask(cli, request, CLI_RESULT(CREDENTIALS), "listing the credentials", &known);
    for (unsigned i = 0; status == EXIT_DONE && i < file->count; i++) {
        const struct certfile_end *end = &file->ends[i];
        bool present = false;

        for (size_t j = 0; j < known->credentials->n_credentials; j++) {
            const Quadhsm__CredentialInfo *info = known->credentials->credentials[j];

            if (replaces != NULL && info->role == add->role &&
                strcasecmp(info->id, replaces) == 0) {
                replaced = info;
            }
            present = present || (info != replaced && is_for(info, end, add));
        }
        if (present) {
            cli_notice(cli, "%s already has a credential for %s", add->user, end->name);
        } else if (replaced != NULL && is_for(replaced, end, add)) {
            last = end;
        } else {
            ret_ends[count++] = end;
        }
    }
    ret_ends[count] = last;
    if (status == EXIT_DONE && replaces != NULL && (replaced == NULL || replaced->ended)) {
        status = output_fail(
            &cli->output, QH_ENOTFOUND,
            "the user has no valid credential with this id: see quadhsm credential list",
            "replacing %s", replaces);
    } else if (status == EXIT_DONE && ret_ends[0] == NULL) {
        status =
            output_fail(&cli->output, QH_EEXIST, "the user has all of them, so nothing is changed",
                        "adding the credentials");
    }
    return status;
}

/* The first credential is the result. Only the last one replaces another, so that the old one ends
 * when all new ones are there. */
static int add_all(struct cli *cli, struct quadhsm_token *token, Quadhsm__CredentialAdd *add,
                   const struct certfile *file, Quadhsm__Response **ret_answer)
{
    const struct certfile_end *ends[sizeof file->ends / sizeof file->ends[0] + 1] = {file->ends};
    int status = file->count > 1 ? plan_bundle(cli, token, add, file, ends) : EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && ends[i] != NULL; i++) {
        ANSWER_SCOPED Quadhsm__Response *answer = NULL;
        Quadhsm__CredentialAdd one = *add;

        one.certificate = wire_lend(ends[i]->certificate);
        one.issuers = wire_lend(buffer_bytes(ends[i]->issuers));
        if (ends[i + 1] != NULL) {
            one.replaces = wire_borrow(NULL);
            one.overlap_s = 0;
        }
        status = ask_one(cli, token, CLI_OP(credential_add, &one), "adding the credential",
                         i == 0 ? ret_answer : &answer);
        if (status == EXIT_DONE && file->count > 1) {
            cli_notice(cli, "credential %s is for %s",
                       (i == 0 ? *ret_answer : answer)->credentials->credentials[0]->id,
                       ends[i]->name);
        }
    }
    return status;
}

/* An older node would ignore the issuer's name, and complain that the issuer is empty. */
static int require_issuers(struct cli *cli, struct quadhsm_token *token)
{
    Quadhsm__IssuerList list = {0};

    return issuer_refresh_ask(cli, token, CLI_OP(issuer_list, &list), "adding the credential",
                              NULL);
}

int credential_add(struct cli *cli,
                   int (*prepare)(struct cli *cli, struct quadhsm_token *token, const void *data),
                   const void *data, json_t **ret_json)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "see `quadhsm credential list`; if it has a new token or access key, remove "
                      "that one, because nobody knows it"},
        {QH_OK, NULL},
    };
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SECRET_SCOPED struct secret *secret = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    SCOPED(buffer_free) struct buffer keys = {NULL, 0};
    Quadhsm__CredentialAdd add = {.kind = KIND(NONE)};
    struct certfile file = {.count = 1}; /* one request, for the kinds without a file */
    int status = read_add(cli, &add);

    if (status == EXIT_DONE && has_secret(add.kind)) {
        status = make_token(cli, &add, &secret);
    } else if (status == EXIT_DONE && options_maybe_given(&cli->options, "keys")) {
        status = certfile_read_keys(cli, options_text(&cli->options, "keys"), &keys);
        add.keys = wire_lend(buffer_bytes(keys));
    } else if (status == EXIT_DONE && add.kind != KIND(CLIENT) && add.kind != KIND(JWT)) {
        status = certfile_read(cli, options_maybe_text(&cli->options, kind_word(add.kind)),
                               add.kind == KIND(AUTHORITY), &file);
    }
    if (status == EXIT_DONE && options_maybe_text(&cli->options, "replace") != NULL &&
        add.overlap_s == 0) {
        cli_notice(cli, "without --overlap, the replaced credential and its logins end at once");
    }
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    }
    if (status == EXIT_DONE && add.kind == KIND(TOKEN) && variables_dev_token() != NULL) {
        /* The node refuses a malformed token. */
        (void)file_read_line(variables_dev_token(), (char *)secret_bytes(secret),
                             secret_size(secret));
    }
    if (status == EXIT_DONE && add.kind == KIND(JWT) && keys.size == 0) {
        status = require_issuers(cli, token);
    }
    if (status == EXIT_DONE && prepare != NULL) {
        status = prepare(cli, token, data);
    }
    if (status == EXIT_DONE) {
        cli->advice = advice;
        status = add_all(cli, token, &add, &file, &response);
    }
    certfile_close(&file);
    if (status == EXIT_DONE && response != NULL) {
        *ret_json = describe_added(cli, response->credentials->credentials[0], secret);
    }
    return status;
}

/* Only the token or the access key goes to standard output, so that a script can redirect it into a
 * file. */
static int run_add(struct cli *cli)
{
    JSON_SCOPED json_t *json = NULL;
    int status = credential_add(cli, NULL, NULL, &json);

    if (status != EXIT_DONE) {
        return status;
    }
    if (json_object_get(json, "secret_access_key") != NULL) {
        return output_result(&cli->output, json_incref(json), "%s:%s",
                             cli_json_field_text(json, "access_key_id"),
                             cli_json_field_text(json, "secret_access_key"));
    }
    return json_object_get(json, "token") != NULL
               ? output_result(&cli->output, json_incref(json), "%s",
                               cli_json_field_text(json, "token"))
               : output_result(&cli->output, json_incref(json), "credential %s of %s is added",
                               cli_json_field_text(json, "id"), cli_json_field_text(json, "user"));
}

/* ---- remove ---- */

static int run_remove(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    const char *id = options_argument(&cli->options, 0);
    Quadhsm__CredentialRemove remove = {.id = wire_borrow(id)};
    int status = cli_choose_partition(cli);

    if (status == EXIT_DONE) {
        unreached_warn(cli);
        cli_notice(cli, "the logins with this credential end at once, also in running programs");
        status = cli_confirm(cli, "remove credential %s", id);
    }
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    }
    if (status == EXIT_DONE) {
        status = ask_one(cli, token, CLI_OP(credential_remove, &remove), "removing the credential",
                         &response);
    }
    if (status == EXIT_DONE) {
        const Quadhsm__CredentialInfo *info = response->credentials->credentials[0];

        status = output_result(&cli->output,
                               json_pack("{s:o, s:o}", "removed", cli_json_text(info->id), "user",
                                         cli_json_text(info->user)),
                               "credential %s of %s is removed", info->id, info->user);
    }
    return status;
}

/* ---- list ---- */

static void cell_day(struct table *table, const json_t *value)
{
    table_day(table, (uint64_t)json_integer_value(value));
}

static void cell_ends(struct table *table, const json_t *row)
{
    uint64_t ends_unix_s = (uint64_t)cli_json_field(row, "ends_unix_s");
    char time[OUTPUT_TIME_ROOM];

    if (json_is_true(json_object_get(row, "ended"))) {
        table_cell(table, STYLE_BAD, "ended");
    } else if (ends_unix_s > 0) {
        table_cell(table, STYLE_PLAIN, "%s", output_time(ends_unix_s, TIME_MINUTE, time));
    } else {
        table_cell(table, STYLE_DIM, "-");
    }
}

static void cell_subject(struct table *table, const json_t *row)
{
    const char *fingerprint = json_string_value(json_object_get(row, "fingerprint"));
    const char *name = json_string_value(json_object_get(row, "common_name"));
    const char *client = json_string_value(json_object_get(row, "client"));
    const char *access_key = json_string_value(json_object_get(row, "access_key_id"));
    const char *issuer = json_string_value(json_object_get(row, "issuer_name"));

    if (access_key != NULL) {
        table_cell(table, STYLE_PLAIN, "%s", access_key);
    } else if (json_is_string(json_object_get(row, "subject"))) {
        table_cell(table, STYLE_PLAIN, "%s from %s for %s", cli_json_field_text(row, "subject"),
                   issuer != NULL ? issuer : cli_json_field_text(row, "issuer"),
                   cli_json_field_text(row, "audience"));
    } else if (fingerprint != NULL) {
        table_cell(table, STYLE_PLAIN, "%s%sSHA-256 %.16s...", name != NULL ? name : "",
                   name != NULL ? " from " : "", fingerprint);
    } else {
        table_cell(table, client != NULL ? STYLE_PLAIN : STYLE_DIM, "%s",
                   client != NULL ? client : "-");
    }
}

static int compare_credentials(const void *left, const void *right)
{
    const Quadhsm__CredentialInfo *a = *(Quadhsm__CredentialInfo *const *)left;
    const Quadhsm__CredentialInfo *b = *(Quadhsm__CredentialInfo *const *)right;
    int order = strcmp(a->user, b->user);

    if (order == 0) {
        order = (a->created_unix_s > b->created_unix_s) - (a->created_unix_s < b->created_unix_s);
    }
    return order != 0 ? order : strcmp(a->id, b->id);
}

static void print_credentials(const struct cli *cli, Quadhsm__CredentialInfoList *list)
{
    static const struct column columns[] = {
        {"id", "id", STYLE_PLAIN, NULL},
        {"user", "user", STYLE_BOLD, NULL},
        {"role", "role", STYLE_PLAIN, NULL},
        {"kind", "kind", STYLE_PLAIN, NULL},
        {"added", "created_unix_s", STYLE_PLAIN, cell_day},
        {"ends", NULL, STYLE_PLAIN, cell_ends},
        {"used", "used_unix_s", STYLE_PLAIN, cell_day},
        {"for", NULL, STYLE_PLAIN, cell_subject},
        {.head = NULL},
    };
    json_t *rows = json_array();

    cli_sort(list->credentials, list->n_credentials, sizeof(Quadhsm__CredentialInfo *),
             compare_credentials);
    for (size_t i = 0; i < list->n_credentials; i++) {
        (void)json_array_append_new(rows, credential_json(cli, list->credentials[i]));
    }
    output_rows(&cli->output, columns, rows);
}

int credential_open_to_list(struct cli *cli, struct quadhsm_token **token)
{
    bool as_so = cli_given(cli, "password-file") ||
                 (!cli_given(cli, "pin-file") && !cli_given(cli, "user") &&
                  cli_role_variable(QUADHSM__ROLE__ROLE_SO) != NULL);
    int status = cli_open_token(cli, token);

    if (status != EXIT_DONE) {
        return status;
    }
    return as_so                        ? cli_login_officer(cli, *token)
           : cli_given(cli, "pin-file") ? cli_login_token(cli, *token, QUADHSM_PO)
                                        : login_po_first(cli, *token);
}

static int run_list(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(user_pages_close) struct user_pages pages = {0};
    Quadhsm__CredentialList ask = {.user = wire_borrow(options_argument(&cli->options, 0))};
    struct cli_request request = CLI_OP(credential_list, &ask);
    int status = credential_open_to_list(cli, &token);

    if (status == EXIT_DONE) {
        request.token = token;
        status = user_pages_ask(cli, request, &pages);
    }
    if (status == EXIT_DONE) {
        print_credentials(cli, &pages.credentials);
    }
    return status;
}

/* ---- the table ---- */

static const struct option_spec add_options[] = {
    OPT_REQUIRED("role", "co|cu", "the user's role"),
    OPT_PARTITION,
    CREDENTIAL_KIND_OPTIONS,
    OPT_TEXT("client", "NAME", "let this enrolled client log in by its own certificate"),
    OPT_TEXT("issuer", "NAME", "accept JWTs of this issuer; with --keys, give its URL"),
    OPT_TEXT("keys", "FILE", "public keys that nothing refreshes, as JWKS or PEM"),
    OPT_TEXT("audience", "A", "an audience that the JWTs must have"),
    OPT_TEXT("subject", "S", "their exact subject, such as system:serviceaccount:NS:NAME"),
    OPT_TEXT("replace", "ID", "end this other credential of the user"),
    OPT_TEXT("overlap", "DURATION", "keep the replaced credential valid for this time"),
    OPT_PO_PIN,
    OPT_END,
};
static const struct option_spec list_options[] = {OPT_PARTITION, OPT_PO_PIN, OPT_END};
static const struct option_spec remove_options[] = {OPT_PARTITION, OPT_PO_PIN, OPT_YES, OPT_END};

const struct command credential_commands[] = {
    {"credential", "add", "USER", 1, 1, "Give a program's user a credential.",
     "A program shows its token or certificate to a gateway that the user names. With --client,\n"
     "an enrolled client logs in as the user without a gateway. Wrong credentials never lock the\n"
     "user. The partition's officer runs this command.\n\n"
     "Standard output has only the token. The cluster keeps a keyed hash of it, and cannot show\n"
     "it again. To change a credential without an outage, give --replace and --overlap.\n\n"
     "AWS signs its requests to an external key store with an access key, printed as ID:SECRET.\n"
     "The cluster never shows it again, and gives a gateway only the signing key of one day.",
     "quadhsm credential add shop --role cu --partition payments --token", add_options,
     cli_so_options, run_add},
    {"credential", "list", "[USER]", 0, 1, "List the credentials of a partition's users.",
     "The partition's officer, a security officer or an auditor runs this command. For the shared\n"
     "password of the security officer, give --password-file. The last use is known to the day.",
     "quadhsm credential list --partition payments", list_options, cli_so_options, run_list},
    {"credential", "remove", "ID", 1, 1, "Take a credential away.",
     "The logins and session tokens that were made with it end at once. Those of the user's\n"
     "other credentials stay. The command lists the nodes that have not received the change.",
     "quadhsm credential remove 5f1c0a9e7b3d2468 --partition payments", remove_options,
     cli_so_options, run_remove},
    {.run = NULL},
};
