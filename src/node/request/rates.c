/* Counts the operations of partitions per second.
 *
 * Each partition has a counter. The upper half of its number is the second, and the lower half is
 * the count of operations in that second. The first bytes of a partition's id, which are random,
 * select the counter. A counter that was not used in this second or the previous one can be taken
 * by another partition, so counters of deleted partitions become free. If two partitions take a
 * counter at the same moment, a few operations are counted for the wrong one. */
#include "node/request/rates.h"

#include <stdatomic.h>
#include <string.h>

#define COUNTERS (4u * PARTITIONS_MAX)

static struct counter {
    _Atomic uint64_t partition; /* 0: never used */
    _Atomic uint64_t second_and_count;
} counters[COUNTERS];

static uint64_t second_of(uint64_t second_and_count)
{
    return second_and_count >> 32;
}

/* Returns NULL if all counters are taken. */
static struct counter *find_counter(uint64_t partition, uint64_t second)
{
    for (unsigned i = 0; i < COUNTERS; i++) {
        struct counter *counter = &counters[(partition + i) % COUNTERS];
        uint64_t owner = atomic_load_explicit(&counter->partition, memory_order_relaxed);

        if (owner == partition) {
            return counter;
        }
        if (owner == 0 ||
            second_of(atomic_load_explicit(&counter->second_and_count, memory_order_relaxed)) + 1 <
                second) {
            if (atomic_compare_exchange_strong(&counter->partition, &owner, partition) ||
                owner == partition) {
                return counter;
            }
        }
    }
    return NULL;
}

static bool count(struct counter *counter, uint64_t second, uint32_t most)
{
    uint64_t before = atomic_load_explicit(&counter->second_and_count, memory_order_relaxed);
    uint64_t after;

    do {
        if (second_of(before) < second) {
            after = second << 32 | 1u;
        } else if ((uint32_t)before >= most) {
            return false;
        } else {
            after = before + 1;
        }
    } while (!atomic_compare_exchange_weak_explicit(&counter->second_and_count, &before, after,
                                                    memory_order_relaxed, memory_order_relaxed));
    return true;
}

bool rates_allow(const struct rules *rules, const uint8_t partition[PARTITION_ID_SIZE],
                 uint64_t now_ms)
{
    uint64_t second = now_ms / 1000u;
    struct counter *counter;
    uint64_t id;

    if (rules->operations_max == 0) {
        return true;
    }
    memcpy(&id, partition, sizeof id);
    counter = find_counter(id | 1u, second);
    return counter == NULL || count(counter, second, rules->operations_max);
}

void rates_take_back(const uint8_t partition[PARTITION_ID_SIZE], uint64_t now_ms)
{
    uint64_t second = now_ms / 1000u, id, before;
    struct counter *counter;

    memcpy(&id, partition, sizeof id);
    counter = find_counter(id | 1u, second);
    before = counter != NULL ? atomic_load(&counter->second_and_count) : 0;
    while (second_of(before) == second && (uint32_t)before > 0 &&
           !atomic_compare_exchange_weak(&counter->second_and_count, &before, before - 1)) {
    }
}
