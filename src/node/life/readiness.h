/* Publishes the node's state for clients and operators: whether it is ready, whether there is a
 * leader, and whether it is alone (control_is_alone()).
 *
 * Thread: control. */
#ifndef QH_NODE_LIFE_READINESS_H
#define QH_NODE_LIFE_READINESS_H

#include "node/control/control.h"

/* No node makes progress during an election, so the strict probe accepts a gap of this length. */
#define READINESS_GAP_MS 3000u

/* Call this when the replica has just started. */
void readiness_started(struct control *control, uint64_t now_ms);

/* Update everything, because leader, term or position in the log may have changed. */
void readiness_tick(struct control *control, uint64_t now_ms);

/* Update only the readiness, which also depends on the keys. */
void readiness_publish(struct control *control);

/* Publish the answer for probes (probes.h). Call this at the end of a tick, because a job changes
 * the readiness of a drained node. */
void readiness_tell_probes(struct control *control, uint64_t now_ms);

#endif
