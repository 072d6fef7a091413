/* The daemon's table of handlers, for node->handlers. */
#ifndef QH_NODE_HANDLERS_H
#define QH_NODE_HANDLERS_H

#include "node/dispatch.h"

extern const request_handler handlers[DISPATCH_OPERATIONS];

#endif
