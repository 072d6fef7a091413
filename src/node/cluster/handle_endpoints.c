/* Tells a client the addresses of the nodes that serve. */
#include "base/resolver.h"
#include "hsm/shortlist.h"
#include "node/request/descriptor.h"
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
    unsigned room = request->message->endpoints->nodes_max, likeness[NODES_MAX] = {0}, count;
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
    count = shortlist_order(directory->nodes, directory->node_count, request->node->config->node,
                            likeness, ret_nodes);
    room = room != 0 ? room : RELEASED_NODES_MAX;
    return count < room ? count : room;
}

static QH_RESULT fill_endpoints(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const uint8_t *cluster = keyring_cluster(view_keyring(request->node->view));
    Quadhsm__EndpointList *list =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_ENDPOINTS);
    const struct directory_node *nodes[NODES_MAX];
    unsigned count = choose_nodes(request, directory, nodes);

    if (list == NULL) {
        return QH_ENOMEM;
    }
    list->endpoints_revision = directory->nodes_revision;
    list->cluster_name = wire_string(directory->cluster_name);
    list->cluster = wire_bytes((struct bytes){cluster, 16});
    for (unsigned i = 0; i < count; i++) {
        Quadhsm__Endpoint *endpoint = request_append_message(&list->endpoints, &list->n_endpoints,
                                                             &quadhsm__endpoint__descriptor);

        if (endpoint == NULL) {
            return QH_ENOMEM;
        }
        endpoint->node = wire_string(nodes[i]->name);
        endpoint->region = wire_string(nodes[i]->region);
        endpoint->host = wire_string(nodes[i]->client_host);
        endpoint->port = nodes[i]->client_port;
    }
    return list->cluster_name != NULL ? QH_OK : QH_ENOMEM;
}

const struct descriptor descriptor_endpoints = {.read = fill_endpoints};
