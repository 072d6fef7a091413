/* The connections of the socket for Kubernetes, on the gateway's loop. See kubernetes.h. */
#include "gateway/kubernetes/kubernetes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/os/socket.h"
#include "gateway/core/refusal.h"
#include "gateway/core/stats.h"
#include "gateway/core/work.h"
#include "gateway/kubernetes/kms.h"
#include "gateway/kubernetes/listener.h"

#define NAME "kubernetes"
#define INPUT_ROOM 16384u

/* A closed connection keeps its slot until its calls have returned, so that a caller cannot fill
 * the workers' queue by connecting again. Its memory goes in the callback of uv_close(). */
struct connection {
    uv_poll_t poll;
    struct server *server;
    unsigned slot;
    int fd;
    struct grpc *grpc; /* NULL: closed */
    uint64_t heard_ns;
    unsigned running;
};

struct server {
    struct gateway *gateway;
    struct kms kms;
    struct listener listener; /* closed while the gateway stops */
    uv_poll_t poll;
    struct connection *connections[KUBERNETES_CONNECTIONS_MAX];
};

/* A worker uses only @kms and @call. */
struct job {
    struct work work;
    struct connection *connection;
    struct kms *kms;
    uint64_t began_ns;
    struct grpc_call call;
};

static void advance(struct connection *connection);

static uint64_t now_of(const struct server *server)
{
    return uv_now(server->gateway->loop);
}

/* ---- closing ---- */

enum flushed { FLUSHED_ALL, FLUSHED_BLOCKED, FLUSHED_BROKEN };

static enum flushed flush(struct connection *connection)
{
    for (;;) {
        struct bytes output = grpc_output(connection->grpc);
        ptrdiff_t sent;

        if (output.size == 0) {
            return FLUSHED_ALL;
        }
        sent = socket_send(connection->fd, output.base, output.size);
        if (sent < 0) {
            return errno == EAGAIN || errno == EINTR ? FLUSHED_BLOCKED : FLUSHED_BROKEN;
        }
        grpc_sent(connection->grpc, (size_t)sent);
    }
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void release_if_unused(struct connection *connection)
{
    if (connection->running == 0) {
        connection->server->connections[connection->slot] = NULL;
        uv_close((uv_handle_t *)&connection->poll, on_closed);
        socket_close(connection->fd);
    }
}

/* @reason is for the metrics, or NULL for an ordinary end. */
static void disconnect(struct connection *connection, const char *reason)
{
    if (reason != NULL) {
        stats_dropped(NAME, reason);
    }
    grpc_end(connection->grpc);
    (void)flush(connection);
    grpc_free(connection->grpc);
    connection->grpc = NULL;
    (void)uv_poll_stop(&connection->poll);
    socket_shutdown(connection->fd);
    release_if_unused(connection);
}

/* ---- calls ---- */

static void on_job(struct work *work)
{
    struct job *job = (struct job *)work;

    kms_serve(job->kms, &job->call);
}

static void job_answer(struct job *job)
{
    static const char *const operations[KMS_METHODS] = {
        [KMS_STATUS] = "status", [KMS_ENCRYPT] = "encrypt", [KMS_DECRYPT] = "decrypt"};
    struct connection *connection = job->connection;
    char brief[32];

    /* The text can have the key's name. A failed Status is logged when it changes. */
    if (job->call.status != GRPC_OK && job->call.method != KMS_STATUS) {
        (void)snprintf(brief, sizeof brief, "gRPC status %d", (int)job->call.status);
        refusal_log(&(struct refusal){operations[job->call.method], job->call.text, "-", brief},
                    NAME, "socket", 0, NULL);
    }
    stats_request(NAME, operations[job->call.method], job->call.status,
                  uv_hrtime() - job->began_ns);
    if (connection->grpc != NULL) {
        grpc_answer(connection->grpc, &job->call, now_of(connection->server));
    }
    explicit_bzero(job, sizeof *job);
    free(job);
}

static void on_job_done(struct work *work)
{
    struct connection *connection = ((struct job *)work)->connection;

    job_answer((struct job *)work);
    connection->running--;
    if (connection->grpc != NULL) {
        advance(connection);
    } else {
        release_if_unused(connection);
    }
}

/* All connections are one caller of the pool, because they act as one user. Without memory, a call
 * waits for the next tick. */
static void submit_calls(struct connection *connection)
{
    static const struct bytes caller = {(const uint8_t *)NAME, sizeof NAME - 1};
    struct work_pool *pool = connection->server->gateway->pool;

    while (connection->running < KUBERNETES_RUNNING_MAX && grpc_is_busy(connection->grpc)) {
        struct job *job = calloc(1, sizeof *job);

        if (job == NULL || !grpc_take(connection->grpc, &job->call)) {
            free(job);
            return;
        }
        job->work =
            (struct work){.run = on_job, .done = on_job_done, .caller = work_caller(pool, caller)};
        job->connection = connection;
        job->kms = &connection->server->kms;
        job->began_ns = uv_hrtime();
        if (work_submit(pool, &job->work) == QH_OK) {
            connection->running++;
        } else {
            grpc_refuse(&job->call, GRPC_RESOURCE_EXHAUSTED,
                        "the gateway has no memory; try again");
            job_answer(job);
        }
    }
}

/* ---- connections ---- */

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct connection *connection = poll->data;
    uint8_t input[INPUT_ROOM];
    bool works = status == 0;

    if (works && (events & UV_READABLE) != 0) {
        ptrdiff_t size = socket_receive(connection->fd, input, sizeof input, false);

        works = size > 0 || (size < 0 && (errno == EAGAIN || errno == EINTR));
        if (size > 0) {
            connection->heard_ns = uv_hrtime();
            grpc_receive(connection->grpc, (struct bytes){input, (size_t)size},
                         now_of(connection->server));
            explicit_bzero(input, (size_t)size);
        }
    }
    if (works) {
        advance(connection);
    } else {
        disconnect(connection, NULL);
    }
}

/* Input waits while the peer does not take its output. */
static void advance(struct connection *connection)
{
    const struct server *server = connection->server;
    enum flushed flushed;

    submit_calls(connection);
    flushed = flush(connection);
    if (grpc_has_ended(connection->grpc)) {
        disconnect(connection, "protocol");
    } else if (grpc_deadline_ms(connection->grpc) <= now_of(server)) {
        disconnect(connection, "timeout");
    } else if (flushed == FLUSHED_BROKEN ||
               (server->listener.fd < 0 && !grpc_is_busy(connection->grpc)) ||
               uv_poll_start(&connection->poll, flushed == FLUSHED_ALL ? UV_READABLE : UV_WRITABLE,
                             on_ready) != 0) {
        disconnect(connection, NULL);
    }
}

static bool make_room(struct server *server, unsigned *ret_slot)
{
    struct connection *oldest = NULL;

    for (unsigned i = 0; i < KUBERNETES_CONNECTIONS_MAX; i++) {
        struct connection *connection = server->connections[i];

        if (connection == NULL) {
            *ret_slot = i;
            return true;
        }
        if (connection->running == 0 &&
            (oldest == NULL || connection->heard_ns < oldest->heard_ns)) {
            oldest = connection;
        }
    }
    if (oldest != NULL) {
        *ret_slot = oldest->slot;
        disconnect(oldest, "replaced");
    }
    return oldest != NULL;
}

static bool adopt(struct server *server, int fd)
{
    struct connection *connection = calloc(1, sizeof *connection);

    if (connection == NULL || !make_room(server, &connection->slot) ||
        grpc_new(kms_paths, now_of(server), &connection->grpc) != QH_OK ||
        uv_poll_init(server->gateway->loop, &connection->poll, fd) != 0) {
        grpc_free(connection != NULL ? connection->grpc : NULL);
        free(connection);
        return false;
    }
    connection->poll.data = connection;
    connection->server = server;
    connection->fd = fd;
    connection->heard_ns = uv_hrtime();
    server->connections[connection->slot] = connection;
    advance(connection);
    return true;
}

/* If the system has no room for a connection, the listener pauses until the next tick. */
static void on_listener(uv_poll_t *poll, int status, int events)
{
    struct server *server = poll->data;
    int fd = accept4(server->listener.fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

    (void)status;
    (void)events;
    if (fd < 0 && errno != EAGAIN) {
        (void)uv_poll_stop(poll);
    } else if (fd >= 0 && !adopt(server, fd)) {
        stats_dropped(NAME, "full");
        socket_close(fd);
    }
}

/* ---- the protocol ---- */

static bool is_configured(const struct gateway_config *config)
{
    return config->kubernetes.socket != NULL;
}

static enum qh_err start(struct gateway *gateway, void **ret_state)
{
    static struct server server;
    const struct gateway_config_kubernetes *config = &gateway->config->kubernetes;
    const char *detail = "there is no memory";
    enum qh_err err = listener_open(config->socket, config->allow_group, &server.listener, &detail);

    if (err == QH_OK && uv_poll_init(gateway->loop, &server.poll, server.listener.fd) != 0) {
        listener_close(&server.listener);
        err = QH_ESYSTEM;
    }
    if (err != QH_OK) {
        log_error("cannot listen on %s: %s", config->socket, detail);
        return err;
    }
    server.gateway = gateway;
    server.kms = (struct kms){gateway->handle, config->partition, config->user, .key = config->key};
    mutex_init(&server.kms.lock);
    server.poll.data = &server;
    (void)uv_poll_start(&server.poll, UV_READABLE, on_listener);
    log_info("listening for Kubernetes: socket=%s", config->socket);
    *ret_state = &server;
    return QH_OK;
}

static void tick(void *state, uint64_t now_ms)
{
    struct server *server = state;

    (void)now_ms;
    if (server->listener.fd >= 0 && !uv_is_active((uv_handle_t *)&server->poll)) {
        (void)uv_poll_start(&server->poll, UV_READABLE, on_listener);
    }
    for (unsigned i = 0; i < KUBERNETES_CONNECTIONS_MAX; i++) {
        if (server->connections[i] != NULL && server->connections[i]->grpc != NULL) {
            advance(server->connections[i]);
        }
    }
}

static void stop(void *state)
{
    struct server *server = state;

    uv_close((uv_handle_t *)&server->poll, NULL);
    listener_close(&server->listener);
}

static unsigned count_connections(const void *state)
{
    const struct server *server = state;
    unsigned count = 0;

    for (unsigned i = 0; i < KUBERNETES_CONNECTIONS_MAX; i++) {
        count += server->connections[i] != NULL;
    }
    return count;
}

const struct gateway_protocol kubernetes_protocol = {.name = NAME,
                                                     .configured = is_configured,
                                                     .start = start,
                                                     .tick = tick,
                                                     .stop = stop,
                                                     .connections = count_connections};
