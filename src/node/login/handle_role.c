/* Sets, changes and unlocks the PINs of roles. */
#include <string.h>

#include "base/explain.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/login/login.h"

static const char pin_range[] = "a PIN has 4 to 255 bytes";
static const char password_range[] = "the security officer's password has 8 to 255 bytes";

static QH_RESULT check_range(enum hsm_role role, const ProtobufCBinaryData *pin,
                             const char **ret_detail)
{
    size_t least = role == HSM_ROLE_SO ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN;

    if (pin->len < least || pin->len > PIN_SIZE_MAX) {
        *ret_detail = role == HSM_ROLE_SO ? password_range : pin_range;
        return QH_EPINRANGE;
    }
    return QH_OK;
}

/* ---- overlap ---- */

/* Older builds ignore the old PIN. Their nodes would end its logins, and drop it when they write
 * the record. */
static QH_RESULT check_overlap(const struct request *request, uint32_t overlap_s,
                               const char **ret_detail)
{
    if (overlap_s > QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S) {
        return explain_limit(ret_detail, "the old PIN can stay valid for at most %u days",
                             (unsigned)QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S / 86400u);
    }
    return overlap_s > 0 ? view_require(request->node->view, FEATURE_PIN_OVERLAP, ret_detail)
                         : QH_OK;
}

/* ---- init ---- */

/* A user who logged in during a wipe would see objects that are about to be destroyed. */
static bool is_being_wiped(const struct role_record *record)
{
    return ((const Qhrec__Partition *)record->message)->init.len > 0;
}

static enum qh_err build_init(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const struct login_new_pin *init = request->state;
    enum hsm_role role = (enum hsm_role)request->message->role_init->role;
    const uint8_t *partition = request->message->partition.data;
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    const struct keyring *keyring = view_keyring(request->node->view);
    enum qh_err err = role_record_load(keyring, store, partition, role, &record);

    if (err == QH_OK && role != HSM_ROLE_PO && is_being_wiped(&record)) {
        *ret_detail = "the partition is being initialized: wait, or do that again if it failed";
        err = QH_EREFUSED;
    } else if (err == QH_OK && request->message->role_init->overlap_s > 0 &&
               strcmp(record.verifier, init->present) != 0) {
        *ret_detail = "the PIN was changed meanwhile: try again"; /* perhaps to this very one */
        err = QH_EBUSY;
    } else if (err == QH_OK) {
        role_record_overlap(&record, node_unix_ms(request->node),
                            request->message->role_init->overlap_s);
        record.stays_exposed = init->stays_exposed;
        err = role_record_put(keyring, &record, init->verifier, list);
        /* The recorded failures belong to the previous PIN. */
        logins_record_delete(store, partition, role, list);
    } else {
        *ret_detail = "the partition is gone, or its record is damaged";
    }
    return err;
}

/* Was this command carried out before, and does its overlap still last? A second overlap would end
 * the PIN that the applications have. */
static bool is_repeated(const struct request *request, const struct secret *pin,
                        char ret_verifier[PASSWORD_VERIFIER_SIZE])
{
    const Quadhsm__RoleInit *message = request->message->role_init;
    const struct directory_partition *partition;
    bool lasts;

    view_enter();
    partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);
    lasts = message->overlap_s > 0 && partition != NULL &&
            ticket_overlap_lasts(partition->roles[message->role].old_until_unix_ms,
                                 node_unix_ms(request->node));
    if (partition != NULL) {
        memcpy(ret_verifier, partition->roles[message->role].verifier, PASSWORD_VERIFIER_SIZE);
    }
    view_leave();
    return lasts && password_check(pin, ret_verifier) == QH_OK;
}

static void make_verifier(struct request *request)
{
    struct login_new_pin *init = request->state;
    bool repeated = is_repeated(request, init->pin, init->present);

    init->stays_exposed = login_is_exposed(
        request, (enum hsm_role)request->message->role_init->role, NULL, init->pin);
    if (login_make_verifier(request, &init->pin, init->verifier)) {
        if (repeated) {
            memcpy(init->verifier, init->present, sizeof init->present);
        }
        change_run(request, build_init);
    }
}

/* The officer above a role sets the role's first PIN, and replaces a lost PIN. */
static QH_RESULT may_init(const struct request *request, enum hsm_role role,
                          const char **ret_detail)
{
    if (role == HSM_ROLE_PO) {
        *ret_detail = "the security officer sets the partition officer's PIN: log in as so";
        return request->ticket.role == HSM_ROLE_SO ? QH_OK : QH_EPERM;
    }
    if (role == HSM_ROLE_CO || role == HSM_ROLE_CU) {
        *ret_detail = "the partition officer sets the co and cu PINs: log in as po";
        return request->ticket.role == HSM_ROLE_PO ? QH_OK : QH_EPERM;
    }
    *ret_detail = "the security officer's password is changed with quadhsm role passwd --role so";
    return QH_EPERM;
}

static QH_RESULT begin_init(struct request *request, const char **ret_detail)
{
    Quadhsm__RoleInit *message = request->message->role_init;
    enum hsm_role role = (enum hsm_role)message->role;
    struct login_new_pin *init;
    enum qh_err err = may_init(request, role, ret_detail);

    if (err == QH_OK) {
        err = check_range(role, &message->pin, ret_detail);
    }
    if (err == QH_OK) {
        err = check_overlap(request, message->overlap_s, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    *ret_detail = "the node is out of memory: ask another one";
    init = login_new_pin_begin(request);
    if (init == NULL) {
        return QH_ENOMEM;
    }
    return login_take_pin(&message->pin, &init->pin);
}

/* ---- passwd ---- */

static bool ends_overlap(const Quadhsm__RolePasswd *message)
{
    return message->overlap_s == QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END &&
           message->new_pin.len == 0;
}

static enum qh_err admit_passwd(struct request *request, const char **ret_detail)
{
    Quadhsm__RolePasswd *message = request->message->role_passwd;
    enum hsm_role role = (enum hsm_role)message->role;
    bool ends = ends_overlap(message);
    enum qh_err err = ends ? QH_OK : check_range(role, &message->new_pin, ret_detail);

    if (err == QH_OK && !ends) {
        err = check_overlap(request, message->overlap_s, ret_detail);
    }
    if (err == QH_OK) {
        err = login_begin(request, role, &message->old_pin, ret_detail);
    }
    if (err == QH_OK && !ends) {
        struct login *login = request->state;

        login->overlap_s = message->overlap_s;
        err = login_take_pin(&message->new_pin, &login->new_pin);
    }
    return err;
}

/* ---- unlock ---- */

static enum qh_err build_unlock(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    (void)ret_detail;
    logins_record_delete(store, request->message->partition.data,
                         (enum hsm_role)request->message->role_unlock->role, list);
    return QH_OK;
}

static void handle_role_unlock(struct request *request)
{
    enum hsm_role role = (enum hsm_role)request->message->role_unlock->role;
    bool officer = request->ticket.role == HSM_ROLE_SO;

    if (role == HSM_ROLE_SO) {
        request_answer(request, QH_EINVAL,
                       "the security officer cannot be unlocked: wait a minute, then log in again");
    } else if (role == HSM_ROLE_PO && !officer) {
        request_answer(request, QH_EPERM,
                       "the security officer unlocks the partition officer: log in as so");
    } else {
        change_run(request, build_unlock);
    }
}

/* ---- the descriptors ---- */

static void sentence_role_init(struct draft *draft)
{
    phrase_new_shared(draft, draft->message->role_init->role, draft->message->role_init->overlap_s);
}

static void sentence_role_passwd(struct draft *draft)
{
    const Quadhsm__RolePasswd *passwd = draft->message->role_passwd;

    if (passwd->new_pin.len > 0) {
        phrase_new_shared(draft, passwd->role, passwd->overlap_s);
        return;
    }
    SAY(draft, "end the previous shared %s of ", phrase_secret_of(passwd->role));
    phrase_role(draft, passwd->role);
}

static void sentence_role_unlock(struct draft *draft)
{
    phrase_unlock(draft, draft->message->role_unlock->role, "");
}

const struct descriptor descriptor_role_init = {
    .shape = SHAPE(FIELD(RoleInit, role, LIMIT_ROLE(CU)), FIELD(RoleInit, pin, LIMIT_NEW_PIN)),
    .admit = begin_init,
    .on_slow = make_verifier,
    .judge = judge_by_objects,
    .sentence = {sentence_role_init, .fields = "role pin overlap_s"},
};

const struct descriptor descriptor_role_passwd = {
    .shape = SHAPE(FIELD(RolePasswd, role, LIMIT_ROLE(CU)), FIELD(RolePasswd, old_pin, LIMIT_PIN),
                   FIELD(RolePasswd, new_pin, LIMIT_NEW_PIN)),
    .admit = admit_passwd,
    .on_slow = login_change_pin,
    .sentence = {sentence_role_passwd, .fields = "role old_pin new_pin overlap_s"},
};

const struct descriptor descriptor_role_unlock = {
    .shape = SHAPE(FIELD(RoleUnlock, role, LIMIT_ROLE(CU))),
    .handle = handle_role_unlock,
    .sentence = {sentence_role_unlock, .fields = "role"},
};
