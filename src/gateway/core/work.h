/* Runs blocking work in a bounded number of threads, and shares the threads fairly.
 *
 * Each caller has a queue. A free thread takes the first work of the caller that occupies the
 * fewest threads, and callers with equal numbers take turns. One caller never occupies all threads.
 * Strangers, who have not logged in yet, have a small share together.
 *
 * Work can join alike work that still waits for a thread, and one thread then runs the whole group.
 * Nothing waits for a group to grow, or for another group to end.
 *
 * Under overload, work with a deadline is shed: it does not run if it has waited for three quarters
 * of that time, or if its caller has left. New work is refused while its queue is that far behind.
 *
 * Thread: the loop's, except for the function @run of a work. */
#ifndef QH_GATEWAY_CORE_WORK_H
#define QH_GATEWAY_CORE_WORK_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/err.h"

#define WORK_THREADS 64u
#define WORK_CALLER_THREADS_MAX 40u
#define WORK_STRANGER_THREADS_MAX 8u
/* For requests that have a short deadline. A thread waits for a node, so 1,800 requests a second
 * with two uses each occupy 108 threads if the nodes are 30 ms away. */
#define WORK_PROMPT_THREADS 144u
#define WORK_PROMPT_CALLER_THREADS_MAX 128u
#define WORK_SMALL_THREADS 10u             /* for health checks; strangers leave two of them */
#define WORK_STACK_SIZE (1u << 20)         /* for requests, because Jansson parses by recursion */
#define WORK_SMALL_STACK_SIZE (512u << 10) /* for health checks, which only call the library */

/* Work is not shed before it has waited this long. A short deadline is meant for failing over, and
 * a caller may close its side of the connection and still read the answer. */
#define WORK_SHED_MIN_MS 500u
#define WORK_OVERLOADED \
    "the gateway is overloaded, because the nodes do not keep up; try again later"

/* Embed this in a request. The pool owns it from work_submit() until it calls @done. */
struct work {
    void (*run)(struct work *work);  /* in a worker */
    void (*done)(struct work *work); /* afterwards, on the loop's thread */
    uint64_t caller;                 /* from work_caller() */
    const char *address;             /* of the caller, for the audit trail; may be NULL */
    bool stranger;
    unsigned deadline_ms;     /* its time limit; 0: the work is never shed */
    const _Atomic bool *gone; /* the caller has closed its connection; may be NULL */
    bool shed;                /* the pool sets it for @done if the work has not run */
    /* Work with the same caller and the same bytes in @alike forms groups of up to @group_max. Only
     * the first work's @run is called, and finds the others through @with. Each has its @done. */
    struct bytes alike;
    unsigned group_max; /* 0: the work runs alone */
    struct work *with;  /* the pool sets it */
    /* The rest is private. */
    struct work *next, *group_last;
    unsigned group_count, bucket;
    uint64_t submitted_ms;
};

struct work_pool;

/* @threads is at most WORK_PROMPT_THREADS, and one caller gets @caller_threads_max of them.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: the pool lives until work_pool_close(). */
QH_RESULT work_pool_new(uv_loop_t *loop, unsigned threads, unsigned caller_threads_max,
                        size_t stack_size, struct work_pool **ret_pool);
/* Call this only when all work is done. The memory goes in the next turn of the loop. */
void work_pool_close(struct work_pool *pool);

/* The number of the caller that @name stands for. Nobody outside can predict it. Thread: any. */
uint64_t work_caller(const struct work_pool *pool, struct bytes name);

/* The queues have no maximum length, because each protocol limits its requests in progress.
 * Errors: QH_EBUSY (overload), QH_ENOMEM; neither function of @work is called then. */
QH_RESULT work_submit(struct work_pool *pool, struct work *work);

struct work_load {
    unsigned running; /* threads */
    unsigned waiting; /* works */
};
struct work_load work_pool_load(struct work_pool *pool);

#endif
