/* Opens and closes the connections of the client port, and enforces their time limits. */
#include "node/port/conn.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/port/conn_private.h"
#include "node/port/connection_quota.h"
#include "node/request/service_queue.h"
#include "node/request/successor.h"
#include "node/request/workers.h"

static void conn_move(struct conn *conn, enum conn_state state)
{
    QH_ASSERT(state > conn->state);
    if (conn->state == CONN_HANDSHAKE) {
        TAILQ_REMOVE(&conn->service->strangers, conn, stranger);
    }
    conn->state = state;
    conn->since_ms = uv_now(&conn->service->loop);
}

/* ---- Closing. */

void conn_free(struct conn *conn)
{
    wire_buffer_close(&conn->in);
    wire_buffer_close(&conn->out);
    free(conn->successor);
    sodium_memzero(conn, sizeof *conn);
    free(conn);
}

static void on_closed(uv_handle_t *handle)
{
    struct conn *conn = handle->data;
    struct services *services = conn->service->services;

    SSL_free(conn->ssl);
    conn->ssl = NULL;
    (void)close(conn->fd);
    conn->handle_closed = true;
    conn->service->conn_count--;
    atomic_fetch_sub(&services->connections, 1);
    if (conn->counted_join) {
        atomic_fetch_sub(&services->joins, 1);
    }
    if (conn->counted_quota) {
        connection_quota_release(services->quota, conn->caller.principal.fingerprint);
    }
    if (conn->refused) {
        atomic_fetch_sub(&services->refused, 1);
    }
    if (conn->in_flight == 0) {
        conn_free(conn);
    }
}

void conn_shut_down(struct conn *conn)
{
    if (conn->state == CONN_CLOSED) {
        return;
    }
    conn_move(conn, CONN_CLOSED);
    atomic_store(&conn->caller.gone, true);
    if (conn->dirty) {
        LIST_REMOVE(conn, in_dirty);
        conn->dirty = false;
    }
    if (conn->resuming) {
        TAILQ_REMOVE(&conn->service->resume, conn, in_resume);
        conn->resuming = false;
    }
    LIST_REMOVE(conn, in_conns);
    uv_close((uv_handle_t *)&conn->poll, on_closed);
}

void conn_log_end(struct conn *conn, enum qh_err err, const char *detail)
{
    if (service_thread_may_log(conn->service)) {
        log_warning("closed a client's connection: %s (%s) address=\"%s\"", err_message(err),
                    detail, conn->address);
    }
}

void conn_fail(struct conn *conn, enum qh_err err, const char *detail)
{
    if (conn->state != CONN_CLOSED) {
        conn_log_end(conn, err, detail);
        conn_shut_down(conn);
    }
}

void conn_mark_dirty(struct conn *conn)
{
    if (!conn->dirty) {
        conn->dirty = true;
        LIST_INSERT_HEAD(&conn->service->dirty, conn, in_dirty);
    }
}

static void on_again(uv_idle_t *idle)
{
    struct service *service = idle->data;

    conn_resume_all(service);
    (void)workers_later_run(service->node); /* the loop may sleep before its next check */
    conn_flush_all(service);
    conn_stay_awake(service);
}

void conn_stay_awake(struct service *service)
{
    if (!service_queue_is_empty()) {
        (void)uv_idle_start(&service->again, on_again);
    }
}

void conn_mark_resume(struct conn *conn)
{
    struct service *service = conn->service;

    if (!conn->resuming) {
        conn->resuming = true;
        TAILQ_INSERT_TAIL(&service->resume, conn, in_resume);
        (void)uv_idle_start(&service->again, on_again);
    }
}

static void on_ready(uv_poll_t *poll, int status, int events);

void conn_watch(struct conn *conn)
{
    int events = 0;

    if (conn->state == CONN_CLOSED) {
        return;
    }
    if (conn->state != CONN_OPEN || !conn->paused) {
        events |= UV_READABLE;
    }
    if (conn->wants_write) {
        events |= UV_WRITABLE;
    }
    if (events == conn->events) {
        return;
    }
    conn->events = events;
    if (events == 0) {
        (void)uv_poll_stop(&conn->poll);
    } else if (uv_poll_start(&conn->poll, events, on_ready) != 0) {
        conn_fail(conn, QH_ESYSTEM, "it cannot be polled");
    }
}

void conn_end(struct conn *conn)
{
    if (conn->state < CONN_ENDING) {
        conn_move(conn, CONN_ENDING);
        wire_buffer_close(&conn->in);
        conn_mark_dirty(conn);
    }
}

/* ---- Opening. */

static bool may_join(void *data)
{
    struct conn *conn = data;
    struct services *services = conn->service->services;

    if (atomic_fetch_add(&services->joins, 1) >= CONN_JOINS_MAX) {
        atomic_fetch_sub(&services->joins, 1);
        return false;
    }
    conn->counted_join = true;
    return true;
}

const struct tls_server_hooks conn_hooks = {.join = may_join};

/* Count the connection against its certificate's limit. A client that is over the limit learns this
 * from the answer to its first request, and then asks another node. Only a few such refused
 * connections are kept, so that they do not displace other clients. */
static QH_RESULT take_quota(struct conn *conn)
{
    struct services *services = conn->service->services;
    enum qh_err err = connection_quota_take(services->quota, conn->caller.principal.fingerprint);

    if (err == QH_OK) {
        conn->counted_quota = true;
    } else if (err == QH_EBUSY) {
        conn->refused = true;
        atomic_store(&services->node->refused_ms, clock_monotonic_ms());
        err = atomic_fetch_add(&services->refused, 1) < CONN_REFUSED_MAX ? QH_OK : QH_EBUSY;
    }
    return err;
}

/* Free the buffers of a quiet connection. OpenSSL's buffers take 33 KiB, and most clients only ask
 * for the node's state now and then. A busy connection keeps its buffers, because OpenSSL would
 * allocate them again for each read or write. */
static void free_buffers(struct conn *conn)
{
    if (conn->state != CONN_OPEN || conn->busy || conn->in_flight > 0 || conn->in.size > 0 ||
        conn->out.size > 0 || SSL_has_pending(conn->ssl)) {
        return;
    }
    wire_buffer_close(&conn->in);
    wire_buffer_close(&conn->out);
    /* OpenSSL before 3.0.14 frees the buffer even in the middle of a record, and then continues to
     * read from it (CVE-2024-4741). */
    if (conn->buffered && strcmp(SSL_rstate_string(conn->ssl), "RH") == 0) {
        /* With SSL_OP_CLEANSE_PLAINTEXT OpenSSL 3.5 crashes if there is no buffer for reading. */
        conn->buffered = false;
        (void)SSL_free_buffers(conn->ssl);
    }
}

static void opened(struct conn *conn)
{
    enum qh_err err = tls_server_protocol(conn->ssl, &conn->join);

    if (err != QH_OK) {
        conn_fail(conn, err, "it does not speak the client protocol: no ALPN");
        return;
    }
    err = conn->join ? tls_server_exporter(conn->ssl, conn->caller.principal.exporter)
                     : tls_server_client(conn->ssl, conn->caller.principal.fingerprint);
    if (err != QH_OK) {
        conn_fail(conn, err, "its certificate is not a client's");
        return;
    }
    err = conn->join ? QH_OK : take_quota(conn);
    if (err != QH_OK) {
        conn_fail(conn, err, CONN_QUOTA_TEXT);
        return;
    }
    conn->caller.principal.origin = conn->join ? REQUEST_FROM_JOINER : REQUEST_FROM_CLIENT;
    if (!conn->join) {
        conn->successor =
            successor_new(conn->service->node->view, SSL_get0_peer_certificate(conn->ssl),
                          conn->caller.principal.fingerprint);
    }
    tls_server_trim(conn->ssl);
    conn_move(conn, CONN_OPEN);
    conn->active_ms = conn->since_ms;
    conn->wants_write = false;
    /* The last flight of a handshake may come with the first request. */
    if (SSL_has_pending(conn->ssl)) {
        conn_read(conn);
    }
    free_buffers(conn);
    conn_watch(conn);
}

static void shake_hands(struct conn *conn)
{
    int result, reason;

    conn_forget_errors();
    conn->buffered = true;
    result = SSL_do_handshake(conn->ssl);
    if (result == 1) {
        opened(conn);
        return;
    }
    reason = SSL_get_error(conn->ssl, result);
    if (reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE) {
        conn->wants_write = reason == SSL_ERROR_WANT_WRITE;
        conn_watch(conn);
    } else {
        conn_lost(conn, result);
    }
}

/* Read and discard input. Closing a socket with unread data would send a reset, and the peer could
 * lose the last answers. */
static void swallow(struct conn *conn)
{
    struct service *service = conn->service;
    ssize_t size = recv(conn->fd, service->plain, sizeof service->plain, 0);

    if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
        conn_shut_down(conn);
    }
}

static void take_input(struct conn *conn)
{
    uint64_t now_ms = uv_now(&conn->service->loop);

    conn->busy = conn->input_ms != 0 && now_ms - conn->input_ms <= CONN_BUSY_MS;
    conn->input_ms = now_ms;
    workers_hold(true);
    conn_read(conn);
    workers_hold(false);
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct conn *conn = poll->data;
    struct service *service = conn->service;

    if (status != 0) {
        conn_shut_down(conn);
        return;
    }
    if ((events & UV_WRITABLE) != 0 && conn->state != CONN_HANDSHAKE) {
        conn_mark_dirty(conn);
    }
    if (conn->state == CONN_HANDSHAKE) {
        shake_hands(conn);
    } else if (conn->state == CONN_OPEN && (events & UV_READABLE) != 0) {
        take_input(conn);
    } else if (conn->state == CONN_ENDING && (events & UV_READABLE) != 0) {
        swallow(conn);
    }
    conn_flush_all(service);
    free_buffers(conn);
}

void conn_begin(struct service *service, int fd, const char *address)
{
    struct conn *conn = calloc(1, sizeof *conn);
    enum qh_err err = conn != NULL ? QH_OK : QH_ENOMEM;

    if (err == QH_OK) {
        err = tls_server_session(service->services->tls, fd, conn, &conn->ssl);
    }
    if (err == QH_OK && uv_poll_init(&service->loop, &conn->poll, fd) != 0) {
        SSL_free(conn->ssl);
        err = QH_ESYSTEM;
    }
    if (err != QH_OK) {
        if (service_thread_may_log(service)) {
            log_warning("refused a client: %s address=\"%s\"", err_message(err), address);
        }
        free(conn);
        (void)close(fd);
        atomic_fetch_sub(&service->services->connections, 1);
        return;
    }
    conn->caller.node = service->node;
    conn->caller.address = conn->address;
    conn->caller.resume = conn_post;
    conn->caller.deliver = conn_deliver;
    conn->service = service;
    conn->fd = fd;
    conn->poll.data = conn;
    conn->since_ms = uv_now(&service->loop);
    strncpy(conn->address, address, sizeof conn->address - 1);
    LIST_INSERT_HEAD(&service->conns, conn, in_conns);
    service->conn_count++;
    TAILQ_INSERT_TAIL(&service->strangers, conn, stranger);
    conn_watch(conn);
}

/* A working client finishes its handshake within milliseconds, so the oldest handshake is the most
 * likely to be stuck. */
bool conn_make_room(struct service *service)
{
    struct conn *oldest = TAILQ_FIRST(&service->strangers);

    if (oldest == NULL) {
        return false;
    }
    conn_fail(oldest, QH_EBUSY, "all connections are in use, and its handshake is the oldest");
    return true;
}

/* ---- Time limits and shutdown. */

static void conn_tick(struct conn *conn, uint64_t now_ms)
{
    switch (conn->state) {
    case CONN_HANDSHAKE:
        if (now_ms - conn->since_ms >= CONN_HANDSHAKE_MS) {
            conn_fail(conn, QH_ETIMEOUT, "the handshake took too long");
        }
        break;
    case CONN_OPEN:
        if (conn->out.size > 0 && now_ms - conn->wrote_ms >= CONN_STALL_MS) {
            conn_fail(conn, QH_ETIMEOUT, "it does not read its answers");
        } else if (conn->refused && now_ms - conn->since_ms >= CONN_REFUSED_MS) {
            conn_fail(conn, QH_EBUSY, CONN_QUOTA_TEXT);
        } else if (conn->join && now_ms - conn->since_ms >= CONN_JOIN_MS) {
            conn_fail(conn, QH_ETIMEOUT, "joining took too long");
        } else if (conn->in_flight == 0 && now_ms - conn->active_ms >= CONN_IDLE_MS) {
            conn_end(conn);
        } else if (now_ms - conn->active_ms >= CONN_REST_MS) {
            conn->busy = false;
            free_buffers(conn);
        }
        break;
    case CONN_ENDING:
        if (now_ms - conn->since_ms >= (conn->shut ? CONN_LINGER_MS : CONN_STALL_MS)) {
            conn_shut_down(conn);
        }
        break;
    case CONN_CLOSED:
        break;
    }
}

void conn_tick_all(struct service *service, uint64_t now_ms)
{
    struct conn *next;

    for (struct conn *conn = LIST_FIRST(&service->conns); conn != NULL; conn = next) {
        next = LIST_NEXT(conn, in_conns);
        conn_tick(conn, now_ms);
        conn_put_progress(conn);
    }
    conn_flush_all(service);
}

void conn_drain_all(struct service *service)
{
    struct conn *next;

    for (struct conn *conn = LIST_FIRST(&service->conns); conn != NULL; conn = next) {
        next = LIST_NEXT(conn, in_conns);
        if (conn->state == CONN_HANDSHAKE) {
            conn_shut_down(conn);
        } else {
            conn_end(conn);
        }
    }
    conn_flush_all(service);
}

void conn_close_all(struct service *service)
{
    while (!LIST_EMPTY(&service->conns)) {
        conn_shut_down(LIST_FIRST(&service->conns));
    }
}
