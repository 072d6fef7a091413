/* Windows has no fork(), so only the end of the library waits for the gate. */
#include "base/os/fork.h"

#include <windows.h>

#include "base/shield.h"

static SRWLOCK gate = SRWLOCK_INIT;
static _Thread_local unsigned depth; /* how often this thread has entered */

bool fork_add_hooks(const struct fork_hooks *hooks)
{
    (void)hooks;
    return true;
}

bool fork_gate_setup(void)
{
    return true;
}

static void leave_at_once(void *lock)
{
    ReleaseSRWLockShared(lock);
    depth = 0;
}

void fork_gate_enter(void)
{
    if (depth++ == 0) {
        AcquireSRWLockShared(&gate);
        shield_hold(&gate, leave_at_once);
        shield_check();
    }
}

void fork_gate_leave(void)
{
    if (--depth == 0) {
        shield_drop(&gate);
        ReleaseSRWLockShared(&gate);
    }
}

bool fork_gate_drain(void)
{
    if (depth > 0) {
        return false;
    }
    AcquireSRWLockExclusive(&gate);
    ReleaseSRWLockExclusive(&gate);
    return true;
}

long fork_process_id(void)
{
    return (long)GetCurrentProcessId();
}
