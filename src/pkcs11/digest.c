/* C_DigestInit, C_Digest, C_DigestUpdate, C_DigestKey and C_DigestFinal run locally, without a
 * node. C_GetOperationState and C_SetOperationState support only digests. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "pkcs11/access.h"
#include "pkcs11/table/digest_state.h"
#include "pkcs11/operation.h"
#include "pkcs11/template.h"

static CKR_RESULT final(struct operation *operation, CK_BYTE *out, CK_ULONG *out_size)
{
    uint8_t hash[MECH_DIGEST_SIZE_MAX];
    size_t size = 0;
    enum qh_err err = mech_digest_final(operation->digest, hash, &size);

    if (err == QH_OK) {
        memcpy(out, hash, size);
        template_set_ulong(out_size, (CK_ULONG)size);
    }
    return ckr_from_error((int)err, ABOUT_CALL);
}

/* @all means a single-part digest, which no part may precede. */
static CKR_RESULT digest_end(struct session *session, bool all, struct bytes data, CK_BYTE *out,
                             CK_ULONG *out_size)
{
    struct operation *operation = operation_take(session, OPERATION_DIGEST);
    CK_RV rv = CKR_ARGUMENTS_BAD;
    size_t size;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (all && operation->in_parts) {
        operation_free(operation);
        return CKR_OPERATION_ACTIVE;
    }
    size = mech_digest_size(operation->mechanism.info->type);
    if (out_size != NULL && (data.base != NULL || data.size == 0) &&
        !operation_answer_size(out, out_size, size, size, &rv)) {
        rv = operation_feed(operation, data.base, data.size);
        if (rv == CKR_OK) {
            rv = final(operation, out, out_size);
        }
    }
    operation_finish(session, operation, operation_goes_on(rv, out));
    return rv;
}

CK_RV impl_C_DigestInit(struct session *session, CK_MECHANISM_PTR mechanism)
{
    return operation_begin(session, OPERATION_DIGEST, mechanism, CK_INVALID_HANDLE);
}

CK_RV impl_C_Digest(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out,
                    CK_ULONG_PTR out_size)
{
    return digest_end(session, true, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DigestUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size)
{
    return operation_update(session, OPERATION_DIGEST, (struct bytes){data, size});
}

/* Only a key with a readable value can be hashed, because other keys never leave the cluster. */
CK_RV impl_C_DigestKey(struct session *session, CK_OBJECT_HANDLE key)
{
    const struct quadhsm_attribute *secret = NULL;
    struct objects_value *value = NULL;
    CK_RV rv;

    if (!operation_is_active(session, OPERATION_DIGEST)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    rv = access_object(session, key, ABOUT_KEY, true, &value);
    if (rv == CKR_OK && quadhsm_object_attribute(value->object, CKA_VALUE) == NULL) {
        rv = access_refresh_withheld(session, key, ABOUT_KEY, &value);
    }
    if (rv != CKR_OK) {
        objects_value_unref(value);
        return rv;
    }
    if (attribute_number(value->object, CKA_CLASS, CKO_DATA) == CKO_SECRET_KEY) {
        secret = quadhsm_object_attribute(value->object, CKA_VALUE);
    }
    rv = secret != NULL ? operation_update(session, OPERATION_DIGEST,
                                           (struct bytes){secret->value, secret->size})
                        : CKR_KEY_INDIGESTIBLE;
    objects_value_unref(value);
    return rv;
}

CK_RV impl_C_DigestFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return digest_end(session, false, (struct bytes){NULL, 0}, out, out_size);
}

/* ---- saved states ---- */

static bool has_other_operation(struct session *session)
{
    bool found = false;

    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        found = found || session->operations[i] != NULL;
    }
    module_unlock();
    return found;
}

static void save(const struct digest_state *state)
{
    struct mech_digest *old;

    module_lock();
    old = digest_state_put(state);
    module_unlock();
    mech_digest_free(old);
}

CK_RV impl_C_GetOperationState(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    struct digest_state state = {.digest = NULL};
    struct operation *operation;
    enum qh_err err;
    CK_RV rv;

    if (out_size == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    operation = operation_take(session, OPERATION_DIGEST);
    if (has_other_operation(session)) {
        if (operation != NULL) {
            operation_put(session, operation);
        }
        return CKR_STATE_UNSAVEABLE;
    }
    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (!operation_answer_size(out, out_size, DIGEST_STATE_SIZE, DIGEST_STATE_SIZE, &rv)) {
        state.type = operation->mechanism.info->type;
        err = mech_digest_copy(operation->digest, &state.digest);
        rv = ckr_from_error((int)err, ABOUT_CALL);
    }
    operation_put(session, operation);
    if (state.digest != NULL) {
        randombytes_buf(state.name, sizeof state.name);
        memcpy(out, state.name, sizeof state.name);
        template_set_ulong(out_size, sizeof state.name);
        save(&state);
    }
    return rv;
}

static CKR_RESULT restore(const CK_BYTE *name, struct digest_state *ret_state)
{
    const struct digest_state *state;
    enum qh_err err = QH_OK;

    module_lock();
    state = digest_state_find(name);
    if (state != NULL) {
        err = mech_digest_copy(state->digest, &ret_state->digest);
        ret_state->type = state->type;
    }
    module_unlock();
    return state != NULL ? ckr_from_error((int)err, ABOUT_CALL) : CKR_SAVED_STATE_INVALID;
}

CK_RV impl_C_SetOperationState(struct session *session, CK_BYTE_PTR name, CK_ULONG size,
                               CK_OBJECT_HANDLE encryption_key, CK_OBJECT_HANDLE authentication_key)
{
    struct digest_state state = {.digest = NULL};
    struct operation *operation;
    CK_RV rv;

    if (encryption_key != CK_INVALID_HANDLE || authentication_key != CK_INVALID_HANDLE) {
        return CKR_KEY_NOT_NEEDED;
    }
    if (name == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    if (size != DIGEST_STATE_SIZE) {
        return CKR_SAVED_STATE_INVALID;
    }
    rv = restore(name, &state);
    if (rv != CKR_OK) {
        return rv;
    }
    operation = calloc(1, sizeof *operation);
    if (operation == NULL) {
        mech_digest_free(state.digest);
        return CKR_HOST_MEMORY;
    }
    operation->kind = OPERATION_DIGEST;
    operation->in_parts = true;
    operation->digest = state.digest;
    operation->mechanism.info = mech_find(state.type);
    /* A saved state describes the whole session and holds only a digest, so restoring it ends all
     * other operations. */
    operation_cancel(session, ~(CK_FLAGS)0);
    operation_put(session, operation);
    return CKR_OK;
}
