/* Tests named users: which roles may create them, how they log in, and what their removal ends. */
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <sodium.h>

#include "base/clock.h"
#include "crypto/core/signer.h"
#include "node/jobs/sweep.h"
#include "node/login/login.h"
#include "node/login/ticket_judge.h"
#include "tests/lib/public_half.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/change_fixture.h"
#include "wire/login_text.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */

static void setup(void)
{
    fixture_setup();
    fixture_write_format(4);
    fixture_put_officer("the first officer");
}

static ProtobufCBinaryData bytes_of(const char *text)
{
    return wire_bytes((struct bytes){(const uint8_t *)text, strlen(text)});
}

static uint8_t partition_of(enum hsm_role role)
{
    return hsm_role_is_of_cluster(role) ? 0 : 3;
}

/* ---- requests ---- */

static Quadhsm__Request *user_set(enum hsm_role role, const char *name, const char *password)
{
    Quadhsm__Request *message = fixture_message(partition_of(role));

    message->op_case = QUADHSM__REQUEST__OP_USER_SET;
    message->user_set = wire_zalloc(sizeof *message->user_set);
    quadhsm__user_set__init(message->user_set);
    message->user_set->role = (Quadhsm__Role)role;
    message->user_set->name = wire_string(name);
    message->user_set->password = bytes_of(password);
    return message;
}

static enum qh_err add(enum hsm_role above, enum hsm_role role, const char *name,
                       const char *password)
{
    return fixture_ask(user_set(role, name, password), ADMIN, above, dispatch_handle);
}

static enum qh_err change(enum hsm_role above, enum hsm_role role, const char *name,
                          const char *password)
{
    Quadhsm__Request *message = user_set(role, name, password);

    message->user_set->change = true;
    return fixture_ask(message, ADMIN, above, dispatch_handle);
}

static enum qh_err remove_user(enum hsm_role above, enum hsm_role role, const char *name)
{
    Quadhsm__Request *message = fixture_message(partition_of(role));

    message->op_case = QUADHSM__REQUEST__OP_USER_REMOVE;
    message->user_remove = wire_zalloc(sizeof *message->user_remove);
    quadhsm__user_remove__init(message->user_remove);
    message->user_remove->role = (Quadhsm__Role)role;
    message->user_remove->name = wire_string(name);
    return fixture_ask(message, ADMIN, above, dispatch_handle);
}

static enum qh_err unlock(enum hsm_role above, enum hsm_role role, const char *name)
{
    Quadhsm__Request *message = fixture_message(partition_of(role));

    message->op_case = QUADHSM__REQUEST__OP_USER_UNLOCK;
    message->user_unlock = wire_zalloc(sizeof *message->user_unlock);
    quadhsm__user_unlock__init(message->user_unlock);
    message->user_unlock->role = (Quadhsm__Role)role;
    message->user_unlock->name = wire_string(name);
    return fixture_ask(message, ADMIN, above, dispatch_handle);
}

static enum qh_err passwd(enum hsm_role role, const char *name, const char *old, const char *new)
{
    Quadhsm__Request *message = fixture_message(partition_of(role));

    message->op_case = QUADHSM__REQUEST__OP_USER_PASSWD;
    message->user_passwd = wire_zalloc(sizeof *message->user_passwd);
    quadhsm__user_passwd__init(message->user_passwd);
    message->user_passwd->role = (Quadhsm__Role)role;
    message->user_passwd->name = wire_string(name);
    message->user_passwd->old_password = bytes_of(old);
    message->user_passwd->new_password = bytes_of(new);
    return fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle);
}

static Quadhsm__Request *user_login(enum hsm_role role, const char *name, const char *password)
{
    Quadhsm__Request *message = fixture_message(partition_of(role));

    message->op_case = QUADHSM__REQUEST__OP_USER_LOGIN;
    message->user_login = wire_zalloc(sizeof *message->user_login);
    quadhsm__user_login__init(message->user_login);
    message->user_login->role = (Quadhsm__Role)role;
    message->user_login->name = wire_string(name);
    message->user_login->password = bytes_of(password);
    return message;
}

static enum qh_err log_in(uint8_t client, enum hsm_role role, const char *name,
                          const char *password)
{
    return fixture_ask(user_login(role, name, password), client, HSM_ROLE_NONE, dispatch_handle);
}

/* ---- tickets ---- */

static ProtobufCBinaryData taken(void)
{
    const ProtobufCBinaryData *ticket = &fixture.answer->login->ticket;

    return wire_bytes((struct bytes){ticket->data, ticket->len});
}

/* QH_ESTALE means that the records do not know the login. If they are current, the login has
 * ended. */
static enum qh_err judge(uint8_t client, ProtobufCBinaryData sealed, struct ticket *ret_ticket)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    memset(fingerprint, (uint8_t)~client, sizeof fingerprint);
    return ticket_open(fixture.keyring, view_directory(fixture.node.view),
                       (struct bytes){sealed.data, sealed.len}, fingerprint, clock_unix_ms(),
                       ret_ticket);
}

static void drop(ProtobufCBinaryData ticket)
{
    wire_allocator.free(wire_allocator.allocator_data, ticket.data);
}

START_TEST(a_user_logs_in_with_a_password_of_his_own)
{
    struct ticket ticket;
    ProtobufCBinaryData sealed;

    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_uint_eq(fixture.answer->users->n_users, 1);
    ck_assert_str_eq(fixture.answer->users->users[0]->name, "ann");
    ck_assert_str_eq(fixture.answer->users->users[0]->partition, "first");
    ck_assert(fixture.answer->users->users[0]->has_password);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "bob-1234"), QH_EPIN);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    sealed = taken();
    ck_assert_int_eq(judge(USER, sealed, &ticket), QH_OK);
    ck_assert_int_eq(ticket.role, HSM_ROLE_CO);
    ck_assert_str_eq(directory_user(view_directory(fixture.node.view), ticket.user)->name, "ann");
    drop(sealed);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CU, "ann", "ann-1234"), QH_ENOTFOUND);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "eve", "ann-1234"), QH_ENOTFOUND);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "ann-1234"),
                     QH_ENOPIN); /* the role has none */
}
END_TEST

START_TEST(wrong_passwords_lock_the_user_and_nobody_else)
{
    fixture_init_role(HSM_ROLE_CO, "co-pin");
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "wrong"), QH_EPIN);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "wrong"), QH_EPIN);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "wrong"), QH_EPINLOCKED);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_EPINLOCKED);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(unlock(HSM_ROLE_SO, HSM_ROLE_CO, "ann"), QH_EPERM);
    ck_assert_int_eq(unlock(HSM_ROLE_PO, HSM_ROLE_CO, "eve"), QH_ENOTFOUND);
    ck_assert_int_eq(unlock(HSM_ROLE_PO, HSM_ROLE_CO, "ann"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
}
END_TEST

START_TEST(a_security_officer_waits_and_the_others_need_not)
{
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "ann", "ann-12345"), QH_OK);
    for (unsigned i = 1; i < LOGINS_SO_TRIES; i++) {
        ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "ann", "wrong"), QH_EPIN);
    }
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "ann", "wrong"), QH_EPINLOCKED);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "ann", "ann-12345"), QH_EPINLOCKED);
    ck_assert_str_eq(fixture.answer->detail, "wait a minute, then try again");
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the first officer"), QH_OK);
    ck_assert_int_eq(unlock(HSM_ROLE_SO, HSM_ROLE_SO, "ann"), QH_EINVAL);
}
END_TEST

START_TEST(a_ticket_ends_with_the_password_and_with_the_user)
{
    ProtobufCBinaryData first, second;
    struct ticket ticket;

    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    first = taken();
    ck_assert_int_eq(passwd(HSM_ROLE_CO, "ann", "wrong", "ann-5678"), QH_EPIN);
    ck_assert_int_eq(judge(USER, first, &ticket), QH_OK);
    ck_assert_int_eq(passwd(HSM_ROLE_CO, "ann", "ann-1234", "ann-5678"), QH_OK);
    ck_assert_int_eq(judge(USER, first, &ticket), QH_ETICKET);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_EPIN);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-5678"), QH_OK);
    second = taken();
    ck_assert_int_eq(change(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-9999"), QH_OK);
    ck_assert_int_eq(judge(USER, second, &ticket), QH_ETICKET);
    drop(second);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-9999"), QH_OK);
    second = taken();
    ck_assert_int_eq(remove_user(HSM_ROLE_PO, HSM_ROLE_CO, "ann"), QH_OK);
    ck_assert_int_eq(judge(USER, second, &ticket), QH_ESTALE);
    /* A new user with the same name does not inherit her logins. */
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-9999"), QH_OK);
    ck_assert_int_eq(judge(USER, second, &ticket), QH_ESTALE);
    drop(first);
    drop(second);
}
END_TEST

START_TEST(a_ticket_is_renewed_and_proves_one_operation)
{
    Quadhsm__Request *message;
    ProtobufCBinaryData sealed;
    struct ticket ticket;

    fixture_init_role(HSM_ROLE_CO, "co-pin");
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    message = fixture_login(HSM_ROLE_CO, "");
    message->ticket = taken();
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    sealed = taken();
    ck_assert_int_eq(judge(USER, sealed, &ticket), QH_OK);
    ck_assert(!sodium_is_zero(ticket.user, sizeof ticket.user));
    /* The role's password does not authenticate her. */
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    message->ticket = wire_bytes((struct bytes){sealed.data, sealed.len});
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_EPIN);
    message = fixture_login(HSM_ROLE_CO, "ann-1234");
    message->ticket = sealed;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    sealed = taken();
    ck_assert_int_eq(judge(USER, sealed, &ticket), QH_OK);
    ck_assert(ticket.context);
    ck_assert(!sodium_is_zero(ticket.user, sizeof ticket.user));
    drop(sealed);
}
END_TEST

START_TEST(somebody_can_always_log_in_as_security_officer)
{
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, ""), QH_EREFUSED);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "ann", "ann-12345"), QH_OK);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, ""), QH_OK);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the first officer"), QH_ENOPIN);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, ""), QH_ENOTFOUND);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, "ann"), QH_EREFUSED);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "bob", "bob-12345"), QH_OK);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, "ann"), QH_OK);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "bob", "bob-12345"), QH_OK);
}
END_TEST

static void bob_removes_ann(void)
{
    struct record_key settings = record_key_settings();
    ProtobufCMessage *message;
    const struct directory_user *ann =
        directory_user_by_name(view_directory(fixture.node.view), HSM_ROLE_SO, NULL, "ann");
    struct record_key key = record_key_user(ann->id);
    static const uint8_t id[ONCE_ID_SIZE] = {8};
    struct store_answer answer;
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_plain(&builder, id, 0);
    txn_build_delete(&builder, record_key_bytes(&key));
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    answer = store_apply(fixture.store, buffer_bytes(encoded));
    view_applied(fixture.node.view, fixture.store, buffer_bytes(encoded), answer.revision);
    buffer_free(&encoded);
    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &settings,
                                 &qhrec__settings__descriptor, &message, NULL),
                     QH_OK);
    fixture_put(&settings, message); /* as every removal of an officer does */
    wire_message_free(message);
}

START_TEST(of_two_officers_that_remove_each_other_one_remains)
{
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "ann", "ann-12345"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "bob", "bob-12345"), QH_OK);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, ""), QH_OK);
    fixture.before_proposal = bob_removes_ann;
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, "bob"), QH_EREFUSED);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "bob", "bob-12345"), QH_OK);
}
END_TEST

START_TEST(each_role_is_managed_by_the_one_above)
{
    static const struct {
        enum hsm_role above, role;
    } rows[] = {
        {HSM_ROLE_SO, HSM_ROLE_SO},      {HSM_ROLE_SO, HSM_ROLE_AUDITOR},
        {HSM_ROLE_SO, HSM_ROLE_MONITOR}, {HSM_ROLE_SO, HSM_ROLE_PO},
        {HSM_ROLE_PO, HSM_ROLE_CO},      {HSM_ROLE_PO, HSM_ROLE_CU},
    };

    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum hsm_role other = rows[i].above == HSM_ROLE_SO ? HSM_ROLE_PO : HSM_ROLE_SO;

        ck_assert_int_eq(add(other, rows[i].role, "ann", "ann-12345"), QH_EPERM);
        ck_assert_int_eq(add(rows[i].above, rows[i].role, "ann", "ann-12345"), QH_OK);
        ck_assert_int_eq(add(rows[i].above, rows[i].role, "ann", "ann-12345"), QH_EEXIST);
        ck_assert_int_eq(remove_user(other, rows[i].role, "ann"), QH_EPERM);
        ck_assert_int_eq(log_in(ADMIN, rows[i].role, "ann", "ann-12345"), QH_OK);
    }
    /* An auditor may use any client. An officer needs an administrator's client. */
    ck_assert_int_eq(log_in(USER, HSM_ROLE_AUDITOR, "ann", "ann-12345"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_SO, "ann", "ann-12345"), QH_EPERM);
}
END_TEST

START_TEST(incomplete_or_invalid_user_requests_get_specific_errors)
{
    Quadhsm__Request *message = user_set(HSM_ROLE_CO, "ann", "ann-1234");

    wire_allocator.free(wire_allocator.allocator_data, message->partition.data);
    message->partition = (ProtobufCBinaryData){0, NULL};
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle), QH_EINVAL);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann smith", "ann-1234"), QH_EINVAL);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "", "ann-1234"), QH_EINVAL);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "cu", "ann-1234"), QH_EINVAL);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", ""), QH_EINVAL);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "123"), QH_EPINRANGE);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "ann", "1234567"), QH_EPINRANGE);
    ck_assert_int_eq(change(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_ENOTFOUND);
    ck_assert_int_eq(remove_user(HSM_ROLE_PO, HSM_ROLE_CO, "ann"), QH_ENOTFOUND);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_AUDITOR, ""), QH_EINVAL);
    message = user_set(HSM_ROLE_CO, "ann", "");
    message->user_set->public_key = bytes_of("this is no key");
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle), QH_EMALFORMED);
    ck_assert_str_ne(fixture.answer->detail, "");
    fixture_write_format(3);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_EUNSUPPORTED);
}
END_TEST

/* ---- logins with a key ---- */

static struct secret *make_key(void)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(key);
    unsigned char *der = NULL;
    int size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    struct secret *secret;

    ck_assert_int_gt(size, 0);
    ck_assert_int_eq(secret_from(der, (size_t)size, &secret), QH_OK);
    OPENSSL_free(der);
    PKCS8_PRIV_KEY_INFO_free(info);
    EVP_PKEY_free(key);
    return secret;
}

static void add_with_key(const char *name, const struct secret *key)
{
    Quadhsm__Request *message = user_set(HSM_ROLE_SO, name, "");
    struct buffer public;

    ck_assert_int_eq(public_half(key, &public), QH_OK);
    message->user_set->public_key = wire_bytes(buffer_bytes(public));
    buffer_free(&public);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    ck_assert(!fixture.answer->users->users[0]->has_password);
}

/* A login of ann with a signature that was made for @signed_name. */
static Quadhsm__Request *signed_login(const struct secret *key, uint8_t client,
                                      const char *signed_name)
{
    Quadhsm__Request *message = fixture_message(0);
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX], fingerprint[FINGERPRINT_SIZE];
    struct login_text what = {.purpose = SIGNER_LOGIN,
                              .fingerprint =
                                  fixture.origin == REQUEST_FROM_CONTROL ? NULL : fingerprint,
                              .role = HSM_ROLE_SO,
                              .user = signed_name};
    char text[LOGIN_TEXT_ROOM];
    size_t size;

    message->op_case = QUADHSM__REQUEST__OP_USER_CHALLENGE;
    message->user_challenge = wire_zalloc(sizeof *message->user_challenge);
    quadhsm__user_challenge__init(message->user_challenge);
    ck_assert_int_eq(fixture_ask(message, client, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    memset(fingerprint, (uint8_t)~client, sizeof fingerprint);
    what.challenge =
        (struct bytes){fixture.answer->output->data.data, fixture.answer->output->data.len};
    ck_assert_int_eq(login_text_make(&what, text), QH_OK);
    ck_assert_int_eq(
        signer_sign(key, (struct bytes){(const uint8_t *)text, strlen(text)}, signature, &size),
        QH_OK);
    message = user_login(HSM_ROLE_SO, "ann", "");
    message->user_login->challenge = wire_bytes(what.challenge);
    message->user_login->signature = wire_bytes((struct bytes){signature, size});
    return message;
}

static enum qh_err log_in_with(const struct secret *key)
{
    return fixture_ask(signed_login(key, ADMIN, "ann"), ADMIN, HSM_ROLE_NONE, dispatch_handle);
}

START_TEST(wrong_signatures_do_not_keep_an_officer_from_logging_in)
{
    struct secret *key = make_key(), *other = make_key();
    uint64_t revision;

    add_with_key("ann", key);
    for (unsigned i = 1; i < LOGINS_SO_TRIES; i++) {
        ck_assert_int_eq(log_in_with(other), QH_ESIGNATURE);
    }
    ck_assert_int_eq(log_in_with(other), QH_EPINLOCKED);
    revision = store_revision(fixture.store);
    ck_assert_int_eq(log_in_with(other), QH_EPINLOCKED);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
    ck_assert_int_eq(log_in_with(key), QH_OK);
    secret_free(key);
    secret_free(other);
}
END_TEST

START_TEST(a_user_logs_in_with_a_key)
{
    struct secret *key = make_key(), *other = make_key();
    ProtobufCBinaryData sealed;
    struct ticket ticket;

    add_with_key("ann", key);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "ann", "whatever"), QH_ENOPIN);
    ck_assert_int_eq(
        fixture_ask(signed_login(key, ADMIN, "ann"), ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    sealed = taken();
    ck_assert_int_eq(judge(ADMIN, sealed, &ticket), QH_OK);
    ck_assert_int_eq(
        fixture_ask(signed_login(other, ADMIN, "ann"), ADMIN, HSM_ROLE_NONE, dispatch_handle),
        QH_ESIGNATURE);
    ck_assert_int_eq(
        fixture_ask(signed_login(key, ADMIN, "bob"), ADMIN, HSM_ROLE_NONE, dispatch_handle),
        QH_ESIGNATURE);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "bob", "bob-12345"), QH_OK);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_SO, "ann"), QH_OK);
    ck_assert_int_eq(judge(ADMIN, sealed, &ticket), QH_ESTALE);
    drop(sealed);
    secret_free(key);
    secret_free(other);
}
END_TEST

START_TEST(a_challenge_is_for_one_client_and_a_short_time)
{
    struct secret *key = make_key();
    Quadhsm__Request *message;

    add_with_key("ann", key);
    ck_assert_int_eq(
        fixture_ask(signed_login(key, USER, "ann"), ADMIN, HSM_ROLE_NONE, dispatch_handle),
        QH_EINVAL);
    message = signed_login(key, ADMIN, "ann");
    message->user_login->challenge.data[0] ^= 1; /* its time */
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_EINVAL);
    message = signed_login(key, ADMIN, "ann");
    message->user_login->challenge.len = 0;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_EINVAL);
    secret_free(key);
}
END_TEST

/* The fixture's client numbers stand for the random ids of connections to the control socket. */
static enum qh_err log_in_from(const struct secret *key, enum request_origin signed_at,
                               uint8_t signed_on, enum request_origin sent_to, uint8_t sent_on)
{
    Quadhsm__Request *message;
    enum qh_err err;

    fixture.origin = signed_at;
    message = signed_login(key, signed_on, "ann");
    fixture.origin = sent_to;
    err = fixture_ask(message, sent_on, HSM_ROLE_NONE, dispatch_handle);
    fixture.origin = REQUEST_FROM_CLIENT;
    return err;
}

START_TEST(a_signature_at_the_control_socket_is_only_for_its_connection)
{
    const enum request_origin local = REQUEST_FROM_CONTROL, remote = REQUEST_FROM_CLIENT;
    struct secret *key = make_key();

    add_with_key("ann", key);
    ck_assert_int_eq(log_in_from(key, local, 77, local, 77), QH_OK);
    ck_assert_int_eq(log_in_from(key, local, 77, local, 78), QH_EINVAL);
    ck_assert_int_eq(log_in_from(key, local, 77, remote, ADMIN), QH_EINVAL);
    ck_assert_int_eq(log_in_from(key, remote, ADMIN, local, 77), QH_EINVAL);
    /* The texts differ even if the challenge fits. */
    ck_assert_int_eq(log_in_from(key, local, ADMIN, remote, ADMIN), QH_ESIGNATURE);
    ck_assert_int_eq(log_in_from(key, remote, ADMIN, local, ADMIN), QH_ESIGNATURE);
    secret_free(key);
}
END_TEST

/* ---- what is told ---- */

static const Quadhsm__UserInfoList *list(uint8_t client, enum hsm_role role, uint8_t partition)
{
    Quadhsm__Request *message = fixture_message(partition);

    message->op_case = QUADHSM__REQUEST__OP_USER_LIST;
    message->user_list = wire_zalloc(sizeof *message->user_list);
    quadhsm__user_list__init(message->user_list);
    ck_assert_int_eq(fixture_ask(message, client, role, dispatch_handle), QH_OK);
    return fixture.answer->users;
}

START_TEST(the_list_has_shared_passwords_and_users)
{
    const Quadhsm__UserInfoList *users;

    fixture_init_role(HSM_ROLE_PO, "po-pin");
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_AUDITOR, "eve", "eve-12345"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    for (unsigned i = 0; i < 3; i++) {
        (void)log_in(USER, HSM_ROLE_CO, "ann", "wrong");
    }
    users = list(ADMIN, HSM_ROLE_SO, 0);
    ck_assert_uint_eq(users->n_users, 4);
    ck_assert_str_eq(users->users[0]->name, "");
    ck_assert_int_eq(users->users[0]->role, QUADHSM__ROLE__ROLE_SO);
    ck_assert_str_eq(users->users[1]->name, "eve");
    ck_assert_str_eq(users->users[2]->name, "");
    ck_assert_str_eq(users->users[2]->partition, "first");
    ck_assert_str_eq(users->users[3]->name, "bob");
    users = list(USER, HSM_ROLE_PO, 3);
    ck_assert_uint_eq(users->n_users, 3);
    ck_assert_str_eq(users->users[2]->name, "ann");
    ck_assert(users->users[2]->locked);
    ck_assert(!users->users[1]->locked);
}
END_TEST

START_TEST(the_list_is_sorted_by_name)
{
    static const char *const names[] = {"dan", "ann", "eve", "bob", "cat"};
    const Quadhsm__UserInfoList *users;

    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, names[i], "a-password"), QH_OK);
    }
    users = list(ADMIN, HSM_ROLE_SO, 0);
    ck_assert_uint_eq(users->n_users, 6);
    ck_assert_str_eq(users->users[0]->name, "");
    for (unsigned i = 2; i < 6; i++) {
        ck_assert_int_lt(strcmp(users->users[i - 1]->name, users->users[i]->name), 0);
    }
}
END_TEST

/* ---- rules of the partition ---- */

static void limit_logins(uint32_t login_s)
{
    struct directory_partition *partition =
        (struct directory_partition *)(uintptr_t)fixture_partition(3);

    partition->rules.login_s = login_s;
}

START_TEST(a_login_lasts_as_long_as_the_rules_allow)
{
    Quadhsm__Request *message;
    ProtobufCBinaryData sealed;
    struct ticket first, second;

    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    limit_logins(3600);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, 3600000);
    sealed = taken();
    ck_assert_int_eq(judge(USER, sealed, &first), QH_OK);
    message = fixture_login(HSM_ROLE_CO, "");
    message->ticket = sealed;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    sealed = taken();
    ck_assert_int_eq(judge(USER, sealed, &second), QH_OK);
    ck_assert_uint_le(second.expires_unix_ms, first.expires_unix_ms);
    /* A stricter rule ends the login. */
    limit_logins(60);
    ck_assert_int_eq(judge(USER, sealed, &second), QH_ETICKET);
    drop(sealed);
}
END_TEST

/* As C_InitToken does. */
static void raise_generation(void)
{
    struct record_key key = record_key_partition(fixture_partition(3)->id);
    ProtobufCMessage *message;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key,
                                 &qhrec__partition__descriptor, &message, NULL),
                     QH_OK);
    ((Qhrec__Partition *)message)->generation++;
    fixture_put(&key, message);
    wire_message_free(message);
}

START_TEST(a_partition_that_is_made_anew_has_only_its_officers)
{
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    raise_generation();
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_ENOTFOUND);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-5678"), QH_OK);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-5678"), QH_OK);
}
END_TEST

/* Initialize the partition without a PIN, with the ticket of the last login. */
static enum qh_err init_with_login(uint8_t client)
{
    Quadhsm__Request *message = fixture_message(3);

    message->ticket = taken();
    message->ticket_left_ms = TICKET_LIFETIME_MS;
    message->op_case = QUADHSM__REQUEST__OP_PARTITION_INIT;
    message->partition_init = wire_zalloc(sizeof *message->partition_init);
    quadhsm__partition_init__init(message->partition_init);
    return fixture_ask(message, client, HSM_ROLE_NONE, dispatch_handle);
}

START_TEST(only_a_named_officer_initializes_a_partition_without_a_pin)
{
    uint64_t generation = fixture_partition(3)->generation;

    fixture_init_role(HSM_ROLE_PO, "po-pin");
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_SO, "sue", "sue-12345"), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_PO, "po-pin"), QH_OK);
    ck_assert_int_eq(init_with_login(USER), QH_EPIN);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_CO, "ann", "ann-1234"), QH_OK);
    ck_assert_int_eq(init_with_login(USER), QH_EPIN);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_SO, "sue", "sue-12345"), QH_OK);
    ck_assert_int_eq(init_with_login(ADMIN), QH_EPIN);
    ck_assert_int_eq(log_in(ADMIN, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(init_with_login(USER), QH_ETICKET);
    ck_assert_uint_eq(fixture_partition(3)->generation, generation);
    ck_assert_int_eq(log_in(USER, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert_int_eq(init_with_login(USER), QH_OK);
    ck_assert_uint_eq(fixture_partition(3)->generation, generation + 1);
}
END_TEST

static void mark_claimable(void)
{
    struct record_key key = record_key_partition(fixture_partition(3)->id);
    ProtobufCMessage *message;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key,
                                 &qhrec__partition__descriptor, &message, NULL),
                     QH_OK);
    ((Qhrec__Partition *)message)->claimable = true;
    fixture_put(&key, message);
    wire_message_free(message);
}

START_TEST(a_partition_that_had_an_officer_cannot_be_claimed)
{
    mark_claimable();
    ck_assert(fixture_partition(3)->claimable);
    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_PO, "bob", "bob-1234"), QH_OK);
    ck_assert(!fixture_partition(3)->claimable);
    mark_claimable(); /* as an older build leaves the record */
    ck_assert(!fixture_partition(3)->claimable);
    ck_assert_int_eq(remove_user(HSM_ROLE_SO, HSM_ROLE_PO, "bob"), QH_OK);
    ck_assert(!fixture_partition(3)->claimable);
}
END_TEST

/* Apply @transaction, and let the view know. */
static void apply(struct buffer transaction)
{
    ck_assert_int_eq(store_apply(fixture.store, buffer_bytes(transaction)).status, STORE_APPLIED);
    buffer_free(&transaction);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

static unsigned count_users(void)
{
    unsigned count;

    view_enter();
    count = view_directory(fixture.node.view)->user_count;
    view_leave();
    return count;
}

START_TEST(users_go_with_their_partition)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};
    struct record_key key = record_key_partition(fixture_partition(3)->id);
    struct change_list changes = {0};
    struct txn_builder builder;
    struct buffer transaction;

    ck_assert_int_eq(add(HSM_ROLE_SO, HSM_ROLE_AUDITOR, "eve", "password"), QH_OK);
    ck_assert_int_eq(add(HSM_ROLE_PO, HSM_ROLE_CO, "dan", "secret"), QH_OK);
    view_enter();
    ck_assert_int_eq(sweep_build(&fixture.node, fixture.store, &changes), QH_ENOTFOUND);
    view_leave();
    txn_build_plain(&builder, id, 0);
    txn_build_delete(&builder, record_key_bytes(&key));
    ck_assert_int_eq(txn_build_end(&builder, &transaction), QH_OK);
    apply(transaction);
    ck_assert_uint_eq(count_users(), 2);
    view_enter();
    ck_assert_int_eq(sweep_build(&fixture.node, fixture.store, &changes), QH_OK);
    view_leave();
    apply(take_transaction(&changes, fixture.store));
    ck_assert_uint_eq(count_users(), 1);
    view_enter();
    ck_assert_int_eq(sweep_build(&fixture.node, fixture.store, &changes), QH_ENOTFOUND);
    view_leave();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_user");
    TCase *tcase = tcase_create("handle_user");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_user_logs_in_with_a_password_of_his_own);
    tcase_add_test(tcase, wrong_passwords_lock_the_user_and_nobody_else);
    tcase_add_test(tcase, a_security_officer_waits_and_the_others_need_not);
    tcase_add_test(tcase, a_ticket_ends_with_the_password_and_with_the_user);
    tcase_add_test(tcase, a_ticket_is_renewed_and_proves_one_operation);
    tcase_add_test(tcase, somebody_can_always_log_in_as_security_officer);
    tcase_add_test(tcase, of_two_officers_that_remove_each_other_one_remains);
    tcase_add_test(tcase, each_role_is_managed_by_the_one_above);
    tcase_add_test(tcase, incomplete_or_invalid_user_requests_get_specific_errors);
    tcase_add_test(tcase, a_user_logs_in_with_a_key);
    tcase_add_test(tcase, wrong_signatures_do_not_keep_an_officer_from_logging_in);
    tcase_add_test(tcase, a_challenge_is_for_one_client_and_a_short_time);
    tcase_add_test(tcase, a_signature_at_the_control_socket_is_only_for_its_connection);
    tcase_add_test(tcase, the_list_has_shared_passwords_and_users);
    tcase_add_test(tcase, the_list_is_sorted_by_name);
    tcase_add_test(tcase, a_login_lasts_as_long_as_the_rules_allow);
    tcase_add_test(tcase, a_partition_that_is_made_anew_has_only_its_officers);
    tcase_add_test(tcase, only_a_named_officer_initializes_a_partition_without_a_pin);
    tcase_add_test(tcase, a_partition_that_had_an_officer_cannot_be_claimed);
    tcase_add_test(tcase, users_go_with_their_partition);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
