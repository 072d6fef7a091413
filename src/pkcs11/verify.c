/* C_VerifyInit, C_Verify, C_VerifyUpdate, C_VerifyFinal. Public keys verify here, secret keys in
 * the cluster. */
#include "pkcs11/verify.h"

#include "client/api/parameter_set.h"
#include "pkcs11/access.h"
#include "pkcs11/login.h"
#include "pkcs11/publickey.h"

/* Returns false if this machine's OpenSSL does not have the mechanism. A node then verifies. */
static bool verify_here(struct session *session, struct operation *operation,
                        const struct operation_input *input, struct bytes signature, CK_RV *ret_rv)
{
    struct mech_params params = mechanism_local(input->params);
    struct bytes data = {input->data, input->size};
    enum qh_err err = publickey_verify(operation->key, &params, data, signature);

    if (pq_set_is_type(operation->mechanism.info->key_type) &&
        (err == QH_EMECHANISM || err == QH_EUNSUPPORTED)) {
        return false;
    }
    *ret_rv =
        access_may_use(session, operation->key_handle, operation->key,
                       (struct verdict_use){VERDICT_VERIFY, NULL, input->params, data, signature});
    if (*ret_rv == CKR_OK) {
        *ret_rv = ckr_from_error((int)err, ABOUT_KEY);
    }
    return true;
}

/* @expected is 0 if unknown. Both halves of an ECDSA signature may lack leading zeroes, so the
 * verification itself checks their sizes. */
static bool size_fits(const struct mech_info *info, size_t expected, size_t size)
{
    return expected == 0 || size == expected || (info->plain == CKM_ECDSA && size < expected);
}

CK_RV verify_finish(struct session *session, struct operation *operation, const void *data,
                    size_t size, struct bytes signature)
{
    const struct quadhsm_object *key = operation->key->object;
    size_t signature_size = mechanism_signature_size(&operation->mechanism, key);
    uint64_t login = login_current(session->slot);
    struct operation_input input;
    int error;
    CK_RV rv;

    if (!size_fits(operation->mechanism.info, signature_size, signature.size)) {
        return CKR_SIGNATURE_LEN_RANGE;
    }
    rv = operation_input(operation, data, size, &input);
    if (rv != CKR_OK) {
        return rv;
    }
    if (objects_number(key, CKA_CLASS, CKO_DATA) == CKO_PUBLIC_KEY &&
        verify_here(session, operation, &input, signature, &rv)) {
        return rv;
    }
    error = quadhsm_verify(session->slot->token, key, input.params, input.data, input.size,
                           signature.base, signature.size);
    return access_failed(session, login, operation->key_handle, error, ABOUT_KEY);
}

static struct bytes signature_of(const struct operation *operation, struct bytes given)
{
    return operation->kind == OPERATION_VERIFY_SIGNATURE ? buffer_bytes(operation->signature)
                                                         : given;
}

CK_RV verify_all(struct session *session, enum module_operation kind, struct bytes data,
                 struct bytes signature)
{
    struct operation *operation = operation_take(session, kind);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (operation->in_parts) {
        operation_free(operation);
        return CKR_OPERATION_ACTIVE;
    }
    signature = signature_of(operation, signature);
    if (signature.base != NULL && (data.base != NULL || data.size == 0)) {
        rv = verify_finish(session, operation, data.base != NULL ? data.base : (const uint8_t *)"",
                           data.size, signature);
    }
    operation_free(operation);
    return rv;
}

CK_RV verify_end(struct session *session, enum module_operation kind, struct bytes signature)
{
    struct operation *operation = operation_take(session, kind);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    signature = signature_of(operation, signature);
    if (signature.base != NULL) {
        rv = verify_finish(session, operation, NULL, 0, signature);
    }
    operation_free(operation);
    return rv;
}

CK_RV impl_C_VerifyInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_VERIFY, mechanism, key);
}

CK_RV impl_C_Verify(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR signature,
                    CK_ULONG signature_size)
{
    return verify_all(session, OPERATION_VERIFY, (struct bytes){data, size},
                      (struct bytes){signature, signature_size});
}

CK_RV impl_C_VerifyUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_VERIFY, (struct bytes){data, size});
}

CK_RV impl_C_VerifyFinal(struct session *session, CK_BYTE_PTR signature, CK_ULONG signature_size)
{
    return verify_end(session, OPERATION_VERIFY, (struct bytes){signature, signature_size});
}
