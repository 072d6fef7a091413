/* Creates, changes, unlocks and removes the named users of roles. The security officer or the
 * partition officer does this, depending on the role. */
#include "node/login/handle_user.h"

#include <string.h>

#include <sodium.h>

#include "base/explain.h"
#include "base/role.h"
#include "crypto/core/signer.h"
#include "crypto/pki/pki.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/login/handle_rights.h"
#include "node/login/login.h"
#include "node/login/user_list.h"
#include "wire/frame.h"

static const char name_rule[] =
    "a user's name has 1 to 57 letters, digits, '-', '.' and '_', with a letter or digit at both "
    "ends, and is not that of a role";
static const char no_such_user[] = "the role has no such user: see quadhsm user list";
static const uint8_t cluster[PARTITION_ID_SIZE]; /* for roles without a partition */

static const uint8_t *partition_of(const struct request *request)
{
    const ProtobufCBinaryData *id = &request->message->partition;

    return id->len == PARTITION_ID_SIZE ? id->data : cluster;
}

/* A user cannot have a role's name, because PKCS#11 applications give either in the same place. */
static bool is_name(const char *name)
{
    return pki_client_name_valid(name) && role_by_word(name) == 0;
}

/* ---- permission ---- */

/* The security officer manages the cluster's roles and the partition officers. A partition officer
 * manages the other users of the partition. */
static QH_RESULT may_manage(const struct request *request, enum hsm_role role,
                            const char **ret_detail)
{
    bool of_partition = !hsm_role_is_of_cluster(role);

    if (of_partition != (request->message->partition.len > 0)) {
        *ret_detail = of_partition ? "a partition must be named"
                                   : "this role belongs to the cluster: name no partition";
        return QH_EINVAL;
    }
    if (role == HSM_ROLE_CO || role == HSM_ROLE_CU) {
        *ret_detail = "the partition officer manages the co and cu users: log in as po";
        return request->ticket.role == HSM_ROLE_PO ? QH_OK : QH_EPERM;
    }
    *ret_detail = "the security officer manages the users of this role: log in as so";
    return request->ticket.role == HSM_ROLE_SO ? QH_OK : QH_EPERM;
}

static QH_RESULT check_password(enum hsm_role role, size_t size, const char **ret_detail)
{
    bool of_cluster = hsm_role_is_of_cluster(role);

    if (size >= (of_cluster ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN) && size <= PIN_SIZE_MAX) {
        return QH_OK;
    }
    *ret_detail = of_cluster ? "a password for the cluster has 8 to 255 bytes"
                             : "a password for a partition has 4 to 255 bytes";
    return QH_EPINRANGE;
}

/* ---- set ---- */

/* The partition must not change while it gets a user or loses an officer. During a wipe, it can get
 * only officers. After it has had an officer, it cannot be claimed any more. */
static QH_RESULT check_partition(const struct request *request, const struct keyring *keyring,
                                 const struct store *store, enum hsm_role role,
                                 struct change_list *list, const char **ret_detail)
{
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err;

    if (hsm_role_is_of_cluster(role)) {
        return QH_OK;
    }
    err = role_record_load(keyring, store, partition_of(request), role, &record);
    if (err != QH_OK) {
        *ret_detail = "the partition is gone, or its record is damaged";
        return err;
    }
    if (role != HSM_ROLE_PO && ((const Qhrec__Partition *)record.message)->init.len > 0) {
        *ret_detail = "the partition is being initialized: wait, or do that again if it failed";
        err = QH_EREFUSED;
    }
    if (role == HSM_ROLE_PO && ((const Qhrec__Partition *)record.message)->claimable) {
        ((Qhrec__Partition *)record.message)->claimable = false;
        return role_record_write(keyring, &record, list);
    }
    role_record_compare(&record, list);
    return err;
}

static QH_RESULT put_new(const struct request *request, enum hsm_role role,
                         const Qhrec__User *fields, const char *verifier, struct change_list *list)
{
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), partition_of(request));
    Qhrec__User user = *fields;
    uint8_t id[USER_ID_SIZE];
    struct record_key key;
    Qhrec__RoleAuth auth;

    qhrec__role_auth__init(&auth);
    randombytes_buf(id, sizeof id);
    auth.role = (uint32_t)role;
    auth.verifier = wire_borrow(verifier);
    auth.epoch = 1;
    user.id = (ProtobufCBinaryData){sizeof id, id};
    user.auth = &auth;
    user.partition = request->message->partition;
    user.created_unix_s = node_unix_ms(request->node) / 1000;
    user.generation = partition != NULL ? partition->generation : 0;
    key = record_key_user(id);
    return change_put_record(list, view_keyring(request->node->view), &key, NULL, &user.base);
}

QH_RESULT handle_user_put_new(const struct request *request, const struct store *store,
                              enum hsm_role role, const Qhrec__User *fields, const char *verifier,
                              struct change_list *list, const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    enum qh_err err;

    /* The count omits stored users whose partition has been initialized since. */
    if (view_directory(request->node->view)->user_count >= USERS_MAX) {
        return explain_limit(ret_detail,
                             "the cluster has the maximum number of users, %u, which cannot be "
                             "raised: remove one first",
                             USERS_MAX);
    }
    err = check_partition(request, keyring, store, role, list, ret_detail);
    if (err == QH_OK) {
        err = role_record_touch_settings(keyring, store, list);
    }
    return err == QH_OK ? put_new(request, role, fields, verifier, list) : err;
}

QH_RESULT handle_user_find(const struct request *request, enum hsm_role role, const char *name,
                           bool exists, const struct directory_user **ret_user,
                           const char **ret_detail)
{
    const struct directory_user *user = directory_user_by_name(view_directory(request->node->view),
                                                               role, partition_of(request), name);

    if (exists && user == NULL) {
        *ret_detail = no_such_user;
        return QH_ENOTFOUND;
    }
    if (!exists && user != NULL) {
        *ret_detail = "the role has a user of this name: choose another one, or change this user "
                      "with quadhsm user reset NAME --role ROLE";
        return QH_EEXIST;
    }
    if (!exists && !is_name(name)) {
        *ret_detail = name_rule;
        return QH_EINVAL;
    }
    *ret_user = user;
    return QH_OK;
}

static QH_RESULT add_user(struct request *request, const struct store *store,
                          struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UserSet *message = request->message->user_set;
    const struct login_new_pin *set = request->state;
    Qhrec__User fields;
    enum qh_err err = handle_rights_build_new(request, message->rights, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    qhrec__user__init(&fields);
    fields.name = message->name;
    fields.public_key = message->public_key;
    fields.rights = message->rights;
    return handle_user_put_new(request, store, (enum hsm_role)message->role, &fields, set->verifier,
                               list, ret_detail);
}

static QH_RESULT set_key(Qhrec__User *user, const ProtobufCBinaryData *key)
{
    ProtobufCBinaryData copy = wire_bytes(wire_span(*key));

    if (copy.data == NULL) {
        return QH_ENOMEM;
    }
    wire_allocator.free(wire_allocator.allocator_data, user->public_key.data);
    user->public_key = copy;
    return QH_OK;
}

/* A password or key that the request omits is kept. All logins of the user end. */
static QH_RESULT change_user(const struct request *request, const struct keyring *keyring,
                             const struct store *store, const struct directory_user *user,
                             struct change_list *list)
{
    const Quadhsm__UserSet *message = request->message->user_set;
    const struct login_new_pin *set = request->state;
    const struct logins_rule rule = {.role = user->role};
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = role_record_load_user(keyring, store, user->id, &rule, &record);

    if (err == QH_OK && message->public_key.len > 0) {
        err = set_key((Qhrec__User *)record.message, &message->public_key);
    }
    if (err != QH_OK) {
        return err;
    }
    if (set->verifier[0] != '\0') {
        record.stays_exposed = set->stays_exposed;
        err = role_record_put(keyring, &record, set->verifier, list);
        logins_record_delete(store, user->id, user->role, list);
        return err;
    }
    err = role_record_reset(&record, user->role, NULL);
    return err == QH_OK ? role_record_write(keyring, &record, list) : err;
}

static enum qh_err build_set(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UserSet *message = request->message->user_set;
    const struct login_new_pin *set = request->state;
    const struct view *view = request->node->view;
    const struct directory_user *user;
    enum qh_err err = handle_user_find(request, (enum hsm_role)message->role, message->name,
                                       message->change, &user, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = user != NULL ? change_user(request, view_keyring(view), store, user, list)
                       : add_user(request, store, list, ret_detail);
    return err == QH_OK ? user_list_answer_set(request, user, set->verifier[0] != '\0') : err;
}

static bool is_exposed(const struct request *request, const struct secret *password)
{
    const Quadhsm__UserSet *message = request->message->user_set;
    enum hsm_role role = (enum hsm_role)message->role;
    const struct directory_user *user;
    uint8_t id[USER_ID_SIZE];

    view_enter();
    user = directory_user_by_name(view_directory(request->node->view), role, partition_of(request),
                                  message->name);
    if (user != NULL) {
        memcpy(id, user->id, sizeof id);
    }
    view_leave();
    return user != NULL && login_is_exposed(request, role, id, password);
}

static void make_verifier(struct request *request)
{
    struct login_new_pin *set = request->state;

    set->stays_exposed = is_exposed(request, set->pin);
    if (login_make_verifier(request, &set->pin, set->verifier)) {
        change_run(request, build_set);
    }
}

static QH_RESULT check_set(const struct request *request, const char **ret_detail)
{
    const Quadhsm__UserSet *message = request->message->user_set;
    enum hsm_role role = (enum hsm_role)message->role;
    CK_MECHANISM_TYPE mechanism;
    enum qh_err err = may_manage(request, role, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (!is_name(message->name)) {
        *ret_detail = name_rule;
        return QH_EINVAL;
    }
    if (message->password.len == 0 && message->public_key.len == 0) {
        *ret_detail = "a user needs a password or a public key";
        return QH_EINVAL;
    }
    if (message->public_key.len > 0) {
        *ret_detail = "a user's key is Ed25519, ECDSA on P-256, P-384 or P-521, or RSA with 2,048 "
                      "to 8,192 bits";
        err = signer_mechanism(wire_span(message->public_key), &mechanism);
    }
    if (err == QH_OK && message->password.len > 0) {
        err = check_password(role, message->password.len, ret_detail);
    }
    return err == QH_OK ? view_require(request->node->view, FEATURE_USERS, ret_detail) : err;
}

static void handle_user_set(struct request *request)
{
    Quadhsm__UserSet *message = request->message->user_set;
    const char *detail = NULL;
    enum qh_err err = check_set(request, &detail);
    struct login_new_pin *set;

    if (err != QH_OK) {
        request_answer(request, err, detail);
        return;
    }
    set = login_new_pin_begin(request);
    if (set == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    if (message->password.len == 0) {
        change_run(request, build_set);
        return;
    }
    err = login_take_pin(&message->password, &set->pin);
    if (err != QH_OK) {
        request_answer(request, err, NULL);
    } else {
        request_run_on(request, REQUEST_SLOW, make_verifier);
    }
}

/* ---- remove ---- */

static QH_RESULT remove_shared(const struct request *request, const struct store *store,
                               enum hsm_role role, struct change_list *list,
                               const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = role_record_load(keyring, store, partition_of(request), role, &record);

    if (err != QH_OK) {
        *ret_detail = "the partition is gone, or its record is damaged";
        return err;
    }
    if (record.verifier[0] == '\0') {
        *ret_detail = "the role has no shared password";
        return QH_ENOTFOUND;
    }
    err = role_record_put(keyring, &record, "", list);
    logins_record_delete(store, partition_of(request), role, list);
    return err;
}

static QH_RESULT remove_named(const struct request *request, const struct store *store,
                              const struct directory_user *user, struct change_list *list)
{
    struct record_key key = record_key_user(user->id);
    struct store_record record;

    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    change_delete(list, record_key_bytes(&key));
    logins_record_delete(store, user->id, user->role, list);
    /* If two officers remove each other at once, only one of them succeeds. */
    return user->role == HSM_ROLE_SO
               ? role_record_touch_settings(view_keyring(request->node->view), store, list)
               : QH_OK;
}

static enum qh_err build_remove(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UserRemove *message = request->message->user_remove;
    enum hsm_role role = (enum hsm_role)message->role;
    const struct directory_user *user = NULL;
    enum qh_err err;

    if (message->name[0] == '\0') {
        return remove_shared(request, store, role, list, ret_detail);
    }
    err = handle_user_find(request, role, message->name, true, &user, ret_detail);
    if (err == QH_OK && role == HSM_ROLE_PO) {
        err = check_partition(request, view_keyring(request->node->view), store, role, list,
                              ret_detail);
    }
    return err == QH_OK ? remove_named(request, store, user, list) : err;
}

static enum qh_err admit_remove(struct request *request, const char **ret_detail)
{
    const Quadhsm__UserRemove *message = request->message->user_remove;
    enum hsm_role role = (enum hsm_role)message->role;
    enum qh_err err = may_manage(request, role, ret_detail);

    if (err == QH_OK && message->name[0] == '\0' &&
        (role == HSM_ROLE_AUDITOR || role == HSM_ROLE_MONITOR)) {
        *ret_detail = "all users of this role have a name";
        err = QH_EINVAL;
    }
    return err;
}

/* ---- unlock ---- */

static enum qh_err build_unlock(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UserUnlock *message = request->message->user_unlock;
    enum hsm_role role = (enum hsm_role)message->role;
    const struct directory_user *user = directory_user_by_name(
        view_directory(request->node->view), role, partition_of(request), message->name);

    if (message->name[0] != '\0' && user == NULL) {
        *ret_detail = no_such_user;
        return QH_ENOTFOUND;
    }
    logins_record_delete(store, user != NULL ? user->id : partition_of(request), role, list);
    return QH_OK;
}

static enum qh_err admit_unlock(struct request *request, const char **ret_detail)
{
    enum hsm_role role = (enum hsm_role)request->message->user_unlock->role;
    enum qh_err err = may_manage(request, role, ret_detail);

    if (err == QH_OK && role == HSM_ROLE_SO) {
        *ret_detail = "a security officer cannot be unlocked: wait a minute, then log in again";
        return QH_EINVAL;
    }
    return err;
}

/* ---- passwd, by the user ---- */

static enum qh_err admit_passwd(struct request *request, const char **ret_detail)
{
    Quadhsm__UserPasswd *message = request->message->user_passwd;
    enum hsm_role role = (enum hsm_role)message->role;
    uint8_t user[USER_ID_SIZE];
    enum qh_err err = check_password(role, message->new_password.len, ret_detail);

    if (err == QH_OK) {
        err = login_find_user(request, role, message->name, user, ret_detail);
    }
    if (err == QH_OK) {
        err = login_begin_user(request, role, user, &message->old_password, ret_detail);
    }
    return err == QH_OK
               ? login_take_pin(&message->new_password, &((struct login *)request->state)->new_pin)
               : err;
}

/* ---- the descriptors ---- */

/* The form is that of `quadhsm user list`. */
static void say_public_key(struct draft *draft, struct bytes key)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char base64[sodium_base64_ENCODED_LEN(sizeof hash, sodium_base64_VARIANT_ORIGINAL_NO_PADDING)];

    if (key.size == 0) {
        SAY(draft, "none");
        return;
    }
    (void)crypto_hash_sha256(hash, key.base, key.size);
    SAY(draft, "SHA256:%s",
        sodium_bin2base64(base64, sizeof base64, hash, sizeof hash,
                          sodium_base64_VARIANT_ORIGINAL_NO_PADDING));
}

/* If two users had the same key, one person could act as both. */
static void say_new_key(struct draft *draft, struct bytes key)
{
    say_public_key(draft, key);
    for (unsigned i = 0; i < draft->directory->user_count; i++) {
        const struct directory_user *user = &draft->directory->users[i];

        if (bytes_compare((struct bytes){user->public_key, user->public_key_size}, key) == 0) {
            SAY(draft, ", which is already the key of ");
            phrase_thing(draft, "user", user->name, user->id);
        }
    }
}

static void say_new_user(struct draft *draft, const Quadhsm__UserSet *set)
{
    SAY(draft, "add the user ");
    approval_text_name(draft->text, set->name);
    SAY(draft, " to ");
    phrase_role(draft, set->role);
    SAY(draft, set->password.len > 0 ? ", with a password that the asker has chosen and "
                                     : ", with no password and ");
    if (set->public_key.len == 0) {
        SAY(draft, "no key");
        return;
    }
    SAY(draft, "the key ");
    say_new_key(draft, wire_span(set->public_key));
    if (set->role == QUADHSM__ROLE__ROLE_SO) {
        SAY(draft, ", which can sign approvals");
    }
}

static void sentence_user_set(struct draft *draft)
{
    const Quadhsm__UserSet *set = draft->message->user_set;
    const struct directory_user *user;

    if (!set->change) {
        say_new_user(draft, set);
        handle_rights_say_new(draft, set->rights);
        return;
    }
    SAY(draft, "change ");
    user = phrase_user(draft, set->role, set->name);
    SAY(draft, ": ");
    if (user != NULL && set->password.len > 0) {
        phrase_clause(draft);
        SAY(draft, "the password from %s to one that the asker has chosen",
            user->auth.verifier[0] != '\0' ? "the present one" : "none");
    }
    if (user != NULL && set->public_key.len > 0) {
        phrase_clause(draft);
        SAY(draft, "the key from ");
        say_public_key(draft, (struct bytes){user->public_key, user->public_key_size});
        SAY(draft, " to ");
        say_new_key(draft, wire_span(set->public_key));
    }
}

static struct judgment judge_user_set(const struct trial *trial)
{
    enum hsm_role role = (enum hsm_role)trial->message->user_set->role;

    if (hsm_role_is_of_cluster(role)) {
        return judge_harmless_if(trial, role == HSM_ROLE_AUDITOR || role == HSM_ROLE_MONITOR);
    }
    return judge_by_objects(trial);
}

static void sentence_user_remove(struct draft *draft)
{
    SAY(draft, "remove ");
    (void)phrase_user(draft, draft->message->user_remove->role, draft->message->user_remove->name);
    SAY(draft, " for good");
}

static struct judgment judge_user_remove(const struct trial *trial)
{
    return judge_harmless_if(trial, trial->message->user_remove->role != QUADHSM__ROLE__ROLE_SO);
}

static void sentence_user_unlock(struct draft *draft)
{
    phrase_unlock(draft, draft->message->user_unlock->role, draft->message->user_unlock->name);
}

static void sentence_user_passwd(struct draft *draft)
{
    SAY(draft, "replace the password of ");
    (void)phrase_user(draft, draft->message->user_passwd->role, draft->message->user_passwd->name);
    SAY(draft, ", with a value that the asker has chosen");
}

#define SHAPE_USER(T) FIELD(T, role, LIMIT_ROLE(MONITOR)), FIELD(T, name, LIMIT_USER_NAME)

static const struct shape_row set_shape[] = {
    FIELD(UserSet, password, LIMIT_NEW_PIN),
    FIELD(UserSet, public_key,
          AT_MOST(PUBLIC_KEY_SIZE_MAX, QH_ELIMIT, "a public key has at most %u bytes")),
    SHAPE_USER(UserSet),
    SHAPE_NEW_RIGHTS(UserSet),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_user_set = {
    .shape = set_shape,
    .handle = handle_user_set,
    .judge = judge_user_set,
    .sentence = {sentence_user_set, .fields = "name role password public_key change rights"},
};

const struct descriptor descriptor_limited_user_add = {
    .shape = set_shape,
    .handle = handle_user_set,
    .judge = judge_user_set,
    .sentence = {sentence_user_set, .fields = "name role password public_key change rights"},
};

const struct descriptor descriptor_user_remove = {
    .shape = SHAPE(SHAPE_USER(UserRemove)),
    .admit = admit_remove,
    .build = build_remove,
    .judge = judge_user_remove,
    .sentence = {sentence_user_remove, .fields = "name role"},
};

const struct descriptor descriptor_user_unlock = {
    .shape = SHAPE(SHAPE_USER(UserUnlock)),
    .admit = admit_unlock,
    .build = build_unlock,
    .sentence = {sentence_user_unlock, .fields = "name role"},
};

const struct descriptor descriptor_user_passwd = {
    .shape = SHAPE(FIELD(UserPasswd, old_password, LIMIT_NEW_PIN),
                   FIELD(UserPasswd, new_password, LIMIT_NEW_PIN), SHAPE_USER(UserPasswd)),
    .admit = admit_passwd,
    .on_slow = login_change_pin,
    .sentence = {sentence_user_passwd, .fields = "name role old_password new_password"},
};
