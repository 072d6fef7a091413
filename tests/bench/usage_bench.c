/* Measures the cost of recording every use of a key. It compares RSA-2048 signatures in a partition
 * that records each use with those in a partition that records none, in turns on the same node.
 *
 *   qh-bench-uses --config FILE --pin-file FILE --pid PID [--threads N] [--seconds N] [--rounds N]
 *
 * The partitions are called "all" and "none". Their keys are named bench-uses and destroyed at the
 * end. Prints both rates, the node's processor time for a signature, and the ratios. */
#include <getopt.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "client/quadhsm.h"
#include "tests/bench/node_cpu.h"

#define THREADS_MAX 256u
#define ROUNDS_MAX 100u

struct side {
    const char *partition;
    struct quadhsm_token *token;
    struct quadhsm_object *key;
    double per_second[ROUNDS_MAX], node_us[ROUNDS_MAX];
};

struct options {
    const char *config, *pin_file, *pid;
    unsigned threads, seconds, rounds;
};

static void need(bool good, const char *what)
{
    if (!good) {
        (void)fprintf(stderr, "qh-bench-uses: %s: %s\n", what, quadhsm_error_detail());
        exit(1);
    }
}

/* ---- the load ---- */

static struct side *current;
static _Atomic bool stopping;
static _Atomic uint64_t signatures;

static void sleep_ms(unsigned ms)
{
    const struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};

    (void)nanosleep(&pause, NULL);
}

static void *sign_on(void *unused)
{
    static const uint8_t data[32] = {1, 2, 3};
    const struct quadhsm_mechanism mechanism = {.type = CKM_SHA256_RSA_PKCS};
    uint8_t signature[256];
    size_t size;

    while (!atomic_load(&stopping)) {
        need(quadhsm_sign(current->token, current->key, &mechanism, data, sizeof data, signature,
                          sizeof signature, &size) == QUADHSM_OK,
             "a signature");
        atomic_fetch_add(&signatures, 1);
    }
    return unused;
}

static void measure(struct side *side, const struct options *options, unsigned round)
{
    pthread_t threads[THREADS_MAX];
    uint64_t from_ns, until_ns, cpu_ns, count;

    current = side;
    atomic_store(&stopping, false);
    for (unsigned i = 0; i < options->threads; i++) {
        need(pthread_create(&threads[i], NULL, sign_on, NULL) == 0, "a thread");
    }
    sleep_ms(200); /* until all threads are working */
    from_ns = clock_monotonic_ns();
    cpu_ns = node_cpu_ns(options->pid);
    need(cpu_ns > 0, "no such node process");
    count = atomic_load(&signatures);
    sleep_ms(options->seconds * 1000);
    count = atomic_load(&signatures) - count;
    cpu_ns = node_cpu_ns(options->pid) - cpu_ns;
    until_ns = clock_monotonic_ns();
    atomic_store(&stopping, true);
    for (unsigned i = 0; i < options->threads; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    need(count > 0, "no signatures");
    side->per_second[round] = (double)count * 1e9 / (double)(until_ns - from_ns);
    side->node_us[round] = (double)cpu_ns / 1e3 / (double)count;
}

/* ---- the partitions ---- */

static void open_side(struct side *side, struct quadhsm *handle, const char *pin_file)
{
    static const uint8_t yes = 1, bits[8] = {0x00, 0x08};
    const struct quadhsm_attribute public_attributes[] = {
        {CKA_TOKEN, &yes, 1}, {CKA_MODULUS_BITS, bits, sizeof bits}, {CKA_LABEL, "bench-uses", 10}};
    const struct quadhsm_attribute private_attributes[] = {{CKA_TOKEN, &yes, 1},
                                                           {CKA_LABEL, "bench-uses", 10}};
    const struct quadhsm_mechanism mechanism = {.type = CKM_RSA_PKCS_KEY_PAIR_GEN};
    struct quadhsm_object *public_key = NULL;
    FILE *file = fopen(pin_file, "r");
    char pin[256];
    size_t size;

    need(file != NULL, "the file with the PIN");
    size = fread(pin, 1, sizeof pin, file);
    (void)fclose(file);
    need(quadhsm_token_open_name(handle, side->partition, &side->token) == QUADHSM_OK, "partition");
    need(quadhsm_login(side->token, QUADHSM_CO, pin, size) == QUADHSM_OK, "login");
    need(quadhsm_generate_pair(side->token, &mechanism, public_attributes, 3, private_attributes, 2,
                               &public_key, &side->key) == QUADHSM_OK,
         "making a key");
    need(quadhsm_destroy(side->token, public_key->id) == QUADHSM_OK, "destroying its public half");
    quadhsm_object_free(public_key);
}

static void close_side(struct side *side)
{
    need(quadhsm_destroy(side->token, side->key->id) == QUADHSM_OK, "destroying the key");
    quadhsm_object_free(side->key);
    quadhsm_token_close(side->token);
}

static int compare(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;

    return a < b ? -1 : a > b;
}

static double median(double *values, unsigned count)
{
    qsort(values, count, sizeof *values, compare);
    return count % 2 == 1 ? values[count / 2] : (values[count / 2 - 1] + values[count / 2]) / 2;
}

static void report(struct side *none, struct side *all, unsigned rounds)
{
    double rates[ROUNDS_MAX], costs[ROUNDS_MAX];

    for (unsigned i = 0; i < rounds; i++) {
        rates[i] = all->per_second[i] / none->per_second[i];
        costs[i] = all->node_us[i] / none->node_us[i];
    }
    (void)printf("RSA-2048, medians of %u rounds   signatures/s   node us each\n", rounds);
    (void)printf("uses are not recorded           %13.0f  %13.1f\n",
                 median(none->per_second, rounds), median(none->node_us, rounds));
    (void)printf("each use is recorded            %13.0f  %13.1f\n",
                 median(all->per_second, rounds), median(all->node_us, rounds));
    (void)printf("ratio, round by round           %13.3f  %13.3f\n", median(rates, rounds),
                 median(costs, rounds));
}

int main(int argc, char **argv)
{
    static const struct option long_options[] = {
        {"config", required_argument, NULL, 'c'},
        {"pin-file", required_argument, NULL, 'f'},
        {"pid", required_argument, NULL, 'p'},
        {"threads", required_argument, NULL, 't'},
        {"seconds", required_argument, NULL, 's'},
        {"rounds", required_argument, NULL, 'r'},
        {NULL, 0, NULL, 0},
    };
    static struct side none = {.partition = "none"}, all = {.partition = "all"};
    const char *values[128] = {['t'] = "192", ['s'] = "2", ['r'] = "9"};
    struct quadhsm *handle = NULL;
    struct options options;
    int option;

    while ((option = getopt_long(argc, argv, "", long_options, NULL)) > 0 && option < 128) {
        values[option] = optarg;
    }
    options = (struct options){.config = values['c'],
                               .pin_file = values['f'],
                               .pid = values['p'],
                               .threads = (unsigned)strtoul(values['t'], NULL, 10),
                               .seconds = (unsigned)strtoul(values['s'], NULL, 10),
                               .rounds = (unsigned)strtoul(values['r'], NULL, 10)};
    need(options.pin_file != NULL && options.pid != NULL && options.threads > 0 &&
             options.threads <= THREADS_MAX && options.seconds > 0 && options.rounds > 0 &&
             options.rounds <= ROUNDS_MAX,
         "options");
    need(quadhsm_open(options.config, &handle) == QUADHSM_OK, "the configuration");
    open_side(&none, handle, options.pin_file);
    open_side(&all, handle, options.pin_file);
    for (unsigned round = 0; round < options.rounds; round++) {
        measure(round % 2 == 0 ? &none : &all, &options, round);
        measure(round % 2 == 0 ? &all : &none, &options, round);
    }
    report(&none, &all, options.rounds);
    close_side(&none);
    close_side(&all);
    quadhsm_close(handle);
    return 0;
}
