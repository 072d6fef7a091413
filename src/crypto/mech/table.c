/* Lists every mechanism, as PKCS#11 shows it. */
#include <stdlib.h>

#include "crypto/mech/mech.h"

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)
#define WRAPS (CKF_WRAP | CKF_UNWRAP)
#define ON_CURVE (CKF_EC_F_P | CKF_EC_NAMEDCURVE | CKF_EC_UNCOMPRESS)
#define NO_DIGEST CK_UNAVAILABLE_INFORMATION
#define EC_BITS_MIN 224
#define EC_BITS_MAX 521

#define RSA(type, flags)                                                                       \
    {                                                                                          \
        type, CKK_RSA, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX, flags, NO_DIGEST, type, MECH_HEAVY, \
            false                                                                              \
    }
/* The mechanism hashes the data, then continues as @plain. */
#define RSA_HASHED(type, digest, plain)                                                            \
    {                                                                                              \
        type, CKK_RSA, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX, SIGNS, digest, plain, MECH_HEAVY, false \
    }
#define ECDSA(type, digest)                                                                      \
    {                                                                                            \
        type, CKK_EC, EC_BITS_MIN, EC_BITS_MAX, SIGNS | ON_CURVE, digest, CKM_ECDSA, MECH_CHEAP, \
            false                                                                                \
    }
#define EDWARDS(type, flags, cost)                                                       \
    {                                                                                    \
        type, CKK_EC_EDWARDS, 255, 448, (flags) | ON_CURVE, NO_DIGEST, type, cost, false \
    }
/* P-256 has a fast implementation in OpenSSL, the others take ten times as long. */
#define ECDH(type)                                                                      \
    {                                                                                   \
        type, CKK_EC, EC_BITS_MIN, EC_BITS_MAX, CKF_DERIVE | ON_CURVE, NO_DIGEST, type, \
            MECH_HEAVY, false                                                           \
    }
#define AES(type, flags)                                                 \
    {                                                                    \
        type, CKK_AES, 16, 32, flags, NO_DIGEST, type, MECH_CHEAP, false \
    }
/* PKCS#11 gives the sizes of generic secrets in bits. */
#define SECRET(type, flags)                                                                       \
    {                                                                                             \
        type, CKK_GENERIC_SECRET, 8, 8 * KEY_SECRET_SIZE_MAX, flags, NO_DIGEST, type, MECH_CHEAP, \
            false                                                                                 \
    }
/* The derived key holds bytes of its base key. */
#define COPIES(type)                                                                       \
    {                                                                                      \
        type, CKK_GENERIC_SECRET, 8, 8 * KEY_SECRET_SIZE_MAX, CKF_DERIVE, NO_DIGEST, type, \
            MECH_CHEAP, true                                                               \
    }
/* Triple DES is only for existing data, and never encrypts or signs. */
#define DES3(type, flags)                                                 \
    {                                                                     \
        type, CKK_DES3, 24, 24, flags, NO_DIGEST, type, MECH_CHEAP, false \
    }
#define DIGEST(type)                                                                           \
    {                                                                                          \
        type, CK_UNAVAILABLE_INFORMATION, 0, 0, CKF_DIGEST, NO_DIGEST, type, MECH_CHEAP, false \
    }

/* The sizes are bytes of the public key. */
#define ML_DSA(type, flags, digest, plain)                                    \
    {                                                                         \
        type, CKK_ML_DSA, 1312, 2592, flags, digest, plain, MECH_HEAVY, false \
    }
#define SLH_DSA(type, flags, digest, plain)                                \
    {                                                                      \
        type, CKK_SLH_DSA, 32, 64, flags, digest, plain, MECH_HEAVY, false \
    }

/* The table is sorted by type, for the binary search in mech_find(). */
static const struct mech_info table[] = {
    {CKM_RSA_PKCS_KEY_PAIR_GEN, CKK_RSA, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX, CKF_GENERATE_KEY_PAIR,
     NO_DIGEST, CKM_RSA_PKCS_KEY_PAIR_GEN, MECH_SLOW, false},
    RSA(CKM_RSA_PKCS, SIGNS | CRYPTS | WRAPS),
    RSA(CKM_RSA_X_509, SIGNS | CRYPTS),
    RSA_HASHED(CKM_SHA1_RSA_PKCS, CKM_SHA_1, CKM_RSA_PKCS),
    RSA(CKM_RSA_PKCS_OAEP, CRYPTS | WRAPS),
    RSA(CKM_RSA_PKCS_PSS, SIGNS),
    RSA_HASHED(CKM_SHA1_RSA_PKCS_PSS, CKM_SHA_1, CKM_RSA_PKCS_PSS),
    {CKM_ML_KEM_KEY_PAIR_GEN, CKK_ML_KEM, 800, 1568, CKF_GENERATE_KEY_PAIR, NO_DIGEST,
     CKM_ML_KEM_KEY_PAIR_GEN, MECH_HEAVY, false},
    {CKM_ML_KEM, CKK_ML_KEM, 800, 1568, CKF_ENCAPSULATE | CKF_DECAPSULATE, NO_DIGEST, CKM_ML_KEM,
     MECH_CHEAP, false},
    ML_DSA(CKM_ML_DSA_KEY_PAIR_GEN, CKF_GENERATE_KEY_PAIR, NO_DIGEST, CKM_ML_DSA_KEY_PAIR_GEN),
    ML_DSA(CKM_ML_DSA, SIGNS, NO_DIGEST, CKM_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA, SIGNS, NO_DIGEST, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA224, SIGNS, CKM_SHA224, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA256, SIGNS, CKM_SHA256, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA384, SIGNS, CKM_SHA384, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA512, SIGNS, CKM_SHA512, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA3_224, SIGNS, CKM_SHA3_224, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA3_256, SIGNS, CKM_SHA3_256, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA3_384, SIGNS, CKM_SHA3_384, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHA3_512, SIGNS, CKM_SHA3_512, CKM_HASH_ML_DSA),
    ML_DSA(CKM_HASH_ML_DSA_SHAKE128, SIGNS, NO_DIGEST, CKM_HASH_ML_DSA_SHAKE128),
    ML_DSA(CKM_HASH_ML_DSA_SHAKE256, SIGNS, NO_DIGEST, CKM_HASH_ML_DSA_SHAKE256),
    SLH_DSA(CKM_SLH_DSA_KEY_PAIR_GEN, CKF_GENERATE_KEY_PAIR, NO_DIGEST, CKM_SLH_DSA_KEY_PAIR_GEN),
    SLH_DSA(CKM_SLH_DSA, SIGNS, NO_DIGEST, CKM_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA, SIGNS, NO_DIGEST, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA224, SIGNS, CKM_SHA224, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA256, SIGNS, CKM_SHA256, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA384, SIGNS, CKM_SHA384, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA512, SIGNS, CKM_SHA512, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA3_224, SIGNS, CKM_SHA3_224, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA3_256, SIGNS, CKM_SHA3_256, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA3_384, SIGNS, CKM_SHA3_384, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHA3_512, SIGNS, CKM_SHA3_512, CKM_HASH_SLH_DSA),
    SLH_DSA(CKM_HASH_SLH_DSA_SHAKE128, SIGNS, NO_DIGEST, CKM_HASH_SLH_DSA_SHAKE128),
    SLH_DSA(CKM_HASH_SLH_DSA_SHAKE256, SIGNS, NO_DIGEST, CKM_HASH_SLH_DSA_SHAKE256),
    RSA_HASHED(CKM_SHA256_RSA_PKCS, CKM_SHA256, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA384_RSA_PKCS, CKM_SHA384, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA512_RSA_PKCS, CKM_SHA512, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA256_RSA_PKCS_PSS, CKM_SHA256, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA384_RSA_PKCS_PSS, CKM_SHA384, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA512_RSA_PKCS_PSS, CKM_SHA512, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA224_RSA_PKCS, CKM_SHA224, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA224_RSA_PKCS_PSS, CKM_SHA224, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA3_256_RSA_PKCS, CKM_SHA3_256, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA3_384_RSA_PKCS, CKM_SHA3_384, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA3_512_RSA_PKCS, CKM_SHA3_512, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA3_256_RSA_PKCS_PSS, CKM_SHA3_256, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA3_384_RSA_PKCS_PSS, CKM_SHA3_384, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA3_512_RSA_PKCS_PSS, CKM_SHA3_512, CKM_RSA_PKCS_PSS),
    RSA_HASHED(CKM_SHA3_224_RSA_PKCS, CKM_SHA3_224, CKM_RSA_PKCS),
    RSA_HASHED(CKM_SHA3_224_RSA_PKCS_PSS, CKM_SHA3_224, CKM_RSA_PKCS_PSS),
    DES3(CKM_DES3_ECB, CKF_DECRYPT),
    DES3(CKM_DES3_CBC, CKF_DECRYPT | CKF_UNWRAP),
    DES3(CKM_DES3_CBC_PAD, CKF_DECRYPT | CKF_UNWRAP),
    DES3(CKM_DES3_CMAC, CKF_VERIFY),
    DIGEST(CKM_SHA_1),
    SECRET(CKM_SHA_1_HMAC, SIGNS),
    DIGEST(CKM_SHA256),
    SECRET(CKM_SHA256_HMAC, SIGNS),
    DIGEST(CKM_SHA224),
    SECRET(CKM_SHA224_HMAC, SIGNS),
    DIGEST(CKM_SHA384),
    SECRET(CKM_SHA384_HMAC, SIGNS),
    DIGEST(CKM_SHA512),
    SECRET(CKM_SHA512_HMAC, SIGNS),
    DIGEST(CKM_SHA3_256),
    SECRET(CKM_SHA3_256_HMAC, SIGNS),
    DIGEST(CKM_SHA3_224),
    SECRET(CKM_SHA3_224_HMAC, SIGNS),
    DIGEST(CKM_SHA3_384),
    SECRET(CKM_SHA3_384_HMAC, SIGNS),
    DIGEST(CKM_SHA3_512),
    SECRET(CKM_SHA3_512_HMAC, SIGNS),
    SECRET(CKM_GENERIC_SECRET_KEY_GEN, CKF_GENERATE),
    COPIES(CKM_CONCATENATE_BASE_AND_KEY),
    COPIES(CKM_CONCATENATE_BASE_AND_DATA),
    COPIES(CKM_CONCATENATE_DATA_AND_BASE),
    COPIES(CKM_XOR_BASE_AND_DATA),
    COPIES(CKM_EXTRACT_KEY_FROM_KEY),
    SECRET(CKM_SP800_108_COUNTER_KDF, CKF_DERIVE),
    SECRET(CKM_SP800_108_FEEDBACK_KDF, CKF_DERIVE),
    SECRET(CKM_SP800_108_DOUBLE_PIPELINE_KDF, CKF_DERIVE),
    {CKM_EC_KEY_PAIR_GEN, CKK_EC, EC_BITS_MIN, EC_BITS_MAX, CKF_GENERATE_KEY_PAIR | ON_CURVE,
     NO_DIGEST, CKM_EC_KEY_PAIR_GEN, MECH_HEAVY, false},
    ECDSA(CKM_ECDSA, NO_DIGEST),
    ECDSA(CKM_ECDSA_SHA1, CKM_SHA_1),
    ECDSA(CKM_ECDSA_SHA224, CKM_SHA224),
    ECDSA(CKM_ECDSA_SHA256, CKM_SHA256),
    ECDSA(CKM_ECDSA_SHA384, CKM_SHA384),
    ECDSA(CKM_ECDSA_SHA512, CKM_SHA512),
    ECDSA(CKM_ECDSA_SHA3_224, CKM_SHA3_224),
    ECDSA(CKM_ECDSA_SHA3_256, CKM_SHA3_256),
    ECDSA(CKM_ECDSA_SHA3_384, CKM_SHA3_384),
    ECDSA(CKM_ECDSA_SHA3_512, CKM_SHA3_512),
    ECDH(CKM_ECDH1_DERIVE),
    ECDH(CKM_ECDH1_COFACTOR_DERIVE),
    RSA(CKM_RSA_AES_KEY_WRAP, WRAPS),
    EDWARDS(CKM_EC_EDWARDS_KEY_PAIR_GEN, CKF_GENERATE_KEY_PAIR, MECH_HEAVY),
    {CKM_EC_MONTGOMERY_KEY_PAIR_GEN, CKK_EC_MONTGOMERY, 255, 448, CKF_GENERATE_KEY_PAIR | ON_CURVE,
     NO_DIGEST, CKM_EC_MONTGOMERY_KEY_PAIR_GEN, MECH_HEAVY, false},
    EDWARDS(CKM_EDDSA, SIGNS, MECH_CHEAP),
    AES(CKM_AES_KEY_GEN, CKF_GENERATE),
    AES(CKM_AES_ECB, CRYPTS),
    AES(CKM_AES_CBC, CRYPTS | WRAPS),
    AES(CKM_AES_CBC_PAD, CRYPTS | WRAPS),
    AES(CKM_AES_CTR, CRYPTS),
    AES(CKM_AES_GCM, CRYPTS | WRAPS),
    AES(CKM_AES_CCM, CRYPTS | WRAPS),
    AES(CKM_AES_CMAC, SIGNS),
    AES(CKM_AES_ECB_ENCRYPT_DATA, CKF_DERIVE),
    AES(CKM_AES_CBC_ENCRYPT_DATA, CKF_DERIVE),
    AES(CKM_AES_KEY_WRAP, CRYPTS | WRAPS),
    AES(CKM_AES_KEY_WRAP_PAD, CRYPTS | WRAPS),
    AES(CKM_AES_KEY_WRAP_KWP, CRYPTS | WRAPS),
    SECRET(CKM_HKDF_DERIVE, CKF_DERIVE),
    {CKM_HKDF_KEY_GEN, CKK_HKDF, 8, 8 * KEY_SECRET_SIZE_MAX, CKF_GENERATE, NO_DIGEST,
     CKM_HKDF_KEY_GEN, MECH_CHEAP, false},
};

#define TABLE_COUNT (sizeof table / sizeof table[0])

const struct mech_info *mech_table(unsigned *ret_count)
{
    *ret_count = TABLE_COUNT;
    return table;
}

const struct mech_info *mech_find(CK_MECHANISM_TYPE type)
{
    size_t first = 0, end = TABLE_COUNT;

    while (first < end) {
        size_t middle = first + (end - first) / 2;

        if (table[middle].type == type) {
            return &table[middle];
        }
        if (table[middle].type < type) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    return NULL;
}
