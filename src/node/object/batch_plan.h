/* Tells workers how many RSA operations to put into a batch, by the times that this node has
 * measured (crypto/batch/rsa_choice.h).
 *
 * A size of key is measured only while clients use it, so the start of a node pays nothing. The
 * first rounds follow each other closely, and later ones track the machine at a slow pace. Until
 * there are enough rounds, the estimate of rsa8_pays() decides. */
#ifndef QH_NODE_OBJECT_BATCH_PLAN_H
#define QH_NODE_OBJECT_BATCH_PLAN_H

#include <stdint.h>

#define BATCH_PLAN_PAUSE_MS 15000u /* between the later rounds of one size */

/* How many of @count operations with keys of @bits belong in a batch? @count is at most
 * RSA8_JOBS_MAX. Thread: any. */
unsigned batch_plan_batched(unsigned bits, unsigned count);

/* Measure a round for each size that is due, with @clock_ns. Call this about once a second.
 * Thread: always the same. */
void batch_plan_measure(uint64_t now_ms, uint64_t (*clock_ns)(void));

#endif
