/* Key encapsulation: ML-KEM. */

#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

QH_RESULT mech_encapsulate(struct key *key, const struct mech_params *params, uint8_t *out,
                           size_t room, size_t *ret_size, struct secret **ret_value)
{
    size_t size, value_size = MECH_KEM_VALUE_SIZE;
    SECRET_SCOPED struct secret *value = NULL;
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;
    struct mech_call call;
    enum qh_err err =
        mech_begin(key, params, CKF_ENCAPSULATE, KEY_ENCRYPT, (struct bytes){NULL, 0}, &call);

    if (err != QH_OK) {
        return err;
    }
    size = key->set->output_size;
    if (room < size) {
        return QH_EROOM;
    }
    err = secret_new(value_size, &value);
    if (err != QH_OK) {
        return err;
    }
    ctx = EVP_PKEY_CTX_new_from_pkey(library_context(), key->pkey, NULL);
    if (ctx == NULL || EVP_PKEY_encapsulate_init(ctx, NULL) != 1 ||
        EVP_PKEY_encapsulate(ctx, out, &size, secret_bytes(value), &value_size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    *ret_size = size;
    return scoped_give(QH_OK, &value, ret_value);
}

QH_RESULT mech_decapsulate(struct key *key, const struct mech_params *params,
                           struct bytes ciphertext, struct secret **ret_value)
{
    size_t value_size = MECH_KEM_VALUE_SIZE;
    SECRET_SCOPED struct secret *value = NULL;
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;
    struct mech_call call;
    enum qh_err err = mech_begin(key, params, CKF_DECAPSULATE, KEY_DECRYPT, ciphertext, &call);

    if (err != QH_OK) {
        return err;
    }
    if (ciphertext.size != key->set->output_size) {
        return QH_ECIPHERTEXTSIZE;
    }
    err = secret_new(value_size, &value);
    if (err != QH_OK) {
        return err;
    }
    ctx = EVP_PKEY_CTX_new_from_pkey(library_context(), key->pkey, NULL);
    if (ctx == NULL || EVP_PKEY_decapsulate_init(ctx, NULL) != 1 ||
        EVP_PKEY_decapsulate(ctx, secret_bytes(value), &value_size, ciphertext.base,
                             ciphertext.size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    return scoped_give(QH_OK, &value, ret_value);
}
