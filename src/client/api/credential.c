/* Logins with the credentials of programs. */
#include "client/api/credential.h"

#include <stdio.h>
#include <string.h>

#include "client/call/latest.h"
#include "client/api/token.h"
#include "client/call/call.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

_Static_assert(CREDENTIAL_TOKEN_LENGTH_MAX == CREDENTIAL_TEXT_SIZE_MAX, "the same everywhere");
_Static_assert(CREDENTIAL_CHAIN_MAX == CREDENTIAL_CERTIFICATES_MAX, "the same everywhere");

static bool is_complete(const Quadhsm__Response *response, bool signs)
{
    const Quadhsm__CredentialLoginDone *done = response->credential_login;

    return response->result_case == QUADHSM__RESPONSE__RESULT_CREDENTIAL_LOGIN &&
           done->partition.len == PARTITION_ID_SIZE &&
           (done->role == QUADHSM__ROLE__ROLE_CO || done->role == QUADHSM__ROLE__ROLE_CU) &&
           done->signing_key.len == (signs ? CREDENTIAL_SIGNING_KEY_SIZE : 0) &&
           done->session_token.len <= CREDENTIAL_TOKEN_LENGTH_MAX;
}

static void describe(const Quadhsm__CredentialLoginDone *done, struct credential_caller *ret_caller)
{
    memset(ret_caller, 0, sizeof *ret_caller);
    memcpy(ret_caller->partition_id, done->partition.data, PARTITION_ID_SIZE);
    (void)snprintf(ret_caller->partition, sizeof ret_caller->partition, "%s", done->partition_name);
    (void)snprintf(ret_caller->user, sizeof ret_caller->user, "%s", done->user);
    (void)snprintf(ret_caller->id, sizeof ret_caller->id, "%s", done->id);
    ret_caller->role = (enum quadhsm_role)done->role;
    ret_caller->created_unix_s = done->created_unix_s;
    ret_caller->ends_unix_s = done->ends_unix_s;
    ret_caller->session_ends_unix_s = done->session_ends_unix_s;
    if (done->signing_key.len > 0) {
        memcpy(ret_caller->signing_key, done->signing_key.data, CREDENTIAL_SIGNING_KEY_SIZE);
    }
    if (done->session_token.len > 0) {
        memcpy(ret_caller->session_token, done->session_token.data, done->session_token.len);
    }
}

static int open_token(struct quadhsm *handle, const Quadhsm__Response *response, bool signs,
                      struct quadhsm_token **ret_token, struct credential_caller *ret_caller)
{
    const Quadhsm__CredentialLoginDone *done = response->credential_login;
    struct client_ticket ticket;
    int error;

    if (!is_complete(response, signs) ||
        tickets_take(done->ticket, done->lifetime_ms, done->folder, &ticket) != QH_OK) {
        return error_public(QH_EMALFORMED);
    }
    error = quadhsm_token_open(handle, done->partition.data, ret_token);
    if (error == QUADHSM_OK) {
        memcpy(ticket.partition, done->partition.data, PARTITION_ID_SIZE);
        token_set_login(*ret_token, (enum quadhsm_role)done->role, done->user, &ticket,
                        response->revision);
        describe(done, ret_caller);
    }
    return error;
}

static int log_in(struct quadhsm *handle, Quadhsm__CredentialLogin *login,
                  struct quadhsm_token **ret_token, struct credential_caller *ret_caller)
{
    struct call_options usual = call_options_of_thread();
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Response *response;
    enum qh_err err;
    int error;

    request.level = QUADHSM__LEVEL__LEVEL_SESSION; /* the handle's level may need a majority */
    request.op_case = QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN;
    request.credential_login = login;
    call_options_set(
        (struct call_options){.deadline_ms = usual.deadline_ms, .end_ms = latest_end_ms(handle)});
    err = client_call(handle, &request, &response);
    call_options_set(usual);
    if (err != QH_OK && login->user[0] == '\0') {
        error_drop_client(); /* a gateway passes the detail on to a stranger */
    }
    if (err != QH_OK) {
        return error_public(err == QH_ENOQUORUM ? latest_doubt(QH_EPIN) : err);
    }
    error = open_token(handle, response, login->access_key_id.len > 0, ret_token, ret_caller);
    wire_message_free(&response->base);
    return error;
}

int credential_login_token(struct quadhsm *handle, struct bytes secret,
                           struct quadhsm_token **ret_token, struct credential_caller *ret_caller)
{
    Quadhsm__CredentialLogin login;

    quadhsm__credential_login__init(&login);
    error_clear();
    if (secret.size == 0 || secret.size > CREDENTIAL_TOKEN_LENGTH_MAX) {
        error_set_detail("a token has 1 to %u characters", CREDENTIAL_TOKEN_LENGTH_MAX);
        return QUADHSM_EPIN;
    }
    login.token = message_bytes(secret.base, secret.size);
    return log_in(handle, &login, ret_token, ret_caller);
}

int credential_login_certificate(struct quadhsm *handle, const struct bytes *chain, size_t count,
                                 struct quadhsm_token **ret_token,
                                 struct credential_caller *ret_caller)
{
    ProtobufCBinaryData certificates[CREDENTIAL_CHAIN_MAX];
    Quadhsm__CredentialLogin login;

    quadhsm__credential_login__init(&login);
    error_clear();
    if (count == 0 || count > CREDENTIAL_CHAIN_MAX) {
        error_set_detail("a chain has 1 to %u certificates", CREDENTIAL_CHAIN_MAX);
        return QUADHSM_EPIN;
    }
    for (size_t i = 0; i < count; i++) {
        certificates[i] = message_bytes(chain[i].base, chain[i].size);
    }
    login.chain = certificates;
    login.n_chain = count;
    return log_in(handle, &login, ret_token, ret_caller);
}

int credential_login_jwt(struct quadhsm *handle, struct bytes jwt, struct quadhsm_token **ret_token,
                         struct credential_caller *ret_caller)
{
    Quadhsm__CredentialLogin login;

    quadhsm__credential_login__init(&login);
    error_clear();
    login.jwt = message_bytes(jwt.base, jwt.size);
    return log_in(handle, &login, ret_token, ret_caller);
}

int credential_login_access_key(struct quadhsm *handle, const struct credential_scope *scope,
                                struct quadhsm_token **ret_token,
                                struct credential_caller *ret_caller)
{
    Quadhsm__CredentialLogin login;

    quadhsm__credential_login__init(&login);
    error_clear();
    login.access_key_id = message_bytes(scope->access_key_id, strlen(scope->access_key_id));
    login.region = message_bytes(scope->region, strlen(scope->region));
    login.day = scope->day;
    return log_in(handle, &login, ret_token, ret_caller);
}

int credential_login_client(struct quadhsm *handle, const char *partition, const char *user,
                            struct quadhsm_token **ret_token, struct credential_caller *ret_caller)
{
    Quadhsm__CredentialLogin login;

    error_clear();
    if (partition == NULL || partition[0] == '\0' || user == NULL || user[0] == '\0') {
        error_set_detail("this login needs the names of a partition and of a user");
        return QUADHSM_EINVAL;
    }
    quadhsm__credential_login__init(&login);
    login.partition = wire_borrow(partition);
    login.user = wire_borrow(user);
    return log_in(handle, &login, ret_token, ret_caller);
}
