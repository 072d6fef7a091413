/* The logins of commands: as a role, or as one of its named users. Declared in cli.h and login.h.
 */
#include "cli/login/login.h"

#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/core/early.h"
#include "cli/core/variables.h"
#include "cli/login/kept.h"
#include "cli/login/signer.h"
#include "client/api/client.h"
#include "client/api/login_user.h"
#include "client/cluster/handle.h"

#define DOING_ROOM 160u
#define DETAIL_ROOM 1024u

/* ---- users ---- */

void login_person_close(struct login_person *person)
{
    secret_free(person->password);
    cli_signer_close(person->signer);
    *person = (struct login_person){.name = NULL};
}

/* @pin_option names the file of the password, or of the key's passphrase or PIN. Every command that
 * logs in must have CLI_USER_OPTIONS. */
static int person_open(struct cli *cli, const char *pin_option, struct login_person *ret_person)
{
    struct cli_signer_place place = {.key = options_text(&cli->options, "user-key"),
                                     .module = options_text(&cli->options, "user-module"),
                                     .key_option = "user-key",
                                     .module_option = "user-module",
                                     .pin_option = pin_option};
    char prompt[USER_NAME_LENGTH_MAX + 16];

    *ret_person = (struct login_person){.name = options_text(&cli->options, "user")};
    if (ret_person->name == NULL) {
        return place.key == NULL ? EXIT_DONE
                                 : output_misuse(&cli->output, "--user-key needs --user NAME");
    }
    if (strlen(ret_person->name) > USER_NAME_LENGTH_MAX) {
        return output_misuse(&cli->output,
                             "the name given with --user is too long: it has at most %u characters",
                             USER_NAME_LENGTH_MAX);
    }
    if (place.key != NULL) {
        place.pin_file = options_text(&cli->options, pin_option);
        return cli_signer_open(cli, &place, &ret_person->signer);
    }
    (void)snprintf(prompt, sizeof(prompt), "password of %s", ret_person->name);
    return cli_password(cli, pin_option, prompt, false, PIN_SIZE_MIN, &ret_person->password);
}

/* Makes @ret_login, which borrows from @person and @signature. @partition may be NULL. */
static int person_prove(struct cli *cli, const struct login_person *person, Quadhsm__Role role,
                        const uint8_t *partition, uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX],
                        struct login_user *ret_login)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__UserChallenge challenge = {0};
    char text[LOGIN_TEXT_ROOM];
    enum qh_err err;

    *ret_login = (struct login_user){.name = person->name, .role = role};
    if (person->password != NULL) {
        ret_login->password = secret_view(person->password);
        ret_login->password_size = secret_size(person->password);
        return EXIT_DONE;
    }
    err = cli_try(cli, CLI_OP(user_challenge, &challenge), CLI_ANY_RESULT, &response);
    if (err == QH_OK) {
        err = login_user_text(cli->handle, response, partition, ret_login, text);
    }
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for a challenge");
    }
    ret_login->signature = signature;
    return cli_signer_sign(cli, person->signer, text_bytes(text), signature,
                           &ret_login->signature_size);
}

/* Describe a login with the shared password of @role. A variable is named, because a wrong password
 * in it would otherwise lock the role without anybody seeing why. Returns @ret_text. */
static const char *describe_shared(const struct cli *cli, int role, const char *option,
                                   char ret_text[DOING_ROOM])
{
    const char *variable = !cli_given(cli, option) ? cli_role_origin(cli, role) : NULL;

    (void)snprintf(ret_text, DOING_ROOM, "logging in as %s%s%s", cli_role_name(role),
                   variable != NULL ? " with " : "", variable != NULL ? variable : "");
    return ret_text;
}

static int ask_shared(struct cli *cli, struct secret **ret_password)
{
    return cli_role_password(cli, QUADHSM__ROLE__ROLE_SO, "password-file",
                             "password of the security officer", ret_password);
}

int login_person_open(struct cli *cli, struct login_person *ret_person)
{
    int status = person_open(cli, "password-file", ret_person);

    return status == EXIT_DONE && ret_person->name == NULL ? ask_shared(cli, &ret_person->password)
                                                           : status;
}

int cli_login_secret(struct cli *cli, struct secret **ret_secret)
{
    const struct secret *secret;
    SCOPED(login_person_close) struct login_person person = {.name = NULL};
    enum qh_err err = QH_OK;
    int status = person_open(cli, "password-file", &person);

    if (status != EXIT_DONE) {
        return status;
    }
    if (person.name == NULL) {
        return ask_shared(cli, ret_secret);
    }
    secret = person.signer != NULL ? cli_signer_pin(person.signer) : person.password;
    *ret_secret = NULL;
    if (secret != NULL) {
        err = secret_from(secret_view(secret), secret_size(secret), ret_secret);
    }
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, NULL, "keeping the password");
}

/* ---- roles of the cluster ---- */

static int keep_ticket(struct cli *cli, const Quadhsm__LoginDone *login)
{
    if (login->ticket.len == 0 || login->ticket.len > sizeof(cli->so_ticket)) {
        return cli_malformed(cli, "logging in as security officer");
    }
    memcpy(cli->so_ticket, login->ticket.data, login->ticket.len);
    cli->so_ticket_size = login->ticket.len;
    cli->so_ticket_left_ms = login->lifetime_ms; /* a command does not run for long */
    return EXIT_DONE;
}

/* Log in with the password that all security officers share. */
static int log_in_shared(struct cli *cli)
{
    SECRET_SCOPED struct secret *password = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = cli->person == NULL ? early_check_officer(cli, "password-file") : EXIT_DONE;

    if (status == EXIT_DONE && cli->person == NULL) {
        status = ask_shared(cli, &password);
    }
    if (status == EXIT_DONE) {
        Quadhsm__Login login = {
            .role = QUADHSM__ROLE__ROLE_SO,
            .pin = cli_borrow(cli->person != NULL ? cli->person->password : password)};
        char doing[DOING_ROOM];

        status = cli_ask(cli, CLI_OP(login, &login), CLI_RESULT(LOGIN),
                         describe_shared(cli, (int)login.role, "password-file", doing), &response);
    }
    return status == EXIT_DONE ? keep_ticket(cli, response->login) : status;
}

static int ask_login(struct cli *cli, const struct login_person *person, Quadhsm__Role role,
                     enum qh_err *ret_err)
{
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct login_user user;
    struct cli_request request = {.node = NULL};
    Quadhsm__UserLogin login;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = person_prove(cli, person, role, NULL, signature, &user);

    if (status != EXIT_DONE) {
        return status;
    }
    login_user_request(&user, &login, &request.message);
    *ret_err = cli_try(cli, request, CLI_RESULT(LOGIN), &response);
    return *ret_err == QH_OK ? keep_ticket(cli, response->login) : EXIT_DONE;
}

/* ---- roles of a partition ---- */

Quadhsm__Role login_user_role(struct cli *cli)
{
    const char *name = options_text(&cli->options, "partition");
    Quadhsm__Role role = LOGIN_ROLE(NONE);
    MEMORY_SCOPED struct token_partition *list = NULL;
    size_t count = 0;

    name = name != NULL ? name : variables_partition();
    if (token_partitions(cli->handle, &list, &count) != QUADHSM_OK) {
        return role; /* the login will report the error */
    }
    for (size_t i = 0; i < count; i++) {
        if (name != NULL ? strcmp(list[i].public.name, name) == 0 : count == 1) {
            role = (Quadhsm__Role)list[i].user_role;
        }
    }
    return role;
}

/* Could the command line have chosen the role, and has it not? */
static bool lacks_role(const struct cli *cli)
{
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = options_spec_at(cli->options.command, i)) != NULL; i++) {
        if (strcmp(spec->name, "role") == 0) {
            return !cli_given(cli, "role");
        }
    }
    return false;
}

static int ask_token_login(struct cli *cli, const struct login_person *person, Quadhsm__Role role,
                           struct quadhsm_token *token, enum qh_err *ret_err)
{
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct client_ticket ticket;
    struct login_user user;
    int status;

    client_token_ticket(token, &ticket);
    status = person_prove(cli, person, role, ticket.partition, signature, &user);
    if (status == EXIT_DONE) {
        *ret_err = (enum qh_err)token_login_user(token, &user);
    }
    return status;
}

/* The PIN is not tried as that of cu, because the PIN of co would count as a wrong one. */
static int refuse_co(struct cli *cli)
{
    char detail[DETAIL_ROOM], what[DOING_ROOM];
    bool is_cu;

    (void)snprintf(detail, sizeof(detail), "%s", quadhsm_error_detail());
    is_cu = login_user_role(cli) == LOGIN_ROLE(CU);
    return cli_refuse(cli, QH_EPERM,
                      is_cu ? client_refusal(cli->handle,
                                             "this client may not log in to the partition as this "
                                             "role, but as cu: give --role cu and the PIN of cu")
                            : detail,
                      "%s", describe_shared(cli, QUADHSM_CO, "pin-file", what));
}

/* The configuration has named @user, which the command line does not show. */
static int fail_configured(struct cli *cli, const char *user)
{
    char detail[DETAIL_ROOM];

    (void)snprintf(detail, sizeof(detail), "%.500s\nthe name comes from \"user:\" in %.400s",
                   quadhsm_error_detail(), cli->handle->config->path);
    (void)cli_refuse(cli, QH_ENOTFOUND, detail, "logging in as %s", user);
    return EXIT_LOGIN;
}

struct pin_login {
    struct quadhsm_token *token;
    enum quadhsm_role role;
    const char *user; /* of the configuration, or NULL */
    const struct secret *pin;
};

static int send_pin(struct cli *cli, void *data)
{
    const struct pin_login *login = data;
    const struct secret *pin = login->pin;
    const char *user = login->user;
    enum quadhsm_role role = login->role;
    char doing[DOING_ROOM];
    int err = quadhsm_login(login->token, role, secret_view(pin), secret_size(pin));

    if (err == QUADHSM_ENOTFOUND && role == QUADHSM_CO && lacks_role(cli) && user != NULL) {
        role = QUADHSM_CU; /* the user of the configuration may be a cu */
        err = quadhsm_login(login->token, role, secret_view(pin), secret_size(pin));
    } else if (err == QUADHSM_EPERM && role == QUADHSM_CO && lacks_role(cli)) {
        return refuse_co(cli);
    }
    if (err == QUADHSM_ENOTFOUND && user != NULL) {
        return fail_configured(cli, user);
    }
    return err == QUADHSM_OK
               ? EXIT_DONE
               : cli_fail(cli, err, "%s", describe_shared(cli, (int)role, "pin-file", doing));
}

static int log_in_token_shared(struct cli *cli, struct quadhsm_token *token, enum quadhsm_role role)
{
    SECRET_SCOPED struct secret *pin = NULL;
    struct pin_login login = {.token = token, .role = role};
    char prompt[32];
    int status;

    (void)snprintf(prompt, sizeof(prompt), "PIN of %s", cli_role_name((int)role));
    status = cli->person == NULL ? cli_role_password(cli, (int)role, "pin-file", prompt, &pin)
                                 : EXIT_DONE;
    if (status != EXIT_DONE) {
        return status;
    }
    login.pin = cli->person != NULL ? cli->person->password : pin;
    login.user = role != QUADHSM_PO ? token_configured_user(token) : NULL;
    /* The role of a configured user is a guess. */
    return login.user != NULL ? cli_guess(cli, send_pin, &login) : send_pin(cli, &login);
}

/* ---- any role ---- */

static int fail_unknown(struct cli *cli, const char *name, const Quadhsm__Role *roles)
{
    char tried[DOING_ROOM] = "", detail[DETAIL_ROOM];
    bool of_partition = false;

    for (; *roles != LOGIN_ROLE(NONE); roles++) {
        (void)text_join(tried, sizeof(tried), ", ", "%s", cli_role_word((int)*roles));
        of_partition = of_partition || cli_role_is_of_partition(*roles);
    }
    (void)snprintf(
        detail, sizeof(detail),
        "no user of this name has a role that may do this (%s): see `quadhsm user list%s`%s", tried,
        of_partition ? " --partition P" : "",
        !of_partition && strcmp(cli->options.command->group, "login") == 0
            ? "\nfor a user of a partition, give --partition P"
            : "");
    (void)cli_refuse(cli, QH_ENOTFOUND, detail, "logging in as %s", name);
    return EXIT_LOGIN;
}

struct person_login {
    const struct login_person *person;
    const Quadhsm__Role *roles;
    struct quadhsm_token *token;
    Quadhsm__Role role; /* the last one that was tried */
};

static int log_in_person(struct cli *cli, void *data)
{
    struct person_login *login = data;
    const struct login_person *person = login->person;
    const Quadhsm__Role *roles = login->roles;
    enum qh_err err = QH_ENOTFOUND;
    int status = EXIT_DONE;
    size_t i = 0;

    for (; status == EXIT_DONE && err == QH_ENOTFOUND && roles[i] != LOGIN_ROLE(NONE); i++) {
        login->role = roles[i];
        status = cli_role_is_of_partition(roles[i])
                     ? ask_token_login(cli, person, roles[i], login->token, &err)
                     : ask_login(cli, person, roles[i], &err);
    }
    if (status != EXIT_DONE || err == QH_OK) {
        return status;
    }
    if (err == QH_ENOTFOUND && i > 1) {
        return fail_unknown(cli, person->name, roles);
    }
    if (err == QH_ENOTFOUND && roles[0] == LOGIN_ROLE(PO)) {
        (void)cli_refuse(cli, err,
                         "this command is for the partition officer, and the role po has no such "
                         "user: log in as po, or see `quadhsm user list --partition P`",
                         "logging in as %s", person->name);
        return EXIT_LOGIN;
    }
    status = cli_fail(cli, (int)err, "logging in as %s", person->name);
    /* A wrong signature and an unknown name get the same exit status as a wrong password. */
    return err == QH_ESIGNATURE || err == QH_ENOTFOUND ? EXIT_LOGIN : status;
}

int login_anew(struct cli *cli, const Quadhsm__Role *roles, struct quadhsm_token *token,
               const char *pin_option, Quadhsm__Role *ret_role)
{
    SCOPED(login_person_close) struct login_person own = {.name = NULL};
    const struct login_person *person = cli->person != NULL ? cli->person : &own;
    int status = cli->person == NULL ? person_open(cli, pin_option, &own) : EXIT_DONE;

    *ret_role = roles[0];
    if (status == EXIT_DONE && person->name != NULL) {
        struct person_login login = {person, roles, token, roles[0]};

        status = roles[1] != LOGIN_ROLE(NONE) ? cli_guess(cli, log_in_person, &login)
                                              : log_in_person(cli, &login);
        *ret_role = login.role;
    } else if (status == EXIT_DONE && cli_role_is_of_partition(roles[0])) {
        status = log_in_token_shared(cli, token, (enum quadhsm_role)roles[0]);
        if (status == EXIT_DONE) {
            *ret_role = (Quadhsm__Role)quadhsm_token_role(token); /* it may be cu in place of co */
        }
    } else if (status == EXIT_DONE) {
        status = log_in_shared(cli);
    }
    return status;
}

/* Does the command line or the environment say how to log in as @role? */
static bool has_credential(const struct cli *cli, Quadhsm__Role role, const char *pin_option)
{
    return cli_given(cli, pin_option) || cli_given(cli, "user-key") ||
           (!cli_given(cli, "user") && cli_role_variable((int)role) != NULL);
}

/* A user's password may also be in --password-file, if the command has that option. */
static const char *pin_option_of(const struct cli *cli, Quadhsm__Role role)
{
    bool in_password_file = cli_given(cli, "user") &&
                            options_maybe_text(&cli->options, "pin-file") == NULL &&
                            options_maybe_text(&cli->options, "password-file") != NULL;

    return !cli_role_is_of_partition(role) || in_password_file ? "password-file" : "pin-file";
}

/* Use a kept login of one of the roles @kept, or else log in as login_anew() does. A ticket is
 * bound to its client, so none is kept for a control socket. */
static int log_in(struct cli *cli, const Quadhsm__Role *kept, const Quadhsm__Role *roles,
                  struct quadhsm_token *token)
{
    const char *pin_option = pin_option_of(cli, roles[0]);
    Quadhsm__Role role;
    bool found = false;
    int status = cli_open(cli);

    if (cli->person != NULL) {
        found = token == NULL && cli->so_ticket_size > 0;
    } else if (status == EXIT_DONE && !cli->at_socket &&
               !has_credential(cli, roles[0], pin_option)) {
        status = kept_resume(cli, kept, token, &found);
    }
    return status == EXIT_DONE && !found ? login_anew(cli, roles, token, pin_option, &role)
                                         : status;
}

int cli_login_monitor(struct cli *cli)
{
    const Quadhsm__Role *roles = LOGIN_ROLES(LOGIN_ROLE(MONITOR), LOGIN_ROLE(SO));
    bool found;
    int status = cli_open(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    return cli_given(cli, "user")
               ? log_in(cli, roles, roles, NULL)
               : kept_resume(cli, LOGIN_ROLES(LOGIN_ROLE(MONITOR)), NULL, &found);
}

/* An auditor is also logged in, so that the node can say that the command needs another role. */
int cli_login_so(struct cli *cli)
{
    return log_in(cli, LOGIN_ROLES(LOGIN_ROLE(SO)),
                  LOGIN_ROLES(LOGIN_ROLE(SO), LOGIN_ROLE(AUDITOR)), NULL);
}

int cli_login_auditor(struct cli *cli)
{
    return log_in(cli, LOGIN_ROLES(LOGIN_ROLE(AUDITOR), LOGIN_ROLE(SO)),
                  LOGIN_ROLES(LOGIN_ROLE(SO), LOGIN_ROLE(AUDITOR)), NULL);
}

int cli_open_as_auditor(struct cli *cli, struct quadhsm_token **ret_token)
{
    const Quadhsm__Role *roles = LOGIN_ROLES(LOGIN_ROLE(AUDITOR));
    bool found = cli_given(cli, "user");
    int status = cli_open_token(cli, ret_token);
    struct client_ticket ticket = {.ticket_size = 0};

    if (status == EXIT_DONE) {
        status = found ? log_in(cli, roles, roles, NULL) : kept_resume(cli, roles, NULL, &found);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    client_token_ticket(*ret_token, &ticket); /* for its partition */
    if (!found || tickets_take((ProtobufCBinaryData){cli->so_ticket_size, cli->so_ticket}, 0,
                               (ProtobufCBinaryData){0}, &ticket) != QH_OK) {
        return output_misuse(&cli->output,
                             "an auditor gives --user, or runs `quadhsm login` first");
    }
    token_set_login(*ret_token, (enum quadhsm_role)roles[0], "", &ticket, 0);
    return EXIT_DONE;
}

int cli_login_officer(struct cli *cli, struct quadhsm_token *token)
{
    return log_in(cli, LOGIN_ROLES(LOGIN_ROLE(SO), LOGIN_ROLE(PO), LOGIN_ROLE(AUDITOR)),
                  LOGIN_ROLES(LOGIN_ROLE(SO), LOGIN_ROLE(AUDITOR), LOGIN_ROLE(PO)), token);
}

int login_po_first(struct cli *cli, struct quadhsm_token *token)
{
    const Quadhsm__Role *roles = LOGIN_ROLES(LOGIN_ROLE(PO), LOGIN_ROLE(AUDITOR), LOGIN_ROLE(SO));

    return log_in(cli, roles, roles, token);
}

/* Where co is only the default, a user of cu or a person who has logged in as cu acts as cu. */
int cli_login_token(struct cli *cli, struct quadhsm_token *token, enum quadhsm_role role)
{
    static const struct cli_advice as_cu[] = {
        {QH_EPERM, "the command has acted as cu; if it needs co, run `quadhsm login --role co`, or "
                   "log in as a crypto officer"},
        {QH_OK, NULL},
    };
    const Quadhsm__Role *both = LOGIN_ROLES(LOGIN_ROLE(CO), LOGIN_ROLE(CU));
    const Quadhsm__Role *cu_first = LOGIN_ROLES(LOGIN_ROLE(CU), LOGIN_ROLE(CO));
    const Quadhsm__Role *only = LOGIN_ROLES((Quadhsm__Role)role);
    bool is_limited;
    int status;

    if (role != QUADHSM_CO || options_maybe_text(&cli->options, "role") != NULL) {
        return log_in(cli, only, only, token);
    }
    is_limited = cli_given(cli, "user") && login_user_role(cli) == LOGIN_ROLE(CU);
    status = log_in(cli, both, is_limited ? cu_first : both, token);
    if (status == EXIT_DONE && quadhsm_token_role(token) == QUADHSM_CU && cli->advice == NULL) {
        cli->advice = as_cu;
    }
    return status;
}

int cli_open_logged_in(struct cli *cli, enum quadhsm_role role, struct quadhsm_token **ret_token)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = cli_open_token(cli, &token);

    if (status == EXIT_DONE) {
        status = cli_login_token(cli, token, role);
    }
    if (status == EXIT_DONE) {
        *ret_token = token;
        token = NULL;
    }
    return status;
}
