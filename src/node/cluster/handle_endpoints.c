/* Tells a client the addresses of the nodes that serve. */
#include <stdio.h>

#include "base/log.h"
#include "base/number.h"
#include "base/resolver.h"
#include "hsm/shortlist.h"
#include "node/request/descriptor.h"
#include "node/request/referral.h"
#include "raft-glue/disk/identity.h"
#include "wire/frame.h"

/* Returns the most leading bits that a known address of @host has in common with @ip. */
static unsigned likeness_of(const char *host, const uint8_t *ip, size_t size)
{
    struct resolver_answer answer;
    unsigned most = 0;

    resolver_peek(host, 0, &answer);
    for (unsigned i = 0; i < answer.count; i++) {
        char text[SOCKET_ADDRESS_TEXT_ROOM];
        uint8_t other[16];
        unsigned bits = 0;

        socket_address_text(&answer.addresses[i], text);
        if (socket_parse_ip(text, other) != size) {
            continue;
        }
        while (bits < 8u * size &&
               ((ip[bits / 8u] ^ other[bits / 8u]) & (0x80u >> bits % 8u)) == 0) {
            bits++;
        }
        most = bits > most ? bits : most;
    }
    return most;
}

/* A region usually has its own range of addresses, so a long common prefix is a sign that a node is
 * near the client (RFC 6724, section 6, rule 9). */
static unsigned choose_nodes(const struct request *request, const struct directory *directory,
                             const struct directory_node *ret_nodes[NODES_MAX])
{
    unsigned likeness[NODES_MAX] = {0};
    struct config_address client;
    uint8_t ip[16];
    size_t size = 0;

    if (directory->node_count > RELEASED_NODES_MAX && request->caller->address != NULL &&
        config_address_parse(request->caller->address, &client) == QH_OK) {
        size = socket_parse_ip(client.host, ip);
    }
    for (unsigned i = 0; size > 0 && i < directory->node_count; i++) {
        unsigned by_client = likeness_of(directory->nodes[i].client_host, ip, size);
        unsigned by_peer = likeness_of(directory->nodes[i].peer_host, ip, size);

        likeness[i] = by_client > by_peer ? by_client : by_peer;
    }
    return shortlist_order(directory->nodes, directory->node_count, request->node->config->node,
                           likeness, ret_nodes);
}

static QH_RESULT add_endpoint(Quadhsm__EndpointList *list, const char *node, const char *region,
                              const char *host, uint32_t port)
{
    Quadhsm__Endpoint *endpoint = request_append_message(&list->endpoints, &list->n_endpoints,
                                                         &quadhsm__endpoint__descriptor);

    if (endpoint == NULL) {
        return QH_ENOMEM;
    }
    endpoint->node = wire_string(node);
    endpoint->region = wire_string(region);
    endpoint->host = wire_string(host);
    endpoint->port = port;
    return QH_OK;
}

/* A referral comes first, because of two nodes at one address a client takes the first. */
static QH_RESULT add_endpoints(const struct request *request, const struct directory *directory,
                               Quadhsm__EndpointList *list)
{
    unsigned wanted = request->message->endpoints->nodes_max;
    uint64_t room = wanted != 0 ? number_min(wanted, NODES_MAX) : RELEASED_NODES_MAX;
    const struct directory_node *nodes[NODES_MAX];
    unsigned count = choose_nodes(request, directory, nodes);
    const struct referral referral = referral_get();
    enum qh_err err = QH_OK;

    if (referral.node[0] != '\0') {
        err = add_endpoint(list, referral.node, "", referral.address.host, referral.address.port);
    }
    for (unsigned i = 0; err == QH_OK && i < count && list->n_endpoints < room; i++) {
        err = add_endpoint(list, nodes[i]->name, nodes[i]->region, nodes[i]->client_host,
                           nodes[i]->client_port);
    }
    return err;
}

static QH_RESULT fill_endpoints(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const uint8_t *cluster = keyring_cluster(view_keyring(request->node->view));
    Quadhsm__EndpointList *list =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_ENDPOINTS);

    if (list == NULL) {
        return QH_ENOMEM;
    }
    list->endpoints_revision = referral_revision(directory);
    list->cluster_name = wire_string(directory->cluster_name);
    list->cluster = wire_bytes((struct bytes){cluster, 16});
    return list->cluster_name != NULL ? add_endpoints(request, directory, list) : QH_ENOMEM;
}

static void handle_node_refer(struct request *request)
{
    const Quadhsm__NodeRefer *refer = request->message->node_refer;
    struct referral referral = {.node = ""};

    if (!node_kind_serves(request->node->config->kind)) {
        request_answer(request, QH_EINVAL, "a witness has no clients: run this on an hsm node");
    } else if (!identity_name_valid(refer->node)) {
        request_answer(request, QH_EINVAL, "give the name from the other node's configuration");
    } else if (config_address_parse(refer->address, &referral.address) != QH_OK ||
               config_host_is_any(referral.address.host)) {
        request_answer(request, QH_EINVAL,
                       "give the address at which clients reach the other node, as HOST:PORT");
    } else {
        (void)snprintf(referral.node, sizeof referral.node, "%s", refer->node);
        referral_set(&referral);
        log_info("referring clients to another node: node=%s host=%s port=%u", referral.node,
                 referral.address.host, referral.address.port);
        request_answer(request, QH_OK, NULL);
    }
}

const struct descriptor descriptor_endpoints = {.read = fill_endpoints};

const struct descriptor descriptor_node_refer = {
    .shape = SHAPE(FIELD(NodeRefer, node, LIMIT_NAME), FIELD(NodeRefer, address, LIMIT_NAME)),
    .handle = handle_node_refer,
};
