/* Gathers the cluster's state and the round-trip times to its nodes. */
#include "cli/status/gather.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/os/thread.h"
#include "base/resolver.h"
#include "cli/core/cluster_state.h"
#include "cli/status/fill.h"
#include "client/api/client.h"
#include "config/client_config.h"
#include "wire/detail.h"

#define OWN_WORDS_MS 500u /* for a near node's own answer */
#define PINGS 5u
#define PINGS_MS 300.0 /* no further ping begins after this time */
#define PING_STACK_SIZE (512u << 10)

/* Returns false if the node does not answer. */
static bool ping_once(struct quadhsm *handle, const char *node, double *ret_ms,
                      char ret_version[VERSION_LENGTH_MAX + 1])
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Ping ping = {0};
    Quadhsm__Request request = CLI_OP(ping, &ping).message;
    uint64_t began_ns = clock_monotonic_ns();

    if (client_call_node(handle, node, &request, &answer) != QH_OK) {
        return false;
    }
    *ret_ms = (double)(clock_monotonic_ns() - began_ns) / 1e6;
    if (answer->result_case == CLI_RESULT(PONG)) {
        (void)snprintf(ret_version, VERSION_LENGTH_MAX + 1, "%s", answer->pong->version);
    }
    return true;
}

struct pinged {
    struct quadhsm *handle;
    struct quadhsm_endpoint *endpoint;
    char version[VERSION_LENGTH_MAX + 1];
    struct thread thread;
    bool threaded;
};

/* Measure here, because the library's smoothed figures have too few samples in a short command. The
 * first ping only sets up the connection. */
static void *ping_node(void *data)
{
    struct pinged *pinged = data;
    struct quadhsm_endpoint *endpoint = pinged->endpoint;
    double ms = 0;
    double least_ms = 0;
    double sum_ms = 0;
    unsigned count = 0;

    if (!ping_once(pinged->handle, endpoint->node, &ms, pinged->version)) {
        return NULL;
    }
    for (; count < PINGS && sum_ms < PINGS_MS; count++) {
        if (!ping_once(pinged->handle, endpoint->node, &ms, pinged->version)) {
            return NULL;
        }
        least_ms = count == 0 || ms < least_ms ? ms : least_ms;
        sum_ms += ms;
    }
    endpoint->round_trip_ms = least_ms;
    endpoint->jitter_ms = sum_ms / count - least_ms;
    return NULL;
}

/* All nodes are pinged at the same time, so that their round trips do not add up. */
static void ping_nodes(struct pinged *list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i].endpoint->readiness == QUADHSM_UNREACHABLE) {
            continue;
        }
        list[i].threaded =
            thread_start(ping_node, &list[i], PING_STACK_SIZE, &list[i].thread) == QH_OK;
        if (!list[i].threaded) {
            (void)ping_node(&list[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (list[i].threaded) {
            thread_join(&list[i].thread);
        }
    }
}

static void set_version(struct facts *view, const char *node,
                        const char version[VERSION_LENGTH_MAX + 1])
{
    for (unsigned i = 0; i < view->node_count; i++) {
        if (strcmp(view->nodes[i].name, node) == 0) {
            memcpy(view->nodes[i].version, version, VERSION_LENGTH_MAX + 1);
        }
    }
}

static void note_unresolved(const struct quadhsm_endpoint *endpoints, size_t count,
                            struct facts *facts)
{
    for (size_t i = 0; i < count; i++) {
        int index = facts_find(facts, endpoints[i].node);
        struct resolver_answer answer;

        resolver_peek(endpoints[i].host, endpoints[i].port, &answer);
        if (index >= 0 && (answer.problem != NULL || answer.count == 0)) {
            facts->nodes[index].unresolved_here = true;
        }
    }
}

/* Ask the nodes whose reports did not come with the state: those behind a cut link, and those of
 * older builds. A node whose control thread hangs answers pings, but not this request. If its disk
 * is the cause, it says so. */
static void ask_unreported(struct quadhsm *handle, ProtobufCBinaryData ticket, struct facts *facts)
{
    struct client_timeout timeout = client_timeout(handle);

    for (int i = 0; i < (int)facts->node_count; i++) {
        struct facts_node *node = &facts->nodes[i];
        ANSWER_SCOPED Quadhsm__Response *answer = NULL;
        unsigned limit_ms;

        if (node->self || node->unheard_known || node->left_out || !facts_answered(node)) {
            continue;
        }
        limit_ms = distance_limit_ms(OWN_WORDS_MS, 1,
                                     node->round_trip_ms > 0 ? (unsigned)node->round_trip_ms : 0);
        (void)quadhsm_set_timeout(handle, limit_ms < timeout.ms ? limit_ms : timeout.ms);
        if (cluster_state_ask_node(handle, ticket, node->name, &answer) == QH_OK) {
            fill_own_words(answer->cluster, facts, i);
        } else {
            node->disk_blocks = strstr(quadhsm_error_detail(), DETAIL_DISK_STALLED) != NULL;
        }
    }
    client_restore_timeout(handle, timeout);
}

/* cluster_state_ask_as() has already measured which nodes are reachable. */
static QH_RESULT fill_view(struct quadhsm *handle, const Quadhsm__ClusterState *state,
                           struct facts *ret_view)
{
    struct quadhsm_endpoint *endpoints = NULL;
    struct pinged pinged[CLIENT_CONFIG_ENDPOINTS_MAX];
    size_t count = 0;
    size_t pinged_count = 0;
    int err = quadhsm_endpoints(handle, false, &endpoints, &count);

    if (err != QUADHSM_OK) {
        return (enum qh_err)err;
    }
    for (size_t i = 0; i < count && i < CLIENT_CONFIG_ENDPOINTS_MAX; i++) {
        pinged[pinged_count++] = (struct pinged){.handle = handle, .endpoint = &endpoints[i]};
    }
    ping_nodes(pinged, pinged_count);
    fill_facts(state, endpoints, count, ret_view);
    for (size_t i = 0; i < pinged_count; i++) {
        set_version(ret_view, endpoints[i].node, pinged[i].version);
    }
    note_unresolved(endpoints, count, ret_view);
    free(endpoints);
    return QH_OK;
}

QH_RESULT status_gather(struct quadhsm *handle, ProtobufCBinaryData ticket, struct facts *ret_view)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    enum qh_err err = cluster_state_ask_as(handle, ticket, &answer);

    if (err == QH_OK) {
        err = fill_view(handle, answer->cluster, ret_view);
    }
    if (err == QH_OK) {
        ask_unreported(handle, ticket, ret_view);
    }
    return err;
}
