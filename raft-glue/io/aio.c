/* Keeps io_destroy(2) off the loop.
 *
 * raft_uv has one context of asynchronous I/O for each open segment, and destroys it on the loop
 * when it closes the segment. The kernel then waits for RCU grace periods, which takes tens of
 * milliseconds, and more on a busy machine. Meanwhile the node commits nothing and sends no
 * heartbeat.
 *
 * raft_uv has no hook for this, but it makes the call through syscall(3). This file replaces that
 * function for the whole program, and passes every other call on to the C library.
 *
 * No write depends on the wait (uv_append.c and uv_writer.c of 0.15.0; version.h admits no other
 * version). raft_uv closes a segment only after its last write has completed, and it ignores the
 * result. Its check of the file system at the start also collects its only write first. */
#include <dlfcn.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/assert.h"
#include "raft-glue/base/aside.h"
#include "raft-glue/io/io.h"

#define ARGUMENTS_MAX 6u /* of a system call */

typedef long (*syscall_function)(long sysno, ...);

static atomic_bool defers;

/* Libraries may make a system call before main() runs. */
static syscall_function find_next(void)
{
    static _Atomic syscall_function known;
    syscall_function next = atomic_load_explicit(&known, memory_order_relaxed);

    if (next == NULL) {
        *(void **)&next = dlsym(RTLD_NEXT, "syscall");
        QH_ASSERT(next != NULL);
        atomic_store_explicit(&known, next, memory_order_relaxed);
    }
    return next;
}

static void *destroy(void *context)
{
    (void)find_next()(SYS_io_destroy, context);
    return NULL;
}

/* Like the C library's function, this reads all arguments, whether the caller has passed them or
 * not.
 */
__attribute__((visibility("default"), no_sanitize_address)) long syscall(long sysno, ...)
{
    void *words[ARGUMENTS_MAX];
    va_list list;

    va_start(list, sysno);
    for (unsigned i = 0; i < ARGUMENTS_MAX; i++) {
        words[i] = va_arg(list, void *);
    }
    va_end(list);
    if (sysno == SYS_io_destroy && atomic_load_explicit(&defers, memory_order_relaxed)) {
        aside_run(destroy, words[0]);
        return 0;
    }
    return find_next()(sysno, words[0], words[1], words[2], words[3], words[4], words[5]);
}

void link_aio_init(void)
{
    atomic_store_explicit(&defers, true, memory_order_relaxed);
}
