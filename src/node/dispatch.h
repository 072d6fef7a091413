/* Takes a request to its handler. It checks whether the request is well-formed and whether the
 * client may send it, and waits for a revision if necessary. wire/operation.h has these rules for
 * each operation.
 *
 * Thread: that of the request's caller. */
#ifndef QH_NODE_DISPATCH_H
#define QH_NODE_DISPATCH_H

#include "node/request/request.h"

/* Process the request until it is answered, with the descriptors of request->node. */
void dispatch_begin(struct request *request);
/* Only the steps from the handler on. */
void dispatch_handle(struct request *request);

#endif
