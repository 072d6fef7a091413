/* Limits how many operations per second a partition may have on this node (hsm/rules.h). This costs
 * one comparison without a limit, and two atomic operations with one.
 * Thread: any. */
#ifndef QH_NODE_RATES_H
#define QH_NODE_RATES_H

#include "hsm/directory.h"

/* Count an operation. Seconds begin when those of @now_ms (clock_monotonic_ms()) begin. Returns
 * false if there are too many in this second; then the operation is not counted. */
bool rates_allow(const struct rules *rules, const uint8_t partition[PARTITION_ID_SIZE],
                 uint64_t now_ms);
/* Do not count an operation that was allowed, but will be asked for again. */
void rates_take_back(const uint8_t partition[PARTITION_ID_SIZE], uint64_t now_ms);

#endif
