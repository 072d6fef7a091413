/* Copies the addresses of the other nodes from the records into the replica and to the disk. On the
 * leader, also changes the membership so that it matches the records. */
#include "node/jobs/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "node/jobs/formats.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define NODES_FILE "nodes"
#define NODES_FILE_SIZE_MAX 65536u /* bytes */

struct members {
    uint64_t nodes_revision; /* of the directory that the replica and the disk have */
    bool changing;           /* members_are_changing() */
};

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

QH_RESULT control_members_load(struct replica_config *config)
{
    Qhrec__NodeList *list = NULL;
    enum qh_err err = read_list(config->dir, &list);

    if (err != QH_OK) {
        log_error("cannot read the nodes' addresses: %s file=%s/" NODES_FILE
                  "; restore it from a backup of the directory",
                  err_message(err), config->dir);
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
    return QH_OK;
}

static void tell_replica(struct replica *replica, const struct directory_node *node)
{
    struct replica_node address = {.port = node->peer_port, .kind = node->kind};
    enum qh_err err;

    memcpy(address.name, node->name, sizeof address.name);
    (void)snprintf(address.host, sizeof address.host, "%s", node->peer_host);
    err = replica_set_address(replica, &address);
    if (err != QH_OK) {
        log_warning("node's address cannot be used: %s node=%s host=%s", err_message(err),
                    node->name, node->peer_host);
    }
}

/* A removed node keeps its address until it has left the membership, because the leader sends it
 * entries until then. */
static void forget_removed(struct replica *replica, const struct directory *directory)
{
    for (unsigned i = 0; i < directory->removed_count; i++) {
        const char *name = directory->removed[i].name;

        if (directory_node_by_name(directory, name) == NULL) {
            replica_forget_address(replica, name);
        }
    }
}

/* A drained node reports the same readiness as a stopping node, so that clients of every build go
 * elsewhere. It keeps serving clients while no other node can. */
static void apply_drain(struct node *node, const struct directory *directory)
{
    const struct directory_node *self = directory_node_by_name(directory, node->config->node);
    int ready = QUADHSM__READINESS__READINESS_READY;

    if (self == NULL || !self->drained) {
        return;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *other = &directory->nodes[i];

        if (other != self && node_kind_serves(other->kind) && !other->drained &&
            replica_hears_unlocked(control_replica(node->control), other->raft_id)) {
            (void)atomic_compare_exchange_strong(&node->readiness, &ready,
                                                 QUADHSM__READINESS__READINESS_DRAINING);
            return;
        }
    }
}

void control_members_changed(struct control *control)
{
    const struct job *job = job_find(control, &members_job);
    const char *dir = job->node->config->data;
    struct members *members = job->state;
    const struct directory *directory;

    view_enter();
    directory = view_directory(job->node->view);
    control_formats_changed(control, directory);
    apply_drain(job->node, directory);
    if (directory->node_count > 0 && directory->nodes_revision != members->nodes_revision) {
        enum qh_err err = control_members_save(dir, directory->nodes, directory->node_count);

        members->nodes_revision = directory->nodes_revision;
        forget_removed(control_replica(control), directory);
        for (unsigned i = 0; i < directory->node_count; i++) {
            tell_replica(control_replica(control), &directory->nodes[i]);
        }
        if (err != QH_OK) {
            log_error("cannot write the nodes' addresses: %s dir=%s; check the disk before the "
                      "node is started again",
                      err_message(err), dir);
        }
    }
    view_leave();
}

/* ---- the membership ---- */

bool members_are_changing(const struct control *control)
{
    const struct members *members = job_state(control, &members_job);

    return members->changing;
}

static void on_added(void *data, enum qh_err status)
{
    struct members *members = data;

    members->changing = false;
    if (status == QH_OK) {
        log_info("a node became a voter");
    } else if (status != QH_ENOTLEADER && status != QH_EUNKNOWN && status != QH_ETIMEOUT) {
        log_warning("a node could not be made a voter and is tried again: %s", err_message(status));
    }
}

static void on_removed(void *data, enum qh_err status)
{
    struct members *members = data;

    members->changing = false;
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
    struct members *members = data;

    members->changing = false;
    if (status == QH_OK) {
        log_info("another node leads now");
    }
}

const struct replica_peer_status *members_find_peer(const struct replica_status *status,
                                                    uint64_t id)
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
        const struct replica_peer_status *peer = members_find_peer(status, node->raft_id);

        if (node_kind_may_lead(node->kind) && !node->drained && peer != NULL &&
            peer->id != status->id && peer->voter && peer->match_index >= status->last_index &&
            replica_hears_unlocked(control_replica(control), peer->id)) {
            return peer->id;
        }
    }
    return 0;
}

/* Transfer the leadership. A leader must do this before it is removed, because it cannot remove
 * itself. */
static enum qh_err give_way(const struct job *job, const struct directory *directory,
                            const struct replica_status *status)
{
    uint64_t heir = control_members_heir(job->control, directory, status);

    return heir != 0 ? replica_transfer(control_replica(job->control), heir, on_moved, job->state)
                     : QH_EBUSY;
}

/* Returns false if no removed node is left in the membership. */
static bool remove_next(const struct job *job, const struct directory *directory,
                        const struct replica_status *status)
{
    struct members *members = job->state;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (directory_is_removed(directory, peer->id)) {
            enum qh_err err = peer->id == status->id
                                  ? give_way(job, directory, status)
                                  : replica_remove(control_replica(job->control), peer->id,
                                                   on_removed, job->state);

            members->changing = err == QH_OK;
            return true;
        }
    }
    return false;
}

/* A new node is first added as a non-voter, because only members can connect. It is promoted to a
 * voter once it answers. */
static void add_next(const struct job *job, const struct directory *directory,
                     const struct replica_status *status)
{
    struct replica *replica = control_replica(job->control);
    struct members *members = job->state;

    for (unsigned i = 0; i < directory->node_count && !members->changing; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct replica_peer_status *peer = members_find_peer(status, node->raft_id);

        if (node->raft_id == status->id || !node_kind_votes(node->kind) ||
            (peer != NULL && (peer->voter || !replica_hears(replica, peer->id)))) {
            continue;
        }
        members->changing =
            replica_add(replica, node->raft_id, node->name, on_added, job->state) == QH_OK;
        if (members->changing) {
            log_info("making a node a voter: node=%s", node->name);
        }
    }
}

/* A drained leader transfers the leadership, even if it was elected again. */
static bool leave_lead(const struct job *job, const struct directory *directory,
                       const struct replica_status *status)
{
    const struct directory_node *self = directory_node(directory, status->id);
    struct members *members = job->state;

    members->changing = self != NULL && self->drained && give_way(job, directory, status) == QH_OK;
    return members->changing;
}

/* Only a leader that can check the records changes the membership. */
static void run(struct job *job)
{
    const struct members *members = job->state;
    const struct directory *directory;
    struct replica_status status;

    replica_status(control_replica(job->control), &status);
    view_enter();
    directory = view_directory(job->node->view);
    apply_drain(job->node, directory);
    /* Removals come first, because a new node may have the name of a removed one. */
    if (status.ready && !members->changing && !remove_next(job, directory, &status) &&
        !leave_lead(job, directory, &status)) {
        add_next(job, directory, &status);
    }
    view_leave();
}

const struct job_type members_job = {
    .needs = JOB_UNLOCKED, .state_size = sizeof(struct members), .run = run};
