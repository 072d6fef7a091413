/* Floods a node with cheap operations, or measures a quiet caller beside such a flood. It prints
 * the operations a second and in all, the failed calls, and for a quiet caller the 99th
 * percentile in milliseconds. run-flood.sh makes the keys and users.
 *
 *   qh-bench-flood PARTITION USER PIN ec|ed|hmac|aes bulk|single|queue|quiet THREADS MILLISECONDS
 */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/quadhsm_queue.h"

#define THREADS_MAX 1024u
#define ITEMS 256u     /* in one bulk call */
#define CAPACITY 4096u /* of a queue */
#define DATA_SIZE 1024u
#define OUT_SIZE (DATA_SIZE + 16u)
#define SAMPLES_MAX 65536u
#define QUIET_PAUSE_MS 3
#define WARM_UP_MS 500

static const struct kind {
    const char *label;
    uint64_t class, mechanism;
    enum quadhsm_use_kind use;
    size_t data_size;
} kinds[] = {
    {"ec", QUADHSM_CKO_PRIVATE_KEY, QUADHSM_CKM_ECDSA, QUADHSM_SIGN, 32},
    {"ed", QUADHSM_CKO_PRIVATE_KEY, QUADHSM_CKM_EDDSA, QUADHSM_SIGN, 32},
    {"hmac", QUADHSM_CKO_SECRET_KEY, QUADHSM_CKM_SHA256_HMAC, QUADHSM_SIGN, 32},
    {"aes", QUADHSM_CKO_SECRET_KEY, QUADHSM_CKM_AES_GCM, QUADHSM_ENCRYPT, DATA_SIZE},
};

static struct quadhsm_token *token;
static struct quadhsm_object *key;
static struct quadhsm_use use;
static atomic_ulong done, failed;
static atomic_bool measuring, stopping;
static double samples_ms[SAMPLES_MAX];
static atomic_uint sample_count;

static void need(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-bench-flood: %s: %s. %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static void count(int error, unsigned operations)
{
    if (error == QUADHSM_OK) {
        done += operations;
    } else if (failed++ == 0) {
        (void)fprintf(stderr, "qh-bench-flood: %s\n", quadhsm_error_message(error));
    }
}

static void call_once(void)
{
    uint8_t out[OUT_SIZE];
    size_t size;

    count((use.kind == QUADHSM_SIGN ? quadhsm_sign : quadhsm_encrypt)(
              token, key, use.mechanism, use.data, use.data_size, out, sizeof out, &size),
          1);
}

static void *call_singly(void *unused)
{
    while (!stopping) {
        call_once();
    }
    return unused;
}

static void *call_quietly(void *unused)
{
    while (!stopping) {
        uint64_t from_ns = clock_monotonic_ns();

        call_once();
        if (measuring) {
            samples_ms[sample_count++ % SAMPLES_MAX] =
                (double)(clock_monotonic_ns() - from_ns) / 1e6;
        }
        (void)poll(NULL, 0, QUIET_PAUSE_MS);
    }
    return unused;
}

static void *call_in_bulk(void *unused)
{
    struct quadhsm_item items[ITEMS];
    uint8_t out[OUT_SIZE]; /* the results are thrown away */

    while (!stopping) {
        for (size_t i = 0; i < ITEMS; i++) {
            items[i] =
                (struct quadhsm_item){.use = use, .key = key, .out = out, .room = sizeof out};
        }
        count(quadhsm_use_many(token, items, ITEMS), ITEMS);
    }
    return unused;
}

static void *call_by_queue(void *unused)
{
    const struct quadhsm_call call = {.use = use, .key = key};
    struct quadhsm_result *results[CAPACITY];
    struct quadhsm_queue *queue;
    size_t pending = 0, taken;
    uint64_t id;

    need(quadhsm_queue_open(token, CAPACITY, &queue), "queue");
    while (!stopping || pending > 0) {
        for (; !stopping && pending < CAPACITY; pending++) {
            need(quadhsm_submit(queue, &call, &id), "submit");
        }
        (void)poll(&(struct pollfd){.fd = quadhsm_queue_fd(queue), .events = POLLIN}, 1, -1);
        need(quadhsm_collect(queue, results, CAPACITY, &taken), "collect");
        for (size_t i = 0; i < taken; i++, pending--) {
            count(results[i]->error, 1);
            quadhsm_result_free(results[i]);
        }
    }
    quadhsm_queue_close(queue);
    return unused;
}

static const struct way {
    const char *name;
    void *(*call)(void *unused);
} ways[] = {{"bulk", call_in_bulk},
            {"single", call_singly},
            {"queue", call_by_queue},
            {"quiet", call_quietly}};

/* Returns operations a second. */
static double measure(const struct way *way, unsigned threads, int duration_ms)
{
    pthread_t ids[THREADS_MAX];
    unsigned long before;
    uint64_t from_ns;
    double rate;

    for (unsigned i = 0; i < threads; i++) {
        need(pthread_create(&ids[i], NULL, way->call, NULL) == 0 ? 0 : QUADHSM_ESYSTEM, "thread");
    }
    (void)poll(NULL, 0, WARM_UP_MS);
    measuring = true;
    before = done;
    from_ns = clock_monotonic_ns();
    (void)poll(NULL, 0, duration_ms);
    rate = (double)(done - before) * 1e9 / (double)(clock_monotonic_ns() - from_ns);
    stopping = true;
    for (unsigned i = 0; i < threads; i++) {
        (void)pthread_join(ids[i], NULL);
    }
    return rate;
}

static int compare(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;

    return a < b ? -1 : a > b;
}

static void print(double rate)
{
    unsigned samples = sample_count < SAMPLES_MAX ? sample_count : SAMPLES_MAX;

    (void)printf("%.0f %lu %lu", rate, (unsigned long)done, (unsigned long)failed);
    if (samples > 0) {
        qsort(samples_ms, samples, sizeof *samples_ms, compare);
        (void)printf(" %.2f", samples_ms[samples * 99u / 100u]);
    }
    (void)printf("\n");
}

int main(int argc, char **argv)
{
    static const uint8_t data[DATA_SIZE] = {1}, iv[12] = {1};
    static struct quadhsm_mechanism mechanism;
    unsigned long threads = argc == 8 ? strtoul(argv[6], NULL, 10) : 0;
    const struct kind *kind = NULL;
    const struct way *way = NULL;
    struct quadhsm *handle;

    for (size_t i = 0; threads > 0 && i < sizeof kinds / sizeof kinds[0]; i++) {
        kind = strcmp(kinds[i].label, argv[4]) == 0 ? &kinds[i] : kind;
    }
    for (size_t i = 0; threads > 0 && i < sizeof ways / sizeof ways[0]; i++) {
        way = strcmp(ways[i].name, argv[5]) == 0 ? &ways[i] : way;
    }
    if (kind == NULL || way == NULL || threads > THREADS_MAX) {
        (void)fprintf(stderr, "usage: qh-bench-flood PARTITION USER PIN ec|ed|hmac|aes "
                              "bulk|single|queue|quiet THREADS MILLISECONDS\n");
        return 2;
    }
    mechanism = kind->mechanism == QUADHSM_CKM_AES_GCM
                    ? quadhsm_mechanism_gcm(iv, sizeof iv, NULL, 0)
                    : quadhsm_mechanism_of(kind->mechanism);
    use = (struct quadhsm_use){
        .kind = kind->use, .mechanism = &mechanism, .data = data, .data_size = kind->data_size};
    need(quadhsm_open(NULL, &handle), "open");
    need(quadhsm_token_open_name(handle, argv[1], &token), "partition");
    need(quadhsm_login_user(token, QUADHSM_CU, argv[2], argv[3], strlen(argv[3])), "login");
    need(quadhsm_find_key(token, kind->class, kind->label, &key), kind->label);
    print(measure(way, (unsigned)threads, (int)strtol(argv[7], NULL, 10)));
    quadhsm_object_free(key);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
