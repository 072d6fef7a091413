/* Tracks the process's handles, for fork() and exit. */
#include "client/cluster/process.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/secret.h"
#include "client/cluster/handle.h"
#include "client/cluster/probe.h"
#include "client/os/fork_gate.h"
#include "client/os/lock.h"
#include "client/os/wakeup.h"

static pthread_once_t setup_once = PTHREAD_ONCE_INIT;
static enum qh_err setup_result;
static pthread_mutex_t handles_lock = PTHREAD_MUTEX_INITIALIZER;
static struct quadhsm *handles;
static pid_t handles_pid; /* the process that owns the connections */
/* The kernel zeroes this mark in a child, which reveals a fork without the system call of getpid().
 * The pointer is NULL if the kernel cannot do that. */
static volatile uint8_t *parent_mark;

/* ---- fork ---- */

static void before_fork(void)
{
    QH_ASSERT(pthread_mutex_lock(&handles_lock) == 0);
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        handle_lock(handle);
    }
    channel_lock_all();
    wakeup_lock_all();
}

static void after_fork_in_parent(void)
{
    wakeup_unlock_all();
    channel_unlock_all();
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        handle_unlock(handle);
    }
    QH_ASSERT(pthread_mutex_unlock(&handles_lock) == 0);
}

/* The child has one thread and no call under way. Resources of the parent's other threads are
 * leaked, except channels, which would keep the connections open at the nodes. */
static void forget_parent(void)
{
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        lock_init(&handle->lock);
        prober_forget(&handle->prober);
        handle->calls = 0;
        handle->request_ids.left = 0;
        for (size_t i = 0; i < handle->endpoints.count; i++) {
            struct endpoint *endpoint = handle->endpoints.list[i];

            pool_forget(&endpoint->pool);
            endpoint->in_flight = 0;
        }
    }
    channel_abandon_all();
    wakeup_abandon_all();
    handles_pid = getpid();
    if (parent_mark != NULL) {
        *parent_mark = 1;
    }
}

static void after_fork_in_child(void)
{
    (void)pthread_mutex_init(&handles_lock, NULL);
    forget_parent();
}

static void make_parent_mark(void)
{
    long size = sysconf(_SC_PAGESIZE);
    void *page =
        mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (page == MAP_FAILED) {
        return;
    }
    if (madvise(page, (size_t)size, MADV_WIPEONFORK) != 0) {
        (void)munmap(page, (size_t)size);
        return;
    }
    parent_mark = page;
    *parent_mark = 1;
}

void process_enter(void)
{
    /* Detect a child that was made without the hooks of fork(). */
    if (parent_mark != NULL ? *parent_mark == 0 : handles_pid != getpid()) {
        forget_parent();
    }
}

/* Stop the probing threads before OpenSSL cleans up at exit. Exit handlers run in reverse order, so
 * this handler, registered after OpenSSL's, runs first. */
static void at_exit(void)
{
    if (handles_pid != getpid()) {
        return;
    }
    QH_ASSERT(pthread_mutex_lock(&handles_lock) == 0);
    for (struct quadhsm *handle = handles; handle != NULL; handle = handle->next) {
        handle_lock(handle);
        handle->threads_forbidden = true;
        handle_unlock(handle);
        probe_close(handle);
    }
    QH_ASSERT(pthread_mutex_unlock(&handles_lock) == 0);
}

static void setup(void)
{
    static const struct fork_gate_hooks hooks = {
        .prepare = before_fork, .parent = after_fork_in_parent, .child = after_fork_in_child};

    setup_result = secret_setup();
    if (setup_result != QH_OK) {
        return;
    }
    handles_pid = getpid();
    make_parent_mark();
    fork_gate_setup(&hooks);
    if (OPENSSL_init_ssl(0, NULL) != 1 || atexit(at_exit) != 0) {
        setup_result = QH_ENOMEM;
    }
}

QH_RESULT process_setup(void)
{
    (void)pthread_once(&setup_once, setup);
    return setup_result;
}

/* ---- the list ---- */

void process_add(struct quadhsm *handle)
{
    QH_ASSERT(pthread_mutex_lock(&handles_lock) == 0);
    handle->next = handles;
    if (handles != NULL) {
        handles->previous = handle;
    }
    handles = handle;
    QH_ASSERT(pthread_mutex_unlock(&handles_lock) == 0);
}

void process_remove(struct quadhsm *handle)
{
    QH_ASSERT(pthread_mutex_lock(&handles_lock) == 0);
    if (handle->previous != NULL) {
        handle->previous->next = handle->next;
    } else {
        handles = handle->next;
    }
    if (handle->next != NULL) {
        handle->next->previous = handle->previous;
    }
    QH_ASSERT(pthread_mutex_unlock(&handles_lock) == 0);
}
