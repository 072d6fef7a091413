/* Shares the time of a busy service thread fairly among partitions and users.
 *
 * A service thread runs each request as soon as it has read it. If one round of its loop has taken
 * longer than a slice, the thread is busy, and further requests wait in its own fair queue
 * (backlog.h). The thread then alternates between reading all connections and running the queue for
 * a slice, until the queue is empty. A quiet user thus waits for one slice and the request that
 * ends it, and no request changes its thread.
 *
 * Thread: each function acts on the calling thread's queue. Other threads have none, and their
 * requests never wait. */
#ifndef QH_NODE_REQUEST_SERVICE_QUEUE_H
#define QH_NODE_REQUEST_SERVICE_QUEUE_H

#include <stdbool.h>

#include "node/request/backlog.h"
#include "node/request/node.h"
#include "node/request/request.h"

#define SERVICE_QUEUE_SLICE_NS 2000000u

/* Owns: the caller owns @backlog, and may free it after service_queue_end(), which cancels the
 * requests that still wait. */
void service_queue_begin(struct backlog *backlog);
void service_queue_end(const struct node *node);

/* Call this for an authorized request. Returns false if its handler may run at once. Otherwise the
 * queue has taken the request, and either calls @run later or refuses it. */
bool service_queue_add(struct request *request, void (*run)(struct request *request));

/* Call this at the end of each round of the loop. It runs waiting requests for one slice, and
 * returns whether there were any. */
bool service_queue_run(const struct node *node);
bool service_queue_is_empty(void);

/* Add this thread's pending requests to the load of the workers. */
void service_queue_add_load(struct backlog_load *load);

#endif
