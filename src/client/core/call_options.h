/* Gives the calls of one thread less time than their handle does. A gateway needs this, because its
 * protocols share one handle and have different deadlines. */
#ifndef QH_CLIENT_CORE_CALL_OPTIONS_H
#define QH_CLIENT_CORE_CALL_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#define CALL_OPTIONS_LEAST_MS \
    50u /* a call that begins near or after the end still gets this time */

/* Zero leaves the handle's settings. Changes of the cluster always have only the timeout. */
struct call_options {
    /* Replaces the deadline of the handle. A read goes to a second node this early, as there, and
     * fails only at the timeout. */
    unsigned deadline_ms;
    /* Uses and reads fail at this time of clock_monotonic_ms(), also reads that need a majority.
     * The deadline then only says how early further nodes are asked. */
    uint64_t end_ms;
    bool any_revision; /* Reads do not need all that the handle has seen. */
    bool fail_fast;    /* A call ends when each node that is not down has refused it. */
};

void call_options_set(struct call_options wanted);
struct call_options call_options_of_thread(void);

/* The threads of this process serve many callers, so a call that is most likely in vain ends early.
 * Call this before the first call. */
void call_options_share_threads(void);
bool call_options_shares_threads(void);

#endif
