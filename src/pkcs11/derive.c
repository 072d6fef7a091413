/* C_DeriveKey. */
#include "base/scoped.h"
#include "pkcs11/access.h"
#include "pkcs11/context_login.h"
#include "pkcs11/login.h"
#include "pkcs11/mechanism.h"
#include "pkcs11/repair.h"
#include "pkcs11/template.h"

struct derivation {
    CK_OBJECT_HANDLE base;
    struct objects_value *base_key, *other_key;
    struct template template;
    CK_OBJECT_HANDLE *ret_handle;
};

/* The module has checked the parameter's structure, so the node can only be refusing the peer's
 * point. */
static bool is_wrong_point(const struct mechanism *mechanism, int error)
{
    return error == QUADHSM_EPARAMETER && mechanism->params.public_data_size > 0;
}

/* Return true if the mechanism has a variable output size and the template lacks CKA_VALUE_LEN. */
static bool wants_size(const struct mechanism *mechanism, const struct template *template,
                       int error)
{
    if (error != QUADHSM_EKEYSIZE || template_get(template, CKA_VALUE_LEN) != NULL) {
        return false;
    }
    switch (mechanism->params.type) {
    case CKM_ECDH1_DERIVE:
    case CKM_ECDH1_COFACTOR_DERIVE:
        return mechanism->params.kdf != CKD_NULL;
    case CKM_SP800_108_COUNTER_KDF:
    case CKM_SP800_108_FEEDBACK_KDF:
    case CKM_SP800_108_DOUBLE_PIPELINE_KDF:
    case CKM_EXTRACT_KEY_FROM_KEY:
        return true;
    default:
        return false;
    }
}

static CKR_RESULT derive_in_cluster(struct session *session, const struct mechanism *mechanism,
                                    const struct derivation *what)
{
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    int error;
    CK_RV rv;

    context_login_show_for(session, what->base);
    error = quadhsm_derive(session->slot->token, what->base_key->object, &mechanism->params,
                           what->template.attributes, what->template.count, &object);
    if (is_wrong_point(mechanism, error)) {
        return CKR_PUBLIC_KEY_INVALID;
    }
    if (wants_size(mechanism, &what->template, error)) {
        return CKR_TEMPLATE_INCOMPLETE;
    }
    /* The missing key may be the second key, not the base key. */
    rv = access_failed(session, login,
                       what->other_key == NULL || error != QUADHSM_ENOTFOUND ? what->base
                                                                             : CK_INVALID_HANDLE,
                       error, ABOUT_KEY);
    return rv == CKR_OK ? access_add_copy(session, object, what->ret_handle) : rv;
}

static CKR_RESULT find_keys(struct session *session, struct mechanism *mechanism,
                            struct derivation *what)
{
    CK_RV rv = access_key(session, what->base, mechanism, CKF_DERIVE, &what->base_key);

    if (rv != CKR_OK || mechanism->other_key == CK_INVALID_HANDLE) {
        return rv;
    }
    rv = access_object(session, mechanism->other_key, ABOUT_KEY, false, &what->other_key);
    if (rv == CKR_OK) {
        mechanism->params.hkdf_salt_key = what->other_key->object;
        rv = attribute_number(what->other_key->object, CKA_CLASS, CKO_DATA) == CKO_SECRET_KEY
                 ? CKR_OK
                 : CKR_KEY_HANDLE_INVALID;
    }
    return rv;
}

static void close_derivation(struct derivation *what)
{
    objects_value_unref(what->base_key);
    objects_value_unref(what->other_key);
    template_close(&what->template);
}

CK_RV impl_C_DeriveKey(struct session *session, CK_MECHANISM_PTR from, CK_OBJECT_HANDLE base_key,
                       CK_ATTRIBUTE_PTR list, CK_ULONG count, CK_OBJECT_HANDLE_PTR key)
{
    SCOPED(mechanism_close) struct mechanism mechanism = {0};
    SCOPED(close_derivation) struct derivation what = {.base = base_key, .ret_handle = key};
    CK_RV rv = key != NULL ? mechanism_open(from, CKF_DERIVE, &mechanism) : CKR_ARGUMENTS_BAD;

    if (rv == CKR_OK) {
        rv = template_open(list, count, &what.template);
    }
    if (rv == CKR_OK) {
        rv = find_keys(session, &mechanism, &what);
    }
    if (rv != CKR_OK) {
        return rv;
    }
    repair_derived(&mechanism.params, what.base_key->object, &what.template);
    template_take_token(&what.template, what.base_key->object, CKA_DERIVE_TEMPLATE);
    return access_may_make(session, &what.template) ? derive_in_cluster(session, &mechanism, &what)
                                                    : CKR_SESSION_READ_ONLY;
}
