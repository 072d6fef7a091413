/* The steps that the modes of AES and triple DES share: OpenSSL's contexts, and CBC's padding. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

#define BLOCK_SIZE_MAX 16u

/* Mechanisms of one mode share a context, because OpenSSL does not do the padding. */
static const struct mode {
    CK_MECHANISM_TYPE type, shared;
    const char *name; /* the end of OpenSSL's name */
    bool whole_blocks;
} modes[] = {
    {CKM_AES_GCM, CKM_AES_GCM, "GCM", false},
    {CKM_AES_CCM, CKM_AES_CCM, "CCM", false},
    {CKM_AES_CTR, CKM_AES_CTR, "CTR", false},
    {CKM_AES_ECB, CKM_AES_ECB, "ECB", true},
    {CKM_AES_CBC, CKM_AES_CBC, "CBC", true},
    {CKM_AES_CBC_PAD, CKM_AES_CBC, "CBC", true},
    {CKM_AES_KEY_WRAP, CKM_AES_KEY_WRAP, "WRAP", false},
    {CKM_AES_KEY_WRAP_KWP, CKM_AES_KEY_WRAP_KWP, "WRAP-PAD", false},
    {CKM_AES_KEY_WRAP_PAD, CKM_AES_KEY_WRAP_KWP, "WRAP-PAD", false},
    {CKM_DES3_ECB, CKM_DES3_ECB, "ECB", true},
    {CKM_DES3_CBC, CKM_DES3_CBC, "CBC", true},
    {CKM_DES3_CBC_PAD, CKM_DES3_CBC, "CBC", true},
};

static const struct mode *mode_of(const struct mech_call *call)
{
    size_t i = 0;

    while (modes[i].type != call->info->type) {
        i++;
        QH_ASSERT(i < sizeof modes / sizeof modes[0]);
    }
    return &modes[i];
}

enum qh_err mech_cipher_open(const struct mech_call *call, struct bytes iv, uint8_t *ccm_tag,
                             EVP_CIPHER_CTX **ctx)
{
    SCOPED_BY(EVP_CIPHER_free) EVP_CIPHER *cipher = NULL;
    const struct mode *mode = mode_of(call);
    int encrypting = call->use == KEY_ENCRYPT, tag_size = (int)(call->params->tag_bits / 8);
    char name[48];

    if (call->key->type == CKK_DES3) {
        (void)snprintf(name, sizeof name, "DES-EDE3-%s", mode->name);
    } else {
        (void)snprintf(name, sizeof name, "AES-%u-%s", call->key->bits, mode->name);
    }
    cipher = EVP_CIPHER_fetch(library_context(), name, NULL);
    EVP_CIPHER_CTX_free(*ctx);
    *ctx = EVP_CIPHER_CTX_new();
    if (cipher == NULL || *ctx == NULL) {
        return material_error(QH_ENOMEM);
    }
    EVP_CIPHER_CTX_set_flags(*ctx, EVP_CIPHER_CTX_FLAG_WRAP_ALLOW);
    /* OpenSSL's padding would hold back the last block of ECB and CBC decryption. Turn it off only
     * there, because OpenSSL reapplies the setting with each IV, which costs a fifth of GCM's time
     * for 1 KiB. */
    if (EVP_CipherInit_ex2(*ctx, cipher, NULL, NULL, encrypting, NULL) != 1 ||
        ((call->info->traits & MECH_TAGGED) != 0 &&
         EVP_CIPHER_CTX_ctrl(*ctx, EVP_CTRL_AEAD_SET_IVLEN, (int)iv.size, NULL) != 1) ||
        (mode->type == CKM_AES_CCM &&
         EVP_CIPHER_CTX_ctrl(*ctx, EVP_CTRL_AEAD_SET_TAG, tag_size, ccm_tag) != 1) ||
        EVP_CipherInit_ex2(*ctx, NULL, secret_view(call->key->secret), iv.base, encrypting, NULL) !=
            1 ||
        (mode->whole_blocks && !encrypting && EVP_CIPHER_CTX_set_padding(*ctx, 0) != 1)) {
        return material_error(QH_ESYSTEM);
    }
    return QH_OK;
}

enum qh_err mech_cipher_take(const struct mech_call *call, struct bytes iv,
                             EVP_CIPHER_CTX **ret_ctx)
{
    struct key_op_id id = {.use = call->use, .type = mode_of(call)->shared, .size = iv.size};
    struct key_op *op = key_op_find(call->key, &id);
    enum qh_err err = QH_OK;

    if (op == NULL) {
        op = key_op_make(call->key, &id);
        err = mech_cipher_open(call, iv, NULL, &op->cipher);
    } else if (EVP_CipherInit_ex2(op->cipher, NULL, NULL, iv.base, call->use == KEY_ENCRYPT,
                                  NULL) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    if (err != QH_OK) {
        key_op_drop(op);
        return err;
    }
    *ret_ctx = op->cipher;
    return QH_OK;
}

enum qh_err mech_cipher_update(EVP_CIPHER_CTX *ctx, struct bytes data, uint8_t *out)
{
    int size = 0;

    if (data.size > 0 && (EVP_CipherUpdate(ctx, out, &size, data.base, (int)data.size) != 1 ||
                          (size_t)size != data.size)) {
        return material_error(QH_ESYSTEM);
    }
    return QH_OK;
}

static enum qh_err run(const struct mech_call *call, struct bytes iv, struct bytes data,
                       uint8_t *out)
{
    EVP_CIPHER_CTX *ctx = NULL;
    enum qh_err err = mech_cipher_take(call, iv, &ctx);

    return err == QH_OK ? mech_cipher_update(ctx, data, out) : err;
}

enum qh_err mech_cipher_run(const struct mech_call *call, struct bytes iv, uint8_t *out,
                            size_t room, size_t *ret_size)
{
    enum qh_err err = room < call->data.size ? QH_EROOM : run(call, iv, call->data, out);

    if (err == QH_OK) {
        *ret_size = call->data.size;
    }
    return err;
}

size_t mech_block_unpad(const uint8_t *block, unsigned size)
{
    unsigned count = block[size - 1];
    unsigned wrong = (count - 1) & ~(size - 1); /* not 1 to @size */

    for (unsigned i = 0; i < size; i++) {
        unsigned in_padding = (size - 1 - i - count) >> 31;

        wrong |= (0u - in_padding) & (block[i] ^ count);
    }
    return wrong != 0 ? size : size - count;
}

/* Decrypt the last block first, because its padding gives the output size and decides whether any
 * output may be released. */
enum qh_err mech_cipher_decrypt_padded(const struct mech_call *call, uint8_t *out, size_t room,
                                       size_t *ret_size)
{
    struct bytes iv = call->params->iv, before = iv;
    size_t block_size = iv.size, whole = call->data.size - block_size, rest = 0;
    uint8_t last[BLOCK_SIZE_MAX] = {0};
    enum qh_err err;

    if (call->data.size == 0 || call->data.size % block_size != 0) {
        return QH_ECIPHERTEXTSIZE;
    }
    if (whole > 0) {
        before.base = call->data.base + whole - block_size;
    }
    err = run(call, before, (struct bytes){call->data.base + whole, block_size}, last);
    if (err == QH_OK) {
        rest = mech_block_unpad(last, (unsigned)block_size);
        err = rest == block_size ? QH_ECIPHERTEXT : room < whole + rest ? QH_EROOM : QH_OK;
    }
    if (err == QH_OK) {
        err = run(call, iv, (struct bytes){call->data.base, whole}, out);
    }
    if (err == QH_OK) {
        memcpy(out + whole, last, rest);
        *ret_size = whole + rest;
    }
    sodium_memzero(last, sizeof last);
    return err;
}
