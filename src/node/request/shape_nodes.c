/* Checks requests about the cluster and its nodes: founding, joining and unlocking. */
#include <string.h>

#include "base/explain.h"
#include "crypto/pki/pki.h"
#include "crypto/recovery/shamir.h"
#include "node/request/shape_private.h"
#include "wire/kind.h"

#define KEY_SIZE 32u /* bytes, of X25519 */

static QH_RESULT check_node_init(const Quadhsm__NodeInit *init, const char **ret_detail)
{
    if (!shape_text_valid(init->cluster_name) || !shape_text_valid(init->admin_name)) {
        return shape_fail(QH_EINVAL,
                          explain_text("the name is too long: it has at most %u characters",
                                       SHAPE_TEXT_LENGTH_MAX),
                          ret_detail);
    }
    if (init->admin_csr.len > PKI_DER_SIZE_MAX) {
        return explain_limit(ret_detail, "a certificate request has at most %u bytes",
                             PKI_DER_SIZE_MAX);
    }
    if (init->so_password.len > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    return shape_check_pin(init->passphrase);
}

static QH_RESULT check_node_join(const Quadhsm__NodeJoin *join, const char **ret_detail)
{
    if (strnlen(join->token, SHAPE_TOKEN_LENGTH_MAX + 1) > SHAPE_TOKEN_LENGTH_MAX) {
        return shape_fail(QH_EINVAL,
                          explain_text("the token is too long: it has at most %u characters",
                                       SHAPE_TOKEN_LENGTH_MAX),
                          ret_detail);
    }
    return shape_check_pin(join->passphrase);
}

static QH_RESULT check_join(const Quadhsm__Join *join, const char **ret_detail)
{
    if (join->token_id.len != 16 || join->proof.len != 32 ||
        !shape_id_valid_or_empty(join->key_box_pk, 32)) {
        return shape_fail(QH_EINVAL, "token, proof or key have the wrong size", ret_detail);
    }
    if (!shape_text_valid(join->node) || !shape_text_valid(join->region) ||
        !shape_text_valid(join->peer_host) || !shape_text_valid(join->client_host) ||
        join->peer_port > UINT16_MAX || join->client_port > UINT16_MAX) {
        return shape_fail(QH_EINVAL,
                          explain_text("a name or an address is out of range: it has at most %u "
                                       "characters, and a port is at most 65535",
                                       SHAPE_TEXT_LENGTH_MAX),
                          ret_detail);
    }
    if (join->csr.len > PKI_DER_SIZE_MAX) {
        return explain_limit(ret_detail, "a certificate request has at most %u bytes",
                             PKI_DER_SIZE_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_announce(const Quadhsm__Announce *announce, const char **ret_detail)
{
    if (!shape_text_valid(announce->node) || !shape_text_valid(announce->peer_host) ||
        !shape_text_valid(announce->client_host) || announce->peer_port > UINT16_MAX ||
        announce->client_port > UINT16_MAX) {
        return shape_fail(QH_EINVAL,
                          explain_text("a name or an address is out of range: it has at most %u "
                                       "characters, and a port is at most 65535",
                                       SHAPE_TEXT_LENGTH_MAX),
                          ret_detail);
    }
    if (announce->proof.len > 32 || announce->certificate.len > PKI_DER_SIZE_MAX ||
        announce->signature.len > SHAPE_SIGNATURE_SIZE_MAX) {
        return explain_limit(
            ret_detail,
            "the proof is too large: a certificate has at most %u bytes, and a signature %u",
            PKI_DER_SIZE_MAX, SHAPE_SIGNATURE_SIZE_MAX);
    }
    return QH_OK;
}

static bool is_retention(uint32_t events)
{
    return events == 0 || (events >= AUDIT_RETENTION_MIN && events <= AUDIT_RETENTION_MAX);
}

static QH_RESULT check_limits(const Quadhsm__ClusterLimits *limits, const char **ret_detail)
{
    if (limits->partitions_max > PARTITIONS_MAX || limits->store_max_mib > STORE_SIZE_MAX_MIB) {
        return explain_limit(ret_detail,
                             "a cluster can have at most %u partitions and a store of %u MiB",
                             PARTITIONS_MAX, STORE_SIZE_MAX_MIB);
    }
    if (!is_retention(limits->audit_events) || !is_retention(limits->audit_officer_events)) {
        return explain_limit(ret_detail, "a limit of the audit trail must be from %u to %u events",
                             AUDIT_RETENTION_MIN, AUDIT_RETENTION_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_prefer(const Quadhsm__ClusterPrefer *prefer, const char **ret_detail)
{
    if (prefer->n_regions > PREFERRED_REGIONS_MAX) {
        return explain_limit(ret_detail,
                             "at most %u regions can be preferred, because no more can have a "
                             "voter: name fewer",
                             PREFERRED_REGIONS_MAX);
    }
    for (size_t i = 0; i < prefer->n_regions; i++) {
        if (shape_check_name(prefer->regions[i], ret_detail) != QH_OK) {
            return QH_EINVAL;
        }
        for (size_t j = 0; j < i; j++) {
            if (strcmp(prefer->regions[i], prefer->regions[j]) == 0) {
                return shape_fail(QH_EINVAL, "a region is named twice: name each once", ret_detail);
            }
        }
    }
    return QH_OK;
}

static QH_RESULT check_repair(const Quadhsm__ClusterRepair *repair, const char **ret_detail)
{
    if (repair->after_s != 0 &&
        (repair->after_s < REPAIR_AFTER_MIN_S || repair->after_s > REPAIR_AFTER_MAX_S)) {
        return explain_limit(ret_detail, "the time before a repair must be from %us to %ud",
                             REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S / 86400u);
    }
    return QH_OK;
}

static QH_RESULT check_token(const Quadhsm__TokenCreate *create, const char **ret_detail)
{
    enum node_kind kind = wire_kind(&create->base);

    return node_kind_joining(kind) == kind
               ? QH_OK
               : shape_fail(QH_EINVAL, "a token is for a witness or for a replica, not for both",
                            ret_detail);
}

static QH_RESULT check_policy(const Quadhsm__UnlockPolicy *policy, const char **ret_detail)
{
    if ((unsigned)policy->members > QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY) {
        return shape_fail(QH_EINVAL, "this rule for members is not known", ret_detail);
    }
    if (policy->share_key.len == 0) {
        return QH_OK;
    }
    if (policy->share_key.len != KEY_SIZE) {
        return shape_fail(QH_EINVAL, "the public key of shares has 32 bytes", ret_detail);
    }
    if (policy->drop_shares) {
        return shape_fail(QH_EINVAL, "shares are either made or dropped", ret_detail);
    }
    if (policy->needed < SHAMIR_NEEDED_MIN || policy->needed > policy->shares ||
        policy->shares > SHAMIR_SHARES_MAX) {
        return shape_fail(QH_EINVAL, "2 to 32 shares, of which at least 2 are needed", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_node_key(const Quadhsm__NodeKey *ask, const char **ret_detail)
{
    if (ask->key_box_pk.len != KEY_SIZE || ask->certificate.len == 0 || ask->signature.len == 0 ||
        strnlen(ask->node, NODE_NAME_LENGTH_MAX + 1) > NODE_NAME_LENGTH_MAX) {
        return shape_fail(QH_EINVAL,
                          "the request for the key is incomplete: use a node of the same version",
                          ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check_nodes(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_NODE_INIT:
        return check_node_init(message->node_init, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_JOIN:
        return check_node_join(message->node_join, ret_detail);
    case QUADHSM__REQUEST__OP_JOIN:
        return check_join(message->join, ret_detail);
    case QUADHSM__REQUEST__OP_ANNOUNCE:
        return check_announce(message->announce, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_REMOVE:
        return shape_check_name(message->node_remove->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_REPLACE:
        return shape_check_name(message->node_replace->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_DRAIN:
        return shape_check_name(message->node_drain->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_PROMOTE:
        return shape_check_name(message->node_promote->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_DEMOTE:
        return shape_check_name(message->node_demote->node, ret_detail);
    case QUADHSM__REQUEST__OP_CLUSTER_PREFER:
        return check_prefer(message->cluster_prefer, ret_detail);
    case QUADHSM__REQUEST__OP_CLUSTER_REPAIR:
        return check_repair(message->cluster_repair, ret_detail);
    case QUADHSM__REQUEST__OP_TOKEN_CREATE:
        return check_token(message->token_create, ret_detail);
    case QUADHSM__REQUEST__OP_LEADER_TRANSFER:
        return shape_check_name(message->leader_transfer->node, ret_detail);
    case QUADHSM__REQUEST__OP_CLUSTER_LIMITS:
        return check_limits(message->cluster_limits, ret_detail);
    case QUADHSM__REQUEST__OP_UNLOCK_POLICY:
        return check_policy(message->unlock_policy, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_KEY:
        return check_node_key(message->node_key, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_UNLOCK:
        return shape_check_pin(message->node_unlock->passphrase);
    case QUADHSM__REQUEST__OP_NODE_UNLOCK_SHARE:
        return message->node_unlock_share->share.len <= SHAMIR_SHARE_SIZE
                   ? QH_OK
                   : shape_fail(QH_EINVAL, "a share has 40 bytes", ret_detail);
    case QUADHSM__REQUEST__OP_CLUSTER_STATUS:
    case QUADHSM__REQUEST__OP_NODE_STATUS:
    case QUADHSM__REQUEST__OP_NODE_ANNOUNCE:
    case QUADHSM__REQUEST__OP_NODE_ZEROIZE:
        return QH_OK;
    default:
        return QH_EUNSUPPORTED;
    }
}
