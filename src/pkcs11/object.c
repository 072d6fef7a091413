/* C_CreateObject, C_CopyObject, C_DestroyObject, C_GetObjectSize, C_GetAttributeValue,
 * C_SetAttributeValue. */
#include "base/clock.h"
#include "base/scoped.h"
#include "client/core/reason.h"
#include "pkcs11/access.h"
#include "pkcs11/login.h"
#include "pkcs11/repair.h"
#include "pkcs11/template.h"

/* ---- create, copy ---- */

CK_RV impl_C_CreateObject(struct session *session, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                          CK_OBJECT_HANDLE_PTR ret_handle)
{
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    SCOPED(template_close) struct template template = {0};
    CK_RV rv = ret_handle != NULL ? template_open(list, count, &template) : CKR_ARGUMENTS_BAD;

    if (rv != CKR_OK) {
        return rv;
    }
    if (template_number(&template, CKA_CLASS) == CKO_SECRET_KEY ||
        template_number(&template, CKA_CLASS) == CKO_PRIVATE_KEY) {
        template_take_defaults(&template, NULL, 0);
    }
    rv = access_may_make(session, &template) ? repair_imported(&template) : CKR_SESSION_READ_ONLY;
    if (rv == CKR_OK) {
        int error =
            quadhsm_create(session->slot->token, template.attributes, template.count, &object);

        if (error == QUADHSM_ENOLOGIN) { /* NSS logs in only after this refusal. */
            reason_give("%s", "");
        }
        rv = access_failed(session, login, CK_INVALID_HANDLE, error, ABOUT_NEW);
    }
    return rv == CKR_OK ? access_add(session, object, ret_handle) : rv;
}

static CKR_RESULT copy_as(struct session *session, CK_OBJECT_HANDLE from,
                          const struct objects_value *value, const struct template *template,
                          CK_OBJECT_HANDLE *ret_handle)
{
    bool token =
        template_flag(template, CKA_TOKEN, attribute_flag(value->object, CKA_TOKEN, false));
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *object = NULL;
    int error;
    CK_RV rv;

    if (token && !session->writable) {
        return CKR_SESSION_READ_ONLY;
    }
    if (!attribute_flag(value->object, CKA_COPYABLE, true)) {
        return CKR_ACTION_PROHIBITED;
    }
    error = quadhsm_copy(session->slot->token, value->object, template->attributes, template->count,
                         &object);
    /* A key may count as fixed although it has CKA_COPYABLE. A node explains that refusal, and not
     * the refusal of an attribute. */
    if (error == QUADHSM_EREADONLY && quadhsm_error_detail()[0] != '\0') {
        return CKR_ACTION_PROHIBITED;
    }
    rv = access_failed(session, login, from, error, ABOUT_OBJECT);
    return rv == CKR_OK ? access_add_copy(session, object, ret_handle) : rv;
}

CK_RV impl_C_CopyObject(struct session *session, CK_OBJECT_HANDLE from, CK_ATTRIBUTE_PTR list,
                        CK_ULONG count, CK_OBJECT_HANDLE_PTR ret_handle)
{
    struct objects_value *value = NULL;
    SCOPED(template_close) struct template template = {0};
    CK_RV rv = ret_handle != NULL ? template_open(list, count, &template) : CKR_ARGUMENTS_BAD;

    if (rv == CKR_OK) {
        rv = access_object(session, from, ABOUT_OBJECT, true, &value);
    }
    if (rv == CKR_OK) {
        rv = copy_as(session, from, value, &template, ret_handle);
        objects_value_unref(value);
    }
    return rv;
}

/* ---- destroy ---- */

static CKR_RESULT destroy_value(struct session *session, CK_OBJECT_HANDLE handle,
                                const struct quadhsm_object *object)
{
    uint64_t login = login_current(session->slot);
    int error;

    if (object->session_size == 0 && !session->writable) {
        return CKR_SESSION_READ_ONLY;
    }
    if (!attribute_flag(object, CKA_DESTROYABLE, true)) {
        return CKR_ACTION_PROHIBITED;
    }
    if (object->session_size > 0) {
        return CKR_OK;
    }
    error = quadhsm_destroy(session->slot->token, object->id);
    if (error == QUADHSM_EREADONLY) {
        return CKR_ACTION_PROHIBITED;
    }
    return access_failed(session, login, handle, error, ABOUT_OBJECT);
}

CK_RV impl_C_DestroyObject(struct session *session, CK_OBJECT_HANDLE handle)
{
    struct objects_value *value = NULL;
    CK_RV rv = access_object(session, handle, ABOUT_OBJECT, false, &value);

    if (rv != CKR_OK) {
        return rv;
    }
    rv = destroy_value(session, handle, value->object);
    if (rv == CKR_OK) {
        access_forget(session, handle, true);
    }
    objects_value_unref(value);
    return rv;
}

/* ---- attributes ---- */

CK_RV impl_C_GetObjectSize(struct session *session, CK_OBJECT_HANDLE handle, CK_ULONG_PTR ret_size)
{
    struct objects_value *value = NULL;
    CK_RV rv;

    if (ret_size == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    rv = access_object(session, handle, ABOUT_OBJECT, true, &value);
    if (rv == CKR_OK) {
        template_set_ulong(ret_size, template_object_size(value->object));
        objects_value_unref(value);
    }
    return rv;
}

CK_RV impl_C_GetAttributeValue(struct session *session, CK_OBJECT_HANDLE handle,
                               CK_ATTRIBUTE_PTR list, CK_ULONG count)
{
    struct objects_value *value = NULL;
    CK_RV rv;

    if (list == NULL && count > 0) {
        return CKR_ARGUMENTS_BAD;
    }
    rv = access_object(session, handle, ABOUT_OBJECT, true, &value);
    if (rv == CKR_OK && template_asks_hidden(value->object, list, count)) {
        rv = access_refresh_withheld(session, handle, ABOUT_OBJECT, &value);
    }
    if (rv == CKR_OK && count > 0) {
        rv = template_read(value->object, list, count);
    }
    objects_value_unref(value);
    return rv;
}

/* Cache @object as the current version. Takes ownership of @object. */
static void renew(struct session *session, CK_OBJECT_HANDLE handle, struct quadhsm_object *object)
{
    struct objects_entry *entry;

    module_lock();
    entry = objects_find(module_objects(), session->slot->id, handle);
    if (entry != NULL) {
        (void)objects_renew(module_objects(), entry, object, clock_monotonic_ms());
        object = NULL;
    }
    module_unlock();
    quadhsm_object_free(object);
}

static CKR_RESULT change(struct session *session, CK_OBJECT_HANDLE handle,
                         const struct quadhsm_object *object, const struct template *template)
{
    uint64_t login = login_current(session->slot);
    struct quadhsm_object *changed = NULL;
    int error;

    if (object->session_size == 0 && !session->writable) {
        return CKR_SESSION_READ_ONLY;
    }
    if (!attribute_flag(object, CKA_MODIFIABLE, true)) {
        return CKR_ACTION_PROHIBITED;
    }
    error = quadhsm_set_attributes(session->slot->token, object, template->attributes,
                                   template->count, &changed);
    if (error == QUADHSM_OK) {
        renew(session, handle, changed);
    }
    return access_failed(session, login, handle, error, ABOUT_OBJECT);
}

CK_RV impl_C_SetAttributeValue(struct session *session, CK_OBJECT_HANDLE handle,
                               CK_ATTRIBUTE_PTR list, CK_ULONG count)
{
    struct objects_value *value = NULL;
    SCOPED(template_close) struct template template = {0};
    CK_RV rv = template_open(list, count, &template);

    if (rv == CKR_OK) {
        rv = access_object(session, handle, ABOUT_OBJECT, false, &value);
    }
    if (rv == CKR_OK) {
        rv = change(session, handle, value->object, &template);
        objects_value_unref(value);
    }
    return rv;
}
