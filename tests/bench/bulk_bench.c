/* Measures quadhsm_use_many() from one thread, beside single calls from one thread and from many.
 * The three take turns, and each rate is the median of the rounds. run-bulk.sh starts the node and
 * makes the keys.
 *
 *   qh-bench-bulk PARTITION PIN [ROUNDS [ROW]] */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "client/quadhsm.h"

#define THREADS 32u
#define ITEMS 1024u /* in one call */
#define DATA_SIZE 1024u
#define ROUND_NS 500000000u
#define ROUNDS_MAX 64u

struct row {
    const char *title, *label;
    uint64_t class, mechanism;
    enum quadhsm_use_kind kind;
    size_t data_size;
};

static const struct row rows[] = {
    {"AES-256-GCM 1 KiB", "aes", QUADHSM_CKO_SECRET_KEY, QUADHSM_CKM_AES_GCM, QUADHSM_ENCRYPT,
     DATA_SIZE},
    {"HMAC-SHA256 1 KiB", "hmac", QUADHSM_CKO_SECRET_KEY, QUADHSM_CKM_SHA256_HMAC, QUADHSM_SIGN,
     DATA_SIZE},
    {"P-256 sign", "ec", QUADHSM_CKO_PRIVATE_KEY, QUADHSM_CKM_ECDSA, QUADHSM_SIGN, 32},
    {"RSA-2048 sign", "rsa", QUADHSM_CKO_PRIVATE_KEY, QUADHSM_CKM_SHA256_RSA_PKCS, QUADHSM_SIGN,
     32},
};

struct load {
    const struct row *row;
    const struct quadhsm_object *key;
    struct quadhsm_mechanism mechanism;
    uint64_t until_ns;
    unsigned long count;
};

static struct quadhsm_token *token;
static uint8_t data[ITEMS][DATA_SIZE];

static void need(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-bench-bulk: %s: %s. %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static void *call_singly(void *argument)
{
    struct load *load = argument;
    uint8_t out[DATA_SIZE + 16];
    size_t size;

    for (; clock_monotonic_ns() < load->until_ns; load->count++) {
        need((load->row->kind == QUADHSM_SIGN ? quadhsm_sign : quadhsm_encrypt)(
                 token, load->key, &load->mechanism, data[load->count % ITEMS],
                 load->row->data_size, out, sizeof out, &size),
             load->row->title);
    }
    return NULL;
}

static void *call_in_bulk(void *argument)
{
    static struct quadhsm_item items[ITEMS];
    static uint8_t out[ITEMS][DATA_SIZE + 16];
    struct load *load = argument;

    for (; clock_monotonic_ns() < load->until_ns; load->count += ITEMS) {
        for (size_t i = 0; i < ITEMS; i++) {
            items[i] = (struct quadhsm_item){.use = {.kind = load->row->kind,
                                                     .mechanism = &load->mechanism,
                                                     .data = data[i],
                                                     .data_size = load->row->data_size},
                                             .key = load->key,
                                             .out = out[i],
                                             .room = sizeof out[i]};
        }
        need(quadhsm_use_many(token, items, ITEMS), load->row->title);
    }
    return NULL;
}

/* Returns operations a second. */
static double measure(const struct load *pattern, void *(*call)(void *), unsigned threads)
{
    uint64_t from_ns = clock_monotonic_ns();
    struct load loads[THREADS];
    pthread_t ids[THREADS];
    unsigned long count = 0;

    for (unsigned i = 0; i < threads; i++) {
        loads[i] = *pattern;
        loads[i].until_ns = from_ns + ROUND_NS;
        need(pthread_create(&ids[i], NULL, call, &loads[i]) == 0 ? 0 : QUADHSM_ESYSTEM, "thread");
    }
    for (unsigned i = 0; i < threads; i++) {
        (void)pthread_join(ids[i], NULL);
        count += loads[i].count;
    }
    return (double)count * 1e9 / (double)(clock_monotonic_ns() - from_ns);
}

static int compare(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;

    return a < b ? -1 : a > b;
}

static double median(double *rates, unsigned count)
{
    qsort(rates, count, sizeof *rates, compare);
    return rates[count / 2];
}

static void run_row(const struct row *row, unsigned rounds)
{
    static const uint8_t iv[12] = {1}; /* the ciphertexts are thrown away */
    double one[ROUNDS_MAX], many[ROUNDS_MAX], bulk[ROUNDS_MAX];
    struct quadhsm_object *key;
    struct load load = {.row = row, .mechanism = quadhsm_mechanism_of(row->mechanism)};

    need(quadhsm_find_key(token, row->class, row->label, &key), row->label);
    load.key = key;
    if (row->mechanism == QUADHSM_CKM_AES_GCM) {
        load.mechanism = quadhsm_mechanism_gcm(iv, sizeof iv, NULL, 0);
    }
    for (unsigned i = 0; i < rounds; i++) {
        one[i] = measure(&load, call_singly, 1);
        many[i] = measure(&load, call_singly, THREADS);
        bulk[i] = measure(&load, call_in_bulk, 1);
    }
    (void)printf("%-20s %10.0f %11.0f %10.0f %12.2f %14.2f\n", row->title, median(one, rounds),
                 median(many, rounds), median(bulk, rounds),
                 median(bulk, rounds) / median(one, rounds),
                 median(bulk, rounds) / median(many, rounds));
    (void)fflush(stdout);
    quadhsm_object_free(key);
}

int main(int argc, char **argv)
{
    unsigned long rounds = argc > 3 ? strtoul(argv[3], NULL, 10) : 5;
    struct quadhsm *handle;

    if (argc < 3 || rounds == 0 || rounds > ROUNDS_MAX) {
        (void)fprintf(stderr, "usage: qh-bench-bulk PARTITION PIN [ROUNDS [ROW]]\n");
        return 2;
    }
    memset(data, 'x', sizeof data);
    need(quadhsm_open(NULL, &handle), "open");
    need(quadhsm_token_open_name(handle, argv[1], &token), "partition");
    need(quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])), "login");
    (void)printf("%-20s %10s %11s %10s %12s %14s\n", "operations a second", "1 thread",
                 "32 threads", "in bulk", "to 1 thread", "to 32 threads");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (argc < 5 || strstr(rows[i].title, argv[4]) != NULL) {
            run_row(&rows[i], (unsigned)rounds);
        }
    }
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
