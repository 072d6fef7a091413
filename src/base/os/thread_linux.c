/* Threads on Linux. Zeroed memory is a valid mutex and a valid pthread_once_t in glibc. */
#include "base/os/thread.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <locale.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/shield.h"

_Static_assert(sizeof(pthread_mutex_t) <= sizeof(struct mutex), "a mutex has room");
_Static_assert(sizeof(pthread_cond_t) <= sizeof(struct condition), "a condition has room");
_Static_assert(sizeof(pthread_once_t) <= sizeof(struct thread_once), "a once has room");
_Static_assert(sizeof(pthread_t) <= sizeof(struct thread), "a thread has room");

static struct timespec to_timespec(uint64_t time_ms)
{
    return (struct timespec){(time_t)(time_ms / 1000u), (long)(time_ms % 1000u) * 1000000L};
}

/* ---- mutexes ---- */

void mutex_init(struct mutex *mutex)
{
    pthread_mutexattr_t attributes;

    QH_ASSERT(pthread_mutexattr_init(&attributes) == 0);
    QH_ASSERT(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ADAPTIVE_NP) == 0);
    QH_ASSERT(pthread_mutex_init((pthread_mutex_t *)mutex, &attributes) == 0);
    (void)pthread_mutexattr_destroy(&attributes);
}

/* ThreadSanitizer would believe that a mutex stays locked when it is only initialized again. */
void mutex_renew(struct mutex *mutex)
{
#ifdef __SANITIZE_THREAD__
    (void)pthread_mutex_unlock((pthread_mutex_t *)mutex);
#endif
    mutex_init(mutex);
}

static void release(void *mutex)
{
    (void)pthread_mutex_unlock(mutex);
}

void mutex_lock(struct mutex *mutex)
{
    QH_ASSERT(pthread_mutex_lock((pthread_mutex_t *)mutex) == 0);
    shield_hold(mutex, release);
}

void mutex_unlock(struct mutex *mutex)
{
    shield_drop(mutex);
    QH_ASSERT(pthread_mutex_unlock((pthread_mutex_t *)mutex) == 0);
}

/* ---- conditions ---- */

void condition_init(struct condition *condition)
{
    pthread_condattr_t attributes;

    QH_ASSERT(pthread_condattr_init(&attributes) == 0);
    QH_ASSERT(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
    QH_ASSERT(pthread_cond_init((pthread_cond_t *)condition, &attributes) == 0);
    (void)pthread_condattr_destroy(&attributes);
}

void condition_broadcast(struct condition *condition)
{
    (void)pthread_cond_broadcast((pthread_cond_t *)condition);
}

void condition_wait(struct condition *condition, struct mutex *mutex)
{
    (void)pthread_cond_wait((pthread_cond_t *)condition, (pthread_mutex_t *)mutex);
}

bool condition_wait_until(struct condition *condition, struct mutex *mutex, uint64_t until_ms)
{
    struct timespec until = to_timespec(until_ms);

    return pthread_cond_timedwait((pthread_cond_t *)condition, (pthread_mutex_t *)mutex, &until) ==
           0;
}

/* ---- semaphores ---- */

/* A semaphore is a futex, because glibc before 2.30 waits for its own semaphores only by the wall
 * clock. The futex is the count times POST, or SLEEPERS if the count is 0 and a thread may sleep.
 */
#define SLEEPERS 1u
#define POST 2u
#define NEVER UINT64_MAX

static atomic_uint *futex_of(struct semaphore *semaphore)
{
    return (atomic_uint *)semaphore->opaque;
}

void semaphore_init(struct semaphore *semaphore)
{
    atomic_init(futex_of(semaphore), 0);
}

/* The semaphore may be gone as soon as its count has risen. Waking does not touch its memory, and
 * each user of futexes expects spurious wakeups (futex(2)). */
void semaphore_post(struct semaphore *semaphore)
{
    atomic_uint *futex = futex_of(semaphore);
    unsigned value = atomic_load(futex);

    while (!atomic_compare_exchange_weak(futex, &value, (value & ~SLEEPERS) + POST)) {
    }
    if (value == SLEEPERS) {
        (void)syscall(SYS_futex, futex, FUTEX_WAKE_PRIVATE, INT_MAX, NULL, NULL, 0);
    }
}

/* Returns false if the deadline has passed. */
static bool sleep_on(atomic_uint *futex, uint64_t until_ms)
{
    struct timespec now, left;
    uint64_t now_ms;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    now_ms = (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
    if (now_ms >= until_ms) {
        return false;
    }
    left = to_timespec(until_ms - now_ms - 1);
    left.tv_nsec += 999999L - now.tv_nsec % 1000000L;
    (void)syscall(SYS_futex, futex, FUTEX_WAIT_PRIVATE, SLEEPERS, until_ms == NEVER ? NULL : &left,
                  NULL, 0);
    return true;
}

bool semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms)
{
    atomic_uint *futex = futex_of(semaphore);

    for (;;) {
        unsigned value = atomic_load(futex);
        unsigned next = value >= POST ? value - POST : SLEEPERS;

        if (!atomic_compare_exchange_weak(futex, &value, next)) {
            continue;
        }
        if (value >= POST) {
            return true;
        }
        if (!sleep_on(futex, until_ms)) {
            return false;
        }
    }
}

void semaphore_wait(struct semaphore *semaphore)
{
    (void)semaphore_wait_until(semaphore, NEVER);
}

/* ---- threads ---- */

void thread_once(struct thread_once *once, void (*setup)(void))
{
    (void)pthread_once((pthread_once_t *)once, setup);
}

QH_RESULT thread_start(void *(*work)(void *data), void *data, size_t stack_size,
                       struct thread *ret_thread)
{
    pthread_attr_t attributes;
    sigset_t every, before;
    pthread_t thread;
    int result;

    (void)pthread_attr_init(&attributes); /* cannot fail with glibc */
    if (stack_size > 0) {
        (void)pthread_attr_setstacksize(&attributes, stack_size);
    }
    (void)sigfillset(&every);
    (void)pthread_sigmask(SIG_SETMASK, &every, &before);
    result = pthread_create(&thread, &attributes, work, data);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    (void)pthread_attr_destroy(&attributes);
    if (result != 0) {
        return QH_ESYSTEM;
    }
    ret_thread->opaque = thread;
    return QH_OK;
}

void thread_join(struct thread *thread)
{
    (void)pthread_join((pthread_t)thread->opaque, NULL);
}

void thread_detach(struct thread *thread)
{
    (void)pthread_detach((pthread_t)thread->opaque);
}

void thread_set_name(const char *name)
{
    (void)pthread_setname_np(pthread_self(), name);
}

void thread_sleep_us(uint64_t duration_us)
{
    struct timespec pause = {(time_t)(duration_us / 1000000u),
                             (long)(duration_us % 1000000u) * 1000L};

    (void)nanosleep(&pause, NULL);
}

/* ---- threads of the application ---- */

static pthread_once_t c_locale_once = PTHREAD_ONCE_INIT;
static locale_t c_locale; /* if it is 0, uselocale() changes nothing */

static void make_c_locale(void)
{
    c_locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
}

struct thread_state thread_borrow(void)
{
    struct thread_state state = {.errnum = errno};

    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state.cancellation);
    (void)pthread_once(&c_locale_once, make_c_locale);
    state.locale = uselocale(c_locale);
    return state;
}

void thread_give_back(struct thread_state state)
{
    (void)uselocale(state.locale);
    (void)pthread_setcancelstate(state.cancellation, NULL);
    errno = state.errnum;
}

void thread_allow_cancel(void)
{
    pthread_testcancel();
}

/* glibc exports this for the destructors of C++'s thread_local, which run before those of keys. */
int __cxa_thread_atexit_impl(void (*destructor)(void *), void *data, void *dso);
extern void *__dso_handle;

void thread_at_end(void (*handler)(void *unused))
{
    (void)__cxa_thread_atexit_impl(handler, NULL, &__dso_handle);
}

bool thread_is_main(void)
{
    return syscall(SYS_gettid) == getpid();
}

static pthread_once_t host_once = PTHREAD_ONCE_INIT;
static pthread_key_t host_key;
static atomic_bool has_host_key;
static atomic_int host_count;

static void uncount_host(void *unused)
{
    (void)unused;
    atomic_fetch_sub(&host_count, 1);
}

/* Unlike thread_at_end(), a key also notices pthread_exit() in the main thread. */
static void make_host_key(void)
{
    atomic_store(&has_host_key, pthread_key_create(&host_key, uncount_host) == 0);
}

void thread_count_host(void)
{
    (void)pthread_once(&host_once, make_host_key);
    if (atomic_load(&has_host_key) && pthread_setspecific(host_key, &host_count) == 0) {
        atomic_fetch_add(&host_count, 1);
    }
}

void thread_recount_hosts(void)
{
    atomic_store(&host_count, atomic_load(&has_host_key) && pthread_getspecific(host_key) != NULL);
}

/* The link cannot be read after the main thread has ended (proc(5)), or without /proc. */
bool thread_has_host(void)
{
    char first;

    return atomic_load(&host_count) > 0 || readlink("/proc/self/exe", &first, 1) > 0;
}

/* ---- slots ---- */

bool thread_slot_init(struct thread_slot *slot)
{
    pthread_key_t key = 0;
    bool made = pthread_key_create(&key, free) == 0;

    slot->opaque = key;
    return made;
}

bool thread_slot_set(const struct thread_slot *slot, void *block)
{
    return pthread_setspecific((pthread_key_t)slot->opaque, block) == 0;
}

void *thread_slot_get(const struct thread_slot *slot)
{
    return pthread_getspecific((pthread_key_t)slot->opaque);
}
