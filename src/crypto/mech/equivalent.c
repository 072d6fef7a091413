/* Mechanisms that stand in for others. */
#include "crypto/mech/equivalent.h"

#include "crypto/core/der.h"

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)

/* SHA-1, and the hashes under 2.16.840.1.101.3.4.2 by their last number (RFC 8017, B.1, and NIST's
 * register of algorithms). */
static CK_MECHANISM_TYPE hash_of_oid(struct bytes oid)
{
    static const uint8_t sha1[] = {0x2b, 0x0e, 0x03, 0x02, 0x1a};
    static const uint8_t nist[] = {0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02};
    static const CK_MECHANISM_TYPE hashes[] = {
        [1] = CKM_SHA256,   [2] = CKM_SHA384,   [3] = CKM_SHA512,   [4] = CKM_SHA224,
        [7] = CKM_SHA3_224, [8] = CKM_SHA3_256, [9] = CKM_SHA3_384, [10] = CKM_SHA3_512,
    };
    uint8_t last;

    if (bytes_compare(oid, (struct bytes){sha1, sizeof sha1}) == 0) {
        return CKM_SHA_1;
    }
    if (oid.size != sizeof nist + 1 || bytes_compare((struct bytes){oid.base, sizeof nist},
                                                     (struct bytes){nist, sizeof nist}) != 0) {
        return CK_UNAVAILABLE_INFORMATION;
    }
    last = oid.base[sizeof nist];
    return last < sizeof hashes / sizeof hashes[0] && hashes[last] != 0
               ? hashes[last]
               : CK_UNAVAILABLE_INFORMATION;
}

/* DigestInfo (RFC 8017, 9.2): what PKCS#1 v1.5 signs. */
static bool is_digest_info(CK_MECHANISM_TYPE hash, struct bytes data)
{
    struct bytes_reader all, info, algorithm;
    struct bytes oid, digest;

    bytes_reader_init(&all, data.base, data.size);
    der_enter(&all, DER_SEQUENCE, &info);
    der_enter(&info, DER_SEQUENCE, &algorithm);
    oid = der_read(&algorithm, DER_OID);
    if (der_next_is(&algorithm, DER_NULL)) {
        (void)der_read(&algorithm, DER_NULL);
    }
    digest = der_read(&info, DER_OCTET_STRING);
    return der_done(&algorithm) && der_done(&info) && der_done(&all) && hash_of_oid(oid) == hash &&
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
