/* Parses the client's files from memory, because OpenSSL would wait for ever to open a FIFO. */
#include "client/net/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/os/pipe.h"
#include "base/text.h"
#include "client/core/guest.h"
#include "crypto/pki/parse.h"

#define DER_SEQUENCE 0x30

struct file_kind {
    const char *name;
    bool (*use)(SSL_CTX *context, BIO *pem);
    const char *label;   /* ends the first line of its PEM */
    const char *command; /* of openssl(1), for a conversion */
};

static bool use_authorities(SSL_CTX *context, BIO *pem)
{
    STACK_OF(X509_INFO) *all =
        PEM_X509_INFO_read_bio_ex(pem, NULL, pki_refuse_password, NULL, guest_library(), NULL);
    X509_STORE *store = SSL_CTX_get_cert_store(context);
    bool any = false, good = true;

    for (int i = 0; good && i < sk_X509_INFO_num(all); i++) {
        X509 *certificate = sk_X509_INFO_value(all, i)->x509;

        good = certificate == NULL || X509_STORE_add_cert(store, certificate) == 1;
        any = any || certificate != NULL;
    }
    sk_X509_INFO_pop_free(all, X509_INFO_free);
    return any && good;
}

static X509 *next_certificate(BIO *pem)
{
    X509 *certificate = X509_new_ex(guest_library(), NULL);

    if (certificate != NULL &&
        PEM_read_bio_X509_AUX(pem, &certificate, pki_refuse_password, NULL) == NULL) {
        X509_free(certificate);
        return NULL;
    }
    return certificate;
}

static bool use_chain(SSL_CTX *context, BIO *pem)
{
    X509 *certificate = next_certificate(pem);
    bool good = certificate != NULL && SSL_CTX_use_certificate(context, certificate) == 1;

    X509_free(certificate);
    while (good && (certificate = next_certificate(pem)) != NULL) {
        good = SSL_CTX_add1_chain_cert(context, certificate) == 1;
        X509_free(certificate);
    }
    /* OpenSSL reports the end of the text as this error. */
    return good && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

static bool use_key(SSL_CTX *context, BIO *pem)
{
    EVP_PKEY *key =
        PEM_read_bio_PrivateKey_ex(pem, NULL, pki_refuse_password, NULL, guest_library(), NULL);
    bool good = key != NULL &&
                X509_check_private_key(SSL_CTX_get0_certificate(context), key) == 1 &&
                SSL_CTX_use_PrivateKey(context, key) == 1;

    EVP_PKEY_free(key);
    return good;
}

/* OpenSSL's words for the common mistakes mislead, such as "unsupported" for an empty key. */
static void explain(const struct file_kind *kind, struct bytes text,
                    char ret_why[TLS_FILES_TEXT_ROOM])
{
    const size_t room = TLS_FILES_TEXT_ROOM;
    unsigned long error = ERR_peek_last_error();
    const char *reason = ERR_reason_error_string(ERR_peek_error()); /* the first is the cause */

    if (text.size == 0) {
        (void)snprintf(ret_why, room, "the file is empty");
    } else if (text.base[0] == DER_SEQUENCE && !text_contains(text, "-----BEGIN")) {
        (void)snprintf(ret_why, room, "it is not PEM; if it is DER, convert it with `openssl %s`",
                       kind->command);
    } else if (!text_contains(text, kind->label)) {
        (void)snprintf(ret_why, room, "the file has no %s in PEM",
                       kind->use == use_key ? "private key" : "certificate");
    } else if (kind->use == use_key && text_contains(text, "ENCRYPTED")) {
        (void)snprintf(ret_why, room, "it is encrypted; decrypt it with `openssl pkey`");
    } else if (ERR_GET_LIB(error) == ERR_LIB_X509 &&
               (ERR_GET_REASON(error) == X509_R_KEY_VALUES_MISMATCH ||
                ERR_GET_REASON(error) == X509_R_KEY_TYPE_MISMATCH)) {
        (void)snprintf(ret_why, room, "it does not belong to the certificate");
    } else {
        (void)snprintf(ret_why, room, "it is damaged, or of a kind that TLS refuses (%.40s)",
                       reason != NULL ? reason : "unknown error");
    }
}

/* Returns false with @ret_why. */
static bool parse(SSL_CTX *context, const struct file_kind *kind, struct bytes text,
                  char ret_why[TLS_FILES_TEXT_ROOM])
{
    BIO *pem = BIO_new_mem_buf(text.base, (int)text.size);
    bool good = pem != NULL && kind->use(context, pem);

    (void)BIO_free(pem);
    if (!good) {
        explain(kind, text, ret_why);
    }
    ERR_clear_error();
    return good;
}

/* The text is not in a struct secret, because an application may be unable to lock memory, and
 * OpenSSL keeps the key on its heap anyway. */
static QH_RESULT load(SSL_CTX *context, const struct file_kind *kind, const char *path,
                      char ret_text[TLS_FILES_TEXT_ROOM])
{
    char why[TLS_FILES_TEXT_ROOM];
    size_t size = TLS_FILES_SIZE_MAX + 1u; /* after a failure, all of it is wiped */
    uint8_t *base = malloc(size);
    bool good = false;

    if (base == NULL) {
        return QH_ENOMEM;
    }
    if (pipe_read(path, PIPE_PATIENCE, base, size, &size) != QH_OK) {
        (void)snprintf(why, sizeof why, "%s", pipe_error_text(errno));
    } else if (size > TLS_FILES_SIZE_MAX) {
        (void)snprintf(why, sizeof why, "it is larger than %u bytes", TLS_FILES_SIZE_MAX);
    } else {
        good = parse(context, kind, (struct bytes){base, size}, why);
    }
    OPENSSL_cleanse(base, size);
    free(base);
    if (!good) {
        (void)snprintf(ret_text, TLS_FILES_TEXT_ROOM, "cannot use the %.11s %.130s: %.90s",
                       kind->name, path, why);
    }
    return good ? QH_OK : QH_ETLS;
}

QH_RESULT tls_files_load(SSL_CTX *context, const char *ca_file, const char *certificate_file,
                         const char *key_file, char ret_text[TLS_FILES_TEXT_ROOM])
{
    static const struct file_kind kinds[] = {
        {"authority", use_authorities, "CERTIFICATE-----", "x509"},
        {"certificate", use_chain, "CERTIFICATE-----", "x509"},
        {"private key", use_key, "PRIVATE KEY-----", "pkey"},
    };
    const char *const paths[] = {ca_file, certificate_file, key_file};
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && i < sizeof kinds / sizeof kinds[0]; i++) {
        err = load(context, &kinds[i], paths[i], ret_text);
    }
    return err;
}
