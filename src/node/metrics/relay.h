/* Accepts TLS connections at their own port, and passes the decrypted side of each to a server that
 * does not know TLS.
 *
 *   client == TLS ==> relay -- socket pair --> the server
 *
 * TLS is the same as at the client port: version 1.3, with a client certificate from the cluster's
 * authority. The caller decides what the client may do.
 *
 * The number of connections is limited. At the limit, a new connection replaces the oldest one that
 * has not finished its handshake or whose client has no right to use the server. If there is none,
 * the new connection is refused. A client that reads its answer too slowly is disconnected.
 *
 * Thread: one, except relay_new(). Nothing blocks. */
#ifndef QH_NODE_RELAY_H
#define QH_NODE_RELAY_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "node/port/tls_server.h"

#define RELAY_CONNECTIONS_MAX 16u
#define RELAY_POLLS_MAX (1u + 2u * RELAY_CONNECTIONS_MAX)
#define RELAY_HANDSHAKE_MS 10000u
/* The time limit from the first byte of an answer until the client has all of it. */
#define RELAY_ANSWER_MS 30000u
#define RELAY_TICK_MS 1000u /* call relay_run() at least this often */

struct relay;

struct relay_hooks {
    void *data;
    /* May this client use the server? If not, its connection can be replaced by a new one. */
    bool (*may)(void *data, const X509 *certificate, const uint8_t fingerprint[FINGERPRINT_SIZE]);
    /* A client is connected. The server owns @fd, which does not block, and closes it. */
    void (*open)(void *data, int fd, const uint8_t fingerprint[FINGERPRINT_SIZE]);
};

/* @listener is a listening socket that does not block.
 * Errors: QH_ENOMEM, QH_ETLS (a file cannot be used; logged). The caller keeps @listener then.
 * Owns:   relay_free(), which also closes @listener. */
QH_RESULT relay_new(const struct tls_server_files *files, int listener, struct relay_hooks hooks,
                    struct relay **ret_relay);
void relay_free(struct relay *relay); /* NULL is allowed */

/* Fill @polls with the descriptors to wait for, and return their number. */
unsigned relay_polls(struct relay *relay, struct pollfd polls[RELAY_POLLS_MAX]);
/* Do everything that is possible without blocking. @now_ms is clock_monotonic_ms(). */
void relay_run(struct relay *relay, uint64_t now_ms);

#endif
