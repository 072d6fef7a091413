/* Uses calls that do not block at real nodes, for tests/operate/run-queue.sh.
 * Usage: qh-queue PARTITION PIN TEST, with one of these tests:
 *
 *   mixed              all kinds of uses and errors are under way at once
 *   sign LABEL COUNT   prints each result, and writes receipt-N and data-N
 *   fork               a child forks off while calls are under way
 *   pause              the process stands still for longer than its calls' limit
 *   pin                sets the same PIN again while a thread makes calls
 *   verify NAME        checks the output of doc/examples/event_loop.c */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/quadhsm_queue.h"

#define CALLS 200u
#define PAUSE_LIMIT_MS 8000u
#define EXPECT(condition) expect(condition, #condition, __LINE__)

static const struct quadhsm_mechanism rsa = {.type = QUADHSM_CKM_SHA256_RSA_PKCS};
static const struct quadhsm_mechanism ecdsa = {.type = QUADHSM_CKM_ECDSA_SHA256};
static const struct quadhsm_mechanism hmac = {.type = QUADHSM_CKM_SHA256_HMAC};
static const struct quadhsm_mechanism gcm = {
    .type = QUADHSM_CKM_AES_GCM, .iv_size = 12, .tag_bits = 128};
static struct quadhsm_token *token;
static struct quadhsm_queue *queue;
static struct quadhsm_result *results[CALLS];
static uint8_t data[1048576];

static void expect(bool holds, const char *condition, int line)
{
    if (!holds) {
        (void)fprintf(stderr, "line %d: not %s. %s\n", line, condition, quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

/* The call may borrow from the earlier result in its place. */
static void submit(size_t place, struct quadhsm_call call)
{
    call.user_data = &results[place];
    EXPECT(quadhsm_submit(queue, &call, NULL) == QUADHSM_OK);
    quadhsm_result_free(results[place]);
    results[place] = NULL;
}

static void collect(size_t wanted)
{
    for (size_t count; wanted > 0; wanted--) {
        struct quadhsm_result *result, **place;

        EXPECT(poll(&(struct pollfd){.fd = quadhsm_queue_fd(queue), .events = POLLIN}, 1, -1) == 1);
        EXPECT(quadhsm_collect(queue, &result, 1, &count) == QUADHSM_OK && count == 1);
        place = result->user_data;
        EXPECT(*place == NULL);
        *place = result;
        if (result->error != QUADHSM_OK) {
            (void)printf("failed: %s. %s\n", quadhsm_error_message(result->error), result->detail);
        }
    }
}

/* ---- mixed ---- */

/* The sizes go from nothing to the limit. */
static struct quadhsm_use mixed_use(size_t i)
{
    static const struct quadhsm_use uses[] = {
        {.kind = QUADHSM_ENCRYPT, .name = "aes", .mechanism = &gcm},
        {.kind = QUADHSM_SIGN, .name = "mac", .mechanism = &hmac},
        {.kind = QUADHSM_SIGN, .name = "ec", .mechanism = &ecdsa},
        {.kind = QUADHSM_SIGN, .name = "rsa", .mechanism = &rsa},
    };
    struct quadhsm_use use = uses[i % 4];

    use.data = data;
    use.data_size = i == 1 ? sizeof data : 2 * i * i;
    return use;
}

/* Every third call is spoiled, and every seventh wants a receipt for a key that does not exist. */
static int submit_reverse(size_t i)
{
    const struct quadhsm_result *result = results[i];
    struct quadhsm_use use = mixed_use(i);
    const bool spoiled = i % 3 == 2, decrypts = use.kind == QUADHSM_ENCRYPT;

    EXPECT(result->error == QUADHSM_OK && result->used.version == 1 && result->receipt == NULL);
    if (decrypts) {
        use.data = result->out;
        use.data_size = result->used.size;
    } else {
        use.signature = result->out;
        use.signature_size = result->used.size;
    }
    use.kind = decrypts ? QUADHSM_DECRYPT : QUADHSM_VERIFY;
    use.data_size -= spoiled;
    use.name = i % 7 == 6 ? "absent" : use.name;
    submit(i, (struct quadhsm_call){.use = use, .want_receipt = i % 7 == 6});
    if (i % 7 == 6) {
        return QUADHSM_ENOTFOUND;
    }
    return !spoiled ? QUADHSM_OK : decrypts ? QUADHSM_ECIPHERTEXT : QUADHSM_ESIGNATURE;
}

static void run_mixed(void)
{
    int errors[CALLS];

    for (size_t i = 0; i < CALLS; i++) {
        submit(i, (struct quadhsm_call){.use = mixed_use(i)});
    }
    collect(CALLS);
    for (size_t i = 0; i < CALLS; i++) {
        errors[i] = submit_reverse(i);
    }
    collect(CALLS);
    for (size_t i = 0; i < CALLS; i++) {
        EXPECT(results[i]->error == errors[i]);
        EXPECT((strstr(results[i]->detail, "absent") != NULL) == (errors[i] == QUADHSM_ENOTFOUND));
        if (errors[i] == QUADHSM_OK && mixed_use(i).kind == QUADHSM_ENCRYPT) {
            EXPECT(results[i]->used.size == mixed_use(i).data_size);
            EXPECT(memcmp(results[i]->out, data, results[i]->used.size) == 0);
        }
    }
}

/* ---- signatures ---- */

static void submit_signatures(struct quadhsm_call call, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char reference[32];

        (void)snprintf(reference, sizeof reference, "call-%zu", i);
        call.use.mechanism = &ecdsa;
        call.use.data = data + i;
        call.use.data_size = 32;
        call.reference = reference;
        submit(i, call);
    }
}

static void save(const char *prefix, size_t number, const void *base, size_t size)
{
    char path[64];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s-%zu", prefix, number);
    file = fopen(path, "wb");
    EXPECT(file != NULL && fwrite(base, size, 1, file) == 1 && fclose(file) == 0);
}

static void run_sign(const char *label, size_t count)
{
    struct quadhsm_object *key;

    EXPECT(count <= CALLS);
    EXPECT(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, label, &key) == QUADHSM_OK);
    submit_signatures((struct quadhsm_call){.key = key, .want_receipt = true}, count);
    quadhsm_object_free(key);
    collect(count);
    for (size_t i = 0; i < count; i++) {
        if (results[i]->error == QUADHSM_OK) {
            (void)puts("signed");
            save("receipt", i, results[i]->receipt, results[i]->receipt_size);
            save("data", i, data + i, 32);
        }
    }
}

static void expect_all_signed(void)
{
    collect(CALLS);
    for (size_t i = 0; i < CALLS; i++) {
        EXPECT(results[i]->error == QUADHSM_OK);
    }
}

static void run_fork(void)
{
    const struct quadhsm_call call = {.use.name = "ec"};
    size_t count;
    pid_t child;
    int status;

    submit_signatures(call, CALLS);
    child = fork();
    if (child == 0) {
        EXPECT(quadhsm_collect(queue, results, CALLS, &count) == QUADHSM_EINVAL);
        EXPECT(strstr(quadhsm_error_detail(), "parent") != NULL);
        quadhsm_queue_close(queue);
        EXPECT(quadhsm_queue_open(token, CALLS, &queue) == QUADHSM_OK);
        submit_signatures(call, CALLS);
        expect_all_signed();
        _exit(EXIT_SUCCESS);
    }
    EXPECT(waitpid(child, &status, 0) == child && status == 0);
    expect_all_signed();
}

static void run_pause(void)
{
    pid_t child;

    submit_signatures((struct quadhsm_call){.use.name = "ec", .timeout_ms = PAUSE_LIMIT_MS}, CALLS);
    child = fork();
    if (child == 0) {
        (void)kill(getppid(), SIGSTOP);
        (void)poll(NULL, 0, PAUSE_LIMIT_MS + 100);
        (void)kill(getppid(), SIGCONT);
        _exit(EXIT_SUCCESS);
    }
    EXPECT(waitpid(child, NULL, 0) == child);
    expect_all_signed();
}

static void *call_until(void *done)
{
    while (!atomic_load((atomic_bool *)done)) {
        submit_signatures((struct quadhsm_call){.use.name = "ec"}, 1);
        collect(1);
    }
    return NULL;
}

static void run_pin(const char *pin)
{
    atomic_bool done = false;
    pthread_t thread;

    EXPECT(pthread_create(&thread, NULL, call_until, &done) == 0);
    EXPECT(quadhsm_set_pin(token, QUADHSM_CU, pin, strlen(pin), pin, strlen(pin)) == QUADHSM_OK);
    atomic_store(&done, true);
    EXPECT(pthread_join(thread, NULL) == 0);
    submit_signatures((struct quadhsm_call){.use.name = "ec"}, CALLS);
    expect_all_signed();
}

/* The lines are sorted, so each ticket must come exactly once, in its place. */
static void run_verify(const char *name)
{
    char line[1024], text[32];
    uint8_t signature[256];
    size_t count = 0;

    for (; fgets(line, sizeof line, stdin) != NULL; count++) {
        const char *hex = strrchr(line, ' ');
        struct quadhsm_use use = {.kind = QUADHSM_VERIFY,
                                  .name = name,
                                  .mechanism = &rsa,
                                  .data = text,
                                  .signature = signature};
        struct quadhsm_used used;

        EXPECT(hex != NULL && strtoul(line, NULL, 10) == count);
        EXPECT(sodium_hex2bin(signature, sizeof signature, hex, strlen(hex), " \n",
                              &use.signature_size, NULL) == 0);
        use.data_size = (size_t)snprintf(text, sizeof text, "ticket %zu", count);
        EXPECT(quadhsm_use_name(token, &use, NULL, 0, &used) == QUADHSM_OK);
    }
    (void)printf("%zu valid\n", count);
}

int main(int argc, char **argv)
{
    struct quadhsm *handle;

    EXPECT(argc >= 4);
    EXPECT(quadhsm_open(NULL, &handle) == QUADHSM_OK);
    EXPECT(quadhsm_token_open_name(handle, argv[1], &token) == QUADHSM_OK);
    EXPECT(quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])) == QUADHSM_OK);
    EXPECT(quadhsm_queue_open(token, CALLS, &queue) == QUADHSM_OK);
    randombytes_buf(data, sizeof data);
    if (strcmp(argv[3], "mixed") == 0) {
        run_mixed();
    } else if (strcmp(argv[3], "fork") == 0) {
        run_fork();
    } else if (strcmp(argv[3], "pin") == 0) {
        run_pin(argv[2]);
    } else if (strcmp(argv[3], "pause") == 0) {
        run_pause();
    } else if (strcmp(argv[3], "sign") == 0 && argc == 6) {
        run_sign(argv[4], strtoul(argv[5], NULL, 10));
    } else {
        EXPECT(strcmp(argv[3], "verify") == 0 && argc == 5);
        run_verify(argv[4]);
    }
    quadhsm_queue_close(queue);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return EXIT_SUCCESS;
}
