/* Names the families of mechanisms. The mechanisms of a family share their code, and a node tests
 * each family when it starts. Thread: any. */
#ifndef QH_BASE_FAMILY_H
#define QH_BASE_FAMILY_H

#include <stdint.h>

/* X(family, name). Nodes send sets of families to each other, so only append to this list. The
 * names are in JSON and in metrics. */
#define FAMILIES(X)             \
    X(HASH, "hash")             \
    X(HMAC, "hmac")             \
    X(CMAC, "cmac")             \
    X(AES, "aes")               \
    X(CCM, "aes-ccm")           \
    X(KEY_WRAP, "aes-key-wrap") \
    X(DES3, "des3")             \
    X(KDF, "kdf")               \
    X(RSA, "rsa")               \
    X(ECDSA, "ecdsa")           \
    X(EDDSA, "eddsa")           \
    X(ECDH, "ecdh")             \
    X(ML_KEM, "ml-kem")         \
    X(ML_DSA, "ml-dsa")         \
    X(SLH_DSA, "slh-dsa")       \
    X(BATCHES, "batches") /* no mechanism: the vector code for RSA and P-256 */

enum family {
#define X(family, name) FAMILY_##family,
    FAMILIES(X)
#undef X
        FAMILY_COUNT
};

/* A set of families is a uint32_t with this bit for each. */
#define FAMILY_BIT(family) (UINT32_C(1) << (family))

static inline const char *family_name(enum family family)
{
#define X(family, name) name,
    static const char *const names[] = {FAMILIES(X)};
#undef X

    return names[family];
}

#endif
