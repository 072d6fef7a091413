/* A clock for upper bounds on time in tests. It stands still while the test computes or waits for a
 * processor, and runs only while the test sleeps. It therefore shows that code waited for a
 * timeout, and does not show that the machine was slow or busy. Lower bounds use the real clock.
 *
 * The kernel's statistics of each thread provide the times (/proc/PID/schedstat). */
#ifndef QH_TESTS_LIB_STOPWATCH_H
#define QH_TESTS_LIB_STOPWATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define STOPWATCH_THREADS_MAX 64u

struct stopwatch {
    bool one_thread;
    uint64_t start_ns;
    uint64_t stolen_ns; /* by the host of a virtual machine, until the start */
    size_t count;
    struct {
        pid_t id;
        uint64_t awake_ns;
    } threads[STOPWATCH_THREADS_MAX];
};

/* Watch all threads of this process and of its children. */
void stopwatch_start(struct stopwatch *watch);
/* Watch only the calling thread, for tests in which other threads never sleep. */
void stopwatch_start_thread(struct stopwatch *watch);

uint64_t stopwatch_ms(const struct stopwatch *watch);

#endif
