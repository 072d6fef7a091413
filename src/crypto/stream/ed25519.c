/* Ed25519 on data in parts (RFC 8032, 5.1.6 and 5.1.7), for messages that are too long for
 * OpenSSL's one call. Signing hashes the message twice: for R, and for the scalar S that depends on
 * R. */
#include <sodium.h>
#include <string.h>

#include "crypto/key/material.h"
#include "crypto/stream/stream_private.h"

#define SCALAR_SIZE 32u
#define SIGNATURE_SIZE (MECH_STREAM_POINT_SIZE + SCALAR_SIZE)

_Static_assert(crypto_core_ed25519_BYTES == MECH_STREAM_POINT_SIZE, "a point has 32 bytes");
_Static_assert(crypto_core_ed25519_SCALARBYTES == SCALAR_SIZE, "a scalar has 32 bytes");

/* Expand the seed into the private scalar and the prefix that is hashed before the message
 * (5.1.5). */
static enum qh_err expand(const struct key *key, struct secret **ret_expanded)
{
    SECRET_SCOPED struct secret *seed = NULL;
    size_t size = SCALAR_SIZE;
    uint8_t *scalar;
    enum qh_err err = secret_new(size, &seed);

    if (err != QH_OK) {
        return err;
    }
    if (EVP_PKEY_get_raw_private_key(key->pkey, secret_bytes(seed), &size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    err = secret_new(crypto_hash_sha512_BYTES, ret_expanded);
    if (err == QH_OK) {
        scalar = secret_bytes(*ret_expanded);
        (void)crypto_hash_sha512(scalar, secret_view(seed), size);
        scalar[0] &= 0xf8;
        scalar[SCALAR_SIZE - 1] &= 0x7f;
        scalar[SCALAR_SIZE - 1] |= 0x40;
    }
    return err;
}

static enum qh_err begin_digest(struct bytes first, struct bytes second,
                                struct mech_digest **ret_digest)
{
    struct mech_digest *digest = NULL;
    enum qh_err err = mech_digest_new(CKM_SHA512, &digest);

    if (err == QH_OK) {
        err = mech_digest_update(digest, first);
    }
    if (err == QH_OK && second.size > 0) {
        err = mech_digest_update(digest, second);
    }
    if (err != QH_OK) {
        mech_digest_free(digest);
        return err;
    }
    mech_digest_free(*ret_digest);
    *ret_digest = digest;
    return QH_OK;
}

/* Begin the hash of the prefix and the message. It gives the secret nonce r, with R = r * B. */
static enum qh_err begin_nonce(struct mech_stream *state, const struct key *key)
{
    SECRET_SCOPED struct secret *expanded = NULL;
    enum qh_err err = expand(key, &expanded);

    return err == QH_OK ? begin_digest((struct bytes){secret_view(expanded) + SCALAR_SIZE,
                                                      crypto_hash_sha512_BYTES - SCALAR_SIZE},
                                       (struct bytes){NULL, 0}, &state->digest)
                        : err;
}

static enum qh_err begin_challenge(struct mech_stream *state, const struct key *key)
{
    uint8_t public[MECH_STREAM_POINT_SIZE];
    size_t size = sizeof public;

    if (EVP_PKEY_get_raw_public_key(key->pkey, public, &size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    return begin_digest((struct bytes){state->point, sizeof state->point},
                        (struct bytes){public, size}, &state->second);
}

/* Finish the hash, and reduce it modulo the order of the base point. */
static enum qh_err end_digest(struct mech_digest *digest, struct secret **ret_scalar)
{
    SECRET_SCOPED struct secret *hash = NULL;
    size_t size;
    enum qh_err err = secret_new(crypto_hash_sha512_BYTES, &hash);

    if (err == QH_OK) {
        err = mech_digest_final(digest, secret_bytes(hash), &size);
    }
    if (err == QH_OK) {
        err = secret_new(SCALAR_SIZE, ret_scalar);
    }
    if (err == QH_OK) {
        crypto_core_ed25519_scalar_reduce(secret_bytes(*ret_scalar), secret_view(hash));
    }
    return err;
}

/* ---- signing ---- */

static enum qh_err begin_sign(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature)
{
    (void)signature;
    return begin_nonce(state, call->key);
}

static enum qh_err feed(struct mech_stream *state, const struct mech_call *call,
                        struct mech_stream_output *output)
{
    enum qh_err err = QH_OK;

    (void)output;
    if (state->digest != NULL) {
        err = mech_digest_update(state->digest, call->data);
    }
    if (err == QH_OK && state->second != NULL) {
        err = mech_digest_update(state->second, call->data);
    }
    return err;
}

/* S = r + k * s. */
static enum qh_err make_scalar(struct mech_stream *state, const struct key *key,
                               const struct secret *nonce, uint8_t ret_scalar[SCALAR_SIZE])
{
    SECRET_SCOPED struct secret *expanded = NULL, *challenge = NULL, *product = NULL;
    enum qh_err err = expand(key, &expanded);

    if (err == QH_OK) {
        err = end_digest(state->second, &challenge);
    }
    if (err == QH_OK) {
        err = secret_new(SCALAR_SIZE, &product);
    }
    if (err == QH_OK) {
        crypto_core_ed25519_scalar_mul(secret_bytes(product), secret_view(challenge),
                                       secret_view(expanded));
        crypto_core_ed25519_scalar_add(ret_scalar, secret_view(product), secret_view(nonce));
    }
    return err;
}

/* The second pass makes R again. It is the same only if the message is the same. */
static enum qh_err end_sign(struct mech_stream *state, const struct mech_call *call,
                            struct bytes signature, struct mech_stream_output *output)
{
    SECRET_SCOPED struct secret *nonce = NULL;
    uint8_t point[MECH_STREAM_POINT_SIZE];
    enum qh_err err = end_digest(state->digest, &nonce);

    (void)signature;
    if (err != QH_OK) {
        return err;
    }
    if (crypto_scalarmult_ed25519_base_noclamp(point, secret_view(nonce)) != 0) {
        return QH_ESYSTEM;
    }
    if (state->pass == 0) {
        memcpy(state->point, point, sizeof point);
        err = begin_nonce(state, call->key);
        return err == QH_OK ? begin_challenge(state, call->key) : err;
    }
    if (sodium_memcmp(point, state->point, sizeof point) != 0) {
        return QH_EDATA;
    }
    if (output->room < SIGNATURE_SIZE) {
        return QH_EROOM;
    }
    err = make_scalar(state, call->key, nonce, output->out + sizeof point);
    if (err == QH_OK) {
        memcpy(output->out, point, sizeof point);
        output->size = SIGNATURE_SIZE;
    }
    return err;
}

const struct mech_stream_kind mech_stream_ed25519_sign = {2, begin_sign, feed, end_sign};

/* ---- verifying ---- */

static enum qh_err begin_verify(struct mech_stream *state, const struct mech_call *call,
                                struct bytes signature)
{
    if (signature.size != SIGNATURE_SIZE) {
        return QH_ESIGNATURESIZE;
    }
    memcpy(state->point, signature.base, sizeof state->point);
    return begin_challenge(state, call->key);
}

static bool is_reduced(const uint8_t scalar[SCALAR_SIZE])
{
    uint8_t wide[2 * SCALAR_SIZE] = {0}, reduced[SCALAR_SIZE];

    memcpy(wide, scalar, SCALAR_SIZE);
    crypto_core_ed25519_scalar_reduce(reduced, wide);
    return sodium_memcmp(reduced, scalar, sizeof reduced) == 0;
}

/* Is R = S * B - k * A? Nothing here is secret. */
static enum qh_err end_verify(struct mech_stream *state, const struct mech_call *call,
                              struct bytes signature, struct mech_stream_output *output)
{
    SECRET_SCOPED struct secret *challenge = NULL;
    uint8_t public[MECH_STREAM_POINT_SIZE], left[MECH_STREAM_POINT_SIZE],
        right[MECH_STREAM_POINT_SIZE];
    const uint8_t *scalar = signature.base + MECH_STREAM_POINT_SIZE;
    size_t size = sizeof public;
    enum qh_err err = end_digest(state->second, &challenge);

    (void)output;
    if (err != QH_OK) {
        return err;
    }
    if (EVP_PKEY_get_raw_public_key(call->key->pkey, public, &size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    if (!is_reduced(scalar) || crypto_scalarmult_ed25519_base_noclamp(left, scalar) != 0 ||
        crypto_scalarmult_ed25519_noclamp(right, secret_view(challenge), public) != 0 ||
        crypto_core_ed25519_sub(left, left, right) != 0 ||
        sodium_memcmp(left, state->point, sizeof left) != 0) {
        return QH_ESIGNATURE;
    }
    return QH_OK;
}

const struct mech_stream_kind mech_stream_ed25519_verify = {1, begin_verify, feed, end_verify};
