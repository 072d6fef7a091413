/* Ranks the change of a request for the leader's queue. See terms.h. */
#include "node/change/terms.h"

#include <string.h>

#include "base/number.h"
#include "node/change/room.h"
#include "wire/operation.h"

/* A change that records a refusal counts a wrong PIN, unless it proposes an approval. Neither load
 * nor a closed connection may spare a guesser that count. login/login_pending.h limits them. */
static bool is_always_urgent(const struct request *request)
{
    uint32_t error = request->response->error;

    return request->wrong_pin || (error != QH_OK && error != QH_EAPPROVAL) ||
           room_is_way_out(request->message) ||
           operation_find((unsigned)request->message->op_case)->restricts;
}

/* Returns false if the client has no place left. */
static bool take_place(struct terms_places *places, struct terms_place *place,
                       const struct request *request)
{
    unsigned taken = 0;

    for (const struct terms_place *other = LIST_FIRST(places); other != NULL;
         other = LIST_NEXT(other, in_places)) {
        taken += memcmp(other->request->client, request->client, sizeof request->client) == 0;
    }
    if (taken >= TERMS_PLACES_MAX) {
        return false;
    }
    place->request = request;
    LIST_INSERT_HEAD(places, place, in_places);
    return true;
}

void terms_end(struct terms_place *place)
{
    if (place->request != NULL) {
        LIST_REMOVE(place, in_places);
        place->request = NULL;
    }
}

struct propose_terms terms_begin(struct terms_places *places, struct terms_place *place,
                                 const struct request *request, unsigned timeout_ms)
{
    const Quadhsm__Request *message = request->message;
    bool repeatable = request->response->error == QH_EAPPROVAL || room_is_small_upkeep(message);
    struct propose_terms terms = {
        .timeout_ms = timeout_ms,
        .urgent = is_always_urgent(request) || (repeatable && take_place(places, place, request)),
    };

    if (!terms.urgent) {
        terms.gone = &request->caller->gone;
    }
    if (message->partition.len == sizeof terms.partition) {
        memcpy(terms.partition, message->partition.data, sizeof terms.partition);
    }
    return terms;
}

const char *terms_refuse(struct request *request, uint32_t retry_after_ms)
{
    /* request_answer() would replace a response that the handler has filled. */
    if (request_reset_response(request) == QH_OK) {
        request->response->retry_after_ms = (uint32_t)number_max(retry_after_ms, 1);
        request->response->congested = true;
    }
    return "the change was not made, because more changes arrive than the line between the nodes "
           "or their disks carry: try again later, or from fewer threads";
}
