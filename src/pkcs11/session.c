/* C_OpenSession, C_CloseSession, C_CloseAllSessions, C_GetSessionInfo, C_SessionCancel,
 * C_GetSessionValidationFlags. Sessions exist only in the module. These functions ask no node, and
 * the failure of a node ends no session. */
#include <stdlib.h>

#include "base/explain.h"
#include "client/core/reason.h"
#include "pkcs11/client/cluster.h"
#include "pkcs11/find.h"
#include "pkcs11/login.h"
#include "pkcs11/module.h"
#include "pkcs11/operation.h"
#include "pkcs11/slot.h"
#include "pkcs11/template.h"
#include "pkcs11/version32.h"

/* The caller holds the lock. */
static CKR_RESULT add_session(struct session *session)
{
    struct slot *slot = session->slot;
    enum qh_err err;

    if (!session->writable && slot->role == QUADHSM_PO) {
        return CKR_SESSION_READ_WRITE_SO_EXISTS;
    }
    err = handle_add(module_sessions(), &session->item);
    if (err == QH_ELIMIT) {
        reason_give("%s", explain_take_limit());
        return CKR_SESSION_COUNT;
    }
    if (err != QH_OK) {
        return CKR_HOST_MEMORY;
    }
    session->references = 1;
    slot->session_count++;
    slot->writable_count += session->writable ? 1 : 0;
    return CKR_OK;
}

static void free_work(struct session *session)
{
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        operation_free(session->operations[i]);
    }
    search_free(session->search);
}

/* The module never calls @notify, because it has no events to report. */
CK_RV impl_C_OpenSession(CK_SLOT_ID id, CK_FLAGS flags, CK_VOID_PTR application, CK_NOTIFY notify,
                         CK_SESSION_HANDLE_PTR ret_handle)
{
    struct session *session;
    struct slot *slot;
    CK_RV rv;

    (void)application;
    (void)notify;
    if (ret_handle == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    if ((flags & CKF_SERIAL_SESSION) == 0) {
        return CKR_SESSION_PARALLEL_NOT_SUPPORTED;
    }
    if ((flags & CKF_ASYNC_SESSION) != 0) {
        return CKR_SESSION_ASYNC_NOT_SUPPORTED;
    }
    rv = slot_find(id, &slot);
    if (rv != CKR_OK) {
        return rv;
    }
    session = calloc(1, sizeof *session);
    if (session == NULL) {
        return CKR_HOST_MEMORY;
    }
    session->slot = slot;
    session->free_work = free_work;
    session->writable = (flags & CKF_RW_SESSION) != 0 || cluster_dialect()->all_sessions_write;
    module_lock();
    rv = add_session(session);
    if (rv == CKR_OK) {
        template_set_ulong(ret_handle, (CK_SESSION_HANDLE)session->item.handle);
    }
    module_unlock();
    if (rv != CKR_OK) {
        free(session);
    }
    return rv;
}

CK_RV impl_C_CloseSession(struct session *session)
{
    bool last;

    module_lock();
    last = module_close_session(session);
    module_unlock();
    if (last) {
        login_end(session->slot);
    }
    return CKR_OK;
}

/* Return a reference to a session of @slot from @cursor on, or NULL if there is none. */
static struct session *hold_next(const struct slot *slot, size_t *cursor)
{
    struct handle_item *item;
    struct session *found = NULL;

    module_lock();
    while (found == NULL && (item = handle_scan(module_sessions(), cursor)) != NULL) {
        while (item != NULL && ((struct session *)item)->slot != slot) {
            item = item->next;
        }
        found = (struct session *)item;
        if (found == NULL) {
            ++*cursor;
        }
    }
    if (found != NULL) {
        found->references++;
    }
    module_unlock();
    return found;
}

CK_RV impl_C_CloseAllSessions(CK_SLOT_ID id)
{
    struct session *session;
    struct slot *slot;
    size_t cursor = 0;
    CK_RV rv = slot_find_briefly(id, &slot);

    if (rv != CKR_OK) {
        return rv;
    }
    while ((session = hold_next(slot, &cursor)) != NULL) {
        module_lock();
        module_close_session(session);
        module_unlock();
        module_release_session(session);
    }
    login_end(slot);
    return CKR_OK;
}

static CK_STATE state_of(const struct session *session)
{
    switch (session->slot->role) {
    case QUADHSM_PO:
        return CKS_RW_SO_FUNCTIONS;
    case QUADHSM_CO:
    case QUADHSM_CU:
        return session->writable ? CKS_RW_USER_FUNCTIONS : CKS_RO_USER_FUNCTIONS;
    case QUADHSM_ROLE_NONE:
        break;
    }
    return session->writable ? CKS_RW_PUBLIC_SESSION : CKS_RO_PUBLIC_SESSION;
}

CK_RV impl_C_GetSessionInfo(struct session *session, CK_SESSION_INFO_PTR info)
{
    CK_SESSION_INFO answer = {.ulDeviceError = 0};

    module_lock();
    answer.slotID = session->slot->id;
    answer.state = state_of(session);
    answer.flags = CKF_SERIAL_SESSION | (session->writable ? CKF_RW_SESSION : 0);
    module_unlock();
    if (info == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    memcpy((void *)info, &answer, sizeof answer);
    return CKR_OK;
}

/* No flag is ever set, because the module has no certificate (README.md, "Limits"). */
CK_RV impl_C_GetSessionValidationFlags(struct session *session,
                                       CK_SESSION_VALIDATION_FLAGS_TYPE type, CK_FLAGS *flags)
{
    (void)session;
    if (flags == NULL || type != CKS_LAST_VALIDATION_OK) {
        return CKR_ARGUMENTS_BAD;
    }
    template_set_ulong(flags, 0);
    return CKR_OK;
}

CK_RV impl_C_SessionCancel(struct session *session, CK_FLAGS flags)
{
    operation_cancel(session, flags);
    if ((flags & CKF_FIND_OBJECTS) != 0) {
        search_free(search_take(session));
    }
    return CKR_OK;
}
