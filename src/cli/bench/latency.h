/* Collects how long calls took, with a precision of 3 %. The memory does not depend on the number
 * of calls. Thread: one; latency_merge() adds up those of several threads. */
#ifndef QH_CLI_BENCH_LATENCY_H
#define QH_CLI_BENCH_LATENCY_H

#include <stdint.h>

#define LATENCY_STEPS 32u /* from one power of two to the next */
#define LATENCY_PLACES (LATENCY_STEPS * 60u)

struct latency {
    uint64_t count;
    uint64_t places[LATENCY_PLACES];
};

void latency_add(struct latency *latency, uint64_t ns);
void latency_merge(struct latency *latency, const struct latency *other);
/* The time within which the fraction @part (0 to 1) of the calls was done. 0 without calls. */
uint64_t latency_within_ns(const struct latency *latency, double part);

#endif
