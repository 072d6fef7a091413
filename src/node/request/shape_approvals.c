/* Checks requests about approvals. */
#include <string.h>

#include "base/limits.h"
#include "crypto/core/signer.h"
#include "node/request/shape_private.h"

#define ID_SIZE 16u

static enum qh_err fail(const char *text, const char **ret_detail)
{
    *ret_detail = text;
    return QH_EINVAL;
}

static QH_RESULT check_sign(const Quadhsm__ApprovalSign *sign, const char **ret_detail)
{
    if (sign->id.len != ID_SIZE) {
        return fail("an approval's id has 16 bytes", ret_detail);
    }
    if (strnlen(sign->officer, USER_NAME_LENGTH_MAX + 1) > USER_NAME_LENGTH_MAX) {
        return fail("the officer's name is too long", ret_detail);
    }
    if (sign->signature.len > SIGNER_SIGNATURE_SIZE_MAX) {
        return QH_ESIGNATURESIZE;
    }
    return QH_OK;
}

QH_RESULT shape_check_approvals(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_APPROVAL_SIGN:
        return check_sign(message->approval_sign, ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_LIST:
        return message->approval_list->id.len == 0 || message->approval_list->id.len == ID_SIZE
                   ? QH_OK
                   : fail("an approval's id has 16 bytes", ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_ASK:
        return message->approval_ask->key.len == OBJECT_ID_SIZE
                   ? QH_OK
                   : fail("an object's id has 16 bytes", ret_detail);
    default:
        return QH_OK;
    }
}
