/* The types and functions that version 3.2 of PKCS#11 adds, because no header in Debian has them.
 * Their constants are in base/cryptoki32.h. */
#ifndef QH_PKCS11_VERSION32_H
#define QH_PKCS11_VERSION32_H

#include "base/cryptoki.h"

/* The newest version, which C_GetInfo() returns. */
#define CRYPTOKI32_MAJOR 3
#define CRYPTOKI32_MINOR 2

#if CRYPTOKI_VERSION_MAJOR == 3 && CRYPTOKI_VERSION_MINOR < 2

#define CKF_ASYNC_SESSION 0x00000008UL
#define CKR_SESSION_ASYNC_NOT_SUPPORTED 0x00000205UL
#define CKS_LAST_VALIDATION_OK 0x00000001UL

typedef CK_ULONG CK_SESSION_VALIDATION_FLAGS_TYPE;
typedef CK_ULONG CK_HEDGE_TYPE;

/* On Windows the structures of PKCS#11 are packed. */
#include <pkcs11p.h>

/* Parameter of ML-DSA and SLH-DSA. */
typedef struct CK_SIGN_ADDITIONAL_CONTEXT {
    CK_HEDGE_TYPE hedgeVariant; /* CKH_* */
    CK_BYTE_PTR pContext;
    CK_ULONG ulContextLen;
} CK_SIGN_ADDITIONAL_CONTEXT;

/* Parameter of CKM_HASH_ML_DSA and CKM_HASH_SLH_DSA, which sign a hash. */
typedef struct CK_HASH_SIGN_ADDITIONAL_CONTEXT {
    CK_HEDGE_TYPE hedgeVariant;
    CK_BYTE_PTR pContext;
    CK_ULONG ulContextLen;
    CK_MECHANISM_TYPE hash;
} CK_HASH_SIGN_ADDITIONAL_CONTEXT;

/* Parameters of C_WrapKey and C_UnwrapKey, with which the token can generate the IV. */
typedef struct CK_GCM_WRAP_PARAMS {
    CK_BYTE_PTR pIv;
    CK_ULONG ulIvLen;
    CK_ULONG ulIvFixedBits;
    CK_GENERATOR_FUNCTION ivGenerator;
    CK_BYTE_PTR pAAD;
    CK_ULONG ulAADLen;
    CK_ULONG ulTagBits;
} CK_GCM_WRAP_PARAMS;

typedef struct CK_CCM_WRAP_PARAMS {
    CK_ULONG ulDataLen;
    CK_BYTE_PTR pNonce;
    CK_ULONG ulNonceLen;
    CK_ULONG ulNonceFixedBits;
    CK_GENERATOR_FUNCTION nonceGenerator;
    CK_BYTE_PTR pAAD;
    CK_ULONG ulAADLen;
    CK_ULONG ulMACLen;
} CK_CCM_WRAP_PARAMS;

typedef struct CK_ASYNC_DATA {
    CK_ULONG ulVersion;
    CK_BYTE_PTR pValue;
    CK_ULONG ulValue;
    CK_OBJECT_HANDLE hObject;
    CK_OBJECT_HANDLE hAdditionalObject;
} CK_ASYNC_DATA;

extern CK_RV C_EncapsulateKey(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                              CK_OBJECT_HANDLE public_key, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                              CK_BYTE_PTR ciphertext, CK_ULONG_PTR ciphertext_size,
                              CK_OBJECT_HANDLE_PTR key);
extern CK_RV C_DecapsulateKey(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                              CK_OBJECT_HANDLE private_key, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                              CK_BYTE_PTR ciphertext, CK_ULONG ciphertext_size,
                              CK_OBJECT_HANDLE_PTR key);
extern CK_RV C_VerifySignatureInit(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                   CK_OBJECT_HANDLE key, CK_BYTE_PTR signature,
                                   CK_ULONG signature_size);
extern CK_RV C_VerifySignature(CK_SESSION_HANDLE handle, CK_BYTE_PTR data, CK_ULONG size);
extern CK_RV C_VerifySignatureUpdate(CK_SESSION_HANDLE handle, CK_BYTE_PTR data, CK_ULONG size);
extern CK_RV C_VerifySignatureFinal(CK_SESSION_HANDLE handle);
extern CK_RV C_GetSessionValidationFlags(CK_SESSION_HANDLE handle,
                                         CK_SESSION_VALIDATION_FLAGS_TYPE type, CK_FLAGS *flags);
extern CK_RV C_AsyncComplete(CK_SESSION_HANDLE handle, CK_UTF8CHAR_PTR function,
                             CK_ASYNC_DATA *result);
extern CK_RV C_AsyncGetID(CK_SESSION_HANDLE handle, CK_UTF8CHAR_PTR function, CK_ULONG_PTR id);
extern CK_RV C_AsyncJoin(CK_SESSION_HANDLE handle, CK_UTF8CHAR_PTR function, CK_ULONG id,
                         CK_BYTE_PTR data, CK_ULONG size);
extern CK_RV C_WrapKeyAuthenticated(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                    CK_OBJECT_HANDLE wrapping_key, CK_OBJECT_HANDLE key,
                                    CK_BYTE_PTR aad, CK_ULONG aad_size, CK_BYTE_PTR wrapped,
                                    CK_ULONG_PTR wrapped_size);
extern CK_RV C_UnwrapKeyAuthenticated(CK_SESSION_HANDLE handle, CK_MECHANISM_PTR mechanism,
                                      CK_OBJECT_HANDLE unwrapping_key, CK_BYTE_PTR wrapped,
                                      CK_ULONG wrapped_size, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                                      CK_BYTE_PTR aad, CK_ULONG aad_size, CK_OBJECT_HANDLE_PTR key);

/* The functions of version 3.0, and then the new ones in the order of the standard. */
typedef struct CK_FUNCTION_LIST_3_2 {
    CK_VERSION version;
#define CK_PKCS11_3_0 1
#define CK_PKCS11_FUNCTION_INFO(name) CK_##name name;
#include <pkcs11f.h>
#undef CK_PKCS11_FUNCTION_INFO
#undef CK_PKCS11_3_0
    __typeof__(C_EncapsulateKey) *C_EncapsulateKey;
    __typeof__(C_DecapsulateKey) *C_DecapsulateKey;
    __typeof__(C_VerifySignatureInit) *C_VerifySignatureInit;
    __typeof__(C_VerifySignature) *C_VerifySignature;
    __typeof__(C_VerifySignatureUpdate) *C_VerifySignatureUpdate;
    __typeof__(C_VerifySignatureFinal) *C_VerifySignatureFinal;
    __typeof__(C_GetSessionValidationFlags) *C_GetSessionValidationFlags;
    __typeof__(C_AsyncComplete) *C_AsyncComplete;
    __typeof__(C_AsyncGetID) *C_AsyncGetID;
    __typeof__(C_AsyncJoin) *C_AsyncJoin;
    __typeof__(C_WrapKeyAuthenticated) *C_WrapKeyAuthenticated;
    __typeof__(C_UnwrapKeyAuthenticated) *C_UnwrapKeyAuthenticated;
} CK_FUNCTION_LIST_3_2;

#include <pkcs11u.h>

#endif

#endif
