/* C_Sign and its relatives: in parts, with recovery, and for a series of messages. */
#include "pkcs11/access.h"
#include "pkcs11/login.h"
#include "pkcs11/operation.h"
#include "pkcs11/template.h"

static const CK_BYTE nothing[1];

/* Sign @data, or the parts if @data is NULL. A query for the size and a buffer that is too small
 * leave the operation active (operation_goes_on()). */
static CKR_RESULT sign_finish(struct session *session, struct operation *operation,
                              const void *data, size_t size, CK_BYTE *out, CK_ULONG *out_size)
{
    const struct quadhsm_object *key = operation->key->object;
    size_t signature_size = mechanism_signature_size(&operation->mechanism, key);
    size_t room = out != NULL ? template_get_ulong(out_size) : 0;
    uint64_t login = login_current(session->slot);
    struct operation_input input;
    size_t made = 0;
    int error;
    CK_RV rv;

    /* If the size is not known here, the node reports it. */
    if (signature_size > 0 &&
        operation_answer_size(out, out_size, signature_size, signature_size, &rv)) {
        return rv;
    }
    rv = operation_input(operation, data, size, &input);
    if (rv != CKR_OK) {
        return rv;
    }
    operation_show_context_login(session, operation);
    error = quadhsm_sign(session->slot->token, key, input.params, input.data, input.size, out, room,
                         &made);
    if (error == QUADHSM_OK || error == QUADHSM_EROOM) {
        template_set_ulong(out_size, (CK_ULONG)made);
    }
    if (error == QUADHSM_EROOM && out == NULL) {
        return CKR_OK;
    }
    return access_failed(session, login, operation->key_handle, error, ABOUT_KEY);
}

/* @all means a single-part signature, which no part may precede. */
static CKR_RESULT sign_end(struct session *session, enum module_operation kind, bool all,
                           const CK_BYTE *data, CK_ULONG size, CK_BYTE *out, CK_ULONG *out_size)
{
    struct operation *operation = operation_take(session, kind);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (all && operation->in_parts) {
        operation_free(operation);
        return CKR_OPERATION_ACTIVE;
    }
    if (out_size != NULL && (data != NULL || size == 0)) {
        rv = sign_finish(session, operation, all && data == NULL ? nothing : data, size, out,
                         out_size);
    }
    operation_finish(session, operation, operation_goes_on(rv, out));
    return rv;
}

CK_RV impl_C_SignInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_SIGN, mechanism, key);
}

CK_RV impl_C_Sign(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR signature,
                  CK_ULONG_PTR signature_size)
{
    return sign_end(session, OPERATION_SIGN, true, data, size, signature, signature_size);
}

CK_RV impl_C_SignUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_SIGN, (struct bytes){data, size});
}

CK_RV impl_C_SignFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return sign_end(session, OPERATION_SIGN, false, NULL, 0, out, out_size);
}

/* Signing is the same with and without recovery. */
CK_RV impl_C_SignRecoverInit(struct session *session, CK_MECHANISM_PTR mechanism,
                             CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_SIGN_RECOVER, mechanism, key);
}

CK_RV impl_C_SignRecover(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                         CK_BYTE_PTR signature, CK_ULONG_PTR signature_size)
{
    return sign_end(session, OPERATION_SIGN_RECOVER, true, data, size, signature, signature_size);
}

/* ---- messages ---- */

/* C_MessageSignInit, C_SignMessage, C_SignMessageBegin, C_SignMessageNext and C_MessageSignFinal
 * make a series of signatures with one key. No mechanism here has per-message parameters, so those
 * of C_MessageSignInit apply to all messages. */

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
