/* Counts durations in ranges from 50 us to 10 s. */
#include "base/histogram.h"

#define US 1000u
#define MS 1000000u
#define S 1000000000u

const uint64_t histogram_bounds_ns[HISTOGRAM_BOUNDS] = {
    50 * US,         100 * US, 250 * US, 500 * US, MS,
    2500 * US,       5 * MS,   10 * MS,  25 * MS,  50 * MS,
    100 * MS,        250 * MS, 500 * MS, S,        UINT64_C(2500) * MS,
    UINT64_C(10) * S};

void histogram_note(struct histogram *durations, uint64_t duration_ns)
{
    unsigned range = 0;

    while (range < HISTOGRAM_BOUNDS && duration_ns > histogram_bounds_ns[range]) {
        range++;
    }
    histogram_count(&durations->counts[range], 1);
    histogram_count(&durations->sum_ns, duration_ns);
}

void histogram_add(const struct histogram *durations, struct histogram_total *total)
{
    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        total->counts[i] += atomic_load_explicit(&durations->counts[i], memory_order_relaxed);
    }
    total->sum_ns += atomic_load_explicit(&durations->sum_ns, memory_order_relaxed);
}
