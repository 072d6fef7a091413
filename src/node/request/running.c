/* Keeps each thread's innermost scope, and prepares threads for the handler of faults. */
#include "node/request/running.h"

#include <stdatomic.h>
#include <stddef.h>
#include <sys/mman.h>

/* The kernel's frame takes up to 11 KiB of it, on processors with AMX. */
#define SIGNAL_STACK_SIZE (32u << 10)

static _Thread_local const struct running *innermost;
static _Thread_local bool prepared;

void running_faults(sigset_t *ret_signals)
{
    static const int numbers[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGABRT};

    (void)sigemptyset(ret_signals);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(ret_signals, numbers[i]);
    }
}

/* thread_start() blocks all signals, and the kernel calls no handler for a fault whose signal is
 * blocked. A sanitizer has given the thread a stack already. The threads of a node last as long as
 * its port, so the stack is never released. */
static void prepare_thread(void)
{
    sigset_t faults;
    stack_t stack;

    prepared = true;
    running_faults(&faults);
    (void)pthread_sigmask(SIG_UNBLOCK, &faults, NULL);
    if (sigaltstack(NULL, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) {
        return;
    }
    stack = (stack_t){.ss_size = SIGNAL_STACK_SIZE,
                      .ss_sp = mmap(NULL, SIGNAL_STACK_SIZE, PROT_READ | PROT_WRITE,
                                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)};
    if (stack.ss_sp != MAP_FAILED) {
        (void)sigaltstack(&stack, NULL);
    }
}

void running_begin(struct running *running)
{
    running->outer = innermost;
    innermost = running;
    atomic_signal_fence(memory_order_seq_cst);
    if (!prepared) {
        prepare_thread();
    }
}

void running_end(const struct running *running)
{
    atomic_signal_fence(memory_order_seq_cst);
    innermost = running->outer;
}

struct crash_cause running_cause(void)
{
    return innermost != NULL ? innermost->cause : (struct crash_cause){.source = CRASH_OF_NOBODY};
}

void running_batch_add(struct running_batch *batch, const struct crash_cause *cause)
{
    if (!batch->filled) {
        *batch = (struct running_batch){.cause = *cause, .filled = true};
    } else if (!crash_cause_equal(&batch->cause, cause)) {
        batch->cause = (struct crash_cause){.source = CRASH_OF_NOBODY};
    }
}

struct crash_cause running_batch_take(struct running_batch *batch)
{
    struct crash_cause cause = batch->cause;

    *batch = (struct running_batch){.filled = false};
    return cause;
}
