/* Turns the attributes of a version into the templates of the next one. */
#include "hsm/named_next.h"

#include <sodium.h>

#include "crypto/key/material.h"
#include "hsm/object_private.h"

#define HMAC_KEY_SIZE 32u
#define SECRET_ID_SIZE 8u /* as `quadhsm key generate` has it */

QH_RESULT named_next_mechanism(const struct object *key, CK_MECHANISM_TYPE *ret_type,
                               const char **ret_why)
{
    if (object_is_weak(key) || !object_generator(key->key_type, ret_type)) {
        *ret_why = "the cluster does not generate keys of this type and size: import the next "
                   "version with quadhsm key import --name NAME --version N";
        return QH_EKEYTYPE;
    }
    return QH_OK;
}

/* These attributes describe one version, and not its successor. */
static bool is_personal(CK_ATTRIBUTE_TYPE type)
{
    switch (type) {
    case CKA_ID:
    case CKA_START_DATE:
    case CKA_END_DATE:
    case CKA_TRUSTED:
    case CKA_QUADHSM_NAME:
    case CKA_QUADHSM_VERSION:
    case CKA_QUADHSM_STATE:
    case CKA_QUADHSM_DISABLED:
        return true;
    default:
        return false;
    }
}

/* The templates are drafts, which keep attributes sorted and have room for numbers. */
static void inherit(struct draft *template, const struct object *from)
{
    const struct attribute *attribute;
    struct object_walk walk = {0, 0};

    while ((attribute = object_next(from, &walk)) != NULL) {
        const struct attribute_rule *rule =
            object_rule(from->object_class, from->key_type, attribute->type);

        if (rule != NULL && (rule->generated == GIVEN_MAY || rule->generated == GIVEN_MUST) &&
            !is_personal(attribute->type)) {
            draft_put(template, attribute->type, attribute->value);
        }
    }
}

static void inherit_as(struct draft *template, CK_ATTRIBUTE_TYPE type, const struct object *from,
                       CK_ATTRIBUTE_TYPE from_type)
{
    const struct attribute *attribute = object_attribute(from, from_type);

    if (attribute != NULL) {
        draft_put(template, type, attribute->value);
    }
}

/* A private key has all that the template of its lost or missing half needs. */
static void describe_public(struct draft *template, const struct object *key)
{
    const struct attribute *modulus = object_attribute(key, CKA_MODULUS);

    draft_put_flag(template, CKA_TOKEN, true);
    inherit_as(template, CKA_VERIFY, key, CKA_SIGN);
    inherit_as(template, CKA_ENCRYPT, key, CKA_DECRYPT);
    inherit_as(template, CKA_WRAP, key, CKA_UNWRAP);
    inherit_as(template, CKA_EC_PARAMS, key, CKA_EC_PARAMS);
    inherit_as(template, CKA_PARAMETER_SET, key, CKA_PARAMETER_SET);
    inherit_as(template, CKA_LABEL, key, CKA_LABEL);
    if (modulus != NULL) {
        draft_put_ulong(template, CKA_MODULUS_BITS, material_bits(modulus->value));
    }
}

static struct attributes attributes_of(const struct draft *template)
{
    return (struct attributes){template->list, template->count};
}

QH_RESULT named_next_generate(const struct object *key, const struct object *public,
                              struct object **ret_key, struct object **ret_public)
{
    struct draft template = {.count = 0}, other = {.count = 0};
    struct mech_params mechanism = {.type = 0};
    uint8_t id[SECRET_ID_SIZE];

    if (!object_generator(key->key_type, &mechanism.type)) {
        return QH_EKEYTYPE;
    }
    inherit(&template, key);
    if (key->object_class == CKO_SECRET_KEY) {
        randombytes_buf(id, sizeof id);
        draft_put(&template, CKA_ID, (struct bytes){id, sizeof id});
        *ret_public = NULL;
        return object_generate(&mechanism, attributes_of(&template), attributes_of(&other), ret_key,
                               NULL);
    }
    describe_public(&other, key);
    if (public != NULL) {
        inherit(&other, public);
    }
    /* An imported key may have an exponent that new keys must not have. */
    draft_remove(&other, CKA_PUBLIC_EXPONENT);
    return object_generate(&mechanism, attributes_of(&other), attributes_of(&template), ret_public,
                           ret_key);
}

QH_RESULT named_next_hmac(const struct object *key, struct object **ret_hmac)
{
    const struct mech_params mechanism = {.type = CKM_GENERIC_SECRET_KEY_GEN};
    struct draft template = {.count = 0};

    draft_put_flag(&template, CKA_TOKEN, true);
    draft_put_flag(&template, CKA_SENSITIVE, true);
    draft_put_flag(&template, CKA_ENCRYPT, false);
    draft_put_flag(&template, CKA_DECRYPT, false);
    draft_put_ulong(&template, CKA_VALUE_LEN, HMAC_KEY_SIZE);
    inherit_as(&template, CKA_QUADHSM_APPROVAL, key, CKA_QUADHSM_APPROVAL);
    inherit_as(&template, CKA_DESTROYABLE, key, CKA_DESTROYABLE);
    return object_generate(&mechanism, attributes_of(&template), (struct attributes){NULL, 0},
                           ret_hmac, NULL);
}
