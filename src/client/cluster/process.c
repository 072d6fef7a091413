/* Tracks the process's handles, for fork() and exit. */
#include "client/cluster/process.h"

#include "base/os/fork.h"
#include "base/os/memory.h"
#include "base/os/system.h"
#include "base/os/thread.h"
#include "base/resolver.h"
#include "base/secret.h"
#include "base/shield.h"
#include "client/cluster/handle.h"
#include "client/cluster/probe.h"
#include "client/core/guest.h"
#include "client/net/wakeup_pool.h"

static struct thread_once setup_once;
static enum qh_err setup_result;
static struct mutex handles_lock;
static struct quadhsm *handles;
static long handles_pid; /* the process that owns the connections */
/* The kernel zeroes this mark in a child, which reveals a fork without a system call.
 * The pointer is NULL if the kernel cannot do that. */
static volatile uint8_t *parent_mark;

/* ---- fork ---- */

static void claim_handles(void)
{
    handles_pid = fork_process_id();
    if (parent_mark != NULL) {
        *parent_mark = 1;
    }
}

static void before_fork(void)
{
    mutex_lock(&handles_lock);
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        handle_lock(handle);
    }
    channel_lock_all();
    wakeup_pool_lock();
    resolver_before_fork();
}

static void after_fork_in_parent(void)
{
    resolver_after_fork_in_parent();
    wakeup_pool_unlock();
    channel_unlock_all();
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        handle_unlock(handle);
    }
    mutex_unlock(&handles_lock);
}

/* The child has one thread and no call under way. Resources of the parent's other threads are
 * leaked, except channels, which would keep the connections open at the nodes. */
static void forget_parent(void)
{
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        mutex_renew(&handle->lock);
        if (handle_is_broken(handle)) {
            continue;
        }
        prober_forget(&handle->prober);
        handle->calls = 0;
        handle->served = false;
        handle->request_ids.left = 0;
        for (size_t i = 0; i < handle->endpoints.count; i++) {
            struct endpoint *endpoint = handle->endpoints.list[i];

            pool_forget(&endpoint->pool);
            endpoint->health.in_flight = 0;
        }
    }
    channel_abandon_all();
    wakeup_pool_abandon();
    resolver_after_fork_in_child();
    thread_recount_hosts();
    claim_handles();
}

static void after_fork_in_child(void)
{
    struct thread_state state = thread_borrow();

    mutex_renew(&handles_lock);
    forget_parent();
    thread_give_back(state);
}

void process_enter(void)
{
    /* Detect a child that was made without the hooks of fork(). */
    if (parent_mark != NULL ? *parent_mark == 0 : handles_pid != fork_process_id()) {
        forget_parent();
    }
}

/* ---- exit ---- */

static void stop_threads(void)
{
    mutex_lock(&handles_lock);
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        bool running;

        if (handle_is_broken(handle)) {
            continue;
        }
        handle_lock(handle);
        handle->threads_forbidden = true;
        running = handle->prober.running;
        handle_unlock(handle);
        if (running) {
            probe_close(handle);
        }
    }
    mutex_unlock(&handles_lock);
}

/* Let the probing threads finish a renewal of the certificate. Calls still work after this, for the
 * application's other threads and exit handlers. */
static void at_exit(void)
{
    if (shield_depth() > 0) {
        guest_close(); /* a signal handler has interrupted a call, which may hold any lock */
        return;
    }
    if (handles_pid != fork_process_id() || !guest_begin()) {
        return;
    }
    if (setjmp(*shield_point()) == 0) {
        stop_threads();
    }
    guest_end();
}

static void setup(void)
{
    static const struct fork_hooks hooks = {
        .prepare = before_fork, .parent = after_fork_in_parent, .child = after_fork_in_child};

    setup_result = guest_setup() ? secret_setup() : QH_ESYSTEM;
    if (setup_result != QH_OK) {
        return;
    }
    parent_mark = memory_new_fork_page();
    claim_handles();
    if (!fork_add_hooks(&hooks) || !system_at_exit(at_exit)) {
        setup_result = QH_ENOMEM;
    }
}

QH_RESULT process_setup(void)
{
    thread_once(&setup_once, setup);
    return setup_result;
}

/* ---- the list ---- */

void process_add(struct quadhsm *handle)
{
    mutex_lock(&handles_lock);
    handle->next = handles;
    if (handles != NULL) {
        handles->where = &handle->next;
    }
    handle->where = &handles;
    handles = handle;
    mutex_unlock(&handles_lock);
}

void process_stop_thread(struct quadhsm *handle)
{
    mutex_lock(&handles_lock);
    probe_close(handle);
    mutex_unlock(&handles_lock);
}

void process_remove(struct quadhsm *handle)
{
    mutex_lock(&handles_lock);
    *handle->where = handle->next;
    if (handle->next != NULL) {
        handle->next->where = handle->where;
    }
    mutex_unlock(&handles_lock);
}
