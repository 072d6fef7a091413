/* The server for probes. It keeps no connection, because strangers could otherwise hold all of
 * them, and the orchestrator would kill a sound node. The kernel hands over a connection only with
 * its first data, and that must have the request's first line. */
#include "node/life/probes.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/ip_socket.h"
#include "base/os/thread.h"
#include "base/resolver.h"
#include "node/life/founding.h"
#include "node/life/liveness.h"

#define BACKLOG 1024
#define STACK_SIZE (1u << 20)
#define SILENCE_S 5     /* The kernel keeps a connection without data for this long. */
#define SHORTAGE_MS 100 /* between two attempts to accept without a free descriptor */
#define REQUEST_ROOM 4096u

struct probe {
    const struct node *node;
    int listener;
};

const char *probes_strict_readiness(const struct node *node, uint64_t now_ms)
{
    const char *word = atomic_load(&node->probe_word);

    if (word == NULL) {
        return "starting";
    }
    if (liveness_is_stuck(node, now_ms)) {
        return "stuck";
    }
    return atomic_load(&node->control_blocked) ? "stalled" : word;
}

const char *probes_readiness(const struct node *node, uint64_t now_ms)
{
    const char *word = probes_strict_readiness(node, now_ms);

    return strcmp(word, PROBES_NO_PROGRESS) == 0 ? "ready" : word;
}

/* @target is the request after its method. A query beyond that of @path is ignored. */
static bool asks_for(const char *target, const char *path)
{
    size_t length = strlen(path);

    return strncmp(target, path, length) == 0 && strcspn(target + length, " ?&") == 0;
}

static void answer(const struct node *node, int fd, const char *request)
{
    bool head = strncmp(request, "HEAD ", 5) == 0;
    bool get = strncmp(request, "GET ", 4) == 0;
    const char *target = head || get ? strchr(request, ' ') + 1 : "";
    const char *status = "503 Service Unavailable", *word;
    char text[256], empty[sizeof "uninitialized " + FOUNDING_PROOF_ROOM] = "uninitialized ";
    int length;

    if (asks_for(target, "/livez")) {
        word = liveness_needs_restart(node, clock_monotonic_ms()) ? "stuck" : "alive";
    } else if (asks_for(target, "/readyz?strict")) {
        word = probes_strict_readiness(node, clock_monotonic_ms());
    } else if (asks_for(target, "/readyz")) {
        word = probes_readiness(node, clock_monotonic_ms());
    } else if (strncmp(target, "/empty?", 7) == 0) {
        word = probes_readiness(node, clock_monotonic_ms());
        if (strcmp(word, "uninitialized") == 0 &&
            founding_prove(target + 7, empty + strlen(empty))) {
            word = empty;
        }
    } else {
        status = "404 Not Found";
        word = "Use GET /livez or GET /readyz.";
    }
    if (strcmp(word, "alive") == 0 || strcmp(word, "ready") == 0) {
        status = "200 OK";
    }
    length = snprintf(text, sizeof text,
                      "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                      "Cache-Control: no-store\r\nConnection: close\r\n\r\n%s%s",
                      status, strlen(word) + 1, head ? "" : word, head ? "" : "\n");
    (void)send(fd, text, (size_t)length, MSG_NOSIGNAL);
}

static void *run(void *data)
{
    const struct probe *probe = data;

    thread_set_name("probe");
    for (;;) {
        char request[REQUEST_ROOM] = "";
        FD_SCOPED int fd = accept4(probe->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd < 0 && errno == EAGAIN) {
            (void)poll(&(struct pollfd){.fd = probe->listener, .events = POLLIN}, 1, -1);
        } else if (fd < 0) {
            (void)poll(NULL, 0, SHORTAGE_MS);
        } else if (recv(fd, request, sizeof request - 1, 0) > 0) {
            answer(probe->node, fd, request);
        }
    }
    return NULL;
}

QH_RESULT probes_start(const struct node *node)
{
    static struct probe probe;
    const struct config_address *address = &node->config->probe_listen;
    struct socket_address local;
    struct thread thread;
    const char *problem;
    enum qh_err err;

    if (address->host[0] == '\0') {
        return QH_OK;
    }
    problem = resolver_local(address->host, address->port, &local);
    probe.listener = problem == NULL ? ip_socket_listen(local.opaque, local.size, BACKLOG,
                                                        IP_SOCKET_BOTH_FAMILIES)
                                     : -1;
    if (probe.listener < 0) {
        log_error(
            "cannot listen for probes at %s port %u: %s; change probe.listen in the configuration",
            address->host, (unsigned)address->port, problem != NULL ? problem : strerror(errno));
        return QH_ECONFIG;
    }
    (void)setsockopt(probe.listener, IPPROTO_TCP, TCP_DEFER_ACCEPT, &(int){SILENCE_S}, sizeof(int));
    probe.node = node;
    log_info("serving probes: host=%s port=%u", address->host, (unsigned)address->port);
    err = liveness_start(node);
    if (err != QH_OK) {
        return err;
    }
    return thread_start(run, &probe, STACK_SIZE, &thread);
}
