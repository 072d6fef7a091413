/* The numbers and structures of Windows' Cryptography API: Next Generation (CNG) that the provider
 * uses. They are declared without windows.h, so that most of the provider also compiles on Linux.
 * table_windows.c asserts that they agree with the headers of Windows. Text is UTF-16. */
#ifndef QH_KSP_CNG_H
#define QH_KSP_CNG_H

#include <stdint.h>

#define CNG_PROVIDER_NAME u"Quadhsm Key Storage Provider"

/* The name after NTE_, and the number. */
#define CNG_STATUS_TABLE(X)                   \
    X(BAD_LEN, 0x80090004u)                   \
    X(BAD_DATA, 0x80090005u)                  \
    X(BAD_SIGNATURE, 0x80090006u)             \
    X(BAD_FLAGS, 0x80090009u)                 \
    X(BAD_TYPE, 0x8009000au)                  \
    X(BAD_KEY_STATE, 0x8009000bu)             \
    X(NO_KEY, 0x8009000du)                    \
    X(NO_MEMORY, 0x8009000eu)                 \
    X(EXISTS, 0x8009000fu)                    \
    X(PERM, 0x80090010u)                      \
    X(NOT_FOUND, 0x80090011u)                 \
    X(BAD_KEYSET, 0x80090016u)                \
    X(KEYSET_ENTRY_BAD, 0x8009001au)          \
    X(PROVIDER_DLL_FAIL, 0x8009001du)         \
    X(FAIL, 0x80090020u)                      \
    X(SILENT_CONTEXT, 0x80090022u)            \
    X(TOKEN_KEYSET_STORAGE_FULL, 0x80090023u) \
    X(INVALID_HANDLE, 0x80090026u)            \
    X(INVALID_PARAMETER, 0x80090027u)         \
    X(BUFFER_TOO_SMALL, 0x80090028u)          \
    X(NOT_SUPPORTED, 0x80090029u)             \
    X(NO_MORE_ITEMS, 0x8009002au)             \
    X(DECRYPTION_FAILURE, 0x8009002cu)        \
    X(INTERNAL_ERROR, 0x8009002du)            \
    X(DEVICE_NOT_READY, 0x80090030u)          \
    X(AUTHENTICATION_IGNORED, 0x80090031u)    \
    X(INCORRECT_PASSWORD, 0x80090033u)

enum cng_status {
    CNG_OK = 0,
#define CNG_STATUS_ENUM(name, number) CNG_##name = number,
    CNG_STATUS_TABLE(CNG_STATUS_ENUM)
#undef CNG_STATUS_ENUM
};
#define CNG_RESULT __attribute__((warn_unused_result)) enum cng_status

/* The prefix in Windows, the rest of the name, and the number. */
#define CNG_NUMBER_TABLE(X)                            \
    X(NCRYPT_, NO_PADDING_FLAG, 0x1u)                  \
    X(NCRYPT_, PAD_PKCS1_FLAG, 0x2u)                   \
    X(NCRYPT_, PAD_OAEP_FLAG, 0x4u)                    \
    X(NCRYPT_, PAD_PSS_FLAG, 0x8u)                     \
    X(NCRYPT_, NO_KEY_VALIDATION, 0x8u)                \
    X(NCRYPT_, MACHINE_KEY_FLAG, 0x20u)                \
    X(NCRYPT_, SILENT_FLAG, 0x40u)                     \
    X(NCRYPT_, OVERWRITE_KEY_FLAG, 0x80u)              \
    X(NCRYPT_, WRITE_KEY_TO_LEGACY_STORE_FLAG, 0x200u) \
    X(NCRYPT_, DO_NOT_FINALIZE_FLAG, 0x400u)           \
    X(NCRYPT_, PERSIST_ONLY_FLAG, 0x40000000u)         \
    X(NCRYPT_, PERSIST_FLAG, 0x80000000u)              \
    X(NCRYPT_, ALLOW_EXPORT_FLAG, 0x1u)                \
    X(NCRYPT_, ALLOW_DECRYPT_FLAG, 0x1u)               \
    X(NCRYPT_, ALLOW_SIGNING_FLAG, 0x2u)               \
    X(NCRYPT_, ALLOW_ALL_USAGES, 0xffffffu)            \
    X(NCRYPT_, IMPL_HARDWARE_FLAG, 0x1u)               \
    X(NCRYPT_, IMPL_SOFTWARE_FLAG, 0x2u)               \
    X(NCRYPT_, ASYMMETRIC_ENCRYPTION_INTERFACE, 3u)    \
    X(NCRYPT_, SIGNATURE_INTERFACE, 5u)                \
    X(NCRYPT_, ASYMMETRIC_ENCRYPTION_OPERATION, 0x4u)  \
    X(NCRYPT_, SIGNATURE_OPERATION, 0x10u)             \
    X(NCRYPT_, MAX_KEY_NAME_LENGTH, 512u)              \
    X(NCRYPT, BUFFER_VERSION, 0u)                      \
    X(NCRYPT, BUFFER_PKCS_KEY_NAME, 45u)               \
    X(NCRYPT, BUFFER_PKCS_SECRET, 46u)                 \
    X(BCRYPT_, RSAPUBLIC_MAGIC, 0x31415352u)           \
    X(BCRYPT_, RSAPRIVATE_MAGIC, 0x32415352u)          \
    X(BCRYPT_, RSAFULLPRIVATE_MAGIC, 0x33415352u)      \
    X(BCRYPT_, ECDSA_PUBLIC_P256_MAGIC, 0x31534345u)   \
    X(BCRYPT_, ECDSA_PRIVATE_P256_MAGIC, 0x32534345u)  \
    X(BCRYPT_, ECDSA_PUBLIC_P384_MAGIC, 0x33534345u)   \
    X(BCRYPT_, ECDSA_PRIVATE_P384_MAGIC, 0x34534345u)  \
    X(BCRYPT_, ECDSA_PUBLIC_P521_MAGIC, 0x35534345u)   \
    X(BCRYPT_, ECDSA_PRIVATE_P521_MAGIC, 0x36534345u)  \
    X(, AT_SIGNATURE, 2u)                              \
    X(, CALG_RSA_KEYX, 0xa400u)                        \
    X(, PUBLICKEYBLOB, 6u)                             \
    X(, CUR_BLOB_VERSION, 2u)

#define CNG_NUMBER_ENUM(prefix, name, number) CNG_##name = number,
enum { CNG_NUMBER_TABLE(CNG_NUMBER_ENUM) };
#undef CNG_NUMBER_ENUM

/* Every function accepts these flags. The provider never shows a window, and a partition does not
 * tell the keys of a machine from those of a user. */
#define CNG_COMMON_FLAGS ((uint32_t)CNG_SILENT_FLAG | (uint32_t)CNG_MACHINE_KEY_FLAG)
/* The parts of a security descriptor: owner, group, DACL, SACL and label. */
#define CNG_DESCRIPTOR_PARTS 0x1fu

struct cng_pkcs1_padding {
    const uint16_t *hash;
};

struct cng_pss_padding {
    const uint16_t *hash;
    uint32_t salt_size;
};

struct cng_oaep_padding {
    const uint16_t *hash;
    const uint8_t *label;
    uint32_t label_size;
};

struct cng_parameter {
    uint32_t size, type;
    const void *base;
};

struct cng_parameters {
    uint32_t version, count;
    const struct cng_parameter *list;
};

struct cng_algorithm_name {
    uint16_t *name;
    uint32_t interface_class, operations, flags;
};

struct cng_key_name {
    uint16_t *name, *algorithm;
    uint32_t legacy_spec, flags;
};

struct cng_lengths {
    uint32_t min, max, step, preset; /* bits */
};

#endif
