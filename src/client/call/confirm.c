/* Waits for the nodes' confirmations of a change. See confirm.h. */
#include "client/call/confirm.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "client/call/call.h"
#include "client/call/call_private.h"
#include "client/core/error.h"
#include "client/core/call_options.h"
#include "client/core/message.h"
#include "client/core/notice.h"
#include "client/policy/classify.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define AGAIN_MS 15u /* A question and its answers each wait for a tick of a node. */

static _Thread_local struct {
    char node[NODE_NAME_LENGTH_MAX + 1];
    struct confirm_place place;
    uint64_t end_ms; /* of the wait; 0: it has not begun */
    bool has_restricted;
} last;

static bool leader_answers(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->self) {
            return state->nodes[i]->leader;
        }
    }
    return false;
}

/* Of an older node, only the leader knows how much of the log it has. */
bool confirm_is_missing(const Quadhsm__ClusterState *state, const Quadhsm__ClusterNode *node,
                        struct confirm_place place)
{
    if (!node_kind_has_master_key(wire_kind(&node->base)) || node->confirmed >= place.revision) {
        return false;
    }
    return !node->connected || node->confirms ||
           (leader_answers(state) && node->match_index < place.index);
}

static bool is_worth_waiting(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->connected && confirm_is_missing(state, state->nodes[i], last.place)) {
            return true;
        }
    }
    return false;
}

/* *response is replaced by the answer. */
static QH_RESULT ask(struct quadhsm *handle, uint64_t end_ms, Quadhsm__Response **response)
{
    Quadhsm__ClusterStatus status = QUADHSM__CLUSTER_STATUS__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(CLUSTER_STATUS, cluster_status, &status);
    Quadhsm__Response *answer = NULL;
    struct call_options usual = call_options_of_thread();
    enum qh_err err;

    status.confirm = last.place.revision;
    call_options_set((struct call_options){.end_ms = end_ms});
    err = client_call_node(handle, last.node[0] != '\0' ? last.node : NULL, &request, &answer);
    call_options_set(usual);
    if (err != QH_OK) {
        return err;
    }
    if (answer->result_case != QUADHSM__RESPONSE__RESULT_CLUSTER) {
        wire_message_free(&answer->base);
        return QH_EMALFORMED;
    }
    if (*response != NULL) {
        wire_message_free(&(*response)->base);
    }
    *response = answer;
    last.place.index = last.place.index > 0 ? last.place.index : answer->cluster->last_index;
    return QH_OK;
}

/* The first question gets until @first_end_ms. *response stays NULL after an error. */
static QH_RESULT wait_for_nodes(struct quadhsm *handle, uint64_t first_end_ms,
                                Quadhsm__Response **response)
{
    char node[NODE_NAME_LENGTH_MAX + 1];
    enum qh_err err;

    (void)snprintf(node, sizeof node, "%s", quadhsm_last_node());
    err = ask(handle, first_end_ms, response);
    while (err == QH_OK && is_worth_waiting((*response)->cluster) &&
           clock_monotonic_ms() + AGAIN_MS < last.end_ms) {
        thread_sleep_us(AGAIN_MS * UINT64_C(1000));
        err = ask(handle, last.end_ms, response);
    }
    error_clear();
    error_set_node(node);
    return *response != NULL ? QH_OK : err;
}

static void name_missing(const Quadhsm__ClusterState *state, char *ret_names, size_t room)
{
    ret_names[0] = '\0';
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (confirm_is_missing(state, state->nodes[i], last.place)) {
            (void)text_join(ret_names, room, ", ", "%s", state->nodes[i]->node);
        }
    }
}

void confirm_note(uint64_t revision)
{
    (void)snprintf(last.node, sizeof last.node, "%s", quadhsm_last_node());
    last.place = (struct confirm_place){.revision = revision};
    last.end_ms = 0;
}

/* The results of PKCS#11 and KMIP have no room for a warning, so the log gets one. */
void confirm_change(struct quadhsm *handle, const Quadhsm__Request *request, uint64_t revision,
                    uint64_t deadline_ms)
{
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    char names[NOTICE_LENGTH_MAX / 2];

    confirm_note(revision);
    if (!kind_restricts(request)) {
        return;
    }
    last.has_restricted = true;
    last.end_ms = clock_monotonic_ms() + CONFIRM_WAIT_MS;
    last.end_ms = deadline_ms < last.end_ms ? deadline_ms : last.end_ms;
    if (wait_for_nodes(handle, last.end_ms, &response) != QH_OK) {
        notice_warning("the change %s was made, but it is unknown whether all nodes have it; run "
                       "`quadhsm cluster status`",
                       kind_name(request));
        return;
    }
    name_missing(response->cluster, names, sizeof names);
    if (names[0] != '\0') {
        notice_warning("the change %s was made, but these nodes have not confirmed it, and may "
                       "still allow what it forbids: %s; run `quadhsm cluster status`",
                       kind_name(request), names);
    }
}

bool confirm_has_restricted(void)
{
    return last.has_restricted;
}

QH_RESULT confirm_wait(struct quadhsm *handle, Quadhsm__Response **ret_response,
                       struct confirm_place *ret_place)
{
    uint64_t end_ms = clock_monotonic_ms() + CONFIRM_WAIT_MS;
    Quadhsm__Response *response = NULL;
    enum qh_err err;

    last.end_ms = last.end_ms > 0 ? last.end_ms : end_ms;
    err = wait_for_nodes(handle, end_ms, &response);
    if (err == QH_OK) {
        *ret_response = response;
        *ret_place = last.place;
    }
    return err;
}

QH_RESULT confirm_wait_names(struct quadhsm *handle, char *ret_names, size_t room)
{
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    struct confirm_place place;
    enum qh_err err = confirm_wait(handle, &response, &place);

    if (err != QH_OK) {
        return err;
    }
    name_missing(response->cluster, ret_names, room);
    return QH_OK;
}
