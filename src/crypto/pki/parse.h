/* Helps to read certificates and keys. This is not in pki.c, because the client library needs it
 * too and does not contain the authority. Pure. */
#ifndef QH_CRYPTO_PKI_PARSE_H
#define QH_CRYPTO_PKI_PARSE_H

#include <openssl/sha.h>
#include <openssl/x509.h>
#include <stdbool.h>
#include <stdio.h>

/* Copy the common name of @subject. Returns false if it is empty, does not fit or has a zero byte.
 * A subject with several common names is refused, because it is ambiguous. */
static inline bool pki_common_name(const X509_NAME *subject, char *ret_name, size_t room)
{
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    const ASN1_STRING *value;
    int length;

    if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) {
        return false;
    }
    value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    length = ASN1_STRING_length(value);
    return length > 0 && (size_t)length < room &&
           snprintf(ret_name, room, "%.*s", length, (const char *)ASN1_STRING_get0_data(value)) ==
               length;
}

/* See pki_cert_pin(). Returns false without memory. */
static inline bool pki_pin(const X509 *certificate, unsigned char ret_pin[SHA256_DIGEST_LENGTH])
{
    unsigned char *der = NULL;
    int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
    bool done = size > 0 && EVP_Digest(der, (size_t)size, ret_pin, NULL, EVP_sha256(), NULL) == 1;

    OPENSSL_free(der);
    return done;
}

static inline bool pki_has_pin(const X509 *certificate,
                               const unsigned char pin[SHA256_DIGEST_LENGTH])
{
    unsigned char found[SHA256_DIGEST_LENGTH];

    return pki_pin(certificate, found) && CRYPTO_memcmp(found, pin, sizeof found) == 0;
}

/* A pem_password_cb that fails on an encrypted key instead of prompting on the terminal. */
static inline int pki_refuse_password(char *buffer, int size, int writing, void *data)
{
    (void)buffer;
    (void)size;
    (void)writing;
    (void)data;
    return -1;
}

#endif
