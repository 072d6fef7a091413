/* C_Login, C_LoginUser, C_Logout. PINs are passed through and never kept. Only a keyed hash of the
 * last correct PIN is kept, for forked children. */
#include <sodium.h>
#include <string.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/os/thread.h"
#include "base/secret.h"
#include "client/core/reason.h"
#include "pkcs11/access.h"
#include "pkcs11/client/cluster.h"
#include "pkcs11/context_login.h"
#include "pkcs11/login.h"
#include "pkcs11/operation.h"
#include "pkcs11/slot.h"

/* Applications of network HSMs use this type, CKU_VENDOR_DEFINED + 1, for the crypto user. */
#define CKU_LIMITED_USER 0x80000001UL

#define BETWEEN_TURNS 1000u
#define BETWEEN_US 100u

/* If two threads log in at once, the second changes nothing, so the first thread's operations
 * continue. */
static void note_login(struct slot *slot, enum quadhsm_role role)
{
    module_lock();
    if (slot->role != role) {
        slot->role = role;
        slot->login_count++;
    }
    module_unlock();
}

/* A logout ends the handles of private objects, and the operations that use them. */
static bool log_out(struct slot *slot, bool only_without_sessions)
{
    struct operation *operations = NULL;
    bool was_logged_in;

    module_lock();
    was_logged_in = slot->role != QUADHSM_ROLE_NONE;
    if (only_without_sessions && slot->session_count > 0) {
        was_logged_in = false;
    }
    if (was_logged_in) {
        slot->role = QUADHSM_ROLE_NONE;
        objects_remove_private(module_objects(), slot->id);
        operations = operation_take_private(slot);
    }
    module_unlock();
    operation_free_list(operations);
    if (was_logged_in) {
        quadhsm_logout(slot->token);
    }
    return was_logged_in;
}

void login_end(struct slot *slot)
{
    (void)log_out(slot, true);
}

/* ---- a parent's login ----
 *
 * A child that was forked and starts the module anew must log in anew. libp11 tries that once: if
 * no node answers then, the child is of no use to its end. So a child that says the PIN that its
 * parent was logged in with goes on with that login, and no node is asked. That it is the same PIN
 * is seen by a hash under a key of the process, which lies in memory for secrets. */

static struct secret *pin_key; /* under the lock; made at the first login, kept */

/* The credentials that an application presents. */
struct credential {
    enum quadhsm_role role;
    const char *user; /* NULL: the role's own PIN, or the configured user */
    const void *pin;
    CK_ULONG size;
};

/* The caller holds the lock. */
static bool make_pin_mac(const struct slot *slot, const struct credential *who,
                         uint8_t ret_mac[SEAL_MAC_SIZE])
{
    const char *user = who->user != NULL ? who->user : "";
    SECRET_SCOPED struct secret *data = NULL;
    struct bytes_writer writer;

    if (pin_key == NULL) {
        if (secret_new(SEAL_KEY_SIZE, &pin_key) != QH_OK) {
            return false;
        }
        randombytes_buf(secret_bytes(pin_key), SEAL_KEY_SIZE);
    }
    if (secret_new(PARTITION_ID_SIZE + 2u + USER_NAME_LENGTH_MAX + PIN_SIZE_MAX, &data) != QH_OK) {
        return false;
    }
    bytes_writer_init(&writer, secret_bytes(data), secret_size(data));
    bytes_write_span(&writer, slot->partition.id, PARTITION_ID_SIZE);
    bytes_write_u8(&writer, (uint8_t)who->role);
    bytes_write_u8(&writer, (uint8_t)strlen(user));
    bytes_write_span(&writer, user, strlen(user));
    bytes_write_span(&writer, who->pin, who->size);
    if (writer.failed) {
        return false;
    }
    seal_mac(pin_key, (struct bytes){secret_view(data), writer.size}, ret_mac);
    return true;
}

static void remember_pin(struct slot *slot, const struct credential *who)
{
    module_lock();
    slot->pin_known = make_pin_mac(slot, who, slot->pin_mac);
    sodium_memzero(&slot->kept, sizeof slot->kept);
    module_unlock();
}

/* Find the login of the parent process, if @who has the same PIN. */
static bool find_kept(struct slot *slot, const struct credential *who,
                      struct token_login *ret_login)
{
    uint8_t mac[SEAL_MAC_SIZE];
    bool found;

    module_lock();
    found = slot->pin_known && slot->kept.role == who->role && make_pin_mac(slot, who, mac) &&
            sodium_memcmp(mac, slot->pin_mac, sizeof mac) == 0;
    if (found) {
        *ret_login = slot->kept;
    }
    module_unlock();
    return found;
}

/* Adopt the parent's login only once, so that the next C_Login asks a node if it has ended. The
 * caller must not hold the lock, because fork() takes the library's locks first. */
static bool take_up(struct slot *slot, const struct credential *who)
{
    struct token_login login;
    bool taken;

    if (!find_kept(slot, who, &login)) {
        return false;
    }
    taken = token_give_login(slot->token, &login);
    sodium_memzero(&login, sizeof login);
    if (taken) {
        note_login(slot, who->role);
    }
    module_lock();
    sodium_memzero(&slot->kept, sizeof slot->kept);
    module_unlock();
    return taken;
}

/* ---- C_Login ---- */

/* Log in for a key with CKA_ALWAYS_AUTHENTICATE, between C_SignInit and C_Sign. */
static CKR_RESULT log_in_context(struct session *session, const void *pin, CK_ULONG size)
{
    uint64_t login = login_current(session->slot);
    uint64_t number = context_login_wanted(session);
    int error;

    if (number == 0) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    error = quadhsm_login_context(session->slot->token, pin, size);
    slot_note_pin(session->slot, login_role(session->slot), error);
    if (error == QUADHSM_OK && !context_login_keep(session, number)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    /* A locked PIN logs the user out (PKCS#11 v3.0, section 4.9). */
    if (error == QUADHSM_EPINLOCKED) {
        (void)log_out(session->slot, false);
    }
    return access_failed(session, login, CK_INVALID_HANDLE, error, ABOUT_CALL);
}

/* The caller holds the lock. */
static CKR_RESULT may_log_in(const struct slot *slot, enum quadhsm_role role)
{
    if (slot->role == role) {
        return CKR_USER_ALREADY_LOGGED_IN;
    }
    if (slot->role != QUADHSM_ROLE_NONE) {
        return CKR_USER_ANOTHER_ALREADY_LOGGED_IN;
    }
    if (role == QUADHSM_PO && slot->session_count > slot->writable_count) {
        return CKR_SESSION_READ_ONLY_EXISTS;
    }
    return CKR_OK;
}

/* This uses the counts as last read. A successful login resets them. */
static bool all_tries_left(const struct slot *slot, enum quadhsm_role role)
{
    const struct quadhsm_partition *partition = &slot->partition;
    bool all;

    module_lock();
    all = role == QUADHSM_PO   ? partition->po_tries_left == partition->po_tries
          : role == QUADHSM_CO ? partition->co_tries_left == partition->co_tries
                               : partition->cu_tries_left == partition->cu_tries;
    module_unlock();
    return all;
}

/* Wait briefly while the token is logged in but the slot is not. Another thread has then logged in
 * without recording it yet, or recorded a logout without doing it yet. Returns false if this lasts
 * too long for such a thread to exist. */
static bool wait_between(unsigned *turns)
{
    if (*turns == 0) {
        return false;
    }
    --*turns;
    thread_sleep_us(BETWEEN_US);
    return true;
}

/* Translate a login error. An unknown user name, or a node without users, is a bad argument. */
static CKR_RESULT rv_of_login(const struct credential *who, int error)
{
    if (error == QUADHSM_EPERM) {
        return CKR_USER_TYPE_INVALID; /* this client may not be that role */
    }
    if (who->user != NULL && (error == QUADHSM_ENOTFOUND || error == QUADHSM_EUNSUPPORTED)) {
        return CKR_ARGUMENTS_BAD;
    }
    /* A PIN of an impossible length is simply wrong. */
    return error == QUADHSM_EPINRANGE ? CKR_PIN_INCORRECT : ckr_from_error(error, ABOUT_CALL);
}

static int ask_node(struct slot *slot, const struct credential *who)
{
    return who->user != NULL
               ? quadhsm_login_user(slot->token, who->role, who->user, who->pin, who->size)
               : quadhsm_login(slot->token, who->role, who->pin, who->size);
}

static CKR_RESULT log_in(struct slot *slot, const struct credential *who)
{
    enum quadhsm_role role = who->role;
    unsigned turns = BETWEEN_TURNS;
    int error;
    CK_RV rv;

    do {
        module_lock();
        rv = may_log_in(slot, role);
        module_unlock();
        if (rv != CKR_OK) {
            return rv;
        }
        if (take_up(slot, who)) {
            slot_note_pin(slot, role, QUADHSM_OK);
            return CKR_OK;
        }
        error = ask_node(slot, who);
    } while (error == QUADHSM_EEXIST && wait_between(&turns));
    if (error == QUADHSM_EEXIST) {
        /* A fork interrupted a login, and this child inherited the logged-in token. */
        enum quadhsm_role has = quadhsm_token_role(slot->token);

        note_login(slot, has);
        return has == role ? CKR_USER_ALREADY_LOGGED_IN : CKR_USER_ANOTHER_ALREADY_LOGGED_IN;
    }
    if (error == QUADHSM_OK) {
        note_login(slot, role);
        remember_pin(slot, who);
    }
    slot_note_pin(slot, role, error);
    if (error != QUADHSM_OK || !all_tries_left(slot, role)) {
        slot_list_changed();
    }
    return rv_of_login(who, error);
}

/* Log in CKU_USER without an explicit role. The client's roles may have changed since the slots
 * were read. */
static CKR_RESULT log_in_user(struct slot *slot, struct credential *who)
{
    CK_RV rv;

    who->role = slot_user_role(slot);
    rv = log_in(slot, who);
    if (rv == CKR_USER_TYPE_INVALID && slot_user_role_now(slot) != who->role) {
        who->role = slot_user_role(slot);
        rv = log_in(slot, who);
    }
    /* PKCS#11 has only one kind of user, so also try the name in the other role. */
    if (who->user != NULL && (rv == CKR_ARGUMENTS_BAD || rv == CKR_USER_TYPE_INVALID)) {
        CK_RV other;

        who->role = who->role == QUADHSM_CO ? QUADHSM_CU : QUADHSM_CO;
        other = log_in(slot, who);
        rv = other == CKR_ARGUMENTS_BAD || other == CKR_USER_TYPE_INVALID ? rv : other;
    }
    return rv;
}

/* The configuration can name a user for applications that only know C_Login. */
static CKR_RESULT log_in_configured(struct slot *slot, struct credential *who)
{
    CK_RV rv;

    who->user = token_configured_user(slot->token);
    rv = log_in_user(slot, who);
    return who->user != NULL && rv == CKR_ARGUMENTS_BAD ? CKR_USER_PIN_NOT_INITIALIZED : rv;
}

/* If who->role is QUADHSM_ROLE_NONE, use the role that CKU_USER has in this slot. */
static CKR_RESULT log_in_as(struct session *session, CK_USER_TYPE user, struct credential *who)
{
    const void *pin = who->pin;
    CK_ULONG size = who->size;

    if (pin == NULL && size > 0) {
        return CKR_ARGUMENTS_BAD;
    }
    /* There is no protected authentication path, such as a keypad. */
    if (pin == NULL) {
        reason_give("the application gave no PIN; configure one in the application");
        return CKR_PIN_INCORRECT;
    }
    if (size > PIN_SIZE_MAX) {
        return CKR_PIN_INCORRECT;
    }
    if (user == CKU_CONTEXT_SPECIFIC) {
        return log_in_context(session, pin, size);
    }
    if (who->role != QUADHSM_ROLE_NONE) {
        return log_in(session->slot, who);
    }
    return who->user != NULL ? log_in_user(session->slot, who)
                             : log_in_configured(session->slot, who);
}

/* Roles by user type and name. Without a name, or with that of a user, the first row of the type
 * applies. */
static const struct {
    CK_USER_TYPE user;
    const char *name;
    enum quadhsm_role role;
} users[] = {
    {CKU_USER, "", QUADHSM_ROLE_NONE}, {CKU_USER, "co", QUADHSM_CO},
    {CKU_USER, "cu", QUADHSM_CU},      {CKU_LIMITED_USER, "cu", QUADHSM_CU},
    {CKU_SO, "po", QUADHSM_PO},        {CKU_CONTEXT_SPECIFIC, "", QUADHSM_ROLE_NONE},
};

static bool is_role(const CK_UTF8CHAR *name, CK_ULONG size)
{
    return size == 2 && (sodium_memcmp(name, "co", 2) == 0 || sodium_memcmp(name, "cu", 2) == 0 ||
                         sodium_memcmp(name, "po", 2) == 0);
}

/* Set the role and user of @who. @room gets a zero-terminated copy of the user's name. */
static CKR_RESULT find_user(CK_USER_TYPE user, const CK_UTF8CHAR *name, CK_ULONG size,
                            char room[USER_NAME_LENGTH_MAX + 1], struct credential *who)
{
    bool named = size > 0 && !is_role(name, size);
    CK_RV rv = CKR_USER_TYPE_INVALID;

    for (size_t i = 0; i < sizeof users / sizeof users[0]; i++) {
        if (users[i].user != user) {
            continue;
        }
        if (size == 0 || named ||
            (size == strlen(users[i].name) && sodium_memcmp(name, users[i].name, size) == 0)) {
            who->role = users[i].role;
            rv = CKR_OK;
            break;
        }
        rv = CKR_ARGUMENTS_BAD;
    }
    if (rv != CKR_OK || !named) {
        return rv;
    }
    if (size > USER_NAME_LENGTH_MAX || memchr(name, 0, size) != NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    memcpy(room, name, size);
    room[size] = 0;
    who->user = room;
    return CKR_OK;
}

/* @name names a user, or a role for applications that want to use keys without making them. */
CK_RV impl_C_LoginUser(struct session *session, CK_USER_TYPE user, CK_CHAR_PTR pin, CK_ULONG size,
                       CK_UTF8CHAR_PTR name, CK_ULONG name_size)
{
    struct credential who = {.role = QUADHSM_ROLE_NONE, .pin = pin, .size = size};
    char room[USER_NAME_LENGTH_MAX + 1];
    CK_RV rv = name == NULL && name_size > 0 ? CKR_ARGUMENTS_BAD
                                             : find_user(user, name, name_size, room, &who);

    return rv == CKR_OK ? log_in_as(session, user, &who) : rv;
}

/* Return the size of USER if the PIN has the form USER:PASSWORD of the dialect, or else 0. */
static CK_ULONG user_in_pin(const struct slot *slot, const CK_UTF8CHAR *pin, CK_ULONG size)
{
    const CK_UTF8CHAR *colon;

    if (!cluster_dialect()->user_in_pin || token_configured_user(slot->token) != NULL ||
        pin == NULL || size > USER_NAME_LENGTH_MAX + 1 + PIN_SIZE_MAX) {
        return 0;
    }
    colon = memchr(pin, ':', size);
    return colon != NULL ? (CK_ULONG)(colon - pin) : 0;
}

CK_RV impl_C_Login(struct session *session, CK_USER_TYPE user, CK_UTF8CHAR_PTR pin, CK_ULONG size)
{
    CK_ULONG name_size = user == CKU_USER ? user_in_pin(session->slot, pin, size) : 0;
    CK_RV rv;

    if (name_size == 0) {
        return impl_C_LoginUser(session, user, pin, size, NULL, 0);
    }
    rv = impl_C_LoginUser(session, user, pin + name_size + 1, size - name_size - 1, pin, name_size);
    if (rv != CKR_ARGUMENTS_BAD) {
        return rv;
    }
    /* Without such a user, the colon may be a part of the role's own PIN. */
    rv = impl_C_LoginUser(session, user, pin, size, NULL, 0);
    if (rv == CKR_PIN_INCORRECT) {
        reason_give(
            "the text before the PIN's colon names no user, so this counts as a wrong PIN of the "
            "role; run `quadhsm user add NAME --role ROLE` before further tries lock the role");
    }
    return rv;
}

CK_RV impl_C_Logout(struct session *session)
{
    return log_out(session->slot, false) ? CKR_OK : CKR_USER_NOT_LOGGED_IN;
}
