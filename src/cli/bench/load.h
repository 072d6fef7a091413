/* Repeats an operation in several threads for some time, and measures it. */
#ifndef QH_CLI_BENCH_LOAD_H
#define QH_CLI_BENCH_LOAD_H

#include "base/err.h"
#include "base/limits.h"
#include "cli/bench/latency.h"

#define BENCH_THREADS_MAX 256u

/* The operation to measure. Each thread has its own state. */
struct bench_load {
    void *data;
    QH_RESULT (*begin)(void *data, void **ret_state);
    QH_RESULT (*run)(void *state);
    void (*end)(void *state);
    const char *(*where)(void); /* the node that did the last operation; NULL: none */
};

struct bench_node {
    char name[NODE_NAME_LENGTH_MAX + 1]; /* "": end of the list */
    uint64_t count;
};

struct bench_result {
    struct latency latency; /* of the successful operations */
    double per_second;
    uint64_t failed;
    enum qh_err err; /* of the last failure */
    char detail[200];
    struct bench_node nodes[NODES_MAX];
};

/* Errors: those of begin, QH_ENOMEM, QH_ESYSTEM (no thread). */
QH_RESULT bench_load_run(const struct bench_load *load, unsigned threads, unsigned seconds,
                         struct bench_result *ret_result);

#endif
