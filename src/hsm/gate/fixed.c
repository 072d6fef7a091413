/* Judges the uses of fixed keys, and makes new keys fixed. */
#include "hsm/gate/fixed.h"

#include <sodium.h>

#include "base/explain.h"

enum purpose fixed_purpose(const struct object *key, bool fixes_all)
{
    enum purpose own = object_purpose(key);

    if (own == PURPOSE_NONE && fixes_all && object_has_secret(key) && object_is_stored(key) &&
        !object_flag(key, CKA_QUADHSM_HAND_OUT)) {
        return PURPOSE_GENERAL;
    }
    return own;
}

/* ---- uses ---- */

static QH_RESULT refuse(const char **ret_why, enum qh_err err, const char *why)
{
    *ret_why = why;
    return err;
}

static QH_RESULT check_export(const struct object *key, const struct fixed_use *use,
                              const char **ret_why)
{
    const struct object *wrapping = use->wrapping;

    if (!object_flag(key, CKA_EXTRACTABLE)) {
        return refuse(ret_why, QH_EUNEXTRACTABLE, NULL);
    }
    if (wrapping->object_class != CKO_PUBLIC_KEY || !wrapping->token ||
        !object_flag(wrapping, CKA_TRUSTED)) {
        return refuse(ret_why, QH_ENOTWRAPPABLE,
                      "a fixed key leaves only under a stored public key that the partition "
                      "officer trusts: let po run quadhsm key trust FILE, and wrap with that key");
    }
    if (use->params->type != CKM_RSA_PKCS_OAEP && use->params->type != CKM_RSA_AES_KEY_WRAP) {
        return refuse(ret_why, QH_ENOTWRAPPABLE,
                      "a fixed key does not leave by this mechanism: use CKM_RSA_PKCS_OAEP or "
                      "CKM_RSA_AES_KEY_WRAP");
    }
    return QH_OK;
}

/* A program that expects the token to write the IV sends zeroes each time. */
static bool encrypts_with_zero_iv(const struct fixed_use *use)
{
    const struct mech_params *params = use->params;

    return (use->use == OBJECT_ENCRYPT || use->use == OBJECT_WRAP) && params->type == CKM_AES_GCM &&
           params->iv.size > 0 && sodium_is_zero(params->iv.base, params->iv.size) == 1;
}

static const char *explain_purpose(enum purpose purpose)
{
    return explain_text("the key's purpose is %s, so it only %s: use a key with the purpose "
                        "general for other operations",
                        purpose_name(purpose),
                        purpose == PURPOSE_SIGN
                            ? "signs and verifies, and with RSA only by PSS or over a hash"
                            : "encrypts and decrypts, by AES-GCM with the node's IV of 96 bits and "
                              "a whole tag, by AES key wrap or by RSA-OAEP");
}

static QH_RESULT check_operation(enum purpose purpose, const struct fixed_use *use,
                                 const char **ret_why)
{
    if (mech_copies_base(use->params->type)) {
        return refuse(ret_why, QH_EKEYUSE,
                      "this mechanism would put the bytes of a fixed key into another key: use a "
                      "one-way derivation, such as HKDF");
    }
    if (purpose != PURPOSE_GENERAL &&
        (purpose_groups(purpose) & group_of(use->use, use->params, use->data)) == 0) {
        return refuse(ret_why, QH_EKEYUSE, explain_purpose(purpose));
    }
    if (encrypts_with_zero_iv(use)) {
        return refuse(ret_why, QH_EPARAMETER,
                      "a fixed key does not encrypt with an IV of zeroes: give a new IV each time, "
                      "or set pkcs11.dialect if the program expects the token to write it");
    }
    return QH_OK;
}

QH_RESULT fixed_may(const struct object *key, enum purpose purpose, const struct fixed_use *use,
                    const char **ret_why)
{
    if (purpose == PURPOSE_NONE) {
        return QH_OK;
    }
    switch ((int)use->use) {
    case OBJECT_READ:
    case OBJECT_HAND_OUT:
        return refuse(ret_why, QH_EUNEXTRACTABLE,
                      "a fixed key never shows its value: use it in the cluster");
    case OBJECT_COPY:
        return refuse(ret_why, QH_EREADONLY, "a fixed key cannot be copied: use the key itself");
    case OBJECT_EXPORT:
        return check_export(key, use, ret_why);
    default:
        return check_operation(purpose, use, ret_why);
    }
}

/* ---- new keys ---- */

static bool has_use_for(const struct object *key, enum purpose purpose)
{
    return purpose == PURPOSE_SIGN ? object_flag(key, CKA_SIGN) || object_flag(key, CKA_VERIFY)
                                   : object_flag(key, CKA_ENCRYPT) || object_flag(key, CKA_DECRYPT);
}

QH_RESULT fixed_make(struct amendment *amendment, enum purpose purpose, const char **ret_why)
{
    const struct object *key = amendment->object;

    if (object_flag(key, CKA_QUADHSM_HAND_OUT)) {
        return refuse(ret_why, QH_ETEMPLATE,
                      "a key that is handed out cannot be fixed: leave the purpose out");
    }
    if ((group_possible(key->key_type) & purpose_groups(purpose)) == 0) {
        return refuse(ret_why, QH_ETEMPLATE,
                      explain_text("a key of this type has no operation for the purpose %s: choose "
                                   "another type, or the purpose general",
                                   purpose_name(purpose)));
    }
    for (unsigned i = 0; i < key->attribute_count; i++) {
        if (object_purpose_excludes(purpose, key->attributes[i].type)) {
            amendment_put_flag(amendment, key->attributes[i].type, false);
        }
    }
    if (object_has_secret(key) && amendment->count > 0 && !has_use_for(key, purpose)) {
        return refuse(ret_why, QH_ETEMPLATE,
                      "the key would have no use left with this purpose: choose general");
    }
    if (object_has_secret(key)) {
        amendment_put_ulong(amendment, CKA_QUADHSM_PURPOSE, purpose);
        amendment_put_flag(amendment, CKA_PRIVATE, true);
        amendment_put_flag(amendment, CKA_SENSITIVE, true);
        amendment_put_flag(amendment, CKA_COPYABLE, false);
    }
    return QH_OK;
}
