/* C_EncapsulateKey, C_DecapsulateKey. Both are done in the cluster, because the shared secret
 * becomes a key there. */
#include "base/scoped.h"
#include "client/api/parameter_set.h"
#include "pkcs11/access.h"
#include "pkcs11/context_login.h"
#include "pkcs11/login.h"
#include "pkcs11/operation.h"
#include "pkcs11/template.h"

/* The application's arguments, and what was found for them. */
struct sharing {
    CK_OBJECT_HANDLE handle;
    struct objects_value *key;
    struct mechanism mechanism;
    struct template template;
    CK_OBJECT_HANDLE *ret_handle;
};

static CKR_RESULT open_sharing(struct session *session, const CK_MECHANISM *from, CK_FLAGS use,
                               const CK_ATTRIBUTE *list, CK_ULONG count, struct sharing *what)
{
    CK_RV rv = mechanism_open(from, use, &what->mechanism);

    if (rv == CKR_OK) {
        rv = template_open(list, count, &what->template);
    }
    return rv == CKR_OK ? access_key(session, what->handle, &what->mechanism, use, &what->key) : rv;
}

static void close_sharing(struct sharing *what)
{
    objects_value_unref(what->key);
    template_close(&what->template);
    mechanism_close(&what->mechanism);
}

/* ---- C_EncapsulateKey ---- */

static CKR_RESULT encapsulate(struct session *session, struct sharing *what, CK_BYTE *out,
                              CK_ULONG *out_size)
{
    const struct quadhsm_object *key = what->key->object;
    const struct pq_set *set = parameter_set_of(key);
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    size_t made = 0;
    int error;
    CK_RV rv;

    if (set == NULL) {
        return CKR_PARAMETER_SET_NOT_SUPPORTED;
    }
    if (operation_answer_size(out, out_size, set->output_size, set->output_size, &rv)) {
        return rv;
    }
    if (what->ret_handle == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    template_take_token(&what->template, key, CKA_ENCAPSULATE_TEMPLATE);
    if (!access_may_make(session, &what->template)) {
        return CKR_SESSION_READ_ONLY;
    }
    error = quadhsm_encapsulate(session->slot->token, key, &what->mechanism.params,
                                what->template.attributes, what->template.count, out,
                                template_get_ulong(out_size), &made, &object);
    rv = access_failed(session, login, what->handle, error, ABOUT_KEY);
    if (rv == CKR_OK) {
        template_set_ulong(out_size, (CK_ULONG)made);
        rv = access_add(session, object, what->ret_handle);
    }
    return rv;
}

CK_RV impl_C_EncapsulateKey(struct session *session, CK_MECHANISM_PTR mechanism,
                            CK_OBJECT_HANDLE public_key, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                            CK_BYTE_PTR ciphertext, CK_ULONG_PTR ciphertext_size,
                            CK_OBJECT_HANDLE_PTR key)
{
    SCOPED(close_sharing) struct sharing what = {.handle = public_key, .ret_handle = key};
    CK_RV rv = ciphertext_size == NULL
                   ? CKR_ARGUMENTS_BAD
                   : open_sharing(session, mechanism, CKF_ENCAPSULATE, list, count, &what);

    return rv == CKR_OK ? encapsulate(session, &what, ciphertext, ciphertext_size) : rv;
}

/* ---- C_DecapsulateKey ---- */

static CKR_RESULT decapsulate(struct session *session, struct sharing *what,
                              struct bytes ciphertext)
{
    const struct quadhsm_object *key = what->key->object;
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    int error;
    CK_RV rv;

    template_take_token(&what->template, key, CKA_DECAPSULATE_TEMPLATE);
    if (!access_may_make(session, &what->template)) {
        return CKR_SESSION_READ_ONLY;
    }
    context_login_show_for(session, what->handle);
    error = quadhsm_decapsulate(session->slot->token, key, &what->mechanism.params, ciphertext.base,
                                ciphertext.size, what->template.attributes, what->template.count,
                                &object);
    rv = access_failed(session, login, what->handle, error, ABOUT_UNWRAPPING_KEY);
    return rv == CKR_OK ? access_add(session, object, what->ret_handle) : rv;
}

CK_RV impl_C_DecapsulateKey(struct session *session, CK_MECHANISM_PTR mechanism,
                            CK_OBJECT_HANDLE private_key, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                            CK_BYTE_PTR ciphertext, CK_ULONG ciphertext_size,
                            CK_OBJECT_HANDLE_PTR key)
{
    SCOPED(close_sharing) struct sharing what = {.handle = private_key, .ret_handle = key};
    CK_RV rv = ciphertext == NULL || key == NULL
                   ? CKR_ARGUMENTS_BAD
                   : open_sharing(session, mechanism, CKF_DECAPSULATE, list, count, &what);

    return rv == CKR_OK ? decapsulate(session, &what, (struct bytes){ciphertext, ciphertext_size})
                        : rv;
}
