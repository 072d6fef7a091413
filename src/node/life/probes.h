/* Answers the probes of an orchestrator or a load balancer with a status code and one word, over
 * plain HTTP. /livez tells whether the control thread runs, and /readyz whether a rolling restart
 * may go on. Anybody may ask, so the server has its own thread and reads only atomic fields of the
 * node. /empty?CHALLENGE is for a node that founds a cluster (founding.h).
 *
 * Thread: any. */
#ifndef QH_NODE_LIFE_PROBES_H
#define QH_NODE_LIFE_PROBES_H

#include "node/request/node.h"

#define PROBES_STUCK_MS 10000u /* without a tick of the control thread */

/* Start the server if the configuration has probe.listen. It runs until the process ends.
 * Errors: QH_ECONFIG (the address; logged), QH_ESYSTEM. */
QH_RESULT probes_start(const struct node *node);

/* Return "ready", or one word that says why the node is not ready. */
const char *probes_readiness(const struct node *node, uint64_t now_ms);

#endif
