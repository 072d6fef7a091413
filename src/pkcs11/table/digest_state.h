/* The digests that C_GetOperationState has saved for C_SetOperationState.
 *
 * OpenSSL does not export the state of a hash. Therefore the module keeps a copy of the digest, and
 * the application's "state" is a random name for the copy, which is valid in this process and in
 * its children until C_Finalize. Thread: the module's lock. */
#ifndef QH_PKCS11_TABLE_DIGEST_STATE_H
#define QH_PKCS11_TABLE_DIGEST_STATE_H

#include "base/cryptoki.h"
#include "crypto/mech/mech.h"

#define DIGEST_STATES_MAX 1024u
#define DIGEST_STATE_SIZE 32u /* bytes */

struct digest_state {
    uint8_t name[DIGEST_STATE_SIZE];
    CK_MECHANISM_TYPE type;
    struct mech_digest *digest;
};

/* Save @state in place of the oldest one.
 * Owns: takes over state->digest; the caller frees the returned digest, which may be NULL, with
 *       mech_digest_free(). */
struct mech_digest *digest_state_put(const struct digest_state *state);
/* NULL if there is none. Owns: valid until the lock is released. */
const struct digest_state *digest_state_find(const uint8_t name[DIGEST_STATE_SIZE]);
void digest_state_clear(void);

#endif
