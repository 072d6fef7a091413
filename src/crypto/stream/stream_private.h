/* The kinds of uses in parts, which only mech_stream*.c share. */
#ifndef QH_CRYPTO_STREAM_STREAM_PRIVATE_H
#define QH_CRYPTO_STREAM_STREAM_PRIVATE_H

#include "crypto/mech/mech_private.h"
#include "crypto/stream/stream.h"

#define MECH_STREAM_TAG_SIZE_MAX 16u
#define MECH_STREAM_POINT_SIZE 32u /* bytes, of Ed25519 */

struct mech_stream {
    const struct mech_stream_kind *kind;
    uint64_t size;   /* bytes of all the data */
    uint64_t offset; /* of the next part */
    unsigned pass;   /* of the next part */

    /* Each kind uses some of these. */
    EVP_MAC_CTX *mac;
    EVP_CIPHER_CTX *cipher;
    struct mech_digest *digest;
    struct mech_digest *second; /* HMAC: the outer hash; Ed25519: of R, public key and data */
    uint8_t point[MECH_STREAM_POINT_SIZE]; /* Ed25519: R */
    uint8_t tag[MECH_STREAM_TAG_SIZE_MAX];
    uint8_t hash_key[32]; /* GCM: of the hashes in @kept */
    uint8_t *kept;        /* Ed448: the data; GCM: a hash of each part */
    size_t kept_size;
};

/* The functions of a kind. @call has the thread's key and the data of the part. */
struct mech_stream_kind {
    unsigned passes;
    enum qh_err (*begin)(struct mech_stream *state, const struct mech_call *call,
                         struct bytes signature);
    enum qh_err (*feed)(struct mech_stream *state, const struct mech_call *call,
                        struct mech_stream_output *output);
    /* After the last part of each pass. */
    enum qh_err (*end)(struct mech_stream *state, const struct mech_call *call,
                       struct bytes signature, struct mech_stream_output *output);
};

/* Add the part to the stream's first digest. */
enum qh_err mech_stream_feed_hash(struct mech_stream *state, const struct mech_call *call,
                                  struct mech_stream_output *output);

extern const struct mech_stream_kind mech_stream_hmac, mech_stream_cmac, mech_stream_gcm_encrypt,
    mech_stream_gcm_decrypt, mech_stream_ed25519_sign, mech_stream_ed25519_verify;

#endif
