/* Opens and closes the transport, sends its frames, and runs the callbacks of sent frames. */
#include "raft-glue/net/transport.h"

#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/pki/parse.h"
#include "raft-glue/net/transport_private.h"

#define TRANSPORT_RETRY_MS_MIN 10u
#define TRANSPORT_RETRY_MS_MAX 60000u

/* ---- Due callbacks. */

static void on_idle(uv_idle_t *idle)
{
    (void)idle; /* the loop does not sleep while this handle is active */
}

static void flush_deferred(struct transport *transport)
{
    if (!transport->flush_due) {
        return;
    }
    transport->flush_due = false;
    for (struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        if (dial_is_up(&peer->dials[TRANSPORT_RAFT])) {
            conn_flush(peer->dials[TRANSPORT_RAFT].conn);
        }
    }
}

static void on_check(uv_check_t *check)
{
    struct transport *transport = check->data;

    flush_deferred(transport);
    sendq_done_run(&transport->env.done);
    if (transport->env.done.first == NULL && !transport->flush_due) {
        (void)uv_idle_stop(&transport->idle);
        (void)uv_check_stop(&transport->check);
    }
}

static void done_due(struct conn_env *env)
{
    struct transport *transport = env->data;

    (void)uv_idle_start(&transport->idle, on_idle);
    (void)uv_check_start(&transport->check, on_check);
}

/* ---- Beginning and end. */

static void transport_free(struct transport *transport)
{
    SSL_CTX_free(transport->env.tls);
    BIO_meth_free(transport->env.bio_method);
    ERR_clear_error();
    free(transport);
}

static void on_check_closed(uv_handle_t *handle)
{
    struct transport *transport = handle->data;
    void (*closed)(void *data) = transport->closed;
    void *data = transport->closed_data;

    while (transport->env.done.first != NULL) {
        sendq_done_run(&transport->env.done);
    }
    transport_free(transport);
    if (closed != NULL) {
        closed(data);
    }
}

static void on_idle_closed(uv_handle_t *handle)
{
    struct transport *transport = handle->data;

    uv_close((uv_handle_t *)&transport->check, on_check_closed);
}

void transport_hold(struct transport *transport)
{
    transport->references++;
}

void transport_release(struct transport *transport)
{
    QH_ASSERT(transport->references > 0);
    transport->references--;
    if (transport->references == 0) {
        uv_close((uv_handle_t *)&transport->idle, on_idle_closed);
    }
}

static void copy_config(struct transport *transport, const struct transport_config *config,
                        struct transport_callbacks callbacks)
{
    transport->callbacks = callbacks;
    transport->retry_ms = config->retry_ms;
    transport->inbound_max = TRANSPORT_INBOUND_MAX;
    transport->port = config->listen_port;
    (void)snprintf(transport->listen_host, sizeof transport->listen_host, "%s",
                   config->listen_host);
    transport->env.handler = &transport_handler;
    transport->env.done_due = done_due;
    transport->env.data = transport;
    transport->env.handshake_ms = TRANSPORT_HANDSHAKE_MS;
    transport->env.idle_ms = config->idle_ms;
    transport->env.user_timeout_ms = config->user_timeout_ms;
    transport->env.key_records = CONN_KEY_RECORDS;
    sendq_done_init(&transport->env.done);
}

/* libuv only fills in the structures here, so these calls cannot fail. */
static void init_handles(struct transport *transport, uv_loop_t *loop)
{
    transport->loop = loop;
    transport->env.loop = loop;
    inbound_init(transport);
    (void)uv_idle_init(loop, &transport->idle);
    (void)uv_check_init(loop, &transport->check);
    transport->idle.data = transport;
    transport->check.data = transport;
    transport_hold(transport);
}

QH_RESULT transport_new(uv_loop_t *loop, const struct transport_config *config,
                        struct transport_callbacks callbacks, struct transport **ret_transport)
{
    bool has_source = config->source != NULL && config->source[0] != '\0';
    struct socket_address source = {.size = 0};
    struct transport *transport;
    enum qh_err err;

    if ((has_source && !socket_address_parse(config->source, 0, &source)) ||
        config->retry_ms < TRANSPORT_RETRY_MS_MIN || config->retry_ms > TRANSPORT_RETRY_MS_MAX ||
        strlen(config->listen_host) >= TRANSPORT_HOST_ROOM) {
        return QH_EINVAL;
    }
    transport = calloc(1, sizeof *transport);
    if (transport == NULL) {
        return QH_ENOMEM;
    }
    copy_config(transport, config, callbacks);
    memcpy(&transport->env.source, source.opaque, source.size);
    err = pipe_method_new(&transport->env.bio_method);
    if (err == QH_OK) {
        err = tls_context_new(&config->tls, &transport->env.tls);
    }
    if (err == QH_OK && !pki_pin(SSL_CTX_get0_certificate(transport->env.tls), transport->pin)) {
        err = QH_ENOMEM;
    }
    if (err != QH_OK) {
        transport_free(transport);
        return err;
    }
    init_handles(transport, loop);
    *ret_transport = transport;
    return QH_OK;
}

uint16_t transport_port(const struct transport *transport)
{
    return transport->port;
}

static void on_listener_closed(struct listener *listener)
{
    transport_release(listener->data);
}

void transport_close(struct transport *transport, void (*closed)(void *data), void *data)
{
    QH_ASSERT(!transport->closing);
    flush_deferred(transport);
    transport->closing = true;
    transport->closed = closed;
    transport->closed_data = data;
    for (struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
            dial_stop(&peer->dials[i], true);
        }
    }
    transport->peers = NULL;
    memset(transport->peer_buckets, 0, sizeof transport->peer_buckets);
    inbound_stop(transport);
    listener_close(&transport->listener, on_listener_closed);
}

/* ---- Frames. */

QH_RESULT transport_send(struct transport *transport, enum transport_channel channel, uint64_t id,
                         struct bytes head, const struct bytes *pieces, unsigned piece_count,
                         transport_sent cb, void *data)
{
    const struct peer *peer = transport_peers_find(transport, id);
    size_t size = head.size;

    QH_ASSERT(cb != NULL || piece_count == 0);
    for (unsigned i = 0; i < piece_count; i++) {
        size += pieces[i].size;
    }
    if (size > conn_frame_max(channel)) {
        return QH_ELIMIT;
    }
    if (peer == NULL || !dial_is_up(&peer->dials[channel])) {
        return QH_ECONN;
    }
    if (peer->deferred && channel == TRANSPORT_RAFT) {
        transport->flush_due = true;
        done_due(&transport->env);
        return conn_queue(peer->dials[channel].conn, head, pieces, piece_count, cb, data);
    }
    return conn_send(peer->dials[channel].conn, head, pieces, piece_count, cb, data);
}

void transport_pause(struct transport *transport, bool paused)
{
    transport->paused = paused;
    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        if (conn->channel == TRANSPORT_RAFT) {
            conn_pause(conn, paused);
        }
    }
}

const struct transport_counters *transport_counters(const struct transport *transport)
{
    return &transport->env.counters;
}
