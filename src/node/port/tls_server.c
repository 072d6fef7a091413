/* Configures OpenSSL for the client port. */
#include "node/port/tls_server.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "crypto/pki/dates.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/pki.h"
#include "raft-glue/net/tls.h"
#include "wire/frame.h"

static bool offers(const unsigned char *offered, unsigned size, const char *protocol,
                   const unsigned char **ret_name)
{
    size_t wanted = strlen(protocol);
    unsigned at = 0;

    while (at < size) {
        unsigned char length = offered[at];

        if (length == wanted && size - at - 1 >= length &&
            memcmp(offered + at + 1, protocol, length) == 0) {
            *ret_name = offered + at + 1;
            return true;
        }
        at += 1u + length;
    }
    return false;
}

/* This runs before the server requests a certificate. A peer that offers both protocols is treated
 * as a client. */
static int select_protocol(SSL *ssl, const unsigned char **ret_name, unsigned char *ret_length,
                           const unsigned char *offered, unsigned int offered_size, void *data)
{
    const struct tls_server_hooks *hooks = data;

    if (offers(offered, offered_size, WIRE_ALPN_CLIENT, ret_name)) {
        *ret_length = sizeof WIRE_ALPN_CLIENT - 1;
        return SSL_TLSEXT_ERR_OK;
    }
    if (offers(offered, offered_size, WIRE_ALPN_JOIN, ret_name) &&
        hooks->join(SSL_get_app_data(ssl))) {
        *ret_length = sizeof WIRE_ALPN_JOIN - 1;
        SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL);
        return SSL_TLSEXT_ERR_OK;
    }
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* The length of an answer must not reveal the length of a decrypted message. Short records are
 * therefore padded to hold the longest RSA plaintext. They still fit into one packet. */
static size_t pad_record(SSL *ssl, int type, size_t size, void *data)
{
    (void)ssl;
    (void)type;
    (void)data;
    return size < TLS_SERVER_RECORD_MIN ? TLS_SERVER_RECORD_MIN - size : 0;
}

static bool restrict_context(SSL_CTX *tls)
{
    SSL_CTX_set_default_passwd_cb(tls, pki_refuse_password);
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, pki_dates_verify);
    (void)SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
    /* Received plaintext is wiped, because it contains PINs. A client that dies sends no alert.
     * This is not an error, because each frame has its length, so truncation is detected. */
    (void)SSL_CTX_set_options(tls, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                       SSL_OP_CLEANSE_PLAINTEXT | SSL_OP_NO_RENEGOTIATION |
                                       SSL_OP_IGNORE_UNEXPECTED_EOF);
    (void)SSL_CTX_set_mode(tls,
                           SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_read_ahead(tls, 1);
    SSL_CTX_set_record_padding_callback(tls, pad_record);
    return SSL_CTX_set_num_tickets(tls, 0) == 1 &&
           SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_max_proto_version(tls, TLS1_3_VERSION) == 1;
}

static bool trust_former(SSL_CTX *tls, const char *file)
{
    if (file == NULL || (access(file, F_OK) != 0 && errno == ENOENT) ||
        SSL_CTX_load_verify_file(tls, file) == 1) {
        return true;
    }
    log_error("cannot use the former authorities: copy the file from another node file=%s", file);
    return false;
}

QH_RESULT tls_server_new(const struct tls_server_files *files, const struct tls_server_hooks *hooks,
                         SSL_CTX **ret_tls)
{
    const struct transport_tls config = {.ca_file = files->ca_file,
                                         .cert_file = files->cert_file,
                                         .key = files->key,
                                         .key_file = files->key_file};
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());

    ERR_clear_error();
    if (tls == NULL) {
        return QH_ENOMEM;
    }
    SSL_CTX_set_alpn_select_cb(tls, select_protocol, (void *)(uintptr_t)hooks);
    if (!restrict_context(tls) || tls_context_load(tls, &config) != QH_OK ||
        !trust_former(tls, files->former_file)) {
        SSL_CTX_free(tls);
        ERR_clear_error();
        return QH_ETLS;
    }
    *ret_tls = tls;
    return QH_OK;
}

QH_RESULT tls_server_session(SSL_CTX *tls, int fd, void *data, SSL **ret_ssl)
{
    SSL *ssl = SSL_new(tls);
    BIO *bio = BIO_new_socket(fd, BIO_NOCLOSE);

    ERR_clear_error();
    if (ssl == NULL || bio == NULL) {
        SSL_free(ssl);
        (void)BIO_free(bio);
        return QH_ENOMEM;
    }
    SSL_set_bio(ssl, bio, bio);
    (void)SSL_set_app_data(ssl, data);
    SSL_set_accept_state(ssl);
    *ret_ssl = ssl;
    return QH_OK;
}

QH_RESULT tls_server_protocol(const SSL *ssl, bool *ret_join)
{
    const unsigned char *name = NULL;
    unsigned length = 0;

    SSL_get0_alpn_selected(ssl, &name, &length);
    if (length == sizeof WIRE_ALPN_CLIENT - 1 && memcmp(name, WIRE_ALPN_CLIENT, length) == 0) {
        *ret_join = false;
        return QH_OK;
    }
    if (length == sizeof WIRE_ALPN_JOIN - 1 && memcmp(name, WIRE_ALPN_JOIN, length) == 0) {
        *ret_join = true;
        return QH_OK;
    }
    return QH_ETLS;
}

static bool names_client(const X509_NAME *subject)
{
    static const char prefix[] = PKI_CLIENT_PREFIX;
    char name[sizeof prefix + CLIENT_NAME_LENGTH_MAX];

    return pki_common_name(subject, name, sizeof name) && strlen(name) >= sizeof prefix &&
           strncmp(name, prefix, sizeof prefix - 1) == 0;
}

QH_RESULT tls_server_client(const SSL *ssl, uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    const X509 *certificate = SSL_get0_peer_certificate(ssl);
    unsigned size = FINGERPRINT_SIZE;

    if (certificate == NULL || SSL_get_verify_result(ssl) != X509_V_OK ||
        !names_client(X509_get_subject_name(certificate)) ||
        X509_digest(certificate, EVP_sha256(), ret_fingerprint, &size) != 1) {
        return QH_EPEER;
    }
    return QH_OK;
}

/* OpenSSL keeps its reference until the connection ends. A new type frees the key's data. */
static void empty_key(EVP_PKEY *key)
{
    if (EVP_PKEY_set_type(key, EVP_PKEY_EC) != 1) {
        ERR_clear_error();
    }
    EVP_PKEY_free(key);
}

void tls_server_trim(SSL *ssl)
{
    /* This is the session's own list. On a server it lacks the client's certificate. */
    STACK_OF(X509) *issuers = SSL_get_peer_cert_chain(ssl);
    X509 *own = SSL_get0_peer_certificate(ssl); /* parsed for this session only */
    EVP_PKEY *share = NULL;

    if (SSL_get_tmp_key(ssl, &share) == 1) {
        empty_key(share);
    }
    if (SSL_get_peer_tmp_key(ssl, &share) == 1) {
        empty_key(share);
    }
    while (own != NULL && X509_get_ext_count(own) > 0) {
        X509_EXTENSION_free(X509_delete_ext(own, 0));
    }
    while (sk_X509_num(issuers) > 0) {
        X509_free(sk_X509_pop(issuers));
    }
}

QH_RESULT tls_server_exporter(SSL *ssl, uint8_t ret_secret[TLS_SERVER_EXPORTER_SIZE])
{
    if (SSL_export_keying_material(ssl, ret_secret, TLS_SERVER_EXPORTER_SIZE, TLS_SERVER_EXPORTER,
                                   sizeof TLS_SERVER_EXPORTER - 1, NULL, 0, 0) != 1) {
        ERR_clear_error();
        return QH_ETLS;
    }
    return QH_OK;
}
