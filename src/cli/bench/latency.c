/* Keeps a histogram of call latencies. */
#include "cli/bench/latency.h"

#define STEP_BITS 5u /* log2 of LATENCY_STEPS */

/* Below LATENCY_STEPS, each nanosecond has its own bucket. Above, the highest set bit and the next
 * STEP_BITS bits select the bucket. */
static unsigned place_of(uint64_t ns)
{
    unsigned shift;

    if (ns < LATENCY_STEPS) {
        return (unsigned)ns;
    }
    shift = 63u - (unsigned)__builtin_clzll(ns) - STEP_BITS;
    return (shift + 1) * LATENCY_STEPS + (unsigned)(ns >> shift) - LATENCY_STEPS;
}

/* Return the largest value in the bucket @place. */
static uint64_t end_of(unsigned place)
{
    unsigned shift;

    if (place < LATENCY_STEPS) {
        return place;
    }
    shift = place / LATENCY_STEPS - 1;
    return ((uint64_t)(place % LATENCY_STEPS + LATENCY_STEPS + 1) << shift) - 1;
}

void latency_add(struct latency *latency, uint64_t ns)
{
    latency->count++;
    latency->places[place_of(ns)]++;
}

void latency_merge(struct latency *latency, const struct latency *other)
{
    latency->count += other->count;
    for (unsigned i = 0; i < LATENCY_PLACES; i++) {
        latency->places[i] += other->places[i];
    }
}

uint64_t latency_within_ns(const struct latency *latency, double part)
{
    double wanted = part * (double)latency->count;
    uint64_t seen = 0;

    for (unsigned i = 0; latency->count > 0 && i < LATENCY_PLACES; i++) {
        seen += latency->places[i];
        if (seen > 0 && (double)seen >= wanted) {
            return end_of(i);
        }
    }
    return 0;
}
