/* Logs events of the membership, each once: a member is lost or reachable again, and a node has
 * joined, was removed or has replaced another one. Every node with a vote does this for itself. */
#ifndef QH_NODE_LIFE_EVENTS_H
#define QH_NODE_LIFE_EVENTS_H

#include "node/control/control_private.h"

/* Thread: control. Call this only while there is a replica. */
void control_events_tick(struct control *control, uint64_t now_ms);

#endif
