/* Checks requests for certificates. */
#include <string.h>

#include "crypto/pki/pki.h"
#include "node/request/shape.h"
#include "node/request/shape_private.h"

static QH_RESULT check_csr(ProtobufCBinaryData csr, const char **ret_detail)
{
    if (csr.len == 0 || csr.len > PKI_DER_SIZE_MAX) {
        *ret_detail = "a certificate request has 1 to 8,192 bytes";
        return csr.len == 0 ? QH_EINVAL : QH_ELIMIT;
    }
    return QH_OK;
}

static QH_RESULT check_text(const char *name, const char **ret_detail)
{
    if (strnlen(name, SHAPE_TEXT_LENGTH_MAX + 1) > SHAPE_TEXT_LENGTH_MAX) {
        *ret_detail = "a name is too long";
        return QH_EINVAL;
    }
    return QH_OK;
}

static QH_RESULT check_reissue(const Quadhsm__ClientReissue *reissue, const char **ret_detail)
{
    enum qh_err err = check_text(reissue->name, ret_detail);

    if (err == QH_OK && reissue->so_password.len > PIN_SIZE_MAX) {
        *ret_detail = "the security officer's password has 8 to 255 bytes";
        err = QH_EPINRANGE;
    }
    return err == QH_OK ? check_csr(reissue->csr, ret_detail) : err;
}

static QH_RESULT check_node(const Quadhsm__NodeRenew *renew, const char **ret_detail)
{
    enum qh_err err = check_text(renew->node, ret_detail);

    if (err == QH_OK && (renew->certificate.len > PKI_DER_SIZE_MAX ||
                         renew->signature.len > SHAPE_SIGNATURE_SIZE_MAX)) {
        *ret_detail = "the proof is too large";
        err = QH_ELIMIT;
    }
    return err == QH_OK ? check_csr(renew->csr, ret_detail) : err;
}

QH_RESULT shape_check_renewal(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CLIENT_RENEW:
        return check_csr(message->client_renew->csr, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
        return check_reissue(message->client_reissue, ret_detail);
    default:
        return check_node(message->node_renew, ret_detail);
    }
}
