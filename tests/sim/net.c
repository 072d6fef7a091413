/* Carries messages between the simulated servers. */
#include "tests/sim/net.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raft-glue/guard/doubt.h"
#include "raft-glue/net/codec.h"
#include "tests/sim/check.h"
#include "tests/sim/disk.h"
#include "tests/sim/liar.h"
#include "tests/sim/node.h"
#include "tests/sim/majority.h"
#include "tests/sim/world.h"

enum message_kind {
    MESSAGE_RAFT,
    MESSAGE_PART,
    MESSAGE_DOUBT,
    MESSAGE_FORWARD,
    MESSAGE_REJECT,
    MESSAGE_REPORT
};

/* As in the real transport, Raft has one connection, and proposals and reports another. */
#define CHANNELS 2
#define HEAD_SIZE 64u /* bytes of a message besides its payload */
#define PACKET_SIZE 1500u
#define LINE_BUFFER_MS 100u  /* A line drops packets while a link has more than this to send. */
#define LINE_DROP 0.03       /* for each message */
#define LINE_TIMEOUT_MS 200u /* TCP waits for so long if the repetition is dropped too. */

struct wire_entry {
    raft_term term;
    unsigned short type;
    size_t size;
};

struct message {
    enum message_kind kind;
    raft_id from, to;
    unsigned to_life; /* of the process that had the connection */
    unsigned from_life;
    struct doubt_frame greeting; /* that a new connection would have begun with */
    unsigned resets;             /* of its link, when it was sent */
    struct raft_message raft;    /* its pointers are invalid */
    struct wire_entry *entries;
    struct disk_configuration configuration;
    uint8_t *payload; /* entries' data, snapshot, transaction or id */
    size_t payload_size;
};

struct waiting_send {
    struct raft_io_send *req;
    int status;
};

/* One direction between two servers. All connections share its bandwidth. */
struct link {
    uint64_t free_us; /* when the last queued message has left */
    uint64_t sent_size;
    size_t size_max; /* of a message that arrives; 0: any */
    unsigned resets;
    uint64_t blocked_ms; /* when it was last blocked */
    uint64_t dialled_ms; /* when it is up after the sender had closed it; UINT64_MAX: closed */
};

static struct link links[SCENARIO_NODES_MAX + 1][SCENARIO_NODES_MAX + 1];
static bool blocked[SCENARIO_NODES_MAX + 1][SCENARIO_NODES_MAX + 1];
static uint64_t last_arrival[SCENARIO_NODES_MAX + 1][SCENARIO_NODES_MAX + 1][CHANNELS];

void net_setup(void)
{
    memset(links, 0, sizeof links);
    memset(blocked, 0, sizeof blocked);
    memset(last_arrival, 0, sizeof last_arrival);
}

bool net_is_connected(raft_id from, raft_id to)
{
    return !blocked[from][to] && node_of_id(to)->state == NODE_UP;
}

unsigned net_far_ms(raft_id from, raft_id to)
{
    bool far = world.scenario->standbys != 0
                   ? node_began_as_standby(from) || node_began_as_standby(to)
                   : node_region(from) != node_region(to);

    return far ? world.scenario->far_ms : 0;
}

/* TCP needs both directions. */
uint64_t net_cut_since_ms(raft_id a, raft_id b)
{
    if (blocked[a][b]) {
        return links[a][b].blocked_ms;
    }
    return blocked[b][a] ? links[b][a].blocked_ms : 0;
}

/* A standby has no connection to another one. When it needs one, it must dial first. */
static bool may_send(const struct node *from, raft_id to)
{
    const struct scenario *scenario = world.scenario;
    struct link *link = &links[from->id][to];

    if (!guard_needs_link(&from->process->guard, to)) {
        link->dialled_ms = UINT64_MAX;
    } else if (link->dialled_ms == UINT64_MAX) {
        link->dialled_ms = world.now_ms + 6ull * (scenario->net_max_ms + net_far_ms(from->id, to));
    }
    return world.now_ms >= link->dialled_ms && net_is_connected(from->id, to);
}

void net_sync_links(const struct node *node)
{
    for (raft_id id = 1; world.scenario->standbys != 0 && id <= world.scenario->nodes; id++) {
        (void)may_send(node, id);
    }
}

static bool is_on_raft_channel(const struct message *message)
{
    return message->kind != MESSAGE_FORWARD && message->kind != MESSAGE_REJECT &&
           message->kind != MESSAGE_REPORT;
}

static void free_message(struct message *message)
{
    free(message->entries);
    free(message->payload);
    free(message);
}

/* Copies. */

static void copy_entries(struct message *message, const struct raft_append_entries *from)
{
    uint8_t *cursor;

    for (unsigned i = 0; i < from->n_entries; i++) {
        message->payload_size += from->entries[i].buf.len;
    }
    message->payload = cursor = world_alloc(message->payload_size);
    message->entries = world_alloc(from->n_entries * sizeof *message->entries);
    for (unsigned i = 0; i < from->n_entries; i++) {
        const struct raft_entry *entry = &from->entries[i];

        message->entries[i] =
            (struct wire_entry){.term = entry->term, .type = entry->type, .size = entry->buf.len};
        memcpy(cursor, entry->buf.base, entry->buf.len);
        cursor += entry->buf.len;
    }
}

static struct message *copy_raft(const struct raft_message *raft, raft_id from)
{
    struct message *message = world_alloc(sizeof *message);

    message->kind = MESSAGE_RAFT;
    message->from = from;
    message->to = raft->server_id;
    message->raft = *raft;
    if (raft->type == RAFT_IO_APPEND_ENTRIES) {
        copy_entries(message, &raft->append_entries);
    } else if (raft->type == RAFT_IO_INSTALL_SNAPSHOT) {
        disk_configuration_from(&raft->install_snapshot.conf, &message->configuration);
        message->payload_size = raft->install_snapshot.data.len;
        message->payload = world_copy(raft->install_snapshot.data.base, message->payload_size);
    }
    return message;
}

/* Copy the entries into the receiving process's memory, in the layout that libraft takes over. */
static void unpack_entries(const struct message *message, struct raft_append_entries *ret_args)
{
    uint8_t *cursor;

    ret_args->entries = NULL;
    if (ret_args->n_entries == 0) {
        return;
    }
    cursor = raft_malloc(message->payload_size);
    memcpy(cursor, message->payload, message->payload_size);
    ret_args->entries = raft_calloc(ret_args->n_entries, sizeof *ret_args->entries);
    for (unsigned i = 0; i < ret_args->n_entries; i++) {
        struct raft_entry *entry = &ret_args->entries[i];

        entry->term = message->entries[i].term;
        entry->type = message->entries[i].type;
        entry->buf = (struct raft_buffer){.base = cursor, .len = message->entries[i].size};
        entry->batch = ret_args->entries[0].buf.base;
        cursor += entry->buf.len;
    }
}

static void deliver_raft(struct node *to, const struct message *message)
{
    struct raft_message raft = message->raft;

    raft.server_id = message->from;
    raft.server_address = node_name(message->from);
    if (raft.type == RAFT_IO_APPEND_ENTRIES) {
        unpack_entries(message, &raft.append_entries);
    } else if (raft.type == RAFT_IO_INSTALL_SNAPSHOT) {
        disk_configuration_to(&message->configuration, &raft.install_snapshot.conf);
        raft.install_snapshot.data.base = raft_malloc(message->payload_size);
        memcpy(raft.install_snapshot.data.base, message->payload, message->payload_size);
    }
    to->process->recv(&to->process->io, &raft);
}

static void deliver_part(struct node *to, raft_id from, struct bytes frame)
{
    enum qh_err err = guard_receive_part(&to->process->guard, from, frame);

    if (err != QH_OK) {
        world_violation("PART: n%llu refuses one of n%llu: %s", to->id, from, err_name(err));
    }
}

static void deliver_doubt(struct node *to, raft_id from, struct bytes body)
{
    struct doubt_frame frame;

    if (doubt_frame_decode(body, &frame) != QH_OK) {
        world_violation("DOUBT: n%llu refuses a frame of n%llu", to->id, from);
    }
    guard_receive_doubt(&to->process->guard, from, &frame, world.now_ms);
}

static void deliver_report(struct node *to, raft_id from, struct bytes body)
{
    if (guard_suspects(&to->process->guard, from)) {
        return;
    }
    if (!report_decode(body, &to->process->reports[from])) {
        world_violation("REPORT: n%llu refuses one of n%llu", to->id, from);
    }
    to->process->reported_ms[from] = world.now_ms;
}

static void deliver(struct node *nobody, void *data)
{
    struct message *message = data;
    struct node *to = node_of_id(message->to);
    struct bytes bytes = {.base = message->payload, .size = message->payload_size};

    (void)nobody;
    if (!net_is_connected(message->from, message->to) ||
        message->resets != links[message->from][message->to].resets ||
        ((!world.scenario->reorder || message->kind == MESSAGE_DOUBT) &&
         to->life != message->to_life)) {
        free_message(message);
        return;
    }
    world.result->messages++;
    node_enter(to);
    if (!world.meet(to, message->from, message->from_life, &message->greeting)) {
        free_message(message);
        return;
    }
    if (is_on_raft_channel(message)) {
        to->process->heard_ms[message->from] = world.now_ms;
    }
    switch (message->kind) {
    case MESSAGE_RAFT:
        deliver_raft(to, message);
        break;
    case MESSAGE_PART:
        deliver_part(to, message->from, bytes);
        break;
    case MESSAGE_DOUBT:
        deliver_doubt(to, message->from, bytes);
        break;
    case MESSAGE_FORWARD:
        propose_forwarded(to->process->propose, message->from, bytes);
        break;
    case MESSAGE_REJECT:
        propose_rejected(to->process->propose, message->from, message->payload);
        break;
    case MESSAGE_REPORT:
        deliver_report(to, message->from, bytes);
        break;
    }
    free_message(message);
}

struct node *net_receiver(const struct world_event *event)
{
    const struct message *message = event->data;

    return event->run == deliver ? node_of_id(message->to) : NULL;
}

/* Return the time until the link has sent everything in its queue. */
static uint64_t queue_time(raft_id from, raft_id to)
{
    uint64_t free_ms = links[from][to].free_us / 1000;

    return free_ms > world.now_ms ? free_ms - world.now_ms : 0;
}

/* The busy links between two regions get equal shares of their line. 0: no limit. */
static unsigned rate_of(raft_id from, raft_id to)
{
    unsigned sharing = 1;

    if (world.scenario->line_kbit_per_s == 0 || node_region(from) == node_region(to)) {
        return world.scenario->kbit_per_s;
    }
    for (raft_id a = 1; a <= world.scenario->nodes; a++) {
        for (raft_id b = 1; b <= world.scenario->nodes; b++) {
            sharing += (a != from || b != to) && node_region(a) == node_region(from) &&
                       node_region(b) == node_region(to) && queue_time(a, b) > 0;
        }
    }
    return world.scenario->line_kbit_per_s / sharing;
}

/* TCP repeats what a full line drops, so the link only stands still. */
static uint64_t repair_time(raft_id from, raft_id to)
{
    uint64_t round_trip_ms = 2ull * (world.scenario->net_max_ms + net_far_ms(from, to));

    if (world.scenario->line_kbit_per_s == 0 || queue_time(from, to) <= LINE_BUFFER_MS ||
        !world_chance(LINE_DROP)) {
        return 0;
    }
    return round_trip_ms + (world_chance(LINE_DROP) ? LINE_TIMEOUT_MS : 0);
}

static void enqueue(raft_id from, raft_id to, uint64_t size)
{
    struct link *link = &links[from][to];
    unsigned kbit_per_s = rate_of(from, to);

    link->sent_size += size;
    if (kbit_per_s != 0) {
        if (link->free_us < 1000 * world.now_ms) {
            link->free_us = 1000 * world.now_ms;
        }
        link->free_us += 1000 * repair_time(from, to) + size * 8000 / kbit_per_s;
    }
}

uint64_t net_sent_size(raft_id from, raft_id to)
{
    return links[from][to].sent_size;
}

void net_reset(raft_id from, raft_id to)
{
    links[from][to].resets++;
    links[from][to].free_us = 0;
    memset(last_arrival[from][to], 0, sizeof last_arrival[from][to]);
}

/* Return the delay of the message that was queued last. */
static uint64_t travel_time(raft_id from, raft_id to, unsigned channel)
{
    const struct scenario *scenario = world.scenario;
    uint64_t delay = queue_time(from, to) + net_far_ms(from, to) +
                     world_between(scenario->net_min_ms, scenario->net_max_ms);

    /* A bound on pauses holds for a single fault, and such a delay would be a second one. Until a
     * follower is back, it could silence the only other voter, and the leader rightly resigns. */
    if (!world.healed && scenario->pause_max_ms == 0 && !world.awaited && world_chance(0.01)) {
        delay += world_between(0, 10ull * scenario->net_max_ms);
    }
    if (!scenario->reorder) {
        if (world.now_ms + delay < last_arrival[from][to][channel]) {
            delay = last_arrival[from][to][channel] - world.now_ms;
        }
        last_arrival[from][to][channel] = world.now_ms + delay;
    }
    return delay;
}

/* As in the real transport, the bytes of a large message count while they arrive. */
static void arrive(struct node *nobody, void *data)
{
    const struct message *message = data;
    struct node *to = node_of_id(message->to);

    (void)nobody;
    if (!net_is_connected(message->from, message->to) || node_is_frozen(to) ||
        message->resets != links[message->from][message->to].resets ||
        to->life != message->to_life) {
        return;
    }
    node_enter(to);
    to->process->heard_ms[message->from] = world.now_ms;
    if (to->process->guard.role.leader == message->from) {
        guard_hear_leader(&to->process->guard);
    }
}

static void plan_arrival(struct message *message, uint64_t delay_ms)
{
    unsigned kbit_per_s = rate_of(message->from, message->to);
    unsigned step_ms = world.scenario->heartbeat_ms;
    uint64_t length_ms = kbit_per_s != 0 ? 8 * message->payload_size / kbit_per_s : 0;

    for (uint64_t ms = step_ms; message->kind == MESSAGE_RAFT && ms < length_ms && ms < delay_ms;
         ms += step_ms) {
        world_after(delay_ms - ms, NULL, arrive, message);
    }
    world_after(delay_ms, NULL, deliver, message);
}

/* A witness makes no proposals. A narrow path stops its reports instead, because the transport pads
 * some of them to a full packet. */
static size_t packet_size(const struct message *message)
{
    return message->kind == MESSAGE_REPORT && message->from == world.scenario->witness
               ? PACKET_SIZE
               : HEAD_SIZE + message->payload_size;
}

static void transmit(struct message *message)
{
    unsigned channel = is_on_raft_channel(message) ? 0 : 1;
    struct link *link = &links[message->from][message->to];

    enqueue(message->from, message->to, HEAD_SIZE + message->payload_size);
    message->resets = link->resets;
    message->to_life = node_of_id(message->to)->life;
    message->from_life = node_of_id(message->from)->life;
    message->greeting = guard_greeting(&node_of_id(message->from)->process->guard);
    /* A process that has just blocked on its disk sends nothing. */
    if (node_is_frozen(node_of_id(message->from)) ||
        (link->size_max != 0 && packet_size(message) > link->size_max) ||
        (!world.healed && world_chance(world.scenario->drop))) {
        free_message(message);
        return;
    }
    plan_arrival(message, travel_time(message->from, message->to, channel));
}

/* raft_io. */

static void send_done(struct node *node, void *data)
{
    struct waiting_send *waiting = data;
    struct raft_io_send *req = waiting->req;
    int status = waiting->status;

    (void)node;
    free(waiting);
    if (req->cb != NULL) {
        req->cb(req, status);
    }
}

/* The socket of a standby that is frozen for long is full. */
static uint64_t send_time(raft_id from, raft_id to)
{
    const struct node *receiver = node_of_id(to);

    return world.scenario->standbys_fail && node_is_frozen(receiver)
               ? receiver->thaw_ms - world.now_ms
               : queue_time(from, to);
}

static int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *raft,
                   raft_io_send_cb cb)
{
    struct node *node = io->impl;
    struct waiting_send *waiting;
    bool connected;

    check_send(node, raft);
    majority_check_send(node, raft);
    node_maybe_die(node);
    connected = may_send(node, raft->server_id);
    /* Our transport can report a missing connection at once. raft_uv, which the stock library uses,
     * never does. */
    if (!connected && world.rules != 0 && world_chance(0.5)) {
        return RAFT_NOCONNECTION;
    }
    req->cb = cb;
    waiting = world_alloc(sizeof *waiting);
    waiting->req = req;
    /* A broken connection is not always noticed. */
    waiting->status = !connected && world_chance(0.5) ? RAFT_NOCONNECTION : 0;
    if (connected) {
        if (liar_speaks(node)) {
            raft = liar_forge(node, raft);
        }
        transmit(copy_raft(raft, node->id));
        if (!world.healed && world_chance(world.scenario->duplicate)) {
            transmit(copy_raft(raft, node->id));
        }
    }
    world_after(send_time(node->id, raft->server_id) + world_between(0, 3), node, send_done,
                waiting);
    return 0;
}

void net_attach(struct node *node)
{
    node->process->io.send = io_send;
}

/* Proposals and parts. They can be dropped and reordered but not duplicated, because TLS never
 * delivers a frame twice. */

static bool send_bytes(struct node *from, raft_id to, enum message_kind kind, struct bytes bytes)
{
    struct message *message;

    QH_ASSERT(to != from->id);
    if (to == 0 || to > SCENARIO_NODES_MAX || node_of_id(to) == NULL) {
        world_violation("BAD-SEND: n%llu sends a frame to unknown node %llu", from->id, to);
    }
    if (from->state != NODE_UP) {
        return false;
    }
    if (!may_send(from, to)) {
        return world_chance(0.3);
    }
    message = world_alloc(sizeof *message);
    message->kind = kind;
    message->from = from->id;
    message->to = to;
    message->payload = world_copy(bytes.base, bytes.size);
    message->payload_size = bytes.size;
    transmit(message);
    return true;
}

bool net_send_forward(struct node *from, raft_id to, struct bytes transaction)
{
    return send_bytes(from, to, MESSAGE_FORWARD, transaction);
}

void net_send_reject(struct node *from, raft_id to, const uint8_t id[ONCE_ID_SIZE])
{
    (void)send_bytes(from, to, MESSAGE_REJECT, (struct bytes){.base = id, .size = ONCE_ID_SIZE});
}

void net_send_doubt(struct node *from, raft_id to, struct bytes frame)
{
    (void)send_bytes(from, to, MESSAGE_DOUBT, frame);
}

void net_send_report(struct node *from, raft_id to, struct bytes body)
{
    (void)send_bytes(from, to, MESSAGE_REPORT, body);
}

bool net_reads_parts(void *data, raft_id server)
{
    (void)data;
    return world.scenario->away_s != 0 || (world.seed + server) % 4 != 0;
}

bool net_send_part(void *data, raft_id server, struct bytes frame)
{
    node_maybe_die(data);
    return send_bytes(data, server, MESSAGE_PART, frame);
}

/* A liar could have sent any parts, so its snapshot is forged here. */
enum qh_err net_assembled(void *data, raft_id server, struct bytes body)
{
    struct node *from = node_of_id(server);
    struct raft_message raft;
    struct message *message;
    enum qh_err err = codec_decode(body, &raft);

    if (err != QH_OK) {
        return err;
    }
    message = copy_raft(liar_speaks(from) ? liar_forge(from, &raft) : &raft, server);
    codec_message_close(&raft);
    deliver_raft(data, message);
    free_message(message);
    return QH_OK;
}

/* Connection changes. */

static void notice_up(struct node *node, void *data)
{
    const struct node *peer = data;

    if (net_is_connected(node->id, peer->id)) {
        node_peer_up(node, peer->id);
    }
}

static void notice_gone(struct node *node, void *data)
{
    const struct node *peer = data;

    node_peer_gone(node, peer->id);
}

static void expect_connection(struct node *node, struct node *peer)
{
    world_after(world_between(5, 250), node, notice_up, peer);
}

void net_block(raft_id from, raft_id to, bool block)
{
    if (blocked[from][to] && !block) {
        expect_connection(node_of_id(from), node_of_id(to));
    }
    if (!blocked[from][to] && block) {
        links[from][to].blocked_ms = world.now_ms;
    }
    blocked[from][to] = block;
}

void net_narrow(raft_id from, raft_id to, size_t size_max)
{
    links[from][to].size_max = size_max;
}

void net_heal(void)
{
    for (raft_id from = 1; from <= world.scenario->nodes; from++) {
        for (raft_id to = 1; to <= world.scenario->nodes; to++) {
            net_block(from, to, false);
            net_narrow(from, to, 0);
        }
    }
}

static void tell_peers(struct node *node, world_run notice, double probability)
{
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        struct node *peer = node_of_id(id);
        uint64_t delay = world_between(0, 4);

        if (peer == node || peer->state != NODE_UP || blocked[node->id][id] ||
            !world_chance(probability)) {
            continue;
        }
        /* The peer sees a connection close only after the data that was sent on it. */
        if (world.now_ms + delay < last_arrival[node->id][id][0]) {
            delay = last_arrival[node->id][id][0] - world.now_ms;
        }
        world_after(delay, peer, notice, node);
    }
}

void net_process_died(struct node *node)
{
    tell_peers(node, notice_gone, world.scenario->notice);
}

void net_process_started(struct node *node)
{
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        struct node *peer = node_of_id(id);

        if (peer != node && peer->state == NODE_UP) {
            expect_connection(node, peer);
            expect_connection(peer, node);
        }
    }
}

void net_break_connections(struct node *node)
{
    tell_peers(node, notice_gone, 1);
    net_process_started(node); /* it connects again */
}
