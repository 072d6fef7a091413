/* Configures OpenSSL for the client port: only TLS 1.3, client certificates from the cluster's
 * authority, and ALPN to select the protocol of a connection. */
#ifndef QH_NODE_TLS_SERVER_H
#define QH_NODE_TLS_SERVER_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"

#define TLS_SERVER_EXPORTER "EXPORTER-quadhsm-join"
#define TLS_SERVER_EXPORTER_SIZE 32u
/* Shorter records are padded to this size in bytes, so that the length of an answer does not reveal
 * the length of a decrypted message. The longest message that an RSA key of 8192 bits decrypts
 * fits. */
#define TLS_SERVER_RECORD_MIN 1152u

struct tls_server_files {
    const char *ca_file, *cert_file; /* PEM; the chain has node and authority */
    const struct secret *key;        /* PKCS#8 DER; the caller can free it after the start */
    const char *key_file;            /* PEM; used only if @key is NULL */
    /* The roots of the authority's former keys, as PEM. It may be NULL, or not exist. A thief may
     * have these keys, so it is only for a port at which the enrolled fingerprint decides. */
    const char *former_file;
};

struct tls_server_hooks {
    /* Called during the handshake of a node that wants to join: is there room for one more? Such a
     * node is not asked for a certificate. @data is from tls_server_session(). */
    bool (*join)(void *data);
};

/* There are no tickets and no session cache. A resumed session would be cheaper, but would skip the
 * check of the certificate, which may have expired since.
 * Errors: QH_ETLS (a file cannot be used; logged), QH_ENOMEM.
 * Owns:   SSL_CTX_free(). The caller keeps @hooks valid until then. */
QH_RESULT tls_server_new(const struct tls_server_files *files, const struct tls_server_hooks *hooks,
                         SSL_CTX **ret_tls);

/* Make the server's side of a connection on a non-blocking socket. The caller keeps the socket.
 * Errors: QH_ENOMEM. Owns: SSL_free(). */
QH_RESULT tls_server_session(SSL_CTX *tls, int fd, void *data, SSL **ret_ssl);

/* Call this after the handshake. Errors: QH_ETLS (no ALPN, or an unknown protocol). */
QH_RESULT tls_server_protocol(const SSL *ssl, bool *ret_join);

/* The fingerprint of the client's certificate. Errors: QH_EPEER (there is no certificate, or its
 * name is not that of a client, which is one common name that begins with PKI_CLIENT_PREFIX). */
QH_RESULT tls_server_client(const SSL *ssl, uint8_t ret_fingerprint[FINGERPRINT_SIZE]);

/* Free what only the handshake needed: both keys of the key exchange, the extensions of the
 * client's certificate, and the certificates that it has sent after its own. They take several KiB.
 * Nothing may read the certificate afterwards. */
void tls_server_trim(SSL *ssl);

/* A secret that only the two ends of the connection know. Errors: QH_ETLS. */
QH_RESULT tls_server_exporter(SSL *ssl, uint8_t ret_secret[TLS_SERVER_EXPORTER_SIZE]);

#endif
