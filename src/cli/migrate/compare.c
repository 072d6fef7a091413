/* Compares two keys by using both. See compare.h. */
#include "cli/migrate/compare.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "cli/object/attrlist.h"
#include "client/core/error.h"
#include "crypto/mech/mech.h"

#define DATA_SIZE 32u      /* two blocks of AES, one hash */
#define OUT_SIZE_MAX 1024u /* RSA with 8192 bits */
#define AES_BLOCK_SIZE 16u

struct pair {
    const struct source *source;
    CK_OBJECT_HANDLE theirs;
    struct quadhsm_token *token;
    const struct quadhsm_object *ours;
    CK_KEY_TYPE key_type;
    struct key *public; /* the public half of our key; NULL for a secret key */
    struct bytes data;  /* random */
    int error;          /* the cluster's error */
    bool looser;
};

/* One method of comparison. It applies to keys of @key_type that allow @use in the other token. */
struct way {
    CK_KEY_TYPE key_type;
    CK_ATTRIBUTE_TYPE use;
    CK_MECHANISM_TYPE type, hash;
    CK_RSA_PKCS_MGF_TYPE mgf;
};

/* The mechanism parameter for the other token. */
union parameter {
    CK_RSA_PKCS_PSS_PARAMS pss;
    CK_RSA_PKCS_OAEP_PARAMS oaep;
    uint8_t iv[AES_BLOCK_SIZE];
};

static CK_MECHANISM mechanism_of(const struct way *way, union parameter *parameter)
{
    CK_MECHANISM mechanism = {.mechanism = way->type};

    memset(parameter, 0, sizeof(*parameter));
    switch (way->type) {
    case CKM_SHA256_RSA_PKCS_PSS:
        parameter->pss = (CK_RSA_PKCS_PSS_PARAMS){way->hash, way->mgf, DATA_SIZE};
        mechanism.ulParameterLen = sizeof(parameter->pss);
        break;
    case CKM_RSA_PKCS_OAEP:
        parameter->oaep = (CK_RSA_PKCS_OAEP_PARAMS){
            .hashAlg = way->hash, .mgf = way->mgf, .source = CKZ_DATA_SPECIFIED};
        mechanism.ulParameterLen = sizeof(parameter->oaep);
        break;
    case CKM_AES_CBC:
        mechanism.ulParameterLen = sizeof(parameter->iv);
        break;
    default:
        return mechanism;
    }
    mechanism.pParameter = parameter;
    return mechanism;
}

static struct mech_params params_of(const struct way *way)
{
    return (struct mech_params){
        .type = way->type, .hash = way->hash, .mgf = way->mgf, .salt_size = DATA_SIZE};
}

static enum migrate_verdict same_bytes(struct bytes one, struct bytes other)
{
    return one.size == other.size && sodium_memcmp(one.base, other.base, one.size) == 0
               ? VERDICT_SAME
               : VERDICT_OTHER;
}

static int use_ours(struct pair *pair, const struct way *way, uint8_t out[OUT_SIZE_MAX],
                    size_t *ret_size)
{
    static const uint8_t iv[AES_BLOCK_SIZE];
    struct quadhsm_mechanism mechanism = {.type = way->type};
    __typeof__(quadhsm_sign) *use = way->use == CKA_SIGN      ? quadhsm_sign
                                    : way->use == CKA_ENCRYPT ? quadhsm_encrypt
                                                              : quadhsm_decrypt;

    if (way->type == CKM_AES_CBC) {
        mechanism.iv = iv;
        mechanism.iv_size = sizeof(iv);
    }
    return use(pair->token, pair->ours, &mechanism, pair->data.base, pair->data.size, out,
               OUT_SIZE_MAX, ret_size);
}

/* Sign, encrypt or decrypt in the other token. No attribute shows that a key obeys the state of the
 * key that it was copied from, so a refusal is compared too. */
static bool use_theirs(struct pair *pair, const struct way *way, uint8_t out[OUT_SIZE_MAX],
                       size_t *ret_size)
{
    union parameter parameter;
    enum qh_err err =
        source_use(pair->source, way->use, pair->theirs, mechanism_of(way, &parameter), pair->data,
                   out, OUT_SIZE_MAX, ret_size);

    pair->looser |= err == QH_EKEYUSE && use_ours(pair, way, out, ret_size) == QUADHSM_OK;
    return err == QH_OK;
}

/* ---- private keys, with the public half that the cluster has ---- */

static enum migrate_verdict by_signature(struct pair *pair, const struct way *way)
{
    struct mech_params params = params_of(way);
    uint8_t signature[OUT_SIZE_MAX];
    size_t size = 0;

    if (!use_theirs(pair, way, signature, &size)) {
        return VERDICT_NONE;
    }
    switch ((int)mech_verify(pair->public, &params, pair->data, (struct bytes){signature, size})) {
    case QH_OK:
        return VERDICT_SAME;
    case QH_ESIGNATURE:
        return VERDICT_OTHER;
    default: /* a signature of another size is written in another way, such as ECDSA in DER */
        return VERDICT_NONE;
    }
}

static enum migrate_verdict by_yield(const struct pair *pair, CK_MECHANISM mechanism,
                                     const struct bytes *wrapped, struct bytes expected)
{
    bool same = false;

    if (source_yields(pair->source, pair->theirs, mechanism, wrapped, expected, &same) != QH_OK) {
        return VERDICT_NONE;
    }
    return same ? VERDICT_SAME : VERDICT_OTHER;
}

static enum migrate_verdict by_decryption(struct pair *pair, const struct way *way)
{
    struct mech_params params = params_of(way);
    union parameter parameter;
    uint8_t sealed[OUT_SIZE_MAX];
    uint8_t opened[OUT_SIZE_MAX];
    size_t sealed_size = 0;
    size_t size = 0;

    if (mech_encrypt(pair->public, &params, pair->data, sealed, sizeof(sealed), &sealed_size) !=
        QH_OK) {
        return VERDICT_NONE;
    }
    if (way->use == CKA_DECRYPT) {
        return source_use(pair->source, CKA_DECRYPT, pair->theirs, mechanism_of(way, &parameter),
                          (struct bytes){sealed, sealed_size}, opened, sizeof(opened),
                          &size) == QH_OK
                   ? same_bytes(pair->data, (struct bytes){opened, size})
                   : VERDICT_NONE;
    }
    return by_yield(pair, mechanism_of(way, &parameter), &(struct bytes){sealed, sealed_size},
                    pair->data);
}

/* Strip the OCTET STRING from a point, because some modules accept only raw points. */
static struct bytes raw_point(struct bytes point)
{
    size_t head = point.size > 2 && point.base[1] < 0x80 ? 2 : 3;

    return point.size > head ? (struct bytes){point.base + head, point.size - head} : point;
}

/* @mine is an ephemeral key pair for this comparison. */
static enum migrate_verdict agree(struct pair *pair, struct key *mine, struct bytes my_point)
{
    struct bytes point = raw_point(my_point);
    struct mech_params params = {.type = CKM_ECDH1_DERIVE,
                                 .kdf = CKD_NULL,
                                 .public_data = attribute_bytes(pair->ours, CKA_EC_POINT)};
    CK_ECDH1_DERIVE_PARAMS parameter = {.kdf = CKD_NULL,
                                        .ulPublicDataLen = point.size,
                                        .pPublicData = (CK_BYTE *)(uintptr_t)point.base};
    CK_MECHANISM mechanism = {CKM_ECDH1_DERIVE, &parameter, sizeof(parameter)};
    SECRET_SCOPED struct secret *here = NULL;

    if (mech_derive(mine, &params, 0, &here) != QH_OK) {
        return VERDICT_NONE;
    }
    return by_yield(pair, mechanism, NULL, cli_span(here));
}

static enum migrate_verdict by_agreement(struct pair *pair, const struct way *way)
{
    struct key_public public = {.block = NULL};
    SECRET_SCOPED struct secret *private = NULL;
    KEY_SCOPED struct key *mine = NULL;
    enum migrate_verdict verdict = VERDICT_NONE;

    if (key_generate_ec(way->key_type, attribute_bytes(pair->ours, CKA_EC_PARAMS), &private,
                        &public) == QH_OK &&
        key_open(CKO_PRIVATE_KEY, way->key_type, cli_span(private), &mine) == QH_OK) {
        verdict = agree(pair, mine, public.ec_point);
    }
    free(public.block);
    return verdict;
}

/* ---- secret keys, used on both sides ---- */

/* Return true if the key cannot be used in this way. Any other error means that the cluster could
 * not be asked. */
static bool is_unfit(int error)
{
    return error == QUADHSM_EMECHANISM || error == QUADHSM_EPARAMETER ||
           error == QUADHSM_EKEYTYPE || error == QUADHSM_EKEYUSE || error == QUADHSM_EKEYSIZE ||
           error_reason_for(error) == DETAIL_REASON_RIGHT_MISSING;
}

/* Compare the sizes, because HMAC gives the same result for a short key and its zero-padded
 * form. Triple DES with two keys has three here. */
static bool same_size(const struct pair *pair)
{
    uint64_t ours = attribute_number(pair->ours, CKA_VALUE_LEN, 0);
    CK_ULONG theirs = source_number(pair->source, pair->theirs, CKA_VALUE_LEN, 0);

    return theirs == 0 || ours == theirs || pair->key_type == CKK_DES3;
}

static enum migrate_verdict by_both(struct pair *pair, const struct way *way)
{
    uint8_t theirs[OUT_SIZE_MAX];
    uint8_t ours[OUT_SIZE_MAX];
    size_t their_size = 0;
    size_t our_size = 0;
    int error;

    if (!use_theirs(pair, way, theirs, &their_size)) {
        return VERDICT_NONE;
    }
    error = use_ours(pair, way, ours, &our_size);
    if (error != QUADHSM_OK) {
        pair->error = is_unfit(error) ? QUADHSM_OK : error;
        return VERDICT_NONE;
    }
    return same_size(pair)
               ? same_bytes((struct bytes){theirs, their_size}, (struct bytes){ours, our_size})
               : VERDICT_OTHER;
}

/* Compare the three-byte check values, for keys that allow no other test. A mismatch counts only
 * for AES, because tokens compute the value of generic secrets in several ways. */
static enum migrate_verdict by_check_value(const struct pair *pair)
{
    struct bytes ours = attribute_bytes(pair->ours, CKA_CHECK_VALUE);
    SECRET_SCOPED struct secret *value = NULL;
    enum migrate_verdict verdict;

    if (ours.size == 0 ||
        source_read(pair->source, pair->theirs, CKA_CHECK_VALUE, &value) != QH_OK ||
        value == NULL || secret_size(value) != ours.size) {
        return VERDICT_NONE;
    }
    verdict = same_bytes(ours, cli_span(value));
    return verdict == VERDICT_OTHER && pair->key_type != CKK_AES ? VERDICT_NONE : verdict;
}

/* ---- the ways, the best ones first ---- */

#define SHA1 CKM_SHA_1, CKG_MGF1_SHA1
#define SHA256 CKM_SHA256, CKG_MGF1_SHA256

static const struct {
    struct way way;
    enum migrate_verdict (*compare)(struct pair *pair, const struct way *way);
    const char *by;
} ways[] = {
    {{CKK_RSA, CKA_SIGN, CKM_SHA256_RSA_PKCS, 0, 0}, by_signature, "signature"},
    {{CKK_RSA, CKA_SIGN, CKM_SHA256_RSA_PKCS_PSS, SHA256}, by_signature, "signature"},
    {{CKK_RSA, CKA_SIGN, CKM_RSA_PKCS, 0, 0}, by_signature, "signature"},
    {{CKK_RSA, CKA_DECRYPT, CKM_RSA_PKCS_OAEP, SHA1}, by_decryption, "decryption"},
    {{CKK_RSA, CKA_DECRYPT, CKM_RSA_PKCS, 0, 0}, by_decryption, "decryption"},
    {{CKK_RSA, CKA_UNWRAP, CKM_RSA_PKCS_OAEP, SHA1}, by_decryption, "decryption"},
    {{CKK_RSA, CKA_UNWRAP, CKM_RSA_PKCS, 0, 0}, by_decryption, "decryption"},
    {{CKK_EC, CKA_SIGN, CKM_ECDSA, 0, 0}, by_signature, "signature"},
    {{CKK_EC, CKA_SIGN, CKM_ECDSA_SHA256, 0, 0}, by_signature, "signature"},
    {{CKK_EC, CKA_DERIVE, CKM_ECDH1_DERIVE, 0, 0}, by_agreement, "key agreement"},
    {{CKK_EC_EDWARDS, CKA_SIGN, CKM_EDDSA, 0, 0}, by_signature, "signature"},
    {{CKK_EC_MONTGOMERY, CKA_DERIVE, CKM_ECDH1_DERIVE, 0, 0}, by_agreement, "key agreement"},
    {{CKK_AES, CKA_SIGN, CKM_AES_CMAC, 0, 0}, by_both, "CMAC"},
    {{CKK_AES, CKA_ENCRYPT, CKM_AES_ECB, 0, 0}, by_both, "encryption"},
    {{CKK_AES, CKA_ENCRYPT, CKM_AES_CBC, 0, 0}, by_both, "encryption"},
    {{CKK_AES, CKA_DECRYPT, CKM_AES_ECB, 0, 0}, by_both, "decryption"},
    {{CKK_AES, CKA_DECRYPT, CKM_AES_CBC, 0, 0}, by_both, "decryption"},
    {{CKK_DES3, CKA_DECRYPT, CKM_DES3_ECB, 0, 0}, by_both, "decryption"},
    {{CKK_GENERIC_SECRET, CKA_SIGN, CKM_SHA256_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_GENERIC_SECRET, CKA_SIGN, CKM_SHA_1_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA_1_HMAC, CKA_SIGN, CKM_SHA_1_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA224_HMAC, CKA_SIGN, CKM_SHA224_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA256_HMAC, CKA_SIGN, CKM_SHA256_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA384_HMAC, CKA_SIGN, CKM_SHA384_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA512_HMAC, CKA_SIGN, CKM_SHA512_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA3_224_HMAC, CKA_SIGN, CKM_SHA3_224_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA3_256_HMAC, CKA_SIGN, CKM_SHA3_256_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA3_384_HMAC, CKA_SIGN, CKM_SHA3_384_HMAC, 0, 0}, by_both, "HMAC"},
    {{CKK_SHA3_512_HMAC, CKA_SIGN, CKM_SHA3_512_HMAC, 0, 0}, by_both, "HMAC"},
};

/* Some modules have quirks in a mechanism, so a mismatch counts only if no other mechanism shows a
 * match. */
static struct migrate_comparison compare(struct pair *pair)
{
    struct migrate_comparison result = {.verdict = VERDICT_NONE};

    for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
        enum migrate_verdict verdict;

        if (ways[i].way.key_type != pair->key_type ||
            !source_flag(pair->source, pair->theirs, ways[i].way.use, false)) {
            continue;
        }
        verdict = ways[i].compare(pair, &ways[i].way);
        if (verdict != VERDICT_NONE) {
            result = (struct migrate_comparison){.verdict = verdict, .by = ways[i].by};
        }
        if (verdict == VERDICT_SAME || pair->error != QUADHSM_OK) {
            return result;
        }
    }
    if (result.verdict == VERDICT_NONE && pair->public == NULL) {
        result.verdict = by_check_value(pair);
        result.by = result.verdict != VERDICT_NONE ? "check value" : NULL;
    }
    return result;
}

int migrate_compare(const struct source *source, CK_OBJECT_HANDLE theirs,
                    struct quadhsm_token *token, const struct quadhsm_object *ours,
                    struct migrate_comparison *ret_result)
{
    uint8_t data[DATA_SIZE];
    struct pair pair = {.source = source,
                        .theirs = theirs,
                        .token = token,
                        .ours = ours,
                        .data = {data, sizeof(data)}};
    struct migrate_comparison result = {.verdict = VERDICT_NONE};

    randombytes_buf(data, sizeof(data));
    pair.key_type = attribute_number(ours, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);
    if (!attrlist_class_is(ours, CKO_PRIVATE_KEY) ||
        key_open(CKO_PUBLIC_KEY, pair.key_type, attribute_bytes(ours, CKA_PUBLIC_KEY_INFO),
                 &pair.public) == QH_OK) {
        result = compare(&pair);
        result.looser = pair.looser;
    }
    key_free(pair.public);
    if (pair.error == QUADHSM_OK) {
        *ret_result = result;
    }
    return pair.error;
}
