/* Uses that wait for the writer. While the workers are busy, the queue collects a few uses, so that
 * one write serves them all. When the workers run out of work, the writer begins at once. Thread:
 * any can push, and one thread takes. */
#ifndef QH_NODE_USAGE_QUEUE_H
#define QH_NODE_USAGE_QUEUE_H

#include "node/usage/entry.h"

#define USES_QUEUE_MAX 65536u /* uses that wait */
#define USES_GATHER_MAX 32u   /* with this many uses, the write begins */
#define USES_GATHER_MS 2u     /* after this time, the write begins with fewer */

struct node;
struct uses_queue;

/* Errors: QH_ENOMEM. */
QH_RESULT uses_queue_new(const struct node *node, struct uses_queue **ret_queue);
void uses_queue_free(struct uses_queue *queue); /* NULL is allowed */

/* Returns false if the queue is full; then the caller keeps @entry. */
bool uses_queue_push(struct uses_queue *queue, struct uses_entry *entry);
/* Take all waiting uses, oldest first. Returns NULL after @ms, or after uses_queue_wake(). */
struct uses_entry *uses_queue_take(struct uses_queue *queue, unsigned ms);
void uses_queue_wake(struct uses_queue *queue);

#endif
