/* C_WrapKeyAuthenticated, C_UnwrapKeyAuthenticated: AES-GCM with associated data. The application
 * gives the IV, or the module makes it. The tag is separate from the wrapped key (PKCS#11 v3.2,
 * "AES-GCM authenticated encryption"). */
#include <stdlib.h>
#include <string.h>

#include "pkcs11/message.h"
#include "pkcs11/operation.h"
#include "pkcs11/parameter.h"
#include "pkcs11/version32.h"
#include "pkcs11/wrap.h"

#define TAG_SIZE_MAX 16u
#define ROOM (MECH_WRAP_SIZE_MAX + TAG_SIZE_MAX)

struct gcm {
    struct mechanism mechanism; /* borrows from the application, except its IV */
    CK_GCM_MESSAGE_PARAMS params;
    uint8_t iv[MECH_IV_SIZE_MAX];
    size_t tag_size;
};

/* *ret_gcm must not be moved afterwards. */
static CKR_RESULT open_gcm(const CK_MECHANISM *from, struct bytes aad, struct gcm *ret_gcm)
{
    struct quadhsm_mechanism *how = &ret_gcm->mechanism.params;
    CK_GCM_MESSAGE_PARAMS *params = &ret_gcm->params;
    CK_MECHANISM given;

    if (from == NULL || (aad.base == NULL && aad.size > 0)) {
        return CKR_ARGUMENTS_BAD;
    }
    memcpy(&given, (const void *)from, sizeof given);
    if (given.mechanism != CKM_AES_GCM) {
        return CKR_MECHANISM_INVALID;
    }
    if (aad.size > MECHANISM_AAD_SIZE_MAX ||
        parameter_gcm_message(given.pParameter, given.ulParameterLen, params) != CKR_OK) {
        return CKR_MECHANISM_PARAM_INVALID;
    }
    *how = quadhsm_mechanism_gcm(ret_gcm->iv, params->ulIvLen, aad.base, aad.size);
    how->tag_bits = (uint32_t)params->ulTagBits;
    memcpy(ret_gcm->iv, params->pIv, params->ulIvLen);
    ret_gcm->mechanism.info = mech_find(CKM_AES_GCM);
    ret_gcm->tag_size = params->ulTagBits / 8;
    return CKR_OK;
}

/* Refuse counters, because each call is independent and would repeat the same IVs. */
static CKR_RESULT make_iv(struct gcm *gcm)
{
    CK_GCM_MESSAGE_PARAMS params = gcm->params;
    struct message message = {.fixed = false};

    if (params.ivGenerator == CKG_GENERATE_COUNTER ||
        params.ivGenerator == CKG_GENERATE_COUNTER_XOR) {
        return CKR_MECHANISM_PARAM_INVALID;
    }
    params.pIv = gcm->iv;
    return message_make_iv(&message, &params) == CKR_OK ? CKR_OK : CKR_MECHANISM_PARAM_INVALID;
}

/* ---- C_WrapKeyAuthenticated ---- */

/* The node's answer is the wrapped key and then the tag. */
static CKR_RESULT give(const struct gcm *gcm, const uint8_t *both, size_t both_size, CK_BYTE *out,
                       CK_ULONG *out_size)
{
    size_t size = both_size - gcm->tag_size;
    CK_RV rv;

    if (operation_answer_size(out, out_size, size, size, &rv)) {
        return rv;
    }
    memcpy(out, both, size);
    memcpy(gcm->params.pTag, both + size, gcm->tag_size);
    memcpy(gcm->params.pIv, gcm->iv, gcm->params.ulIvLen);
    template_set_ulong(out_size, (CK_ULONG)size);
    return CKR_OK;
}

static CKR_RESULT wrap(struct session *session, struct gcm *gcm, CK_OBJECT_HANDLE wrapping_key,
                       CK_OBJECT_HANDLE key, CK_BYTE *out, CK_ULONG *out_size)
{
    CK_ULONG made = ROOM;
    CK_BYTE *both = malloc(ROOM);
    struct wrapping what = {wrapping_key, key, NULL, NULL, both, &made};
    CK_RV rv = CKR_HOST_MEMORY;

    if (both != NULL) {
        rv = wrap_with(session, &gcm->mechanism, &what);
    }
    if (rv == CKR_OK) {
        rv = made >= gcm->tag_size ? give(gcm, both, made, out, out_size) : ckr_wrong_size();
    }
    free(both);
    return rv;
}

CK_RV impl_C_WrapKeyAuthenticated(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                  CK_OBJECT_HANDLE wrapping_key, CK_OBJECT_HANDLE key,
                                  CK_BYTE_PTR aad, CK_ULONG aad_size, CK_BYTE_PTR wrapped,
                                  CK_ULONG_PTR wrapped_size)
{
    SESSION_SCOPED struct session *session = NULL;
    struct gcm gcm = {.tag_size = 0};
    CK_RV rv = module_enter_session(handle, &session);

    if (rv != CKR_OK) {
        return rv;
    }
    rv = wrapped_size == NULL ? CKR_ARGUMENTS_BAD
                              : open_gcm(mechanism, (struct bytes){aad, aad_size}, &gcm);
    if (rv == CKR_OK) {
        rv = make_iv(&gcm);
    }
    if (rv == CKR_OK) {
        rv = wrap(session, &gcm, wrapping_key, key, wrapped, wrapped_size);
    }
    return rv;
}

/* ---- C_UnwrapKeyAuthenticated ---- */

static CKR_RESULT unwrap(struct session *session, const struct gcm *gcm, const CK_ATTRIBUTE *list,
                         CK_ULONG count, struct unwrapping *what)
{
    struct bytes wrapped = what->wrapped;
    uint8_t *both;
    CK_RV rv;

    if (wrapped.size > WRAPPED_SIZE_MAX) {
        return CKR_WRAPPED_KEY_LEN_RANGE;
    }
    both = malloc(wrapped.size + gcm->tag_size);
    if (both == NULL) {
        return CKR_HOST_MEMORY;
    }
    memcpy(both, wrapped.base, wrapped.size);
    memcpy(both + wrapped.size, gcm->params.pTag, gcm->tag_size);
    what->wrapped = (struct bytes){both, wrapped.size + gcm->tag_size};
    rv = unwrap_with(session, &gcm->mechanism, list, count, what);
    free(both);
    return rv;
}

CK_RV impl_C_UnwrapKeyAuthenticated(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                    CK_OBJECT_HANDLE unwrapping_key, CK_BYTE_PTR wrapped,
                                    CK_ULONG wrapped_size, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                                    CK_BYTE_PTR aad, CK_ULONG aad_size, CK_OBJECT_HANDLE_PTR key)
{
    struct unwrapping what = {unwrapping_key, {wrapped, wrapped_size}, {.count = 0}, key};
    struct gcm gcm = {.tag_size = 0};
    SESSION_SCOPED struct session *session = NULL;
    CK_RV rv = module_enter_session(handle, &session);

    if (rv != CKR_OK) {
        return rv;
    }
    rv = wrapped == NULL || key == NULL ? CKR_ARGUMENTS_BAD
                                        : open_gcm(mechanism, (struct bytes){aad, aad_size}, &gcm);
    if (rv == CKR_OK) {
        rv = unwrap(session, &gcm, list, count, &what);
    }
    return rv;
}
