/* Asks the nodes for the cluster's state. */
#include "cli/core/cluster_state.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/call/call.h"
#include "client/cluster/probe.h"
#include "wire/frame.h"
#include "wire/kind.h"

/* The time that a node gets to answer. A hung node must not delay the command. */
#define MEASURE_MS 800u

static const Quadhsm__ClusterNode *find_leader(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->leader) {
            return state->nodes[i];
        }
    }
    return NULL;
}

/* Ask one node, or any if @node is NULL. */
static QH_RESULT ask_node(struct quadhsm *handle, ProtobufCBinaryData ticket, const char *node,
                          Quadhsm__Response **ret_response)
{
    Quadhsm__ClusterStatus cluster_status;
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    enum qh_err err;

    quadhsm__request__init(&request);
    quadhsm__cluster_status__init(&cluster_status);
    request.op_case = QUADHSM__REQUEST__OP_CLUSTER_STATUS;
    request.cluster_status = &cluster_status;
    request.ticket = ticket;
    err = node != NULL ? client_call_node(handle, node, &request, &response)
                       : client_call(handle, &request, &response);
    if (err != QH_OK) {
        return err;
    }
    if (response->result_case != QUADHSM__RESPONSE__RESULT_CLUSTER) {
        wire_message_free(&response->base);
        return QH_EMALFORMED;
    }
    *ret_response = response;
    return QH_OK;
}

static void replace(Quadhsm__Response **response, Quadhsm__Response *better)
{
    wire_message_free(&(*response)->base);
    *response = better;
}

/* The node that answered knows no leader, so look for a node that knows one. */
static void ask_others(struct quadhsm *handle, ProtobufCBinaryData ticket,
                       Quadhsm__Response **response)
{
    struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) != QUADHSM_OK) {
        return;
    }
    for (size_t i = 0; i < count && find_leader((*response)->cluster) == NULL; i++) {
        Quadhsm__Response *other = NULL;

        if (endpoints[i].readiness == QUADHSM_UNREACHABLE ||
            ask_node(handle, ticket, endpoints[i].node, &other) != QH_OK) {
            continue;
        }
        if (find_leader(other->cluster) != NULL) {
            replace(response, other);
        } else {
            wire_message_free(&other->base);
        }
    }
    free(endpoints);
}

/* Did the node answer when all were measured? */
static bool is_reached(struct quadhsm *handle, const char *node)
{
    struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;
    bool reached = false;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) != QUADHSM_OK) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        reached = reached || (strcmp(endpoints[i].node, node) == 0 &&
                              endpoints[i].readiness != QUADHSM_UNREACHABLE);
    }
    free(endpoints);
    return reached;
}

static void ask_leader(struct quadhsm *handle, ProtobufCBinaryData ticket,
                       Quadhsm__Response **response)
{
    const Quadhsm__ClusterNode *leader = find_leader((*response)->cluster);
    Quadhsm__Response *better = NULL;

    if (leader != NULL && !leader->self && node_kind_serves(wire_kind(&leader->base)) &&
        is_reached(handle, leader->node) &&
        ask_node(handle, ticket, leader->node, &better) == QH_OK) {
        replace(response, better);
    }
}

QH_RESULT cluster_state_ask_as(struct quadhsm *handle, ProtobufCBinaryData ticket,
                               Quadhsm__Response **ret_response)
{
    Quadhsm__Response *response = NULL;
    enum qh_err err;

    probe_measure(handle, clock_monotonic_ms() + MEASURE_MS);
    err = ask_node(handle, ticket, NULL, &response);
    if (err != QH_OK) {
        return err;
    }
    if (find_leader(response->cluster) == NULL) {
        ask_others(handle, ticket, &response);
    }
    ask_leader(handle, ticket, &response);
    *ret_response = response;
    return QH_OK;
}

QH_RESULT cluster_state_ask(struct quadhsm *handle, Quadhsm__Response **ret_response)
{
    return cluster_state_ask_as(handle, (ProtobufCBinaryData){0, NULL}, ret_response);
}
