/* C_Verify and its relatives. Public keys verify here, secret keys in the cluster. */
#include <string.h>

#include "client/api/parameter_set.h"
#include "pkcs11/access.h"
#include "pkcs11/login.h"
#include "pkcs11/operation.h"
#include "pkcs11/publickey.h"
#include "pkcs11/template.h"

static const CK_BYTE nothing[1];
static const struct bytes none = {NULL, 0};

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

/* Verify @data, or the parts if @data is NULL. */
static CKR_RESULT verify_finish(struct session *session, struct operation *operation,
                                const void *data, size_t size, struct bytes signature)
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
    if (attribute_number(key, CKA_CLASS, CKO_DATA) == CKO_PUBLIC_KEY &&
        verify_here(session, operation, &input, signature, &rv)) {
        return rv;
    }
    error = quadhsm_verify(session->slot->token, key, input.params, input.data, input.size,
                           signature.base, signature.size);
    return access_failed(session, login, operation->key_handle, error, ABOUT_KEY);
}

/* Verify in one piece if @all, or else after the last part. @kind is OPERATION_VERIFY, or
 * OPERATION_VERIFY_SIGNATURE, whose signature came at the beginning; @signature is then unused. */
static CKR_RESULT verify_end(struct session *session, enum module_operation kind, bool all,
                             struct bytes data, struct bytes signature)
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
    if (kind == OPERATION_VERIFY_SIGNATURE) {
        signature = buffer_bytes(operation->signature);
    }
    if (signature.base != NULL && (data.base != NULL || data.size == 0)) {
        rv = verify_finish(session, operation, all && data.base == NULL ? nothing : data.base,
                           data.size, signature);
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
    return verify_end(session, OPERATION_VERIFY, true, (struct bytes){data, size},
                      (struct bytes){signature, signature_size});
}

CK_RV impl_C_VerifyUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_VERIFY, (struct bytes){data, size});
}

CK_RV impl_C_VerifyFinal(struct session *session, CK_BYTE_PTR signature, CK_ULONG signature_size)
{
    return verify_end(session, OPERATION_VERIFY, false, none,
                      (struct bytes){signature, signature_size});
}

/* ---- the signature comes before the data ---- */

CK_RV impl_C_VerifySignatureInit(struct session *session, CK_MECHANISM_PTR mechanism,
                                 CK_OBJECT_HANDLE key, CK_BYTE_PTR signature,
                                 CK_ULONG signature_size)
{
    return operation_begin_signature(session, mechanism, key,
                                     (struct bytes){signature, signature_size});
}

CK_RV impl_C_VerifySignature(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return verify_end(session, OPERATION_VERIFY_SIGNATURE, true, (struct bytes){data, size}, none);
}

CK_RV impl_C_VerifySignatureUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_VERIFY_SIGNATURE, (struct bytes){data, size});
}

CK_RV impl_C_VerifySignatureFinal(struct session *session)
{
    return verify_end(session, OPERATION_VERIFY_SIGNATURE, false, none, none);
}

/* ---- messages ---- */

/* C_MessageVerifyInit, C_VerifyMessage, C_VerifyMessageBegin, C_VerifyMessageNext and
 * C_MessageVerifyFinal verify a series of signatures with one key. A wrong signature ends only its
 * own message. */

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

/* ---- recovery ---- */

/* C_VerifyRecoverInit and C_VerifyRecover handle RSA signatures that contain their data. The data
 * is recovered locally. */

#define PADDING_SIZE_MIN 11u /* of PKCS#1 v1.5: 00 01, at least eight ff, 00 */

CK_RV impl_C_VerifyRecoverInit(struct session *session, CK_MECHANISM_PTR mechanism,
                               CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_VERIFY_RECOVER, mechanism, key);
}

/* Remove PKCS#1 v1.5 padding of type 1. Nothing in the block is secret. */
static bool unpad(struct bytes *block)
{
    const uint8_t *base = block->base;
    size_t at = 2;

    if (block->size < PADDING_SIZE_MIN || base[0] != 0 || base[1] != 1) {
        return false;
    }
    while (at < block->size && base[at] == 0xff) {
        at++;
    }
    if (at < PADDING_SIZE_MIN - 1 || at == block->size || base[at] != 0) {
        return false;
    }
    block->base = base + at + 1;
    block->size -= at + 1;
    return true;
}

/* Recover the data into @room, which is as large as the modulus. *ret_data points into @room. */
static CKR_RESULT recover(const struct operation *operation, struct bytes signature, uint8_t *room,
                          size_t room_size, struct bytes *ret_data)
{
    struct mech_params raw = {.type = CKM_RSA_X_509};
    struct bytes data = {room, 0};
    enum qh_err err =
        publickey_encrypt(operation->key, &raw, signature, room, room_size, &data.size);

    if (err == QH_EDATA || err == QH_EDATASIZE) {
        return CKR_SIGNATURE_INVALID;
    }
    if (err != QH_OK) {
        return ckr_from_error((int)err, ABOUT_KEY);
    }
    if (operation->mechanism.params.type == CKM_RSA_PKCS && !unpad(&data)) {
        return CKR_SIGNATURE_INVALID;
    }
    *ret_data = data;
    return CKR_OK;
}

static CKR_RESULT recover_into(struct session *session, const struct operation *operation,
                               struct bytes signature, CK_BYTE *out, CK_ULONG *out_size)
{
    uint8_t room[KEY_RSA_BITS_MAX / 8];
    size_t size = mechanism_modulus_size(operation->key->object);
    struct bytes data = {NULL, 0};
    CK_RV rv;

    if (signature.size != size || size > sizeof room) {
        return CKR_SIGNATURE_LEN_RANGE;
    }
    rv = recover(operation, signature, room, size, &data);
    if (rv == CKR_OK) {
        rv = access_may_use(session, operation->key_handle, operation->key,
                            (struct verdict_use){VERDICT_VERIFY, NULL, &operation->mechanism.params,
                                                 data, signature});
    }
    if (rv != CKR_OK || operation_answer_size(out, out_size, data.size, data.size, &rv)) {
        return rv;
    }
    if (data.size > 0) {
        memcpy(out, data.base, data.size);
    }
    template_set_ulong(out_size, (CK_ULONG)data.size);
    return CKR_OK;
}

CK_RV impl_C_VerifyRecover(struct session *session, CK_BYTE_PTR signature, CK_ULONG signature_size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    struct operation *operation = operation_take(session, OPERATION_VERIFY_RECOVER);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (signature != NULL && out_size != NULL) {
        rv = recover_into(session, operation, (struct bytes){signature, signature_size}, out,
                          out_size);
    }
    operation_finish(session, operation, operation_goes_on(rv, out));
    return rv;
}
