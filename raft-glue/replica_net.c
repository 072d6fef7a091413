/* The peers of this node: their addresses, their connections, and the frames that are not Raft's
 * own:
 *
 *   u8 RPC_FORWARD, transaction    to the leader: propose this
 *   u8 RPC_REJECT, 16 bytes id     answer: this node does not lead
 *   u8 RPC_REPORT, ...             what a node reports about itself: replica_reports.c
 *   u8 RPC_RELAY, ...              what a voter knows of its peers: replica_relay.c
 *   u8 RPC_TRANSFER, u64 raft id   to the leader: hand over to this voter
 */
#include <string.h>

#include "base/log.h"
#include "raft-glue/net/part.h"
#include "raft-glue/replica_private.h"

const struct replica_node *replica_net_find_node(const struct replica *replica, const char *name)
{
    for (unsigned i = 0; i < replica->node_count; i++) {
        if (strcmp(replica->nodes[i].name, name) == 0) {
            return &replica->nodes[i];
        }
    }
    return NULL;
}

static const struct replica_node *find_address(const struct replica *replica, uint64_t id,
                                               const char *name)
{
    return id == replica->guest.id ? &replica->guest.node : replica_net_find_node(replica, name);
}

enum node_kind replica_net_kind(const struct replica *replica, const struct raft_server *server)
{
    const struct replica_node *node = find_address(replica, server->id, server->address);

    return node != NULL ? node->kind : NODE_KIND_HSM;
}

/* Until all nodes write MACs, a witness that runs the first release may still make proposals. */
bool replica_net_may_propose(void *data, uint64_t peer)
{
    const struct replica *replica = data;

    return !guard_macs_due(&replica->guard) ||
           !replica_pins_is_keyless(replica, TRANSPORT_RPC, peer);
}

bool replica_net_remember_peer(struct replica *replica, uint64_t id, const char *name)
{
    const struct replica_node *node = find_address(replica, id, name);
    unsigned place = 0;

    while (place < replica->peers_count && replica->peers[place] != id) {
        place++;
    }
    if (node == NULL || place == NODES_MAX ||
        transport_peer_set(replica->transport, id, name, node->host, node->port) != QH_OK) {
        return false;
    }
    if (place == replica->peers_count) {
        replica->peers[replica->peers_count++] = id;
    }
    return true;
}

static void forget_unneeded(struct replica *replica)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < replica->peers_count; i++) {
        if (replica->peers[i] == replica->guest.id ||
            (members_find(&replica->raft, replica->peers[i]) != NULL &&
             guard_needs_link(&replica->guard, replica->peers[i]))) {
            replica->peers[kept++] = replica->peers[i];
        } else {
            transport_peer_remove(replica->transport, replica->peers[i]);
        }
    }
    replica->peers_count = kept;
}

/* Note that this node now has a log. From then on, an empty directory means that the disk was
 * lost. */
static void note_membership(struct replica *replica)
{
    if (!replica->identity.member) {
        replica->identity.member = true;
        replica_fault_store_identity(replica);
    }
}

/* A node that joins has no configuration at first. It then passes through old ones, which may lack
 * its leader, until it has the configuration that added it. */
bool replica_net_is_newcomer(const struct replica *replica)
{
    return members_find(&replica->raft, replica->raft.id) == NULL;
}

/* The links of a standby also change while its configuration stays. */
static void sync_standbys(struct replica *replica)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;

    forget_unneeded(replica);
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->role == RAFT_STANDBY && server->id != replica->raft.id &&
            guard_needs_link(&replica->guard, server->id)) {
            (void)replica_net_remember_peer(replica, server->id, server->address);
        }
    }
}

QH_RESULT replica_admit_leader(struct replica *replica, uint64_t id,
                               const struct replica_node *node)
{
    uint64_t leader = replica->guard.role.leader;
    struct replica_guest before = replica->guest;

    if (replica->stopping || !replica->shown || (leader != 0 && leader != id)) {
        return QH_EBUSY;
    }
    replica->guest = (struct replica_guest){id, *node, uv_now(replica->loop) + REPLICA_GUEST_MS};
    if (id == replica->raft.id || !replica_net_remember_peer(replica, id, node->name)) {
        replica->guest = before;
        return QH_EINVAL;
    }
    if (id != before.id) {
        replica->peers_index = 0;
        log_info("a server that this node did not know at its address may lead: "
                 "leader=%s address=%s:%u",
                 node->name, node->host, node->port);
    }
    return QH_OK;
}

/* While this node catches up, it passes through memberships and addresses that lack its leader. */
static void keep_guest(struct replica *replica)
{
    struct replica_guest *guest = &replica->guest;

    if (guest->id == 0) {
        return;
    }
    if (replica->guard.role.leader == guest->id && replica->lag.behind) {
        guest->end_ms = uv_now(replica->loop) + REPLICA_GUEST_MS;
    } else if (uv_now(replica->loop) >= guest->end_ms) {
        guest->id = 0;
        replica->peers_index = 0;
    }
}

/* Keep connections to exactly the members of the current configuration, except between standbys. A
 * newcomer keeps those to the nodes that have dialled it. */
void replica_net_sync_peers(struct replica *replica)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    raft_index index = replica->raft.configuration_uncommitted_index != 0
                           ? replica->raft.configuration_uncommitted_index
                           : replica->raft.configuration_index;

    if (!replica->shown) {
        return;
    }
    keep_guest(replica);
    if (members_is_standby(&replica->raft, replica->raft.id)) {
        sync_standbys(replica);
    }
    if (index == replica->peers_index || configuration->n == 0) {
        return;
    }
    replica->peers_index = index;
    note_membership(replica);
    if (replica_net_is_newcomer(replica)) {
        return;
    }
    transport_close_unless(replica->transport, replica_hello_is_admitted);
    forget_unneeded(replica); /* first, because a full cluster needs their places */
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->id != replica->raft.id && guard_needs_link(&replica->guard, server->id) &&
            !replica_net_remember_peer(replica, server->id, server->address)) {
            log_error("member has no address: node=%s; add it to the nodes of the configuration",
                      server->address);
        }
        /* No commit waits for a standby, so the voters get each entry first. */
        transport_peer_defer(replica->transport, server->id, server->role == RAFT_STANDBY);
    }
}

static enum qh_err receive_rpc(struct replica *replica, uint64_t peer, struct bytes body)
{
    struct bytes rest;

    if (body.size < 1) {
        return QH_EMALFORMED;
    }
    rest = (struct bytes){.base = body.base + 1, .size = body.size - 1};
    if (body.base[0] == RPC_FORWARD && replica->propose != NULL) {
        propose_forwarded(replica->propose, peer, rest);
        return QH_OK;
    }
    if (body.base[0] == RPC_REJECT && rest.size == ONCE_ID_SIZE && replica->propose != NULL) {
        propose_rejected(replica->propose, peer, rest.base);
        return QH_OK;
    }
    if (body.base[0] == RPC_TRANSFER && rest.size == sizeof(uint64_t)) {
        struct bytes_reader reader;
        uint64_t heir;

        bytes_reader_init(&reader, rest.base, rest.size);
        heir = bytes_read_u64(&reader);
        /* The sender has checked the officer's login, which takes the master key. */
        if (!replica_pins_is_keyless(replica, TRANSPORT_RPC, peer) &&
            replica_may_take_over(replica, heir)) {
            (void)!replica_transfer(replica, heir);
        }
        return QH_OK;
    }
    if (body.base[0] == RPC_RELAY) {
        return replica_relay_receive(replica, peer, rest);
    }
    if (body.base[0] == RPC_REPORT) {
        return replica_reports_receive(replica, peer, rest);
    }
    return QH_EMALFORMED;
}

static enum qh_err receive_frame(void *data, enum transport_channel channel, uint64_t peer,
                                 const char *name, struct bytes body)
{
    struct replica *replica = data;

    if (channel == TRANSPORT_RAFT && doubt_frame_is(body)) {
        return replica_doubt_receive(replica, peer, body);
    }
    if (guard_suspects(&replica->guard, peer)) {
        return QH_OK;
    }
    if (channel == TRANSPORT_RAFT && part_is(body)) {
        return guard_receive_part(&replica->guard, peer, body);
    }
    if (channel == TRANSPORT_RAFT) {
        return link_receive(&replica->link, peer, name, body);
    }
    return receive_rpc(replica, peer, body);
}

static void note_connected(struct replica *replica, enum transport_channel channel, uint64_t peer)
{
    replica_refusals_connected(replica, peer);
    if (channel == TRANSPORT_RAFT && replica->propose != NULL && !replica->stopping &&
        transport_connected(replica->transport, channel, peer) &&
        transport_heard_ms(replica->transport, channel, peer) != 0) {
        replica_lead_peer_back(replica);
    }
}

static void on_outbound(void *data, enum transport_channel channel, uint64_t peer, bool up)
{
    struct replica *replica = data;

    if (up && channel == TRANSPORT_RAFT) {
        replica_doubt_greet(replica, peer);
    }
    if (up && channel == TRANSPORT_RPC && replica->propose != NULL) {
        replica_relay_connected(replica, peer);
        propose_peer_up(replica->propose, peer, uv_now(replica->loop));
    }
    if (up) {
        note_connected(replica, channel, peer);
    }
}

static void on_inbound(void *data, enum transport_channel channel, uint64_t peer, bool up,
                       bool gone)
{
    struct replica *replica = data;

    if (up) {
        note_connected(replica, channel, peer);
    }
    /* Either channel counts, because only the other one notices while reading is paused. */
    if (!up && gone && replica->propose != NULL && !replica->stopping) {
        replica_lead_peer_gone(replica, peer);
    }
}

struct transport_callbacks replica_net_callbacks(struct replica *replica)
{
    return (struct transport_callbacks){
        .data = replica,
        .hello = replica_hello_fill,
        .check = replica_hello_check,
        .frame = receive_frame,
        .outbound = on_outbound,
        .inbound = on_inbound,
        .ended = replica_refusals_ended,
    };
}

enum qh_err replica_net_forward(void *data, uint64_t leader, struct bytes transaction)
{
    struct replica *replica = data;
    uint8_t frame[1 + STORE_TXN_SIZE_MAX];

    frame[0] = RPC_FORWARD;
    memcpy(frame + 1, transaction.base, transaction.size);
    return transport_send(replica->transport, TRANSPORT_RPC, leader,
                          (struct bytes){.base = frame, .size = 1 + transaction.size}, NULL, 0,
                          NULL, NULL);
}

void replica_net_reject(void *data, uint64_t peer, const uint8_t id[ONCE_ID_SIZE])
{
    struct replica *replica = data;
    uint8_t frame[1 + ONCE_ID_SIZE];

    frame[0] = RPC_REJECT;
    memcpy(frame + 1, id, ONCE_ID_SIZE);
    /* A failure is harmless, because the peer proposes again by itself. */
    (void)!transport_send(replica->transport, TRANSPORT_RPC, peer,
                          (struct bytes){frame, sizeof frame}, NULL, 0, NULL, NULL);
}

QH_RESULT replica_ask_transfer(struct replica *replica, uint64_t leader, uint64_t id)
{
    uint8_t frame[1 + sizeof id];
    struct bytes_writer writer;

    bytes_writer_init(&writer, frame, sizeof frame);
    bytes_write_u8(&writer, RPC_TRANSFER);
    bytes_write_u64(&writer, id);
    return transport_send(replica->transport, TRANSPORT_RPC, leader,
                          (struct bytes){frame, sizeof frame}, NULL, 0, NULL, NULL);
}
