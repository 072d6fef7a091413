/* C_MessageVerifyInit, C_VerifyMessage, C_VerifyMessageBegin, C_VerifyMessageNext and
 * C_MessageVerifyFinal verify a series of signatures with one key. A wrong signature ends only its
 * own message. */
#include "pkcs11/verify.h"

static const CK_BYTE nothing[1];

CK_RV impl_C_MessageVerifyInit(struct session *session, CK_MECHANISM_PTR mechanism,
                               CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_MESSAGE_VERIFY, mechanism, key);
}

CK_RV impl_C_VerifyMessage(struct session *session, CK_VOID_PTR parameter, CK_ULONG parameter_size,
                           CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR signature,
                           CK_ULONG signature_size)
{
    struct operation *operation;
    CK_RV rv = operation_take_message(session, OPERATION_MESSAGE_VERIFY, false, &operation);

    (void)parameter;
    if (rv != CKR_OK) {
        return rv;
    }
    if (signature == NULL || (data == NULL && size > 0) || parameter_size > 0) {
        rv = CKR_ARGUMENTS_BAD;
    } else {
        rv = verify_finish(session, operation, data != NULL ? data : nothing, size,
                           (struct bytes){signature, signature_size});
    }
    operation_end_message(operation);
    operation_put(session, operation);
    return rv;
}

CK_RV impl_C_VerifyMessageBegin(struct session *session, CK_VOID_PTR parameter,
                                CK_ULONG parameter_size)
{
    (void)parameter;
    return operation_begin_message(session, OPERATION_MESSAGE_VERIFY, parameter_size);
}

/* The last part comes with the signature. */
static CKR_RESULT use_next(struct session *session, struct operation *operation, struct bytes data,
                           struct bytes signature)
{
    CK_RV rv;

    if (data.base == NULL && data.size > 0) {
        return CKR_ARGUMENTS_BAD;
    }
    rv = operation_feed(operation, data.base, data.size);
    if (rv == CKR_OK && signature.base != NULL) {
        rv = verify_finish(session, operation, NULL, 0, signature);
    }
    return rv;
}

CK_RV impl_C_VerifyMessageNext(struct session *session, CK_VOID_PTR parameter,
                               CK_ULONG parameter_size, CK_BYTE_PTR data, CK_ULONG size,
                               CK_BYTE_PTR signature, CK_ULONG signature_size)
{
    struct operation *operation;
    CK_RV rv = operation_take_message(session, OPERATION_MESSAGE_VERIFY, true, &operation);

    (void)parameter;
    if (rv != CKR_OK) {
        return rv;
    }
    rv = parameter_size > 0 ? CKR_ARGUMENTS_BAD
                            : use_next(session, operation, (struct bytes){data, size},
                                       (struct bytes){signature, signature_size});
    if (rv != CKR_OK || signature != NULL) {
        operation_end_message(operation);
    }
    operation_put(session, operation);
    return rv;
}

CK_RV impl_C_MessageVerifyFinal(struct session *session)
{
    return operation_end(session, OPERATION_MESSAGE_VERIFY);
}
