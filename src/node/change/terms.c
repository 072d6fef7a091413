/* Ranks the change of a request for the leader's queue. See terms.h. */
#include "node/change/terms.h"

#include <string.h>

#include "base/number.h"
#include "node/change/room.h"
#include "wire/operation.h"

struct propose_terms terms_of(const struct request *request, unsigned timeout_ms)
{
    const Quadhsm__Request *message = request->message;
    /* A change that records a refusal counts a wrong PIN, or proposes an approval. Neither load nor
     * a closed connection may spare a guesser that count. */
    bool records_refusal = request->wrong_pin || request->response->error != QH_OK;
    struct propose_terms terms = {
        .timeout_ms = timeout_ms,
        .urgent = records_refusal || room_is_way_out(message) ||
                  operation_find((unsigned)message->op_case)->restricts,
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
