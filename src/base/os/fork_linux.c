/* fork() on Linux. */
#include "base/os/fork.h"

#include <pthread.h>
#include <unistd.h>

#include "base/assert.h"

/* The lock prefers writers, so that a steady stream of calls cannot starve fork(). */
static pthread_rwlock_t gate = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;

bool fork_add_hooks(const struct fork_hooks *hooks)
{
    return pthread_atfork(hooks->prepare, hooks->parent, hooks->child) == 0;
}

static void close_gate(void)
{
    QH_ASSERT(pthread_rwlock_wrlock(&gate) == 0);
}

/* The child cannot unlock the gate, because its thread has a different id from the thread that
 * locked it. */
static void renew_gate(void)
{
    static const pthread_rwlock_t fresh = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;

    gate = fresh;
}

bool fork_gate_setup(void)
{
    return pthread_atfork(close_gate, fork_gate_leave, renew_gate) == 0;
}

void fork_gate_enter(void)
{
    QH_ASSERT(pthread_rwlock_rdlock(&gate) == 0);
}

void fork_gate_leave(void)
{
    QH_ASSERT(pthread_rwlock_unlock(&gate) == 0);
}

long fork_process_id(void)
{
    return getpid();
}
