/* Starts the metrics of a node according to its configuration. endpoint.h serves them,
 * show.h writes them, and opcount.h counts operations.
 *
 * The node does not depend on its metrics. If their address cannot be used, the node logs this and
 * works without them.
 *
 * Thread: control. */
#ifndef QH_NODE_METRICS_H
#define QH_NODE_METRICS_H

#include <uv.h>

#include "node/port/tls_server.h"
#include "node/request/node.h"

struct metrics;

/* Raise the process's limit of file descriptors to @used, which its other work needs, plus the
 * descriptors of the metrics. A failure is logged. Thread: call this before other threads start. */
void metrics_claim(const struct node_config *config, uint64_t used);

/* Serve the metrics at the local address if the configuration has one, and begin to count. @loop is
 * the control thread's. Call this before there are requests.
 * Returns NULL if there are no metrics. Otherwise they stay until the process ends. */
struct metrics *metrics_start(struct node *node, uv_loop_t *loop);

/* Also serve the metrics over TLS, because the node has a certificate now. NULL is allowed. */
void metrics_open(struct metrics *metrics, const struct tls_server_files *files);

#endif
