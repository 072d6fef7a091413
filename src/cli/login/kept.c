/* Uses the logins that `quadhsm login` has kept. See kept.h. */
#include "cli/login/kept.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/ssh.h"
#include "base/text.h"
#include "client/cluster/handle.h"
#include "wire/frame.h"

#define NEXT_ROOM 1024u
#define DETAIL_ROOM (NEXT_ROOM + 512u)

static void hash_part(crypto_generichash_state *state, const void *base, size_t size)
{
    uint64_t prefix = size;

    (void)crypto_generichash_update(state, (const uint8_t *)&prefix, sizeof(prefix));
    (void)crypto_generichash_update(state, base, size);
}

static void hash_string(crypto_generichash_state *state, const ASN1_STRING *string)
{
    if (string == NULL) {
        hash_part(state, "", 0);
    } else {
        hash_part(state, ASN1_STRING_get0_data(string), (size_t)ASN1_STRING_length(string));
    }
}

/* The authority's key stands for the cluster, because two clusters can have the same name and
 * certify the same key. `user:` in the configuration changes who logs in as co and cu. */
void kept_owner(const struct cli *cli, uint8_t ret_owner[TICKET_FILE_OWNER_SIZE])
{
    X509 *certificate = SSL_CTX_get0_certificate(cli->handle->context);
    const char *user = cli->handle->config->user_name;
    crypto_generichash_state state;

    QH_ASSERT(certificate != NULL);
    (void)crypto_generichash_init(&state, NULL, 0, TICKET_FILE_OWNER_SIZE);
    hash_string(&state, X509_get0_authority_key_id(certificate));
    hash_string(&state, X509_get0_pubkey_bitstr(certificate));
    hash_part(&state, user, strlen(user));
    (void)crypto_generichash_final(&state, ret_owner, TICKET_FILE_OWNER_SIZE);
}

const char *kept_title(const struct ticket_file *file, char ret_text[KEPT_TITLE_ROOM])
{
    bool named = file->user[0] != '\0';

    (void)snprintf(ret_text, KEPT_TITLE_ROOM, "%s%s%s%s%s%s", file->user, named ? " (" : "",
                   cli_role_name((int)file->role), file->partition_name[0] != '\0' ? " of " : "",
                   file->partition_name, named ? ")" : "");
    return ret_text;
}

/* An end that is too far away shows that the clock was set back. */
bool kept_has_expired(const struct ticket_file *file, uint64_t now_unix_ms)
{
    return file->ends_unix_ms <= now_unix_ms ||
           file->ends_unix_ms - now_unix_ms > (KEPT_TTL_MAX_S + 60u) * UINT64_C(1000);
}

QH_RESULT kept_exchange(struct cli *cli, const struct ticket_file *file, uint32_t lifetime_s,
                        struct client_ticket *ret_ticket, uint64_t *ret_revision)
{
    struct tickets_renewal renewal = {.role = (enum quadhsm_role)file->role};
    uint64_t now_unix_ms = clock_unix_ms(), revision = 0;
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    Quadhsm__Login login;
    enum qh_err err;

    memcpy(renewal.ticket.partition, file->partition, sizeof(file->partition));
    memcpy(renewal.ticket.ticket, file->ticket, file->ticket_size);
    renewal.ticket.ticket_size = file->ticket_size;
    tickets_renewal_request(&renewal, &request, &login);
    if (!cli_role_is_of_partition(file->role)) {
        request.partition = (ProtobufCBinaryData){0};
    }
    request.ticket_left_ms =
        file->accepted_until_unix_ms > now_unix_ms ? file->accepted_until_unix_ms - now_unix_ms : 1;
    login.lifetime_s = lifetime_s;
    login.unless_locked = true;
    err = client_call(cli->handle, &request, &response);
    if (err == QH_OK) {
        err = tickets_take_ticket(response, &renewal.ticket);
        revision = response->revision;
    } else if (err == QH_EINVAL && file->role >= QUADHSM__ROLE__ROLE_AUDITOR) {
        /* An older node renews no ticket of an auditor or a monitor, so the kept one serves. */
        renewal.ticket.ends_ms = clock_monotonic_ms() + request.ticket_left_ms;
        err = QH_OK;
    }
    if (err == QH_OK) {
        *ret_ticket = renewal.ticket;
        *ret_revision = revision;
    }
    sodium_memzero(&renewal, sizeof(renewal));
    return err;
}

/* A node does not say why it refuses a ticket. */
const char *kept_refusal(enum qh_err err)
{
    switch ((int)err) {
    case QH_ETICKET:
        return "the cluster no longer accepts the ticket, for example because the password has "
               "changed, the user was removed, or the cluster was restored";
    case QH_EPINLOCKED:
        return "wrong passwords have locked the role or the user";
    case QH_ENOTFOUND:
        return "the partition was deleted, or this client may no longer use it";
    case QH_EPERM:
        return "this client may no longer log in with this role";
    case QH_ENOTENROLLED:
        return "this client was revoked";
    default:
        return NULL;
    }
}

/* ---- resuming ---- */

/* Append an option for a shell to @text, unless @value is NULL or empty. */
static void add_option(char text[NEXT_ROOM], const char *name, const char *value)
{
    MEMORY_SCOPED char *quoted = value != NULL && value[0] != '\0' ? ssh_quote(value) : NULL;

    if (quoted != NULL) {
        (void)text_append(text, NEXT_ROOM, " --%s %s", name, quoted);
    }
}

static void advise_login(const struct cli *cli, const struct ticket_file *file,
                         char ret_text[NEXT_ROOM])
{
    (void)snprintf(ret_text, NEXT_ROOM, "log in again with `quadhsm login --role %s",
                   cli_role_word((int)file->role));
    add_option(ret_text, "partition", file->partition_name);
    add_option(ret_text, "user", file->user);
    add_option(ret_text, "config", options_maybe_text(&cli->options, "config"));
    (void)text_append(ret_text, NEXT_ROOM, "`%s",
                      file->user[0] != '\0' ? ", and --user-key if the user has a key" : "");
}

static int fail_ended(struct cli *cli, const struct ticket_folder *folder,
                      const struct ticket_file *file, enum qh_err err, const char *reason)
{
    char title[KEPT_TITLE_ROOM], next[NEXT_ROOM], detail[DETAIL_ROOM];
    bool removed = ticket_file_remove(folder, file) == QH_OK;

    if (err == QH_EPINLOCKED) {
        (void)snprintf(next, sizeof(next), "ask an officer to run `quadhsm %s unlock`",
                       file->user[0] != '\0' ? "user" : "role");
    } else if (err == QH_ENOTENROLLED) {
        (void)snprintf(next, sizeof(next), "ask an officer for a new client");
        cli->revoked = true;
    } else {
        advise_login(cli, file, next);
        err = QH_ETICKET;
    }
    (void)snprintf(detail, sizeof(detail), "%s\nthe ticket %s; %s", reason,
                   removed ? "is removed" : "cannot be removed", next);
    return output_fail(&cli->output, err, detail, "using the login of %s", kept_title(file, title));
}

static int resume(struct cli *cli, const struct ticket_folder *folder,
                  const struct ticket_file *file, struct quadhsm_token *token)
{
    char title[KEPT_TITLE_ROOM], when[OUTPUT_TIME_ROOM], reason[96];
    struct client_ticket ticket;
    uint64_t revision = 0;
    enum qh_err err;

    if (kept_has_expired(file, clock_unix_ms())) {
        (void)snprintf(reason, sizeof(reason), "it expired at %s UTC",
                       output_time(file->ends_unix_ms / 1000u, TIME_SECOND, when));
        return fail_ended(cli, folder, file, QH_ETICKET, reason);
    }
    err = kept_exchange(cli, file, 0, &ticket, &revision);
    if (err != QH_OK) {
        return kept_refusal(err) != NULL
                   ? fail_ended(cli, folder, file, err, kept_refusal(err))
                   : cli_fail(cli, (int)err, "logging in as %s", kept_title(file, title));
    }
    if (cli_role_is_of_partition(file->role)) {
        token_set_login(token, (enum quadhsm_role)file->role, file->user, &ticket, revision);
    } else {
        memcpy(cli->so_ticket, ticket.ticket, ticket.ticket_size);
        cli->so_ticket_size = ticket.ticket_size;
        cli->so_ticket_left_ms = tickets_left_ms(&ticket);
        sodium_memzero(&ticket, sizeof(ticket));
    }
    return EXIT_DONE;
}

static bool find(struct cli *cli, const struct ticket_folder *folder, Quadhsm__Role role,
                 struct quadhsm_token *token, struct ticket_file *ret_file)
{
    const char *user = options_text(&cli->options, "user");
    struct client_ticket of_token;
    enum qh_err err;

    *ret_file = (struct ticket_file){.role = role};
    kept_owner(cli, ret_file->owner);
    if (cli_role_is_of_partition(role)) {
        client_token_ticket(token, &of_token);
        memcpy(ret_file->partition, of_token.partition, sizeof(ret_file->partition));
        sodium_memzero(&of_token, sizeof(of_token));
    }
    err = ticket_file_read(folder, ret_file);
    if (err == QH_ECORRUPT) {
        cli_notice(cli, "the kept login of %s was damaged, and is removed",
                   cli_role_name((int)role));
    }
    return err == QH_OK && (user == NULL || strcmp(user, ret_file->user) == 0);
}

/* A folder that is not private stops no command, because any user can take its name in /tmp. */
int kept_resume(struct cli *cli, const Quadhsm__Role *roles, struct quadhsm_token *token,
                bool *ret_found)
{
    SCOPED(ticket_folder_close) struct ticket_folder folder = {.fd = -1};
    struct ticket_file file;
    int status = EXIT_DONE;
    enum qh_err err = ticket_folder_open(false, &folder);

    *ret_found = false;
    if (err == QH_EPERM) {
        cli_notice(cli, "the logins in %s are ignored: %s", folder.path, folder.fault);
    }
    for (; err == QH_OK && !*ret_found && *roles != QUADHSM__ROLE__ROLE_NONE; roles++) {
        *ret_found = find(cli, &folder, *roles, token, &file);
    }
    if (*ret_found) {
        status = resume(cli, &folder, &file, token);
    }
    sodium_memzero(&file, sizeof(file));
    return status;
}

void kept_forget_revoked(struct cli *cli)
{
    uint8_t owner[TICKET_FILE_OWNER_SIZE];
    struct ticket_file *files = NULL;
    SCOPED(ticket_folder_close) struct ticket_folder folder = {.fd = -1};
    char title[KEPT_TITLE_ROOM];
    size_t count = 0;

    if (!cli->revoked || cli->handle == NULL || ticket_folder_open(false, &folder) != QH_OK) {
        return;
    }
    kept_owner(cli, owner);
    if (ticket_files_list(&folder, owner, &files, &count) == QH_OK) {
        for (size_t i = 0; i < count; i++) {
            if (ticket_file_remove(&folder, &files[i]) == QH_OK) {
                cli_notice(cli, "the kept login of %s is removed", kept_title(&files[i], title));
            }
        }
    }
    ticket_files_free(files);
}
