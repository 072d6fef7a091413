/* Handles the events of all connections: it checks peers, exchanges the proofs of the master key,
 * and passes frames and ends on to the dials, to inbound.c and to the transport's caller. */
#include <string.h>

#include "raft-glue/net/transport_private.h"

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
    peer = transport_peers_find(conn->env->data, conn->hello.id);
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

const struct conn_handler transport_handler = {
    .hello = handle_hello,
    .check = handle_check,
    .up = handle_up,
    .frame = handle_frame,
    .closed = handle_closed,
};
