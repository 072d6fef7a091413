/* The table of the mechanisms that the command uses. See scheme.h. */
#include "cli/use/scheme.h"

#include <ctype.h>
#include <openssl/obj_mac.h>
#include <stdio.h>

#include "cli/keyfile/keyfile.h"
#include "cli/object/attrlist.h"
#include "crypto/core/der.h"
#include "crypto/key/curve.h"
#include "crypto/key/material.h"
#include "crypto/stream/stream.h"

#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define CRYPTS (CKF_ENCRYPT | CKF_DECRYPT)

enum hashing {
    HASHING_NONE,
    HASHING_FIRST,     /* the mechanism signs a hash, and has a variant that also computes it */
    HASHING_HMAC,      /* each hash has its own mechanism */
    HASHING_PARAMETER, /* the hash is a parameter */
};

/* The first row that fits the key and is allowed wins. mech_takes() knows the types of keys. */
static const struct row {
    CK_FLAGS uses;
    CK_MECHANISM_TYPE type;
    enum hashing hashing;
    const char *algorithm;
} rows[] = {
    {SIGNS, CKM_RSA_PKCS, HASHING_FIRST, "RSA PKCS#1 v1.5"},
    {SIGNS, CKM_RSA_PKCS_PSS, HASHING_FIRST, "RSA-PSS"},
    {SIGNS, CKM_ECDSA, HASHING_FIRST, "ECDSA"},
    {SIGNS, CKM_EDDSA, HASHING_NONE, "EdDSA"},
    {SIGNS, CKM_ML_DSA, HASHING_NONE, "ML-DSA"},
    {SIGNS, CKM_SLH_DSA, HASHING_NONE, "SLH-DSA"},
    {SIGNS, CKM_AES_CMAC, HASHING_NONE, "AES-CMAC"},
    {SIGNS, CKM_SHA256_HMAC, HASHING_HMAC, "HMAC"},
    {CRYPTS, CKM_RSA_PKCS_OAEP, HASHING_PARAMETER, "RSA-OAEP"},
    {CRYPTS, CKM_AES_KEY_WRAP, HASHING_NONE, "AES-GCM in CMS"},
};
#define ROWS (sizeof(rows) / sizeof(rows[0]))

/* In the order of preference. A curve begins with the hash of its size. */
static const struct scheme_hash hashes[] = {
    {"sha256", CKM_SHA256, CKM_SHA256_HMAC, CKG_MGF1_SHA256, NID_sha256},
    {"sha384", CKM_SHA384, CKM_SHA384_HMAC, CKG_MGF1_SHA384, NID_sha384},
    {"sha512", CKM_SHA512, CKM_SHA512_HMAC, CKG_MGF1_SHA512, NID_sha512},
    {"sha3-256", CKM_SHA3_256, CKM_SHA3_256_HMAC, QUADHSM_CKG_MGF1_SHA3_256, NID_sha3_256},
    {"sha3-384", CKM_SHA3_384, CKM_SHA3_384_HMAC, QUADHSM_CKG_MGF1_SHA3_384, NID_sha3_384},
    {"sha3-512", CKM_SHA3_512, CKM_SHA3_512_HMAC, QUADHSM_CKG_MGF1_SHA3_512, NID_sha3_512},
    {"sha224", CKM_SHA224, CKM_SHA224_HMAC, CKG_MGF1_SHA224, NID_sha224},
    {"sha3-224", CKM_SHA3_224, CKM_SHA3_224_HMAC, QUADHSM_CKG_MGF1_SHA3_224, NID_sha3_224},
    {"sha1", CKM_SHA_1, CKM_SHA_1_HMAC, CKG_MGF1_SHA1, NID_sha1},
};
#define HASHES (sizeof(hashes) / sizeof(hashes[0]))

static const struct use {
    CK_FLAGS flag;
    CK_ATTRIBUTE_TYPE attribute;
    const char *attribute_name;
} uses[] = {
    {CKF_SIGN, CKA_SIGN, "CKA_SIGN"},
    {CKF_VERIFY, CKA_VERIFY, "CKA_VERIFY"},
    {CKF_ENCRYPT, CKA_ENCRYPT, "CKA_ENCRYPT"},
    {CKF_DECRYPT, CKA_DECRYPT, "CKA_DECRYPT"},
};

static bool is_same_name(const char *name, const char *typed)
{
    for (;; name++, typed++) {
        name += *name == '-';
        typed += *typed == '-';
        if (*name != tolower((unsigned char)*typed) || *name == '\0') {
            return *name == '\0' && *typed == '\0';
        }
    }
}

const struct scheme_hash *scheme_hash_named(const char *name)
{
    for (size_t i = 0; i < HASHES; i++) {
        if (is_same_name(hashes[i].name, name)) {
            return &hashes[i];
        }
    }
    return NULL;
}

/* ---- what is allowed ---- */

/* The checks that a row must pass, in their order. */
enum hurdle { HURDLE_TYPE, HURDLE_WISH, HURDLE_KEY, HURDLE_RULES, HURDLE_OTHER_HALF, HURDLE_NONE };

/* The mechanism of @row that takes the whole data. */
static CK_MECHANISM_TYPE whole_type(const struct row *row, const struct scheme_hash *hash)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);

    for (unsigned i = 0; row->hashing == HASHING_FIRST && i < count; i++) {
        if (table[i].plain == row->type && table[i].digest == hash->type) {
            return table[i].type;
        }
    }
    return row->hashing == HASHING_HMAC ? hash->hmac : row->type;
}

/* Fill the mechanisms of @scheme, and return the first check that they fail. */
static enum hurdle try_row(const struct scheme_wish *wish, const struct row *row,
                           const struct scheme_hash *hash, struct scheme *scheme)
{
    CK_MECHANISM_TYPE whole = whole_type(row, hash);
    CK_MECHANISM_TYPE plain = row->hashing == HASHING_FIRST ? row->type : whole;

    scheme->algorithm = row->algorithm;
    scheme->type = whole;
    scheme->hash = row->hashing != HASHING_NONE ? hash : NULL;
    scheme->pss = row->type == CKM_RSA_PKCS_PSS;
    scheme->prehashed = plain != whole && attribute_allows(wish->key, plain);
    scheme->mechanism = (struct quadhsm_mechanism){.type = scheme->prehashed ? plain : whole};
    if ((row->uses & wish->use) == 0 || !mech_takes(mech_find(whole), scheme->key_type)) {
        return HURDLE_TYPE;
    }
    if ((wish->pss && !scheme->pss) || (wish->hash != NULL && wish->hash != scheme->hash)) {
        return HURDLE_WISH;
    }
    if (!wish->any_version &&
        !attribute_allows(wish->key, (CK_MECHANISM_TYPE)scheme->mechanism.type)) {
        return HURDLE_KEY;
    }
    /* A rule that lists the whole mechanism also allows its hashes (mech_equivalent()). */
    if (!allowed_lists(wish->rules, whole) &&
        !allowed_lists(wish->rules, (CK_MECHANISM_TYPE)scheme->mechanism.type)) {
        return HURDLE_RULES;
    }
    return wish->other_half == NULL || attribute_allows(wish->other_half, whole) ||
                   attribute_allows(wish->other_half, plain)
               ? HURDLE_NONE
               : HURDLE_OTHER_HALF;
}

/* ---- the choice ---- */

static unsigned bits_of(const struct quadhsm_object *key, CK_KEY_TYPE key_type)
{
    const struct curve *curve;

    if (key_type == CKK_RSA) {
        return material_bits(attribute_bytes(key, CKA_MODULUS));
    }
    return curve_is_type(key_type) &&
                   curve_find(key_type, attribute_bytes(key, CKA_EC_PARAMS), &curve) == QH_OK
               ? curve->bits
               : 0;
}

/* Keep the row and the hash that pass the most checks. Both halves of a pair then get the same
 * scheme, even if only one of them has a list of mechanisms. */
static enum hurdle find_best(const struct scheme_wish *wish, struct scheme *best)
{
    bool curve = best->key_type == CKK_EC;
    size_t first = curve && best->bits > 384 ? 2 : curve && best->bits > 256 ? 1 : 0;
    enum hurdle reached = HURDLE_TYPE;
    struct scheme scheme = *best;

    for (size_t i = 0; i <= HASHES; i++) {
        for (size_t k = 0; k < ROWS; k++) {
            enum hurdle hurdle = try_row(wish, &rows[k], &hashes[i == 0 ? first : i - 1], &scheme);

            if (hurdle > reached) {
                reached = hurdle;
                *best = scheme;
            }
        }
    }
    return reached;
}

static void add_parameters(struct scheme *scheme, CK_FLAGS use)
{
    size_t hash_size = scheme->hash != NULL ? mech_digest_size(scheme->hash->type) : 0;
    size_t modulus_size = (scheme->bits + 7) / 8;

    scheme->size_max = mech_stream_size_max(mech_find(scheme->type), use);
    if (scheme->hash != NULL && (scheme->pss || scheme->type == CKM_RSA_PKCS_OAEP)) {
        scheme->mechanism.hash = scheme->hash->type;
        scheme->mechanism.mgf = scheme->hash->mgf;
        scheme->mechanism.salt_size = scheme->pss ? (uint32_t)hash_size : 0;
    }
    if (scheme->type == CKM_RSA_PKCS_OAEP) { /* RFC 8017, 7.1.1 */
        size_t padding_size = use == CKF_ENCRYPT ? 2 * hash_size + 2 : 0;

        scheme->size_max = modulus_size > padding_size ? modulus_size - padding_size : 0;
    } else if (scheme->type == CKM_EDDSA && scheme->bits == 448) {
        scheme->size_max = USE_KEPT_SIZE_MAX;
    }
}

static enum qh_err explain(const struct scheme_wish *wish, enum hurdle hurdle,
                           const struct scheme *best, char *ret_detail)
{
    switch ((int)hurdle) {
    case HURDLE_TYPE:
        (void)snprintf(
            ret_detail, SCHEME_TEXT_ROOM, "%s",
            (wish->use & SIGNS) != 0
                ? "this command has no signatures for this type of key; name an RSA, EC, Ed25519, "
                  "Ed448, ML-DSA, SLH-DSA, HMAC or AES key"
                : "this command has no encryption for this type of key; name an AES or RSA key");
        return QH_EKEYTYPE;
    case HURDLE_WISH:
        (void)snprintf(ret_detail, SCHEME_TEXT_ROOM, "this key uses %s%s%s; leave %s out",
                       best->algorithm, best->hash != NULL ? " with " : "",
                       best->hash != NULL ? best->hash->name : "",
                       wish->pss && best->key_type != CKK_RSA ? "--pss" : "--hash");
        return QH_EINVAL;
    case HURDLE_KEY:
        (void)snprintf(ret_detail, SCHEME_TEXT_ROOM,
                       "this needs %s, which is not in the key's CKA_ALLOWED_MECHANISMS; %s",
                       mech_name(best->type),
                       wish->hash != NULL || wish->pss
                           ? "leave --hash and --pss out, or name another key"
                           : "name another key");
        return QH_EMECHANISM;
    default:
        (void)snprintf(
            ret_detail, SCHEME_TEXT_ROOM,
            "this needs %s, which the partition's rule \"mechanisms\" leaves out; ask the "
            "security officer to add it with `quadhsm partition rules`",
            mech_name(best->type));
        return QH_EMECHANISM;
    }
}

QH_RESULT scheme_choose(const struct scheme_wish *wish, struct scheme *ret_scheme,
                        char ret_detail[SCHEME_TEXT_ROOM])
{
    CK_KEY_TYPE key_type =
        (CK_KEY_TYPE)attribute_number(wish->key, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);
    const struct use *use = uses;
    struct scheme best = {.key_type = key_type, .bits = bits_of(wish->key, key_type)};
    enum hurdle hurdle = find_best(wish, &best);

    while (use->flag != wish->use) {
        use++;
    }
    if (hurdle != HURDLE_TYPE && !wish->any_version &&
        !quadhsm_object_flag(wish->key, use->attribute)) {
        (void)snprintf(ret_detail, SCHEME_TEXT_ROOM,
                       "its %s is false; `quadhsm key list` shows the uses of each key",
                       use->attribute_name);
        return QH_EKEYUSE;
    }
    if (hurdle < HURDLE_OTHER_HALF) {
        return explain(wish, hurdle, &best, ret_detail);
    }
    add_parameters(&best, wish->use);
    *ret_scheme = best;
    return QH_OK;
}

/* ---- forms ---- */

/* PKCS#1 v1.5 signs a DigestInfo (RFC 8017, 9.2). */
QH_RESULT scheme_encode_hash(const struct scheme *scheme, struct bytes hash,
                             struct buffer *ret_data)
{
    uint8_t der[2 * MECH_DIGEST_SIZE_MAX];
    struct der_writer writer;
    size_t whole, algorithm;

    if (scheme->mechanism.type != CKM_RSA_PKCS) {
        return buffer_copy(hash, ret_data);
    }
    der_writer_init(&writer, der, sizeof(der));
    whole = der_mark(&writer);
    der_write(&writer, DER_OCTET_STRING, hash);
    algorithm = der_mark(&writer);
    der_write(&writer, DER_NULL, (struct bytes){NULL, 0});
    der_write(&writer, DER_OID, keyfile_oid(scheme->hash->nid));
    der_wrap(&writer, DER_SEQUENCE, algorithm);
    der_wrap(&writer, DER_SEQUENCE, whole);
    return buffer_copy(der_written(&writer), ret_data);
}

QH_RESULT scheme_to_openssl(const struct scheme *scheme, struct bytes signature,
                            struct buffer *ret_signature)
{
    uint8_t der[DER_PAIR_ROOM];

    if (scheme->key_type != CKK_EC) {
        return buffer_copy(signature, ret_signature);
    }
    return signature.size == 2 * (size_t)((scheme->bits + 7) / 8)
               ? buffer_copy(der_from_pair(signature, der), ret_signature)
               : QH_ESIGNATURE;
}

/* Like OpenSSL, accept only the one encoding that DER has for r and s. */
QH_RESULT scheme_from_openssl(const struct scheme *scheme, struct bytes signature,
                              struct buffer *ret_signature)
{
    uint8_t raw[2 * DER_PAIR_HALF_MAX];
    size_t half = (scheme->bits + 7) / 8;

    if (scheme->key_type != CKK_EC) {
        return buffer_copy(signature, ret_signature);
    }
    return der_to_pair(signature, half, raw) == QH_OK
               ? buffer_copy((struct bytes){raw, 2 * half}, ret_signature)
               : QH_ESIGNATURE;
}
