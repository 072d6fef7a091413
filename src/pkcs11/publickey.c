/* Runs public-key operations locally, in the module. */
#include "pkcs11/publickey.h"

#include <stdlib.h>

#include "base/os/fork.h"

/* Build the key from its components, which every RSA and EC public key has. */
static QH_RESULT import(const struct quadhsm_object *object, CK_KEY_TYPE type,
                        struct key_public *ret_public)
{
    switch (type) {
    case CKK_RSA:
        return key_import_rsa_public(attribute_bytes(object, CKA_MODULUS),
                                     attribute_bytes(object, CKA_PUBLIC_EXPONENT), ret_public);
    case CKK_EC:
    case CKK_EC_EDWARDS:
        return key_import_ec_public(type, attribute_bytes(object, CKA_EC_PARAMS),
                                    attribute_bytes(object, CKA_EC_POINT), ret_public);
    default:
        return QH_EKEYTYPE;
    }
}

static QH_RESULT open_key(const struct quadhsm_object *object, struct key **ret_key)
{
    CK_KEY_TYPE type =
        (CK_KEY_TYPE)attribute_number(object, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);
    struct key_public public = {.block = NULL};
    enum qh_err err;

    if (type == CKK_ML_DSA || type == CKK_SLH_DSA) {
        return key_open(CKO_PUBLIC_KEY, type, attribute_bytes(object, CKA_PUBLIC_KEY_INFO),
                        ret_key);
    }
    err = import(object, type, &public);
    if (err != QH_OK) {
        return err;
    }
    err = key_open(CKO_PUBLIC_KEY, type, public.spki, ret_key);
    free(public.block);
    return err;
}

/* Take the cached key, or open a new one while another thread uses it. */
static QH_RESULT take(struct objects_value *value, struct key **ret_key)
{
    *ret_key = atomic_exchange(&value->key, NULL);
    return *ret_key != NULL ? QH_OK : open_key(value->object, ret_key);
}

static void give_back(struct objects_value *value, struct key *key)
{
    struct key *none = NULL;

    if (!atomic_compare_exchange_strong(&value->key, &none, key)) {
        key_free(key);
    }
}

QH_RESULT publickey_verify(struct objects_value *value, const struct mech_params *params,
                           struct bytes data, struct bytes signature)
{
    struct key *key = NULL;
    enum qh_err err;

    fork_gate_enter();
    err = take(value, &key);
    if (err == QH_OK) {
        err = mech_verify(key, params, data, signature);
        give_back(value, key);
    }
    fork_gate_leave();
    return err;
}

QH_RESULT publickey_encrypt(struct objects_value *value, const struct mech_params *params,
                            struct bytes data, uint8_t *out, size_t room, size_t *ret_size)
{
    struct key *key = NULL;
    enum qh_err err;

    fork_gate_enter();
    err = take(value, &key);
    if (err == QH_OK) {
        err = mech_encrypt(key, params, data, out, room, ret_size);
        give_back(value, key);
    }
    fork_gate_leave();
    return err;
}
