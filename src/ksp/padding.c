/* The hashes of CNG, and the mechanism for each padding. */
#include "ksp/padding.h"

#include <string.h>

#include "crypto/mech/mech.h"
#include "ksp/utf16.h"

/* The start of a DigestInfo, from note 1 of RFC 8017, 9.2. */
#define NIST_PREFIX(number, size)                                                               \
    19u,                                                                                        \
    {                                                                                           \
        0x30, 17 + (size), 0x30, 13, 6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 2, number, 5, 0, 4, \
            size                                                                                \
    }

static const struct hash {
    const uint16_t *name;
    uint64_t type;
    size_t size, prefix_size;
    uint8_t prefix[PADDING_PREFIX_SIZE_MAX];
} hashes[] = {
    {u"SHA1",
     QUADHSM_CKM_SHA_1,
     20,
     15,
     {0x30, 33, 0x30, 9, 6, 5, 0x2b, 14, 3, 2, 26, 5, 0, 4, 20}},
    {u"SHA256", QUADHSM_CKM_SHA256, 32, NIST_PREFIX(1, 32)},
    {u"SHA384", QUADHSM_CKM_SHA384, 48, NIST_PREFIX(2, 48)},
    {u"SHA512", QUADHSM_CKM_SHA512, 64, NIST_PREFIX(3, 64)},
};

static CNG_RESULT find_hash(const uint16_t *name, const struct hash **ret_hash)
{
    if (name == NULL) {
        return CNG_INVALID_PARAMETER;
    }
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++) {
        if (utf16_equal(name, hashes[i].name)) {
            *ret_hash = &hashes[i];
            return CNG_OK;
        }
    }
    return CNG_NOT_SUPPORTED;
}

static CNG_RESULT find_sized_hash(const uint16_t *name, size_t size, const struct hash **ret_hash)
{
    enum cng_status status = find_hash(name, ret_hash);

    return status == CNG_OK && (*ret_hash)->size != size ? CNG_INVALID_PARAMETER : status;
}

/* Without the name of a hash there is no DigestInfo, as TLS 1.0 needs it. */
static CNG_RESULT pad_pkcs1(const struct cng_pkcs1_padding *info, size_t hash_size,
                            struct padding_signature *signature)
{
    const struct hash *hash;
    enum cng_status status;

    signature->mechanism = quadhsm_mechanism_of(QUADHSM_CKM_RSA_PKCS);
    if (info->hash == NULL) {
        return CNG_OK;
    }
    status = find_sized_hash(info->hash, hash_size, &hash);
    if (status == CNG_OK) {
        memcpy(signature->data, hash->prefix, hash->prefix_size);
        signature->size = hash->prefix_size;
    }
    return status;
}

static CNG_RESULT pad_pss(const struct cng_pss_padding *info, size_t hash_size,
                          struct padding_signature *signature)
{
    const struct hash *hash;
    enum cng_status status = find_sized_hash(info->hash, hash_size, &hash);

    if (status == CNG_OK) {
        signature->mechanism = quadhsm_mechanism_pss(hash->type);
        signature->mechanism.type = QUADHSM_CKM_RSA_PKCS_PSS; /* the caller has hashed the data */
        signature->mechanism.salt_size = info->salt_size;
    }
    return status;
}

enum cng_status padding_for_signature(const struct algorithm *algorithm, uint32_t flags,
                                      const void *info, struct bytes hash,
                                      struct padding_signature *ret_signature)
{
    struct padding_signature signature = {.mechanism = quadhsm_mechanism_of(QUADHSM_CKM_ECDSA)};
    uint32_t padding = flags & ~CNG_COMMON_FLAGS;
    bool padded = padding == CNG_PAD_PKCS1_FLAG || padding == CNG_PAD_PSS_FLAG;
    bool rsa = algorithm_is_rsa(algorithm);

    if (!padded && (rsa || padding > CNG_NO_PADDING_FLAG)) {
        return CNG_BAD_FLAGS;
    }
    if (hash.base == NULL || hash.size == 0 || hash.size > PADDING_HASH_SIZE_MAX ||
        (rsa && info == NULL)) {
        return CNG_INVALID_PARAMETER;
    }
    if (rsa) {
        enum cng_status status = padding == CNG_PAD_PSS_FLAG
                                     ? pad_pss(info, hash.size, &signature)
                                     : pad_pkcs1(info, hash.size, &signature);

        if (status != CNG_OK) {
            return status;
        }
    }
    memcpy(signature.data + signature.size, hash.base, hash.size);
    signature.size += hash.size;
    *ret_signature = signature;
    return CNG_OK;
}

static CNG_RESULT pad_oaep(const struct cng_oaep_padding *info,
                           struct quadhsm_mechanism *ret_mechanism)
{
    const struct hash *hash;
    enum cng_status status;

    if (info == NULL || (info->label == NULL && info->label_size > 0) ||
        info->label_size > MECH_LABEL_SIZE_MAX) {
        return CNG_INVALID_PARAMETER;
    }
    status = find_hash(info->hash, &hash);
    if (status == CNG_OK) {
        *ret_mechanism = quadhsm_mechanism_oaep(hash->type);
        ret_mechanism->label = info->label;
        ret_mechanism->label_size = info->label_size;
    }
    return status;
}

enum cng_status padding_for_cipher(uint32_t flags, const void *info,
                                   struct quadhsm_mechanism *ret_mechanism)
{
    switch (flags & ~CNG_COMMON_FLAGS) {
    case CNG_NO_PADDING_FLAG:
        *ret_mechanism = quadhsm_mechanism_of(QUADHSM_CKM_RSA_X_509);
        return CNG_OK;
    case CNG_PAD_PKCS1_FLAG:
        *ret_mechanism = quadhsm_mechanism_of(QUADHSM_CKM_RSA_PKCS);
        return CNG_OK;
    case CNG_PAD_OAEP_FLAG:
        return pad_oaep(info, ret_mechanism);
    default:
        return CNG_BAD_FLAGS;
    }
}
