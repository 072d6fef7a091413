/* Runs the service threads. Each has its own loop, listening socket and connections. */
#include "node/port/service.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/ip_socket.h"
#include "base/os/thread.h"
#include "base/resolver.h"
#include "node/port/conn.h"
#include "node/port/connection_quota.h"
#include "node/port/service_thread.h"
#include "node/request/service_queue.h"
#include "node/request/workers.h"
#include "node/view/key_memory.h"
#include "node/view/keycache.h"

#define SERVICE_BACKLOG 1024
#define SERVICE_ACCEPT_MAX 16u /* connections accepted before open ones get a turn */
#define SERVICE_TICK_MS 500u
#define SERVICE_STOP_MS 2000u    /* time to answer requests in progress */
#define SERVICE_STOP_TICK_MS 20u /* replaces SERVICE_TICK_MS while the thread stops */

_Thread_local struct service *service_thread_mine;

/* ---- Addresses and sockets. */

static void address_text(const struct sockaddr_storage *address, char *ret_text, size_t room)
{
    char host[INET6_ADDRSTRLEN] = "?";
    uint16_t port = 0;

    if (address->ss_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)address;

        (void)inet_ntop(AF_INET, &v4->sin_addr, host, sizeof host);
        port = ntohs(v4->sin_port);
    } else if (address->ss_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)(const void *)address;

        /* An IPv4 client of "::" has a mapped address. */
        if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
            (void)inet_ntop(AF_INET, &v6->sin6_addr.s6_addr[12], host, sizeof host);
        } else {
            (void)inet_ntop(AF_INET6, &v6->sin6_addr, host, sizeof host);
        }
        port = ntohs(v6->sin6_port);
    }
    (void)snprintf(ret_text, room, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                   (unsigned)port);
}

/* Open one socket for each thread, all on the port of the first socket. A probe that only binds
 * comes first, because the kernel would otherwise let two daemons of one user share the port. */
static QH_RESULT open_listeners(struct services *services, const struct config_address *listen)
{
    struct socket_address address;
    const char *problem = resolver_local(listen->host, listen->port, &address);
    int fd;

    if (problem != NULL) {
        log_error("cannot listen for clients: %s host=\"%s\"", problem, listen->host);
        return QH_ESYSTEM;
    }
    fd = ip_socket_listen(address.opaque, address.size, 0, IP_SOCKET_BOTH_FAMILIES);
    fd_close(&fd);
    for (unsigned i = 0; i < services->count && fd >= 0; i++) {
        fd = ip_socket_listen(address.opaque, address.size, SERVICE_BACKLOG,
                              IP_SOCKET_BOTH_FAMILIES | IP_SOCKET_SHARED);
        services->threads[i].listener = fd;
        if (fd >= 0 && i == 0) {
            services->port = ip_socket_port(fd);
            address = socket_address_with_port(&address, services->port);
        }
    }
    if (fd < 0) {
        bool taken = errno == EADDRINUSE;

        log_error("cannot listen for clients: %s host=%s port=%u%s",
                  taken ? "the address is in use" : strerror(errno), listen->host,
                  (unsigned)listen->port, taken ? "; is another node running here?" : "");
        return taken ? QH_EEXIST : QH_ESYSTEM;
    }
    return QH_OK;
}

/* ---- Accepting. */

static void accept_one(struct service *service, int fd, const struct sockaddr_storage *peer)
{
    struct services *services = service->services;
    char address[INET6_ADDRSTRLEN + 16];
    int on = 1;

    address_text(peer, address, sizeof address);
    if (atomic_fetch_add(&services->connections, 1) >= services->connections_max &&
        !conn_make_room(service)) {
        atomic_fetch_sub(&services->connections, 1);
        atomic_store(&services->node->refused_ms, clock_monotonic_ms());
        if (service_thread_may_log(service)) {
            log_warning("refused a client: there are %u connections already (limits.connections) "
                        "address=\"%s\"",
                        services->connections_max, address);
        }
        (void)close(fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    conn_begin(service, fd, address);
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
    struct service *service = poll->data;

    (void)status;
    (void)events;
    for (unsigned i = 0; i < SERVICE_ACCEPT_MAX; i++) {
        struct sockaddr_storage peer;
        socklen_t size = sizeof peer;
        int fd = accept4(service->listener, (struct sockaddr *)(void *)&peer, &size,
                         SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            accept_one(service, fd, &peer);
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            if (service_thread_may_log(service)) {
                log_error("cannot accept clients: %s; raise the limit (ulimit -n)",
                          strerror(errno));
            }
            (void)uv_poll_stop(&service->listening);
            service->listening_paused = true;
            return;
        } else if (errno == EAGAIN) {
            return;
        }
    }
}

/* ---- Requests from other threads. */

/* Answers that were posted together are written together. */
static void run_posted(struct service *service, struct request *list)
{
    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request->next = NULL;
        request_run(request);
    }
    conn_flush_all(service);
}

/* libuv calls this after the callbacks of all connections that were ready at the same time. */
static void on_read(uv_check_t *check)
{
    struct service *service = check->data;
    bool was_busy = service_queue_run(service->node);

    if (workers_later_run(service->node) || was_busy) {
        conn_flush_all(service);
        conn_stay_awake(service);
    }
}

/* ---- The end of a thread. */

static void end_thread(struct service *service)
{
    for (struct request *list = inbox_close(&service->inbox); list != NULL;) {
        struct request *request = list;

        list = request->next;
        conn_answered(request); /* Its connection is closed, so this only frees it. */
    }
    uv_close((uv_handle_t *)&service->tick, NULL);
    uv_close((uv_handle_t *)&service->again, NULL);
    uv_close((uv_handle_t *)&service->read, NULL);
}

static void on_tick(uv_timer_t *timer);

static void begin_stop(struct service *service)
{
    service->stop_ms = uv_now(&service->loop) + SERVICE_STOP_MS;
    uv_close((uv_handle_t *)&service->listening, NULL);
    (void)uv_timer_start(&service->tick, on_tick, SERVICE_STOP_TICK_MS, SERVICE_STOP_TICK_MS);
    conn_drain_all(service);
}

/* End a stopping thread when all its connections are closed, and their requests are answered or
 * SERVICE_STOP_MS has passed. */
static void check_stop(struct service *service)
{
    bool late = uv_now(&service->loop) >= service->stop_ms;

    if (service->stop_ms == 0 || uv_is_closing((uv_handle_t *)&service->tick)) {
        return;
    }
    if (late) {
        conn_close_all(service);
    }
    if (service->conn_count == 0 && (late || service->in_flight == 0)) {
        end_thread(service);
    }
}

static void on_posted(void *data, struct request *list)
{
    struct service *service = data;

    run_posted(service, list);
    if (atomic_load(&service->services->stopping) && service->stop_ms == 0) {
        begin_stop(service);
    }
}

/* ---- Time. */

static void on_tick(uv_timer_t *timer)
{
    struct service *service = timer->data;
    uint64_t now_ms = uv_now(&service->loop);

    if (service->log_lines > SERVICE_LOG_LINES_MAX) {
        log_warning("more about clients' connections: %u lines left out",
                    service->log_lines - SERVICE_LOG_LINES_MAX);
    }
    service->log_lines = 0;
    if (service->listening_paused && service->stop_ms == 0) {
        service->listening_paused = false;
        (void)uv_poll_start(&service->listening, UV_READABLE, on_connection);
    }
    conn_tick_all(service, now_ms);
    (void)keycache_tidy(service->node->view);
    check_stop(service);
}

/* ---- A thread. */

static void run_loop(struct service *service)
{
    uv_run_mode mode = UV_RUN_ONCE;

    while (uv_run(&service->loop, mode) != 0) {
        bool polls =
            busy_poll_turn(&service->busy_poll, service->in_flight == 0, clock_monotonic_ns());

        mode = polls ? UV_RUN_NOWAIT : UV_RUN_ONCE;
    }
}

static void *service_main(void *data)
{
    struct service *service = data;

    service_thread_mine = service;
    view_thread_begin();
    key_memory_thread_begin();
    workers_later_begin();
    service_queue_begin(service->backlog);
    run_loop(service);
    service_queue_end(service->node);
    workers_later_end(service->node);
    keycache_close();
    key_memory_thread_end();
    view_thread_end();
    return NULL;
}

/* This runs before the thread starts, so that a failure to create the loop is a startup error. */
static QH_RESULT service_init(struct service *service, struct services *services)
{
    service->services = services;
    service->node = services->node;
    TAILQ_INIT(&service->strangers);
    TAILQ_INIT(&service->resume);
    service->backlog = backlog_new_for_service(services->count);
    if (service->backlog == NULL) {
        return QH_ENOMEM;
    }
    if (uv_loop_init(&service->loop) != 0) {
        return QH_ESYSTEM;
    }
    /* The inbox needs no limit, because it only gets back this thread's own requests. */
    if (inbox_init(&service->inbox, &service->loop, UINT_MAX, on_posted, service) != QH_OK ||
        uv_poll_init(&service->loop, &service->listening, service->listener) != 0 ||
        uv_poll_start(&service->listening, UV_READABLE, on_connection) != 0) {
        return QH_ESYSTEM;
    }
    (void)uv_timer_init(&service->loop, &service->tick);
    (void)uv_idle_init(&service->loop, &service->again);
    (void)uv_check_init(&service->loop, &service->read);
    (void)uv_check_start(&service->read, on_read);
    (void)uv_timer_start(&service->tick, on_tick, SERVICE_TICK_MS, SERVICE_TICK_MS);
    service->listening.data = service;
    service->tick.data = service;
    service->again.data = service;
    service->read.data = service;
    return QH_OK;
}

/* ---- All threads. */

static void services_free(struct services *services)
{
    for (unsigned i = 0; i < services->count; i++) {
        fd_close(&services->threads[i].listener);
        backlog_free(services->threads[i].backlog);
    }
    SSL_CTX_free(services->tls);
    connection_quota_free(services->quota);
    free(services);
}

QH_RESULT services_start(struct node *node, const struct tls_server_files *tls,
                         struct services **ret_services)
{
    unsigned count = node->config->service_threads;
    struct services *services = calloc(1, sizeof *services + count * sizeof services->threads[0]);
    enum qh_err err;

    QH_ASSERT(count > 0 && count <= NODE_THREADS_MAX);
    if (services == NULL) {
        return QH_ENOMEM;
    }
    services->node = node;
    services->count = count;
    services->connections_max = node->config->connections_max;
    for (unsigned i = 0; i < count; i++) {
        services->threads[i].listener = -1;
    }
    err = connection_quota_new(node->config->client_connections_max, &services->quota);
    if (err == QH_OK) {
        err = tls_server_new(tls, &conn_hooks, &services->tls);
    }
    if (err == QH_OK) {
        err = open_listeners(services, &node->config->client_listen);
    }
    for (unsigned i = 0; i < services->count && err == QH_OK; i++) {
        err = service_init(&services->threads[i], services);
        if (err == QH_OK) {
            err =
                thread_start(service_main, &services->threads[i], 0, &services->threads[i].thread);
        }
        if (err == QH_OK) {
            services->started++;
        } else {
            log_error("cannot start a service thread");
        }
    }
    if (err == QH_OK) {
        *ret_services = services;
        return QH_OK;
    }
    services_stop(services);
    return err;
}

void services_stop(struct services *services)
{
    unsigned left = 0;

    atomic_store(&services->stopping, true);
    for (unsigned i = 0; i < services->started; i++) {
        inbox_wake(&services->threads[i].inbox);
    }
    for (unsigned i = 0; i < services->started; i++) {
        struct service *service = &services->threads[i];

        thread_join(&service->thread);
        (void)uv_loop_close(&service->loop);
        left += service->in_flight;
    }
    if (left > 0) {
        /* Other threads still hold these requests and will post them here, so @services is not
         * freed. */
        log_warning("stopped before all requests were answered: count=%u", left);
        return;
    }
    services_free(services);
}

uint16_t services_port(const struct services *services)
{
    return services->port;
}
