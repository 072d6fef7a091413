/* Saves round trips at the start of a handle. The greeting is the first ping to each node.
 *
 *   round trip   1     2     3                    4       5        6
 *                TCP   TLS   ping and its slots   login   search   signature
 *
 * Most programs first ask for the partitions. If that call waits for the greetings, the pings ask
 * for them too, and the call takes the list of the node that it would have chosen. The best node's
 * connection then passes from its probe to the calls.
 *
 * Thread: with the handle's lock. */
#ifndef QH_CLIENT_CLUSTER_GREETING_H
#define QH_CLIENT_CLUSTER_GREETING_H

#include <stdbool.h>

#include "client/cluster/handle.h"
#include "proto/quadhsm.pb-c.h"

/* ---- for calls ---- */

/* Returns true if the greetings can answer @request. The caller then waits for them with
 * probe_prepare(), and calls greeting_end(). */
bool greeting_begin(struct quadhsm *handle, const Quadhsm__Request *request);
/* Return the answer to the request, or NULL if a node must be asked. That is so if the best node is
 * of an older release, or does not serve this client now.
 * Owns: release it with wire_message_free(). */
Quadhsm__Response *greeting_end(struct quadhsm *handle);

/* ---- for probes ---- */

/* Keep the partitions in the Pong of @response, if it has them and a call waits for them. */
void greeting_take(struct quadhsm *handle, struct endpoint *endpoint,
                   const Quadhsm__Response *response);
/* Returns true if the next call would have to connect to @endpoint. */
bool greeting_wants_channel(struct quadhsm *handle, const struct endpoint *endpoint);

#endif
