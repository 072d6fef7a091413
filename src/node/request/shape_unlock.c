/* Checks requests about unlocking nodes. */
#include <string.h>

#include "base/limits.h"
#include "crypto/recovery/shamir.h"
#include "node/request/shape_private.h"

#define KEY_SIZE 32u /* bytes, of X25519 */

static QH_RESULT fail(const char *detail, const char **ret_detail)
{
    *ret_detail = detail;
    return QH_EINVAL;
}

static QH_RESULT check_policy(const Quadhsm__UnlockPolicy *policy, const char **ret_detail)
{
    if ((unsigned)policy->members > QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY) {
        return fail("this rule for members is not known", ret_detail);
    }
    if (policy->share_key.len == 0) {
        return QH_OK;
    }
    if (policy->share_key.len != KEY_SIZE) {
        return fail("the public key of shares has 32 bytes", ret_detail);
    }
    if (policy->drop_shares) {
        return fail("shares are either made or dropped", ret_detail);
    }
    if (policy->needed < SHAMIR_NEEDED_MIN || policy->needed > policy->shares ||
        policy->shares > SHAMIR_SHARES_MAX) {
        return fail("2 to 32 shares, of which at least 2 are needed", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_node_key(const Quadhsm__NodeKey *ask, const char **ret_detail)
{
    if (ask->key_box_pk.len != KEY_SIZE || ask->certificate.len == 0 || ask->signature.len == 0 ||
        strnlen(ask->node, NODE_NAME_LENGTH_MAX + 1) > NODE_NAME_LENGTH_MAX) {
        return fail("the request for the key is incomplete: use a node of the same version",
                    ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check_unlock(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_UNLOCK_POLICY:
        return check_policy(message->unlock_policy, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_KEY:
        return check_node_key(message->node_key, ret_detail);
    default:
        return message->node_unlock_share->share.len <= SHAMIR_SHARE_SIZE
                   ? QH_OK
                   : fail("a share has 40 bytes", ret_detail);
    }
}
