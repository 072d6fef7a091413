/* Checks requests about users. */
#include <string.h>

#include "base/limits.h"
#include "crypto/core/signer.h"
#include "node/request/shape_private.h"

static QH_RESULT check_user(const char *name, Quadhsm__Role role, const char **ret_detail)
{
    if (role < QUADHSM__ROLE__ROLE_SO || role > QUADHSM__ROLE__ROLE_MONITOR) {
        *ret_detail = "this role is not known";
        return QH_EINVAL;
    }
    if (strnlen(name, USER_NAME_LENGTH_MAX + 1) > USER_NAME_LENGTH_MAX) {
        *ret_detail = "a user's name has at most 57 characters";
        return QH_EINVAL;
    }
    return QH_OK;
}

static QH_RESULT check_set(const Quadhsm__UserSet *set, const char **ret_detail)
{
    if (set->password.len > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    if (set->public_key.len > PUBLIC_KEY_SIZE_MAX) {
        *ret_detail = "a public key has at most 2,048 bytes";
        return QH_ELIMIT;
    }
    return check_user(set->name, set->role, ret_detail);
}

static QH_RESULT check_passwd(const Quadhsm__UserPasswd *passwd, const char **ret_detail)
{
    if (passwd->old_password.len > PIN_SIZE_MAX || passwd->new_password.len > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    return check_user(passwd->name, passwd->role, ret_detail);
}

static QH_RESULT check_login(const Quadhsm__UserLogin *login, const char **ret_detail)
{
    if (login->password.len > PIN_SIZE_MAX) {
        return QH_EPIN;
    }
    if (login->signature.len > SIGNER_SIGNATURE_SIZE_MAX) {
        return QH_ESIGNATURE;
    }
    return check_user(login->name, login->role, ret_detail);
}

QH_RESULT shape_check_users(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USER_SET:
        return check_set(message->user_set, ret_detail);
    case QUADHSM__REQUEST__OP_USER_REMOVE:
        return check_user(message->user_remove->name, message->user_remove->role, ret_detail);
    case QUADHSM__REQUEST__OP_USER_UNLOCK:
        return check_user(message->user_unlock->name, message->user_unlock->role, ret_detail);
    case QUADHSM__REQUEST__OP_USER_PASSWD:
        return check_passwd(message->user_passwd, ret_detail);
    case QUADHSM__REQUEST__OP_USER_LOGIN:
        return check_login(message->user_login, ret_detail);
    default:
        return QH_OK;
    }
}
