/* A round-robin queue of requests. Each owner of waiting requests has a lane, in which they keep
 * the order of their arrival, and the lanes take turns. The caller limits the length.
 *
 * Thread: the caller's lock. */
#ifndef QH_NODE_REQUEST_LANES_H
#define QH_NODE_REQUEST_LANES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "node/request/request.h"

#define LANES_BUCKETS 256u /* a power of two */

/* An empty queue owns no memory. */
struct lanes {
    unsigned count; /* requests */
    /* If the owner sets this, a turn lasts for all requests that the lane has when it begins. */
    bool long_turns;
    TAILQ_HEAD(, lane) ring;
    LIST_HEAD(, lane) buckets[LANES_BUCKETS];
};

void lanes_init(struct lanes *lanes);
unsigned lanes_count_of(const struct lanes *lanes, uint64_t owner);
/* Returns false without memory. */
bool lanes_add(struct lanes *lanes, uint64_t owner, struct request *request);
/* The request whose turn it is, or NULL. */
struct request *lanes_next(const struct lanes *lanes);
/* Remove any waiting request. This uses up the turn of its lane, or a part of a long one. */
void lanes_remove(struct lanes *lanes, struct request *request);

#endif
