/* Uses a key on more data than fits into one request. The data comes in parts, and little is kept
 * between them. Some uses read the data twice:
 *
 *                                        first pass                second pass
 *   HMAC, CMAC, mechanisms that hash     signs or verifies         -
 *   EdDSA verifies; Ed448                signs or verifies         -
 *   Ed25519 signs                        makes R                   makes S
 *   GCM encrypts                         gives the ciphertext      -
 *   GCM decrypts                         checks the tag            gives the plaintext
 *
 * The second pass must read the same data. Otherwise two signatures with the same R would reveal
 * the private key, and the caller would get plaintext that no tag has authenticated. Therefore this
 * is checked before any output.
 *
 * Thread: one at a time. The key belongs to a thread, so each part comes with a key of its own, and
 * all of them are the same key. */
#ifndef QH_CRYPTO_STREAM_STREAM_H
#define QH_CRYPTO_STREAM_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "crypto/mech/mech.h"

#define MECH_STREAM_PART_SIZE USE_DATA_SIZE_MAX /* bytes of each part but the last */

/* The parameters of a use. They must be the same for each part. */
struct mech_stream_use {
    const struct mech_params *params;
    CK_FLAGS flag;          /* CKF_SIGN, CKF_VERIFY, CKF_ENCRYPT or CKF_DECRYPT */
    uint64_t size;          /* bytes of all the data; with GCM's tag */
    struct bytes signature; /* CKF_VERIFY */
};

enum mech_stream_next {
    MECH_STREAM_NEXT_PART,
    MECH_STREAM_NEXT_PASS, /* the first part, for the second pass */
    MECH_STREAM_NEXT_NONE  /* the use is complete */
};

struct mech_stream;

/* How much data the mechanism takes in parts. It is UINT64_MAX if there is no limit, and
 * USE_DATA_SIZE_MAX if the mechanism needs everything at once. EdDSA has no limit here, but a key
 * on Ed448 takes USE_KEPT_SIZE_MAX bytes. */
uint64_t mech_stream_size_max(const struct mech_info *info, CK_FLAGS flag);

/* Bytes of data that the use keeps, because the mechanism needs them at once; else 0. */
size_t mech_stream_kept_size(const struct key *key, const struct mech_stream_use *use);

/* Errors: those that mech.h has for the use; QH_EDATASIZE and QH_ECIPHERTEXTSIZE also if the
 *         mechanism does not take so much data.
 * Owns:   mech_stream_free(), which wipes it. */
QH_RESULT mech_stream_begin(struct key *key, const struct mech_stream_use *use,
                            struct mech_stream **ret_long);
void mech_stream_free(struct mech_stream *state); /* NULL is allowed */

/* Does the next part begin at @offset of this @pass? */
bool mech_stream_awaits(const struct mech_stream *state, unsigned pass, uint64_t offset);

/* Where the output of a part goes. */
struct mech_stream_output {
    uint8_t *out;
    size_t room; /* mech_stream_room() */
    size_t size; /* bytes written */
};
size_t mech_stream_room(const struct mech_stream *state, const struct key *key,
                        const struct mech_stream_use *use, size_t part_size);

/* Process the next part: MECH_STREAM_PART_SIZE bytes, or the rest. The caller has checked its
 * position with mech_stream_awaits(). After an error the use has ended. Errors: those that mech.h
 * has for the use, and QH_EDATA or QH_ECIPHERTEXT if the second pass has read other data than the
 * first. */
QH_RESULT mech_stream_feed(struct mech_stream *state, struct key *key,
                           const struct mech_stream_use *use, struct bytes part,
                           struct mech_stream_output *output, enum mech_stream_next *ret_next);

#endif
