/* Connections for one request at a time. */
#include "client/net/probe_channel.h"

#include <poll.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/os/fork_gate.h"
#include "wire/frame.h"

struct connection {
    struct channel *channel; /* owns this connection */
    enum connection_state state;
    uint64_t id; /* of the request */
    bool submitted, sent;
    Quadhsm__Response *response;
};

QH_RESULT connection_new(struct channel *channel, struct connection **ret)
{
    struct connection *connection = calloc(1, sizeof *connection);

    if (connection == NULL) {
        return QH_ENOMEM;
    }
    connection->channel = channel;
    channel_own(channel, connection);
    *ret = connection;
    return QH_OK;
}

void connection_close(struct connection *connection)
{
    if (connection == NULL) {
        return;
    }
    if (connection->response != NULL) {
        wire_message_free(&connection->response->base);
    }
    channel_close(connection->channel);
}

struct channel *connection_release(struct connection *connection)
{
    struct channel *channel = connection->channel;

    QH_ASSERT(connection->state == CONNECTION_IDLE);
    channel_own(channel, NULL);
    free(connection);
    return channel;
}

/* ---- steps ---- */

static void fail(struct connection *connection, enum qh_err err, const char *text)
{
    channel_fail(connection->channel, err, text);
    connection->state = CONNECTION_FAILED;
}

static bool flush(struct connection *connection)
{
    return !channel_seal(connection->channel) || channel_send(connection->channel);
}

static void step_send(struct connection *connection)
{
    connection->sent = true;
    if (flush(connection)) {
        connection->state = CONNECTION_RECEIVING;
    }
}

static void step_open(struct connection *connection)
{
    enum channel_state state = channel_receive(connection->channel);

    (void)flush(connection); /* the handshake's own messages */
    if (state == CHANNEL_FAILED) {
        connection->state = CONNECTION_FAILED;
    } else if (state == CHANNEL_HANDSHAKE) {
        connection->state = CONNECTION_HANDSHAKE;
    } else if (state == CHANNEL_OPEN && connection->submitted) {
        step_send(connection);
    } else if (state == CHANNEL_OPEN) {
        connection->state = CONNECTION_IDLE;
    }
}

static void step_receive(struct connection *connection)
{
    (void)channel_receive(connection->channel);
    (void)flush(connection);
    connection->response = channel_take(connection->channel);
    if (connection->response != NULL && connection->response->id != connection->id) {
        fail(connection, QH_EMALFORMED, "a response to another request");
    } else if (connection->response != NULL) {
        connection->state = CONNECTION_ANSWERED;
    } else if (channel_state(connection->channel) == CHANNEL_FAILED) {
        connection->state = CONNECTION_FAILED;
    }
}

enum connection_state connection_step(struct connection *connection)
{
    gate_enter();
    switch (connection->state) {
    case CONNECTION_CONNECTING:
    case CONNECTION_HANDSHAKE:
        step_open(connection);
        break;
    case CONNECTION_SENDING:
        step_send(connection);
        break;
    case CONNECTION_RECEIVING:
        step_receive(connection);
        break;
    case CONNECTION_IDLE:
    case CONNECTION_ANSWERED:
    case CONNECTION_FAILED:
        break;
    }
    gate_leave();
    return connection->state;
}

/* ---- the rest ---- */

void connection_submit(struct connection *connection, uint8_t *frame, size_t size, uint64_t id)
{
    enum qh_err err;

    QH_ASSERT(!connection->submitted);
    QH_ASSERT(connection->state <= CONNECTION_IDLE);
    gate_enter();
    err = channel_put(connection->channel, frame, size);
    wire_free(frame, size);
    gate_leave();
    if (err != QH_OK) {
        fail(connection, err, "no memory for the request");
        return;
    }
    connection->id = id;
    connection->submitted = true;
    connection->sent = false;
    if (connection->state == CONNECTION_IDLE) {
        connection->state = CONNECTION_SENDING;
    }
}

Quadhsm__Response *connection_take(struct connection *connection)
{
    Quadhsm__Response *response = connection->response;

    QH_ASSERT(connection->state == CONNECTION_ANSWERED);
    connection->response = NULL;
    connection->submitted = false;
    connection->state = CONNECTION_IDLE;
    return response;
}

bool connection_usable(struct connection *connection)
{
    Quadhsm__Response *response;

    if (connection->state != CONNECTION_IDLE || channel_quiet(connection->channel)) {
        return connection->state == CONNECTION_IDLE;
    }
    /* No request is open, so the data is a closing alert or another TLS message. */
    gate_enter();
    (void)channel_receive(connection->channel);
    response = channel_take(connection->channel);
    if (response != NULL) {
        wire_message_free(&response->base);
        channel_fail(connection->channel, QH_EMALFORMED, "a response without a request");
    }
    gate_leave();
    if (channel_state(connection->channel) == CHANNEL_FAILED) {
        connection->state = CONNECTION_FAILED;
    }
    return connection->state == CONNECTION_IDLE;
}

enum connection_state connection_state(const struct connection *connection)
{
    return connection->state;
}

int connection_fd(const struct connection *connection)
{
    return channel_fd(connection->channel);
}

short connection_events(const struct connection *connection)
{
    return connection->state == CONNECTION_SENDING ? POLLOUT : channel_events(connection->channel);
}

enum qh_err connection_error(const struct connection *connection)
{
    return channel_error(connection->channel);
}

const char *connection_error_text(const struct connection *connection)
{
    return channel_error_text(connection->channel);
}

bool connection_sent(const struct connection *connection)
{
    return connection->sent;
}

const char *connection_node(const struct connection *connection)
{
    return channel_node(connection->channel);
}
