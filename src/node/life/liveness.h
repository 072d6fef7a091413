/* Finds out whether a restart would help this node.
 *
 * A control thread that no longer ticks is deadlocked, or it waits for a disk. A restart ends a
 * deadlock. But a node with a hung disk still uses its keys, and could not start again. The replica
 * cannot tell the two apart, because the control thread runs it. So another thread tries the node's
 * disks while the control thread is silent, and only quick writes speak for a restart.
 *
 * Thread: any. */
#ifndef QH_NODE_LIFE_LIVENESS_H
#define QH_NODE_LIFE_LIVENESS_H

#include "node/request/node.h"

#define LIVENESS_STUCK_MS 10000u /* without a tick of the control thread */

/* Start the thread, which runs until the process ends. Errors: QH_ESYSTEM. Thread: control. */
QH_RESULT liveness_start(const struct node *node);

/* Has the control thread stopped ticking, for whatever reason? */
bool liveness_is_stuck(const struct node *node, uint64_t now_ms);

/* Is the control thread stuck although the disks work? */
bool liveness_needs_restart(const struct node *node, uint64_t now_ms);

#endif
