/* A channel that one thread uses for one request at a time. Probes use it; calls share lines
 * (shared_channel.h). It never blocks. The caller polls connection_fd() for connection_events() and
 * then calls connection_step().
 *
 *   CONNECTING --> HANDSHAKE --> IDLE --> SENDING --> RECEIVING --> ANSWERED
 *       |              |           ^ submit  |            |            | take
 *       |              |           +---------|------------|------------+
 *       +--------------+---------------------+------------+--> FAILED
 *
 * A request may be submitted before the handshake is done, and is sent afterwards.
 *
 * Thread: one at a time; different connections are independent. */
#ifndef QH_CLIENT_NET_PROBE_CHANNEL_H
#define QH_CLIENT_NET_PROBE_CHANNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "client/net/channel.h"
#include "proto/quadhsm.pb-c.h"

struct connection;

enum connection_state {
    CONNECTION_CONNECTING,
    CONNECTION_HANDSHAKE,
    CONNECTION_IDLE,
    CONNECTION_SENDING,
    CONNECTION_RECEIVING,
    CONNECTION_ANSWERED,
    CONNECTION_FAILED
};

/* Errors of the connection appear later in connection_step().
 * Errors: QH_ENOMEM; the caller then still owns @channel.
 * Owns: the connection owns @channel, which must be new. Release *ret with connection_close(). */
QH_RESULT connection_new(struct channel *channel, struct connection **ret);
/* Close the connection, with a TLS close_notify if it can be sent at once. NULL is allowed. */
void connection_close(struct connection *connection);

/* Send @frame and wait for the response with @id. Only in CONNECTING, HANDSHAKE and IDLE.
 * Owns: the connection owns @frame, which is from wire_pack(), and wipes it after sending. */
void connection_submit(struct connection *connection, uint8_t *frame, size_t size, uint64_t id);

/* Make progress without blocking. A call that sends does not also receive. ANSWERED is therefore
 * reached only after the caller has polled for connection_events(). */
enum connection_state connection_step(struct connection *connection);
enum connection_state connection_state(const struct connection *connection);
int connection_fd(const struct connection *connection);
short connection_events(const struct connection *connection);

/* Take the response. Only in ANSWERED; the state is then IDLE.
 * Owns: release it with wire_message_free(). */
Quadhsm__Response *connection_take(struct connection *connection);

/* Only in IDLE. Returns true if the node has not closed the connection. */
bool connection_usable(struct connection *connection);

/* The reason, in FAILED: QH_ECONN, QH_ETLS, QH_EPEER, QH_EMALFORMED or QH_ENOMEM. */
enum qh_err connection_error(const struct connection *connection);
const char *connection_error_text(const struct connection *connection);
/* Returns true if the node may have received the last request. */
bool connection_sent(const struct connection *connection);
/* The node's name in its certificate, or "" before the end of the handshake. */
const char *connection_node(const struct connection *connection);

/* Only in IDLE. Frees the connection and returns its channel, which the caller then owns. */
struct channel *connection_release(struct connection *connection);

#endif
