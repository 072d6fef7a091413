/* Code that wrapping with and without an AEAD mechanism's own parameters share. */
#ifndef QH_PKCS11_WRAP_H
#define QH_PKCS11_WRAP_H

#include "pkcs11/mechanism.h"
#include "pkcs11/module.h"
#include "pkcs11/template.h"

struct wrapping {
    CK_OBJECT_HANDLE wrapping_handle, handle;
    struct objects_value *wrapping, *key; /* NULL at first */
    CK_BYTE *out;
    CK_ULONG *out_size;
};

struct unwrapping {
    CK_OBJECT_HANDLE handle;
    struct bytes wrapped;
    struct template template; /* empty at first */
    CK_OBJECT_HANDLE *ret_handle;
};

/* Check both keys and wrap. If the parameter asks for a generated IV, @mechanism gets it.
 * Errors: those of C_WrapKey. */
CKR_RESULT wrap_with(struct session *session, struct mechanism *mechanism, struct wrapping *what);
/* Copy a generated IV to the application, once the application has the wrapped key. */
void wrap_give_iv(const struct mechanism *mechanism);
/* Unwrap, with the application's template. Errors: those of C_UnwrapKey. */
CKR_RESULT unwrap_with(struct session *session, const struct mechanism *mechanism,
                       const CK_ATTRIBUTE *list, CK_ULONG count, struct unwrapping *what);

#endif
