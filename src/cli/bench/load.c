/* The threads of a measurement. All start together. */
#include "cli/bench/load.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "client/quadhsm.h"

struct run {
    const struct bench_load *load;
    pthread_mutex_t gate; /* held until all threads are there */
    _Atomic bool stopping;
};

struct worker {
    struct run *run;
    pthread_t thread;
    unsigned index;
    struct bench_result result;
};

static void count_node(struct bench_node nodes[NODES_MAX], const char *name, uint64_t count)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (nodes[i].name[0] == '\0') {
            (void)snprintf(nodes[i].name, sizeof nodes[i].name, "%s", name);
        }
        if (strcmp(nodes[i].name, name) == 0) {
            nodes[i].count += count;
            return;
        }
    }
}

static void once(struct worker *worker)
{
    const struct bench_load *load = worker->run->load;
    struct bench_result *result = &worker->result;
    uint64_t from_ns = clock_monotonic_ns();
    enum qh_err err = load->run(load->data, worker->index);

    if (err == QH_OK) {
        latency_add(&result->latency, clock_monotonic_ns() - from_ns);
        if (load->where != NULL) {
            count_node(result->nodes, load->where(), 1);
        }
    } else {
        result->failed++;
        result->err = err;
        (void)snprintf(result->detail, sizeof result->detail, "%s", quadhsm_error_detail());
    }
}

static void *work(void *data)
{
    struct worker *worker = data;

    (void)pthread_mutex_lock(&worker->run->gate);
    (void)pthread_mutex_unlock(&worker->run->gate);
    while (!atomic_load(&worker->run->stopping)) {
        once(worker);
    }
    return NULL;
}

static void add(struct bench_result *total, const struct bench_result *part)
{
    latency_merge(&total->latency, &part->latency);
    if (part->failed > 0) {
        total->failed += part->failed;
        total->err = part->err;
        memcpy(total->detail, part->detail, sizeof total->detail);
    }
    for (unsigned i = 0; i < NODES_MAX && part->nodes[i].count > 0; i++) {
        count_node(total->nodes, part->nodes[i].name, part->nodes[i].count);
    }
}

QH_RESULT bench_load_run(const struct bench_load *load, struct bench_extent extent,
                         struct bench_result *result)
{
    struct run run = {.load = load, .gate = PTHREAD_MUTEX_INITIALIZER};
    MEMORY_SCOPED struct worker *workers = calloc(extent.threads, sizeof *workers);
    const struct timespec time = {.tv_sec = extent.seconds};
    uint64_t from_ns;
    unsigned started;

    if (workers == NULL) {
        return QH_ENOMEM;
    }
    (void)pthread_mutex_lock(&run.gate);
    for (started = 0; started < extent.threads; started++) {
        workers[started] = (struct worker){.run = &run, .index = started};
        if (pthread_create(&workers[started].thread, NULL, work, &workers[started]) != 0) {
            break;
        }
    }
    atomic_store(&run.stopping, started < extent.threads);
    from_ns = clock_monotonic_ns();
    (void)pthread_mutex_unlock(&run.gate);
    if (started == extent.threads) {
        (void)nanosleep(&time, NULL);
    }
    atomic_store(&run.stopping, true);
    for (unsigned i = 0; i < started; i++) {
        (void)pthread_join(workers[i].thread, NULL);
        add(result, &workers[i].result);
    }
    result->per_second =
        (double)result->latency.count * 1e9 / (double)(clock_monotonic_ns() - from_ns);
    return started == extent.threads ? QH_OK : QH_ESYSTEM;
}

/* ---- latencies ---- */

#define STEP_BITS 5u /* log2 of LATENCY_STEPS */

/* Below LATENCY_STEPS, each nanosecond has its own bucket. Above, the highest set bit and the next
 * STEP_BITS bits select the bucket. */
static unsigned place_of(uint64_t ns)
{
    unsigned shift;

    if (ns < LATENCY_STEPS) {
        return (unsigned)ns;
    }
    shift = 63u - (unsigned)__builtin_clzll(ns) - STEP_BITS;
    return (shift + 1) * LATENCY_STEPS + (unsigned)(ns >> shift) - LATENCY_STEPS;
}

/* Return the largest value in the bucket @place. */
static uint64_t end_of(unsigned place)
{
    unsigned shift;

    if (place < LATENCY_STEPS) {
        return place;
    }
    shift = place / LATENCY_STEPS - 1;
    return ((uint64_t)(place % LATENCY_STEPS + LATENCY_STEPS + 1) << shift) - 1;
}

void latency_add(struct latency *latency, uint64_t ns)
{
    latency->count++;
    latency->places[place_of(ns)]++;
}

void latency_merge(struct latency *latency, const struct latency *other)
{
    latency->count += other->count;
    for (unsigned i = 0; i < LATENCY_PLACES; i++) {
        latency->places[i] += other->places[i];
    }
}

uint64_t latency_within_ns(const struct latency *latency, double part)
{
    double wanted = part * (double)latency->count;
    uint64_t seen = 0;

    for (unsigned i = 0; latency->count > 0 && i < LATENCY_PLACES; i++) {
        seen += latency->places[i];
        if (seen > 0 && (double)seen >= wanted) {
            return end_of(i);
        }
    }
    return 0;
}
