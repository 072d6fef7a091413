/* C_VerifySignatureInit, C_VerifySignature, C_VerifySignatureUpdate, C_VerifySignatureFinal: the
 * signature comes before the data. Otherwise they are like C_VerifyInit and the like. */
#include "pkcs11/verify.h"

static const struct bytes none = {NULL, 0};

CK_RV impl_C_VerifySignatureInit(struct session *session, CK_MECHANISM_PTR mechanism,
                                 CK_OBJECT_HANDLE key, CK_BYTE_PTR signature,
                                 CK_ULONG signature_size)
{
    return operation_begin_signature(session, mechanism, key,
                                     (struct bytes){signature, signature_size});
}

CK_RV impl_C_VerifySignature(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return verify_all(session, OPERATION_VERIFY_SIGNATURE, (struct bytes){data, size}, none);
}

CK_RV impl_C_VerifySignatureUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_VERIFY_SIGNATURE, (struct bytes){data, size});
}

CK_RV impl_C_VerifySignatureFinal(struct session *session)
{
    return verify_end(session, OPERATION_VERIFY_SIGNATURE, none);
}
