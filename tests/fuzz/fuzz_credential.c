/* Fuzzes what the caller of a gateway can send: tokens, session tokens and certificates. No input
 * is a session token of the cluster, and no chain leads to an authority that has issued nothing. */
#include <sodium.h>

#include "base/assert.h"
#include "crypto/pki/caller_chain.h"
#include "hsm/bearer.h"
#include "tests/fuzz/fuzz.h"

#define NOW_UNIX_S 1800000000u

static struct keyring *keyring;
static struct buffer authority;

static void set_up(void)
{
    static const uint8_t cluster[16] = {1};
    SECRET_SCOPED struct secret *cmk = NULL;
    SECRET_SCOPED struct secret *key = NULL;

    QH_ASSERT(secret_setup() == QH_OK);
    QH_ASSERT(secret_new(KEYRING_CMK_SIZE, &cmk) == QH_OK);
    randombytes_buf(secret_bytes(cmk), KEYRING_CMK_SIZE);
    QH_ASSERT(keyring_new(cmk, cluster, &keyring) == QH_OK);
    QH_ASSERT(pki_authority_new("fuzz", NOW_UNIX_S, &authority, &key) == QH_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    struct bearer_session session;
    struct caller_chain *chain;
    uint64_t until_unix_s;

    if (keyring == NULL) {
        set_up();
    }
    QH_ASSERT(!bearer_is_token(input) || size == BEARER_TOKEN_LENGTH);
    QH_ASSERT(!bearer_session_open(keyring, input, &session));
    if (caller_chain_of_path(input, &chain) == QH_OK) {
        QH_ASSERT(caller_chain_name(chain).size <= 4 * size);
        QH_ASSERT(caller_chain_verify(chain, buffer_bytes(authority), NOW_UNIX_S, &until_unix_s) !=
                  NULL);
        QH_ASSERT(!caller_chain_leads_to(chain, buffer_bytes(authority)));
        caller_chain_free(chain);
    }
    return 0;
}
