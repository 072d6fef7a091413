/* The names of the mechanisms. */
#include "crypto/mech/name.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NAME(type)  \
    {               \
        type, #type \
    }

/* The order is that of the table of mechanisms. */
static const struct {
    CK_MECHANISM_TYPE type;
    const char *name;
} names[] = {
    NAME(CKM_RSA_PKCS_KEY_PAIR_GEN),
    NAME(CKM_RSA_PKCS),
    NAME(CKM_RSA_X_509),
    NAME(CKM_SHA1_RSA_PKCS),
    NAME(CKM_RSA_PKCS_OAEP),
    NAME(CKM_RSA_PKCS_PSS),
    NAME(CKM_SHA1_RSA_PKCS_PSS),
    NAME(CKM_ML_KEM_KEY_PAIR_GEN),
    NAME(CKM_ML_KEM),
    NAME(CKM_ML_DSA_KEY_PAIR_GEN),
    NAME(CKM_ML_DSA),
    NAME(CKM_HASH_ML_DSA),
    NAME(CKM_HASH_ML_DSA_SHA224),
    NAME(CKM_HASH_ML_DSA_SHA256),
    NAME(CKM_HASH_ML_DSA_SHA384),
    NAME(CKM_HASH_ML_DSA_SHA512),
    NAME(CKM_HASH_ML_DSA_SHA3_224),
    NAME(CKM_HASH_ML_DSA_SHA3_256),
    NAME(CKM_HASH_ML_DSA_SHA3_384),
    NAME(CKM_HASH_ML_DSA_SHA3_512),
    NAME(CKM_HASH_ML_DSA_SHAKE128),
    NAME(CKM_HASH_ML_DSA_SHAKE256),
    NAME(CKM_SLH_DSA_KEY_PAIR_GEN),
    NAME(CKM_SLH_DSA),
    NAME(CKM_HASH_SLH_DSA),
    NAME(CKM_HASH_SLH_DSA_SHA224),
    NAME(CKM_HASH_SLH_DSA_SHA256),
    NAME(CKM_HASH_SLH_DSA_SHA384),
    NAME(CKM_HASH_SLH_DSA_SHA512),
    NAME(CKM_HASH_SLH_DSA_SHA3_224),
    NAME(CKM_HASH_SLH_DSA_SHA3_256),
    NAME(CKM_HASH_SLH_DSA_SHA3_384),
    NAME(CKM_HASH_SLH_DSA_SHA3_512),
    NAME(CKM_HASH_SLH_DSA_SHAKE128),
    NAME(CKM_HASH_SLH_DSA_SHAKE256),
    NAME(CKM_SHA256_RSA_PKCS),
    NAME(CKM_SHA384_RSA_PKCS),
    NAME(CKM_SHA512_RSA_PKCS),
    NAME(CKM_SHA256_RSA_PKCS_PSS),
    NAME(CKM_SHA384_RSA_PKCS_PSS),
    NAME(CKM_SHA512_RSA_PKCS_PSS),
    NAME(CKM_SHA224_RSA_PKCS),
    NAME(CKM_SHA224_RSA_PKCS_PSS),
    NAME(CKM_SHA3_256_RSA_PKCS),
    NAME(CKM_SHA3_384_RSA_PKCS),
    NAME(CKM_SHA3_512_RSA_PKCS),
    NAME(CKM_SHA3_256_RSA_PKCS_PSS),
    NAME(CKM_SHA3_384_RSA_PKCS_PSS),
    NAME(CKM_SHA3_512_RSA_PKCS_PSS),
    NAME(CKM_SHA3_224_RSA_PKCS),
    NAME(CKM_SHA3_224_RSA_PKCS_PSS),
    NAME(CKM_DES3_ECB),
    NAME(CKM_DES3_CBC),
    NAME(CKM_DES3_CBC_PAD),
    NAME(CKM_DES3_CMAC),
    NAME(CKM_SHA_1),
    NAME(CKM_SHA_1_HMAC),
    NAME(CKM_SHA256),
    NAME(CKM_SHA256_HMAC),
    NAME(CKM_SHA224),
    NAME(CKM_SHA224_HMAC),
    NAME(CKM_SHA384),
    NAME(CKM_SHA384_HMAC),
    NAME(CKM_SHA512),
    NAME(CKM_SHA512_HMAC),
    NAME(CKM_SHA3_256),
    NAME(CKM_SHA3_256_HMAC),
    NAME(CKM_SHA3_224),
    NAME(CKM_SHA3_224_HMAC),
    NAME(CKM_SHA3_384),
    NAME(CKM_SHA3_384_HMAC),
    NAME(CKM_SHA3_512),
    NAME(CKM_SHA3_512_HMAC),
    NAME(CKM_GENERIC_SECRET_KEY_GEN),
    NAME(CKM_CONCATENATE_BASE_AND_KEY),
    NAME(CKM_CONCATENATE_BASE_AND_DATA),
    NAME(CKM_CONCATENATE_DATA_AND_BASE),
    NAME(CKM_XOR_BASE_AND_DATA),
    NAME(CKM_EXTRACT_KEY_FROM_KEY),
    NAME(CKM_SP800_108_COUNTER_KDF),
    NAME(CKM_SP800_108_FEEDBACK_KDF),
    NAME(CKM_SP800_108_DOUBLE_PIPELINE_KDF),
    NAME(CKM_EC_KEY_PAIR_GEN),
    NAME(CKM_ECDSA),
    NAME(CKM_ECDSA_SHA1),
    NAME(CKM_ECDSA_SHA224),
    NAME(CKM_ECDSA_SHA256),
    NAME(CKM_ECDSA_SHA384),
    NAME(CKM_ECDSA_SHA512),
    NAME(CKM_ECDSA_SHA3_224),
    NAME(CKM_ECDSA_SHA3_256),
    NAME(CKM_ECDSA_SHA3_384),
    NAME(CKM_ECDSA_SHA3_512),
    NAME(CKM_ECDH1_DERIVE),
    NAME(CKM_ECDH1_COFACTOR_DERIVE),
    NAME(CKM_RSA_AES_KEY_WRAP),
    NAME(CKM_EC_EDWARDS_KEY_PAIR_GEN),
    NAME(CKM_EC_MONTGOMERY_KEY_PAIR_GEN),
    NAME(CKM_EDDSA),
    NAME(CKM_AES_KEY_GEN),
    NAME(CKM_AES_ECB),
    NAME(CKM_AES_CBC),
    NAME(CKM_AES_CBC_PAD),
    NAME(CKM_AES_CTR),
    NAME(CKM_AES_GCM),
    NAME(CKM_AES_CCM),
    NAME(CKM_AES_CMAC),
    NAME(CKM_AES_ECB_ENCRYPT_DATA),
    NAME(CKM_AES_CBC_ENCRYPT_DATA),
    NAME(CKM_AES_KEY_WRAP),
    NAME(CKM_AES_KEY_WRAP_PAD),
    NAME(CKM_AES_KEY_WRAP_KWP),
    NAME(CKM_HKDF_DERIVE),
    NAME(CKM_HKDF_KEY_GEN),
};
#define NAMES (sizeof names / sizeof names[0])

#define PREFIX "CKM_"
#define PREFIX_LENGTH (sizeof PREFIX - 1)

const char *mech_name(CK_MECHANISM_TYPE type)
{
    for (size_t i = 0; i < NAMES; i++) {
        if (names[i].type == type) {
            return names[i].name;
        }
    }
    return NULL;
}

/* Parse a decimal number, or a hexadecimal number after 0x. */
static bool read_number(const char *text, CK_MECHANISM_TYPE *ret_type)
{
    char *end = NULL;
    unsigned long number;

    if (text[0] < '0' || text[0] > '9') {
        return false;
    }
    number = strtoul(text, &end, text[0] == '0' && (text[1] | 0x20) == 'x' ? 16 : 10);
    if (*end != '\0') {
        return false;
    }
    *ret_type = number;
    return true;
}

bool mech_by_name(const char *text, CK_MECHANISM_TYPE *ret_type)
{
    CK_MECHANISM_TYPE type;

    if (read_number(text, &type)) {
        if (mech_name(type) == NULL) {
            return false;
        }
        *ret_type = type;
        return true;
    }
    for (size_t i = 0; i < NAMES; i++) {
        if (strcasecmp(text, names[i].name) == 0 ||
            strcasecmp(text, names[i].name + PREFIX_LENGTH) == 0) {
            *ret_type = names[i].type;
            return true;
        }
    }
    return false;
}
