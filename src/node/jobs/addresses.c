/* Writes and reads the file with the nodes' addresses. */
#include "node/jobs/addresses.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define NODES_FILE "nodes"
#define NODES_FILE_SIZE_MAX 65536u /* bytes */

/* Each start saves the addresses, also on a disk that takes no writes. */
static bool has_content(const char *dir, struct bytes content)
{
    SCOPED(buffer_free) struct buffer file = {0};

    return folder_read(dir, NODES_FILE, NODES_FILE_SIZE_MAX, &file) == QH_OK &&
           bytes_compare(buffer_bytes(file), content) == 0;
}

QH_RESULT addresses_save(const char *dir, const struct directory_node *nodes, unsigned count)
{
    Qhrec__NodeList list = QHREC__NODE_LIST__INIT;
    Qhrec__Node records[NODES_MAX];
    Qhrec__Node *pointers[NODES_MAX];
    SCOPED(wire_frame_free) struct buffer frame = {0};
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
    err = wire_pack(&list.base, &frame);
    if (err != QH_OK || has_content(dir, wire_frame_body(frame))) {
        return err;
    }
    return folder_replace(dir, NODES_FILE, wire_frame_body(frame));
}

QH_RESULT addresses_read(const char *dir, struct directory_node ret_nodes[NODES_MAX],
                         unsigned *ret_count)
{
    const Qhrec__NodeList *list;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(dir, NODES_FILE, NODES_FILE_SIZE_MAX, &file);

    if (err == QH_OK) {
        err = wire_unpack(&qhrec__node_list__descriptor, buffer_bytes(file), &message);
    }
    if (err != QH_OK) {
        return err;
    }
    list = (const Qhrec__NodeList *)message;
    *ret_count = list->n_nodes < NODES_MAX ? (unsigned)list->n_nodes : NODES_MAX;
    for (unsigned i = 0; i < *ret_count; i++) {
        const Qhrec__Node *from = list->nodes[i];
        struct directory_node *node = &ret_nodes[i];

        *node = (struct directory_node){.raft_id = from->raft_id,
                                        .kind = wire_kind(&from->base),
                                        .peer_port = (uint16_t)from->peer_port,
                                        .client_port = (uint16_t)from->client_port};
        (void)snprintf(node->name, sizeof node->name, "%s", from->name);
        (void)snprintf(node->peer_host, sizeof node->peer_host, "%s", from->peer_host);
        (void)snprintf(node->client_host, sizeof node->client_host, "%s", from->client_host);
    }
    return QH_OK;
}

struct replica_node addresses_of_peer(const struct directory_node *node)
{
    struct replica_node peer = {.port = node->peer_port, .kind = node->kind};

    memcpy(peer.name, node->name, sizeof peer.name);
    (void)snprintf(peer.host, sizeof peer.host, "%s", node->peer_host);
    return peer;
}

QH_RESULT addresses_load(struct replica_config *config)
{
    struct directory_node nodes[NODES_MAX];
    enum qh_err err = addresses_read(config->dir, nodes, &config->node_count);

    if (err != QH_OK) {
        log_error("cannot read the nodes' addresses: %s file=%s/" NODES_FILE
                  "; restore it from a backup of the directory",
                  err_message(err), config->dir);
        return err;
    }
    for (unsigned i = 0; i < config->node_count; i++) {
        config->nodes[i] = addresses_of_peer(&nodes[i]);
        if (strcmp(nodes[i].name, config->self.name) == 0) {
            config->nodes[i].kind = config->self.kind;
        }
    }
    return QH_OK;
}
