/* Service threads, one per core. Each has a loop, its own listening socket (SO_REUSEPORT), and its
 * connections from accept to close. It does TLS 1.3, frames, authorization and cheap operations. */
#ifndef QH_NODE_SERVICE_H
#define QH_NODE_SERVICE_H

#include "node/port/tls_server.h"
#include "node/request/node.h"

/* Listen on config->client_listen.
 * Errors: QH_ETLS, QH_ESYSTEM, QH_EEXIST (address in use), QH_ENOMEM; logged. */
QH_RESULT services_start(struct node *node, const struct tls_server_files *tls,
                         struct services **ret_services);
/* Stop accepting, answer the requests in progress, then close. Blocks. */
void services_stop(struct services *services);
uint16_t services_port(const struct services *services); /* if the kernel chose the port */

#endif
