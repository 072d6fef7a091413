/* Asks the nodes for the cluster's state. */
#include "cli/core/cluster_state.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "client/cluster/probe.h"
#include "wire/kind.h"

/* The time that a near node gets to answer. A hung node must not delay the command. */
#define MEASURE_MS 800u
#define MEASURE_ROUND_TRIPS 3u /* TCP, TLS and a ping */

static const Quadhsm__ClusterNode *find_leader(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->leader) {
            return state->nodes[i];
        }
    }
    return NULL;
}

QH_RESULT cluster_state_ask_node(struct quadhsm *handle, ProtobufCBinaryData ticket,
                                 const char *node, Quadhsm__Response **ret_response)
{
    Quadhsm__ClusterStatus empty = {0};
    Quadhsm__Request request = CLI_OP(cluster_status, &empty).message;
    Quadhsm__Response *response = NULL;
    enum qh_err err;

    request.ticket = ticket;
    err = node != NULL ? client_call_node(handle, node, &request, &response)
                       : client_call(handle, &request, &response);
    return err == QH_OK ? cli_take_answer(response, CLI_RESULT(CLUSTER), ret_response) : err;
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
            cluster_state_ask_node(handle, ticket, endpoints[i].node, &other) != QH_OK) {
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
        cluster_state_ask_node(handle, ticket, leader->node, &better) == QH_OK) {
        replace(response, better);
    }
}

unsigned cluster_state_round_trip_ms(struct quadhsm *handle, const Quadhsm__ClusterState *state)
{
    struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;
    double longest_ms = state != NULL ? state->round_trip_ms : 0;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) == QUADHSM_OK) {
        for (size_t i = 0; i < count; i++) {
            if (endpoints[i].readiness != QUADHSM_UNREACHABLE &&
                endpoints[i].round_trip_ms > longest_ms) {
                longest_ms = endpoints[i].round_trip_ms;
            }
        }
        free(endpoints);
    }
    return (unsigned)longest_ms;
}

static bool all_reached(struct quadhsm *handle, const Quadhsm__ClusterState *state,
                        bool only_connected)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        const Quadhsm__ClusterNode *node = state->nodes[i];

        if (node_kind_serves(wire_kind(&node->base)) && (node->connected || !only_connected) &&
            !is_reached(handle, node->node)) {
            return false;
        }
    }
    return true;
}

/* The first answer shows how far away the nodes are. Give far nodes the rest of their time. A node
 * that the cluster hears gets it twice, because a new connection repeats lost packets slowly. */
static void measure_far(struct quadhsm *handle, const Quadhsm__ClusterState *state)
{
    unsigned limit_ms = distance_limit_ms(MEASURE_MS, MEASURE_ROUND_TRIPS,
                                          cluster_state_round_trip_ms(handle, state));

    for (unsigned i = 0; i < 2 && limit_ms > MEASURE_MS && !all_reached(handle, state, i > 0);
         i++) {
        probe_measure(handle, clock_monotonic_ms() + limit_ms - MEASURE_MS);
    }
}

QH_RESULT cluster_state_ask_as(struct quadhsm *handle, ProtobufCBinaryData ticket,
                               Quadhsm__Response **ret_response)
{
    Quadhsm__Response *response = NULL;
    enum qh_err err;

    probe_measure(handle, clock_monotonic_ms() + MEASURE_MS);
    err = cluster_state_ask_node(handle, ticket, NULL, &response);
    if (err != QH_OK) {
        return err;
    }
    measure_far(handle, response->cluster);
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

int cluster_state_get(struct cli *cli, Quadhsm__Response **ret_response)
{
    int status = cli_open(cli);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = cluster_state_ask(cli->handle, ret_response);
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "asking for the cluster's state");
}

int cluster_state_require(struct cli *cli, enum feature feature, const char *doing)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;
    int status = cli_open(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    err = cluster_state_ask(cli->handle, &response);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for the nodes' versions");
    }
    return response->cluster->format >= formats_version(feature)
               ? EXIT_DONE
               : output_fail(&cli->output, QH_EUNSUPPORTED,
                             "all nodes must run the new version first: `quadhsm cluster status` "
                             "names those that do not",
                             "%s", doing);
}
