/* The connections that peers make to this node. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "raft-glue/net/transport_private.h"

#define INBOUND_BACKLOG (4 * NODES_MAX)

/* Returns true if another connection of the same peer and channel was reported as up, and not yet
 * as down. */
static bool has_other(const struct transport *transport, const struct conn *conn)
{
    for (const struct conn *at = transport->inbound; at != NULL; at = at->next) {
        if (at != conn && at->was_up && at->hello.id == conn->hello.id &&
            at->channel == conn->channel) {
            return true;
        }
    }
    return false;
}

/* The newer connection counts, because the peer made it to replace the older one. */
void inbound_up(struct conn *conn)
{
    struct transport *transport = conn->env->data;
    struct conn **bucket = &transport->inbound_buckets[conn->hello.id % TRANSPORT_BUCKETS];
    bool present = has_other(transport, conn);

    conn->bucket_next = *bucket;
    *bucket = conn;
    for (struct conn *at = transport->inbound; at != NULL; at = at->next) {
        if (at != conn && at->state == CONN_UP && at->hello.id == conn->hello.id &&
            at->channel == conn->channel) {
            conn_close(at, QH_ECANCELED, false);
        }
    }
    transport_forget(transport, conn->name, false);
    if (transport->paused && conn->channel == TRANSPORT_RAFT) {
        conn_pause(conn, true);
    }
    if (!present) {
        transport->callbacks.inbound(transport->callbacks.data, conn->channel, conn->hello.id, true,
                                     false);
    }
}

/* Name the peer as far as it is proved: its name, or else its host without the port. */
static void explain(struct transport *transport, const struct conn *conn)
{
    char who[CONN_ADDRESS_ROOM];
    char *colon;

    if (conn->name[0] != '\0') {
        transport_explain(transport, conn, conn->name);
        return;
    }
    (void)snprintf(who, sizeof who, "%s", conn->address);
    colon = strrchr(who, ':');
    if (colon != NULL) {
        *colon = '\0';
    }
    transport_explain(transport, conn, who);
}

/* A peer that is connected gives up the spares that it does not need (redial.c). */
static bool is_spare(const struct transport *transport, const struct conn *conn)
{
    if (conn->was_up || (conn->status != QH_ECONN && conn->status != QH_ETIMEOUT)) {
        return false;
    }
    for (const struct conn *at = transport->inbound; at != NULL; at = at->next) {
        if (at->state == CONN_UP && strcmp(at->host, conn->host) == 0) {
            return true;
        }
    }
    return false;
}

void inbound_closed(struct conn *conn)
{
    struct transport *transport = conn->env->data;
    struct conn **at = &transport->inbound;

    while (*at != conn) {
        at = &(*at)->next;
    }
    *at = conn->next;
    if (conn->was_up) {
        at = &transport->inbound_buckets[conn->hello.id % TRANSPORT_BUCKETS];
        while (*at != conn) {
            at = &(*at)->bucket_next;
        }
        *at = conn->bucket_next;
    }
    transport->inbound_count--;
    if (!transport->closing) {
        if (conn->status != QH_ECANCELED && !is_spare(transport, conn)) {
            explain(transport, conn);
        }
        if (conn->was_up && !has_other(transport, conn)) {
            transport->callbacks.inbound(transport->callbacks.data, conn->channel, conn->hello.id,
                                         false, conn->gone);
        }
    }
    transport_release(transport);
}

void inbound_close_peer(struct transport *transport, uint64_t peer)
{
    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        if (conn->hello.id == peer) {
            conn_close(conn, QH_ECANCELED, false);
        }
    }
}

/* The oldest connection whose peer has not proved its identity yet. */
static struct conn *oldest_stranger(struct transport *transport)
{
    struct conn *oldest = NULL;

    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        if (conn->state != CONN_UP && conn->state != CONN_CLOSING) {
            oldest = conn;
        }
    }
    return oldest;
}

static unsigned count_open(const struct transport *transport)
{
    unsigned count = 0;

    for (const struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        count += conn->state != CONN_CLOSING;
    }
    return count;
}

unsigned inbound_limit(const struct transport *transport)
{
    unsigned count = transport->peer_count;
    unsigned further = count > TRANSPORT_INBOUND_PEERS ? count - TRANSPORT_INBOUND_PEERS : 0;

    return transport->inbound_max + TRANSPORT_CHANNELS * further;
}

/* When all places are taken, a new connection replaces the oldest one without a proved identity.
 * Silent connections therefore cannot keep peers out. If all others are peers, the new connection
 * itself is closed. */
static void keep_limit(struct transport *transport)
{
    struct conn *stranger = oldest_stranger(transport);

    if (count_open(transport) > inbound_limit(transport) && stranger != NULL) {
        transport->env.counters.refused++;
        stranger->displaced = true;
        conn_close(stranger, QH_ELIMIT, true);
    }
}

static void on_accepted(struct listener *listener, int fd)
{
    struct transport *transport = listener->data;
    struct conn *conn;

    if (conn_accept(&transport->env, fd, transport, &conn) != QH_OK) {
        return;
    }
    conn->next = transport->inbound;
    transport->inbound = conn;
    transport->inbound_count++;
    transport_hold(transport);
    keep_limit(transport);
}

static void on_failed(struct listener *listener, int error)
{
    (void)listener;
    log_warning("cannot accept connections of peers: %s; trying again", uv_strerror(error));
}

void inbound_init(struct transport *transport)
{
    listener_init(&transport->listener, transport->loop);
    transport->listener.accepted = on_accepted;
    transport->listener.failed = on_failed;
    transport->listener.data = transport;
}

static int bind_address(struct transport *transport, const struct socket_address *address)
{
    struct sockaddr_storage bound = {0};
    socklen_t size = sizeof bound;
    int rv = listener_open(&transport->listener, (const struct sockaddr *)address->opaque,
                           address->size, INBOUND_BACKLOG);

    if (rv == 0 &&
        getsockname(transport->listener.fd, (struct sockaddr *)(void *)&bound, &size) != 0) {
        rv = uv_translate_sys_error(errno);
    }
    if (rv == 0) { /* the port is at the same offset in both address families */
        transport->port = ntohs(((struct sockaddr_in *)(void *)&bound)->sin_port);
    }
    return rv;
}

QH_RESULT transport_listen(struct transport *transport)
{
    const char *host = transport->listen_host[0] != '\0' ? transport->listen_host : "::";
    struct socket_address address;
    const char *problem = resolver_local(host, transport->port, &address);
    int rv = problem == NULL ? bind_address(transport, &address) : UV_EADDRNOTAVAIL;

    if (rv != 0) {
        log_error("cannot listen for peers: %s host=%s port=%u",
                  problem != NULL ? problem : uv_strerror(rv), host, transport->port);
        return rv == UV_EADDRINUSE ? QH_EEXIST : QH_ESYSTEM;
    }
    return QH_OK;
}

void inbound_stop(struct transport *transport)
{
    for (struct conn *conn = transport->inbound; conn != NULL; conn = conn->next) {
        conn_close(conn, QH_ECANCELED, true);
    }
}
