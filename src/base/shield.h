/* Turns a failed assertion into a failed call, for code that runs in other people's programs.
 *
 * An exported function raises the shield and marks a point with setjmp(). If an assertion fails
 * behind the shield, the thread releases its locks and jumps to that point. This is a fault. The
 * data that the thread was changing may be inconsistent, and may point into its abandoned stack.
 * All threads whose calls began before the fault therefore also jump, at their next shield_check(),
 * and everything that existed before the fault is leaked.
 *
 * Without a shield, as in the daemon, an assertion aborts and these functions do nothing.
 *
 * Thread: any. Each thread has its own shield. */
#ifndef QH_BASE_SHIELD_H
#define QH_BASE_SHIELD_H

#include <setjmp.h>
#include <stdbool.h>

#define SHIELD_LOCKS_MAX                                                    \
    8u /* that a thread holds at once; a jump does not release further ones \
        */

/* Calls may nest. A jump goes to the outermost one, and only that call then lowers the shield. */
void shield_raise(void);
/* Returns true if the outermost call has ended. */
bool shield_lower(void);
/* The number of this thread's calls that are in progress. */
unsigned shield_depth(void);

/* Pass this to setjmp() directly after shield_raise(). */
jmp_buf *shield_point(void);

/* Note that this thread has taken @lock, which a jump gives to @release, or has released it. A
 * jump releases the newest first, and while the stack is still whole. */
void shield_hold(void *lock, void (*release)(void *lock));
void shield_drop(void *lock);

/* Count a fault and jump. Returns only if this thread has no shield. */
void shield_fail(const char *expression, const char *file, int line);
/* Jump if there was a fault since this thread's call began. Call this after taking a lock, and
 * before using the data that it protects. */
void shield_check(void);

/* The number of faults so far. Behind a shield, this is the number when the call began. Data that
 * was made under another number must not be used. */
unsigned shield_faults(void);
/* The place and the expression of the process's first fault, or "". */
const char *shield_first_fault(void);

/* Make shield_check() jump from now on, in all threads and all calls. */
void shield_close(void);
bool shield_is_closed(void);

#endif
