/* A peer for tests that blocks and can send anything, such as invalid frames. For processes made
 * with fixture_fork(). */
#ifndef QH_TESTS_LIB_RAW_PEER_H
#define QH_TESTS_LIB_RAW_PEER_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft-glue/net/transport.h"

struct raw_peer {
    int fd;
    SSL_CTX *context;
    SSL *ssl;
};

/* A TCP connection to 127.0.0.1:@port; -1 on failure. */
int raw_connect(uint16_t port);

/* Connect like raw_connect(), then start TLS with the certificate and key DIR/NAME.*, @protocol for
 * ALPN (NULL: none), and at most TLS @version. Returns false if the handshake fails. */
bool raw_peer_connect(struct raw_peer *peer, uint16_t port, const char *dir, const char *name,
                      const char *protocol, int version);
/* Accept one TLS connection on @listener. */
bool raw_peer_accept(struct raw_peer *peer, int listener, const char *dir, const char *name);

bool raw_peer_send(struct raw_peer *peer, const void *base, size_t size);
/* Send a frame that announces @announced bytes and has @size bytes. */
bool raw_peer_send_frame(struct raw_peer *peer, uint32_t announced, const void *base, size_t size);
bool raw_peer_send_hello(struct raw_peer *peer, const struct transport_hello *hello,
                         enum qh_err code);
/* Read a hello. Returns false at the end of the stream, or if it is something else. */
bool raw_peer_read_hello(struct raw_peer *peer, struct transport_hello *ret_hello,
                         enum qh_err *ret_code);
/* Read until the peer closes. Returns the number of bytes. */
size_t raw_peer_read_rest(struct raw_peer *peer);

#endif
