/* Texts that the cluster's authority has signed. */
#include "crypto/pki/signed.h"

#include <openssl/x509.h>

#include "crypto/core/signer.h"

QH_RESULT pki_signed_check(struct bytes cert, struct bytes text, struct bytes signature)
{
    const unsigned char *at = cert.base;
    X509 *certificate = d2i_X509(NULL, &at, (long)cert.size);
    unsigned char *key = NULL;
    enum qh_err err = QH_EMALFORMED;
    int size = 0;

    if (certificate != NULL) {
        size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key);
    }
    if (size > 0) {
        err = signer_verify((struct bytes){key, (size_t)size}, text, signature);
    }
    OPENSSL_free(key);
    X509_free(certificate);
    return err;
}
