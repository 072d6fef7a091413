/* The simulator's virtual time, its random numbers, and memory that lasts for one run. */
#ifndef QH_TESTS_FAILOVER_EVENTS_H
#define QH_TESTS_FAILOVER_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#define EVENTS_MS UINT64_C(1000) /* Times are in microseconds since the run began. */
#define EVENTS_S UINT64_C(1000000)

void events_begin(uint64_t seed);
/* Events of the same time run in the order in which they were added. */
void events_add(uint64_t at_us, void (*run)(void *data), void *data);
/* Run the events up to @until_us, and drop the others. */
void events_run(uint64_t until_us);
void events_end(void);

uint64_t events_now_us(void);
/* The clients' monotonic clock, which does not begin at zero. */
uint64_t events_clock_ms(void);
/* A number from 0 to @count - 1. */
uint64_t events_draw(uint64_t count);
/* Zeroed memory, which events_end() frees. */
void *events_allocate(size_t size);

#endif
