/* Lets OpenSSL's objects release themselves, like the variables of base/scoped.h. SCOPED_BY() names
 * the function of OpenSSL that gets the pointer, and needs a row in the list below. */
#ifndef QH_CRYPTO_CORE_SCOPED_H
#define QH_CRYPTO_CORE_SCOPED_H

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/err.h"
#include "base/scoped.h"
#include "base/secret.h"

#define SCOPED_BY(release) SCOPED(scoped_##release)
#define SCOPED_DEFINE(type, release)                                 \
    static inline void scoped_##release(__typeof__(type) **variable) \
    {                                                                \
        (void)release(*variable);                                    \
    }

SCOPED_DEFINE(BIGNUM, BN_clear_free)
SCOPED_DEFINE(BIGNUM, BN_free)
SCOPED_DEFINE(BIO, BIO_free)
SCOPED_DEFINE(BN_CTX, BN_CTX_free)
SCOPED_DEFINE(EC_POINT, EC_POINT_free)
SCOPED_DEFINE(EVP_CIPHER, EVP_CIPHER_free)
SCOPED_DEFINE(EVP_CIPHER_CTX, EVP_CIPHER_CTX_free)
SCOPED_DEFINE(EVP_MAC, EVP_MAC_free)
SCOPED_DEFINE(EVP_MAC_CTX, EVP_MAC_CTX_free)
SCOPED_DEFINE(EVP_MD, EVP_MD_free)
SCOPED_DEFINE(EVP_MD_CTX, EVP_MD_CTX_free)
SCOPED_DEFINE(EVP_PKEY, EVP_PKEY_free)
SCOPED_DEFINE(EVP_PKEY_CTX, EVP_PKEY_CTX_free)
SCOPED_DEFINE(PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free)
SCOPED_DEFINE(X509, X509_free)
SCOPED_DEFINE(X509_REQ, X509_REQ_free)
SCOPED_DEFINE(unsigned char, OPENSSL_free)

/* Returns @err. After a success, the secret of a SECRET_SCOPED @variable moves to *ret_secret. */
static inline enum qh_err scoped_give(enum qh_err err, struct secret **variable,
                                      struct secret **ret_secret)
{
    if (err == QH_OK) {
        *ret_secret = *variable;
        *variable = NULL;
    }
    return err;
}

#endif
