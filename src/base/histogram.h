/* A histogram of durations, which one thread fills and any thread reads without a lock.
 *
 * Thread: histogram_note() is called by one thread for each histogram, histogram_add() by any. */
#ifndef QH_BASE_HISTOGRAM_H
#define QH_BASE_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

#define HISTOGRAM_BOUNDS 16u /* the last range has no upper bound */

/* Begins with all zeros. */
struct histogram {
    _Atomic uint64_t counts[HISTOGRAM_BOUNDS + 1];
    _Atomic uint64_t sum_ns;
};

/* The sum of one or several histograms. */
struct histogram_total {
    uint64_t counts[HISTOGRAM_BOUNDS + 1]; /* of each range alone; not cumulative */
    uint64_t sum_ns;
};

/* The inclusive upper bound of each range, in ascending order. */
extern const uint64_t histogram_bounds_ns[HISTOGRAM_BOUNDS];

void histogram_note(struct histogram *durations, uint64_t duration_ns);
void histogram_add(const struct histogram *durations, struct histogram_total *total);

/* Add to a number that only this thread changes. This is cheaper than an atomic addition. */
static inline void histogram_count(_Atomic uint64_t *number, uint64_t more)
{
    atomic_store_explicit(number, atomic_load_explicit(number, memory_order_relaxed) + more,
                          memory_order_relaxed);
}

#endif
