/* What FIPS 140-3 approves. "IG" is the Implementation Guidance for FIPS PUB 140-3 and the
 * Cryptographic Module Validation Program, of September 2024: C.M lists what is approved for legacy
 * use. */
#include "crypto/mech/fips.h"

#include <openssl/obj_mac.h>

#include "crypto/key/curve.h"
#include "crypto/key/key_private.h"
#include "crypto/mech/equivalent.h"

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)
#define WRAPS (CKF_WRAP | CKF_UNWRAP)
#define EXPONENT_SIZE_MIN 3u /* bytes of 65,537, the smallest odd number above 2^16 */

/* ---- mechanisms ---- */

static CK_FLAGS post_quantum_flags(CK_MECHANISM_TYPE type)
{
    switch (type) {
    case CKM_ML_KEM_KEY_PAIR_GEN:  /* FIPS 203, 7.1 */
    case CKM_ML_DSA_KEY_PAIR_GEN:  /* FIPS 204, 5.1 */
    case CKM_SLH_DSA_KEY_PAIR_GEN: /* FIPS 205, 10.1 */
        return CKF_GENERATE_KEY_PAIR;
    case CKM_ML_KEM: /* FIPS 203, 7.2 and 7.3 */
        return CKF_ENCAPSULATE | CKF_DECAPSULATE;
    case CKM_ML_DSA: /* FIPS 204, 5.2 to 5.4 */
    case CKM_HASH_ML_DSA:
    case CKM_HASH_ML_DSA_SHAKE128:
    case CKM_HASH_ML_DSA_SHAKE256:
    case CKM_SLH_DSA: /* FIPS 205, 10.2 and 10.3 */
    case CKM_HASH_SLH_DSA:
    case CKM_HASH_SLH_DSA_SHAKE128:
    case CKM_HASH_SLH_DSA_SHAKE256:
        return SIGNS;
    default:
        return 0;
    }
}

static CK_FLAGS asymmetric_flags(CK_MECHANISM_TYPE type)
{
    switch (type) {
    case CKM_RSA_PKCS_KEY_PAIR_GEN: /* FIPS 186-5, appendix A */
    case CKM_EC_KEY_PAIR_GEN:
    case CKM_EC_EDWARDS_KEY_PAIR_GEN:
        return CKF_GENERATE_KEY_PAIR;
    case CKM_RSA_PKCS:     /* FIPS 186-5, 5.4; no longer for encryption (IG D.G) */
    case CKM_RSA_PKCS_PSS: /* FIPS 186-5, 5.4 */
    case CKM_ECDSA:        /* FIPS 186-5, 6 */
    case CKM_EDDSA:        /* FIPS 186-5, 7.6 and 7.7 */
        return SIGNS;
    case CKM_RSA_PKCS_OAEP: /* SP 800-56B Rev. 2, IG D.G */
        return CRYPTS | WRAPS;
    case CKM_RSA_AES_KEY_WRAP: /* the same for an AES key, and SP 800-38F under that */
        return WRAPS;
    case CKM_ECDH1_DERIVE: /* SP 800-56A Rev. 3, 5.7.1.2; the cofactor of its curves is 1 */
    case CKM_ECDH1_COFACTOR_DERIVE:
        return CKF_DERIVE;
    default:
        return post_quantum_flags(type);
    }
}

static CK_FLAGS symmetric_flags(CK_MECHANISM_TYPE type)
{
    switch (type) {
    case CKM_AES_KEY_GEN: /* SP 800-133 Rev. 2 */
    case CKM_GENERIC_SECRET_KEY_GEN:
    case CKM_HKDF_KEY_GEN:
        return CKF_GENERATE;
    /* SP 800-38A. A wrapped key needs integrity as well (SP 800-38F). IG D.G tolerates unwrapping
     * without it, and does not approve it. */
    case CKM_AES_ECB:
    case CKM_AES_CBC:
    case CKM_AES_CBC_PAD:
    case CKM_AES_CTR:
        return CRYPTS;
    case CKM_AES_CCM:      /* SP 800-38C, and for keys SP 800-38F */
    case CKM_AES_KEY_WRAP: /* SP 800-38F */
    case CKM_AES_KEY_WRAP_PAD:
    case CKM_AES_KEY_WRAP_KWP:
        return CRYPTS | WRAPS;
    /* SP 800-38D. To encrypt, IG C.H wants an IV that was made inside the module, which
     * mech_fips_used() recognizes. */
    case CKM_AES_GCM:
        return CKF_DECRYPT | CKF_UNWRAP;
    case CKM_AES_CMAC: /* SP 800-38B */
        return SIGNS;
    case CKM_DES3_ECB: /* IG C.M */
    case CKM_DES3_CBC:
    case CKM_DES3_CBC_PAD:
        return CKF_DECRYPT | CKF_UNWRAP;
    case CKM_DES3_CMAC:
        return CKF_VERIFY;
    case CKM_HKDF_DERIVE:           /* SP 800-56C Rev. 2 */
    case CKM_SP800_108_COUNTER_KDF: /* SP 800-108 Rev. 1 */
    case CKM_SP800_108_FEEDBACK_KDF:
    case CKM_SP800_108_DOUBLE_PIPELINE_KDF:
    case CKM_CONCATENATE_BASE_AND_KEY: /* SP 800-133 Rev. 2, 6.3: keys that are combined */
    case CKM_XOR_BASE_AND_DATA:
        return CKF_DERIVE;
    default:
        return 0;
    }
}

CK_FLAGS mech_fips_flags(const struct mech_info *info)
{
    CK_FLAGS flags;

    if ((info->flags & CKF_DIGEST) != 0) {
        flags = CKF_DIGEST; /* FIPS 180-4 and FIPS 202 */
    } else if (key_hash_of_hmac(info->type) != NULL) {
        flags = SIGNS; /* FIPS 198-1 */
    } else if (info->digest == CKM_SHA_1) {
        flags = CKF_VERIFY; /* IG C.M */
    } else if (info->digest != CK_UNAVAILABLE_INFORMATION) {
        flags = asymmetric_flags(info->plain) & SIGNS;
    } else {
        flags = asymmetric_flags(info->type) | symmetric_flags(info->type);
    }
    return flags & info->flags;
}

/* ---- keys ---- */

/* SP 800-186, 3.2.1. Curves of SP 800-186, appendix H, are for programs that must work with others,
 * and curves of Montgomery's form are not among those of SP 800-56A Rev. 3, appendix D. */
static bool is_approved_curve(const struct mech_fips_key *key)
{
    const struct curve *curve;

    if (key->type == CKK_EC_EDWARDS) {
        return true; /* Ed25519 and Ed448, in SP 800-186 too */
    }
    if (key->type != CKK_EC || curve_find(key->type, key->ec_params, &curve) != QH_OK) {
        return false;
    }
    return curve->nid == NID_secp224r1 || curve->nid == NID_X9_62_prime256v1 ||
           curve->nid == NID_secp384r1 || curve->nid == NID_secp521r1;
}

/* Return the approved uses of @key. *ret_err is the error for any other use. */
static CK_FLAGS key_flags(const struct mech_fips_key *key, enum qh_err *ret_err)
{
    const CK_FLAGS all = SIGNS | CRYPTS | WRAPS | CKF_DERIVE;

    *ret_err = QH_EKEYSIZE;
    if (curve_is_type(key->type)) {
        *ret_err = QH_ECURVE;
        return is_approved_curve(key) ? all : 0;
    }
    switch (key->type) {
    case CKK_RSA:
        /* IG C.F, and FIPS 186-5, 5.4 (e), for the exponent. Shorter keys verify (IG C.M), which
         * takes the public half. */
        if (key->bits >= KEY_RSA_BITS_MIN && key->exponent.size >= EXPONENT_SIZE_MIN) {
            return all;
        }
        return key->object_class == CKO_PUBLIC_KEY && key->bits >= KEY_RSA_WEAK_BITS_MIN
                   ? CKF_VERIFY
                   : 0;
    case CKK_AES:
    case CKK_ML_DSA:
    case CKK_SLH_DSA:
        return all;
    case CKK_ML_KEM:
        return CKF_ENCAPSULATE | CKF_DECAPSULATE;
    case CKK_DES3:
        return CKF_DECRYPT | CKF_UNWRAP | CKF_VERIFY;
    default:
        /* IG C.D and C.M */
        return key->bits >= MECH_FIPS_SECRET_BITS_MIN ? all : CKF_VERIFY;
    }
}

QH_RESULT mech_fips_made(const struct mech_fips_key *key)
{
    enum qh_err err;
    CK_FLAGS flags = key_flags(key, &err);
    bool is_short_secret = key->object_class == CKO_SECRET_KEY && flags == CKF_VERIFY;

    return flags != 0 && !is_short_secret ? QH_OK : err;
}

/* ---- uses ---- */

/* Check FIPS 186-5, 5.4 (g). A new signature must not use SHA-1, even in the mask. */
static bool is_approved_pss(const struct mech_params *params)
{
    return params->salt_size <= mech_digest_size(params->hash) && params->hash != CKM_SHA_1 &&
           params->mgf != CKG_MGF1_SHA1;
}

/* Signing a precomputed hash is approved if the hash is an approved one. */
static bool is_approved_hash(const struct mech_params *params, struct bytes data)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);

    for (unsigned i = 0; i < count; i++) {
        if ((mech_fips_flags(&table[i]) & CKF_SIGN) != 0 &&
            mech_equivalent(&table[i], CKF_SIGN, params, data)) {
            return true;
        }
    }
    return false;
}

static QH_RESULT check_signature(const struct mech_info *info, const struct mech_params *params,
                                 struct bytes data)
{
    bool is_pss = info->plain == CKM_RSA_PKCS_PSS;
    bool takes_hash =
        info->type == CKM_RSA_PKCS || info->type == CKM_RSA_PKCS_PSS || info->type == CKM_ECDSA;

    if (is_pss && !is_approved_pss(params)) {
        return QH_EMECHANISM;
    }
    return takes_hash && !is_approved_hash(params, data) ? QH_EDATA : QH_OK;
}

QH_RESULT mech_fips_used(const struct mech_fips_key *key, CK_FLAGS flag,
                         const struct mech_params *params, struct bytes data)
{
    const struct mech_info *info = mech_find(params->type);
    CK_FLAGS with_own_iv = params->type == CKM_AES_GCM && params->own_iv ? CKF_ENCRYPT : 0;
    enum qh_err err;

    if (info == NULL || ((mech_fips_flags(info) | with_own_iv) & flag) == 0) {
        return QH_EMECHANISM;
    }
    if ((key_flags(key, &err) & flag) == 0) {
        return err;
    }
    return flag == CKF_SIGN ? check_signature(info, params, data) : QH_OK;
}
