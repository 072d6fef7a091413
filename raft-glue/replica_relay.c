/* Tells the standbys about each other, because they have no connections among themselves. Each
 * voter keeps a table with a row for each of its peers, and each standby keeps a copy of these
 * tables:
 *
 *   u8 RPC_RELAY, u64 the sender's monotonic clock in ms, u8 rows in the table,
 *   rows (base/report.h)
 *
 * A new connection gets all rows, and then only those that change. A frame without rows goes with
 * each report. Clocks refer to the monotonic clock, so that a jump of the voter's time changes no
 * row. A witness or a locked node is not believed, because it could claim that a node has destroyed
 * its keys, or invent a majority of clocks. Older builds never get this frame, because they cannot
 * be standbys. */
#include <stdlib.h>

#include "base/clock.h"
#include "raft-glue/replica_private.h"

#define RELAY_FRAME_SIZE_MAX 16384u
#define RELAY_CLOCK_STEP_MS 250u /* A clock is relayed again when it has moved by more. */

_Static_assert(RELAY_FRAME_SIZE_MAX <= TRANSPORT_RPC_FRAME_MAX, "the transport would refuse it");

/* ---- the voter ---- */

static bool is_same_row(const struct report_row *a, const struct report_row *b)
{
    return a->id == b->id && a->connected == b->connected && a->heard == b->heard &&
           a->reported == b->reported && a->format == b->format &&
           a->clock_ms - b->clock_ms + RELAY_CLOCK_STEP_MS <= 2ull * RELAY_CLOCK_STEP_MS;
}

static void renew_row(struct replica *replica, unsigned position)
{
    struct relay_peer *peer = &replica->relay.peers[position];
    uint64_t id = replica->peers[position];
    const struct peer_report *report = replica_reports_find(replica, id);
    uint64_t changes = report != NULL ? report->changes : 0;
    const struct report_row row = {
        .id = id,
        .clock_ms = report != NULL ? report->over_monotonic_ms : 0,
        .position = position,
        .format = transport_peer_format(replica->transport, id),
        .connected = transport_peer_present(replica->transport, id),
        .heard = !condition_has_member(&replica->condition.unheard, id),
        .reported = report != NULL,
    };

    if (peer->row.id != id) {
        peer->sent_version = 0;
    }
    if (!is_same_row(&peer->row, &row) || peer->changes != changes) {
        peer->row = row;
        peer->changes = changes;
        peer->version = ++replica->relay.version;
    }
}

/* Send one frame with the rows from *position on that @standby lacks, and advance *position. */
static QH_RESULT send_frame(struct replica *replica, const struct relay_peer *standby,
                            unsigned *position)
{
    uint8_t frame[RELAY_FRAME_SIZE_MAX];
    struct bytes_writer writer;

    bytes_writer_init(&writer, frame, sizeof frame);
    bytes_write_u8(&writer, RPC_RELAY);
    bytes_write_u64(&writer, clock_monotonic_ms());
    bytes_write_u8(&writer, (uint8_t)replica->peers_count);
    while (*position < replica->peers_count && writer.size + REPORT_ROW_SIZE_MAX <= sizeof frame) {
        const struct relay_peer *peer = &replica->relay.peers[(*position)++];

        if (peer->version > standby->sent_version) {
            const struct peer_report *report = replica_reports_find(replica, peer->row.id);

            report_encode_row(&peer->row, report != NULL ? &report->says : NULL, &writer);
        }
    }
    return transport_send(replica->transport, TRANSPORT_RPC, standby->row.id,
                          (struct bytes){frame, writer.size}, NULL, 0, NULL, NULL);
}

static void send_rows(struct replica *replica, struct relay_peer *standby)
{
    unsigned position = 0;

    while (position < replica->peers_count) {
        if (send_frame(replica, standby, &position) != QH_OK) {
            return;
        }
    }
    standby->sent_version = replica->relay.version;
}

static bool must_relay(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    bool votes = false, has_standby = false;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];

        votes = votes || (server->id == raft->id && server->role == RAFT_VOTER);
        has_standby = has_standby || server->role == RAFT_STANDBY;
    }
    return votes && has_standby && node_kind_has_master_key(replica->self.kind);
}

void replica_relay_send(struct replica *replica, bool always)
{
    struct relay *relay = &replica->relay;

    if (!must_relay(replica)) {
        return;
    }
    for (unsigned i = 0; i < replica->peers_count; i++) {
        renew_row(replica, i);
    }
    for (unsigned i = replica->peers_count; i < NODES_MAX; i++) {
        relay->peers[i].row.id = 0;
    }
    for (unsigned i = 0; i < replica->peers_count; i++) {
        struct relay_peer *peer = &relay->peers[i];

        if ((always || peer->sent_version < relay->version) &&
            transport_connected(replica->transport, TRANSPORT_RPC, peer->row.id) &&
            members_is_standby(&replica->raft, peer->row.id)) {
            send_rows(replica, peer);
        }
    }
}

void replica_relay_connected(struct replica *replica, uint64_t peer)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (replica->relay.peers[i].row.id == peer) {
            replica->relay.peers[i].sent_version = 0;
        }
    }
}

/* ---- the standby ---- */

struct relay_table {
    struct relay_table *next;
    uint64_t voter;
    uint64_t received_ms;   /* loop time of the last frame */
    uint64_t clock_ms;      /* the voter's monotonic clock minus ours, modulo 2^64 */
    uint64_t own_offset_ms; /* replica_reports_offset_ms() at the last frame */
    bool proved;            /* The last frame came after a proof of the master key. */
    bool valid;             /* The sender is a voting data node, and its last frame is not old. */
    bool current;           /* This node also hears the sender. */
    unsigned count;
    struct report_row rows[NODES_MAX];
    struct report reports[NODES_MAX];
};

/* Returns NULL without memory. Only admitted peers send frames, which limits the tables. */
static struct relay_table *make_table(struct relay *relay, uint64_t voter)
{
    struct relay_table **at = &relay->tables;

    while (*at != NULL && (*at)->voter != voter) {
        at = &(*at)->next;
    }
    if (*at == NULL) {
        *at = calloc(1, sizeof **at);
    }
    return *at;
}

enum qh_err replica_relay_receive(struct replica *replica, uint64_t peer, struct bytes body)
{
    struct relay_table *table = make_table(&replica->relay, peer);
    struct bytes_reader reader;
    uint64_t sent_ms;
    unsigned count;

    if (table == NULL) {
        return QH_ENOMEM;
    }
    table->voter = peer;
    bytes_reader_init(&reader, body.base, body.size);
    sent_ms = bytes_read_u64(&reader);
    count = bytes_read_u8(&reader);
    if (reader.failed || count > NODES_MAX) {
        return QH_EMALFORMED;
    }
    while (reader.left > 0) {
        struct report_row row;
        struct report report;

        if (!report_decode_row(&reader, &row, &report)) {
            return QH_EMALFORMED;
        }
        table->rows[row.position] = row;
        table->reports[row.position] = report;
    }
    table->count = count;
    table->proved = transport_peer_proved(replica->transport, TRANSPORT_RPC, peer);
    table->received_ms = uv_now(replica->loop);
    table->clock_ms = sent_ms + transport_peer_round_trip_us(replica->transport, peer) / 2000 -
                      clock_monotonic_ms();
    table->own_offset_ms = replica_reports_offset_ms();
    return QH_OK;
}

/* A table stays while its sender is connected, because the sender will not repeat its rows. */
void replica_relay_tick(struct replica *replica, uint64_t now_ms)
{
    struct relay_table **at = &replica->relay.tables;

    while (*at != NULL) {
        struct relay_table *table = *at;
        const struct raft_server *sender = members_find(&replica->raft, table->voter);
        bool present = transport_peer_present(replica->transport, table->voter);
        uint64_t age_ms = now_ms - table->received_ms;

        if (!present && age_ms >= REPLICA_REPORT_VALID_MS) {
            *at = table->next;
            free(table);
            continue;
        }
        table->valid =
            age_ms < REPLICA_REPORT_VALID_MS && sender != NULL && sender->role == RAFT_VOTER &&
            replica_net_find_node(replica, sender->address) != NULL &&
            !pins_is_keyless(&replica->pins, replica_net_kind(replica, sender), table->proved);
        table->current = present && age_ms < replica_reports_silence_ms(replica, table->voter);
        at = &table->next;
    }
}

static struct peer_view view_row(const struct relay_table *table, uint64_t id)
{
    for (unsigned i = 0; table->valid && i < table->count; i++) {
        const struct report_row *row = &table->rows[i];

        if (row->id == id) {
            struct peer_view view = {
                .connected = table->current && row->connected,
                .heard = table->current && row->heard,
                .format = table->current ? row->format : 0,
                .says = row->reported ? &table->reports[i] : NULL,
            };

            if (row->reported) {
                replica_reports_view_clock(&view, row->clock_ms + table->clock_ms,
                                           table->own_offset_ms);
            }
            return view;
        }
    }
    return (struct peer_view){0};
}

/* The view with the highest rank is the most recent one. Nothing follows the end of a node. */
static unsigned rank_of(const struct peer_view *view)
{
    bool reported = view->says != NULL;

    return 8u * view->heard + 4u * (reported && view->says->ended) + 2u * view->connected +
           reported;
}

struct peer_view replica_relay_view(const struct replica *replica, uint64_t id)
{
    struct peer_view best = {0};

    for (const struct relay_table *table = replica->relay.tables;
         table != NULL && !(best.heard && best.says != NULL); table = table->next) {
        struct peer_view view = view_row(table, id);

        if (rank_of(&view) > rank_of(&best)) {
            best = view;
        }
    }
    return best;
}
