/* AES-GCM on data in parts. Decryption reads the ciphertext twice, because no plaintext may come
 * out before the tag was checked. The first pass notes a keyed hash of each part, and the second
 * pass decrypts a part only if it still has that hash. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/key/material.h"
#include "crypto/stream/stream_private.h"

#define PART_HASH_SIZE crypto_generichash_BYTES_MIN /* 16 bytes */
#define SCRATCH_SIZE 4096u /* bytes that are decrypted at a time and discarded */

static enum qh_err check(const struct mech_params *params)
{
    return mech_is_gcm(params->iv.size, params->tag_bits) &&
                   params->aad.size <= MECH_CIPHER_SIZE_MAX
               ? QH_OK
               : QH_EPARAMETER;
}

static size_t tag_size(const struct mech_call *call)
{
    return call->params->tag_bits / 8;
}

/* Open a context at the start of the data, replacing any previous context. */
static enum qh_err open_cipher(struct mech_stream *state, const struct mech_call *call)
{
    enum qh_err err = mech_cipher_open(call, call->params->iv, NULL, &state->cipher);

    return err == QH_OK ? mech_cipher_update(state->cipher, call->params->aad, NULL) : err;
}

/* ---- encryption ---- */

static enum qh_err begin_encrypt(struct mech_stream *state, const struct mech_call *call,
                                 struct bytes signature)
{
    enum qh_err err = check(call->params);

    (void)signature;
    return err == QH_OK ? open_cipher(state, call) : err;
}

static enum qh_err feed_encrypt(struct mech_stream *state, const struct mech_call *call,
                                struct mech_stream_output *output)
{
    QH_ASSERT(output->room >= call->data.size);
    output->size = call->data.size;
    return mech_cipher_update(state->cipher, call->data, output->out);
}

static enum qh_err end_encrypt(struct mech_stream *state, const struct mech_call *call,
                               struct bytes signature, struct mech_stream_output *output)
{
    uint8_t unused[MECH_STREAM_TAG_SIZE_MAX];
    int size = 0;

    (void)signature;
    QH_ASSERT(output->room - output->size >= tag_size(call));
    if (EVP_CipherFinal_ex(state->cipher, unused, &size) != 1 ||
        EVP_CIPHER_CTX_ctrl(state->cipher, EVP_CTRL_AEAD_GET_TAG, (int)tag_size(call),
                            output->out + output->size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    output->size += tag_size(call);
    return QH_OK;
}

const struct mech_stream_kind mech_stream_gcm_encrypt = {1, begin_encrypt, feed_encrypt,
                                                         end_encrypt};

/* ---- decryption ---- */

static enum qh_err begin_decrypt(struct mech_stream *state, const struct mech_call *call,
                                 struct bytes signature)
{
    enum qh_err err = check(call->params);

    (void)signature;
    if (err != QH_OK) {
        return err;
    }
    if (state->size < tag_size(call)) {
        return QH_ECIPHERTEXTSIZE;
    }
    state->kept_size = (size_t)(state->size / MECH_STREAM_PART_SIZE + 1) * PART_HASH_SIZE;
    state->kept = calloc(1, state->kept_size);
    if (state->kept == NULL) {
        return QH_ENOMEM;
    }
    randombytes_buf(state->hash_key, sizeof state->hash_key);
    return open_cipher(state, call);
}

/* Return the ciphertext in this part, and save any bytes of the tag that follow it. */
static struct bytes split_tag(struct mech_stream *state, const struct mech_call *call)
{
    uint64_t tag_offset = state->size - tag_size(call);
    struct bytes data = call->data;
    size_t before;

    if (state->offset + data.size <= tag_offset) {
        return data;
    }
    before = tag_offset > state->offset ? (size_t)(tag_offset - state->offset) : 0;
    memcpy(state->tag + (state->offset + before - tag_offset), data.base + before,
           data.size - before);
    data.size = before;
    return data;
}

/* Decrypt only to compute the tag, and discard the plaintext. */
static enum qh_err authenticate(struct mech_stream *state, struct bytes data)
{
    uint8_t scratch[SCRATCH_SIZE];
    enum qh_err err = QH_OK;

    for (size_t at = 0; at < data.size && err == QH_OK; at += sizeof scratch) {
        size_t left = data.size - at;

        err = mech_cipher_update(
            state->cipher,
            (struct bytes){data.base + at, left < sizeof scratch ? left : sizeof scratch}, scratch);
    }
    sodium_memzero(scratch, sizeof scratch);
    return err;
}

static enum qh_err feed_decrypt(struct mech_stream *state, const struct mech_call *call,
                                struct mech_stream_output *output)
{
    uint8_t *known = state->kept + state->offset / MECH_STREAM_PART_SIZE * PART_HASH_SIZE;
    uint8_t hash[PART_HASH_SIZE];
    struct bytes data = split_tag(state, call);

    (void)crypto_generichash(hash, sizeof hash, data.base, data.size, state->hash_key,
                             sizeof state->hash_key);
    if (state->pass == 0) {
        memcpy(known, hash, sizeof hash);
        return authenticate(state, data);
    }
    if (sodium_memcmp(known, hash, sizeof hash) != 0) {
        return QH_ECIPHERTEXT;
    }
    QH_ASSERT(output->room >= data.size);
    output->size = data.size;
    return mech_cipher_update(state->cipher, data, output->out);
}

static enum qh_err end_decrypt(struct mech_stream *state, const struct mech_call *call,
                               struct bytes signature, struct mech_stream_output *output)
{
    uint8_t unused[MECH_STREAM_TAG_SIZE_MAX];
    int size = 0;

    (void)signature;
    (void)output;
    if (state->pass > 0) {
        return QH_OK;
    }
    if (EVP_CIPHER_CTX_ctrl(state->cipher, EVP_CTRL_AEAD_SET_TAG, (int)tag_size(call),
                            state->tag) != 1) {
        return material_error(QH_ESYSTEM);
    }
    if (EVP_CipherFinal_ex(state->cipher, unused, &size) != 1) {
        return material_error(QH_ECIPHERTEXT);
    }
    return open_cipher(state, call);
}

const struct mech_stream_kind mech_stream_gcm_decrypt = {2, begin_decrypt, feed_decrypt,
                                                         end_decrypt};
