/* The constants and types of PKCS#11, which every layer uses for mechanisms and attributes. The
 * header comes from NSS, because it is the only one in Debian that has version 3.0. */
#ifndef QH_BASE_CRYPTOKI_H
#define QH_BASE_CRYPTOKI_H

#include <pkcs11.h>
#include <stdint.h>

/* Constants of versions 2.40 and 3.0 that NSS's header lacks. */
#ifndef CKM_DES3_CMAC
#define CKM_DES3_CMAC 0x00000138UL
#endif
#ifndef CKA_NAME_HASH_ALGORITHM
#define CKA_NAME_HASH_ALGORITHM 0x0000008CUL
#endif
#ifndef CKA_UNIQUE_ID
#define CKA_UNIQUE_ID 0x00000004UL
#endif
#ifndef CKR_AEAD_DECRYPT_FAILED
#define CKR_AEAD_DECRYPT_FAILED 0x00000042UL
#endif

#include "base/cryptoki32.h"

/* Quadhsm's own attributes. src/client/quadhsm_constants.h describes them. */
#define CKA_QUADHSM_APPROVAL (CKA_VENDOR_DEFINED | 0x51480002UL)
#define CKA_QUADHSM_NAME (CKA_VENDOR_DEFINED | 0x51480003UL)
#define CKA_QUADHSM_VERSION (CKA_VENDOR_DEFINED | 0x51480004UL)
#define CKA_QUADHSM_STATE (CKA_VENDOR_DEFINED | 0x51480005UL)
#define CKA_QUADHSM_DISABLED (CKA_VENDOR_DEFINED | 0x51480006UL)
#define CKA_QUADHSM_TAGS (CKA_VENDOR_DEFINED | 0x51480007UL)
#define CKA_QUADHSM_MIN_DECRYPT_VERSION (CKA_VENDOR_DEFINED | 0x51480008UL)
#define CKA_QUADHSM_MIN_ENCRYPT_VERSION (CKA_VENDOR_DEFINED | 0x51480009UL)
#define CKA_QUADHSM_ROTATE_EVERY (CKA_VENDOR_DEFINED | 0x5148000AUL)
#define CKA_QUADHSM_WITH_HMAC (CKA_VENDOR_DEFINED | 0x5148000BUL)
#define CKA_QUADHSM_HAND_OUT (CKA_VENDOR_DEFINED | 0x5148000CUL)
#define CKA_QUADHSM_EXPOSED (CKA_VENDOR_DEFINED | 0x5148000DUL)
#define CKA_QUADHSM_PURPOSE (CKA_VENDOR_DEFINED | 0x5148000EUL)
#define CKA_QUADHSM_FOLDER (CKA_VENDOR_DEFINED | 0x5148000FUL)
#define CKA_QUADHSM_CREATED_AT (CKA_VENDOR_DEFINED | 0x51480010UL)
#define CKA_QUADHSM_ACTIVATED_AT (CKA_VENDOR_DEFINED | 0x51480011UL)
#define CKA_QUADHSM_DEACTIVATED_AT (CKA_VENDOR_DEFINED | 0x51480012UL)
#define CKA_QUADHSM_COMPROMISED_AT (CKA_VENDOR_DEFINED | 0x51480013UL)
#define CKA_QUADHSM_DISABLED_AT (CKA_VENDOR_DEFINED | 0x51480014UL)
#define CKA_QUADHSM_ROTATED_AT (CKA_VENDOR_DEFINED | 0x51480015UL)
/* Of a name object (hsm/named.h). */
#define CKA_QUADHSM_HIGHEST_VERSION (CKA_VENDOR_DEFINED | 0x51480016UL)
#define CKA_QUADHSM_GENERATION (CKA_VENDOR_DEFINED | 0x51480017UL)
#define CKA_QUADHSM_REMOVED (CKA_VENDOR_DEFINED | 0x51480018UL)
#define CKA_QUADHSM_PENDING (CKA_VENDOR_DEFINED | 0x5148001FUL)
#define CKA_QUADHSM_SERIES (CKA_VENDOR_DEFINED | 0x51480020UL)
#define CKA_QUADHSM_DIGEST (CKA_VENDOR_DEFINED | 0x51480022UL)
#define CKA_QUADHSM_REPLACES (CKA_VENDOR_DEFINED | 0x51480023UL)
#define CKA_QUADHSM_REPLACED_BY (CKA_VENDOR_DEFINED | 0x51480024UL)
/* Of a secret key without CKA_LOCAL: a node has computed its value, and not imported it. The keys
 * that older builds have made lack this flag. */
#define CKA_QUADHSM_DERIVED (CKA_VENDOR_DEFINED | 0x5148002FUL)
/* No object has this attribute. In the template of SetAttributes it is the revision that the object
 * must have. An older node would ignore a new field of the request, but refuses this attribute. */
#define CKA_QUADHSM_IF_REVISION (CKA_VENDOR_DEFINED | 0x51480021UL)

static inline const char *cryptoki_class_noun(uint64_t object_class)
{
    switch (object_class) {
    case CKO_DATA:
        return "data object";
    case CKO_CERTIFICATE:
        return "certificate";
    case CKO_PUBLIC_KEY:
        return "public key";
    case CKO_PRIVATE_KEY:
        return "private key";
    case CKO_SECRET_KEY:
        return "secret key";
    default:
        return "object of this class";
    }
}

#endif
