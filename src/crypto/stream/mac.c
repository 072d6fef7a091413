/* HMAC and CMAC of data in parts. */
#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"
#include "crypto/stream/stream_private.h"

/* Output or compare the finished MAC. Then wipe it, because after a failed verification the correct
 * MAC is a secret. */
static enum qh_err conclude(const struct mech_call *call, uint8_t *mac, size_t size,
                            struct bytes signature, struct mech_stream_output *output)
{
    enum qh_err err = QH_OK;

    if (call->use == KEY_VERIFY) {
        err = sodium_memcmp(mac, signature.base, size) == 0 ? QH_OK : QH_ESIGNATURE;
    } else if (output->room < size) {
        err = QH_EROOM;
    } else {
        memcpy(output->out, mac, size);
        output->size = size;
    }
    sodium_memzero(mac, size);
    return err;
}

static enum qh_err check_size(const struct mech_call *call, struct bytes signature)
{
    return call->use == KEY_VERIFY && signature.size != mech_mac_size(call->info->type)
               ? QH_ESIGNATURESIZE
               : QH_OK;
}

/* ---- HMAC (RFC 2104), as two hashes that have begun with the key ----
 *
 * OpenSSL's HMAC would keep a copy of the key in the secure heap, which has no room for the keys of
 * all streams. */

/* Returns 0 if memory runs out. */
static size_t block_size(const struct key_hash *hash)
{
    SCOPED_BY(EVP_MD_free) EVP_MD *algorithm = EVP_MD_fetch(library_context(), hash->name, NULL);
    int size = algorithm != NULL ? EVP_MD_get_block_size(algorithm) : 0;

    return size > 0 ? (size_t)size : 0;
}

/* Fill @block with the key, or with its hash if the key is longer than a block. */
static enum qh_err fill_block(const struct key *key, const struct key_hash *hash,
                              struct secret *block)
{
    struct mech_digest *digest = NULL;
    size_t size;
    enum qh_err err;

    if (key->size <= secret_size(block)) {
        memcpy(secret_bytes(block), secret_view(key->secret), key->size);
        return QH_OK;
    }
    err = mech_digest_new(hash->type, &digest);
    if (err == QH_OK) {
        err = mech_digest_update(digest, (struct bytes){secret_view(key->secret), key->size});
    }
    if (err == QH_OK) {
        err = mech_digest_final(digest, secret_bytes(block), &size);
    }
    mech_digest_free(digest);
    return err;
}

static enum qh_err begin_hash(const struct key_hash *hash, struct secret *block, uint8_t pad,
                              struct mech_digest **ret_digest)
{
    uint8_t *bytes = secret_bytes(block);
    size_t size = secret_size(block);
    enum qh_err err = mech_digest_new(hash->type, ret_digest);

    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= pad;
    }
    if (err == QH_OK) {
        err = mech_digest_update(*ret_digest, (struct bytes){bytes, size});
    }
    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= pad;
    }
    return err;
}

static enum qh_err begin_hmac(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature)
{
    const struct key_hash *hash = key_hash_of_hmac(call->info->type);
    size_t size = block_size(hash);
    SECRET_SCOPED struct secret *block = NULL;
    enum qh_err err = check_size(call, signature);

    if (err == QH_OK) {
        err = size > 0 ? secret_new(size, &block) : material_error(QH_ENOMEM);
    }
    if (err == QH_OK) {
        err = fill_block(call->key, hash, block);
    }
    if (err == QH_OK) {
        err = begin_hash(hash, block, 0x36, &state->digest);
    }
    if (err == QH_OK) {
        err = begin_hash(hash, block, 0x5c, &state->second);
    }
    return err;
}

static enum qh_err end_hmac(struct mech_stream *state, const struct mech_call *call,
                            struct bytes signature, struct mech_stream_output *output)
{
    uint8_t mac[MECH_DIGEST_SIZE_MAX];
    size_t size = 0;
    enum qh_err err = mech_digest_final(state->digest, mac, &size);

    if (err == QH_OK) {
        err = mech_digest_update(state->second, (struct bytes){mac, size});
    }
    if (err == QH_OK) {
        err = mech_digest_final(state->second, mac, &size);
    }
    return err == QH_OK ? conclude(call, mac, size, signature, output) : err;
}

const struct mech_stream_kind mech_stream_hmac = {1, begin_hmac, mech_stream_feed_hash, end_hmac};

/* ---- CMAC ---- */

static enum qh_err begin_cmac(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature)
{
    enum qh_err err = check_size(call, signature);

    return err == QH_OK ? mech_mac_begin(call->key, call->info->type, &state->mac) : err;
}

static enum qh_err feed_cmac(struct mech_stream *state, const struct mech_call *call,
                             struct mech_stream_output *output)
{
    (void)output;
    return EVP_MAC_update(state->mac, call->data.base, call->data.size) == 1
               ? QH_OK
               : material_error(QH_ESYSTEM);
}

static enum qh_err end_cmac(struct mech_stream *state, const struct mech_call *call,
                            struct bytes signature, struct mech_stream_output *output)
{
    uint8_t mac[MECH_DIGEST_SIZE_MAX];
    size_t size = 0;

    if (EVP_MAC_final(state->mac, mac, &size, sizeof mac) != 1) {
        return material_error(QH_ESYSTEM);
    }
    QH_ASSERT(size == mech_mac_size(call->info->type));
    return conclude(call, mac, size, signature, output);
}

const struct mech_stream_kind mech_stream_cmac = {1, begin_cmac, feed_cmac, end_cmac};
