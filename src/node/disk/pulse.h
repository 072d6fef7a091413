/* Lets one thread see that another thread waits in a system call. The watched thread beats whenever
 * it makes progress. Time without a beat counts only while the kernel shows the thread as sleeping,
 * so a thread that computes or waits for a processor is not blamed. Without /proc no time counts.
 *
 * All zeros is a valid start, and means that the thread rests. */
#ifndef QH_NODE_DISK_PULSE_H
#define QH_NODE_DISK_PULSE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct pulse {
    _Atomic int thread;    /* its id in the kernel */
    _Atomic uint64_t beat; /* the number of the last beat; 0: the thread rests */
    uint64_t beat_count;   /* the watched thread's */
    uint64_t seen_beat;    /* the watching thread's, like @wait_ms */
    unsigned wait_ms;
};

/* Thread: the watched one. After pulse_rest() it may sleep as long as it likes. */
void pulse_beat(struct pulse *pulse);
void pulse_rest(struct pulse *pulse);

/* Call this every @interval_ms. Returns how long the thread has slept since its last beat.
 * Thread: the watching one. */
unsigned pulse_look(struct pulse *pulse, unsigned interval_ms);

/* Is the thread with this kernel id in an uninterruptible sleep, as for a disk? Thread: any. */
bool pulse_is_uninterruptible(int thread);

#endif
