/* What conduct.h and rebuild.h share. */
#ifndef QH_CHAOS_CONDUCT_TYPES_H
#define QH_CHAOS_CONDUCT_TYPES_H

#include <signal.h>
#include <stdbool.h>

#include "chaos/plan.h"
#include "chaos/workload.h"

struct conduct {
    const struct plan *plan;
    struct workload *workload;         /* NULL: no calls are recorded */
    const volatile sig_atomic_t *stop; /* set by a signal: end the fault and return */
    unsigned patience_s;               /* time to wait until the cluster can lose the nodes */
    bool background; /* exit once the fault has begun; a child process continues */
};

enum conduct_result {
    CONDUCT_DONE,    /* also a fault that a signal has cut short */
    CONDUCT_REFUSED, /* nothing was touched */
    CONDUCT_FAILED,
    CONDUCT_STOPPED,
};

#endif
