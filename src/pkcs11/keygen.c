/* C_GenerateKey, C_GenerateKeyPair. */
#include <string.h>

#include "base/scoped.h"
#include "pkcs11/access.h"
#include "pkcs11/login.h"
#include "pkcs11/mechanism.h"
#include "pkcs11/repair.h"
#include "pkcs11/template.h"

static CKR_RESULT generate_key(struct session *session, const struct mechanism *mechanism,
                               const struct template *template, CK_OBJECT_HANDLE *ret_handle)
{
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    int error;
    CK_RV rv;

    if (!access_may_make(session, template)) {
        return CKR_SESSION_READ_ONLY;
    }
    error = quadhsm_generate(session->slot->token, &mechanism->params, template->attributes,
                             template->count, &object);
    rv = access_failed(session, login, CK_INVALID_HANDLE, error, ABOUT_NEW);
    return rv == CKR_OK ? access_add(session, object, ret_handle) : rv;
}

CK_RV impl_C_GenerateKey(struct session *session, CK_MECHANISM_PTR from, CK_ATTRIBUTE_PTR list,
                         CK_ULONG count, CK_OBJECT_HANDLE_PTR ret_handle)
{
    SCOPED(mechanism_close) struct mechanism mechanism = {0};
    SCOPED(template_close) struct template template = {0};
    CK_RV rv =
        ret_handle != NULL ? mechanism_open(from, CKF_GENERATE, &mechanism) : CKR_ARGUMENTS_BAD;

    if (rv == CKR_OK) {
        rv = template_open(list, count, &template);
    }
    return rv == CKR_OK ? generate_key(session, &mechanism, &template, ret_handle) : rv;
}

/* ---- pairs ---- */

struct pair {
    struct template public, private;
    CK_OBJECT_HANDLE *ret_public, *ret_private;
};

static CKR_RESULT add_pair(struct session *session, struct quadhsm_object *public,
                           struct quadhsm_object *private, const struct pair *pair)
{
    CK_OBJECT_HANDLE public_handle = CK_INVALID_HANDLE;
    CK_OBJECT_HANDLE private_handle = CK_INVALID_HANDLE;
    CK_RV rv = access_add(session, public, &public_handle);

    if (rv != CKR_OK) {
        quadhsm_object_free(private);
        return rv;
    }
    rv = access_add(session, private, &private_handle);
    if (rv == CKR_OK) {
        template_set_ulong(pair->ret_public, public_handle);
        template_set_ulong(pair->ret_private, private_handle);
    }
    return rv;
}

static CKR_RESULT generate_pair(struct session *session, const struct mechanism *mechanism,
                                const struct pair *pair)
{
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *public = NULL;
    struct quadhsm_object *private = NULL;
    int error;
    CK_RV rv;

    if (!access_may_make(session, &pair->public) || !access_may_make(session, &pair->private)) {
        return CKR_SESSION_READ_ONLY;
    }
    error = quadhsm_generate_pair(session->slot->token, &mechanism->params, pair->public.attributes,
                                  pair->public.count, pair->private.attributes, pair->private.count,
                                  &public, &private);
    rv = access_failed(session, login, CK_INVALID_HANDLE, error, ABOUT_NEW);
    return rv == CKR_OK ? add_pair(session, public, private, pair) : rv;
}

static CKR_RESULT generate_with(struct session *session, const CK_MECHANISM *from,
                                struct pair *pair)
{
    SCOPED(mechanism_close) struct mechanism mechanism = {0};
    CK_MECHANISM meant;
    CK_RV rv;

    memcpy(&meant, (const void *)from, sizeof meant);
    meant.mechanism = repair_pair_mechanism(meant.mechanism, &pair->public);
    rv = mechanism_open(&meant, CKF_GENERATE_KEY_PAIR, &mechanism);
    if (rv != CKR_OK) {
        return rv;
    }
    rv = repair_pair(mechanism.info->key_type, &pair->public, &pair->private);
    return rv == CKR_OK ? generate_pair(session, &mechanism, pair) : rv;
}

CK_RV impl_C_GenerateKeyPair(struct session *session, CK_MECHANISM_PTR mechanism,
                             CK_ATTRIBUTE_PTR public_list, CK_ULONG public_count,
                             CK_ATTRIBUTE_PTR private_list, CK_ULONG private_count,
                             CK_OBJECT_HANDLE_PTR public_key, CK_OBJECT_HANDLE_PTR private_key)
{
    struct pair pair = {.ret_public = public_key, .ret_private = private_key};
    CK_RV rv;

    if (mechanism == NULL || public_key == NULL || private_key == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    rv = template_open(public_list, public_count, &pair.public);
    if (rv == CKR_OK) {
        rv = template_open(private_list, private_count, &pair.private);
    }
    if (rv == CKR_OK) {
        rv = generate_with(session, mechanism, &pair);
    }
    template_close(&pair.public);
    template_close(&pair.private);
    return rv;
}
