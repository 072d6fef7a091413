/* The gateway's worker threads and their fair queues. See work.h. */
#include "gateway/core/work.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/os/thread.h"
#include "client/core/guest.h"
#include "client/core/reference.h"

#define BUCKETS 256u

/* The work of one caller. It exists while some of this work waits or runs. */
struct lane {
    LIST_ENTRY(lane) in_bucket;
    TAILQ_ENTRY(lane) in_turn; /* only while @first is not NULL */
    uint64_t caller;
    bool stranger;
    unsigned running;
    struct work *first, *last;
};
TAILQ_HEAD(turns, lane);

struct worker {
    struct work_pool *pool;
    struct thread thread;
    struct semaphore wake;
};

struct work_pool {
    uint8_t key[crypto_shorthash_KEYBYTES];
    uv_async_t finished;
    struct worker workers[WORK_PROMPT_THREADS];
    unsigned worker_count, caller_threads_max;

    struct mutex lock; /* for the rest */
    LIST_HEAD(, lane) buckets[BUCKETS];
    struct work *open[BUCKETS]; /* the first works of groups that wait */
    struct turns known, strangers;
    unsigned strangers_running;
    struct work_load load;
    struct worker *idle[WORK_PROMPT_THREADS]; /* a stack, so that a light load uses few threads */
    unsigned idle_count;
    struct work *done_first, *done_last;
    bool closing;
};

static struct turns *turns_of(struct work_pool *pool, const struct lane *lane)
{
    return lane->stranger ? &pool->strangers : &pool->known;
}

/* The number of threads bounds the lanes that occupy one, and so the search. */
static struct lane *least_served(const struct work_pool *pool, struct turns *turns)
{
    struct lane *best = NULL;

    for (struct lane *lane = TAILQ_FIRST(turns); lane != NULL; lane = TAILQ_NEXT(lane, in_turn)) {
        if (lane->running == 0) {
            return lane;
        }
        if (lane->running < (best != NULL ? best->running : pool->caller_threads_max)) {
            best = lane;
        }
    }
    return best;
}

static struct lane *choose(struct work_pool *pool)
{
    struct lane *known = least_served(pool, &pool->known);
    bool strangers_may = pool->strangers_running < WORK_STRANGER_THREADS_MAX &&
                         (known == NULL || pool->strangers_running <= known->running);
    struct lane *stranger = strangers_may ? least_served(pool, &pool->strangers) : NULL;

    return stranger != NULL ? stranger : known;
}

static struct work *begin(struct work_pool *pool, struct lane *lane)
{
    struct work *work = lane->first;

    lane->first = work->next;
    TAILQ_REMOVE(turns_of(pool, lane), lane, in_turn);
    if (lane->first != NULL) {
        TAILQ_INSERT_TAIL(turns_of(pool, lane), lane, in_turn);
    }
    if (pool->open[work->bucket] == work) {
        pool->open[work->bucket] = NULL;
    }
    lane->running++;
    pool->strangers_running += lane->stranger;
    pool->load.running++;
    pool->load.waiting -= work->group_count;
    return work;
}

static void end(struct work_pool *pool, struct lane *lane, struct work *work)
{
    pool->strangers_running -= lane->stranger;
    pool->load.running--;
    if (--lane->running == 0 && lane->first == NULL) {
        LIST_REMOVE(lane, in_bucket);
        free(lane);
    }
    work->next = NULL;
    *(pool->done_first != NULL ? &pool->done_last->next : &pool->done_first) = work;
    pool->done_last = work;
}

/* The last quarter of a deadline is for the work itself. */
static bool is_late(const struct work *work, unsigned deadline_ms, uint64_t now_ms)
{
    return now_ms >= work->submitted_ms + number_max(deadline_ms / 4u * 3u, WORK_SHED_MIN_MS);
}

static bool is_wanted(const struct work *work, uint64_t now_ms)
{
    bool gone = work->gone != NULL && *work->gone;

    return work->deadline_ms == 0 || !is_late(work, gone ? 0 : work->deadline_ms, now_ms);
}

/* A group runs if any of its works is still wanted. */
static void run_or_shed(struct work *first)
{
    uint64_t now_ms = clock_monotonic_ms();

    for (const struct work *work = first; work != NULL; work = work->with) {
        if (is_wanted(work, now_ms)) {
            reference_set_caller(first->address);
            first->run(first);
            return;
        }
    }
    for (struct work *work = first; work != NULL; work = work->with) {
        work->shed = true;
    }
}

static void *serve(void *data)
{
    struct worker *worker = data;
    struct work_pool *pool = worker->pool;
    bool finished = false;

    thread_set_name("worker");
    guest_ignore_thread_end();
    mutex_lock(&pool->lock);
    while (!pool->closing) {
        struct lane *lane = choose(pool);
        struct work *work = lane != NULL ? begin(pool, lane) : NULL;

        if (work == NULL) {
            pool->idle[pool->idle_count++] = worker;
        }
        mutex_unlock(&pool->lock);
        if (finished) {
            (void)uv_async_send(&pool->finished);
        }
        finished = work != NULL;
        if (work == NULL) {
            semaphore_wait(&worker->wake);
            mutex_lock(&pool->lock);
        } else {
            run_or_shed(work);
            mutex_lock(&pool->lock);
            end(pool, lane, work);
        }
    }
    mutex_unlock(&pool->lock);
    return NULL;
}

static void on_finished(uv_async_t *async)
{
    struct work_pool *pool = async->data;
    struct work *work;

    mutex_lock(&pool->lock);
    work = pool->done_first;
    pool->done_first = NULL;
    mutex_unlock(&pool->lock);
    while (work != NULL) {
        struct work *next = work->next;

        while (work != NULL) {
            struct work *with = work->with;

            work->done(work);
            work = with;
        }
        work = next;
    }
}

QH_RESULT work_pool_new(uv_loop_t *loop, unsigned threads, unsigned caller_threads_max,
                        size_t stack_size, struct work_pool **ret_pool)
{
    struct work_pool *pool = calloc(1, sizeof *pool);

    QH_ASSERT(threads <= WORK_PROMPT_THREADS);
    if (pool == NULL) {
        return QH_ENOMEM;
    }
    if (uv_async_init(loop, &pool->finished, on_finished) != 0) {
        free(pool);
        return QH_ESYSTEM;
    }
    pool->finished.data = pool;
    pool->caller_threads_max = caller_threads_max;
    randombytes_buf(pool->key, sizeof pool->key);
    mutex_init(&pool->lock);
    TAILQ_INIT(&pool->known);
    TAILQ_INIT(&pool->strangers);
    for (; pool->worker_count < threads; pool->worker_count++) {
        struct worker *worker = &pool->workers[pool->worker_count];

        worker->pool = pool;
        semaphore_init(&worker->wake);
        if (thread_start(serve, worker, stack_size, &worker->thread) != QH_OK) {
            work_pool_close(pool);
            return QH_ESYSTEM;
        }
    }
    *ret_pool = pool;
    return QH_OK;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void work_pool_close(struct work_pool *pool)
{
    mutex_lock(&pool->lock);
    QH_ASSERT(pool->load.running + pool->load.waiting == 0);
    pool->closing = true;
    mutex_unlock(&pool->lock);
    for (unsigned i = 0; i < pool->worker_count; i++) {
        semaphore_post(&pool->workers[i].wake);
        thread_join(&pool->workers[i].thread);
    }
    uv_close((uv_handle_t *)&pool->finished, on_closed);
}

uint64_t work_caller(const struct work_pool *pool, struct bytes name)
{
    uint8_t hash[crypto_shorthash_BYTES];
    uint64_t caller;

    (void)crypto_shorthash(hash, name.base, name.size, pool->key);
    memcpy(&caller, hash, sizeof caller);
    return caller;
}

static struct lane *lane_for(struct work_pool *pool, const struct work *work)
{
    struct lane *lane = LIST_FIRST(&pool->buckets[work->caller % BUCKETS]);

    while (lane != NULL && (lane->caller != work->caller || lane->stranger != work->stranger)) {
        lane = LIST_NEXT(lane, in_bucket);
    }
    if (lane == NULL && (lane = calloc(1, sizeof *lane)) != NULL) {
        lane->caller = work->caller;
        lane->stranger = work->stranger;
        LIST_INSERT_HEAD(&pool->buckets[work->caller % BUCKETS], lane, in_bucket);
    }
    return lane;
}

static bool join(struct work_pool *pool, struct work *work)
{
    struct work *first = pool->open[work->bucket];

    if (work->group_max == 0 || first == NULL || first->group_count >= first->group_max ||
        first->caller != work->caller || bytes_compare(first->alike, work->alike) != 0) {
        return false;
    }
    first->group_last->with = work;
    first->group_last = work;
    first->group_count++;
    pool->load.waiting++;
    return true;
}

static bool is_too_far_behind(const struct lane *lane, const struct work *work)
{
    return work->deadline_ms > 0 && lane->first != NULL &&
           is_late(lane->first, work->deadline_ms, work->submitted_ms);
}

QH_RESULT work_submit(struct work_pool *pool, struct work *work)
{
    struct worker *worker = NULL;
    struct lane *lane;

    work->bucket = work->group_max > 0 ? (unsigned)(work_caller(pool, work->alike) % BUCKETS) : 0;
    work->next = work->with = NULL;
    work->group_last = work;
    work->group_count = 1;
    work->submitted_ms = clock_monotonic_ms();
    mutex_lock(&pool->lock);
    if (join(pool, work)) {
        mutex_unlock(&pool->lock);
        return QH_OK;
    }
    lane = lane_for(pool, work);
    if (lane == NULL || is_too_far_behind(lane, work)) {
        mutex_unlock(&pool->lock);
        return lane == NULL ? QH_ENOMEM : QH_EBUSY;
    }
    if (work->group_max > 0) {
        pool->open[work->bucket] = work;
    }
    if (lane->first == NULL) {
        TAILQ_INSERT_TAIL(turns_of(pool, lane), lane, in_turn);
        lane->first = work;
    } else {
        lane->last->next = work;
    }
    lane->last = work;
    pool->load.waiting++;
    if (pool->idle_count > 0 && choose(pool) != NULL) {
        worker = pool->idle[--pool->idle_count];
    }
    mutex_unlock(&pool->lock);
    if (worker != NULL) {
        semaphore_post(&worker->wake);
    }
    return QH_OK;
}

struct work_load work_pool_load(struct work_pool *pool)
{
    struct work_load load;

    mutex_lock(&pool->lock);
    load = pool->load;
    mutex_unlock(&pool->lock);
    return load;
}
