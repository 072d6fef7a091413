/* Measures what an application with a deadline notices when the node in use freezes.
 *
 *   qh-bench-freeze --pin-file FILE [--rate N] [--deadline MS] [--freezes N] NODE=PID...
 *
 * Threads sign at a steady rate with the P-256 key "key" of the partition "apps". The first run has
 * no faults, and shows what the machine itself adds. In the second run, the node that the handle
 * prefers gets SIGSTOP again and again. */
#include <getopt.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "client/quadhsm.h"

#define THREADS 100u
#define FROZEN_US 700000u
#define THAWED_US 1300000u
#define WARM_UP_US 2000000u
#define GOAL_MS 100u

static struct quadhsm *handle;
static struct quadhsm_token *token;
static struct quadhsm_object *key;
static char **nodes; /* NODE=PID, until NULL */
static uint64_t begun_ns, period_ns;
static _Atomic bool stopping;
static _Atomic uint64_t calls, failed, slow, slowest_ns;

static void need(bool good, const char *what)
{
    if (!good) {
        (void)fprintf(stderr, "qh-bench-freeze: %s: %s\n", what, quadhsm_error_detail());
        exit(1);
    }
}

static void sign(void)
{
    static const uint8_t digest[32] = {1, 2, 3};
    const struct quadhsm_mechanism mechanism = {.type = QUADHSM_CKM_ECDSA};
    uint64_t from_ns = clock_monotonic_ns();
    uint8_t signature[64];
    size_t size;
    int error = quadhsm_sign(token, key, &mechanism, digest, sizeof digest, signature,
                             sizeof signature, &size);
    uint64_t took_ns = clock_monotonic_ns() - from_ns;
    uint64_t known_ns = atomic_load(&slowest_ns);

    while (took_ns > known_ns && !atomic_compare_exchange_weak(&slowest_ns, &known_ns, took_ns)) {
    }
    atomic_fetch_add(&calls, 1);
    atomic_fetch_add(&failed, error != QUADHSM_OK);
    atomic_fetch_add(&slow, took_ns >= GOAL_MS * UINT64_C(1000000));
}

/* A thread that is late makes up for its calls, so a pause does not lower the rate. */
static void *sign_on(void *number)
{
    uint64_t due_ns = begun_ns + period_ns * (uintptr_t)number / THREADS;

    for (; !atomic_load(&stopping); due_ns += period_ns) {
        uint64_t now_ns = clock_monotonic_ns();

        if (now_ns < due_ns) {
            thread_sleep_us((due_ns - now_ns) / 1000u);
        }
        sign();
    }
    return NULL;
}

static pid_t node_in_use(void)
{
    struct quadhsm_endpoint *list;
    size_t count;
    pid_t pid = 0;

    need(quadhsm_endpoints(handle, false, &list, &count) == QUADHSM_OK, "the nodes");
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(list[i].node);

        for (char **node = nodes; *node != NULL && list[i].preferred; node++) {
            if (strncmp(*node, list[i].node, length) == 0 && (*node)[length] == '=') {
                pid = (pid_t)strtol(*node + length + 1, NULL, 10);
            }
        }
    }
    free(list);
    need(pid > 1, "the node in use has no NODE=PID");
    return pid;
}

static void measure(unsigned rounds, bool freeze)
{
    uint64_t from_ns = clock_monotonic_ns();

    calls = failed = slow = slowest_ns = 0;
    for (unsigned i = 0; i < rounds; i++) {
        pid_t pid = node_in_use();

        need(!freeze || kill(pid, SIGSTOP) == 0, "freezing the node");
        thread_sleep_us(FROZEN_US);
        need(!freeze || kill(pid, SIGCONT) == 0, "thawing the node");
        thread_sleep_us(THAWED_US);
    }
    (void)printf("%7u  %7.0f  %10.1f  %15" PRIu64 "  %6" PRIu64 "\n", freeze ? rounds : 0,
                 (double)calls * 1e9 / (double)(clock_monotonic_ns() - from_ns),
                 (double)slowest_ns / 1e6, atomic_load(&slow), atomic_load(&failed));
    (void)fflush(stdout);
}

static void open_key(const char *pin_file)
{
    FILE *file = fopen(pin_file, "r");
    char pin[256];
    size_t size;

    need(file != NULL, "the file with the PIN");
    size = fread(pin, 1, sizeof pin, file);
    (void)fclose(file);
    need(quadhsm_token_open_name(handle, "apps", &token) == QUADHSM_OK, "the partition");
    need(quadhsm_login(token, QUADHSM_CU, pin, size) == QUADHSM_OK, "the login");
    need(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, "key", &key) == QUADHSM_OK, "the key");
}

int main(int argc, char **argv)
{
    static const struct option long_options[] = {
        {"pin-file", required_argument, NULL, 'p'},
        {"rate", required_argument, NULL, 'r'},
        {"deadline", required_argument, NULL, 'd'},
        {"freezes", required_argument, NULL, 'f'},
        {NULL, 0, NULL, 0},
    };
    const char *values[128] = {['r'] = "1800", ['d'] = "200", ['f'] = "20"};
    pthread_t threads[THREADS];
    unsigned rate, deadline_ms, freezes;
    int option;

    while ((option = getopt_long(argc, argv, "", long_options, NULL)) > 0 && option != '?') {
        values[option] = optarg;
    }
    rate = (unsigned)strtoul(values['r'], NULL, 10);
    deadline_ms = (unsigned)strtoul(values['d'], NULL, 10);
    freezes = (unsigned)strtoul(values['f'], NULL, 10);
    nodes = argv + optind;
    need(option != '?' && values['p'] != NULL && rate > 0 && freezes > 0, "options");
    need(quadhsm_open(NULL, &handle) == QUADHSM_OK, "the configuration");
    need(quadhsm_set_deadline(handle, deadline_ms) == QUADHSM_OK, "the deadline");
    open_key(values['p']);
    begun_ns = clock_monotonic_ns();
    period_ns = UINT64_C(1000000000) * THREADS / rate;
    for (uintptr_t i = 0; i < THREADS; i++) {
        need(pthread_create(&threads[i], NULL, sign_on, (void *)i) == 0, "a thread");
    }
    thread_sleep_us(WARM_UP_US);
    (void)printf(
        "P-256 signatures with a deadline of %u ms; the goal for the slowest is under %u ms\n"
        "freezes  calls/s  slowest ms  calls over goal  failed\n",
        deadline_ms, GOAL_MS);
    measure(freezes, false);
    measure(freezes, true);
    atomic_store(&stopping, true);
    for (unsigned i = 0; i < THREADS; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    quadhsm_object_free(key);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
