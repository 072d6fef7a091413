/* Creates many keys in a partition, and measures the time to find one of them.
 *
 *   qh-keys --partition NAME --pin-file FILE [--config FILE] --count N [--threads N]
 *   qh-keys ... --find N      find by label and by id among those that are there
 *   qh-keys ... --count N --data SIZE    data objects of SIZE bytes instead of keys
 *   qh-keys ... --count N --pairs        P-256 pairs instead of AES keys
 *   qh-keys ... --count N --first M      leave out the first M, which are there
 *   qh-keys ... --missing N   search for N keys that do not exist
 *   qh-keys ... --destroy     destroy all objects
 *   qh-keys ... --watch       make a key every 10 ms until SIGTERM, to see how long changes pause
 *
 * The keys are AES keys with the labels many-0, many-1, ... and their number as CKA_ID. Exit status
 * 0 if each was made, or found exactly once. */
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
#include "base/cryptoki.h"
#include "base/limits.h"
#include "client/quadhsm.h"

#define THREADS_MAX 32u
#define FINDS 400u
#define WATCH_PAUSE_NS 10000000

struct options {
    const char *config, *partition, *pin_file;
    unsigned count, threads, find, data_size, first, missing;
    bool watch, pairs, destroy;
};

static struct quadhsm_token *token;
static struct options options = {.threads = 8};
static _Atomic unsigned next_key;
static _Atomic unsigned failures;
static _Atomic uint64_t slowest_ns;

static void need(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-keys: %s: %s: %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(1);
    }
}

static void id_of(unsigned number, uint8_t ret_id[4])
{
    for (unsigned i = 0; i < 4; i++) {
        ret_id[i] = (uint8_t)(number >> (24 - 8 * i));
    }
}

static int make_data(unsigned number)
{
    static const uint8_t yes = 1;
    static const uint8_t class[8] = {CKO_DATA};
    static const uint8_t value[ATTRIBUTE_SIZE_MAX];
    struct quadhsm_object *object = NULL;
    char label[32];
    int error;

    (void)snprintf(label, sizeof label, "data-%u", number);
    error =
        quadhsm_create(token,
                       (const struct quadhsm_attribute[]){{CKA_CLASS, class, sizeof class},
                                                          {CKA_TOKEN, &yes, 1},
                                                          {CKA_LABEL, label, strlen(label)},
                                                          {CKA_VALUE, value, options.data_size}},
                       4, &object);
    quadhsm_object_free(object);
    return error;
}

static int make_key(unsigned number)
{
    static const uint8_t yes = 1;
    static const uint8_t size[8] = {16};
    const struct quadhsm_mechanism mechanism = {.type = CKM_AES_KEY_GEN};
    struct quadhsm_object *key = NULL;
    char label[32];
    uint8_t id[4];
    int error;

    (void)snprintf(label, sizeof label, "many-%u", number);
    id_of(number, id);
    error = quadhsm_generate(token, &mechanism,
                             (const struct quadhsm_attribute[]){{CKA_TOKEN, &yes, 1},
                                                                {CKA_VALUE_LEN, size, sizeof size},
                                                                {CKA_LABEL, label, strlen(label)},
                                                                {CKA_ID, id, sizeof id}},
                             4, &key);
    quadhsm_object_free(key);
    return error;
}

static int make_pair(unsigned number)
{
    static const uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    static const uint8_t yes = 1;
    const struct quadhsm_mechanism mechanism = {.type = CKM_EC_KEY_PAIR_GEN};
    struct quadhsm_object *public_key = NULL, *private_key = NULL;
    char label[32];
    int length = snprintf(label, sizeof label, "pair-%u", number);
    const struct quadhsm_attribute attributes[] = {{CKA_TOKEN, &yes, 1},
                                                   {CKA_LABEL, label, (size_t)length},
                                                   {CKA_EC_PARAMS, p256, sizeof p256}};
    int error = quadhsm_generate_pair(token, &mechanism, attributes, 3, attributes, 2, &public_key,
                                      &private_key);

    quadhsm_object_free(public_key);
    quadhsm_object_free(private_key);
    return error;
}

static int make_object(unsigned number)
{
    if (options.pairs) {
        return make_pair(number);
    }
    return options.data_size > 0 ? make_data(number) : make_key(number);
}

static void make_one(unsigned number)
{
    uint64_t from_ns = clock_monotonic_ns();
    uint64_t took_ns, before_ns;

    if (make_object(number) != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-keys: object %u: %s\n", number, quadhsm_error_detail());
        atomic_fetch_add(&failures, 1);
    }
    took_ns = clock_monotonic_ns() - from_ns;
    before_ns = atomic_load(&slowest_ns);
    while (took_ns > before_ns && !atomic_compare_exchange_weak(&slowest_ns, &before_ns, took_ns)) {
    }
}

static void *make_keys(void *unused)
{
    unsigned number;

    while ((number = atomic_fetch_add(&next_key, 1)) < options.count) {
        make_one(number);
    }
    return unused;
}

static int tell_made(unsigned count, uint64_t from_ms)
{
    (void)printf("%u keys made in %" PRIu64 " ms, %u failed, the slowest in %" PRIu64 " ms\n",
                 count, clock_monotonic_ms() - from_ms, atomic_load(&failures),
                 atomic_load(&slowest_ns) / 1000000);
    return atomic_load(&failures) == 0 ? 0 : 1;
}

static int run_watch(void)
{
    const struct timespec pause = {.tv_nsec = WATCH_PAUSE_NS};
    uint64_t from_ms = clock_monotonic_ms();
    unsigned count = 0;
    sigset_t end;

    (void)sigemptyset(&end);
    (void)sigaddset(&end, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &end, NULL);
    (void)puts("watching");
    (void)fflush(stdout);
    do {
        make_one(count++);
    } while (sigtimedwait(&end, NULL, &pause) < 0);
    return tell_made(count, from_ms);
}

static int run_make(void)
{
    pthread_t threads[THREADS_MAX];
    uint64_t from_ms = clock_monotonic_ms();

    next_key = options.first;
    for (unsigned i = 0; i < options.threads; i++) {
        need(pthread_create(&threads[i], NULL, make_keys, NULL), "a thread");
    }
    for (unsigned i = 0; i < options.threads; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    return tell_made(options.count - options.first, from_ms);
}

static int compare_ns(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;

    return a < b ? -1 : a > b;
}

/* Return the median time to find one key, in ns. Each key must exist exactly once. */
static uint64_t measure_find(bool by_id)
{
    static uint64_t samples[FINDS];

    for (unsigned i = 0; i < FINDS; i++) {
        unsigned number = i * 7919u % options.find;
        struct quadhsm_object **list = NULL;
        size_t count = 0;
        char label[32];
        uint8_t id[4];
        uint64_t from = clock_monotonic_ns();

        (void)snprintf(label, sizeof label, "many-%u", number);
        id_of(number, id);
        need(quadhsm_find(token,
                          by_id
                              ? &(const struct quadhsm_attribute){CKA_ID, id, sizeof id}
                              : &(const struct quadhsm_attribute){CKA_LABEL, label, strlen(label)},
                          1, 0, &list, &count),
             "find");
        samples[i] = clock_monotonic_ns() - from;
        if (count != 1) {
            (void)printf("key %u was found %zu times\n", number, count);
            exit(1);
        }
        quadhsm_objects_free(list, count);
    }
    qsort(samples, FINDS, sizeof samples[0], compare_ns);
    return samples[FINDS / 2];
}

static int run_find(void)
{
    struct quadhsm_object **list = NULL;
    size_t count = 0;
    uint64_t from_ms = clock_monotonic_ms();

    need(quadhsm_find(token, NULL, 0, 0, &list, &count), "list");
    (void)printf("%zu objects listed in %" PRIu64 " ms\n", count, clock_monotonic_ms() - from_ms);
    quadhsm_objects_free(list, count);
    (void)printf("find by label: median %.3f ms\n", (double)measure_find(false) / 1e6);
    (void)printf("find by id:    median %.3f ms\n", (double)measure_find(true) / 1e6);
    return 0;
}

static int run_missing(void)
{
    size_t count = 0;

    for (unsigned i = 0; i < options.missing && count == 0; i++) {
        struct quadhsm_object **list = NULL;

        need(quadhsm_find(token, &(const struct quadhsm_attribute){CKA_LABEL, "missing", 7}, 1, 0,
                          &list, &count),
             "find");
        quadhsm_objects_free(list, count);
    }
    return count == 0 ? 0 : 1;
}

static int run_destroy(void)
{
    struct quadhsm_object **list = NULL;
    size_t count = 0;

    need(quadhsm_find(token, NULL, 0, 0, &list, &count), "list");
    for (size_t i = 0; i < count; i++) {
        need(quadhsm_destroy(token, list[i]->id), "destroy");
    }
    quadhsm_objects_free(list, count);
    return 0;
}

static int run(void)
{
    if (options.missing > 0) {
        return run_missing();
    }
    if (options.destroy) {
        return run_destroy();
    }
    return options.watch ? run_watch() : options.count > 0 ? run_make() : run_find();
}

static void check_options(void)
{
    int modes = (options.count > 0) + (options.find > 0) + (options.missing > 0) + options.watch +
                options.destroy;

    if (options.partition == NULL || options.pin_file == NULL || options.threads == 0 ||
        options.threads > THREADS_MAX || options.data_size > ATTRIBUTE_SIZE_MAX ||
        options.first > options.count || modes != 1) {
        (void)fprintf(stderr, "usage: qh-keys --partition NAME --pin-file FILE [--config FILE] "
                              "--count N [--first M] [--data SIZE | --pairs] [--threads 1..32] "
                              "| --find N | --missing N | --destroy | --watch\n");
        exit(2);
    }
}

static void parse(int argc, char **argv)
{
    static const struct option names[] = {
        {"config", required_argument, NULL, 'c'},
        {"partition", required_argument, NULL, 'p'},
        {"pin-file", required_argument, NULL, 'f'},
        {"count", required_argument, NULL, 'n'},
        {"threads", required_argument, NULL, 't'},
        {"find", required_argument, NULL, 'F'},
        {"data", required_argument, NULL, 'd'},
        {"first", required_argument, NULL, 'm'},
        {"watch", no_argument, NULL, 'w'},
        {"pairs", no_argument, NULL, 'P'},
        {"missing", required_argument, NULL, 'M'},
        {"destroy", no_argument, NULL, 'D'},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        switch (option) {
        case 'c':
            options.config = optarg;
            break;
        case 'p':
            options.partition = optarg;
            break;
        case 'f':
            options.pin_file = optarg;
            break;
        case 'n':
            options.count = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 't':
            options.threads = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'F':
            options.find = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'd':
            options.data_size = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'm':
            options.first = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'w':
            options.watch = true;
            break;
        case 'P':
            options.pairs = true;
            break;
        case 'M':
            options.missing = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'D':
            options.destroy = true;
            break;
        default:
            exit(2);
        }
    }
    check_options();
}

int main(int argc, char **argv)
{
    struct quadhsm *handle;
    char pin[256];
    size_t size;
    FILE *file;
    int status;

    parse(argc, argv);
    file = fopen(options.pin_file, "re");
    if (file == NULL) {
        perror(options.pin_file);
        return 2;
    }
    size = fread(pin, 1, sizeof pin, file);
    (void)fclose(file);
    size -= size > 0 && pin[size - 1] == '\n';
    need(quadhsm_open(options.config, &handle), "open");
    need(quadhsm_token_open_name(handle, options.partition, &token), "partition");
    need(quadhsm_login(token, QUADHSM_CO, pin, size), "login");
    status = run();
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return status;
}
