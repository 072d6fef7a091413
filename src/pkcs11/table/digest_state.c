/* Keeps saved digest states in a ring. See digest_state.h. */
#include "pkcs11/table/digest_state.h"

#include <stddef.h>
#include <string.h>

static struct digest_state states[DIGEST_STATES_MAX];
static size_t next; /* index of the oldest */

struct mech_digest *digest_state_put(const struct digest_state *state)
{
    struct mech_digest *old = states[next].digest;

    states[next] = *state;
    next = (next + 1) % DIGEST_STATES_MAX;
    return old;
}

const struct digest_state *digest_state_find(const uint8_t name[DIGEST_STATE_SIZE])
{
    for (size_t i = 0; i < DIGEST_STATES_MAX; i++) {
        if (states[i].digest != NULL && memcmp(states[i].name, name, DIGEST_STATE_SIZE) == 0) {
            return &states[i];
        }
    }
    return NULL;
}

void digest_state_clear(void)
{
    for (size_t i = 0; i < DIGEST_STATES_MAX; i++) {
        mech_digest_free(states[i].digest);
        states[i].digest = NULL;
    }
    next = 0;
}
