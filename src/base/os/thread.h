/* Threads, and the means by which they wait for each other. The structures only reserve room for
 * the system's types, so that callers need no system header. None of them has to be destroyed.
 * Deadlines are times of clock_monotonic_ms().
 *
 * Thread: any. */
#ifndef QH_BASE_OS_THREAD_H
#define QH_BASE_OS_THREAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* A static mutex is ready without mutex_init(). */
struct mutex {
    uint64_t opaque[6];
};

/* Make an unlocked mutex. A thread that finds it locked spins for a while, because sleeping and
 * waking take longer than our critical sections. */
void mutex_init(struct mutex *mutex);
/* In a child of fork(), make a mutex free that was locked for the fork. */
void mutex_renew(struct mutex *mutex);
void mutex_lock(struct mutex *mutex);
void mutex_unlock(struct mutex *mutex);

struct condition {
    uint64_t opaque[6];
};

void condition_init(struct condition *condition);
void condition_broadcast(struct condition *condition);
/* Both waits may end without a broadcast. The second returns false at the deadline. */
void condition_wait(struct condition *condition, struct mutex *mutex);
bool condition_wait_until(struct condition *condition, struct mutex *mutex, uint64_t until_ms);

struct semaphore {
    uint64_t opaque[4];
};

/* The count begins at 0. Signals end neither wait. The second returns false at the deadline. */
void semaphore_init(struct semaphore *semaphore);
void semaphore_post(struct semaphore *semaphore);
void semaphore_wait(struct semaphore *semaphore);
bool semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms);

struct thread_once {
    uint64_t opaque;
};

/* Only the first call with the static @once runs @setup. Other calls wait for its end. */
void thread_once(struct thread_once *once, void (*setup)(void));

struct thread {
    uint64_t opaque;
};

/* Run @work in a thread that blocks all signals, because they belong to the application or
 * to the main thread. A write to a closed socket then fails without SIGPIPE. A @stack_size of 0 is
 * the system's default.
 * Errors: QH_ESYSTEM. Owns: release *ret_thread with thread_join() or thread_detach(). */
QH_RESULT thread_start(void *(*work)(void *data), void *data, size_t stack_size,
                       struct thread *ret_thread);
void thread_join(struct thread *thread);
void thread_detach(struct thread *thread);

/* Name the calling thread for debuggers, with at most 15 characters. */
void thread_set_name(const char *name);

/* A signal may end the sleep early. */
void thread_sleep_us(uint64_t duration_us);

/* The state of an application's thread that a library must leave as it found it. */
struct thread_state {
    int errnum, cancellation;
    void *locale;
};

/* Until thread_give_back(), the calling thread cannot be cancelled and has the locale "C". Giving
 * it back also restores errno. */
struct thread_state thread_borrow(void);
void thread_give_back(struct thread_state state);
/* End the calling thread if the application has cancelled it, unless it is borrowed. */
void thread_allow_cancel(void);

/* Run @handler when the calling thread ends or calls exit(), before the destructors that other
 * libraries have for their slots. This takes the lock of the dynamic loader. */
void thread_at_end(void (*handler)(void *unused));
bool thread_is_main(void);

/* Count the calling thread as one of the application's until it ends. Call this once in a thread.
 */
void thread_count_host(void);
/* In a child of fork(), forget the threads of the parent. */
void thread_recount_hosts(void);
/* Returns true if a counted thread lives, or if the main thread is known to live. Otherwise the
 * library's threads may be all that keeps the process from ending. */
bool thread_has_host(void);

/* A slot has one block from malloc() for each thread, and frees the block when its thread ends. */
struct thread_slot {
    uint64_t opaque;
};

/* These return false if the system has no room. Setting a block does not free the previous one. */
bool thread_slot_init(struct thread_slot *slot);
bool thread_slot_set(const struct thread_slot *slot, void *block);
void *thread_slot_get(const struct thread_slot *slot);

#endif
