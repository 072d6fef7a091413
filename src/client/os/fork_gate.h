/* Keeps fork() and OpenSSL apart. While a thread is inside the gate, fork() waits. A child
 * therefore never inherits a lock of OpenSSL that nobody will release, or a half-made connection.
 * Threads stay inside only for short, because the sockets do not block.
 *
 * Order of locks: a handle's lock before the gate. No lock is taken inside the gate. */
#ifndef QH_CLIENT_OS_FORK_GATE_H
#define QH_CLIENT_OS_FORK_GATE_H

/* fork() calls these in the thread that forks. They take the library's locks, release them in the
 * parent, and initialize them in the child. */
struct fork_gate_hooks {
    void (*prepare)(void);
    void (*parent)(void);
    void (*child)(void);
};

/* Call this once in a process, before anything else.
 * Owns: @hooks must stay valid until the process ends. */
void fork_gate_setup(const struct fork_gate_hooks *hooks);

void fork_gate_enter(void);
void fork_gate_leave(void);

#endif
