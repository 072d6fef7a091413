/* Answers a UsesRead with events from the node's usage log. They are in blocks that are signed when
 * they are read (crypto/audit/usage.h). Thread: a worker. */
#ifndef QH_NODE_USAGE_PAGE_H
#define QH_NODE_USAGE_PAGE_H

#include "node/request/request.h"

#define USAGE_PAGE_SIZE 1000000u /* bytes of events, after which the client asks for more */
#define USAGE_BLOCK_EVENTS_MAX 2048u

/* Errors: QH_ELOCKED, QH_EIO, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT usage_page_read(struct request *request);

#endif
