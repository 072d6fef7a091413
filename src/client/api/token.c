/* Partitions, logins and PINs. */
#include "client/api/token.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/api/functions.h"
#include "client/api/login_user.h"
#include "client/call/call.h"
#include "client/cluster/handle.h"
#include "client/cluster/process.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

_Static_assert(QUADHSM_PARTITION_ID_SIZE == PARTITION_ID_SIZE, "the same everywhere");
_Static_assert(QUADHSM_OBJECT_ID_SIZE == OBJECT_ID_SIZE, "the same everywhere");

struct quadhsm_token {
    struct quadhsm *handle;
    uint64_t number; /* never used again in this process */
    struct tickets login;
    atomic_uint logouts; /* by the application, as opposed to tickets that have ended */
    char user[USER_NAME_LENGTH_MAX + 1]; /* the logged-in user; "" for the role's PIN */
};

static atomic_uint_least64_t numbers;

/* These hold the result of this thread's last quadhsm_login_context(). */
static _Thread_local uint64_t context_number;
static _Thread_local struct client_ticket context;

int impl_quadhsm_token_open(struct quadhsm *handle, const uint8_t *partition_id,
                            struct quadhsm_token **ret_token)
{
    struct quadhsm_token *token;

    error_clear();
    if (partition_id == NULL) {
        return QUADHSM_EINVAL;
    }
    token = calloc(1, sizeof *token);
    if (token == NULL) {
        return QUADHSM_ENOMEM;
    }
    token->handle = handle;
    token->number = atomic_fetch_add(&numbers, 1) + 1;
    memcpy(token->login.ticket.partition, partition_id, PARTITION_ID_SIZE);
    process_enter();
    tickets_link(handle, &token->login);
    *ret_token = token;
    return QUADHSM_OK;
}

void impl_quadhsm_token_close(struct quadhsm_token *token)
{
    process_enter();
    if (!handle_is_broken(token->handle)) {
        tickets_unlink(token->handle, &token->login);
    }
    sodium_memzero(token, sizeof *token);
    free(token);
}

bool token_has_ready_node(const struct quadhsm_token *token)
{
    bool ready;

    handle_lock(token->handle);
    ready = endpoints_any_ready(&token->handle->endpoints);
    handle_unlock(token->handle);
    return ready;
}

struct quadhsm *token_handle(const struct quadhsm_token *token)
{
    return token->handle;
}

void client_token_ticket(struct quadhsm_token *token, struct client_ticket *ret_ticket)
{
    handle_lock(token->handle);
    *ret_ticket = token->login.ticket;
    handle_unlock(token->handle);
}

const char *token_folder(struct quadhsm_token *token, char ret_folder[KEY_NAME_FOLDER_SIZE_MAX + 1])
{
    handle_lock(token->handle);
    memcpy(ret_folder, token->login.ticket.folder, sizeof token->login.ticket.folder);
    handle_unlock(token->handle);
    return ret_folder;
}

enum quadhsm_role impl_quadhsm_token_role(struct quadhsm_token *token)
{
    enum quadhsm_role role;

    handle_lock(token->handle);
    role = token->login.role;
    handle_unlock(token->handle);
    return role;
}

void impl_quadhsm_logout(struct quadhsm_token *token)
{
    atomic_fetch_add(&token->logouts, 1);
    tickets_end(token->handle, &token->login);
}

/* Log out, unless a new login has replaced the ticket @used. */
static void ticket_ended(struct quadhsm_token *token, const struct client_ticket *used)
{
    bool same;

    handle_lock(token->handle);
    same = used->ticket_size == token->login.ticket.ticket_size &&
           sodium_memcmp(used->ticket, token->login.ticket.ticket, used->ticket_size) == 0;
    handle_unlock(token->handle);
    if (same) {
        tickets_end(token->handle, &token->login);
    }
}

void token_lend_ticket(struct quadhsm_token *token, Quadhsm__Request *request,
                       struct client_ticket *ret_ticket)
{
    handle_lock(token->handle);
    *ret_ticket = token->login.ticket;
    if (kind_uses_keys(request) && token->login.revision > request->min_revision) {
        request->min_revision = token->login.revision;
    }
    handle_unlock(token->handle);
    request->partition = message_bytes(ret_ticket->partition, sizeof ret_ticket->partition);
    request->ticket = message_bytes(ret_ticket->ticket, ret_ticket->ticket_size);
    request->ticket_left_ms = tickets_left_ms(ret_ticket);
}

void token_take_ticket_back(struct quadhsm_token *token, Quadhsm__Request *request,
                            struct client_ticket *ticket, enum qh_err err)
{
    request->partition = request->ticket = (ProtobufCBinaryData){0};
    if (err == QH_ETICKET && ticket->ticket_size > 0) {
        ticket_ended(token, ticket);
    }
    sodium_memzero(ticket, sizeof *ticket);
}

QH_RESULT token_call(struct quadhsm_token *token, Quadhsm__Request *request,
                     Quadhsm__Response **ret_response)
{
    struct client_ticket ticket;
    Quadhsm__Response *response;
    enum qh_err err;

    token_lend_ticket(token, request, &ticket);
    err = client_call(token->handle, request, &response);
    if (err == QH_OK && ret_response != NULL) {
        *ret_response = response;
    } else if (err == QH_OK) {
        wire_message_free(&response->base);
    }
    token_take_ticket_back(token, request, &ticket, err);
    return err;
}

void token_call_ahead(struct quadhsm_token *token, struct token_ahead *ahead)
{
    token_lend_ticket(token, &ahead->request, &ahead->ticket);
    ahead->call = client_call_ahead(token->handle, &ahead->request);
    if (ahead->call == NULL) {
        token_take_ticket_back(token, &ahead->request, &ahead->ticket, QH_OK);
    }
}

QH_RESULT token_call_collect(struct quadhsm_token *token, struct token_ahead *ahead,
                             Quadhsm__Response **ret_response)
{
    enum qh_err err = client_call_collect(ahead->call, ret_response);

    ahead->call = NULL;
    token_take_ticket_back(token, &ahead->request, &ahead->ticket, err);
    return err;
}

void token_call_cancel(struct quadhsm_token *token, struct token_ahead *ahead)
{
    if (ahead->call != NULL) {
        client_call_cancel(ahead->call);
        ahead->call = NULL;
        token_take_ticket_back(token, &ahead->request, &ahead->ticket, QH_OK);
    }
}

/* ---- partitions ---- */

static void describe(const Quadhsm__Slot *slot, struct quadhsm_partition *ret)
{
    memset(ret, 0, sizeof *ret);
    memcpy(ret->id, slot->partition.data, PARTITION_ID_SIZE);
    (void)snprintf(ret->name, sizeof ret->name, "%s", slot->name);
    (void)snprintf(ret->serial, sizeof ret->serial, "%s", slot->serial);
    ret->po_ready = slot->po_ready;
    ret->co_ready = slot->co_ready;
    ret->cu_ready = slot->cu_ready;
    ret->po_tries = slot->po_tries;
    ret->po_tries_left = slot->po_tries_left;
    ret->co_tries = slot->co_tries;
    ret->co_tries_left = slot->co_tries_left;
    ret->cu_tries = slot->cu_tries;
    ret->cu_tries_left = slot->cu_tries_left;
    ret->claimable = slot->claimable;
}

/* An older node sends neither field, which means that the client has every role. */
static void describe_roles(const Quadhsm__Slot *slot, struct token_partition *ret)
{
    const unsigned every = 1u << QUADHSM_PO | 1u << QUADHSM_CO | 1u << QUADHSM_CU;

    ret->roles = slot->roles == 0 ? every : slot->roles & every;
    ret->user_role = slot->user_role == QUADHSM__ROLE__ROLE_CU ? QUADHSM_CU : QUADHSM_CO;
}

static QH_RESULT describe_all(const Quadhsm__SlotList *slots, struct token_partition **ret_list,
                              size_t *ret_count)
{
    struct token_partition *list = calloc(slots->n_slots + 1, sizeof *list);

    if (list == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < slots->n_slots; i++) {
        if (slots->slots[i]->partition.len != PARTITION_ID_SIZE) {
            free(list);
            return QH_EMALFORMED;
        }
        describe(slots->slots[i], &list[i].public);
        describe_roles(slots->slots[i], &list[i]);
        allowed_read(slots->slots[i]->rules, slots->slots[i]->abilities, &list[i].allowed);
    }
    *ret_list = list;
    *ret_count = slots->n_slots;
    return QH_OK;
}

/* An application cannot list the policy, but the state of the audit trail says whether there is
 * one. */
bool token_has_approvals(const struct quadhsm_token *token)
{
    Quadhsm__ClusterStatus status = QUADHSM__CLUSTER_STATUS__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(CLUSTER_STATUS, cluster_status, &status);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;

    if (client_call(token->handle, &request, &response) != QH_OK) {
        return false;
    }
    return response->result_case == QUADHSM__RESPONSE__RESULT_CLUSTER &&
           response->cluster->audit != NULL && response->cluster->audit->held;
}

/* A majority confirms a list that lacks the partition @wanted, which may be "". */
static int list_partitions(struct quadhsm *handle, const char *wanted,
                           struct token_partition **ret_list, size_t *ret_count)
{
    Quadhsm__Slots slots = QUADHSM__SLOTS__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(SLOTS, slots, &slots);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    slots.wanted = message_bytes(wanted, strnlen(wanted, PARTITION_NAME_LENGTH_MAX + 1));
    err = client_call(handle, &request, &response);
    if (err != QH_OK) {
        return error_public(err);
    }
    err = response->result_case == QUADHSM__RESPONSE__RESULT_SLOTS
              ? describe_all(response->slots, ret_list, ret_count)
              : QH_EMALFORMED;
    return error_public(err);
}

int token_partitions(struct quadhsm *handle, struct token_partition **ret_list, size_t *ret_count)
{
    return list_partitions(handle, "", ret_list, ret_count);
}

int token_fixes_keys(struct quadhsm_token *token, bool *ret_fixes)
{
    MEMORY_SCOPED struct token_partition *list = NULL;
    struct client_ticket ticket;
    size_t count = 0;
    int error = token_partitions(token->handle, &list, &count);

    if (error != QUADHSM_OK) {
        return error;
    }
    client_token_ticket(token, &ticket);
    *ret_fixes = false;
    for (size_t i = 0; i < count; i++) {
        if (memcmp(list[i].public.id, ticket.partition, PARTITION_ID_SIZE) == 0) {
            *ret_fixes = list[i].allowed.fixed_keys;
        }
    }
    sodium_memzero(&ticket, sizeof ticket);
    return QUADHSM_OK;
}

int impl_quadhsm_partitions(struct quadhsm *handle, struct quadhsm_partition **ret_list,
                            size_t *ret_count)
{
    MEMORY_SCOPED struct token_partition *described = NULL;
    struct quadhsm_partition *list;
    size_t count;
    int error = token_partitions(handle, &described, &count);

    if (error != QUADHSM_OK) {
        return error;
    }
    list = calloc(count + 1, sizeof *list);
    for (size_t i = 0; list != NULL && i < count; i++) {
        list[i] = described[i].public;
    }
    if (list == NULL) {
        return QUADHSM_ENOMEM;
    }
    *ret_list = list;
    *ret_count = count;
    return QUADHSM_OK;
}

int impl_quadhsm_token_open_name(struct quadhsm *handle, const char *name,
                                 struct quadhsm_token **ret_token)
{
    MEMORY_SCOPED struct token_partition *list = NULL;
    size_t count;
    int error = list_partitions(handle, name, &list, &count);

    if (error != QUADHSM_OK) {
        return error;
    }
    error = QUADHSM_ENOTFOUND;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].public.name, name) == 0) {
            error = quadhsm_token_open(handle, list[i].public.id, ret_token);
            break;
        }
    }
    if (error == QUADHSM_ENOTFOUND) {
        error_set_detail("this client may use no partition \"%s\"", name);
        error_set_reason(DETAIL_REASON_PARTITION_DENIED);
        handle_name_client(handle, QH_ENOTFOUND);
    }
    return error;
}

/* ---- logins ---- */

/* Send a login request without changing the token's current login. Returns the ticket, and the
 * first revision at which nodes know the login. */
static QH_RESULT ask_ticket(struct quadhsm_token *token, Quadhsm__Request *request,
                            struct client_ticket *ret_ticket, uint64_t *ret_revision)
{
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err = token_call(token, request, &response);

    /* The PIN was changed while the node checked it, so the node has decided and counted nothing.
     */
    for (unsigned i = 1; err == QH_ECONFLICT && i < TOKEN_LOGIN_ATTEMPTS_MAX; i++) {
        err = token_call(token, request, &response);
    }
    if (err != QH_OK) {
        return err;
    }
    err = tickets_take_ticket(response, ret_ticket);
    if (err == QH_OK) {
        memcpy(ret_ticket->partition, token->login.ticket.partition, PARTITION_ID_SIZE);
        *ret_revision = response->revision;
    }
    return err;
}

/* Ask for a ticket with the PIN of @role. If a user is logged in to the token, @pin is that user's
 * password and authorizes one more operation. */
static QH_RESULT log_in(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                        size_t pin_size, struct client_ticket *ret_ticket, uint64_t *ret_revision)
{
    Quadhsm__Login login = QUADHSM__LOGIN__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(LOGIN, login, &login);

    if (pin_size > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    if (pin_size == 0) {
        error_set_detail("no PIN was given");
        return QH_EPIN; /* a node would take an empty PIN for a renewal */
    }
    login.role = (Quadhsm__Role)role;
    login.pin = message_bytes(pin, pin_size);
    return ask_ticket(token, &request, ret_ticket, ret_revision);
}

static QH_RESULT log_in_user(struct quadhsm_token *token, const struct login_user *user,
                             struct client_ticket *ret_ticket, uint64_t *ret_revision)
{
    Quadhsm__Request request;
    Quadhsm__UserLogin login;

    login_user_request(user, &login, &request);
    return ask_ticket(token, &request, ret_ticket, ret_revision);
}

static bool role_valid(enum quadhsm_role role)
{
    return role == QUADHSM_PO || role == QUADHSM_CO || role == QUADHSM_CU;
}

void token_set_login(struct quadhsm_token *token, enum quadhsm_role role, const char *user,
                     struct client_ticket *ticket, uint64_t revision)
{
    handle_lock(token->handle);
    (void)snprintf(token->user, sizeof token->user, "%s", user);
    handle_unlock(token->handle);
    tickets_set(token->handle, &token->login, role, ticket, revision);
}

int token_login_user(struct quadhsm_token *token, const struct login_user *user)
{
    enum quadhsm_role role = (enum quadhsm_role)user->role;
    struct client_ticket ticket;
    uint64_t revision;
    enum qh_err err;

    if (!role_valid(role) || strlen(user->name) > USER_NAME_LENGTH_MAX) {
        return QUADHSM_EINVAL;
    }
    if (user->password_size > PIN_SIZE_MAX) {
        return QUADHSM_EPINRANGE;
    }
    if (quadhsm_token_role(token) != QUADHSM_ROLE_NONE) {
        return QUADHSM_EEXIST;
    }
    err = log_in_user(token, user, &ticket, &revision);
    if (err == QH_OK) {
        token_set_login(token, role, user->name, &ticket, revision);
    }
    return error_public(err);
}

int impl_quadhsm_login_user(struct quadhsm_token *token, enum quadhsm_role role, const char *user,
                            const void *password, size_t password_size)
{
    struct login_user login = {.name = user,
                               .role = (Quadhsm__Role)role,
                               .password = password,
                               .password_size = password_size};

    error_clear();
    if (user == NULL || user[0] == '\0') {
        return QUADHSM_EINVAL;
    }
    if (password == NULL || password_size == 0) {
        error_set_detail("no password was given");
        return QUADHSM_EPIN;
    }
    return token_login_user(token, &login);
}

const char *token_configured_user(const struct quadhsm_token *token)
{
    const char *name = token->handle->config->user_name;

    return name[0] != '\0' ? name : NULL;
}

/* The configuration can name a user for applications that know only roles. */
static const char *configured_user(const struct quadhsm_token *token, enum quadhsm_role role)
{
    return role != QUADHSM_PO ? token_configured_user(token) : NULL;
}

int impl_quadhsm_login(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                       size_t pin_size)
{
    struct client_ticket ticket;
    uint64_t revision;
    enum qh_err err;

    error_clear();
    if (!role_valid(role)) {
        return QUADHSM_EINVAL;
    }
    if (configured_user(token, role) != NULL) {
        return quadhsm_login_user(token, role, configured_user(token, role), pin, pin_size);
    }
    if (quadhsm_token_role(token) != QUADHSM_ROLE_NONE) {
        return QUADHSM_EEXIST;
    }
    err = log_in(token, role, pin, pin_size, &ticket, &revision);
    if (err == QH_OK) {
        token_set_login(token, role, "", &ticket, revision);
    }
    return error_public(err);
}

void token_take_login(struct quadhsm_token *token, struct token_login *ret_login)
{
    process_enter();
    handle_lock(token->handle);
    ret_login->role = token->login.role;
    ret_login->ticket = token->login.ticket;
    ret_login->revision = token->login.revision;
    memcpy(ret_login->user, token->user, sizeof ret_login->user);
    handle_unlock(token->handle);
    if (!login_user_digest(handle_context(token->handle), true, ret_login->certificate)) {
        ret_login->role = QUADHSM_ROLE_NONE;
    }
    quadhsm_logout(token);
}

bool token_give_login(struct quadhsm_token *token, const struct token_login *login)
{
    struct client_ticket ticket = login->ticket;
    uint8_t certificate[32];
    bool good = login->role != QUADHSM_ROLE_NONE && clock_monotonic_ms() < ticket.renew_ms &&
                login_user_digest(handle_context(token->handle), true, certificate) &&
                sodium_memcmp(certificate, login->certificate, sizeof certificate) == 0;

    if (good) {
        token_set_login(token, login->role, login->user, &ticket, login->revision);
    }
    sodium_memzero(&ticket, sizeof ticket);
    return good;
}

int impl_quadhsm_login_context(struct quadhsm_token *token, const void *pin, size_t pin_size)
{
    enum quadhsm_role role = quadhsm_token_role(token);
    uint64_t revision;
    enum qh_err err;

    error_clear();
    context_number = 0;
    if (role == QUADHSM_ROLE_NONE) {
        return QUADHSM_ENOLOGIN;
    }
    err = log_in(token, role, pin, pin_size, &context, &revision);
    if (err == QH_OK) {
        context_number = token->number;
    }
    return error_public(err);
}

void token_take_context(const struct quadhsm_token *token, struct client_ticket *ret_context)
{
    ret_context->ticket_size = 0;
    if (context_number == token->number) {
        *ret_context = context;
        context_number = 0;
        sodium_memzero(&context, sizeof context);
    }
}

void token_put_context(const struct quadhsm_token *token, const struct client_ticket *put)
{
    context = *put;
    context_number = put->ticket_size > 0 ? token->number : 0;
}

/* ---- PINs ---- */

int token_init_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                   size_t pin_size, uint32_t overlap_s)
{
    Quadhsm__RoleInit init = QUADHSM__ROLE_INIT__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(ROLE_INIT, role_init, &init);

    error_clear();
    if (!role_valid(role)) {
        return QUADHSM_EINVAL;
    }
    if (pin_size > PIN_SIZE_MAX) {
        return QUADHSM_EPINRANGE;
    }
    init.role = (Quadhsm__Role)role;
    init.pin = message_bytes(pin, pin_size);
    init.overlap_s = overlap_s;
    return error_public(token_call(token, &request, NULL));
}

int impl_quadhsm_init_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                          size_t pin_size)
{
    return token_init_pin(token, role, pin, pin_size, 0);
}

/* The login before a change of its PIN. Afterwards, any other call of the token may end it. */
struct earlier_login {
    enum quadhsm_role role;
    unsigned logouts;
};

static struct earlier_login earlier_login_of(struct quadhsm_token *token)
{
    unsigned logouts = atomic_load(&token->logouts);

    return (struct earlier_login){.role = quadhsm_token_role(token), .logouts = logouts};
}

/* Returns false if another thread has logged out, or has logged in as another role. */
static bool is_still_wanted(struct quadhsm_token *token, struct earlier_login earlier)
{
    enum quadhsm_role role = quadhsm_token_role(token);

    return atomic_load(&token->logouts) == earlier.logouts &&
           (role == earlier.role || role == QUADHSM_ROLE_NONE);
}

/* A new PIN ends all logins with the old one. Log in again, so that the caller stays logged in. */
static void log_in_again(struct quadhsm_token *token, struct earlier_login earlier,
                         const char *name, const void *pin, size_t pin_size)
{
    const struct login_user user = {.name = name,
                                    .role = (Quadhsm__Role)earlier.role,
                                    .password = pin,
                                    .password_size = pin_size};
    struct client_ticket ticket;
    uint64_t revision;
    enum qh_err err;

    if (!is_still_wanted(token, earlier)) {
        return;
    }
    tickets_end(token->handle, &token->login);
    err = name[0] != '\0' ? log_in_user(token, &user, &ticket, &revision)
                          : log_in(token, earlier.role, pin, pin_size, &ticket, &revision);
    if (err == QH_OK && is_still_wanted(token, earlier)) {
        token_set_login(token, earlier.role, name, &ticket, revision);
    }
    sodium_memzero(&ticket, sizeof ticket);
}

/* Find the owner of the PIN: the logged-in user, or else the configured user, or else "" for the
 * role itself. */
static void find_user(struct quadhsm_token *token, enum quadhsm_role role,
                      char ret_user[USER_NAME_LENGTH_MAX + 1])
{
    const char *configured = configured_user(token, role);

    handle_lock(token->handle);
    (void)snprintf(ret_user, USER_NAME_LENGTH_MAX + 1, "%s",
                   token->login.role == role ? token->user
                   : configured != NULL      ? configured
                                             : "");
    handle_unlock(token->handle);
}

/* @user is not "". */
static QH_RESULT set_password(struct quadhsm_token *token, enum quadhsm_role role, char *user,
                              ProtobufCBinaryData old_password, ProtobufCBinaryData new_password)
{
    Quadhsm__UserPasswd passwd;
    Quadhsm__Request request = MESSAGE_REQUEST(USER_PASSWD, user_passwd, &passwd);

    quadhsm__user_passwd__init(&passwd);
    passwd.name = user;
    passwd.role = (Quadhsm__Role)role;
    passwd.old_password = old_password;
    passwd.new_password = new_password;
    return token_call(token, &request, NULL);
}

int token_set_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *old_pin,
                  size_t old_size, const void *new_pin, size_t new_size, uint32_t overlap_s)
{
    Quadhsm__RolePasswd passwd = QUADHSM__ROLE_PASSWD__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(ROLE_PASSWD, role_passwd, &passwd);
    const struct earlier_login earlier = earlier_login_of(token);
    enum qh_err err;

    error_clear();
    if (!role_valid(role)) {
        return QUADHSM_EINVAL;
    }
    if (old_size > PIN_SIZE_MAX || new_size > PIN_SIZE_MAX) {
        return QUADHSM_EPINRANGE;
    }
    passwd.role = (Quadhsm__Role)role;
    passwd.old_pin = message_bytes(old_pin, old_size);
    passwd.new_pin = message_bytes(new_pin, new_size);
    passwd.overlap_s = overlap_s;
    err = token_call(token, &request, NULL);
    if (err == QH_OK && earlier.role == role && new_size > 0) {
        log_in_again(token, earlier, "", new_pin, new_size);
    }
    return error_public(err);
}

int impl_quadhsm_set_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *old_pin,
                         size_t old_size, const void *new_pin, size_t new_size)
{
    char user[USER_NAME_LENGTH_MAX + 1];
    const struct earlier_login earlier = earlier_login_of(token);
    enum qh_err err;

    find_user(token, role, user);
    if (user[0] == '\0') {
        return token_set_pin(token, role, old_pin, old_size, new_pin, new_size, 0);
    }
    error_clear();
    if (old_size > PIN_SIZE_MAX || new_size > PIN_SIZE_MAX) {
        return QUADHSM_EPINRANGE;
    }
    err = set_password(token, role, user, message_bytes(old_pin, old_size),
                       message_bytes(new_pin, new_size));
    if (err == QH_OK && earlier.role == role) {
        log_in_again(token, earlier, user, new_pin, new_size);
    }
    return error_public(err);
}

int impl_quadhsm_init_token(struct quadhsm_token *token, const void *pin, size_t pin_size,
                            const char *label)
{
    Quadhsm__PartitionInit init;
    Quadhsm__Request request = MESSAGE_REQUEST(PARTITION_INIT, partition_init, &init);
    char name[PARTITION_NAME_LENGTH_MAX + 1] = "";
    enum qh_err err;

    error_clear();
    if (pin_size > PIN_SIZE_MAX) {
        return QUADHSM_EPINRANGE;
    }
    if (label != NULL) {
        size_t length = strlen(label);

        if (length == 0 || length > PARTITION_NAME_LENGTH_MAX) {
            return QUADHSM_EINVAL;
        }
        memcpy(name, label, length);
    }
    quadhsm__partition_init__init(&init);
    init.pin = message_bytes(pin, pin_size);
    init.label = name;
    err = token_call(token, &request, NULL);
    if (err == QH_OK) {
        quadhsm_logout(token);
    }
    return error_public(err);
}
