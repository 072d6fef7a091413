/* Connections for one request at a time. */
#include "client/net/probe_channel.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/os/fork.h"
#include "wire/frame.h"

struct probe_channel {
    struct channel *channel; /* owns this connection */
    enum probe_channel_state state;
    uint64_t id; /* of the request */
    bool submitted, sent;
    Quadhsm__Response *response;
};

QH_RESULT probe_channel_new(struct channel *channel, struct probe_channel **ret)
{
    struct probe_channel *connection = calloc(1, sizeof *connection);

    if (connection == NULL) {
        return QH_ENOMEM;
    }
    connection->channel = channel;
    channel_own(channel, connection);
    *ret = connection;
    return QH_OK;
}

void probe_channel_close(struct probe_channel *connection)
{
    if (connection == NULL) {
        return;
    }
    if (connection->response != NULL) {
        wire_message_free(&connection->response->base);
    }
    channel_close(connection->channel);
}

struct channel *probe_channel_release(struct probe_channel *connection)
{
    struct channel *channel = connection->channel;

    QH_ASSERT(connection->state == PROBE_CHANNEL_IDLE);
    channel_own(channel, NULL);
    free(connection);
    return channel;
}

/* ---- steps ---- */

static void fail(struct probe_channel *connection, enum qh_err err, const char *text)
{
    channel_fail(connection->channel, err, text);
    connection->state = PROBE_CHANNEL_FAILED;
}

static bool flush(struct probe_channel *connection)
{
    return !channel_seal(connection->channel) || channel_send(connection->channel);
}

static void step_send(struct probe_channel *connection)
{
    connection->sent = true;
    if (flush(connection)) {
        connection->state = PROBE_CHANNEL_RECEIVING;
    }
}

static void step_open(struct probe_channel *connection)
{
    enum channel_state state = channel_receive(connection->channel);

    (void)flush(connection); /* the handshake's own messages */
    if (state == CHANNEL_FAILED) {
        connection->state = PROBE_CHANNEL_FAILED;
    } else if (state == CHANNEL_HANDSHAKE) {
        connection->state = PROBE_CHANNEL_HANDSHAKE;
    } else if (state == CHANNEL_OPEN && connection->submitted) {
        step_send(connection);
    } else if (state == CHANNEL_OPEN) {
        connection->state = PROBE_CHANNEL_IDLE;
    }
}

static void step_receive(struct probe_channel *connection)
{
    (void)channel_receive(connection->channel);
    (void)flush(connection);
    connection->response = channel_take(connection->channel);
    if (connection->response != NULL && connection->response->id != connection->id) {
        fail(connection, QH_EMALFORMED, "a response to another request");
    } else if (connection->response != NULL) {
        connection->state = PROBE_CHANNEL_ANSWERED;
    } else if (channel_state(connection->channel) == CHANNEL_FAILED) {
        connection->state = PROBE_CHANNEL_FAILED;
    }
}

enum probe_channel_state probe_channel_step(struct probe_channel *connection)
{
    fork_gate_enter();
    switch (connection->state) {
    case PROBE_CHANNEL_CONNECTING:
    case PROBE_CHANNEL_HANDSHAKE:
        step_open(connection);
        break;
    case PROBE_CHANNEL_SENDING:
        step_send(connection);
        break;
    case PROBE_CHANNEL_RECEIVING:
        step_receive(connection);
        break;
    case PROBE_CHANNEL_IDLE:
    case PROBE_CHANNEL_ANSWERED:
    case PROBE_CHANNEL_FAILED:
        break;
    }
    fork_gate_leave();
    return connection->state;
}

/* ---- the rest ---- */

void probe_channel_submit(struct probe_channel *connection, uint8_t *frame, size_t size,
                          uint64_t id)
{
    enum qh_err err;

    QH_ASSERT(!connection->submitted);
    QH_ASSERT(connection->state <= PROBE_CHANNEL_IDLE);
    fork_gate_enter();
    err = channel_put(connection->channel, frame, size);
    wire_free(frame, size);
    fork_gate_leave();
    if (err != QH_OK) {
        fail(connection, err, "no memory for the request");
        return;
    }
    connection->id = id;
    connection->submitted = true;
    connection->sent = false;
    if (connection->state == PROBE_CHANNEL_IDLE) {
        connection->state = PROBE_CHANNEL_SENDING;
    }
}

Quadhsm__Response *probe_channel_take(struct probe_channel *connection)
{
    Quadhsm__Response *response = connection->response;

    QH_ASSERT(connection->state == PROBE_CHANNEL_ANSWERED);
    connection->response = NULL;
    connection->submitted = false;
    connection->state = PROBE_CHANNEL_IDLE;
    return response;
}

bool probe_channel_usable(struct probe_channel *connection)
{
    Quadhsm__Response *response;

    if (connection->state != PROBE_CHANNEL_IDLE || channel_quiet(connection->channel)) {
        return connection->state == PROBE_CHANNEL_IDLE;
    }
    /* No request is open, so the data is a closing alert or another TLS message. */
    fork_gate_enter();
    (void)channel_receive(connection->channel);
    response = channel_take(connection->channel);
    if (response != NULL) {
        wire_message_free(&response->base);
        channel_fail(connection->channel, QH_EMALFORMED, "a response without a request");
    }
    fork_gate_leave();
    if (channel_state(connection->channel) == CHANNEL_FAILED) {
        connection->state = PROBE_CHANNEL_FAILED;
    }
    return connection->state == PROBE_CHANNEL_IDLE;
}

enum probe_channel_state probe_channel_state(const struct probe_channel *connection)
{
    return connection->state;
}

const struct channel *probe_channel_channel(const struct probe_channel *connection)
{
    return connection->channel;
}

short probe_channel_events(const struct probe_channel *connection)
{
    return connection->state == PROBE_CHANNEL_SENDING ? SOCKET_OUT
                                                      : channel_events(connection->channel);
}

bool probe_channel_sent(const struct probe_channel *connection)
{
    return connection->sent;
}
