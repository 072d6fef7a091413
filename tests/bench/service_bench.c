/* Measures key operations through the client library over mutual TLS: operations per second,
 * latency, and the node's processor time per operation. The last is compared with OpenSSL's time
 * for the same primitive in the same run. It needs a running node, which run-service.sh starts.
 *
 * The speed of a shared machine drifts, so the two sides take turns in ROUNDS rounds. Each figure
 * is the median of the rounds, and the ratio also has its range. --seconds is the node's time in
 * all.
 *
 *   qh-bench-service --config FILE --partition NAME --pin-file FILE --pid PID
 *                    [--threads N] [--seconds N] [--only ROW]
 *
 * --only names one row of the table, such as "P-256 key creation", or its beginning.
 * The keys it makes are named bench-... and destroyed at the end. */
#include <getopt.h>
#include <inttypes.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "client/quadhsm.h"
#include "tests/bench/node_cpu.h"
#include "tests/bench/timing.h"

#define ROUNDS 7u
#define REFERENCE_US 200000.0 /* of OpenSSL in each round */
#define THREADS_MAX 64u
#define SAMPLES_MAX (1u << 20)
#define DATA_SIZE 1024u

struct options {
    const char *config, *partition, *pin_file, *pid;
    const char *only; /* NULL: all rows */
    unsigned threads, seconds;
};

struct bench {
    struct quadhsm *handle;
    struct quadhsm_token *token;
    struct options options;
};

static void need(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-bench-service: %s: %s\n", what, quadhsm_error_detail());
        exit(1);
    }
}

/* ---- the OpenSSL reference, with cached contexts ---- */

typedef void (*reference_step)(void *context);

struct reference {
    EVP_PKEY_CTX *sign;
    EVP_CIPHER_CTX *cipher;
    reference_step step;
};

static void sign_step(void *data)
{
    static const uint8_t digest[32] = {1, 2, 3};
    struct reference *reference = data;
    uint8_t signature[512];
    size_t size = sizeof signature;

    need(EVP_PKEY_sign(reference->sign, signature, &size, digest, sizeof digest) == 1, "sign");
}

static void gcm_step(void *data)
{
    static uint8_t text[DATA_SIZE];
    static uint8_t out[DATA_SIZE];
    static const uint8_t iv[12] = {4};
    struct reference *reference = data;
    uint8_t tag[16];
    int size;

    need(EVP_EncryptInit_ex2(reference->cipher, NULL, NULL, iv, NULL) == 1 &&
             EVP_EncryptUpdate(reference->cipher, out, &size, text, sizeof text) == 1 &&
             EVP_EncryptFinal_ex(reference->cipher, out, &size) == 1 &&
             EVP_CIPHER_CTX_ctrl(reference->cipher, EVP_CTRL_AEAD_GET_TAG, sizeof tag, tag) == 1,
         "encrypt");
}

static void generate_step(void *data)
{
    (void)data;
    EVP_PKEY_free(EVP_EC_gen("P-256"));
}

/* Processor time of one step. It is a mean, as the node's is. */
static double measure_reference_us(struct reference *reference)
{
    double from_us = timing_cpu_us(), took_us;
    unsigned count = 0;

    do {
        for (unsigned i = 0; i < 16; i++, count++) {
            reference->step(reference);
        }
        took_us = timing_cpu_us() - from_us;
    } while (took_us < REFERENCE_US);
    return took_us / count;
}

/* Takes over @pkey. */
static struct reference sign_reference(EVP_PKEY *pkey, bool rsa)
{
    struct reference reference = {.step = sign_step, .sign = EVP_PKEY_CTX_new(pkey, NULL)};

    need(pkey != NULL && EVP_PKEY_sign_init(reference.sign) == 1, "OpenSSL's key");
    if (rsa) {
        need(EVP_PKEY_CTX_set_rsa_padding(reference.sign, RSA_PKCS1_PADDING) == 1 &&
                 EVP_PKEY_CTX_set_signature_md(reference.sign, EVP_sha256()) == 1,
             "OpenSSL's padding");
    }
    EVP_PKEY_free(pkey);
    return reference;
}

static struct reference gcm_reference(void)
{
    static const uint8_t key[32] = {9};
    struct reference reference = {.step = gcm_step, .cipher = EVP_CIPHER_CTX_new()};

    need(EVP_EncryptInit_ex2(reference.cipher, EVP_aes_256_gcm(), key, NULL, NULL) == 1,
         "OpenSSL's cipher");
    return reference;
}

/* ---- the load ---- */

enum kind { KIND_RSA, KIND_EC, KIND_GCM, KIND_CREATE, KINDS };
static const char *const kind_names[KINDS] = {"RSA-2048 sign", "P-256 sign", "AES-256-GCM 1 KiB",
                                              "P-256 key creation"};

struct load {
    struct bench *bench;
    enum kind kind;
    const struct quadhsm_object *key;
    uint64_t until_ns;
    uint32_t *latency_us; /* of each operation */
    unsigned count;
    unsigned failures;
};

static int make_ec(struct bench *bench, struct quadhsm_object **ret_private)
{
    static const uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    static const uint8_t yes = 1;
    const struct quadhsm_attribute public_attributes[] = {
        {CKA_TOKEN, &yes, 1}, {CKA_EC_PARAMS, p256, sizeof p256}, {CKA_LABEL, "bench-ec", 8}};
    const struct quadhsm_attribute private_attributes[] = {{CKA_TOKEN, &yes, 1},
                                                           {CKA_LABEL, "bench-ec", 8}};
    const struct quadhsm_mechanism mechanism = {.type = CKM_EC_KEY_PAIR_GEN};
    struct quadhsm_object *public_key = NULL;
    int err = quadhsm_generate_pair(bench->token, &mechanism, public_attributes, 3,
                                    private_attributes, 2, &public_key, ret_private);

    quadhsm_object_free(public_key);
    return err;
}

static int make_rsa(struct bench *bench, struct quadhsm_object **ret_private)
{
    static const uint8_t yes = 1;
    static const uint8_t bits[8] = {0x00, 0x08};
    const struct quadhsm_attribute public_attributes[] = {
        {CKA_TOKEN, &yes, 1}, {CKA_MODULUS_BITS, bits, sizeof bits}, {CKA_LABEL, "bench-rsa", 9}};
    const struct quadhsm_attribute private_attributes[] = {{CKA_TOKEN, &yes, 1},
                                                           {CKA_LABEL, "bench-rsa", 9}};
    const struct quadhsm_mechanism mechanism = {.type = CKM_RSA_PKCS_KEY_PAIR_GEN};
    struct quadhsm_object *public_key = NULL;
    int err = quadhsm_generate_pair(bench->token, &mechanism, public_attributes, 3,
                                    private_attributes, 2, &public_key, ret_private);

    quadhsm_object_free(public_key);
    return err;
}

static int make_aes(struct bench *bench, struct quadhsm_object **ret_key)
{
    static const uint8_t yes = 1;
    static const uint8_t size[8] = {32};
    const struct quadhsm_attribute attributes[] = {
        {CKA_TOKEN, &yes, 1}, {CKA_VALUE_LEN, size, sizeof size}, {CKA_LABEL, "bench-aes", 9}};
    const struct quadhsm_mechanism mechanism = {.type = CKM_AES_KEY_GEN};

    return quadhsm_generate(bench->token, &mechanism, attributes, 3, ret_key);
}

static int run_once(struct load *load)
{
    static const uint8_t digest[32] = {1, 2, 3};
    static const uint8_t text[DATA_SIZE];
    static const uint8_t iv[12] = {4};
    struct quadhsm_token *token = load->bench->token;
    uint8_t out[DATA_SIZE + 64];
    size_t size;

    switch (load->kind) {
    case KIND_RSA:
        return quadhsm_sign(token, load->key,
                            &(struct quadhsm_mechanism){.type = CKM_SHA256_RSA_PKCS}, digest,
                            sizeof digest, out, sizeof out, &size);
    case KIND_EC:
        return quadhsm_sign(token, load->key, &(struct quadhsm_mechanism){.type = CKM_ECDSA},
                            digest, sizeof digest, out, sizeof out, &size);
    case KIND_GCM:
        return quadhsm_encrypt(
            token, load->key,
            &(struct quadhsm_mechanism){
                .type = CKM_AES_GCM, .iv = iv, .iv_size = sizeof iv, .tag_bits = 128},
            text, sizeof text, out, sizeof out, &size);
    case KIND_CREATE: {
        struct quadhsm_object *key = NULL;
        int err = make_ec(load->bench, &key);

        quadhsm_object_free(key);
        return err;
    }
    case KINDS:
        break;
    }
    return QUADHSM_EINVAL;
}

static void *run_load(void *data)
{
    struct load *load = data;

    while (load->count < SAMPLES_MAX) {
        uint64_t from = clock_monotonic_ns();
        uint64_t until;

        if (from >= load->until_ns) {
            break;
        }
        if (run_once(load) != QUADHSM_OK) {
            load->failures++;
        }
        until = clock_monotonic_ns();
        load->latency_us[load->count++] = (uint32_t)((until - from) / 1000);
    }
    return NULL;
}

static int compare_samples(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left;
    uint32_t b = *(const uint32_t *)right;

    return a < b ? -1 : a > b;
}

struct result {
    double per_second, p50_us, p99_us, node_us;
    unsigned failures;
};

static struct result summarize(struct load *loads, unsigned threads, uint64_t elapsed_ns,
                               uint64_t cpu_ns)
{
    struct result result = {0};
    uint32_t *all;
    size_t count = 0;

    for (unsigned i = 0; i < threads; i++) {
        count += loads[i].count;
        result.failures += loads[i].failures;
    }
    need(count > 0, "no operation succeeded");
    all = calloc(count, sizeof *all);
    need(all != NULL, "memory");
    count = 0;
    for (unsigned i = 0; i < threads; i++) {
        memcpy(all + count, loads[i].latency_us, loads[i].count * sizeof *all);
        count += loads[i].count;
    }
    qsort(all, count, sizeof *all, compare_samples);
    result.per_second = (double)count * 1e9 / (double)elapsed_ns;
    result.p50_us = all[count / 2];
    result.p99_us = all[count * 99 / 100];
    result.node_us = (double)cpu_ns / 1000.0 / (double)count;
    free(all);
    return result;
}

static struct result measure(struct bench *bench, enum kind kind, const struct quadhsm_object *key,
                             unsigned threads)
{
    static struct load loads[THREADS_MAX];
    pthread_t ids[THREADS_MAX];
    uint64_t from_ns = clock_monotonic_ns();
    uint64_t cpu_ns = node_cpu_ns(bench->options.pid);
    struct result result;

    need(cpu_ns > 0, "no such node process");
    for (unsigned i = 0; i < threads; i++) {
        loads[i] =
            (struct load){.bench = bench,
                          .kind = kind,
                          .key = key,
                          .until_ns = from_ns + bench->options.seconds * 1000000000ull / ROUNDS,
                          .latency_us = calloc(SAMPLES_MAX, sizeof(uint32_t))};
        need(loads[i].latency_us != NULL, "memory");
        need(pthread_create(&ids[i], NULL, run_load, &loads[i]) == 0, "a thread");
    }
    for (unsigned i = 0; i < threads; i++) {
        (void)pthread_join(ids[i], NULL);
    }
    result = summarize(loads, threads, clock_monotonic_ns() - from_ns,
                       node_cpu_ns(bench->options.pid) - cpu_ns);
    for (unsigned i = 0; i < threads; i++) {
        free(loads[i].latency_us);
    }
    return result;
}

static void destroy_all(struct bench *bench, const char *label)
{
    const struct quadhsm_attribute attribute = {CKA_LABEL, label, strlen(label)};
    struct quadhsm_object **list = NULL;
    size_t count = 0;

    if (quadhsm_find(bench->token, &attribute, 1, 0, &list, &count) == QUADHSM_OK) {
        for (size_t i = 0; i < count; i++) {
            (void)quadhsm_destroy(bench->token, list[i]->id);
        }
        quadhsm_objects_free(list, count);
    }
}

static void run_row(struct bench *bench, enum kind kind, const struct quadhsm_object *key,
                    unsigned threads, struct reference *reference)
{
    double rates[ROUNDS], p50_us[ROUNDS], p99_us[ROUNDS], node_us[ROUNDS], openssl_us[ROUNDS];
    double ratios[ROUNDS], ratio;

    for (unsigned i = 0; i < ROUNDS; i++) {
        struct result result = measure(bench, kind, key, threads);

        need(result.failures == 0, "operations failed");
        rates[i] = result.per_second;
        p50_us[i] = result.p50_us;
        p99_us[i] = result.p99_us;
        node_us[i] = result.node_us;
        openssl_us[i] = measure_reference_us(reference);
        ratios[i] = node_us[i] / openssl_us[i];
    }
    ratio = timing_median(ratios, ROUNDS); /* this sorts them */
    (void)printf("%-20s %7u %10.0f %9.0f %9.0f %10.1f %10.1f %7.2f  %.2f-%.2f\n", kind_names[kind],
                 threads, timing_median(rates, ROUNDS), timing_median(p50_us, ROUNDS),
                 timing_median(p99_us, ROUNDS), timing_median(node_us, ROUNDS),
                 timing_median(openssl_us, ROUNDS), ratio, ratios[0], ratios[ROUNDS - 1]);
    (void)fflush(stdout);
}

static void run_bench(struct bench *bench)
{
    const char *only = bench->options.only;
    struct reference references[KINDS] = {
        [KIND_RSA] = sign_reference(EVP_RSA_gen(2048), true),
        [KIND_EC] = sign_reference(EVP_EC_gen("P-256"), false),
        [KIND_GCM] = gcm_reference(),
        [KIND_CREATE] = {.step = generate_step},
    };
    struct quadhsm_object *keys[KINDS] = {0};

    need(make_rsa(bench, &keys[KIND_RSA]) == QUADHSM_OK, "an RSA key");
    need(make_ec(bench, &keys[KIND_EC]) == QUADHSM_OK, "an EC key");
    need(make_aes(bench, &keys[KIND_GCM]) == QUADHSM_OK, "an AES key");
    (void)printf("%-20s %7s %10s %9s %9s %10s %10s %7s  range of %u rounds\n", "", "threads",
                 "ops/s", "p50 us", "p99 us", "node us/op", "openssl us", "ratio", ROUNDS);
    for (unsigned kind = 0; kind < KINDS; kind++) {
        if (only == NULL || strncmp(only, kind_names[kind], strlen(only)) == 0) {
            run_row(bench, (enum kind)kind, keys[kind], 1, &references[kind]);
            run_row(bench, (enum kind)kind, keys[kind], bench->options.threads, &references[kind]);
        }
        EVP_PKEY_CTX_free(references[kind].sign);
        EVP_CIPHER_CTX_free(references[kind].cipher);
        quadhsm_object_free(keys[kind]);
    }
    destroy_all(bench, "bench-rsa");
    destroy_all(bench, "bench-aes");
    destroy_all(bench, "bench-ec");
}

static void log_in(struct bench *bench)
{
    char pin[256];
    FILE *file = fopen(bench->options.pin_file, "re");
    size_t size;

    need(file != NULL, "the PIN's file cannot be read");
    size = fread(pin, 1, sizeof pin, file);
    (void)fclose(file);
    while (size > 0 && (pin[size - 1] == '\n' || pin[size - 1] == '\r')) {
        size--;
    }
    need(quadhsm_login(bench->token, QUADHSM_CO, pin, size) == QUADHSM_OK, "login");
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},   {"partition", required_argument, NULL, 'p'},
        {"pin-file", required_argument, NULL, 'f'}, {"pid", required_argument, NULL, 'i'},
        {"threads", required_argument, NULL, 't'},  {"seconds", required_argument, NULL, 's'},
        {"only", required_argument, NULL, 'o'},     {NULL, 0, NULL, 0},
    };
    struct bench bench = {.options = {.threads = 8, .seconds = 3}};
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        switch (option) {
        case 'c':
            bench.options.config = optarg;
            break;
        case 'p':
            bench.options.partition = optarg;
            break;
        case 'f':
            bench.options.pin_file = optarg;
            break;
        case 'i':
            bench.options.pid = optarg;
            break;
        case 't':
            bench.options.threads = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 's':
            bench.options.seconds = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'o':
            bench.options.only = optarg;
            break;
        default:
            return 2;
        }
    }
    if (bench.options.partition == NULL || bench.options.pin_file == NULL ||
        bench.options.pid == NULL || bench.options.threads == 0 ||
        bench.options.threads > THREADS_MAX || bench.options.seconds == 0) {
        (void)fprintf(stderr, "usage: qh-bench-service [--config FILE] --partition NAME --pin-file "
                              "FILE --pid PID [--threads 1..64] [--seconds N]\n");
        return 2;
    }
    need(quadhsm_open(bench.options.config, &bench.handle) == QUADHSM_OK, "open");
    need(quadhsm_token_open_name(bench.handle, bench.options.partition, &bench.token) == QUADHSM_OK,
         "partition");
    log_in(&bench);
    run_bench(&bench);
    quadhsm_token_close(bench.token);
    quadhsm_close(bench.handle);
    return 0;
}
