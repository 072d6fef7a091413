/* Tells a client the addresses of the nodes that serve. */
#include "node/admin/admin.h"
#include "node/admin/handlers.h"
#include "wire/frame.h"

static Quadhsm__Endpoint *make_endpoint(const struct directory_node *node)
{
    Quadhsm__Endpoint *endpoint = wire_message_new(&quadhsm__endpoint__descriptor);

    if (endpoint == NULL) {
        return NULL;
    }
    endpoint->node = wire_string(node->name);
    endpoint->region = wire_string(node->region);
    endpoint->host = wire_string(node->client_host);
    endpoint->port = node->client_port;
    return endpoint;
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
    list->endpoints_revision = directory->nodes_revision;
    list->cluster_name = wire_string(directory->cluster_name);
    list->cluster = wire_bytes((struct bytes){cluster, 16});
    list->endpoints = wire_zalloc((directory->node_count + 1) * sizeof(Quadhsm__Endpoint *));
    if (list->endpoints == NULL || list->cluster_name == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (node_kind_serves(directory->nodes[i].kind)) {
            Quadhsm__Endpoint *endpoint = make_endpoint(&directory->nodes[i]);

            if (endpoint == NULL) {
                return QH_ENOMEM;
            }
            list->endpoints[list->n_endpoints++] = endpoint;
        }
    }
    return QH_OK;
}

void handle_endpoints(struct request *request)
{
    request_answer_from_view(request, fill_endpoints, "the node is out of memory");
}
