/* Asks the nodes for the cluster's state. */
#include "cli/reach/cluster_state.h"

#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/explain.h"
#include "cli/core/parallel.h"
#include "client/cluster/probe.h"
#include "wire/kind.h"
#include "client/core/error.h"

/* The time that a near node gets to answer. A hung node must not delay the command. */
#define MEASURE_MS 800u
#define MEASURE_ROUND_TRIPS 3u /* TCP, TLS and a ping */
#define HANDSHAKE_MS 50u       /* of processor time for each node, on a slow or busy machine */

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

bool cluster_state_reaches(struct quadhsm *handle, const char *node)
{
    MEMORY_SCOPED struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;
    bool reached = false;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) != QUADHSM_OK) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        reached = reached || (strcmp(endpoints[i].node, node) == 0 &&
                              endpoints[i].readiness != QUADHSM_UNREACHABLE);
    }
    return reached;
}

static bool is_replica(const Quadhsm__ClusterState *state, const char *name)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (strcmp(state->nodes[i]->node, name) == 0) {
            return !state->nodes[i]->voter && !node_kind_votes(wire_kind(&state->nodes[i]->base));
        }
    }
    return false;
}

/* How much the node that answered knows. Only a voter has links to all nodes, and a node that
 * cannot write may have none. */
enum insight { INSIGHT_UNWRITABLE, INSIGHT_REPLICA, INSIGHT_VOTER, INSIGHT_LEADER_KNOWN };

static enum insight insight_of(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        const Quadhsm__ClusterNode *node = state->nodes[i];

        if (node->self && node->condition != NULL && node->condition->disk_fault != 0) {
            return INSIGHT_UNWRITABLE;
        }
    }
    if (find_leader(state) != NULL) {
        return INSIGHT_LEADER_KNOWN;
    }
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->self && state->nodes[i]->voter) {
            return INSIGHT_VOTER;
        }
    }
    return INSIGHT_REPLICA;
}

static void keep_better(Quadhsm__Response **response, Quadhsm__Response *other)
{
    if (insight_of(other->cluster) > insight_of((*response)->cluster)) {
        replace(response, other);
    } else {
        wire_message_free(&other->base);
    }
}

struct asking {
    struct quadhsm *handle;
    ProtobufCBinaryData ticket;
    const Quadhsm__ClusterState *state;
    Quadhsm__Response *answers[NODES_MAX]; /* in the order of its nodes; NULL: none came */
};

static void ask_replica(void *data, unsigned index)
{
    struct asking *asking = data;

    (void)!cluster_state_ask_node(asking->handle, asking->ticket, asking->state->nodes[index]->node,
                                  &asking->answers[index]);
}

static void ask_replicas(struct quadhsm *handle, ProtobufCBinaryData ticket,
                         Quadhsm__Response **response)
{
    struct asking asking = {.handle = handle, .ticket = ticket, .state = (*response)->cluster};
    uint64_t nodes = 0;

    for (size_t i = 0; i < asking.state->n_nodes && i < NODES_MAX; i++) {
        const char *name = asking.state->nodes[i]->node;

        nodes |= is_replica(asking.state, name) && cluster_state_reaches(handle, name)
                     ? UINT64_C(1) << i
                     : 0;
    }
    parallel_run(nodes, ask_replica, &asking);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (asking.answers[i] != NULL) {
            keep_better(response, asking.answers[i]);
        }
    }
}

/* The node that answered knows no leader, so look for a node that knows one. The replicas can be
 * many, and are asked last and together. */
static void ask_others(struct quadhsm *handle, ProtobufCBinaryData ticket,
                       Quadhsm__Response **response)
{
    MEMORY_SCOPED struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) != QUADHSM_OK) {
        return;
    }
    for (size_t i = 0; i < count && find_leader((*response)->cluster) == NULL; i++) {
        Quadhsm__Response *other = NULL;

        if (endpoints[i].readiness != QUADHSM_UNREACHABLE &&
            !is_replica((*response)->cluster, endpoints[i].node) &&
            cluster_state_ask_node(handle, ticket, endpoints[i].node, &other) == QH_OK) {
            keep_better(response, other);
        }
    }
    if (find_leader((*response)->cluster) == NULL) {
        ask_replicas(handle, ticket, response);
    }
}

static void ask_leader(struct quadhsm *handle, ProtobufCBinaryData ticket,
                       Quadhsm__Response **response)
{
    const Quadhsm__ClusterNode *leader = find_leader((*response)->cluster);
    Quadhsm__Response *better = NULL;

    if (leader != NULL && !leader->self && node_kind_serves(wire_kind(&leader->base)) &&
        cluster_state_reaches(handle, leader->node) &&
        cluster_state_ask_node(handle, ticket, leader->node, &better) == QH_OK) {
        replace(response, better);
    }
}

/* The longest round trip that @handle has measured, or that @state reports between the nodes.
 * @state may be NULL. Returns 0 if none is known. */
static unsigned longest_round_trip_ms(struct quadhsm *handle, const Quadhsm__ClusterState *state)
{
    MEMORY_SCOPED struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;
    double longest_ms = state != NULL ? state->round_trip_ms : 0;

    if (quadhsm_endpoints(handle, false, &endpoints, &count) == QUADHSM_OK) {
        for (size_t i = 0; i < count; i++) {
            if (endpoints[i].readiness != QUADHSM_UNREACHABLE &&
                endpoints[i].round_trip_ms > longest_ms) {
                longest_ms = endpoints[i].round_trip_ms;
            }
        }
    }
    return (unsigned)longest_ms;
}

static bool all_reached(struct quadhsm *handle, const Quadhsm__ClusterState *state,
                        bool only_connected)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        const Quadhsm__ClusterNode *node = state->nodes[i];

        if (node_kind_serves(wire_kind(&node->base)) && (node->connected || !only_connected) &&
            !cluster_state_reaches(handle, node->node)) {
            return false;
        }
    }
    return true;
}

/* The first answer shows how far away the nodes are. Give far nodes the rest of their time. A node
 * that the cluster hears then gets the time for the longest distance, because its link may have
 * just become slower, or be slow only from here. */
static void measure_far(struct quadhsm *handle, const Quadhsm__ClusterState *state)
{
    unsigned limit_ms =
        distance_limit_ms(MEASURE_MS, MEASURE_ROUND_TRIPS, longest_round_trip_ms(handle, state));

    if (limit_ms > MEASURE_MS && !all_reached(handle, state, false)) {
        probe_measure(handle, clock_monotonic_ms() + limit_ms - MEASURE_MS);
    }
    if (!all_reached(handle, state, true)) {
        probe_measure(handle, clock_monotonic_ms() + DISTANCE_FARTHEST_MS(MEASURE_ROUND_TRIPS) -
                                  MEASURE_MS);
    }
}

/* One thread makes the handshakes with all nodes, so a large cluster can need more time. */
static void measure_many(struct quadhsm *handle, const Quadhsm__ClusterState *state)
{
    size_t needed_ms = (state->n_nodes < NODES_MAX ? state->n_nodes : NODES_MAX) * HANDSHAKE_MS;

    if (needed_ms > MEASURE_MS && !all_reached(handle, state, true)) {
        probe_measure(handle, clock_monotonic_ms() + needed_ms - MEASURE_MS);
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
    measure_many(handle, response->cluster);
    ask_leader(handle, ticket, &response);
    *ret_response = response;
    return QH_OK;
}

QH_RESULT cluster_state_ask(struct quadhsm *handle, Quadhsm__Response **ret_response)
{
    return cluster_state_ask_as(handle, (ProtobufCBinaryData){0, NULL}, ret_response);
}

int cluster_state_get(struct cli *cli, const char *what, Quadhsm__Response **ret_response)
{
    int status = cli_open(cli);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = cluster_state_ask(cli->handle, ret_response);
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "asking for %s", what);
}

int cluster_state_require(struct cli *cli, enum feature feature, const char *doing)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = cluster_state_get(cli, "the nodes' versions", &response);

    return status == EXIT_DONE
               ? cluster_state_check_format(cli, response->cluster->format, feature, doing)
               : status;
}

int cluster_state_check_format(const struct cli *cli, unsigned format, enum feature feature,
                               const char *doing)
{
    if (format >= formats_version(feature)) {
        return EXIT_DONE;
    }
    error_set_reason(DETAIL_REASON_UPGRADE_NEEDED);
    return output_fail(
        &cli->output, QH_EUNSUPPORTED,
        explain_text("all nodes must run the new version first, because this needs format "
                     "version %u: upgrade them; `quadhsm cluster status` shows their "
                     "versions" FORMATS_IF_HELD,
                     formats_version(feature)),
        "%s", doing);
}
