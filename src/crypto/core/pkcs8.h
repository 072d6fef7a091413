/* Opens a private key in PKCS#8 (RFC 5208) as a key of OpenSSL's default library context. Pure.
 * Thread: any. */
#ifndef QH_CRYPTO_CORE_PKCS8_H
#define QH_CRYPTO_CORE_PKCS8_H

#include <openssl/x509.h>

#include "base/secret.h"

/* Returns NULL if OpenSSL cannot use the key. Owns: release the result with EVP_PKEY_free(). */
EVP_PKEY *pkcs8_open(const PKCS8_PRIV_KEY_INFO *info);
/* The same for a key in DER. */
EVP_PKEY *pkcs8_open_secret(const struct secret *der);

#endif
