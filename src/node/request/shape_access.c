/* Checks requests about access. */
#include "node/request/shape_private.h"

#include <string.h>

#include "base/limits.h"
#include "crypto/recovery/recovery.h"

#define ROLES \
    (1u << QUADHSM__ROLE__ROLE_PO | 1u << QUADHSM__ROLE__ROLE_CO | 1u << QUADHSM__ROLE__ROLE_CU)
#define FILE_LENGTH_MAX 4000u /* characters; PATH_MAX less room for a suffix */

static QH_RESULT fail(enum qh_err err, const char *text, const char **ret_detail)
{
    *ret_detail = text;
    return err;
}

static QH_RESULT check_client(const Quadhsm__ClientAccess *access, const char **ret_detail)
{
    if ((access->roles & ~ROLES) != 0) {
        return fail(QH_EINVAL, "a client has the roles po, co and cu", ret_detail);
    }
    if (access->change != QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT &&
        access->change != QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY) {
        return fail(QH_EINVAL, "this change is not known", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_rekey(const Quadhsm__NodeRekey *rekey, const char **ret_detail)
{
    if ((unsigned)rekey->method > QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER) {
        return fail(QH_EINVAL, "this method is not known", ret_detail);
    }
    if (rekey->file[0] != '\0' &&
        (rekey->file[0] != '/' || strnlen(rekey->file, FILE_LENGTH_MAX + 1) > FILE_LENGTH_MAX)) {
        return fail(QH_EINVAL, "a key file needs an absolute path", ret_detail);
    }
    return rekey->passphrase.len > PIN_SIZE_MAX ? QH_EPINRANGE : QH_OK;
}

static QH_RESULT check_reset(const Quadhsm__PasswordReset *reset, const char **ret_detail)
{
    if (reset->recovery.len != RECOVERY_SECRET_SIZE) {
        return fail(QH_EINVAL, "a recovery secret has 32 bytes", ret_detail);
    }
    if (reset->new_password.len < PASSWORD_SIZE_MIN || reset->new_password.len > PIN_SIZE_MAX) {
        return fail(QH_EPINRANGE, "the security officer's password has 8 to 255 bytes", ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check_access(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_NODE_REKEY:
        return check_rekey(message->node_rekey, ret_detail);
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
        return check_reset(message->password_reset, ret_detail);
    default:
        return check_client(message->client_access, ret_detail);
    }
}
