/* A TLS connection to one node. It sends frames and receives responses, any number of them at the
 * same time. It never blocks, except in channel_wait().
 *
 *   CONNECTING --> HANDSHAKE --> OPEN
 *       |              |          |
 *       +--------------+----------+--> FAILED
 *
 * Frames that are queued before the end of the handshake are sent after it. Frames that wait at the
 * same time are sent in one TLS record.
 *
 * Thread: one at a time, inside the gate (base/os/fork.h). channel_send(), channel_wait() and
 *   channel_look() are exceptions: they only make system calls, so one thread may send and another
 *   one may wait while a third one uses the channel. Different channels are independent. */
#ifndef QH_CLIENT_NET_CHANNEL_H
#define QH_CLIENT_NET_CHANNEL_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "base/os/socket.h"
#include "client/net/tls.h"
#include "proto/quadhsm.pb-c.h"

/* Approximate time that channel_wait() waits. */
#define CHANNEL_WAIT_MS 10

struct channel;

enum channel_state { CHANNEL_CONNECTING, CHANNEL_HANDSHAKE, CHANNEL_OPEN, CHANNEL_FAILED };

struct channel_target {
    SSL_CTX *context;
    X509 *certificate; /* must fit the context's key; NULL for the context's certificate */
    struct socket_address address;
    struct socket_address source;        /* the local address; size 0: the kernel chooses */
    char node[NODE_NAME_LENGTH_MAX + 1]; /* the expected name; "" for any node */
    unsigned segment_size;               /* see base/segment.h */
};

/* Begin to connect. channel_receive() reports later errors.
 * Errors: QH_ECONN and QH_ESYSTEM with errno, QH_ENOMEM.
 * Owns: release *ret with channel_close().
 * Thread: outside the gate. */
QH_RESULT channel_open(const struct channel_target *target, struct channel **ret);
/* Close the connection, with a TLS close_notify if it can be sent at once. NULL is allowed.
 * Thread: outside the gate. */
void channel_close(struct channel *channel);
/* The channel frees @block, which is from malloc(), when it is freed. NULL cancels this. */
void channel_own(struct channel *channel, void *block);

/* ---- out ---- */

/* Queue a copy of @frame. Errors: QH_ENOMEM. */
QH_RESULT channel_put(struct channel *channel, const uint8_t *frame, size_t size);
/* Remove @size bytes at @offset from the queued frames. Only before the channel is open. */
void channel_take_back(struct channel *channel, size_t offset, size_t size);
/* Encrypt the queued frames for channel_send(). No thread may be sending. Returns false if there is
 * nothing to send. */
bool channel_seal(struct channel *channel);
/* Returns false if the socket accepts no more data now, or if the channel is broken.
 * channel_receive() then reports the error. */
bool channel_send(struct channel *channel);

/* ---- in ---- */

/* Continue to connect, and receive without blocking. The handshake may produce data to send. */
enum channel_state channel_receive(struct channel *channel);
/* The next response, in the order of arrival. NULL if none has arrived completely, or if it is
 * malformed. In the second case the channel has failed.
 * Owns: release it with wire_message_free(). */
Quadhsm__Response *channel_take(struct channel *channel);

/* Returns true if channel_wait() may be called now. */
bool channel_may_wait(const struct channel *channel);
/* Wait for data in place of socket_poll(), which saves a system call. Returns false if nothing
 * arrived within CHANNEL_WAIT_MS. */
bool channel_wait(struct channel *channel);
/* Like channel_wait(), but without waiting. */
bool channel_look(struct channel *channel);

/* ---- state ---- */

enum channel_state channel_state(const struct channel *channel);
const struct socket_address *channel_address(const struct channel *channel);
int channel_fd(const struct channel *channel);
/* The events for socket_poll(). */
short channel_events(const struct channel *channel);
/* The size of the response that is arriving, in bytes, or 0. */
size_t channel_incoming_size(const struct channel *channel);
/* Only in OPEN, while no answer is expected. Returns true if nothing has arrived, and the node has
 * not closed the connection. */
bool channel_quiet(const struct channel *channel);

/* Set the state to FAILED with this error. */
void channel_fail(struct channel *channel, enum qh_err error, const char *text);
/* The reason, in FAILED: QH_ECONN, QH_ETLS, QH_EPEER, QH_EMALFORMED or QH_ENOMEM. The first error
 * is kept. */
enum qh_err channel_error(const struct channel *channel);
const char *channel_error_text(const struct channel *channel);
/* Returns true if something listened at the address, even if the channel has failed since. */
bool channel_was_accepted(const struct channel *channel);
/* Returns true if the kernel gave up, because the node acknowledged nothing. */
bool channel_timed_out(const struct channel *channel);
/* Returns true if the node has sent TLS's close_notify, so it has not crashed. */
bool channel_was_closed(const struct channel *channel);
/* When the node last reported progress, by clock_monotonic_ms(); 0 if it never did. */
uint64_t channel_progress_ms(const struct channel *channel);
/* The node's name in its certificate, or "" before the end of the handshake. */
const char *channel_node(const struct channel *channel);
/* The client's certificate that the channel presents. Use it only for comparisons. */
const X509 *channel_certificate(const struct channel *channel);
/* The TLS session, for a look at the certificates after the handshake. */
const SSL *channel_session(const struct channel *channel);

/* The handlers of fork(). The first two keep other threads from opening and closing channels during
 * fork(). In the child, channel_abandon_all() closes all channels without telling the nodes,
 * because the parent still uses these connections. The threads that used the channels do not exist
 * in the child. */
void channel_lock_all(void);
void channel_unlock_all(void);
void channel_abandon_all(void);

#endif
