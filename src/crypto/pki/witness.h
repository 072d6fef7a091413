/* Recognizes a witness by its certificate. This is not in pki.c, because the client library needs
 * it too and does not contain the authority. Pure. */
#ifndef QH_CRYPTO_PKI_WITNESS_H
#define QH_CRYPTO_PKI_WITNESS_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <string.h>

#include "crypto/pki/pki.h"

/* Is this the subject of a witness's certificate? It has a node's name, but clients must not send a
 * PIN to a witness, or trust its information about the cluster. */
static inline bool pki_is_witness(const X509_NAME *subject)
{
    static const char unit[] = PKI_WITNESS_UNIT;
    int at = -1;

    while ((at = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, at)) >= 0) {
        const ASN1_STRING *value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));

        if (ASN1_STRING_length(value) == (int)sizeof unit - 1 &&
            strncmp((const char *)ASN1_STRING_get0_data(value), unit, sizeof unit - 1) == 0) {
            return true;
        }
    }
    return false;
}

#endif
