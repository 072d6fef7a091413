/* Runs a function for many nodes at the same time, so that their round trips do not add up.
 * Thread: any. */
#ifndef QH_CLI_CORE_PARALLEL_H
#define QH_CLI_CORE_PARALLEL_H

#include <stdint.h>

/* Call @run with the index of each bit that is set in @nodes, and return when all calls have ended.
 * Each call has its own thread, or runs in the caller's if the system refuses one. */
void parallel_run(uint64_t nodes, void (*run)(void *data, unsigned index), void *data);

#endif
