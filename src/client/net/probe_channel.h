/* A channel that one thread uses for one request at a time. Probes use it; calls share theirs
 * (shared_channel.h). It never blocks. The caller polls the socket for
 * probe_channel_events() and then calls probe_channel_step().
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

#include "base/buffer.h"
#include "base/err.h"
#include "client/net/channel.h"
#include "proto/quadhsm.pb-c.h"

struct probe_channel;

enum probe_channel_state {
    PROBE_CHANNEL_CONNECTING,
    PROBE_CHANNEL_HANDSHAKE,
    PROBE_CHANNEL_IDLE,
    PROBE_CHANNEL_SENDING,
    PROBE_CHANNEL_RECEIVING,
    PROBE_CHANNEL_ANSWERED,
    PROBE_CHANNEL_FAILED
};

/* Errors of the connection appear later in probe_channel_step().
 * Errors: QH_ENOMEM; the caller then still owns @channel.
 * Owns: *ret owns @channel, which must be new. Release *ret with probe_channel_close().
 */
QH_RESULT probe_channel_new(struct channel *channel, struct probe_channel **ret);
/* Close the connection, with a TLS close_notify if it can be sent at once. NULL is allowed. */
void probe_channel_close(struct probe_channel *probe);

/* Send @frame and wait for the response with @id. Only in CONNECTING, HANDSHAKE and IDLE.
 * Owns: @probe owns @frame, which is from wire_pack(), and wipes it after sending. */
void probe_channel_submit(struct probe_channel *probe, struct buffer frame, uint64_t id);

/* Make progress without blocking. A call that sends does not also receive. ANSWERED is therefore
 * reached only after the caller has polled for probe_channel_events(). */
enum probe_channel_state probe_channel_step(struct probe_channel *probe);
enum probe_channel_state probe_channel_state(const struct probe_channel *probe);
/* For the socket, the node's name, and the error in FAILED. */
const struct channel *probe_channel_channel(const struct probe_channel *probe);
short probe_channel_events(const struct probe_channel *probe);

/* Take the response. Only in ANSWERED; the state is then IDLE.
 * Owns: release it with wire_message_free(). */
Quadhsm__Response *probe_channel_take(struct probe_channel *probe);

/* Only in IDLE. Returns true if the node has not closed the connection. */
bool probe_channel_usable(struct probe_channel *probe);

/* Only in IDLE. Frees @probe and returns its channel, which the caller then owns. */
struct channel *probe_channel_release(struct probe_channel *probe);

#endif
