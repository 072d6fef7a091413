/* Names the key's algorithm to OpenSSL's decoder. EVP_PKCS82PKEY() of OpenSSL 3.0 prepares the
 * decoders of all algorithms for each key, which takes longer than a TLS handshake. */
#include "crypto/core/pkcs8.h"

#include <openssl/decoder.h>
#include <openssl/err.h>

#include "crypto/core/scoped.h"

#define ALGORITHM_ROOM 80

static EVP_PKEY *decode_as(const char *algorithm, const PKCS8_PRIV_KEY_INFO *info)
{
    EVP_PKEY *key = NULL;
    unsigned char *der = NULL;
    int size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    const unsigned char *next = der;
    size_t left = size > 0 ? (size_t)size : 0;
    OSSL_DECODER_CTX *decoder = OSSL_DECODER_CTX_new_for_pkey(
        &key, "DER", "PrivateKeyInfo", algorithm, EVP_PKEY_KEYPAIR, NULL, NULL);

    if (decoder != NULL && left > 0) {
        (void)OSSL_DECODER_from_data(decoder, &next, &left); /* a failure leaves no key */
    }
    OSSL_DECODER_CTX_free(decoder);
    OPENSSL_clear_free(der, size > 0 ? (size_t)size : 0);
    return key;
}

EVP_PKEY *pkcs8_open(const PKCS8_PRIV_KEY_INFO *info)
{
    const ASN1_OBJECT *identifier = NULL;
    char algorithm[ALGORITHM_ROOM];
    EVP_PKEY *key = NULL;

    (void)ERR_set_mark();
    if (PKCS8_pkey_get0(&identifier, NULL, NULL, NULL, info) == 1 &&
        OBJ_obj2txt(algorithm, sizeof algorithm, identifier, 0) > 0) {
        key = decode_as(algorithm, info);
    }
    (void)ERR_pop_to_mark();
    /* No provider knows some old identifiers by name. */
    return key != NULL ? key : EVP_PKCS82PKEY(info);
}

EVP_PKEY *pkcs8_open_secret(const struct secret *der)
{
    const unsigned char *next = secret_view(der);
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free)
    PKCS8_PRIV_KEY_INFO *info = d2i_PKCS8_PRIV_KEY_INFO(NULL, &next, (long)secret_size(der));

    return info != NULL ? pkcs8_open(info) : NULL;
}
