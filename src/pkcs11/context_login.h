/* Keeps the proof that the PIN was given for a use of a key with CKA_ALWAYS_AUTHENTICATE. C_Login
 * with CKU_CONTEXT_SPECIFIC proves it for the operation that the session began last. The proof is
 * valid only for this operation, in whichever thread it continues. It is a ticket from a node, not
 * the PIN. */
#ifndef QH_PKCS11_CONTEXT_LOGIN_H
#define QH_PKCS11_CONTEXT_LOGIN_H

#include "pkcs11/operation.h"

/* The number of the operation that needs the PIN, or 0 if no operation of the session has such a
 * key. */
uint64_t context_login_wanted(struct session *session);
/* Keep the proof that quadhsm_login_context() got in this thread. Returns false if the operation
 * has ended in the meantime. */
bool context_login_keep(struct session *session, uint64_t number);

/* Like operation_show_context_login(), for C_UnwrapKey and C_DeriveKey. These calls have no
 * operation that a PIN could be given for. Therefore they use the proof of an active operation with
 * the same key. */
void context_login_show_for(struct session *session, CK_OBJECT_HANDLE key);

#endif
