/* Answers the probes of an orchestrator or a load balancer with a status code and one word, over
 * plain HTTP. Anybody may ask, so the server has its own thread and reads only atomic fields.
 *
 *   /livez            fails if a restart would help (liveness.h).
 *   /readyz           succeeds on a sound member, also after the majority is lost.
 *   /readyz?strict    also demands that the node makes progress, so that another one may stop. This
 *                     is a query because older builds ignore it, and one chart must suit all
 * images. /empty?CHALLENGE  is for a node that founds a cluster (founding.h).
 *
 * Thread: any. */
#ifndef QH_NODE_LIFE_PROBES_H
#define QH_NODE_LIFE_PROBES_H

#include "node/request/node.h"

/* The word of a node that fails only the strict test. */
#define PROBES_NO_PROGRESS "noprogress"

/* Start the server if the configuration has probe.listen. It runs until the process ends.
 * Errors: QH_ECONFIG (the address; logged), QH_ESYSTEM. Thread: control. */
QH_RESULT probes_start(const struct node *node);

/* Return "ready", or one word that says why the node is not ready. */
const char *probes_readiness(const struct node *node, uint64_t now_ms);
const char *probes_strict_readiness(const struct node *node, uint64_t now_ms);

#endif
