/* Sends one request to the cluster and returns the answer of whichever node gives one. The public
 * functions use it, and so does the quadhsm command, whose operations are not in the public
 * header. */
#ifndef QH_CLIENT_CALL_CALL_H
#define QH_CLIENT_CALL_CALL_H

#include <stdbool.h>

#include "base/err.h"
#include "client/policy/strike.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* Send @request and wait for the answer. If a node fails, repeat the request at another one. This
 * fills in the id, min_revision and timeout of the request. A change (see kind_is_once()) and the
 * use of a key also get a request_id, which is the same in all attempts. For a Use, the caller sets
 * min_revision to that of the key and of the login. A restriction waits for all nodes (confirm.h).
 * A majority confirms a "no" (latest.h).
 *
 * An error that a node answers is returned as the result. Its detail is in quadhsm_error_detail().
 * Errors: the response's, QH_ECONN, QH_ETIMEOUT, QH_EUNKNOWN, QH_ETLS, QH_EMALFORMED, QH_ENOMEM,
 *   QH_ECRASHED.
 * Owns: the caller keeps @request, and releases *ret_response with wire_message_free().
 * Thread: any. */
QH_RESULT client_call(struct quadhsm *handle, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response);
/* Ask only the node @node, for example for its status. */
QH_RESULT client_call_node(struct quadhsm *handle, const char *node, Quadhsm__Request *request,
                           Quadhsm__Response **ret_response);

/* This thread's next calls serve the same work, so they count their strikes together in *strikes.
 * NULL ends this. The caller must send the items of a UseMany one by one if it has failed with
 * strikes->split. Owns: @strikes must outlive the calls that begin meanwhile. */
void client_call_carry(struct strikes *strikes);

/* client_call() in two halves, for the use of keys. The node works between them, while this thread
 * does something else. The timeout does not run meanwhile, and nothing fails over. */
struct call;

/* Returns NULL if no attempt is under way. The caller then uses client_call().
 * Owns: @request stays unchanged until client_call_collect() or client_call_cancel(), which the
 *   same thread calls, and which release the call. */
struct call *client_call_ahead(struct quadhsm *handle, Quadhsm__Request *request);
/* Returns false if the request still waits for a connection, or if its node has failed. */
bool client_call_is_sent(const struct call *call);
QH_RESULT client_call_collect(struct call *call, Quadhsm__Response **ret_response);
/* The node may do the request nevertheless. */
void client_call_cancel(struct call *call);

#endif
