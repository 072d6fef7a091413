/* Computes the public key of a private one, as an officer would with openssl. */
#ifndef QH_TESTS_LIB_PUBLIC_HALF_H
#define QH_TESTS_LIB_PUBLIC_HALF_H

#include <openssl/x509.h>

#include "base/buffer.h"
#include "base/secret.h"

/* Give the SubjectPublicKeyInfo of @pkcs8.
 * Errors: QH_EMALFORMED, QH_ENOMEM. Owns: buffer_free(). */
static inline QH_RESULT public_half(const struct secret *pkcs8, struct buffer *ret_spki)
{
    const unsigned char *at = secret_view(pkcs8);
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &at, (long)secret_size(pkcs8));
    unsigned char *made = NULL;
    int size = key != NULL ? i2d_PUBKEY(key, &made) : 0;
    enum qh_err err =
        size > 0 ? buffer_copy((struct bytes){made, (size_t)size}, ret_spki) : QH_EMALFORMED;

    OPENSSL_free(made);
    EVP_PKEY_free(key);
    return err;
}

#endif
