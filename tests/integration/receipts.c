/* Signs continuously and keeps each receipt, until a file appears:
 *
 *   qh-receipts --partition NAME --pin-file FILE --label KEY --until FILE
 *               [--config FILE] [--threads N]
 *               [--save FILE]    the first receipt, and what was signed in FILE.data
 *
 * Prints a line for each signature that was acknowledged: the node, the number of the event in the
 * node's record, and the SHA-256 of the data, which is different each time. Exit status 0 if each
 * one had a receipt. */
#include <getopt.h>
#include <inttypes.h>
#include <pthread.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cryptoki.h"
#include "client/quadhsm.h"
#include "proto/audit.pb-c.h"

#define THREADS_MAX 32u
#define PAUSE_US 4000u /* leaves the processors to other scenarios */

static struct quadhsm_token *token;
static struct quadhsm_object *key;
static const char *until, *save;
static atomic_flag saved = ATOMIC_FLAG_INIT;
static _Atomic unsigned without, failed;

static void need(bool good, const char *what)
{
    if (!good) {
        (void)fprintf(stderr, "qh-receipts: %s: %s\n", what, quadhsm_error_detail());
        exit(1);
    }
}

static void write_file(const char *path, const char *suffix, const void *base, size_t size)
{
    char name[512];
    FILE *file;

    (void)snprintf(name, sizeof name, "%s%s", path, suffix);
    file = fopen(name, "w");
    need(file != NULL && fwrite(base, 1, size, file) == size && fclose(file) == 0, "a file");
}

/* Returns false if the answer had no receipt. */
static bool print_receipt(const uint8_t data[32])
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    Quadhsm__UseReceiptBody *body = NULL;
    Quadhsm__UseReceipt *receipt = NULL;
    Quadhsm__AuditEvent *event = NULL;
    char hex[2 * sizeof digest + 1];
    void *base;
    size_t size;
    bool good;

    if (quadhsm_take_receipt(&base, &size) != QUADHSM_OK) {
        return false;
    }
    if (save != NULL && !atomic_flag_test_and_set(&saved)) {
        write_file(save, "", base, size);
        write_file(save, ".data", data, 32);
    }
    receipt = quadhsm__use_receipt__unpack(NULL, size, base);
    free(base);
    need(receipt != NULL, "a receipt");
    body = quadhsm__use_receipt_body__unpack(NULL, receipt->body.len, receipt->body.data);
    need(body != NULL, "its body");
    event = quadhsm__audit_event__unpack(NULL, body->event.len, body->event.data);
    need(event != NULL, "its event");
    (void)crypto_hash_sha256(digest, data, 32);
    (void)sodium_bin2hex(hex, sizeof hex, digest, sizeof digest);
    good = event->digest.len == sizeof digest &&
           memcmp(event->digest.data, digest, sizeof digest) == 0;
    need(good, "a receipt is for other data");
    (void)printf("%s %" PRIu64 " %s\n", body->node, event->number, hex);
    quadhsm__audit_event__free_unpacked(event, NULL);
    quadhsm__use_receipt_body__free_unpacked(body, NULL);
    quadhsm__use_receipt__free_unpacked(receipt, NULL);
    return true;
}

static void *run(void *unused)
{
    const struct quadhsm_mechanism ecdsa = {.type = CKM_ECDSA};
    uint8_t data[32], signature[64];
    size_t size;

    while (access(until, F_OK) != 0) {
        randombytes_buf(data, sizeof data);
        quadhsm_want_receipt();
        if (quadhsm_sign(token, key, &ecdsa, data, sizeof data, signature, sizeof signature,
                         &size) != QUADHSM_OK) {
            atomic_fetch_add(&failed, 1);
        } else if (!print_receipt(data)) {
            atomic_fetch_add(&without, 1);
        }
        (void)usleep(PAUSE_US);
    }
    return unused;
}

static void log_in(struct quadhsm *handle, const char *partition, const char *pin_file)
{
    FILE *file = fopen(pin_file, "r");
    char pin[256];
    size_t size;

    need(file != NULL, "the file with the PIN");
    size = fread(pin, 1, sizeof pin, file);
    (void)fclose(file);
    need(quadhsm_token_open_name(handle, partition, &token) == QUADHSM_OK, "the partition");
    need(quadhsm_login(token, QUADHSM_CU, pin, size) == QUADHSM_OK, "the login");
}

int main(int argc, char **argv)
{
    static const struct option long_options[] = {
        {"partition", required_argument, NULL, 'p'}, {"pin-file", required_argument, NULL, 'f'},
        {"label", required_argument, NULL, 'l'},     {"until", required_argument, NULL, 'u'},
        {"config", required_argument, NULL, 'c'},    {"save", required_argument, NULL, 's'},
        {"threads", required_argument, NULL, 't'},   {NULL, 0, NULL, 0},
    };
    const char *values[128] = {['t'] = "4"};
    pthread_t threads[THREADS_MAX];
    struct quadhsm *handle;
    unsigned count;
    int option;

    while ((option = getopt_long(argc, argv, "", long_options, NULL)) > 0 && option < 128) {
        values[option] = optarg;
    }
    count = (unsigned)strtoul(values['t'], NULL, 10);
    until = values['u'];
    save = values['s'];
    need(values['p'] != NULL && values['f'] != NULL && values['l'] != NULL && until != NULL &&
             count > 0 && count <= THREADS_MAX && sodium_init() >= 0,
         "the options");
    need(quadhsm_open(values['c'], &handle) == QUADHSM_OK, "the configuration");
    log_in(handle, values['p'], values['f']);
    need(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, values['l'], &key) == QUADHSM_OK,
         "the key");
    for (unsigned i = 0; i < count; i++) {
        need(pthread_create(&threads[i], NULL, run, NULL) == 0, "a thread");
    }
    for (unsigned i = 0; i < count; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    (void)fprintf(stderr, "%u failed, %u without a receipt\n", failed, without);
    return without > 0;
}
