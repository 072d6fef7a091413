/* Records the evidence that a request crashes nodes. failover_strike.c draws the conclusions.
 *
 * A strike is a request that a node has received, and whose connection has then broken without an
 * answer. A call keeps its strikes over all rounds. A caller that sends the same work in several
 * calls, such as the parts of long data, passes them from one call to the next.
 *
 * The shape of a request is its operation, partition and mechanism, and the size of its data. A
 * shape that nodes have served before is unlikely to crash them.
 *
 * Thread: the balancer's. */
#ifndef QH_CLIENT_POLICY_STRIKE_H
#define QH_CLIENT_POLICY_STRIKE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "client/policy/health.h"
#include "proto/quadhsm.pb-c.h"

#define STRIKES_MAX 2u
#define STRIKE_SHAPES 4096u     /* Further shapes share a bit. */
#define STRIKE_OUTLIVED_MS 250u /* A faulty request that need not wait crashes a node sooner. */
#define STRIKE_MEMORY_MS 10000u /* how long a blamed request counts against similar ones */

/* What pings have shown of the node's process. */
enum strike_fate { STRIKE_OPEN, STRIKE_REFUSES, STRIKE_ENDED };

struct strike {
    const struct health *node; /* only for comparisons, as it may dangle */
    uint64_t start;            /* of the node's process */
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool repeated; /* The node was alive after another one had failed, and then got the request. */
    bool outlived; /* It went on answering for some time, or had a long queue. */
    enum strike_fate fate;
    uint64_t check_ms; /* of the next ping */
};

/* It begins with all zeros. */
struct strikes {
    struct strike list[STRIKES_MAX];
    unsigned count;
    uint64_t pause_ms; /* The request is not repeated before this time. */
    uint64_t apart_ms; /* Until this time it waits for its turn, and batches are split. */
    const struct health *repeat_node; /* where it was last repeated; only for comparisons */
    uint64_t repeat_ms;               /* when it first went there */
    bool split; /* The call has ended so that the caller sends the items one by one. */
};

/* What the calls of a handle have learnt about requests. It begins with all zeros. */
struct strike_memory {
    uint64_t served[STRIKE_SHAPES / 64u]; /* a bit for each shape */
    struct strike blamed[STRIKES_MAX]; /* of the last request that was blamed, or is about to be */
    uint64_t blamed_ms;
    uint64_t blamed_shape, blamed_data;
    bool several; /* Another request with the same first strike has crashed another node. */
};

void strike_note_served(struct strike_memory *memory, const Quadhsm__Request *request);
/* Returns true if nodes have served the shape of @request, or of each of its items. */
bool strike_is_familiar(const struct strike_memory *memory, const Quadhsm__Request *request);

void strike_note_blamed(struct strike_memory *memory, const Quadhsm__Request *request,
                        const struct strikes *strikes, uint64_t now_ms);
void strike_forget_blamed(struct strike_memory *memory);
/* Returns true if @request, which has a strike, would probably crash one more node. It has the data
 * of the blamed request or its unfamiliar shape, or several requests were blamed. */
bool strike_is_like_blamed(const struct strike_memory *memory, const Quadhsm__Request *request,
                           uint64_t now_ms);

#endif
