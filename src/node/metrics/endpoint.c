/* Serves HTTP with libmicrohttpd, which runs on the endpoint's thread and starts no threads.
 *
 * There are two instances of its daemon, so that local connections cannot use up the connection
 * limit of remote clients. */
#include "node/metrics/endpoint.h"

#include <errno.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/ip_socket.h"
#include "base/os/thread.h"
#include "base/os/wakeup.h"
#include "base/resolver.h"
#include "node/metrics/page.h"
#include "node/metrics/relay.h"
#include "node/metrics/show.h"
#include "node/request/successor.h"

#define BACKLOG 16
/* The relay limits remote connections. This limit leaves room for connections that the relay has
 * just closed. */
#define REMOTE_MAX (2u * RELAY_CONNECTIONS_MAX)

struct endpoint {
    const struct node *node;
    struct sampler *sampler;
    struct MHD_Daemon *local;  /* NULL: no such address */
    struct MHD_Daemon *remote; /* behind the relay */
    uint16_t local_port, port;
    _Atomic(struct relay *) relay; /* set once, by endpoint_listen() */
    int wake;                      /* a wakeup */
    atomic_bool stopping;
    struct thread thread;
    struct show_slow slow;   /* only for the endpoint's thread */
    struct trend trend;      /* only for the endpoint's thread */
    uint64_t started_unix_s; /* node start; computed once, because the clock may be set */
};

/* ---- Authorization. */

struct admission {
    unsigned status;
    const char *why;
};

static struct admission judge(const struct endpoint *endpoint,
                              const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct admission admission = {MHD_HTTP_OK, NULL};
    VIEW_SCOPED;
    const struct directory *directory = view_directory(endpoint->node->view);
    const struct directory_client *client = directory_client(directory, fingerprint);

    if (view_keyring(endpoint->node->view) == NULL) {
        admission =
            (struct admission){MHD_HTTP_SERVICE_UNAVAILABLE,
                               "The node is locked and does not know who may monitor: unlock "
                               "it, or ask at its local address (metrics.local).\n"};
    } else if (client == NULL) {
        admission = (struct admission){MHD_HTTP_FORBIDDEN,
                                       "This client is not enrolled any more: enroll one with "
                                       "quadhsm client enroll NAME --monitor --out DIR.\n"};
    } else if (!client->monitor) {
        admission = (struct admission){MHD_HTTP_FORBIDDEN,
                                       "This client may not monitor: enroll one for it with "
                                       "quadhsm client enroll NAME --monitor --out DIR.\n"};
    } else if (directory->monitor_off) {
        admission = (struct admission){MHD_HTTP_FORBIDDEN,
                                       "The security officer has switched the monitor role off: "
                                       "quadhsm cluster monitor on switches it on again.\n"};
    }
    return admission;
}

static bool relay_may(void *data, const X509 *certificate,
                      const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    const struct view *view = ((const struct endpoint *)data)->node->view;
    struct successor *successor = successor_new(view, certificate, fingerprint);

    if (successor != NULL) {
        (void)successor_offer(view, &successor); /* for the next request */
        free(successor);
    }
    return judge(data, fingerprint).status == MHD_HTTP_OK;
}

/* libmicrohttpd stores the address of each connection and does not interpret it. The address can
 * therefore carry the client's fingerprint. */
static void relay_open(void *data, int fd, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    const struct endpoint *endpoint = data;
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    memcpy(address.sun_path, fingerprint, FINGERPRINT_SIZE);
    /* libmicrohttpd closes @fd even if this call fails. */
    (void)MHD_add_connection(endpoint->remote, fd, (const struct sockaddr *)(const void *)&address,
                             sizeof address);
}

/* ---- Answers. */

static enum MHD_Result respond(struct MHD_Connection *connection, unsigned status, const char *type,
                               char *base, size_t size)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(size, base, MHD_RESPMEM_MUST_FREE);
    enum MHD_Result result;

    if (response == NULL) {
        free(base);
        return MHD_NO;
    }
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    (void)MHD_add_response_header(response, "Content-Security-Policy", PAGE_POLICY);
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED) {
        (void)MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    }
    result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result refuse(struct MHD_Connection *connection, unsigned status, const char *why)
{
    char *copy = strdup(why);

    return copy != NULL
               ? respond(connection, status, "text/plain; charset=utf-8", copy, strlen(copy))
               : MHD_NO;
}

/* Answer with the status page, or else with the metrics. */
static enum MHD_Result answer_with(struct endpoint *endpoint, struct MHD_Connection *connection,
                                   bool page)
{
    struct sample sample;
    struct promtext text;
    struct show show = {.node = endpoint->node,
                        .sample = &sample,
                        .text = &text,
                        .slow = &endpoint->slow,
                        .started_unix_s = endpoint->started_unix_s};
    size_t size;
    char *base;

    sampler_take(endpoint->sampler, &sample);
    if (!page) {
        promtext_init(&text);
        show_all(&show);
    }
    if ((page ? page_make(endpoint->node, &sample, &endpoint->trend, &base, &size)
              : promtext_take(&text, &base, &size)) != QH_OK) {
        return refuse(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, "The node is out of memory.\n");
    }
    return respond(connection, MHD_HTTP_OK, page ? PAGE_TYPE : PROMTEXT_TYPE, base, size);
}

static struct admission judge_connection(const struct endpoint *endpoint,
                                         struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    uint8_t fingerprint[FINGERPRINT_SIZE];

    memcpy(fingerprint, ((const struct sockaddr_un *)(const void *)info->client_addr)->sun_path,
           sizeof fingerprint);
    return judge(endpoint, fingerprint);
}

/* libmicrohttpd calls this for the header of a request, and again when the request is complete.
 * Only an answer in the second call keeps the connection open for the next request. */
static enum MHD_Result answer(void *endpoint, struct MHD_Connection *connection, const char *url,
                              const char *method, const char *version, const char *upload,
                              size_t *upload_size, void **state)
{
    (void)version;
    (void)upload;
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        return refuse(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "There is nothing but GET here.\n");
    }
    if (*upload_size != 0) {
        return MHD_NO;
    }
    if (*state == NULL) {
        *state = endpoint;
        return MHD_YES;
    }
    if (strcmp(url, "/") != 0 && strcmp(url, "/metrics") != 0) {
        return refuse(connection, MHD_HTTP_NOT_FOUND,
                      "The status page is at /, and the metrics are at /metrics.\n");
    }
    return answer_with(endpoint, connection, strcmp(url, "/") == 0);
}

static enum MHD_Result on_remote(void *data, struct MHD_Connection *connection, const char *url,
                                 const char *method, const char *version, const char *upload,
                                 size_t *upload_size, void **state)
{
    struct admission admission = judge_connection(data, connection);

    if (admission.status != MHD_HTTP_OK) {
        return refuse(connection, admission.status, admission.why);
    }
    return answer(data, connection, url, method, version, upload, upload_size, state);
}

/* ---- The thread. */

static int epoll_of(struct MHD_Daemon *daemon)
{
    return daemon != NULL ? MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd : -1;
}

static void shorten(struct MHD_Daemon *daemon, int *timeout_ms)
{
    MHD_UNSIGNED_LONG_LONG own_ms;

    if (daemon != NULL && MHD_get_timeout(daemon, &own_ms) == MHD_YES &&
        own_ms < (MHD_UNSIGNED_LONG_LONG)*timeout_ms) {
        *timeout_ms = (int)own_ms;
    }
}

static void follow_trend(struct endpoint *endpoint)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct opcount_uses uses;

    if (trend_is_due(&endpoint->trend, now_ms)) {
        opcount_read_uses(&uses);
        trend_note(&endpoint->trend, now_ms, &uses);
    }
}

static void take_turn(struct endpoint *endpoint)
{
    struct relay *relay = atomic_load(&endpoint->relay);
    struct pollfd polls[3 + RELAY_POLLS_MAX] = {
        {.fd = endpoint->wake, .events = POLLIN},
        {.fd = epoll_of(endpoint->local), .events = POLLIN},
        {.fd = epoll_of(endpoint->remote), .events = POLLIN},
    };
    unsigned count = 3 + (relay != NULL ? relay_polls(relay, polls + 3) : 0);
    int timeout_ms = RELAY_TICK_MS;

    shorten(endpoint->local, &timeout_ms);
    shorten(endpoint->remote, &timeout_ms);
    (void)poll(polls, count, timeout_ms);
    wakeup_clear(endpoint->wake);
    if (relay != NULL) {
        relay_run(relay, clock_monotonic_ms());
        (void)MHD_run(endpoint->remote);
    }
    if (endpoint->local != NULL) {
        (void)MHD_run(endpoint->local);
    }
}

static void *run(void *data)
{
    struct endpoint *endpoint = data;

    view_thread_begin();
    while (!atomic_load(&endpoint->stopping)) {
        take_turn(endpoint);
        follow_trend(endpoint);
    }
    view_thread_end();
    return NULL;
}

/* ---- Starting and stopping. */

/* Open a listening socket. Errors: QH_ESYSTEM, logged. */
static QH_RESULT listen_at(const struct config_address *address, int *ret_fd)
{
    struct socket_address local;
    const char *problem = resolver_local(address->host, address->port, &local);
    int fd = problem == NULL
                 ? ip_socket_listen(local.opaque, local.size, BACKLOG, IP_SOCKET_BOTH_FAMILIES)
                 : -1;

    if (fd < 0) {
        log_error("there are no metrics at %s port %u: %s; change metrics: in the configuration "
                  "and restart the node",
                  address->host, (unsigned)address->port,
                  problem != NULL ? problem : strerror(errno));
        return QH_ESYSTEM;
    }
    *ret_fd = fd;
    return QH_OK;
}

/* @local is the listening socket of the local address, or -1. Errors: QH_ENOMEM. */
static QH_RESULT start_daemons(struct endpoint *endpoint, int local)
{
    /* MHD_OPTION_CONNECTION_TIMEOUT is in seconds. */
    endpoint->remote =
        MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, NULL, NULL, on_remote,
                         endpoint, MHD_OPTION_CONNECTION_LIMIT, REMOTE_MAX,
                         MHD_OPTION_CONNECTION_TIMEOUT, ENDPOINT_IDLE_S, MHD_OPTION_END);
    if (local >= 0) {
        endpoint->local = MHD_start_daemon(
            MHD_USE_EPOLL, 0, NULL, NULL, answer, endpoint, MHD_OPTION_LISTEN_SOCKET, local,
            MHD_OPTION_CONNECTION_LIMIT, ENDPOINT_LOCAL_MAX, MHD_OPTION_CONNECTION_TIMEOUT,
            ENDPOINT_IDLE_S, MHD_OPTION_END);
    }
    return endpoint->remote != NULL && (local < 0 || endpoint->local != NULL) ? QH_OK : QH_ENOMEM;
}

/* Free the endpoint. Its thread must not be running. */
static void release(struct endpoint *endpoint)
{
    relay_free(atomic_load(&endpoint->relay));
    if (endpoint->remote != NULL) {
        MHD_stop_daemon(endpoint->remote);
    }
    if (endpoint->local != NULL) {
        MHD_stop_daemon(endpoint->local); /* closes its listening socket */
    }
    wakeup_close(endpoint->wake);
    free(endpoint->slow.base);
    free(endpoint);
}

QH_RESULT endpoint_new(const struct node *node, struct sampler *sampler,
                       const struct config_address *local, struct endpoint **ret_endpoint)
{
    struct endpoint *endpoint = calloc(1, sizeof *endpoint);
    int listener = -1;
    enum qh_err err;

    if (endpoint == NULL) {
        return QH_ENOMEM;
    }
    endpoint->node = node;
    endpoint->sampler = sampler;
    endpoint->started_unix_s =
        (clock_unix_ms() - (clock_monotonic_ms() - node->started_ms)) / 1000u;
    endpoint->wake = wakeup_new();
    err = endpoint->wake != WAKEUP_NONE ? QH_OK : QH_ESYSTEM;
    if (err == QH_OK && local != NULL) {
        err = listen_at(local, &listener);
    }
    if (err == QH_OK) {
        endpoint->local_port = listener >= 0 ? ip_socket_port(listener) : 0;
        err = start_daemons(endpoint, listener);
    }
    if (err == QH_OK) {
        err = thread_start(run, endpoint, 0, &endpoint->thread);
    }
    if (err != QH_OK) {
        log_error("there are no metrics: %s; restart the node", err_message(err));
        release(endpoint);
        return err;
    }
    *ret_endpoint = endpoint;
    return QH_OK;
}

void endpoint_free(struct endpoint *endpoint)
{
    if (endpoint != NULL) {
        atomic_store(&endpoint->stopping, true);
        wakeup_signal(endpoint->wake);
        thread_join(&endpoint->thread);
        release(endpoint);
    }
}

QH_RESULT endpoint_listen(struct endpoint *endpoint, const struct config_address *address,
                          const struct tls_server_files *files)
{
    const struct relay_hooks hooks = {.data = endpoint, .may = relay_may, .open = relay_open};
    struct relay *relay;
    int listener;
    enum qh_err err = listen_at(address, &listener);

    if (err != QH_OK) {
        return err;
    }
    err = relay_new(files, listener, hooks, &relay);
    if (err != QH_OK) {
        log_error("there are no metrics over TLS: %s; restart the node", err_message(err));
        (void)close(listener);
        return err;
    }
    endpoint->port = ip_socket_port(listener);
    atomic_store(&endpoint->relay, relay);
    wakeup_signal(endpoint->wake);
    return QH_OK;
}

uint16_t endpoint_local_port(const struct endpoint *endpoint)
{
    return endpoint->local_port;
}

uint16_t endpoint_port(const struct endpoint *endpoint)
{
    return endpoint->port;
}
