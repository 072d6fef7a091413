/* The TLS settings between nodes: only version 1.3, certificates on both sides, one authority, no
 * resumption. The connections themselves are in conn.h.
 *
 * Thread: the loop's, except tls_context_load(). OpenSSL has one error queue for each thread. */
#ifndef QH_GLUE_NET_TLS_H
#define QH_GLUE_NET_TLS_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "raft-glue/net/transport_types.h"

#define TLS_FORMAT_MAX 99u /* maximum of transport_tls.format: two digits in a protocol's name */

/* Load authority, certificate and key into a new @context. tls_context_new() calls this. If another
 * certificate for the same key replaces the file later, new connections present it automatically.
 * Errors: QH_ETLS (logged with the file and the reason), QH_ENOMEM. */
QH_RESULT tls_context_load(SSL_CTX *context, const struct transport_tls *config);

/* Make a context with authority, certificate and key.
 * Errors: QH_ETLS, QH_ENOMEM; logged with the file and the problem.
 * Owns: release *ret_context with SSL_CTX_free(). */
QH_RESULT tls_context_new(const struct transport_tls *config, SSL_CTX **ret_context);

/* Make one end of a connection. The dialling end asks for @channel by ALPN. It offers every format
 * version up to the newest one that it supports: "quadhsm-raft/2", "quadhsm-raft/1".
 * Errors: QH_ENOMEM.
 * Owns: release *ret_ssl with SSL_free(). */
QH_RESULT tls_session_new(SSL_CTX *context, bool dialling, enum transport_channel channel,
                          SSL **ret_ssl);

/* Let the ClientHello of a dialling end fill two segments, or one jumbo frame. Errors: QH_ENOMEM.
 */
QH_RESULT tls_session_pad_hello(SSL *ssl, enum transport_channel channel, unsigned segment_size);

/* Get the channel that both ends agreed on.
 * Errors: QH_ETLS (there is none). */
QH_RESULT tls_session_channel(const SSL *ssl, enum transport_channel *ret_channel);

/* The newest format version that the peer supports. Only after tls_session_channel(). The accepting
 * end knows it exactly. The dialling end only knows the newest version that both ends support. */
unsigned tls_session_format(const SSL *ssl);

/* Returns true if the peer understands reports. Only the accepting end knows this. */
bool tls_session_reads_reports(const SSL *ssl);
/* The same for snapshots in parts. */
bool tls_session_reads_parts(const SSL *ssl);
bool tls_session_reads_doubts(const SSL *ssl);
bool tls_session_reads_offers(const SSL *ssl);

/* The name of the key exchange group, for example "X25519MLKEM768". Only after the handshake. The
 * nodes set no list of groups, so OpenSSL chooses: the hybrid group if both ends have OpenSSL 3.5.
 * Owns: the name is valid as long as @ssl. */
const char *tls_session_group(SSL *ssl);

/* Get the common name in the peer's certificate.
 * Errors: QH_EPEER (no certificate, no name or several, or not a node's name). */
QH_RESULT tls_peer_name(const SSL *ssl, char ret_name[NODE_NAME_LENGTH_MAX + 1]);

#endif
