/* Runs the crypto workers, and locks their queues. */
#include "node/request/workers.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/scoped_linux.h"
#include "node/request/descriptor.h"
#include "node/request/lanes.h"
#include "node/request/rates.h"
#include "node/request/streams.h"
#include "node/view/view.h"
#include "node/view/key_memory.h"

#define WORKERS_NICENESS 5 /* of the slow threads, on top of the process's own */
#define WORKERS_IDLE_S 1   /* how often a thread calls its idle hook */

struct queue {
    pthread_mutex_t mutex;
    pthread_cond_t filled;
    enum workers_kind kind;
    bool stopping;
    struct backlog *backlog; /* the requests of WORKERS_FAST; NULL for the other kinds */
    struct lanes lanes;      /* the requests of the other kinds */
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
    _Atomic uint64_t service_refusals;
    atomic_int services_overloaded;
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

static bool has_room(const struct queue *queue, uint64_t owner)
{
    return queue->lanes.count < WORKERS_QUEUE_MAX &&
           (queue->kind != WORKERS_SLOW ||
            lanes_count_of(&queue->lanes, owner) < WORKERS_SLOW_CLIENT_MAX);
}

/* A request with work_ms may wait for the slow worker beyond its time-out. */
static bool is_patient(const struct queue *queue, const struct request *request)
{
    return queue->kind == WORKERS_SLOW && request->message->work_ms > 0;
}

static unsigned queue_count(const struct queue *queue)
{
    return queue->backlog != NULL ? backlog_waiting(queue->backlog) : queue->lanes.count;
}

/* Returns false if the request is refused. */
static bool queue_add(struct queue *queue, struct request *request)
{
    uint64_t owner = owner_of(queue, request);

    if (queue->stopping) {
        return false;
    }
    if (queue->backlog != NULL) {
        return backlog_add(queue->backlog, request, clock_monotonic_ms());
    }
    if ((!request->must_run && !has_room(queue, owner)) ||
        !lanes_add(&queue->lanes, owner, request)) {
        return false;
    }
    if (is_patient(queue, request)) {
        request_begin_work(request);
        atomic_fetch_add(&request->caller->slow_requests, 1);
    }
    return true;
}

/* Take the next request of queue->lanes. Returns NULL if there is none. */
static struct request *queue_take(struct queue *queue)
{
    struct request *request = lanes_next(&queue->lanes);

    if (request == NULL) {
        return NULL;
    }
    lanes_remove(&queue->lanes, request);
    if (is_patient(queue, request)) {
        request_end_work(request);
        atomic_fetch_sub(&request->caller->slow_requests, 1);
    }
    return request;
}

static void queue_init(struct queue *queue, enum workers_kind kind)
{
    pthread_condattr_t attributes;

    queue->kind = kind;
    lanes_init(&queue->lanes);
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

/* Wait for the next requests. The batch is empty after WORKERS_IDLE_S without any. Returns false if
 * the queue is stopping. */
static bool worker_wait(struct queue *queue, struct backlog_batch *ret_batch)
{
    struct timespec until;

    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += WORKERS_IDLE_S;
    LOCK_SCOPED(&queue->mutex);
    while (queue_count(queue) == 0 && !queue->stopping) {
        if (pthread_cond_timedwait(&queue->filled, &queue->mutex, &until) != 0) {
            break;
        }
    }
    if (queue->stopping) {
        return false;
    }
    if (queue->backlog != NULL) {
        backlog_take(queue->backlog, clock_monotonic_ms(), ret_batch);
    } else {
        *ret_batch = (struct backlog_batch){.run = queue_take(queue)};
    }
    return true;
}

static void answer_overloaded(struct request *request)
{
    /* request_answer() would replace a response that the handler has begun to fill. */
    if (request_reset_response(request) == QH_OK) {
        request->response->retry_after_ms = request->queued.retry_after_ms;
    }
    request_answer(request, QH_EBUSY,
                   "the node is overloaded: try again later, or add nodes or processors");
}

static void answer_closed(struct request *request)
{
    request_answer(request, QH_ECANCELED, "the connection was closed");
}

void workers_answer_refused(struct request *request)
{
    /* Retries must not use up the operations that the partition's rules allow. */
    if (request->has_partition && descriptor_of(request)->rated) {
        rates_take_back(request->message->partition.data, clock_monotonic_ms());
    }
    answer_overloaded(request);
}

void workers_answer_dropped(struct request *list)
{
    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request->next = NULL;
        if (request->queued.retry_after_ms != 0) {
            answer_overloaded(request);
        } else {
            answer_closed(request);
        }
    }
}

static void worker_run(struct request *request)
{
    bool must_run = request->must_run;

    request->must_run = false;
    if (!must_run && clock_monotonic_ms() >= request->deadline_ms) {
        request_answer(request, QH_ETIMEOUT, "the node was too busy: ask another one");
        return;
    }
    request_step(request);
}

/* Clients that have given up or were restarted must not delay those that still wait. */
static void worker_run_slow(struct workers *workers, struct request *request)
{
    if (!request->must_run && atomic_load(&request->caller->gone)) {
        answer_closed(request);
        return;
    }
    atomic_store(&workers->slow_began_ms, clock_monotonic_ms());
    worker_run(request);
    atomic_store(&workers->slow_began_ms, 0);
}

static void worker_run_list(const struct workers *workers, struct request *list, unsigned count)
{
    bool gathers = list->gathers && workers->hooks.gather != NULL;

    if (gathers) {
        workers->hooks.gather(workers->node, count);
    }
    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request->next = NULL;
        request->must_run = false;
        request_step(request);
    }
    if (gathers) {
        workers->hooks.gather(workers->node, 0);
    }
}

static void worker_run_fast(const struct worker *worker, const struct backlog_batch *batch)
{
    uint64_t began_ns = clock_monotonic_ns(), ended_ns;

    worker_run_list(worker->workers, batch->run, batch->count);
    LOCK_SCOPED(&worker->queue->mutex);
    ended_ns = clock_monotonic_ns();
    backlog_finish(worker->queue->backlog, batch, (ended_ns - began_ns) / 1000u,
                   ended_ns / 1000000u);
}

static void *worker_main(void *data)
{
    struct worker *worker = data;
    const struct workers_hooks *hooks = &worker->workers->hooks;
    uint64_t idled_ms = clock_monotonic_ms();
    struct backlog_batch batch;

    if (worker->queue->kind != WORKERS_FAST) {
        /* On Linux a nice value belongs to a thread. If this fails, the thread keeps its
         * priority. */
        (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + WORKERS_NICENESS);
    }
    view_thread_begin();
    key_memory_thread_begin();
    (void)key_memory_use(true);
    while (worker_wait(worker->queue, &batch)) {
        bool idle = batch.run == NULL;

        workers_answer_dropped(batch.dropped);
        if (!idle && worker->queue->kind == WORKERS_FAST) {
            worker_run_fast(worker, &batch);
        } else if (!idle && worker->queue->kind == WORKERS_SLOW) {
            worker_run_slow(worker->workers, batch.run);
        } else if (!idle) {
            worker_run(batch.run);
        }
        if (idle || clock_monotonic_ms() - idled_ms > WORKERS_IDLE_S * 1000u) {
            idled_ms = clock_monotonic_ms();
            streams_expire(worker->workers->node->streams, idled_ms);
            if (hooks->idle != NULL) {
                hooks->idle(worker->workers->node);
            }
            if (hooks->background != NULL && worker->queue->kind == WORKERS_PRIMES) {
                hooks->background();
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

/* An overloaded queue gives its own answer, so the request counts as taken. */
static bool post(struct request *request, enum request_place place)
{
    static const enum workers_kind kinds[REQUEST_PLACES] = {[REQUEST_WORKER] = WORKERS_FAST,
                                                            [REQUEST_SLOW] = WORKERS_SLOW,
                                                            [REQUEST_PRIMES] = WORKERS_PRIMES};

    if (workers_post(request->node->workers, request, kinds[place])) {
        return true;
    }
    if (request->queued.retry_after_ms == 0) {
        return false;
    }
    workers_answer_refused(request);
    return true;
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
    workers->queues[WORKERS_FAST].backlog =
        backlog_new(threads, hooks.gather_step != NULL ? hooks.gather_step() : 0);
    err = workers->queues[WORKERS_FAST].backlog != NULL ? streams_new(&node->streams) : QH_ENOMEM;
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
        request = queue->backlog != NULL ? backlog_remove(queue->backlog) : queue_take(queue);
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
    backlog_free(workers->queues[WORKERS_FAST].backlog);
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
        held.count -= held.count < BACKLOG_BATCH_FEW ? held.count : BACKLOG_BATCH_FEW;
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
        count += queue_count(&mutable->queues[i]);
        (void)pthread_mutex_unlock(&mutable->queues[i].mutex);
    }
    return count;
}

struct backlog_load workers_load(struct workers *workers)
{
    struct queue *queue = &workers->queues[WORKERS_FAST];
    LOCK_SCOPED(&queue->mutex);
    struct backlog_load load = backlog_load(queue->backlog, clock_monotonic_ms());

    load.refusals += atomic_load(&workers->service_refusals);
    load.overloaded = load.overloaded || atomic_load(&workers->services_overloaded) > 0;
    return load;
}

void workers_note_service(struct workers *workers, const struct backlog_load *before,
                          const struct backlog_load *now)
{
    atomic_fetch_add(&workers->service_refusals, now->refusals - before->refusals);
    atomic_fetch_add(&workers->services_overloaded, now->overloaded - before->overloaded);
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
