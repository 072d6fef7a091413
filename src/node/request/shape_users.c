/* Checks requests about roles, named users and approvals. */
#include <string.h>

#include "base/explain.h"
#include "crypto/core/signer.h"
#include "node/request/shape_private.h"

#define ID_SIZE 16u /* bytes, of an approval */

static QH_RESULT check_role(Quadhsm__Role role, const char **ret_detail)
{
    if (role < QUADHSM__ROLE__ROLE_SO || role > QUADHSM__ROLE__ROLE_CU) {
        return shape_fail(QH_EINVAL, "this role is not known", ret_detail);
    }
    return QH_OK;
}

/* Auditors and monitors share no password, so they can only renew a ticket. */
static QH_RESULT check_login(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__Login *login = message->login;
    bool named_only =
        login->role == QUADHSM__ROLE__ROLE_AUDITOR || login->role == QUADHSM__ROLE__ROLE_MONITOR;
    bool renews = message->ticket.len > 0 && login->pin.len == 0;
    enum qh_err err = named_only && renews ? QH_OK : check_role(login->role, ret_detail);

    return err == QH_OK && login->pin.len > PIN_SIZE_MAX ? QH_EPIN : err;
}

static QH_RESULT check_passwd(const Quadhsm__RolePasswd *passwd, const char **ret_detail)
{
    enum qh_err err = check_role(passwd->role, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (passwd->old_pin.len > PIN_SIZE_MAX) {
        return QH_EPIN;
    }
    return shape_check_pin(passwd->new_pin);
}

static QH_RESULT check_role_init(const Quadhsm__RoleInit *init, const char **ret_detail)
{
    enum qh_err err = check_role(init->role, ret_detail);

    return err == QH_OK ? shape_check_pin(init->pin) : err;
}

static QH_RESULT check_user(const char *name, Quadhsm__Role role, const char **ret_detail)
{
    if (role < QUADHSM__ROLE__ROLE_SO || role > QUADHSM__ROLE__ROLE_MONITOR) {
        return shape_fail(QH_EINVAL, "this role is not known", ret_detail);
    }
    if (strnlen(name, USER_NAME_LENGTH_MAX + 1) > USER_NAME_LENGTH_MAX) {
        return shape_fail(QH_EINVAL, "a user's name has at most 57 characters", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_user_set(const Quadhsm__UserSet *set, const char **ret_detail)
{
    if (set->password.len > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    if (set->public_key.len > PUBLIC_KEY_SIZE_MAX) {
        return explain_limit(ret_detail, "a public key has at most %u bytes", PUBLIC_KEY_SIZE_MAX);
    }
    return check_user(set->name, set->role, ret_detail);
}

static QH_RESULT check_user_passwd(const Quadhsm__UserPasswd *passwd, const char **ret_detail)
{
    if (passwd->old_password.len > PIN_SIZE_MAX || passwd->new_password.len > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    return check_user(passwd->name, passwd->role, ret_detail);
}

static QH_RESULT check_user_login(const Quadhsm__UserLogin *login, const char **ret_detail)
{
    if (login->password.len > PIN_SIZE_MAX) {
        return QH_EPIN;
    }
    if (login->signature.len > SIGNER_SIGNATURE_SIZE_MAX) {
        return QH_ESIGNATURE;
    }
    return check_user(login->name, login->role, ret_detail);
}

static QH_RESULT check_sign(const Quadhsm__ApprovalSign *sign, const char **ret_detail)
{
    if (sign->id.len != ID_SIZE) {
        return shape_fail(QH_EINVAL, "an approval's id has 16 bytes", ret_detail);
    }
    if (strnlen(sign->officer, USER_NAME_LENGTH_MAX + 1) > USER_NAME_LENGTH_MAX) {
        return shape_fail(
            QH_EINVAL,
            explain_text("the officer's name is too long: it has at most %u characters",
                         USER_NAME_LENGTH_MAX),
            ret_detail);
    }
    if (sign->signature.len > SIGNER_SIGNATURE_SIZE_MAX) {
        return QH_ESIGNATURESIZE;
    }
    return QH_OK;
}

QH_RESULT shape_check_users(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_LOGIN:
        return check_login(message, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_INIT:
        return check_role_init(message->role_init, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_PASSWD:
        return check_passwd(message->role_passwd, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_UNLOCK:
        return check_role(message->role_unlock->role, ret_detail);
    case QUADHSM__REQUEST__OP_USER_SET:
        return check_user_set(message->user_set, ret_detail);
    case QUADHSM__REQUEST__OP_USER_REMOVE:
        return check_user(message->user_remove->name, message->user_remove->role, ret_detail);
    case QUADHSM__REQUEST__OP_USER_UNLOCK:
        return check_user(message->user_unlock->name, message->user_unlock->role, ret_detail);
    case QUADHSM__REQUEST__OP_USER_PASSWD:
        return check_user_passwd(message->user_passwd, ret_detail);
    case QUADHSM__REQUEST__OP_USER_LOGIN:
        return check_user_login(message->user_login, ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_SIGN:
        return check_sign(message->approval_sign, ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_LIST:
        return shape_id_valid_or_empty(message->approval_list->id, ID_SIZE)
                   ? QH_OK
                   : shape_fail(QH_EINVAL, "an approval's id has 16 bytes", ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_ASK:
        return message->approval_ask->key.len == OBJECT_ID_SIZE
                   ? QH_OK
                   : shape_fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    case QUADHSM__REQUEST__OP_USER_LIST:
    case QUADHSM__REQUEST__OP_USER_CHALLENGE:
    case QUADHSM__REQUEST__OP_APPROVAL_POLICY:
    case QUADHSM__REQUEST__OP_MONITOR_SET:
        return QH_OK;
    default:
        return QH_EUNSUPPORTED;
    }
}
