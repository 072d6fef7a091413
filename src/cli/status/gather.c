/* Gathers the cluster's state and the round-trip times to its nodes. */
#include "cli/status/gather.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/resolver.h"
#include "cli/reach/cluster_state.h"
#include "cli/core/parallel.h"
#include "cli/status/fill.h"
#include "client/api/client.h"
#include "client/core/error.h"

#define OWN_WORDS_MS 500u /* for a near node's own answer */
#define PINGS 5u
#define PINGS_MS 300.0 /* no further ping begins after this time */

/* Returns false if the node does not answer. */
static bool ping_once(struct quadhsm *handle, struct facts_node *node, double *ret_ms)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Ping ping = {0};
    Quadhsm__Request request = CLI_OP(ping, &ping).message;
    uint64_t began_ns = clock_monotonic_ns();

    if (client_call_node(handle, node->name, &request, &answer) != QH_OK) {
        return false;
    }
    *ret_ms = (double)(clock_monotonic_ns() - began_ns) / 1e6;
    if (answer->result_case == CLI_RESULT(PONG)) {
        (void)snprintf(node->version, sizeof(node->version), "%s", answer->pong->version);
        node->majority_age_ms = fill_majority_age_ms(answer->pong);
    }
    return true;
}

/* Each thread writes only the facts of its own node. */
struct gathering {
    struct quadhsm *handle;
    ProtobufCBinaryData ticket;
    struct facts *facts;
};

/* Measure here, because the library's smoothed figures have too few samples in a short command. The
 * first ping only sets up the connection. */
static void ping_node(void *data, unsigned index)
{
    const struct gathering *gathering = data;
    struct facts_node *node = &gathering->facts->nodes[index];
    double ms = 0;
    double least_ms = 0;
    double sum_ms = 0;
    unsigned count = 0;

    if (!ping_once(gathering->handle, node, &ms)) {
        return;
    }
    for (; count < PINGS && sum_ms < PINGS_MS; count++) {
        if (!ping_once(gathering->handle, node, &ms)) {
            return;
        }
        least_ms = count == 0 || ms < least_ms ? ms : least_ms;
        sum_ms += ms;
    }
    node->round_trip_ms = least_ms;
    node->jitter_ms = sum_ms / count - least_ms;
}

static void note_unresolved(const struct quadhsm_endpoint *endpoints, size_t count,
                            struct facts *facts)
{
    for (size_t i = 0; i < count; i++) {
        int index = facts_find(facts, endpoints[i].node);
        struct resolver_answer answer;

        resolver_peek(endpoints[i].host, endpoints[i].port, &answer);
        if (index >= 0 && !facts->forwarded && (answer.problem != NULL || answer.count == 0)) {
            facts->nodes[index].unresolved_here = true;
        }
    }
}

/* A node whose control thread hangs answers pings, but not this request. If its disk is the cause,
 * it says so. */
static void ask_node(void *data, unsigned index)
{
    const struct gathering *gathering = data;
    struct facts_node *node = &gathering->facts->nodes[index];
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;

    if (cluster_state_ask_node(gathering->handle, gathering->ticket, node->name, &answer) ==
        QH_OK) {
        fill_own_words(answer->cluster, gathering->facts, (int)index);
    } else {
        node->disk_blocks = error_has_reason(DETAIL_REASON_DISK_STALLED);
    }
}

/* Returns true if the node that gave the facts may have dropped a part of the report of @node. */
static bool is_newer(const struct facts *facts, const struct facts_node *node)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].self) {
            return node->format > facts->nodes[i].format;
        }
    }
    return false;
}

/* Ask the nodes whose whole reports did not come with the state: those behind a cut link, and those
 * of other builds. */
static void ask_unreported(struct gathering *gathering)
{
    struct client_timeout timeout = client_timeout(gathering->handle);
    double longest_ms = 0;
    uint64_t nodes = 0;
    unsigned limit_ms;

    for (unsigned i = 0; i < gathering->facts->node_count; i++) {
        const struct facts_node *node = &gathering->facts->nodes[i];

        if (!node->self && (!node->unheard_known || is_newer(gathering->facts, node)) &&
            !node->left_out && facts_answered(node)) {
            nodes |= FACTS_BIT(i);
            longest_ms = node->round_trip_ms > longest_ms ? node->round_trip_ms : longest_ms;
        }
    }
    limit_ms = distance_limit_ms(OWN_WORDS_MS, 1, (unsigned)longest_ms);
    (void)quadhsm_set_timeout(gathering->handle, limit_ms < timeout.ms ? limit_ms : timeout.ms);
    parallel_run(nodes, ask_node, gathering);
    client_restore_timeout(gathering->handle, timeout);
}

QH_RESULT status_gather(struct quadhsm *handle, ProtobufCBinaryData ticket, struct facts *ret_view)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    MEMORY_SCOPED struct quadhsm_endpoint *endpoints = NULL;
    size_t count = 0;
    enum qh_err err = cluster_state_ask_as(handle, ticket, &answer);

    if (err == QH_OK) {
        /* cluster_state_ask_as() has already measured which nodes are reachable. */
        err = (enum qh_err)quadhsm_endpoints(handle, false, &endpoints, &count);
    }
    if (err == QH_OK) {
        struct gathering gathering = {handle, ticket, ret_view};

        fill_facts(answer->cluster, endpoints, count, ret_view);
        note_unresolved(endpoints, count, ret_view);
        parallel_run(facts_select(ret_view, facts_answered), ping_node, &gathering);
        ask_unreported(&gathering);
    }
    return err;
}
