/* ECDSA and EdDSA. */
#include <openssl/evp.h>

#include "base/number.h"
#include "crypto/core/der.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

enum qh_err mech_ec_context(const struct mech_call *call, EVP_PKEY_CTX **ret_ctx)
{
    struct key_op_id id = {.use = call->use, .type = call->info->plain};
    struct key_op *op = key_op_find(call->key, &id);
    int status;

    if (op == NULL) {
        op = key_op_make(call->key, &id);
        op->pkey = EVP_PKEY_CTX_new_from_pkey(library_context(), call->key->pkey, NULL);
        if (op->pkey == NULL) {
            key_op_drop(op);
            return material_error(QH_ENOMEM);
        }
        status = call->use == KEY_SIGN     ? EVP_PKEY_sign_init(op->pkey)
                 : call->use == KEY_VERIFY ? EVP_PKEY_verify_init(op->pkey)
                                           : EVP_PKEY_derive_init(op->pkey);
        if (status != 1) {
            key_op_drop(op);
            return material_error(call->use == KEY_DERIVE ? QH_ENOMEM : QH_ESYSTEM);
        }
    }
    *ret_ctx = op->pkey;
    return QH_OK;
}

/* Keep the leftmost bytes. OpenSSL drops the surplus bits for P-521. */
static struct bytes truncate_hash(const struct mech_call *call)
{
    return (struct bytes){call->data.base, number_min(call->data.size, call->key->size)};
}

static enum qh_err sign_ecdsa(const struct mech_call *call, uint8_t *out, size_t room,
                              size_t *ret_size)
{
    struct bytes hash = truncate_hash(call);
    uint8_t der[DER_PAIR_ROOM];
    size_t size = sizeof der;
    EVP_PKEY_CTX *ctx;
    enum qh_err err;

    if (hash.size == 0) {
        return QH_EDATASIZE;
    }
    if (room < 2 * call->key->size) {
        return QH_EROOM;
    }
    err = mech_ec_context(call, &ctx);
    if (err != QH_OK) {
        return err;
    }
    if (EVP_PKEY_sign(ctx, der, &size, hash.base, hash.size) != 1 ||
        der_to_pair((struct bytes){der, size}, call->key->size, out) != QH_OK) {
        return material_error(QH_ESYSTEM);
    }
    *ret_size = 2 * call->key->size;
    return QH_OK;
}

static enum qh_err verify_ecdsa(const struct mech_call *call, struct bytes signature)
{
    struct bytes hash = truncate_hash(call), der;
    uint8_t room[DER_PAIR_ROOM];
    EVP_PKEY_CTX *ctx;
    enum qh_err err;

    if (hash.size == 0) {
        return QH_EDATASIZE;
    }
    /* Both halves may lack leading zeroes (PKCS#11, "EC signatures"), as Java sends them. */
    if (signature.size == 0 || signature.size % 2 != 0 || signature.size > 2 * call->key->size) {
        return QH_ESIGNATURESIZE;
    }
    err = mech_ec_context(call, &ctx);
    if (err != QH_OK) {
        return err;
    }
    der = der_from_pair(signature, room);
    if (EVP_PKEY_verify(ctx, der.base, der.size, hash.base, hash.size) != 1) {
        return material_error(QH_ESIGNATURE);
    }
    return QH_OK;
}

static int begin_message(const struct mech_call *call, EVP_MD_CTX *ctx, OSSL_LIB_CTX *library,
                         EVP_PKEY *pkey)
{
    return call->use == KEY_SIGN
               ? EVP_DigestSignInit_ex(ctx, NULL, NULL, library, NULL, pkey, NULL)
               : EVP_DigestVerifyInit_ex(ctx, NULL, NULL, library, NULL, pkey, NULL);
}

/* OpenSSL 3.0 offers EdDSA only for messages, not for hashes. Since OpenSSL 3.4, a cached context
 * must be initialized again for each call. Without a key argument, it keeps its key. */
static enum qh_err take_message_context(const struct mech_call *call, EVP_MD_CTX **ret_ctx)
{
    struct key_op_id id = {.use = call->use, .type = CKM_EDDSA};
    struct key_op *op = key_op_find(call->key, &id);
    int status;

    if (op == NULL) {
        op = key_op_make(call->key, &id);
        op->digest = EVP_MD_CTX_new();
        if (op->digest == NULL) {
            key_op_drop(op);
            return material_error(QH_ENOMEM);
        }
        status = begin_message(call, op->digest, library_context(), call->key->pkey);
    } else {
        status = begin_message(call, op->digest, NULL, NULL);
    }
    if (status != 1) {
        key_op_drop(op);
        return material_error(QH_ESYSTEM);
    }
    *ret_ctx = op->digest;
    return QH_OK;
}

static enum qh_err sign_eddsa(const struct mech_call *call, uint8_t *out, size_t room,
                              size_t *ret_size)
{
    size_t size = 2 * call->key->size;
    EVP_MD_CTX *ctx;
    enum qh_err err;

    if (room < size) {
        return QH_EROOM;
    }
    err = take_message_context(call, &ctx);
    if (err != QH_OK) {
        return err;
    }
    if (EVP_DigestSign(ctx, out, &size, call->data.base, call->data.size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    *ret_size = size;
    return QH_OK;
}

static enum qh_err verify_eddsa(const struct mech_call *call, struct bytes signature)
{
    EVP_MD_CTX *ctx;
    enum qh_err err;

    if (signature.size != 2 * call->key->size) {
        return QH_ESIGNATURESIZE;
    }
    err = take_message_context(call, &ctx);
    if (err != QH_OK) {
        return err;
    }
    if (EVP_DigestVerify(ctx, signature.base, signature.size, call->data.base, call->data.size) !=
        1) {
        return material_error(QH_ESIGNATURE);
    }
    return QH_OK;
}

const struct mech_family mech_ecdsa = {.make = sign_ecdsa, .verify = verify_ecdsa};
const struct mech_family mech_eddsa = {.make = sign_eddsa, .verify = verify_eddsa};
