/* Gives the time by which a node may destroy, expire and rotate things. One wrong clock must not
 * decide that, so the node compares its time with the clocks that the other members report.
 *
 * Thread: control, after init or join. */
#ifndef QH_NODE_CONTROL_SHARED_TIME_H
#define QH_NODE_CONTROL_SHARED_TIME_H

#include <stdbool.h>
#include <stdint.h>

#include "node/request/node.h"

/* Get node_unix_ms() if the clocks of more than half of the voters agree with it now. Witnesses
 * count, both nodes of a pair must agree, and a single voter is its own majority. After a step of
 * this node's clock there is no such time until its peers have reported again. */
bool shared_time_now(const struct node *node, uint64_t *ret_unix_ms);

/* Estimate the time for the start of a period that cannot wait for an agreement. The estimate is
 * the median of the members' clocks, or the later one of two, so that no single clock shortens the
 * period. */
uint64_t shared_time_estimate_unix_ms(const struct node *node);

/* Check that this node may compute the end of @period_s (0: none) from its own time. Errors:
 * QH_EREFUSED without a shared time, if a voter's clock differs by over a tenth of the period. */
QH_RESULT shared_time_check(const struct node *node, uint64_t period_s, const char **ret_detail);

#endif
