/* Finds the credential of a login, and records the result. login_verify.c checks the PIN. */
#include "node/login/login.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "crypto/core/seal.h"
#include "node/login/login_private.h"
#include "node/request/node.h"
#include "wire/frame.h"
#include "wire/detail.h"

#define ID_DATA_SIZE_MAX (ONCE_ID_SIZE + sizeof(struct login_who) + CLIENT_ID_SIZE + PIN_SIZE_MAX)

const char login_no_secret_memory[] =
    "the node has no memory for secrets: ask another one; its limit of locked memory may be too "
    "low (ulimit -l)";
static const char not_this_role[] =
    "this client may not log in to the partition as this role; an administrator can change that: "
    "quadhsm client grant NAME --partition P";
const char login_pin_changed[] = "the PIN was changed at the same time: log in again";
static const char user_gone[] = "the role has no such user: see quadhsm user list";

static bool is_user(const struct login *login)
{
    return !sodium_is_zero(login->who.user, USER_ID_SIZE);
}

/* Failures of a named user are counted under the user's id. */
static const uint8_t *failures_of(const struct login *login)
{
    return is_user(login) ? login->who.user : login->who.partition;
}

/* Inside view_enter(). */
static const char *help_no_pin(const struct request *request, const struct login *login)
{
    const struct directory_user *user =
        directory_user(view_directory(request->node->view), login->who.user);

    if (user != NULL && user->public_key_size == 0) {
        return "the user is a program's, and has no password: it logs in with a credential. Only "
               "`quadhsm user reset NAME --role ROLE` gives such a user a password";
    }
    if (is_user(login)) {
        return "the user has a key and no password: log in with --user-key. Only `quadhsm user "
               "reset NAME --role ROLE` gives such a user a password";
    }
    if (request->message->op_case == QUADHSM__REQUEST__OP_ROLE_PASSWD) {
        return "the role has no shared PIN or password: named users change their own with quadhsm "
               "user passwd NAME --role ROLE";
    }
    if (hsm_role_is_of_cluster(login->role)) {
        return "the holders of this role share no password: log in by name with --user NAME, and "
               "with --user-key KEY if you have a key";
    }
    if (directory_role_has_users(view_directory(request->node->view),
                                 request->message->partition.data, login->role)) {
        return login->role == HSM_ROLE_PO
                   ? "the role has named users and no shared PIN: log in with --user NAME"
                   : "the role has named users and no shared PIN: log in with --user NAME, or set "
                     "user: in the client's configuration";
    }
    return login->role == HSM_ROLE_PO
               ? "the security officer sets one: quadhsm role init --role po"
               : "the partition officer sets one: quadhsm role init --role ROLE";
}

static const char *help_locked(const struct login *login)
{
    if (login->role == HSM_ROLE_SO) {
        return "wait a minute, then try again";
    }
    if (is_user(login)) {
        return "the officer who manages the role can unlock this user: quadhsm user unlock NAME "
               "--role ROLE";
    }
    return login->role == HSM_ROLE_PO
               ? "the security officer can unlock it: quadhsm role unlock --role po"
               : "the partition officer can unlock it: quadhsm role unlock --role ROLE";
}

static void login_free(void *data)
{
    struct login *login = data;
    const Quadhsm__Response *response = login->request->response;
    const ProtobufCBinaryData *id = &login->request->message->request_id;

    /* These results mean that the PIN was right, or that the try is recorded. After any other
     * result, it stays pending. */
    if (login->pending && response != NULL &&
        (response->error == QH_OK || response->error == QH_EAPPROVAL ||
         response->error == QH_EPIN || response->error == QH_ESIGNATURE ||
         response->error == QH_EPINLOCKED)) {
        login_pending_end(id->data);
    }
    sealed_pin_close(&login->waiting_pin);
    secret_free(login->pin);
    secret_free(login->new_pin);
    free(login);
}

QH_RESULT login_take_pin(ProtobufCBinaryData *field, struct secret **ret_pin)
{
    enum qh_err err = QH_EPINRANGE;

    if (field->len > 0) {
        err = secret_from(field->data, field->len, ret_pin);
        sodium_memzero(field->data, field->len);
    }
    return err;
}

/* ---- the client and its role; inside view_enter() ---- */

/* The verifier and failures of a role or a user, and their limits. */
struct credential {
    const struct directory_role *role;
    struct logins_rule rule;
};

/* May the client log in to the partition as @role? The client is admitted to the partition. */
static QH_RESULT may_be(const struct request *request, enum hsm_role role, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client(directory, request->fingerprint);
    const uint8_t *partition = request->message->partition.data;

    if (client != NULL && (directory_client_roles(client, partition) & (1u << role)) != 0) {
        return QH_OK;
    }
    *ret_detail = detail_mark(DETAIL_REASON_CLIENT, not_this_role);
    return QH_EPERM;
}

static QH_RESULT find_cluster_role(const struct request *request, const struct directory *directory,
                                   const struct directory_client *client,
                                   struct credential *credential, const char **ret_detail)
{
    static const struct directory_role nobody; /* these roles have no shared password */
    bool local = request->origin == REQUEST_FROM_CONTROL;

    if (credential->rule.role == HSM_ROLE_SO) {
        credential->role = &directory->so;
        *ret_detail =
            detail_mark(DETAIL_REASON_CLIENT,
                        "only clients that are enrolled as administrators may be security officer");
        return local || (client != NULL && client->admin) ? QH_OK : QH_EPERM;
    }
    if (local) {
        *ret_detail = "only a security officer logs in at the control socket";
        return QH_EPERM;
    }
    credential->role = &nobody;
    credential->rule.tries = LOGINS_TRIES;
    credential->rule.tries_total = LOGINS_TRIES_TOTAL;
    return QH_OK;
}

static QH_RESULT find_shared(const struct request *request, enum hsm_role role,
                             struct credential *ret_credential, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client(directory, request->fingerprint);
    const ProtobufCBinaryData *id = &request->message->partition;
    const struct directory_partition *partition;

    ret_credential->rule = (struct logins_rule){.role = role};
    if (hsm_role_is_of_cluster(role)) {
        return find_cluster_role(request, directory, client, ret_credential, ret_detail);
    }
    if (id->len != PARTITION_ID_SIZE) {
        *ret_detail = "a partition must be named";
        return QH_EINVAL;
    }
    partition = directory_partition(directory, id->data);
    if (partition == NULL || client == NULL || !directory_client_may(client, id->data)) {
        *ret_detail = detail_mark(DETAIL_REASON_PARTITION_DENIED,
                                  "there is no such partition for this client");
        return QH_ENOTFOUND;
    }
    ret_credential->role = &partition->roles[role];
    ret_credential->rule.tries = partition->tries;
    ret_credential->rule.tries_total = partition->tries_total;
    return may_be(request, role, ret_detail);
}

/* The role decides whether the client may log in. For a named user, the credentials and the
 * failures are the user's own. */
static QH_RESULT find_role(const struct request *request, const struct login *login,
                           struct credential *ret_credential, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    enum qh_err err = find_shared(request, login->role, ret_credential, ret_detail);

    if (err == QH_OK && is_user(login)) {
        const struct directory_user *user = directory_user(directory, login->who.user);

        if (user == NULL || user->role != login->role) {
            *ret_detail = user_gone;
            return QH_ENOTFOUND;
        }
        ret_credential->role = &user->auth;
    }
    return err;
}

/* Nobody can guess a signature, so the right one passes while an officer has to wait. Otherwise one
 * officer could keep all others from logging in, and so from asking for an approval. */
static bool passes_wait(const struct login *login, const struct directory_logins *logins)
{
    return login->by_key && login->role == HSM_ROLE_SO &&
           logins->blocked_until_unix_ms != LOGINS_FOREVER;
}

static QH_RESULT check_role(const struct request *request, const struct login *login,
                            struct credential *ret_credential, uint32_t *ret_tries,
                            const char **ret_detail)
{
    enum qh_err err = find_role(request, login, ret_credential, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (ret_credential->role->verifier[0] == '\0' && !login->by_key) {
        *ret_detail = help_no_pin(request, login);
        return QH_ENOPIN;
    }
    *ret_tries = logins_tries_left(&ret_credential->role->logins, &ret_credential->rule,
                                   request->client, clock_monotonic_ms());
    if (*ret_tries == 0 && passes_wait(login, &ret_credential->role->logins)) {
        *ret_tries = LOGINS_SO_TRIES;
    }
    if (*ret_tries == 0) {
        *ret_detail = help_locked(login);
        return QH_EPINLOCKED;
    }
    *ret_detail = NULL;
    return QH_OK;
}

QH_RESULT login_check_unlocked(const struct request *request, const struct ticket *ticket,
                               const char **ret_detail)
{
    struct login login = {.role = ticket->role, .by_key = true};
    struct credential credential;
    uint32_t tries;

    memcpy(login.who.user, ticket->user, USER_ID_SIZE);
    return check_role(request, &login, &credential, &tries, ret_detail);
}

/* Replace the request's id by a MAC that identifies this try. The MAC covers the id, the partition,
 * the client, the role, the user and the PIN, with a key that all nodes have. */
static QH_RESULT bind_id(struct request *request, const struct login *login)
{
    SECRET_SCOPED struct secret *data = NULL;
    uint8_t *id = request->message->request_id.data;
    uint8_t mac[SEAL_MAC_SIZE];
    struct bytes_writer writer;
    enum qh_err err = secret_new(ID_DATA_SIZE_MAX, &data);

    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, secret_bytes(data), ID_DATA_SIZE_MAX);
    bytes_write_span(&writer, id, ONCE_ID_SIZE);
    bytes_write_span(&writer, login->who.partition, PARTITION_ID_SIZE);
    bytes_write_span(&writer, request->client, CLIENT_ID_SIZE);
    bytes_write_u8(&writer, (uint8_t)login->role);
    bytes_write_span(&writer, login->who.user, is_user(login) ? USER_ID_SIZE : 0);
    bytes_write_span(&writer, secret_view(login->pin), secret_size(login->pin));
    QH_ASSERT(!writer.failed);
    seal_mac(keyring_ticket_key(view_keyring(request->node->view)),
             (struct bytes){secret_view(data), writer.size}, mac);
    memcpy(id, mac, ONCE_ID_SIZE);
    sodium_memzero(mac, sizeof mac);
    return QH_OK;
}

/* Fill in login->who, take the PIN, and bind the request's id to both. */
static QH_RESULT fill_who(struct request *request, struct login *login, ProtobufCBinaryData *pin,
                          const char **ret_detail)
{
    enum qh_err err;

    login->who.role = (uint32_t)login->role;
    if (!hsm_role_is_of_cluster(login->role)) {
        memcpy(login->who.partition, request->message->partition.data, PARTITION_ID_SIZE);
    }
    if (login->role != HSM_ROLE_SO) {
        memcpy(login->who.client, request->client, CLIENT_ID_SIZE);
    }
    request_forbid_repeat(request);
    err = login_take_pin(pin, &login->pin);
    if (err == QH_OK) {
        err = bind_id(request, login);
    }
    if (err == QH_EPINRANGE) {
        *ret_detail = "no PIN was given";
        return QH_EPIN; /* no PIN is empty, so this costs no try */
    }
    *ret_detail = err == QH_OK ? NULL : login_no_secret_memory;
    return err;
}

static QH_RESULT begin(struct request *request, enum hsm_role role, const ProtobufCBinaryData *pin,
                       struct login **ret_login, const char **ret_detail)
{
    struct login *login;

    if (request->message->request_id.len != ONCE_ID_SIZE) {
        *ret_detail = "a login needs a request id of 16 bytes: a wrong PIN is counted once";
        return QH_EINVAL;
    }
    if (pin->len > PIN_SIZE_MAX) {
        *ret_detail = "no PIN is as long";
        return QH_EPIN;
    }
    login = request_state_new(request, sizeof *login, login_free);
    if (login == NULL) {
        return QH_ENOMEM;
    }
    login->request = request;
    login->role = role;
    *ret_login = login;
    return QH_OK;
}

QH_RESULT login_find_user(struct request *request, enum hsm_role role, const char *name,
                          uint8_t ret_user[USER_ID_SIZE], const char **ret_detail)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];
    const ProtobufCBinaryData *partition = &request->message->partition;
    VIEW_SCOPED;
    const struct directory_user *user = directory_user_by_name(
        view_directory(request->node->view), role,
        partition->len == PARTITION_ID_SIZE ? partition->data : cluster, name);

    if (user != NULL) {
        memcpy(ret_user, user->id, USER_ID_SIZE);
        memcpy(request->user_name, user->name, sizeof request->user_name);
    }
    *ret_detail = user != NULL ? NULL : user_gone;
    return user != NULL ? QH_OK : QH_ENOTFOUND;
}

static QH_RESULT begin_as(struct request *request, enum hsm_role role,
                          const uint8_t user[USER_ID_SIZE], ProtobufCBinaryData *pin, bool by_key,
                          const char **ret_detail)
{
    struct credential credential;
    struct login *login;
    uint32_t tries;
    enum qh_err err = begin(request, role, pin, &login, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    login->by_key = by_key;
    memcpy(login->who.user, user, USER_ID_SIZE);
    VIEW_SCOPED;
    err = check_role(request, login, &credential, &tries, ret_detail);
    if (err == QH_OK) {
        login->epoch = credential.role->epoch;
        memcpy(login->verifier, credential.role->verifier, sizeof login->verifier);
        err = fill_who(request, login, pin, ret_detail);
    }
    return err;
}

QH_RESULT login_begin_user(struct request *request, enum hsm_role role,
                           const uint8_t user[USER_ID_SIZE], ProtobufCBinaryData *password,
                           const char **ret_detail)
{
    return begin_as(request, role, user, password, false, ret_detail);
}

QH_RESULT login_begin(struct request *request, enum hsm_role role, ProtobufCBinaryData *pin,
                      const char **ret_detail)
{
    static const uint8_t nobody[USER_ID_SIZE];

    return login_begin_user(request, role, nobody, pin, ret_detail);
}

/* A hash of the signature takes the place of the password in bind_id(). */
QH_RESULT login_begin_key(struct request *request, enum hsm_role role,
                          const uint8_t user[USER_ID_SIZE], const char **ret_detail)
{
    const ProtobufCBinaryData *signature = &request->message->user_login->signature;
    uint8_t digest[SEAL_MAC_SIZE];
    ProtobufCBinaryData id = {sizeof digest, digest};

    (void)crypto_generichash(digest, sizeof digest, signature->data, signature->len, NULL, 0);
    return begin_as(request, role, user, &id, true, ret_detail);
}

void login_accept_old(struct request *request)
{
    struct login *login = request->state;
    struct credential credential;
    const char *detail;
    VIEW_SCOPED;

    if (find_role(request, login, &credential, &detail) == QH_OK &&
        credential.role->epoch == login->epoch &&
        ticket_overlap_lasts(credential.role->old_until_unix_ms, node_unix_ms(request->node))) {
        login->old_epoch = credential.role->old_epoch;
        memcpy(login->old_verifier, credential.role->old_verifier, sizeof login->old_verifier);
    }
}

void login_refresh(struct request *request)
{
    struct login *login = request->state;
    struct credential credential;
    const char *detail;
    VIEW_SCOPED;

    login->was_right = login->was_right || login->right;
    request->wrong_pin = login->right = login->with_old = false;
    login->old_verifier[0] = '\0';
    if (find_role(request, login, &credential, &detail) == QH_OK) {
        login->epoch = credential.role->epoch;
        memcpy(login->verifier, credential.role->verifier, sizeof login->verifier);
        login_accept_old(request);
    }
}

QH_RESULT login_begin_claim(struct request *request, ProtobufCBinaryData *pin,
                            const char **ret_detail)
{
    struct login *login;
    enum qh_err err = begin(request, HSM_ROLE_PO, pin, &login, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (pin->len < PIN_SIZE_MIN) {
        *ret_detail = "a PIN has 4 to 255 bytes";
        return QH_EPINRANGE;
    }
    login->claim = true;
    VIEW_SCOPED;
    if (view_keyring(request->node->view) == NULL) {
        return QH_ELOCKED;
    }
    err = may_be(request, HSM_ROLE_PO, ret_detail);
    return err == QH_OK ? fill_who(request, login, pin, ret_detail) : err;
}

/* ---- the check ---- */

/* Inside view_enter(). */
static QH_RESULT check_current(const struct request *request, struct credential *ret_credential,
                               uint32_t *ret_tries, const char **ret_detail)
{
    const struct login *login = request->state;
    enum qh_err err = check_role(request, login, ret_credential, ret_tries, ret_detail);

    if (err == QH_OK && ret_credential->role->epoch != login->epoch) {
        *ret_detail = login_pin_changed;
        err = QH_ECONFLICT;
    }
    return err;
}

QH_RESULT login_check_again(struct request *request, uint32_t *ret_tries, const char **ret_detail)
{
    struct credential credential;
    VIEW_SCOPED;

    return check_current(request, &credential, ret_tries, ret_detail);
}

/* Unlike find_role(), this also finds a role as which the client may not log in. */
static const struct directory_role *auth_of(const struct request *request, enum hsm_role role,
                                            const uint8_t *user_id)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_partition *partition;

    if (user_id != NULL) {
        const struct directory_user *user = directory_user(directory, user_id);

        return user != NULL ? &user->auth : NULL;
    }
    if (hsm_role_is_of_cluster(role)) {
        return &directory->so;
    }
    partition = directory_partition(directory, request->message->partition.data);
    return partition != NULL ? &partition->roles[role] : NULL;
}

bool login_is_exposed(const struct request *request, enum hsm_role role, const uint8_t *user,
                      const struct secret *pin)
{
    char verifier[PASSWORD_VERIFIER_SIZE] = "", previous[PASSWORD_VERIFIER_SIZE] = "";
    const struct directory_role *auth;

    view_enter();
    auth = auth_of(request, role, user);
    if (auth != NULL && auth->exposed) {
        memcpy(verifier, auth->verifier, sizeof verifier);
    }
    if (auth != NULL && auth->old_exposed) {
        memcpy(previous, auth->old_verifier, sizeof previous);
    }
    view_leave();
    return (verifier[0] != '\0' && password_check(pin, verifier) == QH_OK) ||
           (previous[0] != '\0' && password_check(pin, previous) == QH_OK);
}

bool login_make_verifier(struct request *request, struct secret **pin,
                         char ret_verifier[PASSWORD_VERIFIER_SIZE])
{
    enum qh_err err = password_make(*pin, ret_verifier);

    /* An approval cannot be bound to the verifier, because its salt is random. */
    view_enter();
    if (view_keyring(request->node->view) != NULL) {
        seal_mac(keyring_once_key(view_keyring(request->node->view)),
                 (struct bytes){secret_view(*pin), secret_size(*pin)}, request->new_pin_mac);
    } else {
        randombytes_buf(request->new_pin_mac, sizeof request->new_pin_mac);
    }
    view_leave();
    secret_cleanup(pin);
    if (err != QH_OK) {
        request_answer(request, err, "the node is out of memory: ask another one");
    }
    return err == QH_OK;
}

QH_RESULT login_failures(const struct request *request, struct login_clear *ret_failures,
                         const char **ret_detail)
{
    const struct login *login = request->state;
    struct credential credential;
    uint32_t tries;
    VIEW_SCOPED;
    enum qh_err err = check_current(request, &credential, &tries, ret_detail);

    if (err == QH_OK) {
        memcpy(ret_failures->owner, failures_of(login), sizeof ret_failures->owner);
        memcpy(ret_failures->client, login->who.client, sizeof ret_failures->client);
        ret_failures->rule = credential.rule;
        ret_failures->failed =
            logins_failed(&credential.role->logins, &credential.rule, request->client);
    }
    return err;
}

/* ---- recording the result ---- */

static QH_RESULT refuse(struct request *request, const struct login *login, uint32_t tries)
{
    char text[128];

    request->response->error = tries == 0 ? QH_EPINLOCKED : login->by_key ? QH_ESIGNATURE : QH_EPIN;
    if (tries > 0) {
        (void)snprintf(text, sizeof text, "%" PRIu32 " more wrong %s and it is locked", tries,
                       tries == 1 ? "one" : "ones");
    } else {
        (void)snprintf(text, sizeof text, "the last one was wrong too; %s", help_locked(login));
    }
    request->response->detail = wire_string(text);
    return request->response->detail != NULL ? QH_OK : QH_ENOMEM;
}

/* Load the failures from the store. The view supplies the time when this node first saw them. The
 * view follows the store on this thread. */
static QH_RESULT load_failures(const struct request *request, const struct keyring *keyring,
                               const struct store *store, struct logins_record *ret_failed)
{
    const struct login *login = request->state;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_user *user = directory_user(directory, login->who.user);
    const struct directory_logins *seen = user != NULL ? &user->auth.logins : &directory->so.logins;
    enum qh_err err =
        logins_record_load(keyring, store, failures_of(login), login->role, ret_failed);

    if (err == QH_OK && login->role == HSM_ROLE_SO) {
        ret_failed->logins.seen_ms = seen->revision == ret_failed->record.mod_revision
                                         ? seen->seen_ms
                                         : clock_monotonic_ms();
    }
    return err;
}

/* Load the record that has the verifier and the epoch. A named user has the limits of the role. */
static QH_RESULT load_credential(const struct request *request, const struct keyring *keyring,
                                 const struct store *store, struct role_record *ret_record,
                                 const char **ret_detail)
{
    const struct login *login = request->state;
    struct credential credential;
    enum qh_err err;

    if (!is_user(login)) {
        err = role_record_load(keyring, store, login->who.partition, login->role, ret_record);
        *ret_detail = err == QH_OK ? NULL : "the partition is gone, or its record is damaged";
        return err;
    }
    err = find_role(request, login, &credential, ret_detail);
    if (err == QH_OK) {
        err = role_record_load_user(keyring, store, login->who.user, &credential.rule, ret_record);
        *ret_detail = err == QH_OK ? NULL : user_gone;
    }
    return err;
}

QH_RESULT login_build(struct request *request, const struct keyring *keyring,
                      const struct store *store, struct change_list *list,
                      struct role_record *ret_record, const char **ret_detail)
{
    const struct login *login = request->state;
    uint64_t now_ms = clock_monotonic_ms();
    struct logins_record failed;
    enum qh_err err;

    memset(ret_record, 0, sizeof *ret_record);
    err = load_credential(request, keyring, store, ret_record, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    if (ret_record->epoch != login->epoch) {
        *ret_detail = login_pin_changed;
        return login->waiting_pin.size > 0 ? change_redo(request, login_resubmit) : QH_ECONFLICT;
    }
    err = load_failures(request, keyring, store, &failed);
    if (err != QH_OK) {
        *ret_detail = help_locked(login);
        return err;
    }
    if (logins_tries_left(&failed.logins, &ret_record->rule, request->client, now_ms) == 0 &&
        !(login->right && passes_wait(login, &failed.logins))) {
        *ret_detail = help_locked(login);
        return QH_EPINLOCKED;
    }
    if (login->right) {
        logins_clear(&failed.logins, &ret_record->rule, request->client);
    } else {
        logins_count(&failed.logins, &ret_record->rule, request->client, now_ms,
                     node_unix_ms(request->node));
        err = refuse(request, login,
                     logins_tries_left(&failed.logins, &ret_record->rule, request->client, now_ms));
    }
    return err == QH_OK ? logins_record_put(keyring, &failed, list) : err;
}

QH_RESULT login_record(struct request *request, const struct store *store, struct change_list *list,
                       const char **ret_detail)
{
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err =
        login_build(request, view_keyring(request->node->view), store, list, &record, ret_detail);

    if (err == QH_OK) {
        role_record_compare(&record, list);
    }
    return err;
}

/* ---- changing the PIN ---- */

static void new_pin_free(void *data)
{
    struct login_new_pin *state = data;

    secret_free(state->pin);
    secret_free(state->recovery);
    free(state);
}

struct login_new_pin *login_new_pin_begin(struct request *request)
{
    return request_state_new(request, sizeof(struct login_new_pin), new_pin_free);
}

static enum qh_err build_change(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    const struct login *login = request->state;
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = login_build(request, keyring, store, list, &record, ret_detail);

    if (err == QH_OK && !login->right) {
        role_record_compare(&record, list);
    } else if (err == QH_OK && login->new_verifier[0] == '\0') {
        err = role_record_end_overlap(keyring, &record, list);
    } else if (err == QH_OK) {
        role_record_overlap(&record, node_unix_ms(request->node), login->overlap_s);
        record.stays_exposed = login->stays_exposed;
        err = role_record_put(keyring, &record, login->new_verifier, list);
    }
    return err;
}

void login_change_pin(struct request *request)
{
    struct login *login = request->state;

    if (!login_verify(request)) {
        return;
    }
    login->stays_exposed =
        login->right && login->new_pin != NULL &&
        login_is_exposed(request, login->role, is_user(login) ? login->who.user : NULL,
                         login->new_pin);
    if (!login->right || login->new_pin == NULL ||
        login_make_verifier(request, &login->new_pin, login->new_verifier)) {
        change_run(request, build_change);
    }
}
