/* Writes PEM without OpenSSL, so that no copy of a key is left in OpenSSL's buffers. */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/base64.h"
#include "base/text.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/pki_private.h"

#define PEM_LINE_SIZE 48u /* bytes, which are 64 characters */
#define PEM_LINE_LENGTH 64u
#define PEM_BEGIN "-----BEGIN %s-----\n"
#define PEM_END "-----END %s-----\n"
#define PEM_KEY_LABEL "PRIVATE KEY"

static size_t pem_size(const char *label, size_t der_size)
{
    size_t lines = (der_size + PEM_LINE_SIZE - 1) / PEM_LINE_SIZE;

    return (size_t)snprintf(NULL, 0, PEM_BEGIN PEM_END, label, label) + (der_size + 2) / 3 * 4 +
           lines;
}

/* Writes pem_size() bytes and a zero. */
static void pem_write(const char *label, struct bytes der, uint8_t *out)
{
    struct text text = text_begin((char *)out, pem_size(label, der.size) + 1, "");

    text_add(&text, PEM_BEGIN, label);
    for (size_t at = 0; at < der.size; at += PEM_LINE_SIZE) {
        size_t part = der.size - at < PEM_LINE_SIZE ? der.size - at : PEM_LINE_SIZE;
        char line[PEM_LINE_LENGTH + 1];

        (void)sodium_bin2base64(line, sizeof line, der.base + at, part,
                                sodium_base64_VARIANT_ORIGINAL);
        text_put(&text, line, strlen(line));
        text_put(&text, "\n", 1);
        sodium_memzero(line, sizeof line);
    }
    text_add(&text, PEM_END, label);
    QH_ASSERT(!text.cut);
}

QH_RESULT pki_to_pem(const char *label, struct bytes der, struct buffer *ret_pem)
{
    enum qh_err err = buffer_new(pem_size(label, der.size) + 1, ret_pem);

    if (err == QH_OK) {
        pem_write(label, der, ret_pem->base);
        ret_pem->size--;
    }
    return err;
}

QH_RESULT pki_cert_to_pem(struct bytes cert, struct buffer *ret_pem)
{
    return pki_to_pem("CERTIFICATE", cert, ret_pem);
}

QH_RESULT pki_cert_prepend(struct bytes cert, struct bytes rest, struct buffer *ret_pem)
{
    SCOPED(buffer_free) struct buffer first = {0};
    enum qh_err err = pki_cert_to_pem(cert, &first);

    return err == QH_OK ? buffer_join(buffer_bytes(first), rest, ret_pem) : err;
}

QH_RESULT pki_request_to_pem(struct bytes csr, struct buffer *ret_pem)
{
    return pki_to_pem("CERTIFICATE REQUEST", csr, ret_pem);
}

QH_RESULT pki_key_to_pem(const struct secret *key, struct secret **ret_pem)
{
    struct bytes der = {secret_view(key), secret_size(key)};
    enum qh_err err = secret_new(pem_size(PEM_KEY_LABEL, der.size) + 1, ret_pem);

    if (err == QH_OK) {
        pem_write(PEM_KEY_LABEL, der, secret_bytes(*ret_pem));
    }
    return err == QH_ELIMIT ? QH_ESYSTEM : err;
}

/* Find the text between the PEM markers. Returns false if there is none. */
static bool pem_body(struct bytes pem, struct bytes *ret_body)
{
    const char begin[] = "-----BEGIN CERTIFICATE-----";
    const char end[] = "-----END CERTIFICATE-----";
    const uint8_t *from = memmem(pem.base, pem.size, begin, strlen(begin));
    const uint8_t *to;

    if (from == NULL) {
        return false;
    }
    from += strlen(begin);
    to = memmem(from, (size_t)(pem.base + pem.size - from), end, strlen(end));
    if (to == NULL) {
        return false;
    }
    *ret_body = (struct bytes){from, (size_t)(to - from)};
    return true;
}

QH_RESULT pki_cert_from_pem(struct bytes pem, struct buffer *ret_cert)
{
    struct bytes body;
    uint8_t *base;
    size_t size;

    /* The limit allows four characters for three bytes, plus line ends and blanks. */
    if (pem.size == 0 || !pem_body(pem, &body) || body.size > PKI_DER_SIZE_MAX * 2u) {
        return QH_EMALFORMED;
    }
    base = malloc(PKI_DER_SIZE_MAX);
    if (base == NULL) {
        return QH_ENOMEM;
    }
    if (!base64_decode((const char *)body.base, body.size, BASE64_PADDED, " \t\r\n", base,
                       PKI_DER_SIZE_MAX, &size) ||
        !pki_cert_valid((struct bytes){base, size})) {
        free(base);
        return QH_EMALFORMED;
    }
    *ret_cert = (struct buffer){base, size};
    return QH_OK;
}

QH_RESULT pki_key_from_pem(struct bytes pem, struct secret **ret_key)
{
    BIO *file = pem.size <= INT_MAX ? BIO_new_mem_buf(pem.base, (int)pem.size) : NULL;
    PKI_KEY_SCOPED EVP_PKEY *key =
        file != NULL ? PEM_read_bio_PrivateKey(file, NULL, pki_refuse_password, NULL) : NULL;

    (void)BIO_free(file);
    return key != NULL ? pki_key_to_secret(key, ret_key) : QH_EMALFORMED;
}

QH_RESULT pki_request_from_file(struct bytes file, struct buffer *ret_csr)
{
    const unsigned char *next = file.base;
    BIO *text =
        file.size <= PKI_DER_SIZE_MAX * 2u ? BIO_new_mem_buf(file.base, (int)file.size) : NULL;
    X509_REQ *request =
        text != NULL ? PEM_read_bio_X509_REQ(text, NULL, pki_refuse_password, NULL) : NULL;
    enum qh_err err = QH_EMALFORMED;
    unsigned char *der = NULL;
    int size;

    if (request == NULL && text != NULL) {
        request = d2i_X509_REQ(NULL, &next, (long)file.size);
    }
    size = request != NULL ? i2d_X509_REQ(request, &der) : 0;
    if (size > 0) {
        err = buffer_copy((struct bytes){der, (size_t)size}, ret_csr);
    }
    OPENSSL_free(der);
    X509_REQ_free(request);
    (void)BIO_free(text);
    ERR_clear_error();
    return err;
}
