/* Runs the crypto workers and their bounded queues. A queue has one lane for each owner of
 * waiting requests. */
#include "node/request/workers.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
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
    struct lane *ring_next;   /* lanes that take turns; or the next unused lane */
    struct lane *bucket_next; /* the next lane in the same hash bucket */
};

struct queue {
    pthread_mutex_t mutex;
    pthread_cond_t filled;
    enum workers_kind kind;
    bool stopping;
    unsigned count; /* requests */
    struct lane *ring_first, *ring_last;
    struct lane *unused;
    struct lane *buckets[QUEUE_BUCKETS];
    struct lane lanes[WORKERS_QUEUE_MAX]; /* at most one for each request */
};

struct worker {
    struct workers *workers;
    struct queue *queue;
    bool slow;
    pthread_t thread;
};

struct workers {
    struct node *node;
    struct workers_hooks hooks;
    struct queue queues[WORKERS_KINDS];
    unsigned ready;   /* queues */
    unsigned started; /* threads, of all kinds */
    unsigned fast_threads;
    _Atomic uint64_t slow_began_ms; /* when the slow worker began its request; 0: it has none */
    struct worker threads[NODE_THREADS_MAX + WORKERS_KINDS - 1];
};

/* ---- A queue. The caller holds the mutex, except for init, close and stop. */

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

static struct lane **bucket_of(struct queue *queue, uint64_t owner)
{
    return &queue->buckets[((owner * 0x9e3779b97f4a7c15u) >> 32) & (QUEUE_BUCKETS - 1)];
}

/* Returns NULL if @owner has no waiting requests. */
static struct lane *lane_find(struct queue *queue, uint64_t owner)
{
    struct lane *lane = *bucket_of(queue, owner);

    while (lane != NULL && lane->owner != owner) {
        lane = lane->bucket_next;
    }
    return lane;
}

static struct lane *lane_new(struct queue *queue, uint64_t owner)
{
    struct lane **bucket = bucket_of(queue, owner);
    struct lane *lane = queue->unused;

    queue->unused = lane->ring_next;
    *lane = (struct lane){.owner = owner, .bucket_next = *bucket};
    *bucket = lane;
    return lane;
}

static void ring_add(struct queue *queue, struct lane *lane)
{
    lane->ring_next = NULL;
    if (queue->ring_last != NULL) {
        queue->ring_last->ring_next = lane;
    } else {
        queue->ring_first = lane;
    }
    queue->ring_last = lane;
}

static void lane_drop(struct queue *queue, struct lane *lane)
{
    struct lane **at = bucket_of(queue, lane->owner);

    while (*at != lane) {
        at = &(*at)->bucket_next;
    }
    *at = lane->bucket_next;
    lane->ring_next = queue->unused;
    queue->unused = lane;
}

/* @lane is the lane of the request's owner, or NULL. */
static bool has_room(const struct queue *queue, const struct lane *lane,
                     const struct request *request)
{
    if (queue->stopping || (lane == NULL && queue->unused == NULL)) {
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
        ring_add(queue, lane);
    }
    lane->last = request;
    lane->count++;
    queue->count++;
    return true;
}

static struct request *queue_take(struct queue *queue)
{
    struct lane *lane = queue->ring_first;
    struct request *request;

    if (lane == NULL) {
        return NULL;
    }
    queue->ring_first = lane->ring_next;
    if (queue->ring_first == NULL) {
        queue->ring_last = NULL;
    }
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
        ring_add(queue, lane);
    } else {
        lane_drop(queue, lane);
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
    for (unsigned i = 1; i < most && queue->ring_first != NULL && queue->ring_first->first->gathers;
         i++) {
        last->next = queue_take(queue);
        last = last->next;
    }
    return list;
}

static bool queue_init(struct queue *queue, enum workers_kind kind)
{
    pthread_condattr_t attributes;
    bool ready;

    queue->kind = kind;
    for (unsigned i = 0; i < WORKERS_QUEUE_MAX; i++) {
        queue->lanes[i].ring_next = queue->unused;
        queue->unused = &queue->lanes[i];
    }
    if (pthread_condattr_init(&attributes) != 0) {
        return false;
    }
    ready = pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0 &&
            pthread_cond_init(&queue->filled, &attributes) == 0;
    (void)pthread_condattr_destroy(&attributes);
    if (ready && pthread_mutex_init(&queue->mutex, NULL) != 0) {
        (void)pthread_cond_destroy(&queue->filled);
        ready = false;
    }
    return ready;
}

static void queue_close(struct queue *queue)
{
    (void)pthread_mutex_destroy(&queue->mutex);
    (void)pthread_cond_destroy(&queue->filled);
}

static void queue_stop(struct queue *queue)
{
    (void)pthread_mutex_lock(&queue->mutex);
    queue->stopping = true;
    (void)pthread_cond_broadcast(&queue->filled);
    (void)pthread_mutex_unlock(&queue->mutex);
}

/* ---- A thread. */

/* Wait for the next requests. Returns NULL after WORKERS_IDLE_S without any, or if the queue is
 * stopping, which sets *ret_stopping. */
static struct request *worker_wait(struct queue *queue, unsigned threads, bool *ret_stopping)
{
    struct request *list;
    struct timespec until;

    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += WORKERS_IDLE_S;
    (void)pthread_mutex_lock(&queue->mutex);
    while (queue->count == 0 && !queue->stopping) {
        if (pthread_cond_timedwait(&queue->filled, &queue->mutex, &until) != 0) {
            break;
        }
    }
    *ret_stopping = queue->stopping;
    list = queue->stopping ? NULL : queue_take_list(queue, threads);
    (void)pthread_mutex_unlock(&queue->mutex);
    return list;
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

    if (worker->slow) {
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
        worker->slow = i >= threads;
        worker->queue = &workers->queues[worker->slow ? i - threads + 1 : WORKERS_FAST];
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
    enum qh_err err = QH_OK;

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
    err = streams_new(&node->streams);
    while (err == QH_OK && workers->ready < WORKERS_KINDS) {
        if (queue_init(&workers->queues[workers->ready], (enum workers_kind)workers->ready)) {
            workers->ready++;
        } else {
            err = QH_ESYSTEM;
        }
    }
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
    for (unsigned i = 0; i < workers->ready; i++) {
        queue_stop(&workers->queues[i]);
    }
    for (unsigned i = 0; i < workers->ready; i++) {
        cancel_waiting(&workers->queues[i]);
    }
    for (unsigned i = 0; i < workers->started; i++) {
        (void)pthread_join(workers->threads[i].thread, NULL);
    }
    for (unsigned i = 0; i < workers->ready; i++) {
        queue_close(&workers->queues[i]);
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
