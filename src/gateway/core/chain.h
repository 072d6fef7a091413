/* The certificates that a client has sent in TLS, as the logins of credential.h take them.
 * Thread: one at a time. */
#ifndef QH_GATEWAY_CORE_CHAIN_H
#define QH_GATEWAY_CORE_CHAIN_H

#include <openssl/ssl.h>

#include "base/err.h"
#include "client/api/credential.h"

/* A zeroed struct is empty. */
struct chain {
    struct bytes certificates[CREDENTIAL_CHAIN_MAX]; /* DER; the client's own is the first */
    size_t count;
    uint8_t *blocks[CREDENTIAL_CHAIN_MAX]; /* private */
};

/* Certificates beyond CREDENTIAL_CHAIN_MAX are left out.
 * Errors: QH_ENOMEM, QH_EPIN (there is none); @chain is then empty. Owns: chain_close(). */
QH_RESULT chain_init(struct chain *chain, const SSL *tls);
void chain_close(struct chain *chain);

#endif
