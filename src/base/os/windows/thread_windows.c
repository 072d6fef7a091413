/* Threads on Windows. Zeroed memory is a valid lock, condition variable and INIT_ONCE.
 *
 * Two rules of the loader matter to a DLL. A thread cannot end while another one runs a DllMain(),
 * from which an application may close the client. And ExitProcess ends all other threads, with
 * whatever locks they hold, before it runs the DllMain() functions. */
#include "base/os/thread.h"

#include <process.h>
#include <stdatomic.h>
#include <windows.h>

#include "base/clock.h"
#include "base/os/system.h"
#include "base/shield.h"

_Static_assert(sizeof(SRWLOCK) <= sizeof(struct mutex), "a mutex has room");
_Static_assert(sizeof(CONDITION_VARIABLE) <= sizeof(struct condition), "a condition has room");
_Static_assert(sizeof(INIT_ONCE) <= sizeof(struct thread_once), "a once has room");

/* Returns 0 at the deadline. The system's timer is coarse, and may end a wait before it. */
static DWORD left_ms(uint64_t until_ms)
{
    uint64_t now_ms = clock_monotonic_ms();

    return until_ms <= now_ms ? 0 : (DWORD)min(until_ms - now_ms, INFINITE - 1u);
}

/* ---- mutexes ---- */

void mutex_init(struct mutex *mutex)
{
    InitializeSRWLock((SRWLOCK *)mutex);
}

void mutex_renew(struct mutex *mutex)
{
    mutex_init(mutex);
}

static void release(void *mutex)
{
    ReleaseSRWLockExclusive(mutex);
}

void mutex_lock(struct mutex *mutex)
{
    AcquireSRWLockExclusive((SRWLOCK *)mutex);
    shield_hold(mutex, release);
}

void mutex_unlock(struct mutex *mutex)
{
    shield_drop(mutex);
    release(mutex);
}

/* ---- conditions ---- */

void condition_init(struct condition *condition)
{
    InitializeConditionVariable((CONDITION_VARIABLE *)condition);
}

void condition_broadcast(struct condition *condition)
{
    WakeAllConditionVariable((CONDITION_VARIABLE *)condition);
}

void condition_wait(struct condition *condition, struct mutex *mutex)
{
    (void)SleepConditionVariableSRW((CONDITION_VARIABLE *)condition, (SRWLOCK *)mutex, INFINITE, 0);
}

bool condition_wait_until(struct condition *condition, struct mutex *mutex, uint64_t until_ms)
{
    return SleepConditionVariableSRW((CONDITION_VARIABLE *)condition, (SRWLOCK *)mutex,
                                     left_ms(until_ms), 0) ||
           left_ms(until_ms) > 0;
}

/* ---- semaphores; a waiter may free one at once, because waking uses only its address ---- */

void semaphore_init(struct semaphore *semaphore)
{
    atomic_init((atomic_uint *)semaphore, 0);
}

void semaphore_post(struct semaphore *semaphore)
{
    atomic_fetch_add((atomic_uint *)semaphore, 1);
    WakeByAddressAll(semaphore);
}

void semaphore_wait(struct semaphore *semaphore)
{
    (void)semaphore_wait_until(semaphore, UINT64_MAX);
}

bool semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms)
{
    for (;;) {
        unsigned count = atomic_load((atomic_uint *)semaphore);
        DWORD wait_ms = count == 0 ? left_ms(until_ms) : 0;

        if (count > 0 &&
            atomic_compare_exchange_weak((atomic_uint *)semaphore, &count, count - 1)) {
            return true;
        }
        if (wait_ms > 0) {
            (void)WaitOnAddress(semaphore, &count, sizeof count, wait_ms);
        } else if (count == 0 && left_ms(until_ms) == 0) {
            return false;
        }
    }
}

/* ---- threads ---- */

void thread_once(struct thread_once *once, void (*setup)(void))
{
    BOOL first = FALSE;

    (void)InitOnceBeginInitialize((INIT_ONCE *)once, 0, &first, NULL);
    if (first) {
        setup();
        (void)InitOnceComplete((INIT_ONCE *)once, 0, NULL);
    }
}

/* Keep this DLL loaded after FreeLibrary(), because its threads and the destructors of its slots
 * may still run. No other thread waits for this one, which may need the loader's lock. */
static void pin(void)
{
    static atomic_bool pinned;
    HMODULE module;

    if (!atomic_load(&pinned)) {
        (void)GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_PIN |
                                     GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS,
                                 (const wchar_t *)(uintptr_t)pin, &module);
        atomic_store(&pinned, true);
    }
}

/* The thread and its owner share this, and the last of them frees it. */
struct start {
    void *(*work)(void *data);
    void *data;
    struct semaphore done;
    atomic_uint users;
};

static void leave(struct start *start)
{
    if (atomic_fetch_sub(&start->users, 1) == 1) {
        free(start);
    }
}

static unsigned WINAPI run(void *data)
{
    struct start *start = data;

    (void)start->work(start->data);
    semaphore_post(&start->done);
    leave(start);
    return 0;
}

QH_RESULT thread_start(void *(*work)(void *data), void *data, size_t stack_size,
                       struct thread *ret_thread)
{
    struct start *start = malloc(sizeof *start);
    uintptr_t handle;

    if (start == NULL) {
        return QH_ESYSTEM;
    }
    *start = (struct start){.work = work, .data = data, .users = 2};
    pin();
    handle = _beginthreadex(NULL, (unsigned)stack_size, run, start,
                            STACK_SIZE_PARAM_IS_A_RESERVATION, NULL);
    if (handle == 0) {
        free(start);
        return QH_ESYSTEM;
    }
    (void)CloseHandle((HANDLE)handle);
    ret_thread->opaque = (uintptr_t)start;
    return QH_OK;
}

/* This waits for the work, and not for the end of the thread, which needs the loader's lock. */
void thread_join(struct thread *thread)
{
    semaphore_wait(&((struct start *)(uintptr_t)thread->opaque)->done);
    thread_detach(thread);
}

void thread_detach(struct thread *thread)
{
    leave((struct start *)(uintptr_t)thread->opaque);
}

/* Windows Server 2016 has the function only in kernelbase.dll. */
void thread_set_name(const char *name)
{
    union {
        FARPROC symbol;
        HRESULT(WINAPI *describe)(HANDLE thread, const wchar_t *text);
    } entry = {GetProcAddress(GetModuleHandleW(L"kernelbase.dll"), "SetThreadDescription")};
    wchar_t wide[16];

    if (entry.symbol != NULL && MultiByteToWideChar(CP_UTF8, 0, name, -1, wide, 16) > 0) {
        (void)entry.describe(GetCurrentThread(), wide);
    }
}

void thread_sleep_us(uint64_t duration_us)
{
    Sleep((DWORD)min((duration_us + 999u) / 1000u, INFINITE - 1u));
}

/* ---- threads of the application ---- */

/* Windows cancels no threads, so the field for that keeps the last error. The locale belongs to
 * msvcrt.dll, which applications do not use. */
struct thread_state thread_borrow(void)
{
    struct thread_state state = {.cancellation = (int)GetLastError()};

    state.errnum = errno;
    pin();
    return state;
}

void thread_give_back(struct thread_state state)
{
    errno = state.errnum;
    SetLastError((DWORD)state.cancellation);
}

void thread_allow_cancel(void)
{
}

static DWORD end_slot;

static void WINAPI at_end(void *handler)
{
    if (!system_has_killed_threads()) {
        ((void (*)(void *))(uintptr_t)handler)(NULL);
    }
}

static void make_end_slot(void)
{
    end_slot = FlsAlloc(at_end);
}

/* A thread has one handler. It runs before the thread loses its _Thread_local variables. */
void thread_at_end(void (*handler)(void *unused))
{
    static struct thread_once once;

    pin();
    thread_once(&once, make_end_slot);
    if (end_slot != FLS_OUT_OF_INDEXES) {
        (void)FlsSetValue(end_slot, (void *)(uintptr_t)handler);
    }
}

/* No thread is special on Windows, and at_end() skips the one that ends the process. */
bool thread_is_main(void)
{
    return false;
}

/* The return from main() ends the process with all its threads, so none needs to be counted. */
void thread_count_host(void)
{
}

void thread_recount_hosts(void)
{
}

bool thread_has_host(void)
{
    return true;
}

/* ---- the C runtime's cleanup; the linker's option --wrap sends its calls here ---- */

void __real_free(void *block);
void __wrap_free(void *block);
int __real___mingwthr_key_dtor(DWORD key, void (*destructor)(void *));
int __wrap___mingwthr_key_dtor(DWORD key, void (*destructor)(void *));

/* mingw-w64's runtime frees its memory during ExitProcess, when a killed thread may have left the
 * heap locked and half changed. */
void __wrap_free(void *block)
{
    if (!system_has_killed_threads()) {
        __real_free(block);
    }
}

/* libgcc keeps a thread's _Thread_local variables on the heap, behind one key. */
static struct {
    DWORD key;
    void (*destructor)(void *);
} variables;

static void free_variables(void *array)
{
    (void)TlsSetValue(variables.key, NULL);
    variables.destructor(array);
}

/* The runtime would leave the freed variables behind the key. The DllMain() of a DLL that was
 * loaded earlier runs after that, and its calls need new variables. */
int __wrap___mingwthr_key_dtor(DWORD key, void (*destructor)(void *))
{
    if (variables.destructor != NULL) {
        return __real___mingwthr_key_dtor(key, destructor);
    }
    variables.key = key;
    variables.destructor = destructor;
    return __real___mingwthr_key_dtor(key, free_variables);
}

/* ---- slots ---- */

static void WINAPI free_block(void *block)
{
    free(block);
}

bool thread_slot_init(struct thread_slot *slot)
{
    pin();
    slot->opaque = FlsAlloc(free_block);
    return slot->opaque != FLS_OUT_OF_INDEXES;
}

bool thread_slot_set(const struct thread_slot *slot, void *block)
{
    return FlsSetValue((DWORD)slot->opaque, block);
}

void *thread_slot_get(const struct thread_slot *slot)
{
    return FlsGetValue((DWORD)slot->opaque);
}
