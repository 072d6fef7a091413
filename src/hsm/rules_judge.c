/* Applies the rules of a partition to its keys. */
#include "hsm/rules_judge.h"

#include "crypto/key/material.h"
#include "crypto/mech/fips.h"
#include "crypto/mech/mech.h"
#include "hsm/object_private.h"

/* Only the security officer may loosen a rule, so all messages end like this. */
#define BY_SO "; the security officer can change this with quadhsm partition rules NAME "

static const char why_mechanism[] =
    "the partition's rule \"mechanisms\" leaves this one out" BY_SO "--mechanisms";
static const char why_rsa[] =
    "the partition's rule \"rsa-min\" wants a longer RSA key" BY_SO "--rsa-min";
static const char why_ec[] =
    "the partition's rule \"ec-min\" wants a key on a larger curve" BY_SO "--ec-min";
static const char why_fips_mechanism[] = "the partition's rule \"fips\" allows only what FIPS "
                                         "140-3 approves, and it does not approve this "
                                         "mechanism, or its parameters, for this" BY_SO "--fips";
static const char why_fips_hash[] = "the partition's rule \"fips\" allows only what FIPS 140-3 "
                                    "approves: what is signed must be a hash, "
                                    "and not one of SHA-1" BY_SO "--fips";
static const char why_fips_key[] = "the partition's rule \"fips\" allows only what FIPS 140-3 "
                                   "approves, and it does not approve a key "
                                   "like this" BY_SO "--fips";

/* ---- mechanisms ---- */

/* Is the mechanism, or one that it replaces (mech_equivalent()), in the partition's list? */
static bool is_listed(const struct rules *rules, CK_FLAGS flag, const struct mech_params *params,
                      struct bytes data)
{
    for (unsigned i = 0; i < rules->mechanism_count; i++) {
        const struct mech_info *info = mech_find(rules->mechanisms[i]);

        if (rules->mechanisms[i] == params->type ||
            (info != NULL && mech_equivalent(info, flag, params, data))) {
            return true;
        }
    }
    return rules->mechanism_count == 0;
}

/* ---- keys ---- */

/* The exponent and the parameters point into @object. */
static struct mech_fips_key describe(const struct object *object)
{
    const struct attribute *modulus = object_attribute(object, CKA_MODULUS);
    const struct attribute *exponent = object_attribute(object, CKA_PUBLIC_EXPONENT);
    const struct attribute *params = object_attribute(object, CKA_EC_PARAMS);
    struct mech_fips_key key = {.object_class = object->object_class, .type = object->key_type};

    if (object->object_class == CKO_SECRET_KEY) {
        key.bits = 8 * (unsigned)object_ulong(object, CKA_VALUE_LEN, 0);
    } else if (modulus != NULL) {
        key.bits = material_bits(modulus->value);
    }
    if (exponent != NULL) {
        key.exponent = exponent->value;
    }
    if (params != NULL) {
        key.ec_params = params->value;
    }
    return key;
}

/* Ed25519 and X25519 have 255 bits, and count as curves of 256. */
static unsigned curve_bits(const struct mech_fips_key *key)
{
    const struct curve *curve;

    if (curve_find(key->type, key->ec_params, &curve) != QH_OK) {
        return 0;
    }
    return curve->bits == 255 ? 256 : curve->bits;
}

static QH_RESULT judge_size(const struct rules *rules, const struct mech_fips_key *key,
                            const char **ret_why)
{
    if (rules->rsa_bits_min > 0 && key->type == CKK_RSA && key->bits < rules->rsa_bits_min) {
        *ret_why = why_rsa;
        return QH_EKEYSIZE;
    }
    if (rules->ec_bits_min > 0 && curve_is_type(key->type) &&
        curve_bits(key) < rules->ec_bits_min) {
        *ret_why = why_ec;
        return QH_EKEYSIZE;
    }
    return QH_OK;
}

static QH_RESULT explain_fips(enum qh_err err, const char **ret_why)
{
    if (err == QH_EMECHANISM) {
        *ret_why = why_fips_mechanism;
    } else if (err == QH_EDATA) {
        *ret_why = why_fips_hash;
    } else if (err != QH_OK) {
        *ret_why = why_fips_key;
    }
    return err;
}

/* ---- questions ---- */

QH_RESULT rules_judge_generate(const struct rules *rules, CK_MECHANISM_TYPE type, CK_FLAGS flag,
                               unsigned bits, const char **ret_why)
{
    const struct mech_params params = {.type = type};
    const struct mech_info *info = mech_find(type);

    if (info == NULL) {
        return QH_OK; /* generating the key will report the unknown mechanism */
    }
    if (!is_listed(rules, flag, &params, (struct bytes){NULL, 0})) {
        *ret_why = why_mechanism;
        return QH_EMECHANISM;
    }
    if (rules->fips && (info->approved & flag) == 0) {
        return explain_fips(QH_EMECHANISM, ret_why);
    }
    if (type == CKM_RSA_PKCS_KEY_PAIR_GEN && bits > 0 && bits < rules->rsa_bits_min) {
        *ret_why = why_rsa;
        return QH_EKEYSIZE;
    }
    return QH_OK;
}

QH_RESULT rules_judge_hand_out(const struct rules *rules, const char **ret_why)
{
    if (!rules->hand_out) {
        *ret_why = "this partition hands out no keys: the security officer allows that with "
                   "quadhsm partition rules NAME --hand-out on";
        return QH_EPOLICY;
    }
    if (rules->export == OBJECT_EXPORT_NEVER) {
        *ret_why = "no key leaves this partition, also with the rule hand-out: use another "
                   "partition, or let the security officer change its rule export";
        return QH_EPOLICY;
    }
    return QH_OK;
}

QH_RESULT rules_judge_made(const struct rules *rules, const struct object *object,
                           const char **ret_why)
{
    struct mech_fips_key key;
    enum qh_err err;

    if (object->key_type == CK_UNAVAILABLE_INFORMATION) {
        return QH_OK;
    }
    key = describe(object);
    err = judge_size(rules, &key, ret_why);
    if (err == QH_OK && rules->fips) {
        err = explain_fips(mech_fips_made(&key), ret_why);
    }
    return err;
}

QH_RESULT rules_judge_origin(const struct rules *rules, const struct object *origin,
                             enum object_use use, const char **ret_why)
{
    return object_use_opens(use) ? QH_OK : rules_judge_made(rules, origin, ret_why);
}

QH_RESULT rules_judge_use(const struct rules *rules, const struct object *key, enum object_use use,
                          const struct mech_params *params, struct bytes data, const char **ret_why)
{
    struct mech_fips_key described;
    enum qh_err err = QH_OK;

    if (!is_listed(rules, object_use_flag(use), params, data)) {
        *ret_why = why_mechanism;
        return QH_EMECHANISM;
    }
    described = describe(key);
    if (!object_use_opens(use)) {
        err = judge_size(rules, &described, ret_why);
    }
    if (err == QH_OK && rules->fips) {
        err = explain_fips(mech_fips_used(&described, object_use_flag(use), params, data), ret_why);
    }
    return err;
}
