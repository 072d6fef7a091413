/* Code that all verifying calls share. */
#ifndef QH_PKCS11_VERIFY_H
#define QH_PKCS11_VERIFY_H

#include "pkcs11/operation.h"

/* Verify @data, or the parts if @data is NULL. */
CKR_RESULT verify_finish(struct session *session, struct operation *operation, const void *data,
                         size_t size, struct bytes signature);

/* Verify in one piece, or after the last part. @kind is OPERATION_VERIFY, or
 * OPERATION_VERIFY_SIGNATURE, whose signature came at the beginning; @signature is then unused. */
CKR_RESULT verify_all(struct session *session, enum module_operation kind, struct bytes data,
                      struct bytes signature);
CKR_RESULT verify_end(struct session *session, enum module_operation kind, struct bytes signature);

#endif
