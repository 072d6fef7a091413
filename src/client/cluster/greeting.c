/* Lets the first calls of a handle use the answers and connections of its first probes. */
#include "client/cluster/greeting.h"

#include "client/core/error.h"
#include "wire/frame.h"

/* Returns NULL if no node is ready. */
static struct endpoint *best_ready(struct quadhsm *handle)
{
    struct ranking ranking;

    handle_rank(handle, &ranking);
    if (ranking.count == 0 || ranking.entries[0].state > RANK_BUSY) {
        return NULL;
    }
    return endpoint_of(ranking.entries[0].node);
}

bool greeting_begin(struct quadhsm *handle, const Quadhsm__Request *request)
{
    if (request->op_case != QUADHSM__REQUEST__OP_SLOTS ||
        request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE || handle->prober.slots_wanted ||
        endpoints_any_probed(&handle->endpoints)) {
        return false;
    }
    handle->prober.slots_wanted = true;
    return true;
}

Quadhsm__Response *greeting_end(struct quadhsm *handle)
{
    struct endpoint *best = best_ready(handle);
    Quadhsm__Response *response = NULL;

    handle->prober.slots_wanted = false;
    if (best != NULL && best->slots != NULL &&
        best->slots->revision >= atomic_load(&handle->balancer.watermark.revision)) {
        response = best->slots;
        best->slots = NULL;
        best->health.calls++;
        watermark_raise(&handle->balancer.watermark, response->revision);
        error_set_node(best->seen);
    }
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        endpoint_drop_slots(handle->endpoints.list[i]);
    }
    return response;
}

void greeting_take(struct quadhsm *handle, struct endpoint *endpoint,
                   const Quadhsm__Response *response)
{
    Quadhsm__Response answer;
    ProtobufCMessage *copy;

    quadhsm__response__init(&answer);
    if (!handle->prober.slots_wanted || response->pong->slots == NULL) {
        return;
    }
    answer.revision = response->revision;
    if (!response->pong->has_leader && response->pong->view_age_ms >= HEALTH_ELECTION_MS) {
        answer.basis = QUADHSM__BASIS__BASIS_UNCONFIRMED;
    }
    answer.result_case = QUADHSM__RESPONSE__RESULT_SLOTS;
    answer.slots = response->pong->slots;
    if (wire_copy(&answer.base, &copy) == QH_OK) {
        endpoint_drop_slots(endpoint);
        endpoint->slots = (Quadhsm__Response *)copy;
    }
}

bool greeting_wants_channel(struct quadhsm *handle, const struct endpoint *endpoint)
{
    return endpoint->pool.count == 0 && endpoint == best_ready(handle);
}
