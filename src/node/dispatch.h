/* Takes each request through the same steps: origin, shape, confirmation, rights, rate, and then
 * its handler, which passes the approval and the record. wire/operation.h and request/descriptor.h
 * have the rules for each operation. Thread: that of the request's caller. */
#ifndef QH_NODE_DISPATCH_H
#define QH_NODE_DISPATCH_H

#include "node/request/request.h"

/* Process the request until it is answered, with the descriptors of request->node. */
void dispatch_begin(struct request *request);
/* Only the steps from the handler on. */
void dispatch_handle(struct request *request);

#endif
