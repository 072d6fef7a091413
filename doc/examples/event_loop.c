/* Signs numbered tickets with an RSA key of a Quadhsm cluster, in a libuv loop that never blocks.
 *
 *   cc -o event_loop event_loop.c $(pkg-config --cflags --libs quadhsm libuv)
 *   QUADHSM_PIN=... ./event_loop PARTITION NAME COUNT
 *
 * Each line of the output has a ticket's number, the node, and the signature of "ticket NUMBER".
 * After SIGTERM the program only waits for the tickets that it has submitted. The PIN is that of
 * cu. It is taken from the environment to keep the example short. */
#include <quadhsm_queue.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define CAPACITY 512 /* at least twice the rate times the round trip */
#define RESULTS_AT_ONCE 64

struct signer {
    struct quadhsm_queue *queue;
    const char *name;
    uintptr_t wanted, submitted, collected;
    bool failed;
    uv_poll_t results;
    uv_signal_t signal;
};

static void fail(struct signer *signer, int error, const char *detail)
{
    fprintf(stderr, "%s. %s\n", quadhsm_error_message(error), detail);
    signer->failed = true;
    signer->wanted = signer->submitted;
}

/* The library copies the call, so its data can be on the stack. */
static int submit_ticket(struct signer *signer, uintptr_t number)
{
    const struct quadhsm_mechanism rsa = quadhsm_mechanism_of(QUADHSM_CKM_SHA256_RSA_PKCS);
    char text[32];
    const struct quadhsm_call call = {
        .use = {.kind = QUADHSM_SIGN,
                .name = signer->name,
                .mechanism = &rsa,
                .data = text,
                .data_size = (size_t)snprintf(text, sizeof text, "ticket %zu", (size_t)number)},
        .timeout_ms = 30000,
        .user_data = (void *)number, /* A server would point to its caller's request. */
    };

    return quadhsm_submit(signer->queue, &call, NULL);
}

/* The loop ends when its handles are closed. */
static void stop(struct signer *signer)
{
    uv_close((uv_handle_t *)&signer->results, NULL);
    uv_close((uv_handle_t *)&signer->signal, NULL);
}

static void fill_queue(struct signer *signer)
{
    while (signer->submitted < signer->wanted) {
        int error = submit_ticket(signer, signer->submitted);

        if (error == QUADHSM_OK) {
            signer->submitted++;
        } else if (error == QUADHSM_EBUSY) {
            break; /* A server would stop reading requests until results have come. */
        } else {
            fail(signer, error, quadhsm_error_detail());
        }
    }
    if (signer->collected == signer->wanted) {
        stop(signer);
    }
}

static void print_signature(const struct quadhsm_result *result)
{
    const unsigned char *signature = result->out;

    printf("%zu %s ", (size_t)(uintptr_t)result->user_data, result->node);
    for (size_t i = 0; i < result->used.size; i++) {
        printf("%02x", signature[i]);
    }
    printf("\n");
}

/* The descriptor stays readable if results are left, so other events get their turn in between. */
static void on_results(uv_poll_t *poll, int status, int events)
{
    struct signer *signer = poll->loop->data;
    struct quadhsm_result *results[RESULTS_AT_ONCE];
    size_t count;
    int error = status < 0 ? QUADHSM_ESYSTEM
                           : quadhsm_collect(signer->queue, results, RESULTS_AT_ONCE, &count);

    (void)events;
    if (error != QUADHSM_OK) {
        fail(signer, error, status < 0 ? uv_strerror(status) : quadhsm_error_detail());
        stop(signer);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (results[i]->error == QUADHSM_OK) {
            print_signature(results[i]);
        } else {
            fail(signer, results[i]->error, results[i]->detail);
        }
        quadhsm_result_free(results[i]);
    }
    signer->collected += count;
    fill_queue(signer);
}

static void on_signal(uv_signal_t *signal, int number)
{
    struct signer *signer = signal->loop->data;

    (void)number;
    signer->wanted = signer->submitted;
}

static void need(int status)
{
    if (status < 0) {
        fprintf(stderr, "libuv: %s\n", uv_strerror(status));
        exit(EXIT_FAILURE);
    }
}

static void run_loop(struct signer *signer)
{
    uv_loop_t loop = {.data = signer};

    need(uv_loop_init(&loop));
    need(uv_poll_init_socket(&loop, &signer->results, quadhsm_queue_fd(signer->queue)));
    need(uv_poll_start(&signer->results, UV_READABLE, on_results));
    need(uv_signal_init(&loop, &signer->signal));
    need(uv_signal_start(&signer->signal, on_signal, SIGTERM));
    fill_queue(signer);
    need(uv_run(&loop, UV_RUN_DEFAULT));
    need(uv_loop_close(&loop));
}

int main(int argc, char **argv)
{
    const char *pin = getenv("QUADHSM_PIN");
    struct quadhsm *handle = NULL;
    struct quadhsm_token *token = NULL;
    struct signer signer = {0};
    int error;

    if (argc != 4 || pin == NULL || strspn(argv[3], "0123456789") != strlen(argv[3])) {
        fprintf(stderr, "usage: QUADHSM_PIN=... %s PARTITION NAME COUNT\n", argv[0]);
        return EXIT_FAILURE;
    }
    signer.name = argv[2];
    signer.wanted = strtoul(argv[3], NULL, 10);

    /* Connecting and logging in block, so they come before the loop. */
    error = quadhsm_open(NULL, &handle);
    if (error == QUADHSM_OK) {
        error = quadhsm_token_open_name(handle, argv[1], &token);
    }
    if (error == QUADHSM_OK) {
        error = quadhsm_login(token, QUADHSM_CU, pin, strlen(pin));
    }
    if (error == QUADHSM_OK) {
        error = quadhsm_queue_open(token, CAPACITY, &signer.queue);
    }
    if (error == QUADHSM_OK) {
        run_loop(&signer);
    } else {
        fail(&signer, error, quadhsm_error_detail());
    }
    quadhsm_queue_close(signer.queue);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return signer.failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
