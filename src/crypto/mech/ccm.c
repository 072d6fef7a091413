/* AES-CCM (NIST SP 800-38C, RFC 3610). */
#include <sodium.h>
#include <string.h>

#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

#define NONCE_SIZE_MIN 7u
#define NONCE_SIZE_MAX 13u
#define TAG_SIZE_MAX 16u
#define COUNT_SIZE_MAX 15u /* bytes of a block that nonce and data size share */

bool mech_is_ccm(size_t nonce_size, uint64_t tag_bits, uint64_t data_size)
{
    unsigned size_bits;

    if (nonce_size < NONCE_SIZE_MIN || nonce_size > NONCE_SIZE_MAX || tag_bits < 32 ||
        tag_bits > 8 * TAG_SIZE_MAX || tag_bits % 16 != 0) {
        return false;
    }
    size_bits = 8 * (COUNT_SIZE_MAX - (unsigned)nonce_size);
    return size_bits >= 64 || data_size >> size_bits == 0;
}

/* OpenSSL needs the total size, then the additional data, then all data at once. A wrong tag makes
 * the update fail. */
static enum qh_err run(EVP_CIPHER_CTX *ctx, struct bytes aad, struct bytes data, uint8_t *out,
                       enum qh_err refused)
{
    static const uint8_t nothing;
    int size = 0;

    if (EVP_CipherUpdate(ctx, NULL, &size, NULL, (int)data.size) != 1 ||
        (aad.size > 0 && EVP_CipherUpdate(ctx, NULL, &size, aad.base, (int)aad.size) != 1)) {
        return material_error(QH_ESYSTEM);
    }
    return EVP_CipherUpdate(ctx, out, &size, data.size > 0 ? data.base : &nothing,
                            (int)data.size) == 1
               ? QH_OK
               : material_error(refused);
}

static enum qh_err encrypt(const struct mech_call *call, EVP_CIPHER_CTX *ctx, uint8_t *out)
{
    int tag_size = (int)(call->params->tag_bits / 8);
    enum qh_err err = run(ctx, call->params->aad, call->data, out, QH_ESYSTEM);

    if (err == QH_OK &&
        EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, tag_size, out + call->data.size) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    return err;
}

/* Wipe the output if the tag is wrong. */
static enum qh_err decrypt(const struct mech_call *call, EVP_CIPHER_CTX *ctx, uint8_t *out,
                           size_t size)
{
    uint8_t unused[1];
    enum qh_err err = run(ctx, call->params->aad, (struct bytes){call->data.base, size},
                          size > 0 ? out : unused, QH_ECIPHERTEXT);

    if (err != QH_OK && size > 0) {
        sodium_memzero(out, size);
    }
    return err;
}

static enum qh_err make(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    const struct mech_params *params = call->params;
    size_t tag_size = params->tag_bits / 8, data_size = call->data.size, size;
    bool encrypting = call->use == KEY_ENCRYPT;
    enum qh_err wrong_size = encrypting ? QH_EDATASIZE : QH_ECIPHERTEXTSIZE;
    SCOPED_BY(EVP_CIPHER_CTX_free) EVP_CIPHER_CTX *ctx = NULL;
    uint8_t tag[TAG_SIZE_MAX];
    enum qh_err err;

    if (!mech_is_ccm(params->iv.size, params->tag_bits, 0) ||
        params->aad.size > MECH_CIPHER_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    if (data_size > MECH_CIPHER_SIZE_MAX || (!encrypting && data_size < tag_size)) {
        return wrong_size;
    }
    data_size -= encrypting ? 0 : tag_size;
    if (!mech_is_ccm(params->iv.size, params->tag_bits, data_size) ||
        (params->key_bits != 0 && params->key_bits != 8 * data_size)) {
        return wrong_size;
    }
    size = encrypting ? data_size + tag_size : data_size;
    if (room < size) {
        return QH_EROOM;
    }
    if (!encrypting) {
        memcpy(tag, call->data.base + data_size, tag_size);
    }
    /* Each call needs a new context, because OpenSSL fixes the sizes of nonce and tag when it gets
     * the key. */
    err = mech_cipher_open(call, params->iv, encrypting ? NULL : tag, &ctx);
    if (err != QH_OK) {
        return err;
    }
    err = encrypting ? encrypt(call, ctx, out) : decrypt(call, ctx, out, size);
    if (err == QH_OK) {
        *ret_size = size;
    }
    return err;
}

const struct mech_family mech_ccm = {.make = make};
