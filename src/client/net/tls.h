/* Sets up TLS for clients: version 1.3, the cluster's authority, the client's certificate, and
 * sockets that never raise SIGPIPE. The connections themselves are in channel.h.
 *
 * OpenSSL runs in a library context of our own (client/core/guest.h), and each setting of TLS is
 * ours. An application's providers and openssl.cnf therefore do not change how the cluster is
 * reached, and a provider that uses our PKCS#11 module cannot call itself.
 *
 * Thread: any, inside the gate (base/os/fork.h). */
#ifndef QH_CLIENT_NET_TLS_H
#define QH_CLIENT_NET_TLS_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"

#define CLIENT_TLS_TEXT_ROOM 256u
#define CLIENT_TLS_BUFFER_SIZE 4096u

/* Ciphertext to send. */
struct client_tls_out {
    uint8_t *base;
    size_t start, size, room;
};

/* A connected socket for OpenSSL. Its operations never block, whatever the flags of the socket are.
 * OpenSSL writes into @out, and the owner decides when to send that. Each receive reads as much as
 * fits into the buffer. A new link is all zeros except @fd. */
struct client_tls_link {
    int fd;
    int errnum; /* of an earlier receive, to be reported next; 0: none */
    size_t start, size;
    uint8_t buffer[CLIENT_TLS_BUFFER_SIZE]; /* ciphertext */
    struct client_tls_out out;              /* written by OpenSSL */
    struct client_tls_out going;            /* being sent by a thread */
};

/* Make a context from PEM files: the authority, the certificate chain and the key.
 * Errors: QH_ETLS with @ret_text, QH_ENOMEM.
 * Owns: release *ret_context with SSL_CTX_free(). */
QH_RESULT client_tls_context_new(const char *ca_file, const char *certificate_file,
                                 const char *key_file, char ret_text[CLIENT_TLS_TEXT_ROOM],
                                 SSL_CTX **ret_context);

/* Make the client's end of a TLS connection.
 * Errors: QH_ENOMEM.
 * Owns: the caller keeps @link and its socket. Release *ret_ssl with SSL_free(). */
QH_RESULT client_tls_session_new(SSL_CTX *context, struct client_tls_link *link, SSL **ret_ssl);

/* Receive into the empty buffer. @sleep means to block as long as the socket does. Returns false if
 * nothing came. This does not call OpenSSL.
 * Thread: outside the gate. */
bool client_tls_link_wait(struct client_tls_link *link, bool sleep);

/* Move what OpenSSL has written to @going, to be sent. No thread may be sending. Returns false if
 * there is nothing to send. */
bool client_tls_link_load(struct client_tls_link *link);
/* Send @going. Returns false if the socket accepts no more data now, or if it is broken. The next
 * receive then reports the error. This does not call OpenSSL.
 * Thread: outside the gate; another thread may receive at the same time. */
bool client_tls_link_send(struct client_tls_link *link);
/* Release the buffers. The socket stays open. */
void client_tls_link_close(struct client_tls_link *link);

/* After the handshake, check the protocol version, and that the certificate is a node's.
 * Errors: QH_ETLS, QH_EPEER (no name, several names, or not a node's certificate). */
QH_RESULT client_tls_check(const SSL *ssl, char ret_node[NODE_NAME_LENGTH_MAX + 1]);

/* A valid name has 1 to NODE_NAME_LENGTH_MAX letters, digits, '-' and '.'. */
bool client_tls_node_name_valid(const char *name);

/* Loads the client's three PEM files into a context, and says why a file does not fit.
 * Each file is read once, so it may be a pipe.
 *
 * Thread: any, inside the gate (base/os/fork.h). */
#define TLS_FILES_TEXT_ROOM 256u
#define TLS_FILES_SIZE_MAX (1u << 20) /* bytes of each file */

/* Errors: QH_ETLS with @ret_text, QH_ENOMEM. */
QH_RESULT tls_files_load(SSL_CTX *context, const char *ca_file, const char *certificate_file,
                         const char *key_file, char ret_text[TLS_FILES_TEXT_ROOM]);

#endif
