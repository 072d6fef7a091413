/* Serves a node's metrics and status page over HTTP, on its own thread.
 *
 * The server listens at two addresses. Every process on the machine can use the local address. At
 * the other address, clients present certificates over TLS, and each request is answered only if
 * the client has the right to monitor at that moment.
 *
 * The server never delays the node. A scrape waits at most half a second for the control thread,
 * and no other thread waits for a scrape. */
#ifndef QH_NODE_ENDPOINT_H
#define QH_NODE_ENDPOINT_H

#include "config/address.h"
#include "node/metrics/sampler.h"
#include "node/port/tls_server.h"
#include "node/request/node.h"

#define ENDPOINT_LOCAL_MAX 16u /* connections at the local address */
#define ENDPOINT_IDLE_S 75u    /* Prometheus asks once a minute or more often */
/* File descriptors that the endpoint needs for its connections and for some files that it reads. */
#define ENDPOINT_DESCRIPTORS 96u

struct endpoint;

/* Start the thread. If @local is NULL, there is no local address.
 * Errors: QH_ENOMEM, QH_ESYSTEM; logged.
 * Owns: endpoint_free(). The node and the sampler must stay until then. */
QH_RESULT endpoint_new(const struct node *node, struct sampler *sampler,
                       const struct config_address *local, struct endpoint **ret_endpoint);
void endpoint_free(struct endpoint *endpoint); /* NULL is allowed; waits for the thread */

/* Also serve over TLS. Call this once. Errors: QH_ENOMEM, QH_ESYSTEM, QH_ETLS; logged. Thread:
 * any. */
QH_RESULT endpoint_listen(struct endpoint *endpoint, const struct config_address *address,
                          const struct tls_server_files *files);

/* Return the actual port, for a configuration that lets the kernel choose. Returns 0 if the server
 * does not listen at that address. */
uint16_t endpoint_local_port(const struct endpoint *endpoint);
uint16_t endpoint_port(const struct endpoint *endpoint);

#endif
