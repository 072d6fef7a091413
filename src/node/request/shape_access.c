/* Checks requests about access: clients, certificates and the ways to unlock the keys. */
#include <string.h>

#include "base/explain.h"
#include "crypto/pki/pki.h"
#include "crypto/recovery/recovery.h"
#include "node/request/shape_private.h"

#define ROLES \
    (1u << QUADHSM__ROLE__ROLE_PO | 1u << QUADHSM__ROLE__ROLE_CO | 1u << QUADHSM__ROLE__ROLE_CU)
#define FILE_LENGTH_MAX 4000u /* characters; PATH_MAX less room for a suffix */

static QH_RESULT check_enroll(const Quadhsm__ClientEnroll *enroll, const char **ret_detail)
{
    enum qh_err err = shape_check_name(enroll->name, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (enroll->csr.len > PKI_DER_SIZE_MAX) {
        return explain_limit(ret_detail, "a certificate request has at most %u bytes",
                             PKI_DER_SIZE_MAX);
    }
    if (enroll->n_partitions > PARTITIONS_MAX) {
        return explain_limit(ret_detail, "a client is enrolled for at most %u partitions",
                             PARTITIONS_MAX);
    }
    for (size_t i = 0; i < enroll->n_partitions && err == QH_OK; i++) {
        err = shape_check_name(enroll->partitions[i], ret_detail);
    }
    return err;
}

static QH_RESULT check_client(const Quadhsm__ClientAccess *access, const char **ret_detail)
{
    if ((access->roles & ~ROLES) != 0) {
        return shape_fail(QH_EINVAL, "a client has the roles po, co and cu", ret_detail);
    }
    if (access->change != QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT &&
        access->change != QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY) {
        return shape_fail(QH_EINVAL, "this change is not known", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_rekey(const Quadhsm__NodeRekey *rekey, const char **ret_detail)
{
    if ((unsigned)rekey->method > QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER) {
        return shape_fail(QH_EINVAL, "this method is not known", ret_detail);
    }
    if (rekey->file[0] != '\0' &&
        (rekey->file[0] != '/' || strnlen(rekey->file, FILE_LENGTH_MAX + 1) > FILE_LENGTH_MAX)) {
        return shape_fail(QH_EINVAL, "a key file needs an absolute path", ret_detail);
    }
    return rekey->passphrase.len > PIN_SIZE_MAX ? QH_EPINRANGE : QH_OK;
}

static QH_RESULT check_reset(const Quadhsm__PasswordReset *reset, const char **ret_detail)
{
    if (reset->recovery.len != RECOVERY_SECRET_SIZE) {
        return shape_fail(QH_EINVAL, "a recovery secret has 32 bytes", ret_detail);
    }
    if (reset->new_password.len < PASSWORD_SIZE_MIN || reset->new_password.len > PIN_SIZE_MAX) {
        return shape_fail(QH_EPINRANGE, "the security officer's password has 8 to 255 bytes",
                          ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_csr(ProtobufCBinaryData csr, const char **ret_detail)
{
    if (csr.len == 0) {
        return shape_fail(QH_EINVAL, "the certificate request is empty", ret_detail);
    }
    if (csr.len > PKI_DER_SIZE_MAX) {
        return explain_limit(ret_detail, "a certificate request has at most %u bytes",
                             PKI_DER_SIZE_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_reissue(const Quadhsm__ClientReissue *reissue, const char **ret_detail)
{
    enum qh_err err = shape_check_name(reissue->name, ret_detail);

    if (err == QH_OK && reissue->so_password.len > PIN_SIZE_MAX) {
        *ret_detail = "the security officer's password has 8 to 255 bytes";
        err = QH_EPINRANGE;
    }
    return err == QH_OK ? check_csr(reissue->csr, ret_detail) : err;
}

static QH_RESULT check_node(const Quadhsm__NodeRenew *renew, const char **ret_detail)
{
    enum qh_err err = shape_check_name(renew->node, ret_detail);

    if (err == QH_OK && (renew->certificate.len > PKI_DER_SIZE_MAX ||
                         renew->signature.len > SHAPE_SIGNATURE_SIZE_MAX)) {
        err = explain_limit(
            ret_detail,
            "the proof is too large: a certificate has at most %u bytes, and a signature %u",
            PKI_DER_SIZE_MAX, SHAPE_SIGNATURE_SIZE_MAX);
    }
    return err == QH_OK ? check_csr(renew->csr, ret_detail) : err;
}

QH_RESULT shape_check_access(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CLIENT_ENROLL:
        return check_enroll(message->client_enroll, ret_detail);
    case QUADHSM__REQUEST__OP_MONITOR_ENROLL:
        return check_enroll(message->monitor_enroll, ret_detail);
    case QUADHSM__REQUEST__OP_GATEWAY_ENROLL:
        return check_enroll(message->gateway_enroll, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_REVOKE:
        return shape_check_name(message->client_revoke->name, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_ACCESS:
        return check_client(message->client_access, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_RENEW:
        return check_csr(message->client_renew->csr, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
        return check_reissue(message->client_reissue, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_RENEW:
        return check_node(message->node_renew, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_REKEY:
        return check_rekey(message->node_rekey, ret_detail);
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
        return check_reset(message->password_reset, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_LIST:
        return QH_OK;
    default:
        return QH_EUNSUPPORTED;
    }
}
