/* Keeps the table of peers, and starts and stops their connections. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/net/transport_private.h"

struct peer *transport_peers_find(const struct transport *transport, uint64_t id)
{
    struct peer *peer = transport->peer_buckets[id % TRANSPORT_BUCKETS];

    while (peer != NULL && peer->id != id) {
        peer = peer->bucket_next;
    }
    return peer;
}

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
    struct peer *peer = transport_peers_find(transport, id);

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
    struct peer *peer = transport_peers_find(transport, id);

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
    struct peer *peer = transport_peers_find(transport, id);

    if (peer != NULL) {
        peer->deferred = deferred;
    }
}
