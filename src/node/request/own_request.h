/* Lets the node send a request to itself, as if it came from the control socket. Periodic work uses
 * this to run a handler. Thread: control. */
#ifndef QH_NODE_REQUEST_OWN_REQUEST_H
#define QH_NODE_REQUEST_OWN_REQUEST_H

#include "node/request/request.h"

/* @detail is never NULL, and is valid during the call. */
typedef void (*own_request_cb)(void *data, enum qh_err err, const char *detail);

/* Submit a copy of @message. A later turn of the loop calls @done with the outcome.
 * Errors: QH_ENOMEM; @done is then never called. */
QH_RESULT own_request_send(struct node *node, const Quadhsm__Request *message, own_request_cb done,
                           void *data);

#endif
