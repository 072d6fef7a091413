/* HMAC and CMAC. */

#include <openssl/core_names.h>
#include <openssl/params.h>
#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

#define CMAC_AES_SIZE 16u
#define CMAC_DES_SIZE 8u

size_t mech_mac_size(CK_MECHANISM_TYPE type)
{
    const struct key_hash *hash = key_hash_of_hmac(type);

    if (hash != NULL) {
        return hash->size;
    }
    return type == CKM_AES_CMAC ? CMAC_AES_SIZE : type == CKM_DES3_CMAC ? CMAC_DES_SIZE : 0;
}

static const char *cmac_cipher(const struct key *key)
{
    static const char *const aes[] = {"AES-128-CBC", "AES-192-CBC", "AES-256-CBC"};

    return key->type == CKK_DES3 ? "DES-EDE3-CBC" : aes[key->size / 8 - 2];
}

/* @name is the value of the MAC's one @parameter. */
static enum qh_err open_mac(const char *kind, const char *parameter, const char *name,
                            EVP_MAC_CTX **mac)
{
    /* OpenSSL only reads the name, but its parameter is not const. */
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_utf8_string(parameter, (char *)(uintptr_t)name, 0),
        OSSL_PARAM_construct_end()};
    SCOPED_BY(EVP_MAC_free) EVP_MAC *algorithm = EVP_MAC_fetch(library_context(), kind, NULL);

    *mac = algorithm == NULL ? NULL : EVP_MAC_CTX_new(algorithm);
    return *mac != NULL && EVP_MAC_CTX_set_params(*mac, params) == 1 ? QH_OK
                                                                     : material_error(QH_ENOMEM);
}

enum qh_err mech_hmac_open(const struct key_hash *hash, EVP_MAC_CTX **mac)
{
    return open_mac("HMAC", OSSL_MAC_PARAM_DIGEST, hash->name, mac);
}

enum qh_err mech_mac_begin(const struct key *key, CK_MECHANISM_TYPE type, EVP_MAC_CTX **ret_ctx)
{
    const struct key_hash *hash = key_hash_of_hmac(type);
    EVP_MAC_CTX *ctx = NULL;
    enum qh_err err = hash != NULL
                          ? mech_hmac_open(hash, &ctx)
                          : open_mac("CMAC", OSSL_MAC_PARAM_CIPHER, cmac_cipher(key), &ctx);

    if (err == QH_OK && EVP_MAC_init(ctx, secret_view(key->secret), key->size, NULL) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    if (err != QH_OK) {
        EVP_MAC_CTX_free(ctx);
        return err;
    }
    *ret_ctx = ctx;
    return QH_OK;
}

static enum qh_err compute(const struct mech_call *call, uint8_t ret_mac[MECH_DIGEST_SIZE_MAX])
{
    struct key_op_id id = {.use = KEY_SIGN, .type = call->info->type}; /* also for verifying */
    struct key_op *op = key_op_find(call->key, &id);
    size_t size;
    enum qh_err err = QH_OK;

    if (op == NULL) {
        op = key_op_make(call->key, &id);
        err = mech_mac_begin(call->key, call->info->type, &op->mac);
    } else if (EVP_MAC_init(op->mac, NULL, 0, NULL) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    if (err == QH_OK && (EVP_MAC_update(op->mac, call->data.base, call->data.size) != 1 ||
                         EVP_MAC_final(op->mac, ret_mac, &size, MECH_DIGEST_SIZE_MAX) != 1)) {
        err = material_error(QH_ESYSTEM);
    }
    if (err != QH_OK) {
        key_op_drop(op);
        return err;
    }
    QH_ASSERT(size == mech_mac_size(call->info->type));
    return QH_OK;
}

static enum qh_err sign(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    size_t size = mech_mac_size(call->info->type);
    uint8_t mac[MECH_DIGEST_SIZE_MAX];
    enum qh_err err;

    if (room < size) {
        return QH_EROOM;
    }
    err = compute(call, mac);
    if (err != QH_OK) {
        return err;
    }
    memcpy(out, mac, size);
    sodium_memzero(mac, sizeof mac); /* in a derivation, the MAC is a key */
    *ret_size = size;
    return QH_OK;
}

static enum qh_err verify(const struct mech_call *call, struct bytes signature)
{
    size_t size = mech_mac_size(call->info->type);
    uint8_t mac[MECH_DIGEST_SIZE_MAX];
    enum qh_err err;

    if (signature.size != size) {
        return QH_ESIGNATURESIZE;
    }
    err = compute(call, mac);
    if (err == QH_OK && sodium_memcmp(mac, signature.base, size) != 0) {
        err = QH_ESIGNATURE;
    }
    sodium_memzero(mac, sizeof mac); /* after a mismatch, the correct MAC is a secret */
    return err;
}

const struct mech_family mech_mac = {.make = sign, .verify = verify};
