/* Runs an operation with a key on the input of a call, or on each item of its batch_input.
 * Thread: a worker. */
#ifndef QH_GATEWAY_TRANSIT_BATCH_H
#define QH_GATEWAY_TRANSIT_BATCH_H

#include "gateway/transit/task.h"

#define BATCH_ITEMS_MAX 1000u
#define BATCH_TASKS_MAX 128u /* items that a worker has decoded at one time */

struct batch_operation {
    /* The first step. The last one puts the members of the answer into the task's result, unless a
     * step fails the task's call. The errors EKEYTYPE and the like make the batch check the kind,
     * and repeat the item if the key has another. */
    void (*start)(struct task *task);
    const char *usual; /* the kind to assume without a hint; NULL: the kind does not matter */
    bool ask_first;    /* without a hint, ask the cluster before assuming anything */
    bool strict;       /* a failed item makes the status of the batch 400 */
    const char *blank; /* JSON with the members that each result of a batch has, or NULL */
};

/* This also answers the other calls of the group of @call. */
void batch_run(struct call *call, const struct batch_operation *operation);
/* The same, but ignore batch_input. */
void batch_run_single(struct call *call, const struct batch_operation *operation);

/* Fail the item because a key of its kind cannot do @what. */
void batch_refuse_kind(struct task *task, const char *what);

#endif
