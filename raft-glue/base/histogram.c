/* Counts durations in ranges from 50 us to 10 s. */
#include "raft-glue/base/histogram.h"

#define US 1000u
#define MS 1000000u
#define S 1000000000u

const uint64_t durations_bounds_ns[DURATIONS_BOUNDS] = {
    50 * US,         100 * US, 250 * US, 500 * US, MS,
    2500 * US,       5 * MS,   10 * MS,  25 * MS,  50 * MS,
    100 * MS,        250 * MS, 500 * MS, S,        UINT64_C(2500) * MS,
    UINT64_C(10) * S};

void durations_note(struct durations *durations, uint64_t duration_ns)
{
    unsigned range = 0;

    while (range < DURATIONS_BOUNDS && duration_ns > durations_bounds_ns[range]) {
        range++;
    }
    durations_count(&durations->counts[range], 1);
    durations_count(&durations->sum_ns, duration_ns);
}

void durations_add(const struct durations *durations, struct durations_total *total)
{
    for (unsigned i = 0; i <= DURATIONS_BOUNDS; i++) {
        total->counts[i] += atomic_load_explicit(&durations->counts[i], memory_order_relaxed);
    }
    total->sum_ns += atomic_load_explicit(&durations->sum_ns, memory_order_relaxed);
}
