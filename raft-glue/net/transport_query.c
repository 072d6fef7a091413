/* Answers questions about peers and their connections. No function here changes any state. */
#include "raft-glue/net/transport_private.h"

bool transport_peer_estranged(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);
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

bool transport_connected(const struct transport *transport, enum transport_channel channel,
                         uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);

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
    const struct peer *peer = transport_peers_find(transport, id);

    return peer != NULL ? peer->forgotten_ms : 0;
}

bool transport_peer_narrow(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);

    return peer != NULL && dial_is_up(&peer->dials[TRANSPORT_RPC]) && redial_is_narrow(peer);
}

uint64_t transport_unacked_since_ms(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);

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
    const struct peer *peer = transport_peers_find(transport, id);

    return peer != NULL ? peer_round_trip_us(peer, false) : 0;
}

static unsigned peer_distance_ms(const struct peer *peer, bool now)
{
    unsigned us = peer_round_trip_us(peer, now);

    return ((us != 0 ? us : peer->round_trip_us) + 999) / 1000;
}

unsigned transport_peer_distance_ms(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);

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

bool transport_peer_reads_offers(const struct transport *transport, uint64_t id)
{
    const struct conn *conn = find_inbound(transport, id);

    return conn != NULL && conn->hello.reads_offers;
}

bool transport_peer_reads_doubts(const struct transport *transport, uint64_t id)
{
    const struct peer *peer = transport_peers_find(transport, id);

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
