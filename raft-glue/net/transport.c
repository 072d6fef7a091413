/* The interface of the transport: peers, sending, pause, and the end. */
#include "raft-glue/net/transport.h"

#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/host.h"
#include "crypto/pki/parse.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/net/transport_private.h"

#define TRANSPORT_RETRY_MS_MIN 10u
#define TRANSPORT_RETRY_MS_MAX 60000u

static struct peer *find_peer(const struct transport *transport, uint64_t id)
{
    struct peer *peer = transport->peer_buckets[id % TRANSPORT_BUCKETS];

    while (peer != NULL && peer->id != id) {
        peer = peer->bucket_next;
    }
    return peer;
}

/* ---- Proofs of the master key. */

/* Without the proof the peer would distrust this connection for good, so a failure closes it. */
static void send_proof(const struct transport *transport, struct conn *conn)
{
    uint8_t proof[PROOF_SIZE];
    enum qh_err err;

    if (transport->signer == NULL || conn->hello.format < PROOF_FORMAT) {
        return;
    }
    err = proof_make(transport->signer, conn->ssl, proof);
    if (err == QH_OK) {
        err = conn_send(conn, (struct bytes){proof, sizeof proof}, NULL, 0, NULL, NULL);
    }
    if (err != QH_OK) {
        conn_close(conn, err, false);
    }
}

void transport_set_proofs(struct transport *transport, const struct secret *signer,
                          const uint8_t verifier[PINS_VERIFIER_SIZE])
{
    transport->signer = signer;
    memcpy(transport->verifier, verifier, sizeof transport->verifier);
    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        conn->proved = conn->state == CONN_UP && proof_holds(verifier, conn->ssl, conn->proof);
    }
    for (struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
            if (dial_is_up(&peer->dials[i])) {
                send_proof(transport, peer->dials[i].conn);
            }
        }
    }
}

/* ---- Callbacks of connections. */

static void handle_hello(struct conn *conn, struct transport_hello *ret_hello)
{
    struct transport *transport = conn->env->data;

    transport->callbacks.hello(transport->callbacks.data, ret_hello);
}

static enum qh_err handle_check(struct conn *conn)
{
    struct transport *transport = conn->env->data;
    enum qh_err err = conn->dialled ? dial_check(conn) : QH_OK;

    if (err != QH_OK) {
        return err;
    }
    if (strcmp(conn->name, conn->hello.name) != 0) {
        return QH_EPEER;
    }
    return transport->callbacks.check(transport->callbacks.data, &conn->hello);
}

static void handle_up(struct conn *conn)
{
    struct peer *peer;

    if (conn->dialled) {
        send_proof(conn->env->data, conn); /* It must precede all other frames. */
        dial_up(conn);
        return;
    }
    inbound_up(conn);
    peer = find_peer(conn->env->data, conn->hello.id);
    if (peer != NULL) {
        dial_greeted(peer, conn);
    }
}

static enum qh_err handle_frame(struct conn *conn, struct bytes body)
{
    struct transport *transport = conn->env->data;

    if (conn->hello.format >= PROOF_FORMAT && proof_is(body)) {
        memcpy(conn->proof, body.base, sizeof conn->proof);
        conn->proved = proof_holds(transport->verifier, conn->ssl, conn->proof);
        return QH_OK;
    }
    return transport->callbacks.frame(transport->callbacks.data, conn->channel, conn->hello.id,
                                      conn->name, body);
}

/* A guessed address at which the peer does not answer says nothing about the peer. */
static void tell_end(const struct transport *transport, const struct conn *conn)
{
    const struct dial *dial = conn->dialled ? conn->owner : NULL;
    bool bad_certificate = conn->status == QH_ETLS && SSL_get_verify_result(conn->ssl) != X509_V_OK;
    const struct transport_end end = {.peer = dial != NULL ? dial->peer->id : conn->hello.id,
                                      .hello = &conn->hello,
                                      .status = conn->status,
                                      .dialled = conn->dialled,
                                      .was_up = conn->was_up,
                                      .refused = conn->refused || bad_certificate,
                                      .told = conn->told,
                                      .gone = conn->gone};

    if (dial != NULL && dial->spare == conn && conn->hello.id == 0) {
        return; /* A trial also fails while the peer is well. */
    }
    if (!transport->closing && transport->callbacks.ended != NULL &&
        (conn->expected == NULL || conn->hello.id != 0)) {
        transport->callbacks.ended(transport->callbacks.data, &end);
    }
}

static void handle_closed(struct conn *conn)
{
    tell_end(conn->env->data, conn);
    if (conn->dialled) {
        dial_closed(conn);
    } else {
        inbound_closed(conn);
    }
}

static const struct conn_handler transport_handler = {
    .hello = handle_hello,
    .check = handle_check,
    .up = handle_up,
    .frame = handle_frame,
    .closed = handle_closed,
};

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

/* ---- Peers. */

/* Returns false if the address is the same, perhaps in another spelling. */
static bool set_address(struct peer *peer, const char *name, const char *host, uint16_t port)
{
    bool same = strcmp(peer->name, name) == 0 && host_equal(peer->host, host) && peer->port == port;

    (void)snprintf(peer->name, sizeof peer->name, "%s", name);
    (void)snprintf(peer->host, sizeof peer->host, "%s", host);
    peer->port = port;
    return !same;
}

QH_RESULT transport_peer_set(struct transport *transport, uint64_t id, const char *name,
                             const char *host, uint16_t port)
{
    struct peer *peer = find_peer(transport, id);

    if (id == 0 || port == 0 || !identity_name_valid(name) || host[0] == '\0' ||
        strlen(host) >= TRANSPORT_HOST_ROOM) {
        return QH_EINVAL;
    }
    if (transport->closing) {
        return QH_ECANCELED;
    }
    if (peer != NULL) {
        if (set_address(peer, name, host, port)) {
            dial_restart(&peer->dials[TRANSPORT_RAFT]);
            dial_restart(&peer->dials[TRANSPORT_RPC]);
        }
        return QH_OK;
    }
    if (transport->peer_count == NODES_MAX) {
        return QH_ELIMIT;
    }
    peer = calloc(1, sizeof *peer);
    if (peer == NULL) {
        return QH_ENOMEM;
    }
    peer->transport = transport;
    peer->id = id;
    (void)set_address(peer, name, host, port);
    peer->next = transport->peers;
    transport->peers = peer;
    peer->bucket_next = transport->peer_buckets[id % TRANSPORT_BUCKETS];
    transport->peer_buckets[id % TRANSPORT_BUCKETS] = peer;
    transport->peer_count++;
    dial_start(&peer->dials[TRANSPORT_RAFT], peer, TRANSPORT_RAFT);
    dial_start(&peer->dials[TRANSPORT_RPC], peer, TRANSPORT_RPC);
    return QH_OK;
}

void transport_peer_remove(struct transport *transport, uint64_t id)
{
    struct peer **at = &transport->peers;
    struct peer *peer = find_peer(transport, id);

    inbound_close_peer(transport, id);
    if (peer == NULL) {
        return;
    }
    while (*at != peer) {
        at = &(*at)->next;
    }
    *at = peer->next;
    at = &transport->peer_buckets[id % TRANSPORT_BUCKETS];
    while (*at != peer) {
        at = &(*at)->bucket_next;
    }
    *at = peer->bucket_next;
    transport->peer_count--;
    dial_stop(&peer->dials[TRANSPORT_RAFT], false);
    dial_stop(&peer->dials[TRANSPORT_RPC], false);
}

void transport_close_inbound(struct transport *transport, uint64_t id)
{
    inbound_close_peer(transport, id);
}

void transport_close_unless(struct transport *transport,
                            bool (*stays)(void *data, const struct transport_hello *hello))
{
    void *data = transport->callbacks.data;

    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        if ((conn->state == CONN_UP || conn->state == CONN_VERDICT) && !stays(data, &conn->hello)) {
            conn_close(conn, QH_ECANCELED, false);
        }
    }
    for (struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
            if (dial_is_up(&peer->dials[i]) && !stays(data, &peer->dials[i].conn->hello)) {
                dial_restart(&peer->dials[i]);
            }
        }
    }
}

void transport_peer_defer(struct transport *transport, uint64_t id, bool deferred)
{
    struct peer *peer = find_peer(transport, id);

    if (peer != NULL) {
        peer->deferred = deferred;
    }
}

bool transport_peer_estranged(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);
    const struct dial *dial;

    if (peer == NULL || transport_peer_present(transport, id)) {
        return false;
    }
    dial = &peer->dials[TRANSPORT_RPC];
    return peer->refuses ||
           (dial_is_up(dial) && uv_now(transport->loop) >= dial->up_ms + TRANSPORT_HANDSHAKE_MS);
}

bool transport_met_other_generation(const struct transport *transport)
{
    return uv_now(transport->loop) < transport->doubt_until_ms;
}

/* ---- Frames. */

QH_RESULT transport_send(struct transport *transport, enum transport_channel channel, uint64_t id,
                         struct bytes head, const struct bytes *pieces, unsigned piece_count,
                         transport_sent cb, void *data)
{
    const struct peer *peer = find_peer(transport, id);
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

bool transport_connected(const struct transport *transport, enum transport_channel channel,
                         uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL && dial_is_up(&peer->dials[channel]);
}

/* The newest connection from this peer on either channel, or NULL. */
static const struct conn *find_inbound(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = transport->inbound_buckets[id % TRANSPORT_BUCKETS];

    while (conn != NULL && (conn->state != CONN_UP || conn->hello.id != id)) {
        conn = conn->bucket_next;
    }
    return conn;
}

bool transport_peer_present(const struct transport *transport, uint64_t id)
{
    return find_inbound(transport, id) != NULL;
}

/* Only the newest connection of a channel is up, because inbound_up() closes the others. */
static const struct conn *find_on_channel(const struct transport *transport,
                                          enum transport_channel channel, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    while (conn != NULL &&
           (conn->state != CONN_UP || conn->hello.id != id || conn->channel != channel)) {
        conn = conn->bucket_next;
    }
    return conn;
}

bool transport_peer_proved(const struct transport *transport, enum transport_channel channel,
                           uint64_t id)
{
    const struct conn *conn = find_on_channel(transport, channel, id);

    return conn != NULL && conn->proved;
}

const uint8_t *transport_peer_pin(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return id == 0 ? transport->pin : conn != NULL ? conn->hello.pin : NULL;
}

uint64_t transport_heard_ms(const struct transport *transport, enum transport_channel channel,
                            uint64_t id)
{
    const struct conn *conn = find_on_channel(transport, channel, id);

    if (transport->paused) {
        return uv_now(transport->loop);
    }
    return conn != NULL ? conn->read_ms : 0;
}

uint64_t transport_forgotten_ms(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL ? peer->forgotten_ms : 0;
}

bool transport_peer_narrow(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL && dial_is_up(&peer->dials[TRANSPORT_RPC]) && redial_is_narrow(peer);
}

uint64_t transport_unacked_since_ms(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL ? redial_unacked_since_ms(peer) : 0;
}

static unsigned peer_round_trip_us(const struct peer *peer, bool now)
{
    const struct dial *dial = &peer->dials[TRANSPORT_RPC];

    if (!dial_is_up(dial)) {
        return 0;
    }
    return now || dial->conn->round_trip_us == 0 ? conn_round_trip_us(dial->conn)
                                                 : dial->conn->round_trip_us;
}

unsigned transport_peer_round_trip_us(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL ? peer_round_trip_us(peer, false) : 0;
}

static unsigned peer_distance_ms(const struct peer *peer, bool now)
{
    unsigned us = peer_round_trip_us(peer, now);

    return ((us != 0 ? us : peer->round_trip_us) + 999) / 1000;
}

unsigned transport_peer_distance_ms(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL ? peer_distance_ms(peer, true) : 0;
}

unsigned transport_round_trip_ms(const struct transport *transport)
{
    unsigned longest_ms = 0;

    for (const struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        unsigned ms = peer_distance_ms(peer, false);

        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

unsigned transport_peer_format(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return conn != NULL ? conn->hello.format : 0;
}

const char *transport_peer_group(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return conn != NULL ? tls_session_group(conn->ssl) : "";
}

bool transport_peer_reads_reports(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return conn != NULL && conn->hello.reads_reports;
}

bool transport_peer_reads_parts(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return conn != NULL && conn->hello.reads_parts;
}

bool transport_peer_reads_doubts(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = find_peer(transport, id);

    return peer != NULL && dial_is_up(&peer->dials[TRANSPORT_RAFT]) &&
           peer->dials[TRANSPORT_RAFT].conn->hello.reads_doubts;
}

uint64_t transport_began_ms(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_on_channel(transport, TRANSPORT_RAFT, id);

    return conn != NULL ? conn->began_ms : 0;
}

uint64_t transport_arriving_size(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_on_channel(transport, TRANSPORT_RAFT, id);

    return conn != NULL && conn->reader.head_size == FRAME_HEAD_SIZE ? conn->reader.size : 0;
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
