/* Decides whether this node serves a request, and whether its caller may make it. The rules are the
 * columns of wire/operation.h. Both functions enter the view, and may give advice in *ret_detail.
 * Thread: that of the request's caller. */
#ifndef QH_NODE_AUTHORIZE_H
#define QH_NODE_AUTHORIZE_H

#include "node/request/request.h"
#include "wire/operation.h"

/* Check the node, the client, the partition, the login and the rate, and note the caller in the
 * request. */
QH_RESULT authorize_request(struct request *request, const struct operation *operation,
                            const char **ret_detail);

/* Only an enrolled client or the control socket may make the control thread wait. */
QH_RESULT authorize_wait(struct request *request, const struct operation *operation,
                         const char **ret_detail);

#endif
