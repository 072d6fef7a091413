/* Builds the templates for generating keys. See template.h. */
#include "cli/object/template.h"

#include <ctype.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>

#include "base/cryptoki.h"
#include "base/number.h"
#include "base/paste.h"
#include "client/api/parameter_set.h"
#include "crypto/key/curve.h"

#define RANDOM_ID_SIZE 8u
#define SEPARATORS ":-_"
#define TYPES                                                                              \
    "rsa:2048, ec:P-256 (or P-384, P-521, P-224, secp256k1, brainpoolP256r1, P320r1, "     \
    "P384r1, P512r1), ed25519, ed448, x25519, x448, aes:256, hmac:256, ml-dsa-65 (or 44, " \
    "87), ml-kem-768 (or 512, 1024) or slh-dsa-sha2-128s (or shake, 192, 256, f)"

struct curve_type {
    const char *name;
    const char *other_names; /* of OpenSSL, SEC 2 and OpenSSH, with blanks between them */
    CK_KEY_TYPE key_type;
    struct bytes oid; /* DER */
};
#define OID(text)                                 \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }
#define BRAINPOOL(last) OID("\x06\x09\x2b\x24\x03\x03\x02\x08\x01\x01" last)
static const struct curve_type curves[] = {
    {"P-256", "prime256v1 secp256r1 nistp256", CKK_EC,
     OID("\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07")},
    {"P-384", "secp384r1 nistp384", CKK_EC, OID("\x06\x05\x2b\x81\x04\x00\x22")},
    {"P-521", "secp521r1 nistp521", CKK_EC, OID("\x06\x05\x2b\x81\x04\x00\x23")},
    {"P-224", "secp224r1", CKK_EC, OID("\x06\x05\x2b\x81\x04\x00\x21")},
    {"secp256k1", "", CKK_EC, OID("\x06\x05\x2b\x81\x04\x00\x0a")},
    {"brainpoolP256r1", "", CKK_EC, BRAINPOOL("\x07")},
    {"brainpoolP256t1", "", CKK_EC, BRAINPOOL("\x08")},
    {"brainpoolP320r1", "", CKK_EC, BRAINPOOL("\x09")},
    {"brainpoolP320t1", "", CKK_EC, BRAINPOOL("\x0a")},
    {"brainpoolP384r1", "", CKK_EC, BRAINPOOL("\x0b")},
    {"brainpoolP384t1", "", CKK_EC, BRAINPOOL("\x0c")},
    {"brainpoolP512r1", "", CKK_EC, BRAINPOOL("\x0d")},
    {"brainpoolP512t1", "", CKK_EC, BRAINPOOL("\x0e")},
    {"ed25519", "eddsa", CKK_EC_EDWARDS, OID("\x06\x03\x2b\x65\x70")},
    {"ed448", "", CKK_EC_EDWARDS, OID("\x06\x03\x2b\x65\x71")},
    {"x25519", "", CKK_EC_MONTGOMERY, OID("\x06\x03\x2b\x65\x6e")},
    {"x448", "", CKK_EC_MONTGOMERY, OID("\x06\x03\x2b\x65\x6f")},
};
#define CURVES (sizeof(curves) / sizeof(curves[0]))

const char *keyplan_curve_name(struct bytes ec_params)
{
    for (size_t i = 0; i < CURVES; i++) {
        const struct curve *curve;

        if (bytes_compare(curves[i].oid, ec_params) == 0 ||
            (curve_find(curves[i].key_type, ec_params, &curve) == QH_OK &&
             bytes_compare(curve->names[0], curves[i].oid) == 0)) {
            return curves[i].name;
        }
    }
    return NULL;
}

/* ---- uses ---- */

/* Also set the false flags, because a cluster may allow a use that the template omits. */
void keyplan_add_uses(struct attrlist *list, uint64_t object_class, uint64_t key_type,
                      bool sign_only)
{
    bool cipher = key_type == CKK_AES || (key_type == CKK_RSA && !sign_only);
    bool sign = key_type != CKK_AES && key_type != CKK_EC_MONTGOMERY && key_type != CKK_ML_KEM;

    if (object_class != CKO_PRIVATE_KEY) {
        attrlist_add_flag(list, CKA_VERIFY, sign);
        attrlist_add_flag(list, CKA_ENCRYPT, cipher);
    }
    if (object_class != CKO_PUBLIC_KEY) {
        attrlist_add_flag(list, CKA_SIGN, sign);
        attrlist_add_flag(list, CKA_DECRYPT, cipher);
        if (key_type == CKK_EC_MONTGOMERY) {
            attrlist_add_flag(list, CKA_DERIVE, true);
        }
    }
    if (key_type == CKK_ML_KEM) {
        attrlist_add_flag(list, object_class == CKO_PUBLIC_KEY ? CKA_ENCAPSULATE : CKA_DECAPSULATE,
                          true);
    }
}

void keyplan_add_opening_uses(struct attrlist *list, uint64_t object_class)
{
    if (object_class != CKO_PRIVATE_KEY) {
        attrlist_add_flag(list, CKA_VERIFY, true);
        attrlist_add_flag(list, CKA_ENCRYPT, false);
    }
    if (object_class != CKO_PUBLIC_KEY) {
        attrlist_add_flag(list, CKA_SIGN, false);
        attrlist_add_flag(list, CKA_DECRYPT, true);
        attrlist_add_flag(list, CKA_UNWRAP, true);
    }
}

void keyplan_add_protection(struct attrlist *list, uint64_t object_class, bool extractable)
{
    bool hidden = object_class == CKO_PRIVATE_KEY || object_class == CKO_SECRET_KEY;

    attrlist_add_flag(list, CKA_TOKEN, true);
    attrlist_add_flag(list, CKA_PRIVATE, hidden);
    if (hidden) {
        attrlist_add_flag(list, CKA_SENSITIVE, true);
        attrlist_add_flag(list, CKA_EXTRACTABLE, extractable);
    }
}

void keyplan_add_public(struct attrlist *list, uint64_t key_type, const struct key_public *public)
{
    if (key_type == CKK_RSA) {
        attrlist_add_bytes(list, CKA_MODULUS, public->modulus);
        attrlist_add_bytes(list, CKA_PUBLIC_EXPONENT, public->public_exponent);
    } else if (pq_set_is_type((CK_KEY_TYPE)key_type)) {
        attrlist_add_number(list, CKA_PARAMETER_SET, public->parameter_set);
        attrlist_add_bytes(list, CKA_VALUE, public->value);
    } else {
        attrlist_add_bytes(list, CKA_EC_PARAMS, public->ec_params);
        attrlist_add_bytes(list, CKA_EC_POINT, public->ec_point);
    }
}

/* ---- generating ---- */

static void plan_pair(uint64_t mechanism, CK_KEY_TYPE key_type, struct keyplan *plan)
{
    plan->mechanism.type = mechanism;
    plan->pair = true;
    keyplan_add_uses(&plan->first, CKO_PUBLIC_KEY, key_type, false);
    keyplan_add_uses(&plan->private, CKO_PRIVATE_KEY, key_type, false);
}

static QH_RESULT plan_rsa(const char *size, struct keyplan *plan, const char **ret_problem)
{
    static const uint8_t exponent[] = {0x01, 0x00, 0x01};
    unsigned bits;

    if (!number_parse(size, 2048, 8192, &bits) || bits % 8 != 0) {
        *ret_problem = "an RSA key has 2048 to 8192 bits: write rsa:2048, rsa:3072 or rsa:4096";
        return QH_EINVAL;
    }
    plan->slow = true;
    attrlist_add_number(&plan->first, CKA_MODULUS_BITS, bits);
    attrlist_add(&plan->first, CKA_PUBLIC_EXPONENT, exponent, sizeof(exponent));
    plan_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, CKK_RSA, plan);
    return QH_OK;
}

/* Is @typed one of @names, which have blanks between them? Case and separators do not count. */
static bool is_spelled(const char *typed, const char *names)
{
    while (*names != '\0') {
        const char *end = names + strcspn(names, " "), *at = typed;

        for (; names < end; names++) {
            at += strspn(at, SEPARATORS);
            if (tolower((unsigned char)*at) == tolower((unsigned char)*names)) {
                at++;
            } else if (*names != '-') {
                break;
            }
        }
        if (names == end && *at == '\0') {
            return true;
        }
        names = end + strspn(end, " ");
    }
    return false;
}

static bool plan_curve(const char *name, struct keyplan *plan)
{
    for (size_t i = 0; i < CURVES; i++) {
        CK_KEY_TYPE key_type = curves[i].key_type;

        if (is_spelled(name, curves[i].name) || is_spelled(name, curves[i].other_names)) {
            attrlist_add_bytes(&plan->first, CKA_EC_PARAMS, curves[i].oid);
            plan_pair(key_type == CKK_EC           ? CKM_EC_KEY_PAIR_GEN
                      : key_type == CKK_EC_EDWARDS ? CKM_EC_EDWARDS_KEY_PAIR_GEN
                                                   : CKM_EC_MONTGOMERY_KEY_PAIR_GEN,
                      key_type, plan);
            return true;
        }
    }
    return false;
}

static QH_RESULT plan_ec(const char *curve, struct keyplan *plan, const char **ret_problem)
{
    if (plan_curve(curve, plan)) {
        return QH_OK;
    }
    *ret_problem = "this curve is not known: write ec:P-256, ec:P-384, ec:P-521, ec:P-224, "
                   "ec:secp256k1, ec:brainpoolP256r1 (or P320r1, P384r1, P512r1), ed25519, "
                   "ed448, x25519 or x448";
    return QH_EINVAL;
}

static QH_RESULT plan_aes(const char *size, struct keyplan *plan, const char **ret_problem)
{
    unsigned bits;

    if (!number_parse(size, 128, 256, &bits) || bits % 64 != 0) {
        *ret_problem = "an AES key has 128, 192 or 256 bits: write aes:256";
        return QH_EINVAL;
    }
    plan->mechanism.type = CKM_AES_KEY_GEN;
    attrlist_add_number(&plan->first, CKA_VALUE_LEN, bits / 8);
    keyplan_add_uses(&plan->first, CKO_SECRET_KEY, CKK_AES, false);
    return QH_OK;
}

static QH_RESULT plan_hmac(const char *size, struct keyplan *plan, const char **ret_problem)
{
    unsigned bits;

    if (!number_parse(size, 128, 4096, &bits) || bits % 8 != 0) {
        *ret_problem = "an HMAC key has 128 to 4096 bits, in whole bytes: write hmac:256";
        return QH_EINVAL;
    }
    plan->mechanism.type = CKM_GENERIC_SECRET_KEY_GEN;
    attrlist_add_number(&plan->first, CKA_KEY_TYPE, CKK_GENERIC_SECRET);
    attrlist_add_number(&plan->first, CKA_VALUE_LEN, bits / 8);
    keyplan_add_uses(&plan->first, CKO_SECRET_KEY, CKK_GENERIC_SECRET, false);
    return QH_OK;
}

/* A type is a family and its size or curve, with or without a separator. The first row that fits
 * counts. The last part of a row is for the family's name alone. */
static const struct family {
    const char *name;
    enum qh_err (*plan)(const char *size, struct keyplan *plan, const char **ret_problem);
    const char *usual;
} families[] = {
    {"aes128-gcm96", plan_aes, "128"}, {"aes256-gcm96", plan_aes, "256"}, {"aes", plan_aes, "256"},
    {"hmac-sha", plan_hmac, "256"},    {"hmac", plan_hmac, "256"},        {"rsa", plan_rsa, "3072"},
    {"ecdsa", plan_ec, "P-256"},       {"ecc", plan_ec, "P-256"},         {"ec", plan_ec, "P-256"},
};

static QH_RESULT plan_type(const char *type, struct keyplan *plan, const char **ret_problem)
{
    const struct pq_set *set = parameter_set_named(type);

    if (set != NULL) {
        attrlist_add_number(&plan->first, CKA_PARAMETER_SET, set->number);
        plan_pair(set->type == CKK_ML_DSA   ? CKM_ML_DSA_KEY_PAIR_GEN
                  : set->type == CKK_ML_KEM ? CKM_ML_KEM_KEY_PAIR_GEN
                                            : CKM_SLH_DSA_KEY_PAIR_GEN,
                  (CK_KEY_TYPE)set->type, plan);
        return QH_OK;
    }
    for (size_t i = 0; i < sizeof families / sizeof families[0]; i++) {
        const struct family *family = &families[i];

        if (strncasecmp(type, family->name, strlen(family->name)) == 0) {
            const char *rest = type + strlen(family->name);

            return family->plan(*rest == '\0' ? family->usual
                                              : rest + (strchr(SEPARATORS, *rest) != NULL),
                                plan, ret_problem);
        }
    }
    if (plan_curve(type, plan)) {
        return QH_OK;
    }
    *ret_problem = "this type of key is not known: write " TYPES;
    return QH_EINVAL;
}

struct keyplan_id keyplan_random_id(void)
{
    struct keyplan_id id = {.size = RANDOM_ID_SIZE};

    randombytes_buf(id.bytes, id.size);
    return id;
}

bool keyplan_read_id(const char *hex, struct keyplan_id *ret_id)
{
    ret_id->size = paste_id(hex, ret_id->bytes, sizeof(ret_id->bytes));
    return ret_id->size > 0;
}

static void add_common(struct attrlist *list, const struct keyplan *plan, const char *label)
{
    attrlist_add_text(list, CKA_LABEL, label);
    if (plan->id.size > 0) {
        attrlist_add(list, CKA_ID, plan->id.bytes, plan->id.size);
    }
}

bool keyplan_is_type(const char *text)
{
    struct keyplan plan = {0};
    const char *problem;

    return plan_type(text, &plan, &problem) == QH_OK;
}

QH_RESULT keyplan_generate(const char *type, const char *label, const char *id_hex,
                           bool extractable, struct keyplan *ret_plan, const char **ret_problem)
{
    *ret_plan = (struct keyplan){0};
    if (plan_type(type, ret_plan, ret_problem) != QH_OK) {
        return QH_EINVAL;
    }
    if (id_hex != NULL && !keyplan_read_id(id_hex, &ret_plan->id)) {
        *ret_problem = KEYPLAN_ID_RULE;
        return QH_EINVAL;
    }
    if (id_hex == NULL && !ret_plan->pair) {
        ret_plan->id = keyplan_random_id();
    }
    add_common(&ret_plan->first, ret_plan, label);
    if (ret_plan->pair) {
        keyplan_add_protection(&ret_plan->first, CKO_PUBLIC_KEY, false);
        add_common(&ret_plan->private, ret_plan, label);
        keyplan_add_protection(&ret_plan->private, CKO_PRIVATE_KEY, extractable);
    } else {
        keyplan_add_protection(&ret_plan->first, CKO_SECRET_KEY, extractable);
    }
    return QH_OK;
}
