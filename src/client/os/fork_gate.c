/* Keeps fork() from running while a thread is inside OpenSSL. */
#include "client/os/fork_gate.h"

#include <pthread.h>
#include <stddef.h>

#include "base/assert.h"

/* The lock prefers writers, so that a steady stream of calls cannot starve fork(). */
static pthread_rwlock_t gate = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
static const struct fork_gate_hooks *fork_gate_hooks;

static void before_fork(void)
{
    fork_gate_hooks->prepare();
    QH_ASSERT(pthread_rwlock_wrlock(&gate) == 0);
}

static void after_fork_in_parent(void)
{
    QH_ASSERT(pthread_rwlock_unlock(&gate) == 0);
    fork_gate_hooks->parent();
}

/* Reinitialize the lock. The child cannot unlock it, because its thread has a different id from the
 * thread that took it. */
static void after_fork_in_child(void)
{
    static const pthread_rwlock_t fresh = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;

    gate = fresh;
    fork_gate_hooks->child();
}

void fork_gate_setup(const struct fork_gate_hooks *hooks)
{
    fork_gate_hooks = hooks;
    /* This fails only without memory. A child of a threaded process is then unprotected. */
    (void)pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child);
}

void fork_gate_enter(void)
{
    QH_ASSERT(pthread_rwlock_rdlock(&gate) == 0);
}

void fork_gate_leave(void)
{
    QH_ASSERT(pthread_rwlock_unlock(&gate) == 0);
}
