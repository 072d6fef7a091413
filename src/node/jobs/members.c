/* Copies the addresses of the other nodes from the records into the replica and to the disk. On the
 * leader, also changes the membership so that it matches the records. */
#include "node/jobs/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/folder.h"
#include "hsm/record.h"
#include "node/control/control_private.h"
#include "node/control/left_out.h"
#include "node/jobs/formats.h"
#include "node/request/own_request.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define NODES_FILE "nodes"
#define NODES_FILE_SIZE_MAX 65536u /* bytes */

/* Checks whether the other nodes can find this node. Like the replica, the lookout lives as long as
 * the process. */
struct busy_poll {
    struct control *control;
    uv_timer_t timer;
    bool asking;
    bool moved;       /* the new address of this node was logged */
    enum qh_err told; /* the last result of an announcement, to log each error once */
    uint64_t next_ms;
};

#define BUSY_POLL_INTERVAL_MS 250u
#define MOVED_AGAIN_MS 500u /* while the other nodes have an old address of this node */
#define ALONE_AGAIN_MS 5000u

static void set_node(struct replica_node *node, const Qhrec__Node *record)
{
    memset(node, 0, sizeof *node);
    (void)snprintf(node->name, sizeof node->name, "%s", record->name);
    (void)snprintf(node->host, sizeof node->host, "%s", record->peer_host);
    node->port = (uint16_t)record->peer_port;
    node->kind = wire_kind(&record->base);
}

QH_RESULT control_members_save(const char *dir, const struct directory_node *nodes, unsigned count)
{
    Qhrec__NodeList list = QHREC__NODE_LIST__INIT;
    Qhrec__Node records[NODES_MAX];
    Qhrec__Node *pointers[NODES_MAX];
    uint8_t *frame = NULL;
    size_t size = 0;
    enum qh_err err;

    for (unsigned i = 0; i < count && i < NODES_MAX; i++) {
        qhrec__node__init(&records[i]);
        records[i].raft_id = nodes[i].raft_id;
        records[i].name = wire_borrow(nodes[i].name);
        records[i].region = wire_borrow(nodes[i].region);
        wire_kind_set(&records[i].base, nodes[i].kind);
        records[i].peer_host = wire_borrow(nodes[i].peer_host);
        records[i].peer_port = nodes[i].peer_port;
        records[i].client_host = wire_borrow(nodes[i].client_host);
        records[i].client_port = nodes[i].client_port;
        pointers[i] = &records[i];
        list.n_nodes = i + 1;
    }
    list.nodes = pointers;
    err = wire_pack(&list.base, &frame, &size);
    if (err == QH_OK) {
        err = folder_replace(dir, NODES_FILE,
                             (struct bytes){frame + FRAME_HEADER_SIZE, size - FRAME_HEADER_SIZE});
    }
    wire_free(frame, size);
    return err;
}

static QH_RESULT read_list(const char *dir, Qhrec__NodeList **ret_list)
{
    ProtobufCMessage *message;
    struct buffer file = {0};
    enum qh_err err = folder_read(dir, NODES_FILE, NODES_FILE_SIZE_MAX, &file);

    if (err == QH_OK) {
        err = wire_unpack(&qhrec__node_list__descriptor, buffer_bytes(file), &message);
        buffer_free(&file);
    }
    if (err == QH_OK) {
        *ret_list = (Qhrec__NodeList *)message;
    }
    return err;
}

QH_RESULT control_members_read(const char *dir, struct directory_node ret_nodes[NODES_MAX],
                               unsigned *ret_count)
{
    Qhrec__NodeList *list;
    enum qh_err err = read_list(dir, &list);

    if (err != QH_OK) {
        return err;
    }
    *ret_count = list->n_nodes < NODES_MAX ? (unsigned)list->n_nodes : NODES_MAX;
    for (unsigned i = 0; i < *ret_count; i++) {
        const Qhrec__Node *from = list->nodes[i];
        struct directory_node *node = &ret_nodes[i];

        *node = (struct directory_node){.raft_id = from->raft_id,
                                        .kind = wire_kind(&from->base),
                                        .client_port = (uint16_t)from->client_port};
        (void)snprintf(node->name, sizeof node->name, "%s", from->name);
        (void)snprintf(node->client_host, sizeof node->client_host, "%s", from->client_host);
    }
    wire_message_free(&list->base);
    return QH_OK;
}

/* ---- announcing this node's address ---- */

static void end_removed(const struct control *control)
{
    log_error(
        "this node was removed from the cluster and cannot come back: delete the directory %s, "
        "then join the node again with a token of `quadhsm cluster token`",
        control->node->config->data);
    exit(REPLICA_EXIT_FATAL);
}

static void tell_failure(struct busy_poll *busy_poll, enum qh_err err)
{
    if (busy_poll->moved && err != busy_poll->told && err != QH_OK) {
        log_warning("the others do not know this node's new address yet: %s; check that their "
                    "client addresses can be reached from here",
                    err_message(err));
    }
    busy_poll->told = err;
}

static void on_announced(void *data, enum qh_err err, const char *detail)
{
    struct busy_poll *busy_poll = data;

    (void)detail;
    tell_failure(busy_poll, err);
    busy_poll->asking = false;
    busy_poll->next_ms =
        clock_monotonic_ms() + (busy_poll->moved ? MOVED_AGAIN_MS : ALONE_AGAIN_MS);
    if (err == QH_EREFUSED) {
        end_removed(busy_poll->control);
    } else if (err == QH_EGENERATION) {
        left_out_note(busy_poll->control);
    }
}

static void announce(struct busy_poll *busy_poll)
{
    Quadhsm__Request message;
    Quadhsm__NodeAnnounce operation;
    uint8_t id[ONCE_ID_SIZE];

    quadhsm__request__init(&message);
    quadhsm__node_announce__init(&operation);
    randombytes_buf(id, sizeof id);
    message.request_id = (ProtobufCBinaryData){sizeof id, id};
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_ANNOUNCE;
    message.node_announce = &operation;
    busy_poll->asking =
        own_request_send(busy_poll->control->node, &message, on_announced, busy_poll) == QH_OK;
}

static bool has_moved(const struct node_config *config, const struct directory_node *self)
{
    return strcmp(self->peer_host, config->peer_advertise.host) != 0 ||
           self->peer_port != config->peer_advertise.port ||
           strcmp(self->client_host, config->client_advertise.host) != 0 ||
           self->client_port != config->client_advertise.port;
}

static void tell_moved(struct busy_poll *busy_poll, const struct directory_node *self)
{
    const struct node_config *config = busy_poll->control->node->config;
    bool moved = self != NULL && has_moved(config, self);

    if (moved && !busy_poll->moved) {
        log_info("this node has a new address, and tells the others: old=%s:%u new=%s:%u",
                 self->peer_host, self->peer_port, config->peer_advertise.host,
                 config->peer_advertise.port);
    } else if (!moved && busy_poll->moved) {
        log_info("the cluster knows this node's new address");
    }
    busy_poll->moved = moved;
}

/* A node asks whether it still belongs to the cluster if it has no leader, or if a peer claims a
 * newer generation. The claim is not enough, because a witness could make it. A removed node keeps
 * running until it has left the membership, because that change may need its vote. */
static void on_busy_poll(uv_timer_t *timer)
{
    struct busy_poll *busy_poll = timer->data;
    struct control *control = busy_poll->control;
    const struct directory *directory;
    struct replica_status status;
    bool removed;

    if (control->replica == NULL || control->state != CONTROL_STARTED || busy_poll->asking ||
        (control->keyring == NULL && node_kind_has_master_key(control->node->config->kind))) {
        return;
    }
    replica_status(control->replica, &status);
    view_enter();
    directory = view_directory(control->node->view);
    tell_moved(busy_poll, directory_node(directory, status.id));
    removed = directory_is_removed(directory, status.id);
    view_leave();
    if (removed && !replica_has_member(control->replica, status.id)) {
        end_removed(control);
    }
    if ((busy_poll->moved || control_is_alone(control->node) || status.newer_generation) &&
        clock_monotonic_ms() >= busy_poll->next_ms) {
        announce(busy_poll);
    }
}

static QH_RESULT start_busy_poll(struct control *control)
{
    struct busy_poll *busy_poll = calloc(1, sizeof *busy_poll);

    if (busy_poll == NULL) {
        return QH_ENOMEM;
    }
    busy_poll->control = control;
    busy_poll->timer.data = busy_poll;
    (void)uv_timer_init(control->loop, &busy_poll->timer);
    (void)uv_timer_start(&busy_poll->timer, on_busy_poll, BUSY_POLL_INTERVAL_MS,
                         BUSY_POLL_INTERVAL_MS);
    uv_unref((uv_handle_t *)&busy_poll->timer);
    return QH_OK;
}

QH_RESULT control_members_load(struct control *control, struct replica_config *config)
{
    const char *dir = control->node->config->data;
    Qhrec__NodeList *list = NULL;
    enum qh_err err = read_list(dir, &list);

    if (err != QH_OK) {
        log_error("cannot read the nodes' addresses: %s file=%s/" NODES_FILE
                  "; restore it from a backup of the directory",
                  err_message(err), dir);
        return err;
    }
    config->node_count = 0;
    for (size_t i = 0; i < list->n_nodes && config->node_count < NODES_MAX; i++) {
        set_node(&config->nodes[config->node_count], list->nodes[i]);
        if (strcmp(list->nodes[i]->name, config->self.name) == 0) {
            config->nodes[config->node_count].kind = config->self.kind;
        }
        config->node_count++;
    }
    wire_message_free(&list->base);
    left_out_load(control);
    return start_busy_poll(control);
}

static void tell_replica(struct control *control, const struct directory_node *node)
{
    struct replica_node address = {.port = node->peer_port, .kind = node->kind};
    enum qh_err err;

    memcpy(address.name, node->name, sizeof address.name);
    (void)snprintf(address.host, sizeof address.host, "%s", node->peer_host);
    err = replica_set_address(control->replica, &address);
    if (err != QH_OK) {
        log_warning("node's address cannot be used: %s node=%s host=%s", err_message(err),
                    node->name, node->peer_host);
    }
}

/* A removed node keeps its address until it has left the membership, because the leader sends it
 * entries until then. */
static void forget_removed(struct control *control, const struct directory *directory)
{
    for (unsigned i = 0; i < directory->removed_count; i++) {
        const char *name = directory->removed[i].name;

        if (directory_node_by_name(directory, name) == NULL) {
            replica_forget_address(control->replica, name);
        }
    }
}

/* A drained node reports the same readiness as a stopping node, so that clients of every build go
 * elsewhere. It keeps serving clients while no other node can. */
static void apply_drain(struct control *control, const struct directory *directory)
{
    const struct directory_node *self =
        directory_node_by_name(directory, control->node->config->node);
    int ready = QUADHSM__READINESS__READINESS_READY;

    if (self == NULL || !self->drained) {
        return;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *other = &directory->nodes[i];

        if (other != self && node_kind_serves(other->kind) && !other->drained &&
            replica_hears_unlocked(control->replica, other->raft_id)) {
            (void)atomic_compare_exchange_strong(&control->node->readiness, &ready,
                                                 QUADHSM__READINESS__READINESS_DRAINING);
            return;
        }
    }
}

void control_members_changed(struct control *control)
{
    const struct directory *directory;

    view_enter();
    directory = view_directory(control->node->view);
    if (directory != NULL) {
        control_formats_changed(control, directory);
        apply_drain(control, directory);
    }
    if (directory != NULL && directory->node_count > 0 &&
        directory->nodes_revision != control->nodes_revision) {
        enum qh_err err = control_members_save(control->node->config->data, directory->nodes,
                                               directory->node_count);

        control->nodes_revision = directory->nodes_revision;
        forget_removed(control, directory);
        for (unsigned i = 0; i < directory->node_count; i++) {
            tell_replica(control, &directory->nodes[i]);
        }
        if (err != QH_OK) {
            log_error("cannot write the nodes' addresses: %s dir=%s; check the disk before the "
                      "node is started again",
                      err_message(err), control->node->config->data);
        }
    }
    view_leave();
}

static void on_added(void *data, enum qh_err status)
{
    struct control *control = data;

    control->adding = false;
    if (status == QH_OK) {
        log_info("a node became a voter");
    } else if (status != QH_ENOTLEADER && status != QH_EUNKNOWN && status != QH_ETIMEOUT) {
        log_warning("a node could not be made a voter and is tried again: %s", err_message(status));
    }
}

static void on_removed(void *data, enum qh_err status)
{
    struct control *control = data;

    control->adding = false;
    if (status == QH_OK) {
        log_info("a removed node has left the membership");
    } else if (status != QH_ENOTLEADER && status != QH_EUNKNOWN) {
        log_warning("a removed node is still a member, and the cluster tries again to remove it: "
                    "%s; check that the other nodes can be reached",
                    err_message(status));
    }
}

static void on_moved(void *data, enum qh_err status)
{
    struct control *control = data;

    control->adding = false;
    if (status == QH_OK) {
        log_info("another node leads now");
    }
}

static const struct replica_peer_status *find_peer(const struct replica_status *status, uint64_t id)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].id == id) {
            return &status->peers[i];
        }
    }
    return NULL;
}

uint64_t control_members_heir(const struct control *control, const struct directory *directory,
                              const struct replica_status *status)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct replica_peer_status *peer = find_peer(status, node->raft_id);

        if (node_kind_may_lead(node->kind) && !node->drained && peer != NULL &&
            peer->id != status->id && peer->voter && peer->match_index >= status->last_index &&
            replica_hears_unlocked(control->replica, peer->id)) {
            return peer->id;
        }
    }
    return 0;
}

/* Transfer the leadership. A leader must do this before it is removed, because it cannot remove
 * itself. */
static enum qh_err give_way(struct control *control, const struct directory *directory,
                            const struct replica_status *status)
{
    uint64_t heir = control_members_heir(control, directory, status);

    return heir != 0 ? replica_transfer(control->replica, heir, on_moved, control) : QH_EBUSY;
}

/* Returns false if no removed node is left in the membership. */
static bool remove_next(struct control *control, const struct directory *directory,
                        const struct replica_status *status)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (directory_is_removed(directory, peer->id)) {
            enum qh_err err = peer->id == status->id
                                  ? give_way(control, directory, status)
                                  : replica_remove(control->replica, peer->id, on_removed, control);

            control->adding = err == QH_OK;
            return true;
        }
    }
    return false;
}

/* A new node is first added as a non-voter, because only members can connect. It is promoted to a
 * voter once it answers. */
static void add_next(struct control *control, const struct directory *directory,
                     const struct replica_status *status)
{
    for (unsigned i = 0; i < directory->node_count && !control->adding; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct replica_peer_status *peer = find_peer(status, node->raft_id);

        if (node->raft_id == status->id || !node_kind_votes(node->kind) ||
            (peer != NULL && (peer->voter || !replica_hears(control->replica, peer->id)))) {
            continue;
        }
        control->adding =
            replica_add(control->replica, node->raft_id, node->name, on_added, control) == QH_OK;
        if (control->adding) {
            log_info("making a node a voter: node=%s", node->name);
        }
    }
}

/* A drained leader transfers the leadership, even if it was elected again. */
static bool leave_lead(struct control *control, const struct directory *directory,
                       const struct replica_status *status)
{
    const struct directory_node *self = directory_node(directory, status->id);

    control->adding =
        self != NULL && self->drained && give_way(control, directory, status) == QH_OK;
    return control->adding;
}

/* Only a leader that can check the records changes the membership. */
void control_members_tick(struct control *control)
{
    struct replica_status status;
    const struct directory *directory;

    if (control->keyring == NULL) {
        return;
    }
    replica_status(control->replica, &status);
    view_enter();
    directory = view_directory(control->node->view);
    apply_drain(control, directory);
    /* Removals come first, because a new node may have the name of a removed one. */
    if (status.ready && !control->adding && !remove_next(control, directory, &status) &&
        !leave_lead(control, directory, &status)) {
        add_next(control, directory, &status);
    }
    view_leave();
}
