/* C_MessageSignInit, C_SignMessage, C_SignMessageBegin, C_SignMessageNext and C_MessageSignFinal
 * make a series of signatures with one key. No mechanism here has per-message parameters, so those
 * of C_MessageSignInit apply to all messages. */
#include "pkcs11/sign.h"

static const CK_BYTE nothing[1];

CK_RV impl_C_MessageSignInit(struct session *session, CK_MECHANISM_PTR mechanism,
                             CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_MESSAGE_SIGN, mechanism, key);
}

CK_RV impl_C_SignMessage(struct session *session, CK_VOID_PTR parameter, CK_ULONG parameter_size,
                         CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    struct operation *operation;
    CK_RV rv = operation_take_message(session, OPERATION_MESSAGE_SIGN, false, &operation);

    (void)parameter;
    if (rv != CKR_OK) {
        return rv;
    }
    if (out_size == NULL || (data == NULL && size > 0) || parameter_size > 0) {
        rv = CKR_ARGUMENTS_BAD;
    } else {
        rv = sign_finish(session, operation, data != NULL ? data : nothing, size, out, out_size);
    }
    operation_end_message(operation);
    operation_put(session, operation);
    return rv;
}

CK_RV impl_C_SignMessageBegin(struct session *session, CK_VOID_PTR parameter,
                              CK_ULONG parameter_size)
{
    (void)parameter;
    return operation_begin_message(session, OPERATION_MESSAGE_SIGN, parameter_size);
}

/* A non-NULL @out_size marks the last part. A size query does not consume that part. */
static CKR_RESULT use_next(struct session *session, struct operation *operation, struct bytes data,
                           CK_BYTE *out, CK_ULONG *out_size)
{
    size_t size = mechanism_signature_size(&operation->mechanism, operation->key->object);
    CK_RV rv;

    if (data.base == NULL && data.size > 0) {
        return CKR_ARGUMENTS_BAD;
    }
    if (out_size != NULL && size > 0 && operation_answer_size(out, out_size, size, size, &rv)) {
        return rv;
    }
    rv = operation_feed(operation, data.base, data.size);
    if (rv == CKR_OK && out_size != NULL) {
        rv = sign_finish(session, operation, NULL, 0, out, out_size);
    }
    return rv;
}

CK_RV impl_C_SignMessageNext(struct session *session, CK_VOID_PTR parameter,
                             CK_ULONG parameter_size, CK_BYTE_PTR data, CK_ULONG size,
                             CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    struct operation *operation;
    CK_RV rv = operation_take_message(session, OPERATION_MESSAGE_SIGN, true, &operation);
    bool goes_on;

    (void)parameter;
    if (rv != CKR_OK) {
        return rv;
    }
    rv = parameter_size > 0
             ? CKR_ARGUMENTS_BAD
             : use_next(session, operation, (struct bytes){data, size}, out, out_size);
    goes_on = out_size == NULL ? rv == CKR_OK : operation_goes_on(rv, out);
    if (!goes_on) {
        operation_end_message(operation);
    }
    operation_put(session, operation);
    return rv;
}

CK_RV impl_C_MessageSignFinal(struct session *session)
{
    return operation_end(session, OPERATION_MESSAGE_SIGN);
}
