/* Code that all signing calls share. */
#ifndef QH_PKCS11_SIGN_H
#define QH_PKCS11_SIGN_H

#include "pkcs11/operation.h"

/* Sign @data, or the parts if @data is NULL. A query for the size and a buffer that is too small
 * leave the operation active (operation_goes_on()). */
CKR_RESULT sign_finish(struct session *session, struct operation *operation, const void *data,
                       size_t size, CK_BYTE *out, CK_ULONG *out_size);
/* For C_Sign and C_SignRecover. */
CKR_RESULT sign_all(struct session *session, enum module_operation kind, const CK_BYTE *data,
                    CK_ULONG size, CK_BYTE *out, CK_ULONG *out_size);

#endif
