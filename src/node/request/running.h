/* Tells which request a thread is working for, so that a crash blames that request and no other.
 *
 * Each function that begins work for a request opens a scope with RUNNING_SCOPED(). Scopes nest,
 * and the innermost counts. A scope has a copy of the cause, because another thread may take over
 * the request and free it before the scope ends.
 *
 * Thread: any; each has its own scopes. */
#ifndef QH_NODE_REQUEST_RUNNING_H
#define QH_NODE_REQUEST_RUNNING_H

#include <signal.h>

#include "base/crash.h"
#include "base/scoped.h"

struct running {
    struct crash_cause cause;
    const struct running *outer;
};

/* Blame @crash_cause, a struct crash_cause, for a crash in the rest of the block. */
#define RUNNING_SCOPED(crash_cause)                                              \
    SCOPED(running_end) struct running running_scope = {.cause = (crash_cause)}; \
    running_begin(&running_scope)

/* A thread's first scope also unblocks the signals of running_faults(), and gives the thread a
 * stack for their handler. The handler can then run after an overflow of the thread's own stack. */
void running_begin(struct running *running);
void running_end(const struct running *running);

/* The cause of this thread's innermost scope, or that of nobody. A signal handler may call this. */
struct crash_cause running_cause(void);

/* Work that a thread does for several requests at once. All zeros is an empty batch. */
struct running_batch {
    struct crash_cause cause;
    bool filled;
};

void running_batch_add(struct running_batch *batch, const struct crash_cause *cause);
/* Empty the batch. Returns the cause that all its requests have, or else that of nobody. */
struct crash_cause running_batch_take(struct running_batch *batch);

/* The signals with which a fault of the program ends it. */
void running_faults(sigset_t *ret_signals);

#endif
