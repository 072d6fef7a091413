/* Takes a request to its handler. It checks whether the request is well-formed and whether the
 * client may send it, and waits for a revision if necessary. wire/operation.h has these rules for
 * each operation.
 *
 * Thread: that of the request's caller. */
#ifndef QH_NODE_DISPATCH_H
#define QH_NODE_DISPATCH_H

#include "node/request/request.h"

#define DISPATCH_OPERATIONS \
    256u /* the rows of node->handlers; above the number of each operation */

/* Process the request until it is answered, with the handlers of request->node. */
void dispatch_begin(struct request *request);

#endif
