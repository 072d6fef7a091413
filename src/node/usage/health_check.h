/* The health check, with which a gateway learns whether this node serves the keys of a partition.
 * Authorization (dispatch.c) checks the node, the client and the partition as for a use of a key.
 * The handler adds the state of the usage log.
 *
 * Older clients do not know the operation. They send UserList without a login, and take QH_ENOLOGIN
 * for success. Thread: any that is registered with the view. */
#ifndef QH_NODE_USAGE_HEALTH_CHECK_H
#define QH_NODE_USAGE_HEALTH_CHECK_H

#include "node/request/request.h"

/* Is @message a health check in either form? */
bool health_check_is(const Quadhsm__Request *message);

/* The older form is answered before it reaches a handler. If @request is such a check, replace its
 * answer by the handler's error, if there is one. Only for node->record. */
void health_check_finish_older(struct request *request);

#endif
