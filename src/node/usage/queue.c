/* The queue between the threads that use keys and the writer thread, which records the uses. */
#include "node/usage/queue.h"

#include <sched.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/os/scoped_linux.h"
#include "node/request/node.h"
#include "node/request/workers.h"

struct usage_queue {
    const struct node *node;
    pthread_mutex_t mutex; /* protects all fields below */
    pthread_cond_t filled;
    struct usage_entry *list, **tail;
    LIST_HEAD(, usage_entry) held; /* entries whose requests are not claimed yet */
    unsigned count;
    bool woken;
    bool gathering; /* the writer has seen the first entry and waits for more */
};

QH_RESULT usage_queue_new(const struct node *node, struct usage_queue **ret_queue)
{
    struct usage_queue *queue = calloc(1, sizeof *queue);
    pthread_condattr_t attributes;

    if (queue == NULL) {
        return QH_ENOMEM;
    }
    queue->node = node;
    queue->tail = &queue->list;
    (void)pthread_mutex_init(&queue->mutex, NULL);
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&queue->filled, &attributes);
    (void)pthread_condattr_destroy(&attributes);
    *ret_queue = queue;
    return QH_OK;
}

void usage_queue_free(struct usage_queue *queue)
{
    if (queue != NULL) {
        (void)pthread_cond_destroy(&queue->filled);
        (void)pthread_mutex_destroy(&queue->mutex);
        free(queue);
    }
}

static bool enough(const struct usage_queue *queue)
{
    const struct workers *workers = queue->node->workers;

    return queue->count >= USAGE_GATHER_MAX || workers == NULL || workers_queued(workers) == 0;
}

bool usage_queue_push(struct usage_queue *queue, struct usage_entry *entry)
{
    bool room, wake;

    (void)pthread_mutex_lock(&queue->mutex);
    room = queue->count < USAGE_QUEUE_MAX;
    wake = room && queue->list == NULL;
    if (room) {
        *queue->tail = entry;
        queue->tail = &entry->next;
        queue->count++;
        if (entry->request != NULL) {
            LIST_INSERT_HEAD(&queue->held, entry, held);
        }
        wake = wake || (queue->gathering && enough(queue));
    }
    (void)pthread_mutex_unlock(&queue->mutex);
    if (wake) {
        (void)pthread_cond_signal(&queue->filled);
    }
    return room;
}

void usage_queue_wake(struct usage_queue *queue)
{
    LOCK_SCOPED(&queue->mutex);

    queue->woken = true;
    (void)pthread_cond_signal(&queue->filled);
}

struct request *usage_queue_take_back(struct usage_queue *queue, bool *ret_has_result)
{
    struct request *request = NULL;
    LOCK_SCOPED(&queue->mutex);
    struct usage_entry *entry = LIST_FIRST(&queue->held);

    if (entry != NULL) {
        LIST_REMOVE(entry, held);
        request = entry->request;
        *ret_has_result = entry->has_result;
        entry->request = NULL;
    }
    return request;
}

/* ---- the writer ---- */

void usage_queue_claim(struct usage_queue *queue, struct usage_entry *entry)
{
    LOCK_SCOPED(&queue->mutex);

    if (entry->request != NULL) {
        LIST_REMOVE(entry, held);
    }
}

/* A thread that waits with SCHED_BATCH does not preempt others when it wakes up (sched(7)).
 * Preempting a worker in the middle of a signature costs more than the write. */
static void be_polite(bool polite)
{
    const struct sched_param none = {0};

    (void)pthread_setschedparam(pthread_self(), polite ? SCHED_BATCH : SCHED_OTHER, &none);
}

/* Returns false at @until_ns, a time of clock_monotonic_ns(). */
static bool wait_until(struct usage_queue *queue, uint64_t until_ns)
{
    const struct timespec until = {(time_t)(until_ns / 1000000000u),
                                   (long)(until_ns % 1000000000u)};

    return pthread_cond_timedwait(&queue->filled, &queue->mutex, &until) == 0;
}

struct usage_entry *usage_queue_take(struct usage_queue *queue, unsigned ms)
{
    uint64_t until_ns = clock_monotonic_ns() + ms * UINT64_C(1000000);
    struct usage_entry *list;

    be_polite(true);
    (void)pthread_mutex_lock(&queue->mutex);
    while (queue->list == NULL && !queue->woken && wait_until(queue, until_ns)) {
    }
    if (queue->list != NULL) {
        until_ns = clock_monotonic_ns() + USAGE_GATHER_MS * UINT64_C(1000000);
        queue->gathering = true;
        while (!queue->woken && !enough(queue) && wait_until(queue, until_ns)) {
        }
        queue->gathering = false;
    }
    list = queue->list;
    queue->list = NULL;
    queue->tail = &queue->list;
    queue->count = 0;
    queue->woken = false;
    (void)pthread_mutex_unlock(&queue->mutex);
    be_polite(false);
    return list;
}
