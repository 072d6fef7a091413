/* Measures how much of a node's memory each idle client connection costs.
 *
 *   qh-bench-clients --address IP:PORT --ca FILE --certificate FILE --key FILE --pid PID --count N
 *
 * Opens N connections with that certificate, one after the other, and has each of them answered
 * once. Prints the growth of the node's resident memory, right then and when nothing has happened
 * for REST_MS. Exit status 0 if all connections are still usable at the end. */
#include <arpa/inet.h>
#include <getopt.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/secret.h"
#include "client/net/probe_channel.h"
#include "client/net/tls.h"
#include "wire/frame.h"

#define ANSWER_MS 10000u
#define REST_MS 3000u /* a node frees what a connection does not need after a second */

struct options {
    const char *address, *ca, *certificate, *key, *pid;
    unsigned count;
};

static void need(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-bench-clients: %s\n", what);
        exit(1);
    }
}

static unsigned long memory_kib(const char *pid)
{
    unsigned long kib = 0;
    char path[64], line[256];
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%s/status", pid);
    file = fopen(path, "re");
    need(file != NULL, "there is no process with this id");
    while (fgets(line, sizeof line, file) != NULL) {
        (void)sscanf(line, "VmRSS: %lu", &kib);
    }
    (void)fclose(file);
    return kib;
}

static void set_address(struct channel_target *target, const char *text)
{
    char host[INET_ADDRSTRLEN] = "";
    unsigned port = 0;

    need(sscanf(text, "%15[0-9.]:%u", host, &port) == 2 && port > 0 && port <= UINT16_MAX &&
             socket_address_parse(host, (uint16_t)port, &target->address),
         "the address is not IP:PORT");
}

/* Send a ping and wait for its answer. */
static void ask(struct probe_channel *connection, uint64_t id)
{
    uint64_t until_ms = clock_monotonic_ms() + ANSWER_MS;
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Ping ping = QUADHSM__PING__INIT;
    enum probe_channel_state state;
    struct buffer frame;

    request.id = id;
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    need(wire_pack(&request.base, &frame) == QH_OK, "no memory");
    probe_channel_submit(connection, frame, id);
    while ((state = probe_channel_step(connection)) != PROBE_CHANNEL_ANSWERED) {
        need(state != PROBE_CHANNEL_FAILED, channel_error_text(probe_channel_channel(connection)));
        need(clock_monotonic_ms() < until_ms, "the node does not answer");
        (void)socket_poll_one(channel_fd(probe_channel_channel(connection)),
                              probe_channel_events(connection), 100);
    }
    wire_message_free(&probe_channel_take(connection)->base);
}

static void measure(const struct options *options, const struct channel_target *target)
{
    struct probe_channel **all = calloc(options->count, sizeof(struct connection *));
    const struct timespec rest = {.tv_sec = REST_MS / 1000};
    unsigned long before, busy, idle;

    need(all != NULL, "no memory");
    before = memory_kib(options->pid);
    for (unsigned i = 0; i < options->count; i++) {
        struct channel *channel;

        need(channel_open(target, &channel) == QH_OK &&
                 probe_channel_new(channel, &all[i]) == QH_OK,
             "cannot connect");
        ask(all[i], 1);
    }
    busy = memory_kib(options->pid);
    (void)nanosleep(&rest, NULL);
    idle = memory_kib(options->pid);
    for (unsigned i = 0; i < options->count; i++) {
        ask(all[i], 2);
        probe_channel_close(all[i]);
    }
    (void)printf("%u connected clients: %.1f KiB each, %.1f KiB after %u s without a request\n",
                 options->count, (double)(busy - before) / options->count,
                 (double)(idle - before) / options->count, REST_MS / 1000);
    free(all);
}

static struct options parse(int argc, char **argv)
{
    static const struct option names[] = {
        {"address", required_argument, NULL, 'a'},
        {"ca", required_argument, NULL, 'A'},
        {"certificate", required_argument, NULL, 'c'},
        {"key", required_argument, NULL, 'k'},
        {"pid", required_argument, NULL, 'p'},
        {"count", required_argument, NULL, 'n'},
        {NULL, 0, NULL, 0},
    };
    struct options options = {0};
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        switch (option) {
        case 'a':
            options.address = optarg;
            break;
        case 'A':
            options.ca = optarg;
            break;
        case 'c':
            options.certificate = optarg;
            break;
        case 'k':
            options.key = optarg;
            break;
        case 'p':
            options.pid = optarg;
            break;
        case 'n':
            options.count = (unsigned)strtoul(optarg, NULL, 10);
            break;
        default:
            exit(2);
        }
    }
    need(options.address != NULL && options.ca != NULL && options.certificate != NULL &&
             options.key != NULL && options.pid != NULL && options.count > 0,
         "usage: qh-bench-clients --address IP:PORT --ca FILE --certificate FILE --key FILE --pid "
         "PID "
         "--count N");
    return options;
}

int main(int argc, char **argv)
{
    struct options options = parse(argc, argv);
    struct channel_target target = {.context = NULL};
    char text[CLIENT_TLS_TEXT_ROOM] = "";

    need(secret_setup() == QH_OK, "libsodium does not start");
    set_address(&target, options.address);
    need(client_tls_context_new(options.ca, options.certificate, options.key, text,
                                &target.context) == QH_OK,
         text);
    measure(&options, &target);
    SSL_CTX_free(target.context);
    return 0;
}
