/* The mechanisms that applications use most, with their parameters. */
#include "client/core/message.h"

#define GCM_TAG_BITS 128u

struct quadhsm_mechanism quadhsm_mechanism_of(uint64_t type)
{
    return (struct quadhsm_mechanism){.type = type};
}

static const struct hash {
    uint64_t type, mgf, pss;
    uint32_t size;
} hashes[] = {
    {QUADHSM_CKM_SHA_1, QUADHSM_CKG_MGF1_SHA1, QUADHSM_CKM_SHA1_RSA_PKCS_PSS, 20},
    {QUADHSM_CKM_SHA224, QUADHSM_CKG_MGF1_SHA224, QUADHSM_CKM_SHA224_RSA_PKCS_PSS, 28},
    {QUADHSM_CKM_SHA256, QUADHSM_CKG_MGF1_SHA256, QUADHSM_CKM_SHA256_RSA_PKCS_PSS, 32},
    {QUADHSM_CKM_SHA384, QUADHSM_CKG_MGF1_SHA384, QUADHSM_CKM_SHA384_RSA_PKCS_PSS, 48},
    {QUADHSM_CKM_SHA512, QUADHSM_CKG_MGF1_SHA512, QUADHSM_CKM_SHA512_RSA_PKCS_PSS, 64},
    {QUADHSM_CKM_SHA3_224, QUADHSM_CKG_MGF1_SHA3_224, QUADHSM_CKM_SHA3_224_RSA_PKCS_PSS, 28},
    {QUADHSM_CKM_SHA3_256, QUADHSM_CKG_MGF1_SHA3_256, QUADHSM_CKM_SHA3_256_RSA_PKCS_PSS, 32},
    {QUADHSM_CKM_SHA3_384, QUADHSM_CKG_MGF1_SHA3_384, QUADHSM_CKM_SHA3_384_RSA_PKCS_PSS, 48},
    {QUADHSM_CKM_SHA3_512, QUADHSM_CKG_MGF1_SHA3_512, QUADHSM_CKM_SHA3_512_RSA_PKCS_PSS, 64},
};

static const struct hash *find_hash(uint64_t type)
{
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++) {
        if (hashes[i].type == type) {
            return &hashes[i];
        }
    }
    return NULL;
}

struct quadhsm_mechanism quadhsm_mechanism_pss(uint64_t hash)
{
    const struct hash *found = find_hash(hash);

    /* Pass an unknown hash on, and let the node refuse it. */
    return found == NULL
               ? (struct quadhsm_mechanism){.type = QUADHSM_CKM_RSA_PKCS_PSS, .hash = hash}
               : (struct quadhsm_mechanism){
                     .type = found->pss, .hash = hash, .mgf = found->mgf, .salt_size = found->size};
}

struct quadhsm_mechanism quadhsm_mechanism_oaep(uint64_t hash)
{
    const struct hash *found = find_hash(hash);

    return (struct quadhsm_mechanism){
        .type = QUADHSM_CKM_RSA_PKCS_OAEP, .hash = hash, .mgf = found != NULL ? found->mgf : 0};
}

struct quadhsm_mechanism quadhsm_mechanism_gcm(const void *iv, size_t iv_size, const void *aad,
                                               size_t aad_size)
{
    return (struct quadhsm_mechanism){.type = QUADHSM_CKM_AES_GCM,
                                      .tag_bits = GCM_TAG_BITS,
                                      .iv = iv,
                                      .iv_size = iv_size,
                                      .aad = aad,
                                      .aad_size = aad_size};
}

struct quadhsm_mechanism quadhsm_mechanism_gcm_random(const void *aad, size_t aad_size)
{
    return quadhsm_mechanism_gcm(NULL, MESSAGE_NODE_IV_SIZE, aad, aad_size);
}
