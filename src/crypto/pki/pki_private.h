/* Shared by the files that implement pki.h: certificates and keys in OpenSSL's types. Functions
 * that return a pointer return NULL if OpenSSL fails or the bytes are wrong, and the caller frees
 * the result.
 * Thread: any. */
#ifndef QH_CRYPTO_PKI_PKI_PRIVATE_H
#define QH_CRYPTO_PKI_PKI_PRIVATE_H

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/scoped.h"
#include "crypto/pki/pki.h"

/* These variables are freed at the end of their scope. That also empties the thread's queue of
 * OpenSSL errors, which a later TLS call would otherwise take for its own. */
#define PKI_CERT_SCOPED SCOPED(pki_cert_release)
#define PKI_KEY_SCOPED SCOPED(pki_key_release)

static inline void pki_cert_release(X509 **cert)
{
    X509_free(*cert);
    ERR_clear_error();
}

static inline void pki_key_release(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
    ERR_clear_error();
}

/* PKCS#8 DER in secret memory. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT pki_key_to_secret(EVP_PKEY *key, struct secret **ret_key);
/* May a node, a client or an authority have this key? */
bool pki_key_accepted(EVP_PKEY *key);
/* The hash for signatures with @key; NULL if the algorithm has its own. */
const EVP_MD *pki_digest(EVP_PKEY *key);

/* Errors: QH_ENOMEM, QH_ESYSTEM. Owns: buffer_free(). */
QH_RESULT pki_cert_to_der(X509 *cert, struct buffer *ret_der);
/* Read exactly one certificate, without anything behind it. */
X509 *pki_cert_from_der(struct bytes der);

/* A certificate without names and extensions. */
X509 *pki_cert_begin(EVP_PKEY *key, uint64_t now_unix_s, uint32_t days);
bool pki_serial_set(X509 *cert);
bool pki_name_add(X509_NAME *name, const char *field, const char *text);
bool pki_extension_add(X509 *cert, X509 *issuer, int nid, const char *text);
/* Complete @cert, which has its subject, as the root certificate of @key. */
bool pki_root_sign(X509 *cert, EVP_PKEY *key);

#endif
