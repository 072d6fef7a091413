/* The health check, with which a gateway learns whether this node serves the keys of a partition.
 * Authorization (dispatch.c) checks the node, the client and the partition as for a use of a key.
 * The handler adds the state of the usage log, and refuses a gateway that waits for its users.
 *
 * Older clients do not know the operation. They send UserList without a login, and take QH_ENOLOGIN
 * for success. Thread: any that is registered with the view. */
#ifndef QH_NODE_USAGE_HEALTH_CHECK_H
#define QH_NODE_USAGE_HEALTH_CHECK_H

#include "node/request/request.h"

/* Is @message a health check in either form? */
bool health_check_is(const Quadhsm__Request *message);

/* Would this node refuse each use or hand-out in the request's partition, or let it wait? The
 * client must then ask another node. Errors, with a detail: those of usage_judge(). */
QH_RESULT health_check_usage_log(const struct request *request, const char **ret_detail);

#endif
