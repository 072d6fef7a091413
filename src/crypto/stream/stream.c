/* Runs multi-part uses of keys. This file has the common code and the simple kinds. */
#include "crypto/stream/stream.h"

#include <openssl/obj_mac.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/mech/mech_private.h"
#include "crypto/stream/stream_private.h"

/* ---- all data at once ---- */

/* Sign or verify @data with the mechanism's own family. */
static enum qh_err conclude(const struct mech_call *call, struct bytes data, struct bytes signature,
                            struct mech_stream_output *output)
{
    const struct mech_family *family = mech_family_of(call->info);
    struct mech_call last = *call;

    last.data = data;
    return call->use == KEY_VERIFY ? family->verify(&last, signature)
                                   : family->make(&last, output->out, output->room, &output->size);
}

static enum qh_err begin_hash(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature)
{
    (void)signature;
    return mech_digest_new(call->info->digest, &state->digest);
}

enum qh_err mech_stream_feed_hash(struct mech_stream *state, const struct mech_call *call,
                                  struct mech_stream_output *output)
{
    (void)output;
    return mech_digest_update(state->digest, call->data);
}

static enum qh_err end_hash(struct mech_stream *state, const struct mech_call *call,
                            struct bytes signature, struct mech_stream_output *output)
{
    uint8_t hash[MECH_DIGEST_SIZE_MAX];
    size_t size = 0;
    enum qh_err err = mech_digest_final(state->digest, hash, &size);

    return err == QH_OK ? conclude(call, (struct bytes){hash, size}, signature, output) : err;
}

static const struct mech_stream_kind kind_hash = {1, begin_hash, mech_stream_feed_hash, end_hash};

static enum qh_err begin_kept(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature)
{
    (void)call;
    (void)signature;
    if (state->size > USE_KEPT_SIZE_MAX) {
        return QH_EDATASIZE;
    }
    state->kept_size = (size_t)state->size;
    state->kept = malloc(state->kept_size + 1);
    return state->kept != NULL ? QH_OK : QH_ENOMEM;
}

static enum qh_err feed_kept(struct mech_stream *state, const struct mech_call *call,
                             struct mech_stream_output *output)
{
    (void)output;
    if (call->data.size > 0) {
        memcpy(state->kept + state->offset, call->data.base, call->data.size);
    }
    return QH_OK;
}

static enum qh_err end_kept(struct mech_stream *state, const struct mech_call *call,
                            struct bytes signature, struct mech_stream_output *output)
{
    return conclude(call, (struct bytes){state->kept, state->kept_size}, signature, output);
}

/* Ed448 keeps the whole message. Like Ed25519 it needs two passes, but neither OpenSSL nor
 * libsodium exposes its primitives. */
static const struct mech_stream_kind kind_kept = {1, begin_kept, feed_kept, end_kept};

/* ---- which kind ---- */

static bool is_ed25519(const struct key *key)
{
    return key->curve != NULL && key->curve->nid == NID_ED25519;
}

/* Returns NULL if the mechanism needs all data at once. */
static const struct mech_stream_kind *kind_of(const struct mech_call *call)
{
    if (mech_hashes_first(call->info)) {
        return &kind_hash;
    }
    if (mech_mac_size(call->info->type) > 0) {
        return key_hash_of_hmac(call->info->type) != NULL ? &mech_stream_hmac : &mech_stream_cmac;
    }
    switch (call->info->type) {
    case CKM_EDDSA:
        if (!is_ed25519(call->key)) {
            return &kind_kept;
        }
        return call->use == KEY_VERIFY ? &mech_stream_ed25519_verify : &mech_stream_ed25519_sign;
    case CKM_AES_GCM:
        return call->use == KEY_ENCRYPT ? &mech_stream_gcm_encrypt : &mech_stream_gcm_decrypt;
    default:
        return NULL;
    }
}

uint64_t mech_stream_size_max(const struct mech_info *info, CK_FLAGS flag)
{
    if (mech_hashes_first(info) || mech_mac_size(info->type) > 0 || info->type == CKM_EDDSA) {
        return UINT64_MAX;
    }
    if (info->type != CKM_AES_GCM) {
        return USE_DATA_SIZE_MAX;
    }
    return flag == CKF_DECRYPT ? USE_GCM_SIZE_MAX + MECH_STREAM_TAG_SIZE_MAX : USE_GCM_SIZE_MAX;
}

size_t mech_stream_kept_size(const struct key *key, const struct mech_stream_use *use)
{
    return use->params->type == CKM_EDDSA && !is_ed25519(key) && use->size <= USE_KEPT_SIZE_MAX
               ? (size_t)use->size
               : 0;
}

/* ---- parts ---- */

static enum qh_err open_call(struct key *key, const struct mech_stream_use *use, struct bytes part,
                             struct mech_call *ret_call)
{
    enum key_use key_use = use->flag == CKF_SIGN      ? KEY_SIGN
                           : use->flag == CKF_VERIFY  ? KEY_VERIFY
                           : use->flag == CKF_ENCRYPT ? KEY_ENCRYPT
                                                      : KEY_DECRYPT;

    return mech_begin(key, use->params, use->flag, key_use, part, ret_call);
}

QH_RESULT mech_stream_begin(struct key *key, const struct mech_stream_use *use,
                            struct mech_stream **ret_long)
{
    struct mech_call call;
    const struct mech_stream_kind *kind;
    struct mech_stream *state;
    enum qh_err err = open_call(key, use, (struct bytes){NULL, 0}, &call);

    if (err != QH_OK) {
        return err;
    }
    kind = kind_of(&call);
    if (kind == NULL || use->size > mech_stream_size_max(call.info, use->flag)) {
        return use->flag == CKF_DECRYPT ? QH_ECIPHERTEXTSIZE : QH_EDATASIZE;
    }
    state = calloc(1, sizeof *state);
    if (state == NULL) {
        return QH_ENOMEM;
    }
    state->kind = kind;
    state->size = use->size;
    err = kind->begin(state, &call, use->signature);
    if (err != QH_OK) {
        mech_stream_free(state);
        return err;
    }
    *ret_long = state;
    return QH_OK;
}

void mech_stream_free(struct mech_stream *state)
{
    if (state == NULL) {
        return;
    }
    EVP_MAC_CTX_free(state->mac);
    EVP_CIPHER_CTX_free(state->cipher);
    mech_digest_free(state->digest);
    mech_digest_free(state->second);
    if (state->kept != NULL) {
        sodium_memzero(state->kept, state->kept_size);
    }
    free(state->kept);
    sodium_memzero(state, sizeof *state);
    free(state);
}

bool mech_stream_awaits(const struct mech_stream *state, unsigned pass, uint64_t offset)
{
    return state->pass == pass && state->offset == offset;
}

size_t mech_stream_room(const struct mech_stream *state, const struct key *key,
                        const struct mech_stream_use *use, size_t part_size)
{
    switch (use->flag) {
    case CKF_SIGN:
        return mech_signature_size(key, use->params);
    case CKF_ENCRYPT:
        return part_size + MECH_STREAM_TAG_SIZE_MAX;
    case CKF_DECRYPT:
        return state->pass + 1 < state->kind->passes ? 0 : part_size;
    default:
        return 0;
    }
}

QH_RESULT mech_stream_feed(struct mech_stream *state, struct key *key,
                           const struct mech_stream_use *use, struct bytes part,
                           struct mech_stream_output *output, enum mech_stream_next *ret_next)
{
    uint64_t left = state->size - state->offset;
    struct mech_call call;
    enum qh_err err = open_call(key, use, part, &call);

    QH_ASSERT(part.size == (left < MECH_STREAM_PART_SIZE ? left : MECH_STREAM_PART_SIZE));
    output->size = 0;
    if (err == QH_OK) {
        err = state->kind->feed(state, &call, output);
    }
    if (err != QH_OK) {
        return err;
    }
    state->offset += part.size;
    if (state->offset < state->size) {
        *ret_next = MECH_STREAM_NEXT_PART;
        return QH_OK;
    }
    err = state->kind->end(state, &call, use->signature, output);
    if (err != QH_OK) {
        return err;
    }
    state->pass++;
    state->offset = 0;
    *ret_next = state->pass < state->kind->passes ? MECH_STREAM_NEXT_PASS : MECH_STREAM_NEXT_NONE;
    return QH_OK;
}
