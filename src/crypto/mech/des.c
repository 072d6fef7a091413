/* Decrypts existing triple DES data, in ECB and in CBC with and without padding. Encryption is not
 * supported. */
#include <sodium.h>
#include <string.h>

#include "crypto/core/library.h"
#include "crypto/key/des.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

#define BLOCK_SIZE DES_BLOCK_SIZE

/* ---- ciphers ---- */

static enum qh_err open_cipher(const struct key *key, bool ecb, EVP_CIPHER_CTX **ret_ctx)
{
    EVP_CIPHER *cipher =
        EVP_CIPHER_fetch(library_context(), ecb ? "DES-EDE3-ECB" : "DES-EDE3-CBC", NULL);
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    enum qh_err err = QH_OK;

    if (cipher == NULL || ctx == NULL) {
        err = material_error(QH_ENOMEM);
    } else if (EVP_DecryptInit_ex2(ctx, cipher, secret_view(key->secret), NULL, NULL) != 1 ||
               EVP_CIPHER_CTX_set_padding(ctx, 0) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    EVP_CIPHER_free(cipher);
    if (err != QH_OK) {
        EVP_CIPHER_CTX_free(ctx); /* wipes */
        return err;
    }
    *ret_ctx = ctx;
    return QH_OK;
}

/* Decrypt whole blocks. @iv is empty for ECB. Both kinds of CBC share a context. */
static enum qh_err open_blocks(const struct mech_call *call, struct bytes iv, struct bytes data,
                               uint8_t *out)
{
    bool ecb = call->info->type == CKM_DES3_ECB;
    struct key_op_id id = {.use = KEY_DECRYPT, .type = ecb ? CKM_DES3_ECB : CKM_DES3_CBC};
    struct key_op *op = key_op_find(call->key, &id);
    int size = 0;
    enum qh_err err = QH_OK;

    if (op == NULL) {
        op = key_op_make(call->key, &id);
        err = open_cipher(call->key, ecb, &op->cipher);
    }
    if (err == QH_OK &&
        (EVP_DecryptInit_ex2(op->cipher, NULL, NULL, ecb ? NULL : iv.base, NULL) != 1 ||
         (data.size > 0 &&
          EVP_DecryptUpdate(op->cipher, out, &size, data.base, (int)data.size) != 1) ||
         (size_t)size != data.size)) {
        err = material_error(QH_ESYSTEM);
    }
    if (err != QH_OK) {
        key_op_drop(op);
    }
    return err;
}

/* Decrypt the last block first, because its padding decides whether any output may be released. */
static enum qh_err decrypt_padded(const struct mech_call *call, uint8_t *out, size_t room,
                                  size_t *ret_size)
{
    struct bytes iv = call->params->iv, before = iv, last = call->data;
    uint8_t block[BLOCK_SIZE];
    size_t whole, rest;
    enum qh_err err;

    if (call->data.size == 0) {
        return QH_ECIPHERTEXTSIZE;
    }
    whole = call->data.size - BLOCK_SIZE;
    last.base += whole;
    last.size = BLOCK_SIZE;
    if (whole > 0) {
        before = (struct bytes){last.base - BLOCK_SIZE, BLOCK_SIZE};
    }
    err = open_blocks(call, before, last, block);
    if (err != QH_OK) {
        return err;
    }
    rest = mech_block_unpad(block, sizeof block);
    if (rest == BLOCK_SIZE) {
        err = QH_ECIPHERTEXT;
    } else if (room < whole + rest) {
        err = QH_EROOM;
    } else {
        err = open_blocks(call, iv, (struct bytes){call->data.base, whole}, out);
    }
    if (err == QH_OK) {
        memcpy(out + whole, block, rest);
        *ret_size = whole + rest;
    }
    sodium_memzero(block, sizeof block);
    return err;
}

static enum qh_err make(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    enum qh_err err;

    if (call->use != KEY_DECRYPT) {
        return QH_EMECHANISM;
    }
    if (call->info->type != CKM_DES3_ECB && call->params->iv.size != BLOCK_SIZE) {
        return QH_EPARAMETER;
    }
    if (call->data.size > MECH_CIPHER_SIZE_MAX || call->data.size % BLOCK_SIZE != 0) {
        return QH_ECIPHERTEXTSIZE;
    }
    if (call->info->type == CKM_DES3_CBC_PAD) {
        return decrypt_padded(call, out, room, ret_size);
    }
    if (room < call->data.size) {
        return QH_EROOM;
    }
    err = open_blocks(call, call->params->iv, call->data, out);
    if (err == QH_OK) {
        *ret_size = call->data.size;
    }
    return err;
}

static size_t output_size(const struct key *key, const struct mech_params *params, size_t data_size)
{
    (void)key;
    (void)params;
    return data_size;
}

const struct mech_family mech_des = {.output_size = output_size, .make = make};
