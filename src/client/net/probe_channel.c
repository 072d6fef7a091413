/* Channels for one request at a time. */
#include "client/net/probe_channel.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/os/fork.h"
#include "wire/frame.h"

struct probe_channel {
    struct channel *channel; /* owns this structure */
    enum probe_channel_state state;
    uint64_t id; /* of the request */
    bool submitted;
    Quadhsm__Response *response;
};

QH_RESULT probe_channel_new(struct channel *channel, struct probe_channel **ret)
{
    struct probe_channel *probe = calloc(1, sizeof *probe);

    if (probe == NULL) {
        return QH_ENOMEM;
    }
    probe->channel = channel;
    channel_own(channel, probe);
    *ret = probe;
    return QH_OK;
}

void probe_channel_close(struct probe_channel *probe)
{
    if (probe == NULL) {
        return;
    }
    if (probe->response != NULL) {
        wire_message_free(&probe->response->base);
    }
    channel_close(probe->channel);
}

struct channel *probe_channel_release(struct probe_channel *probe)
{
    struct channel *channel = probe->channel;

    QH_ASSERT(probe->state == PROBE_CHANNEL_IDLE);
    channel_own(channel, NULL);
    free(probe);
    return channel;
}

/* ---- steps ---- */

static void fail(struct probe_channel *probe, enum qh_err err, const char *text)
{
    channel_fail(probe->channel, err, text);
    probe->state = PROBE_CHANNEL_FAILED;
}

static bool flush(struct probe_channel *probe)
{
    return !channel_seal(probe->channel) || channel_send(probe->channel);
}

static void step_send(struct probe_channel *probe)
{
    if (flush(probe)) {
        probe->state = PROBE_CHANNEL_RECEIVING;
    }
}

static void step_open(struct probe_channel *probe)
{
    enum channel_state state = channel_receive(probe->channel);

    (void)flush(probe); /* the handshake's own messages */
    if (state == CHANNEL_FAILED) {
        probe->state = PROBE_CHANNEL_FAILED;
    } else if (state == CHANNEL_HANDSHAKE) {
        probe->state = PROBE_CHANNEL_HANDSHAKE;
    } else if (state == CHANNEL_OPEN && probe->submitted) {
        step_send(probe);
    } else if (state == CHANNEL_OPEN) {
        probe->state = PROBE_CHANNEL_IDLE;
    }
}

static void step_receive(struct probe_channel *probe)
{
    (void)channel_receive(probe->channel);
    (void)flush(probe);
    probe->response = channel_take(probe->channel);
    if (probe->response != NULL && probe->response->id != probe->id) {
        fail(probe, QH_EMALFORMED, "a response to another request");
    } else if (probe->response != NULL) {
        probe->state = PROBE_CHANNEL_ANSWERED;
    } else if (channel_state(probe->channel) == CHANNEL_FAILED) {
        probe->state = PROBE_CHANNEL_FAILED;
    }
}

enum probe_channel_state probe_channel_step(struct probe_channel *probe)
{
    fork_gate_enter();
    switch (probe->state) {
    case PROBE_CHANNEL_CONNECTING:
    case PROBE_CHANNEL_HANDSHAKE:
        step_open(probe);
        break;
    case PROBE_CHANNEL_SENDING:
        step_send(probe);
        break;
    case PROBE_CHANNEL_RECEIVING:
        step_receive(probe);
        break;
    case PROBE_CHANNEL_IDLE:
    case PROBE_CHANNEL_ANSWERED:
    case PROBE_CHANNEL_FAILED:
        break;
    }
    fork_gate_leave();
    return probe->state;
}

/* ---- the rest ---- */

void probe_channel_submit(struct probe_channel *probe, struct buffer frame, uint64_t id)
{
    enum qh_err err;

    QH_ASSERT(!probe->submitted);
    QH_ASSERT(probe->state <= PROBE_CHANNEL_IDLE);
    fork_gate_enter();
    err = channel_put(probe->channel, frame.base, frame.size);
    wire_frame_free(&frame);
    fork_gate_leave();
    if (err != QH_OK) {
        fail(probe, err, "no memory for the request");
        return;
    }
    probe->id = id;
    probe->submitted = true;
    if (probe->state == PROBE_CHANNEL_IDLE) {
        probe->state = PROBE_CHANNEL_SENDING;
    }
}

Quadhsm__Response *probe_channel_take(struct probe_channel *probe)
{
    Quadhsm__Response *response = probe->response;

    QH_ASSERT(probe->state == PROBE_CHANNEL_ANSWERED);
    probe->response = NULL;
    probe->submitted = false;
    probe->state = PROBE_CHANNEL_IDLE;
    return response;
}

bool probe_channel_usable(struct probe_channel *probe)
{
    Quadhsm__Response *response;

    if (probe->state != PROBE_CHANNEL_IDLE || channel_quiet(probe->channel)) {
        return probe->state == PROBE_CHANNEL_IDLE;
    }
    /* No request is open, so the data is a closing alert or another TLS message. */
    fork_gate_enter();
    (void)channel_receive(probe->channel);
    response = channel_take(probe->channel);
    if (response != NULL) {
        wire_message_free(&response->base);
        channel_fail(probe->channel, QH_EMALFORMED, "a response without a request");
    }
    fork_gate_leave();
    if (channel_state(probe->channel) == CHANNEL_FAILED) {
        probe->state = PROBE_CHANNEL_FAILED;
    }
    return probe->state == PROBE_CHANNEL_IDLE;
}

enum probe_channel_state probe_channel_state(const struct probe_channel *probe)
{
    return probe->state;
}

const struct channel *probe_channel_channel(const struct probe_channel *probe)
{
    return probe->channel;
}

short probe_channel_events(const struct probe_channel *probe)
{
    return probe->state == PROBE_CHANNEL_SENDING ? SOCKET_OUT : channel_events(probe->channel);
}
