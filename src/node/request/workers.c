/* Runs the crypto workers and their bounded queues. A queue has one lane for each owner of
 * waiting requests. */
#include "node/request/workers.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/scoped_linux.h"
#include "node/request/streams.h"
#include "node/view/view.h"
#include "node/view/key_memory.h"

#define QUEUE_BUCKETS 1024u /* a power of two */
#define WORKERS_NICENESS 5  /* of the slow threads, on top of the process's own */
#define WORKERS_IDLE_S 1    /* how often a thread calls its idle hook */
/* How many requests that gather a thread takes at once. A small batch gives most of the gain and
 * leaves work for the other threads. A thread takes the larger number only if the queue is long. */
#define TOGETHER_FEW 4u
#define TOGETHER_MANY 8u

/* The requests of one owner, in the order of arrival. A lane is in the ring while it has
 * requests. */
struct lane {
    uint64_t owner; /* owner_of() */
    unsigned count;
    struct request *first, *last;
    STAILQ_ENTRY(lane) in_list; /* the ring, or the unused lanes */
    LIST_ENTRY(lane) in_bucket;
};

LIST_HEAD(bucket, lane);

struct queue {
    pthread_mutex_t mutex;
    pthread_cond_t filled;
    enum workers_kind kind;
    bool stopping;
    unsigned count;                   /* requests */
    STAILQ_HEAD(, lane) ring, unused; /* The lanes of the ring take turns. */
    struct bucket buckets[QUEUE_BUCKETS];
    struct lane lanes[WORKERS_QUEUE_MAX]; /* at most one for each request */
};

struct worker {
    struct workers *workers;
    struct queue *queue;
    pthread_t thread;
};

struct workers {
    struct node *node;
    struct workers_hooks hooks;
    struct queue queues[WORKERS_KINDS];
    unsigned started; /* threads, of all kinds */
    unsigned fast_threads;
    _Atomic uint64_t slow_began_ms; /* when the slow worker began its request; 0: it has none */
    struct worker threads[NODE_THREADS_MAX + WORKERS_KINDS - 1];
};

/* ---- A queue. The caller holds the mutex, except for init and stop. */

/* A client can open many connections. That must not give it more turns at Argon2id, where a turn
 * takes long. For the same reason RSA keys are made in turns of users, who may share a gateway's
 * connection. The ids of clients, partitions and users are random. */
static uint64_t owner_of(const struct queue *queue, const struct request *request)
{
    uint64_t client, partition, user;

    if (queue->kind == WORKERS_PRIMES && request->ticket.role != HSM_ROLE_NONE) {
        memcpy(&partition, request->ticket.partition, sizeof partition);
        memcpy(&user, request->ticket.user, sizeof user);
        return partition ^ user;
    }
    _Static_assert(sizeof request->client >= sizeof client, "a part of the id");
    memcpy(&client, request->client, sizeof client);
    return queue->kind == WORKERS_SLOW && client != 0 ? client : (uintptr_t)request->caller;
}

static struct bucket *bucket_of(struct queue *queue, uint64_t owner)
{
    return &queue->buckets[((owner * 0x9e3779b97f4a7c15u) >> 32) & (QUEUE_BUCKETS - 1)];
}

/* Returns NULL if @owner has no waiting requests. */
static struct lane *lane_find(struct queue *queue, uint64_t owner)
{
    struct lane *lane = LIST_FIRST(bucket_of(queue, owner));

    while (lane != NULL && lane->owner != owner) {
        lane = LIST_NEXT(lane, in_bucket);
    }
    return lane;
}

static struct lane *lane_new(struct queue *queue, uint64_t owner)
{
    struct lane *lane = STAILQ_FIRST(&queue->unused);
    struct bucket *bucket = bucket_of(queue, owner);

    STAILQ_REMOVE_HEAD(&queue->unused, in_list);
    *lane = (struct lane){.owner = owner};
    LIST_INSERT_HEAD(bucket, lane, in_bucket);
    return lane;
}

/* @lane is the lane of the request's owner, or NULL. */
static bool has_room(const struct queue *queue, const struct lane *lane,
                     const struct request *request)
{
    if (queue->stopping || (lane == NULL && STAILQ_EMPTY(&queue->unused))) {
        return false;
    }
    if (request->must_run) {
        return true;
    }
    return queue->count < (request->whole != NULL ? WORKERS_ITEMS_MAX : WORKERS_QUEUE_MAX) &&
           (queue->kind != WORKERS_SLOW || lane == NULL || lane->count < WORKERS_SLOW_CLIENT_MAX);
}

/* A request with work_ms may wait for the slow worker beyond its time-out. */
static bool is_patient(const struct queue *queue, const struct request *request)
{
    return queue->kind == WORKERS_SLOW && request->message->work_ms > 0;
}

/* Returns false if there is no room. */
static bool queue_add(struct queue *queue, struct request *request)
{
    uint64_t owner = owner_of(queue, request);
    struct lane *lane = lane_find(queue, owner);

    if (!has_room(queue, lane, request)) {
        return false;
    }
    if (lane == NULL) {
        lane = lane_new(queue, owner);
    }
    if (is_patient(queue, request)) {
        request_begin_work(request);
        atomic_fetch_add(&request->caller->slow_requests, 1);
    }
    request->next = NULL;
    if (lane->last != NULL) {
        lane->last->next = request;
    } else {
        lane->first = request;
        STAILQ_INSERT_TAIL(&queue->ring, lane, in_list);
    }
    lane->last = request;
    lane->count++;
    queue->count++;
    return true;
}

static struct request *queue_take(struct queue *queue)
{
    struct lane *lane = STAILQ_FIRST(&queue->ring);
    struct request *request;

    if (lane == NULL) {
        return NULL;
    }
    STAILQ_REMOVE_HEAD(&queue->ring, in_list);
    request = lane->first;
    lane->first = request->next;
    request->next = NULL;
    lane->count--;
    queue->count--;
    if (is_patient(queue, request)) {
        request_end_work(request);
        atomic_fetch_sub(&request->caller->slow_requests, 1);
    }
    if (lane->first != NULL) {
        STAILQ_INSERT_TAIL(&queue->ring, lane, in_list);
    } else {
        LIST_REMOVE(lane, in_bucket);
        STAILQ_INSERT_HEAD(&queue->unused, lane, in_list);
    }
    return request;
}

/* Take one request, or a list of requests that gather. */
static struct request *queue_take_list(struct queue *queue, unsigned threads)
{
    unsigned most = queue->count >= TOGETHER_MANY * threads ? TOGETHER_MANY : TOGETHER_FEW;
    struct request *list = queue_take(queue), *last = list;

    if (list == NULL || !list->gathers || queue->kind == WORKERS_SLOW) {
        return list;
    }
    for (unsigned i = 1;
         i < most && !STAILQ_EMPTY(&queue->ring) && STAILQ_FIRST(&queue->ring)->first->gathers;
         i++) {
        last->next = queue_take(queue);
        last = last->next;
    }
    return list;
}

static void queue_init(struct queue *queue, enum workers_kind kind)
{
    pthread_condattr_t attributes;

    queue->kind = kind;
    STAILQ_INIT(&queue->ring);
    STAILQ_INIT(&queue->unused);
    for (unsigned i = 0; i < WORKERS_QUEUE_MAX; i++) {
        STAILQ_INSERT_HEAD(&queue->unused, &queue->lanes[i], in_list);
    }
    /* None of these can fail with glibc. */
    QH_ASSERT(pthread_mutex_init(&queue->mutex, NULL) == 0);
    QH_ASSERT(pthread_condattr_init(&attributes) == 0);
    QH_ASSERT(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
    QH_ASSERT(pthread_cond_init(&queue->filled, &attributes) == 0);
    (void)pthread_condattr_destroy(&attributes);
}

static void queue_stop(struct queue *queue)
{
    LOCK_SCOPED(&queue->mutex);

    queue->stopping = true;
    (void)pthread_cond_broadcast(&queue->filled);
}

/* ---- A thread. */

/* Wait for the next requests. Returns NULL after WORKERS_IDLE_S without any, or if the queue is
 * stopping, which sets *ret_stopping. */
static struct request *worker_wait(struct queue *queue, unsigned threads, bool *ret_stopping)
{
    struct timespec until;

    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += WORKERS_IDLE_S;
    LOCK_SCOPED(&queue->mutex);
    while (queue->count == 0 && !queue->stopping) {
        if (pthread_cond_timedwait(&queue->filled, &queue->mutex, &until) != 0) {
            break;
        }
    }
    *ret_stopping = queue->stopping;
    return queue->stopping ? NULL : queue_take_list(queue, threads);
}

static void worker_run(struct request *request)
{
    bool must_run = request->must_run;

    request->must_run = false;
    if (!must_run && clock_monotonic_ms() >= request->deadline_ms) {
        request_answer(request, QH_ETIMEOUT, "the node was too busy: ask another one");
        return;
    }
    request->run(request);
}

/* Clients that have given up or were restarted must not delay those that still wait. */
static void worker_run_slow(struct workers *workers, struct request *request)
{
    if (!request->must_run && atomic_load(&request->caller->gone)) {
        request_answer(request, QH_ECANCELED, "the connection was closed");
        return;
    }
    atomic_store(&workers->slow_began_ms, clock_monotonic_ms());
    worker_run(request);
    atomic_store(&workers->slow_began_ms, 0);
}

static void worker_run_list(const struct workers *workers, struct request *list)
{
    bool gathers = list->gathers && workers->hooks.gather != NULL;
    unsigned count = 0;

    for (const struct request *request = list; request != NULL; request = request->next) {
        count++;
    }
    if (gathers) {
        workers->hooks.gather(workers->node, count);
    }
    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request->next = NULL;
        worker_run(request);
    }
    if (gathers) {
        workers->hooks.gather(workers->node, 0);
    }
}

static void *worker_main(void *data)
{
    struct worker *worker = data;
    const struct workers_hooks *hooks = &worker->workers->hooks;
    uint64_t idled_ms = clock_monotonic_ms();
    bool stopping = false;

    if (worker->queue->kind != WORKERS_FAST) {
        /* On Linux a nice value belongs to a thread. If this fails, the thread keeps its
         * priority. */
        (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + WORKERS_NICENESS);
    }
    view_thread_begin();
    key_memory_thread_begin();
    (void)key_memory_use(true);
    while (!stopping) {
        struct request *list = worker_wait(worker->queue, worker->workers->fast_threads, &stopping);

        if (list != NULL && worker->queue->kind == WORKERS_SLOW) {
            worker_run_slow(worker->workers, list);
        } else if (list != NULL) {
            worker_run_list(worker->workers, list);
        }
        if (list == NULL || clock_monotonic_ms() - idled_ms > WORKERS_IDLE_S * 1000u) {
            idled_ms = clock_monotonic_ms();
            streams_expire(worker->workers->node->streams, idled_ms);
            if (hooks->idle != NULL) {
                hooks->idle(worker->workers->node);
            }
        }
    }
    if (hooks->exit != NULL) {
        hooks->exit();
    }
    key_memory_thread_end();
    view_thread_end();
    return NULL;
}

/* ---- All threads. */

static QH_RESULT start_threads(struct workers *workers, unsigned threads)
{
    for (unsigned i = 0; i < threads + WORKERS_KINDS - 1; i++) {
        struct worker *worker = &workers->threads[i];

        worker->workers = workers;
        worker->queue = &workers->queues[i >= threads ? i - threads + 1 : WORKERS_FAST];
        if (pthread_create(&worker->thread, NULL, worker_main, worker) != 0) {
            return QH_ESYSTEM;
        }
        workers->started++;
    }
    return QH_OK;
}

static bool post(struct request *request, enum request_place place)
{
    static const enum workers_kind kinds[REQUEST_PLACES] = {[REQUEST_WORKER] = WORKERS_FAST,
                                                            [REQUEST_SLOW] = WORKERS_SLOW,
                                                            [REQUEST_PRIMES] = WORKERS_PRIMES};

    return workers_post(request->node->workers, request, kinds[place]);
}

QH_RESULT workers_start(struct node *node, unsigned threads, struct workers_hooks hooks)
{
    struct workers *workers;
    enum qh_err err;

    if (threads == 0 || threads > NODE_THREADS_MAX) {
        return QH_EINVAL;
    }
    workers = calloc(1, sizeof *workers);
    if (workers == NULL) {
        return QH_ENOMEM;
    }
    workers->node = node;
    workers->hooks = hooks;
    workers->fast_threads = threads;
    for (unsigned i = 0; i < WORKERS_KINDS; i++) {
        queue_init(&workers->queues[i], (enum workers_kind)i);
    }
    err = streams_new(&node->streams);
    if (err == QH_OK) {
        err = start_threads(workers, threads);
    }
    if (err != QH_OK) {
        workers_stop(workers);
        return err;
    }
    node->workers = workers;
    node->post[REQUEST_WORKER] = post;
    node->post[REQUEST_SLOW] = post;
    node->post[REQUEST_PRIMES] = post;
    return QH_OK;
}

static void cancel_waiting(struct queue *queue)
{
    for (;;) {
        struct request *request;

        (void)pthread_mutex_lock(&queue->mutex);
        request = queue_take(queue);
        (void)pthread_mutex_unlock(&queue->mutex);
        if (request == NULL) {
            return;
        }
        request_answer(request, QH_ECANCELED, "the node is stopping: ask another one");
    }
}

void workers_stop(struct workers *workers)
{
    for (unsigned i = 0; i < WORKERS_KINDS; i++) {
        queue_stop(&workers->queues[i]);
    }
    for (unsigned i = 0; i < WORKERS_KINDS; i++) {
        cancel_waiting(&workers->queues[i]);
    }
    for (unsigned i = 0; i < workers->started; i++) {
        (void)pthread_join(workers->threads[i].thread, NULL);
    }
    for (unsigned i = 0; i < WORKERS_KINDS; i++) {
        (void)pthread_mutex_destroy(&workers->queues[i].mutex);
        (void)pthread_cond_destroy(&workers->queues[i].filled);
    }
    streams_free(workers->node->streams);
    workers->node->streams = NULL;
    free(workers);
}

/* The wake-ups that the calling thread has deferred with workers_hold(). */
static _Thread_local struct {
    bool on;
    struct queue *queue;
    unsigned count;
} held;

void workers_hold(bool on)
{
    held.on = on;
    while (!on && held.count > 0) {
        (void)pthread_cond_signal(&held.queue->filled);
        held.count -= held.count < TOGETHER_FEW ? held.count : TOGETHER_FEW;
    }
}

/* The work that the calling service thread has put off. */
static _Thread_local struct {
    bool begun, due;
    const struct workers_later *later; /* NULL: nothing was ever put off */
} put_off;

bool workers_put_off(const struct workers_later *later)
{
    if (put_off.begun) {
        QH_ASSERT(put_off.later == NULL || put_off.later == later);
        put_off.later = later;
        put_off.due = true;
    }
    return put_off.begun;
}

void workers_later_begin(void)
{
    put_off.begun = true;
}

bool workers_later_run(const struct node *node)
{
    bool due = put_off.due;

    put_off.due = false;
    if (due) {
        bool before = key_memory_use(true);

        put_off.later->run(node);
        (void)key_memory_use(before);
    }
    return due;
}

void workers_later_end(const struct node *node)
{
    (void)workers_later_run(node);
    put_off.begun = false;
    if (put_off.later != NULL) {
        put_off.later->close();
        put_off.later = NULL;
    }
}

bool workers_post(struct workers *workers, struct request *request, enum workers_kind kind)
{
    struct queue *queue = &workers->queues[kind];
    bool hold = held.on && request->gathers;
    bool room;

    (void)pthread_mutex_lock(&queue->mutex);
    room = queue_add(queue, request);
    (void)pthread_mutex_unlock(&queue->mutex);
    if (room && hold) {
        held.queue = queue;
        held.count++;
    } else if (room) {
        (void)pthread_cond_signal(&queue->filled); /* after unlocking, so the worker can lock */
    }
    return room;
}

unsigned workers_queued(const struct workers *workers)
{
    struct workers *mutable = (struct workers *)(uintptr_t)workers; /* for its mutexes */
    unsigned count = 0;

    for (unsigned i = 0; i < WORKERS_KINDS; i++) {
        (void)pthread_mutex_lock(&mutable->queues[i].mutex);
        count += mutable->queues[i].count;
        (void)pthread_mutex_unlock(&mutable->queues[i].mutex);
    }
    return count;
}

bool workers_slow_moves(const struct workers *workers, uint64_t now_ms)
{
    uint64_t began_ms = atomic_load(&workers->slow_began_ms);

    return began_ms == 0 || now_ms < began_ms + WORKERS_SLOW_STALL_MS;
}

unsigned workers_threads(const struct workers *workers)
{
    return workers->fast_threads;
}
