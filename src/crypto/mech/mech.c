/* Runs one operation: first the steps that all mechanisms share, then the mechanism's family. */
#include "crypto/mech/mech.h"

#include "base/assert.h"
#include "crypto/core/der.h"
#include "crypto/mech/mech_private.h"

/* Some mechanisms only decrypt. */
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)
#define BLOCK_SIZE 16u /* of AES */

const struct mech_family *mech_family_of(const struct mech_info *info)
{
    static const struct mech_family *const code[FAMILY_COUNT] = {
        [FAMILY_HMAC] = &mech_mac,  [FAMILY_CMAC] = &mech_mac,    [FAMILY_AES] = &mech_aes,
        [FAMILY_CCM] = &mech_ccm,   [FAMILY_KEY_WRAP] = &mech_kw, [FAMILY_DES3] = &mech_des,
        [FAMILY_RSA] = &mech_rsa,   [FAMILY_ECDSA] = &mech_ecdsa, [FAMILY_EDDSA] = &mech_eddsa,
        [FAMILY_ML_DSA] = &mech_pq, [FAMILY_SLH_DSA] = &mech_pq,
    };

    return code[info->family];
}

/* Legacy keys must not be used to derive new keys. */
static bool may_derive(CK_KEY_TYPE type)
{
    return type != CKK_DES3 && key_type_is_secret(type);
}

bool mech_takes(const struct mech_info *info, CK_KEY_TYPE type)
{
    const struct key_hash *hash;

    switch (info->type) {
    case CKM_ECDH1_DERIVE:
        return type == CKK_EC || type == CKK_EC_MONTGOMERY;
    case CKM_HKDF_DERIVE:
        return type == CKK_GENERIC_SECRET || type == CKK_HKDF;
    case CKM_SP800_108_COUNTER_KDF:
    case CKM_SP800_108_FEEDBACK_KDF:
    case CKM_SP800_108_DOUBLE_PIPELINE_KDF:
        return may_derive(type);
    default:
        if ((info->traits & MECH_COPIES_BASE) != 0) {
            return may_derive(type);
        }
        hash = key_hash_of_hmac(info->type);
        return type == info->key_type ? type != CK_UNAVAILABLE_INFORMATION
                                      : hash != NULL && hash->key_type == type;
    }
}

/* A public key can only verify and encrypt. */
static bool class_fits(CK_OBJECT_CLASS object_class, enum key_use use)
{
    return object_class != CKO_PUBLIC_KEY || use == KEY_VERIFY || use == KEY_ENCRYPT;
}

enum qh_err mech_begin(struct key *key, const struct mech_params *params, CK_FLAGS flag,
                       enum key_use use, struct bytes data, struct mech_call *ret_call)
{
    const struct mech_info *info = mech_find(params->type);

    QH_ASSERT(key != NULL);
    if (info == NULL || (info->flags & flag) == 0) {
        return QH_EMECHANISM;
    }
    if (!mech_takes(info, key->type) || !class_fits(key->object_class, use)) {
        return QH_EKEYTYPE;
    }
    *ret_call =
        (struct mech_call){.key = key, .params = params, .info = info, .use = use, .data = data};
    return QH_OK;
}

enum qh_err mech_hash_first(struct mech_call *call, uint8_t room[KEY_HASH_SIZE_MAX])
{
    const struct key_hash *hash;
    enum qh_err err;

    if (!mech_hashes_first(call->info)) {
        return QH_OK;
    }
    hash = key_hash_find(call->info->digest);
    QH_ASSERT(hash != NULL);
    err = key_hash_data(call->key, hash, call->data, room);
    if (err == QH_OK) {
        call->data = (struct bytes){room, hash->size};
    }
    return err;
}

/* Sign, encrypt or decrypt. */
static enum qh_err make(struct key *key, const struct mech_params *params, CK_FLAGS flag,
                        enum key_use use, struct bytes data, uint8_t *out, size_t room,
                        size_t *ret_size)
{
    uint8_t hash[KEY_HASH_SIZE_MAX];
    struct mech_call call;
    enum qh_err err = mech_begin(key, params, flag, use, data, &call);

    if (err == QH_OK) {
        err = mech_hash_first(&call, hash);
    }
    if (err != QH_OK) {
        return err;
    }
    return mech_family_of(call.info)->make(&call, out, room, ret_size);
}

QH_RESULT mech_sign(struct key *key, const struct mech_params *params, struct bytes data,
                    uint8_t *out, size_t room, size_t *ret_size)
{
    return make(key, params, CKF_SIGN, KEY_SIGN, data, out, room, ret_size);
}

QH_RESULT mech_verify(struct key *key, const struct mech_params *params, struct bytes data,
                      struct bytes signature)
{
    uint8_t hash[KEY_HASH_SIZE_MAX];
    struct mech_call call;
    enum qh_err err = mech_begin(key, params, CKF_VERIFY, KEY_VERIFY, data, &call);

    if (err == QH_OK) {
        err = mech_hash_first(&call, hash);
    }
    if (err != QH_OK) {
        return err;
    }
    return mech_family_of(call.info)->verify(&call, signature);
}

QH_RESULT mech_encrypt(struct key *key, const struct mech_params *params, struct bytes data,
                       uint8_t *out, size_t room, size_t *ret_size)
{
    return make(key, params, CKF_ENCRYPT, KEY_ENCRYPT, data, out, room, ret_size);
}

QH_RESULT mech_decrypt(struct key *key, const struct mech_params *params, struct bytes data,
                       uint8_t *out, size_t room, size_t *ret_size)
{
    return make(key, params, CKF_DECRYPT, KEY_DECRYPT, data, out, room, ret_size);
}

size_t mech_signature_size(const struct key *key, const struct mech_params *params)
{
    const struct mech_info *info = mech_find(params->type);

    if (info == NULL || (info->flags & CKF_SIGN) == 0 || !mech_takes(info, key->type) ||
        !class_fits(key->object_class, KEY_SIGN)) {
        return 0;
    }
    if (key->set != NULL) {
        return key->set->output_size;
    }
    if (key->curve != NULL) {
        return 2 * key->size;
    }
    return key->type == CKK_RSA ? key->size : mech_mac_size(params->type);
}

size_t mech_fixed_signature_size(CK_MECHANISM_TYPE type)
{
    const struct mech_info *info = mech_find(type);

    return info != NULL && (info->flags & CKF_SIGN) != 0 ? mech_mac_size(type) : 0;
}

size_t mech_key_wrap_size(CK_MECHANISM_TYPE type, size_t plain_size)
{
    /* The padding of PKCS#7 has at least one byte. */
    return kwp_size(type == CKM_AES_KEY_WRAP_PKCS7 ? plain_size + 1 : plain_size);
}

size_t mech_output_size(const struct key *key, const struct mech_params *params, size_t data_size)
{
    const struct mech_info *info = mech_find(params->type);

    if (info == NULL || (info->flags & CRYPTS) == 0 || !mech_takes(info, key->type)) {
        return 0;
    }
    if (info->family == FAMILY_KEY_WRAP) {
        return mech_key_wrap_size(params->type, data_size);
    }
    if (params->type == CKM_AES_GCM || params->type == CKM_AES_CBC_PAD) {
        /* The block is a tag, or padding. */
        return data_size + BLOCK_SIZE + params->own_iv_size;
    }
    if (params->type == CKM_AES_CCM) {
        return data_size + BLOCK_SIZE;
    }
    return key->type == CKK_RSA ? key->size : data_size;
}

/* ---- mechanisms that stand in for others ---- */

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define OID_PLACE 6u /* in a DigestInfo, after the byte with its size */

/* DigestInfo (RFC 8017, 9.2): what PKCS#1 v1.5 signs. */
static bool is_digest_info(CK_MECHANISM_TYPE hash, struct bytes data)
{
    struct bytes_reader all, info, algorithm;
    uint8_t own[MECH_DIGEST_INFO_SIZE_MAX];
    struct bytes oid, digest;

    bytes_reader_init(&all, data.base, data.size);
    der_enter(&all, DER_SEQUENCE, &info);
    der_enter(&info, DER_SEQUENCE, &algorithm);
    oid = der_read(&algorithm, DER_OID);
    if (der_next_is(&algorithm, DER_NULL) && der_read(&algorithm, DER_NULL).size > 0) {
        return false;
    }
    digest = der_read(&info, DER_OCTET_STRING);
    return der_done(&algorithm) && der_done(&info) && der_done(&all) &&
           mech_digest_info(hash, own) > 0 &&
           bytes_compare(oid, (struct bytes){own + OID_PLACE, own[OID_PLACE - 1]}) == 0 &&
           digest.size == mech_digest_size(hash);
}

/* Is the hash of the data a parameter of this mechanism? */
static bool names_hash(CK_MECHANISM_TYPE type)
{
    return type == CKM_RSA_PKCS_PSS || type == CKM_HASH_ML_DSA || type == CKM_HASH_SLH_DSA;
}

static bool is_signed_hash(const struct mech_info *wanted, const struct mech_params *params,
                           struct bytes data)
{
    if (wanted->digest == CK_UNAVAILABLE_INFORMATION || wanted->plain != params->type) {
        return false;
    }
    if (params->type == CKM_RSA_PKCS) {
        return is_digest_info(wanted->digest, data);
    }
    return data.size == mech_digest_size(wanted->digest) &&
           (!names_hash(params->type) || params->hash == wanted->digest);
}

bool mech_equivalent(const struct mech_info *wanted, CK_FLAGS flag,
                     const struct mech_params *params, struct bytes data)
{
    if ((flag & SIGNS) != 0) {
        return is_signed_hash(wanted, params, data);
    }
    return (flag & CRYPTS) != 0 && wanted->type == CKM_AES_CBC_PAD && params->type == CKM_AES_CBC;
}
