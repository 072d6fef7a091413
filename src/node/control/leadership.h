/* Tells the replica what the records say about each node's claim to lead. raft-glue/lead/ makes all
 * decisions. Thread: control. */
#ifndef QH_NODE_CONTROL_LEADERSHIP_H
#define QH_NODE_CONTROL_LEADERSHIP_H

#include "hsm/directory.h"
#include "raft-glue/replica.h"

/* Call this when the records may have changed. Inside view_enter(). */
void leadership_follow(struct replica *replica, const struct directory *directory);

#endif
