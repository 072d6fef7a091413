/* Runs an operation with a key on the input of a call, or on each item of its batch_input.
 * Thread: a worker. */
#ifndef QH_GATEWAY_TRANSIT_BATCH_H
#define QH_GATEWAY_TRANSIT_BATCH_H

#include "gateway/transit/kind.h"

#define BATCH_ITEMS_MAX 1000u

struct batch_operation {
    /* Put the members of the answer for @item into @result, or fail the call. The errors EKEYTYPE
     * and the like make the batch check @kind, and repeat the item if the key has another. */
    void (*run)(struct call *call, const struct kind *kind, const json_t *item, json_t *result);
    const char *usual; /* the kind to assume without a hint; NULL: the kind does not matter */
    bool ask_first;    /* without a hint, ask the cluster before assuming anything */
    bool strict;       /* a failed item makes the status of the batch 400 */
    const char *blank; /* JSON with the members that each result of a batch has, or NULL */
};

void batch_run(struct call *call, const struct batch_operation *operation);
/* The same, but ignore batch_input. */
void batch_run_single(struct call *call, const struct batch_operation *operation);

/* Fail the call because a key of @kind cannot do @what. */
void batch_refuse_kind(struct call *call, const struct kind *kind, const char *what);

#endif
