/* Lets a library survive the fork() of its application. On a system without fork() these functions
 * have nothing to do.
 *
 * The gate keeps fork() and OpenSSL apart. While a thread is inside the gate, fork() waits. A child
 * therefore never inherits a lock of OpenSSL that nobody will release, or a half-made connection.
 * Threads stay inside only briefly, because the sockets do not block. OpenSSL's cleanup at exit
 * waits for the gate too (client/core/guest.h).
 *
 * Order of locks: a handle's lock before the gate. No lock is taken inside the gate. */
#ifndef QH_BASE_OS_FORK_H
#define QH_BASE_OS_FORK_H

#include <stdbool.h>

/* fork() calls these in the thread that forks. They take the library's locks, release them in the
 * parent, and initialize them in the child. */
struct fork_hooks {
    void (*prepare)(void);
    void (*parent)(void);
    void (*child)(void);
};

/* Hooks that are added later are prepared earlier. Returns false if there is no memory. */
bool fork_add_hooks(const struct fork_hooks *hooks);

/* Make fork() wait for the gate. Call this before adding the hooks for the locks that threads
 * hold when they enter the gate. Returns false if there is no memory. */
bool fork_gate_setup(void);

/* A thread that is inside may enter again. Entering calls shield_check(). */
void fork_gate_enter(void);
void fork_gate_leave(void);

/* Wait until all threads that are inside now have left. Returns false at once if the calling thread
 * is inside. */
bool fork_gate_drain(void);

/* The id of this process. It is not 0, and it differs from the id of the parent. */
long fork_process_id(void);

#endif
