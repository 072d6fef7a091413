/* Encodes the certificates of a TLS client. See chain.h. */
#include "gateway/core/chain.h"

QH_RESULT chain_init(struct chain *chain, const SSL *tls)
{
    const STACK_OF(X509) *issuers = SSL_get_peer_cert_chain(tls);

    *chain = (struct chain){0};
    for (const X509 *next = SSL_get0_peer_certificate(tls);
         next != NULL && chain->count < CREDENTIAL_CHAIN_MAX;
         next = sk_X509_value(issuers, (int)chain->count++)) {
        int size = i2d_X509(next, &chain->blocks[chain->count]);

        if (size <= 0) {
            chain_close(chain);
            return QH_ENOMEM;
        }
        chain->certificates[chain->count] =
            (struct bytes){chain->blocks[chain->count], (size_t)size};
    }
    return chain->count > 0 ? QH_OK : QH_EPIN;
}

void chain_close(struct chain *chain)
{
    for (size_t i = 0; i < chain->count; i++) {
        OPENSSL_free(chain->blocks[i]);
    }
    *chain = (struct chain){0};
}
