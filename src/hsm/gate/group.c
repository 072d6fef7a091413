/* The table of the operations that sign or encrypt, and can do nothing else. */
#include "hsm/gate/group.h"

#include <string.h>

#define SIGNS (PURPOSE_GROUP_SIGN | PURPOSE_GROUP_VERIFY)
#define CRYPTS (PURPOSE_GROUP_ENCRYPT | PURPOSE_GROUP_DECRYPT)
#define GCM_TAG_BITS 128u

struct call {
    enum object_use use;
    const struct mech_params *params;
    struct bytes data;
};

/* A caller who chooses most of the padded block can combine signatures into a decryption. */
static bool signs_hash(const struct call *call)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);
    bool is_hash = call->params->type != CKM_RSA_PKCS;

    for (unsigned i = 0; !is_hash && i < count; i++) {
        is_hash = mech_equivalent(&table[i], CKF_SIGN, call->params, call->data);
    }
    return is_hash;
}

/* Encrypting with the IV of a ciphertext opens it, and short tags let a caller find the key of the
 * tags. Both directions have the same sizes, so that a key can decrypt all that it encrypts. */
static bool is_strict_gcm(const struct call *call)
{
    const struct mech_params *params = call->params;

    if (params->tag_bits != GCM_TAG_BITS) {
        return false;
    }
    if (params->own_iv_size > 0) {
        return params->own_iv_size == MECH_OWN_IV_SIZE && params->iv.size == 0;
    }
    return call->use == OBJECT_DECRYPT && params->iv.size == MECH_OWN_IV_SIZE;
}

/* With its own IV, a caller chooses more of a block that the key encrypts. The IVs are those of
 * RFC 3394, 2.2.3.1, and of RFC 5649, 3. The mechanism checks the size. */
static bool has_standard_iv(const struct call *call)
{
    struct bytes iv = call->params->iv;

    return iv.size == 0 ||
           (iv.size == 8 && memcmp(iv.base, "\xa6\xa6\xa6\xa6\xa6\xa6\xa6\xa6", 8) == 0) ||
           (iv.size == 4 && memcmp(iv.base, "\xa6\x59\x59\xa6", 4) == 0);
}

/* A row also covers the mechanisms that hash first, and then continue as its own. */
static const struct row {
    CK_MECHANISM_TYPE plain;
    unsigned groups;
    bool (*holds)(const struct call *call); /* NULL: with any parameters */
} rows[] = {
    {CKM_ECDSA, SIGNS, NULL},
    {CKM_RSA_PKCS, SIGNS, signs_hash},
    {CKM_RSA_PKCS_PSS, SIGNS, NULL},
    {CKM_EDDSA, SIGNS, NULL},
    {CKM_AES_GCM, CRYPTS, is_strict_gcm},
    {CKM_RSA_PKCS_OAEP, CRYPTS, NULL},
    {CKM_AES_KEY_WRAP, CRYPTS, has_standard_iv},
    {CKM_AES_KEY_WRAP_PAD, CRYPTS, has_standard_iv},
    {CKM_AES_KEY_WRAP_KWP, CRYPTS, has_standard_iv},
    {CKM_AES_KEY_WRAP_PKCS7, CRYPTS, has_standard_iv},
    {CKM_SHA_1_HMAC, SIGNS, NULL},
    {CKM_SHA224_HMAC, SIGNS, NULL},
    {CKM_SHA256_HMAC, SIGNS, NULL},
    {CKM_SHA384_HMAC, SIGNS, NULL},
    {CKM_SHA512_HMAC, SIGNS, NULL},
    {CKM_SHA3_224_HMAC, SIGNS, NULL},
    {CKM_SHA3_256_HMAC, SIGNS, NULL},
    {CKM_SHA3_384_HMAC, SIGNS, NULL},
    {CKM_SHA3_512_HMAC, SIGNS, NULL},
    {CKM_ML_DSA, SIGNS, NULL},
    {CKM_HASH_ML_DSA, SIGNS, NULL},
    {CKM_HASH_ML_DSA_SHAKE128, SIGNS, NULL},
    {CKM_HASH_ML_DSA_SHAKE256, SIGNS, NULL},
    {CKM_SLH_DSA, SIGNS, NULL},
    {CKM_HASH_SLH_DSA, SIGNS, NULL},
    {CKM_HASH_SLH_DSA_SHAKE128, SIGNS, NULL},
    {CKM_HASH_SLH_DSA_SHAKE256, SIGNS, NULL},
};

#define ROW_COUNT (sizeof rows / sizeof rows[0])

enum purpose_group group_of(enum object_use use, const struct mech_params *params,
                            struct bytes data)
{
    const struct mech_info *info = mech_find(params->type);
    const struct call call = {use, params, data};
    enum purpose_group named = object_use_group(use);

    for (const struct row *row = rows; info != NULL && row < rows + ROW_COUNT; row++) {
        if (row->plain == info->plain && (row->groups & named) != 0 &&
            (row->holds == NULL || row->holds(&call))) {
            return named;
        }
    }
    return PURPOSE_GROUP_OTHER;
}

unsigned group_possible(CK_KEY_TYPE type)
{
    unsigned groups = PURPOSE_GROUP_OTHER;

    for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
        if (mech_takes(mech_find(row->plain), type)) {
            groups |= row->groups;
        }
    }
    return groups;
}
