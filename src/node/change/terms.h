/* Says on which terms the log takes the change of a request, and explains its refusal.
 *
 * Thread: control. */
#ifndef QH_NODE_CHANGE_TERMS_H
#define QH_NODE_CHANGE_TERMS_H

#include "node/request/request.h"
#include "raft-glue/log/propose.h"

/* The terms of the change that was just built for @request.
 * Owns: the result points to the request's caller. */
struct propose_terms terms_of(const struct request *request, unsigned timeout_ms);

/* Make the response ask the client to come back after @retry_after_ms. Returns the detail for
 * QH_EBUSY. */
const char *terms_refuse(struct request *request, uint32_t retry_after_ms);

#endif
