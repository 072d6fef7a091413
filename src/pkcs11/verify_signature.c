/* C_VerifySignatureInit, C_VerifySignature, C_VerifySignatureUpdate, C_VerifySignatureFinal: the
 * signature comes before the data. Otherwise they are like C_VerifyInit and the like. */
#include "pkcs11/verify.h"
#include "pkcs11/version32.h"

static const struct bytes none = {NULL, 0};

CK_RV impl_C_VerifySignatureInit(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                 CK_OBJECT_HANDLE key, CK_BYTE_PTR signature,
                                 CK_ULONG signature_size)
{
    return operation_begin_signature(handle, mechanism, key,
                                     (struct bytes){signature, signature_size});
}

CK_RV impl_C_VerifySignature(CK_SESSION_HANDLE handle, CK_BYTE_PTR data, CK_ULONG size)
{
    SESSION_SCOPED struct session *session = NULL;
    CK_RV rv = module_enter_session(handle, &session);

    return rv == CKR_OK
               ? verify_all(session, OPERATION_VERIFY_SIGNATURE, (struct bytes){data, size}, none)
               : rv;
}

CK_RV impl_C_VerifySignatureUpdate(CK_SESSION_HANDLE handle, CK_BYTE_PTR data, CK_ULONG size)
{
    SESSION_SCOPED struct session *session = NULL;
    CK_RV rv = module_enter_session(handle, &session);

    return rv == CKR_OK
               ? operation_update(session, OPERATION_VERIFY_SIGNATURE, (struct bytes){data, size})
               : rv;
}

CK_RV impl_C_VerifySignatureFinal(CK_SESSION_HANDLE handle)
{
    SESSION_SCOPED struct session *session = NULL;
    CK_RV rv = module_enter_session(handle, &session);

    return rv == CKR_OK ? verify_end(session, OPERATION_VERIFY_SIGNATURE, none) : rv;
}
