/* The types of PKCS#11 3.2 that Debian's header lacks. They are not taken from Quadhsm's module, so
 * that a mistake there is found. */
#ifndef QH_TOOLS_CONFORM_VERSION32_H
#define QH_TOOLS_CONFORM_VERSION32_H

#include "base/cryptoki.h"

/* On Windows the structures of PKCS#11 are packed. */
#include <pkcs11p.h>

typedef struct {
    CK_ULONG hedge;
    CK_BYTE_PTR context;
    CK_ULONG context_size;
} CK_SIGN_ADDITIONAL_CONTEXT;

typedef struct {
    CK_ULONG hedge;
    CK_BYTE_PTR context;
    CK_ULONG context_size;
    CK_MECHANISM_TYPE hash;
} CK_HASH_SIGN_ADDITIONAL_CONTEXT;

typedef struct {
    CK_BYTE_PTR iv;
    CK_ULONG iv_size, fixed_bits, generator;
    CK_BYTE_PTR aad;
    CK_ULONG aad_size, tag_bits;
} CK_GCM_WRAP_PARAMS;

typedef struct {
    CK_ULONG data_size;
    CK_BYTE_PTR nonce;
    CK_ULONG nonce_size, fixed_bits, generator;
    CK_BYTE_PTR aad;
    CK_ULONG aad_size, mac_size;
} CK_CCM_WRAP_PARAMS;

typedef struct {
    CK_FUNCTION_LIST_3_0 before;
    CK_RV(*C_EncapsulateKey)
    (CK_SESSION_HANDLE, CK_MECHANISM_PTR, CK_OBJECT_HANDLE, CK_ATTRIBUTE_PTR, CK_ULONG, CK_BYTE_PTR,
     CK_ULONG_PTR, CK_OBJECT_HANDLE_PTR);
    CK_RV(*C_DecapsulateKey)
    (CK_SESSION_HANDLE, CK_MECHANISM_PTR, CK_OBJECT_HANDLE, CK_ATTRIBUTE_PTR, CK_ULONG, CK_BYTE_PTR,
     CK_ULONG, CK_OBJECT_HANDLE_PTR);
    void (*unused[8])(void); /* from C_VerifySignatureInit to C_AsyncJoin */
    CK_RV(*C_WrapKeyAuthenticated)
    (CK_SESSION_HANDLE, CK_MECHANISM_PTR, CK_OBJECT_HANDLE, CK_OBJECT_HANDLE, CK_BYTE_PTR, CK_ULONG,
     CK_BYTE_PTR, CK_ULONG_PTR);
    CK_RV(*C_UnwrapKeyAuthenticated)
    (CK_SESSION_HANDLE, CK_MECHANISM_PTR, CK_OBJECT_HANDLE, CK_BYTE_PTR, CK_ULONG, CK_ATTRIBUTE_PTR,
     CK_ULONG, CK_BYTE_PTR, CK_ULONG, CK_OBJECT_HANDLE_PTR);
} CK_FUNCTION_LIST_3_2;

#include <pkcs11u.h>

/* If the module lacks the interface, this function skips the current subject and returns NULL. */
const CK_FUNCTION_LIST_3_2 *need_version_32(void);

#endif
