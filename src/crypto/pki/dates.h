/* Decides which dates of a certificate chain count inside the cluster. This is not in pki.c,
 * because the client library needs it too and does not contain the authority. Pure.
 *
 * Only the expiry of the peer's own certificate counts:
 *
 * - The authority's certificate is a trust anchor, which stands for a name and a key (RFC 5280,
 *   6.1.1). A renewal keeps both, so a peer that holds an expired copy still trusts the right key.
 * - The authority never postdates a certificate. A start in the future therefore shows only that a
 *   clock is or was wrong. */
#ifndef QH_CRYPTO_PKI_DATES_H
#define QH_CRYPTO_PKI_DATES_H

#include <openssl/x509_vfy.h>
#include <stdbool.h>

/* Has the verification in @store failed at the dates of the trust anchor? */
static inline bool pki_dates_of_anchor(X509_STORE_CTX *store)
{
    int error = X509_STORE_CTX_get_error(store);
    int depth = X509_STORE_CTX_get_error_depth(store);

    return (error == X509_V_ERR_CERT_NOT_YET_VALID || error == X509_V_ERR_CERT_HAS_EXPIRED) &&
           depth > 0 && depth == sk_X509_num(X509_STORE_CTX_get0_chain(store)) - 1;
}

/* The callback for SSL_CTX_set_verify(). It clears an error that it forgives, because
 * SSL_get_verify_result() would report that error. */
static inline int pki_dates_verify(int passed, X509_STORE_CTX *store)
{
    if (passed == 0 && (X509_STORE_CTX_get_error(store) == X509_V_ERR_CERT_NOT_YET_VALID ||
                        pki_dates_of_anchor(store))) {
        X509_STORE_CTX_set_error(store, X509_V_OK);
        return 1;
    }
    return passed;
}

#endif
