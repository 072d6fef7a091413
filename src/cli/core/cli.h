/* Shared by the commands of `quadhsm`: the client's handle, logins, and error messages. Each
 * command is a function that reports its own errors and returns the exit status. Thread: one. */
#ifndef QH_CLI_CORE_CLI_H
#define QH_CLI_CORE_CLI_H

#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"
#include "cli/core/control.h"
#include "cli/core/freshness.h"
#include "cli/term/options.h"
#include "cli/term/output.h"
#include "cli/term/scoped.h"
#include "client/api/token.h"
#include "client/call/call.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* What a command adds to the report of one error. A table ends with QH_OK. */
struct cli_advice {
    enum qh_err err;
    const char *text;
};

struct cli {
    struct options options;
    struct output output;
    struct quadhsm *handle; /* NULL until cli_open() */
    bool at_socket;         /* requests go to @socket, and there is no handle: node_socket_open() */
    struct control_link socket;
    struct freshness freshness;
    uint8_t so_ticket[CLIENT_TICKET_ROOM];
    size_t so_ticket_size; /* 0: not logged in */
    uint64_t so_ticket_left_ms;
    const struct login_person *person; /* who logs in (login.h); NULL: the options say it */
    struct secret *recovery; /* sent with the changes of the security officer; may be NULL */
    const struct cli_advice *advice; /* for the errors of the next requests; NULL: none */
    bool unsure;                     /* the outcome of a request is not known */
    bool needs_approval;             /* a request waits for officers */
    bool revoked;                    /* a node has said that the client is not enrolled */
    bool knows_unreached;            /* unreached_ask() was called */
    const char *partition_origin;    /* why cli_choose_partition() chose; NULL: --partition did */
    char only_partition[PARTITION_NAME_LENGTH_MAX + 1];
};

/* The tables of commands. Each ends with a row whose run is NULL. */
extern const struct command node_commands[];
extern const struct command cluster_commands[];
extern const struct command partition_commands[];
extern const struct command role_commands[];
extern const struct command client_commands[];
extern const struct command credential_commands[];
extern const struct command gateway_commands[];
extern const struct command issuer_commands[];
extern const struct command rights_commands[];
extern const struct command key_commands[];
extern const struct command trash_commands[];
extern const struct command migrate_commands[];
extern const struct command audit_commands[];
extern const struct command backup_commands[];
extern const struct command user_commands[];
extern const struct command approval_commands[];
extern const struct command zeroize_commands[];
extern const struct command support_commands[];
extern const struct command bench_commands[];
extern const struct command deploy_commands[];
extern const struct command login_commands[];
extern const struct command logout_commands[];

/* Options that many commands have. */
#define OPT_YES OPT_FLAG("yes", "do not ask")
/* The value exists after cli_choose_partition() or cli_open_token(). */
#define OPT_PARTITION \
    OPT_TEXT("partition", "P", "the partition (default: QUADHSM_PARTITION, or the only one)")
#define OPT_SO_PASSWORD \
    OPT_TEXT("password-file", "FILE", "the security officer's password (-: standard input)")
#define OPT_USER_PASSWORD \
    OPT_TEXT("password-file", "FILE", "the password of --user (-: standard input)")
#define OPT_PO_PIN OPT_TEXT("pin-file", "FILE", "the PIN of po (-: standard input)")
#define OPT_CONFIG \
    OPT_TEXT("config", "FILE", "the client's configuration (default: see quadhsm.yaml(5))")
#define OPT_NODE_PASSPHRASE \
    OPT_TEXT("passphrase-file", "FILE", "the node's passphrase (-: standard input)")
#define OPT_CONTROL OPT_TEXT("control", "PATH", "the node's control socket")
#define OPT_OUT_CLIENT \
    OPT_REQUIRED("out", "DIR", "the folder for its certificate, key and configuration")

/* Options for commands that log in, to log in as a named user with a password or a key. */
#define CLI_USER_OPTIONS                                                           \
    OPT_TEXT("user", "NAME", "log in as this user, with the user's own password"), \
        OPT_TEXT("user-key", "FILE|URI",                                           \
                 "the user's private key, instead of a password: a file, or\n"     \
                 "                              pkcs11:token=T;object=O"),         \
        OPT_TEXT("user-module", "FILE", "the PKCS#11 library of that key's token")

/* --config FILE, for all commands that talk to the cluster; and the same with --password-file. */
extern const struct option_spec cli_client_options[];
extern const struct option_spec cli_so_options[];
/* --partition, --pin-file and --config, for commands that log in as co, or as po. */
extern const struct option_spec cli_co_options[];
extern const struct option_spec cli_po_options[];

/* Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. */

/* Read the client's configuration. */
int cli_open(struct cli *cli);
/* Check that a node answers this client. Does nothing if the client is not open, or if a node has
 * answered already. */
int cli_reach(struct cli *cli);
/* Wipe secrets and close the handle. Always call this at the end. */
void cli_close(struct cli *cli);
/* Tell a person on stderr what the command is about to do, or what to do next. Prints nothing with
 * --json. */
#define cli_notice(cli, ...) output_aside(&(cli)->output, "quadhsm: ", __VA_ARGS__)
/* Report the error @err of a request with @detail and the command's advice. */
int cli_report(struct cli *cli, enum qh_err err, const char *detail, const char *what);
/* The same with the library's detail of the last call. */
int cli_fail(struct cli *cli, int err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Like output_fail(), for an error that rests on a node's answers. If these may be outdated, the
 * command says that it cannot tell (freshness.h). */
int cli_refuse(struct cli *cli, enum qh_err err, const char *detail, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Run @step, whose requests may be in vain even if it succeeds, without any confirmation. If it
 * ends with a refusal, catch up and run it again. @step reports refusals with cli_report() or
 * cli_refuse(), which print nothing in the first run. Returns the exit status of @step. */
int cli_guess(struct cli *cli, int (*step)(struct cli *cli, void *data), void *data);
/* Read a PIN or password from the file of @option, or ask for it. Owns: secret_free(). */
int cli_password(struct cli *cli, const char *option, const char *prompt, bool fresh,
                 size_t size_min, struct secret **ret_password);
/* Say so if @password begins with the byte order mark of UTF-16. Returns EXIT_DONE. */
int cli_warn_of_utf16(const struct cli *cli, const char *prompt, const struct secret *password);
/* The name of the environment variable that names the file with the shared password of @role:
 * QUADHSM_PASSWORD_FILE for the security officer, QUADHSM_PIN_FILE for co. NULL if it is not set.
 */
const char *cli_role_variable(int role);
/* For messages: that variable, or else the file of `quadhsm dev` with the PIN of po or cu. NULL if
 * neither applies. */
const char *cli_role_origin(const struct cli *cli, int role);
/* Like cli_password() for the present shared password of @role, with that origin as the default of
 * @option. */
int cli_role_password(struct cli *cli, int role, const char *option, const char *prompt,
                      struct secret **ret_password);
/* Log in as the cluster's security officer. With --user, log in as the security officer with this
 * name, or else as the auditor with this name. Like all logins, this takes the first that exists of
 * a password or key on the command line, the role's variable, a login that `quadhsm login` has
 * kept, and the terminal. */
int cli_login_so(struct cli *cli);
/* The same for a command that auditors may run. It also uses an auditor's kept login. */
int cli_login_auditor(struct cli *cli);
/* The same, but if neither role has the user, log in to @token as the partition's officer. */
int cli_login_officer(struct cli *cli, struct quadhsm_token *token);
/* Ask for the secret that cli_login_so() would ask for, to hand it to other commands. It is a
 * password, or the passphrase or PIN of --user-key, or NULL for a key that needs none.
 * Owns: secret_free(). */
int cli_login_secret(struct cli *cli, struct secret **ret_secret);
/* Log in as the monitor with the name in --user. Without --user, only use a kept login. */
int cli_login_monitor(struct cli *cli);
/* Give --partition a value if it has none: QUADHSM_PARTITION, or else the client's only partition.
 * A later cli_confirm() names that partition. */
int cli_choose_partition(struct cli *cli);
/* The same for a command whose argument, if it is given, takes the place of --partition. */
int cli_choose_partition_argument(struct cli *cli);
/* Choose the partition and open it. Owns: quadhsm_token_close(). */
int cli_open_token(struct cli *cli, struct quadhsm_token **ret_token);
/* Closes the token on every way out of the variable's scope. */
#define TOKEN_SCOPED __attribute__((cleanup(cli_token_cleanup)))
void cli_token_cleanup(struct quadhsm_token **token);
/* Log in with the PIN (--pin-file, or asked for), or with --user as that user. */
int cli_login_token(struct cli *cli, struct quadhsm_token *token, enum quadhsm_role role);
/* Open the partition of --partition for an auditor. Owns: quadhsm_token_close(). */
int cli_open_as_auditor(struct cli *cli, struct quadhsm_token **ret_token);
/* Open the partition of --partition and log in. Owns: quadhsm_token_close(). */
int cli_open_logged_in(struct cli *cli, enum quadhsm_role role, struct quadhsm_token **ret_token);
/* Ask for confirmation on the terminal, unless --yes was given. EXIT_FAILED if the answer is not
 * yes. */
int cli_confirm(struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same, but the user must type @word. */
int cli_confirm_word(struct cli *cli, const char *word, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* "po", "co", "cu"; "security officer". */
const char *cli_role_name(int role);
/* The role as --role and JSON spell it: "so", "po" and so on. "" if @role is not a role. */
const char *cli_role_word(int role);
/* The reverse. Returns ROLE_NONE if @word is not a role. */
Quadhsm__Role cli_role_of(const char *word);
/* Is it po, co or cu? */
bool cli_role_is_of_partition(Quadhsm__Role role);

/* Lower-case hexadecimal digits, terminated with a zero byte. */
void cli_hex(const uint8_t *base, size_t size, char *ret_text, size_t room);
/* The same as a JSON string. */
json_t *cli_json_hex(const uint8_t *base, size_t size);
/* A time or another number for which 0 means none. JSON has null for that. */
json_t *cli_json_nonzero(uint64_t number);
/* The integer in the field @name of @object, for "%lld". */
long long cli_json_field(const json_t *object, const char *name);
/* The string in that field, or "" if there is none. */
const char *cli_json_field_text(const json_t *object, const char *name);
/* Text from the cluster as a JSON string. Bytes that are not UTF-8 are replaced. */
json_t *cli_json_text(const char *text);
/* The same, but null if @text is NULL or empty. */
json_t *cli_json_maybe_text(const char *text);
/* The same as an array. */
json_t *cli_json_texts(char *const *texts, size_t count);
/* A JSON array of what @convert makes of each of the @count elements of @list. */
#define CLI_JSON_LIST(list, count, convert)                                     \
    __extension__({                                                             \
        json_t *converted = json_array();                                       \
        for (size_t element = 0; element < (count); element++) {                \
            (void)json_array_append_new(converted, (convert)((list)[element])); \
        }                                                                       \
        converted;                                                              \
    })
/* Does @text spell @bytes in hexadecimal digits (base/paste.h)? False if @bytes is empty. */
bool cli_is_hex_of(const char *text, ProtobufCBinaryData bytes);

/* A protobuf field or a span that points to a secret's bytes. It is empty if @secret is NULL. */
ProtobufCBinaryData cli_borrow(struct secret *secret);
struct bytes cli_span(const struct secret *secret);
/* Does the option, which takes a value, have one? */
bool cli_given(const struct cli *cli, const char *option);
/* Returns NULL if @folder is NULL or memory is short. Owns: free(). */
char *cli_path(const char *folder, const char *name);
/* Like qsort(), but @list may be NULL if it is empty. */
void cli_sort(void *list, size_t count, size_t size, int (*compare)(const void *, const void *));

#endif
