/* Measures the signatures a second of one thread with a queue, or of 32 threads that block. It
 * fails if a call fails, or does not get exactly one result. run-queue.sh compares the two ways.
 *
 *   qh-bench-queue PARTITION PIN rsa|ec queue|threads MILLISECONDS */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/quadhsm_queue.h"

#define THREADS 32u
#define CAPACITY 4096u
#define WARM_UP_MS 1000 /* for connections, and for the windows of TCP and of the queue */

static struct quadhsm_token *token;
static struct quadhsm_object *key;
static struct quadhsm_mechanism mechanism;
static const uint8_t data[32] = {1};
static atomic_ulong signatures;
static atomic_bool stopping;

static void need(int error, const char *detail)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-bench-queue: %s. %s\n", quadhsm_error_message(error),
                      detail != NULL ? detail : quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static void *sign_blocking(void *unused)
{
    uint8_t out[256];
    size_t size;

    while (!stopping) {
        need(quadhsm_sign(token, key, &mechanism, data, sizeof data, out, sizeof out, &size), NULL);
        signatures++;
    }
    return unused;
}

static void submit(struct quadhsm_queue *queue, uint64_t *id)
{
    const struct quadhsm_call call = {
        .use = {.mechanism = &mechanism, .data = data, .data_size = sizeof data},
        .key = key,
        .user_data = id};

    need(quadhsm_submit(queue, &call, id), NULL);
}

/* Returns false if no further call takes the place of this one. */
static bool take(struct quadhsm_queue *queue, struct quadhsm_result *result)
{
    uint64_t *id = result->user_data;

    need(result->error, result->detail);
    need(result->id == *id ? QUADHSM_OK : QUADHSM_EEXIST, "a result has come twice");
    quadhsm_result_free(result);
    signatures++;
    *id = 0;
    if (!stopping) {
        submit(queue, id);
    }
    return *id != 0;
}

static void *sign_queued(void *unused)
{
    static struct quadhsm_result *results[CAPACITY];
    static uint64_t ids[CAPACITY];
    struct quadhsm_queue *queue;
    size_t pending = 0, count;

    need(quadhsm_queue_open(token, CAPACITY, &queue), NULL);
    for (; pending < CAPACITY; pending++) {
        submit(queue, &ids[pending]);
    }
    while (pending > 0) {
        (void)poll(&(struct pollfd){.fd = quadhsm_queue_fd(queue), .events = POLLIN}, 1, -1);
        need(quadhsm_collect(queue, results, CAPACITY, &count), NULL);
        for (size_t i = 0; i < count; i++) {
            pending -= !take(queue, results[i]);
        }
    }
    quadhsm_queue_close(queue);
    return unused;
}

static double measure(void *(*sign)(void *), unsigned threads, int duration_ms)
{
    pthread_t ids[THREADS];
    unsigned long before;
    uint64_t from_ns;
    double rate;

    for (unsigned i = 0; i < threads; i++) {
        need(pthread_create(&ids[i], NULL, sign, NULL) == 0 ? 0 : QUADHSM_ESYSTEM, "no thread");
    }
    (void)poll(NULL, 0, WARM_UP_MS);
    (void)fprintf(stderr, "measuring\n");
    before = signatures;
    from_ns = clock_monotonic_ns();
    (void)poll(NULL, 0, duration_ms);
    rate = (double)(signatures - before) * 1e9 / (double)(clock_monotonic_ns() - from_ns);
    stopping = true;
    for (unsigned i = 0; i < threads; i++) {
        (void)pthread_join(ids[i], NULL);
    }
    return rate;
}

int main(int argc, char **argv)
{
    struct quadhsm *handle;
    bool queued;
    double rate;

    if (argc != 6) {
        (void)fprintf(stderr, "usage: qh-bench-queue PARTITION PIN rsa|ec queue|threads MS\n");
        return 2;
    }
    mechanism = quadhsm_mechanism_of(strcmp(argv[3], "rsa") == 0 ? QUADHSM_CKM_SHA256_RSA_PKCS
                                                                 : QUADHSM_CKM_ECDSA);
    queued = strcmp(argv[4], "queue") == 0;
    need(quadhsm_open(NULL, &handle), NULL);
    need(quadhsm_token_open_name(handle, argv[1], &token), NULL);
    need(quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])), NULL);
    need(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, argv[3], &key), NULL);
    rate = measure(queued ? sign_queued : sign_blocking, queued ? 1 : THREADS,
                   (int)strtol(argv[5], NULL, 10));
    (void)printf("%.0f a second, %lu results, %lu requests, %lu failovers\n", rate,
                 (unsigned long)signatures,
                 (unsigned long)quadhsm_count(handle, QUADHSM_COUNT_CALLS),
                 (unsigned long)quadhsm_count(handle, QUADHSM_COUNT_FAILOVERS));
    quadhsm_object_free(key);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
