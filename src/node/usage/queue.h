/* Uses that wait for the writer. While the workers are busy, the queue collects a few uses, so that
 * one write serves them all. When the workers run out of work, the writer begins at once. Thread:
 * any can push, and one thread takes. */
#ifndef QH_NODE_USAGE_QUEUE_H
#define QH_NODE_USAGE_QUEUE_H

#include "node/usage/entry.h"

#define USAGE_QUEUE_MAX 65536u /* uses that wait */
#define USAGE_GATHER_MAX 32u   /* with this many uses, the write begins */
#define USAGE_GATHER_MS 2u     /* after this time, the write begins with fewer */

struct node;
struct usage_queue;

/* Errors: QH_ENOMEM. */
QH_RESULT usage_queue_new(const struct node *node, struct usage_queue **ret_queue);
void usage_queue_free(struct usage_queue *queue); /* NULL is allowed */

/* Returns false if the queue is full; then the caller keeps @entry. */
bool usage_queue_push(struct usage_queue *queue, struct usage_entry *entry);
/* Take all waiting uses, oldest first. Returns NULL after @ms, or after usage_queue_wake(). */
struct usage_entry *usage_queue_take(struct usage_queue *queue, unsigned ms);
void usage_queue_wake(struct usage_queue *queue);

/* Make entry->request the writer's, which must call this before it frees an entry. The request is
 * NULL afterwards if it was taken back. */
void usage_queue_claim(struct usage_queue *queue, struct usage_entry *entry);
/* Take back one request that is not claimed yet, also from an entry that the writer has taken. The
 * entry is still written. Returns NULL if there is none. Thread: any. */
struct request *usage_queue_take_back(struct usage_queue *queue, bool *ret_has_result);

#endif
