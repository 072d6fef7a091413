/* Decides whether a thread polls for an event before it sleeps. Polling pays only if the event
 * nearly always comes within microseconds. After a failure the thread therefore sleeps at once for
 * some events, twice as many each time. Only a series of successes resets this number, because a
 * thread that shares its processor with the sender also succeeds now and then.
 *
 * Thread: one at a time. */
#ifndef QH_BASE_SPIN_H
#define QH_BASE_SPIN_H

#include <stdbool.h>

#define SPIN_SKIPS_MAX 255u /* events between two attempts */
#define SPIN_SERIES 32u     /* successes after which earlier failures are forgotten */

/* A zeroed structure is ready for use. */
struct spin {
    unsigned pause;  /* events that were to be skipped after the last failure */
    unsigned left;   /* of these */
    unsigned series; /* successes since the last failure, up to SPIN_SERIES */
};

/* Call this once for each event. If it returns true, poll, and then call spin_end(). */
bool spin_begin(struct spin *spin);
void spin_end(struct spin *spin, bool came);

#endif
