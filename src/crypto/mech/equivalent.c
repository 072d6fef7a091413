/* Mechanisms that stand in for others. */
#include "crypto/mech/equivalent.h"

#include "crypto/core/der.h"

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)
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
    if (der_next_is(&algorithm, DER_NULL)) {
        (void)der_read(&algorithm, DER_NULL);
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
