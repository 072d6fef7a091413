/* Terminates TLS for a server that does not speak TLS. */
#include "node/metrics/relay.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "crypto/pki/tls_error.h"

#define REQUEST_SIZE 4096u /* bytes on their way to the server */
#define ANSWER_SIZE 16384u /* bytes on their way to the client; one TLS record */
#define ACCEPT_MAX 8u      /* connections accepted per call of relay_run() */
#define LOG_MS 10000u      /* minimum time between log lines about refused clients */
#define PAUSE_MS 1000u     /* after accept() failed for lack of descriptors or memory */

/* Bytes that were read from one side and not yet written to the other. */
struct span {
    size_t begin, end;
};

/*  HANDSHAKE --> OPEN --> (closed, and its place is free) */
struct relay_conn {
    int fd;    /* of the client */
    int plain; /* our end of the socket pair; -1 during the handshake */
    SSL *ssl;
    bool wants_write;
    bool may;          /* the client has the right that the server asks for */
    bool client_ended; /* nothing more comes from the client */
    bool server_ended;
    uint64_t began_ms;
    uint64_t answer_ms; /* when the pending answer began; 0: there is none */
    struct span request, answer;
    char request_base[REQUEST_SIZE];
    char answer_base[ANSWER_SIZE];
};

struct relay {
    SSL_CTX *tls;
    int listener;
    struct relay_hooks hooks;
    uint64_t paused_until_ms;
    uint64_t log_ms; /* earliest time of the next log line about a refused client */
    struct relay_conn *conns[RELAY_CONNECTIONS_MAX]; /* NULL: free */
};

/* ---- TLS. */

/* Select HTTP/1.1 if the client offers it. Otherwise the handshake continues without ALPN. */
static int select_http(SSL *ssl, const unsigned char **ret_name, unsigned char *ret_length,
                       const unsigned char *offered, unsigned int offered_size, void *data)
{
    static const unsigned char http[] = "\x08http/1.1";
    unsigned char *name = NULL;

    (void)ssl;
    (void)data;
    if (SSL_select_next_proto(&name, ret_length, http, sizeof http - 1, offered, offered_size) !=
        OPENSSL_NPN_NEGOTIATED) {
        return SSL_TLSEXT_ERR_NOACK;
    }
    *ret_name = name;
    return SSL_TLSEXT_ERR_OK;
}

static void log_stranger(struct relay *relay, const char *why, uint64_t now_ms)
{
    if (now_ms >= relay->log_ms) {
        relay->log_ms = now_ms + LOG_MS;
        log_warning("refused a client of the metrics: %s", why);
    }
}

/* ---- Accepting and closing. */

static void drop(struct relay_conn **place)
{
    struct relay_conn *conn = *place;

    if (conn != NULL) {
        SSL_free(conn->ssl);
        fd_close(&conn->fd);
        fd_close(&conn->plain);
        free(conn);
        *place = NULL;
    }
}

/* Find a free slot, or else that of the oldest connection that is still in its handshake or whose
 * client has no right to use the server. Returns NULL if there is neither. */
static struct relay_conn **find_place(struct relay *relay)
{
    struct relay_conn **oldest = NULL;

    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        struct relay_conn **place = &relay->conns[i];

        if (*place == NULL) {
            return place;
        }
        if (!(*place)->may && (oldest == NULL || (*place)->began_ms < (*oldest)->began_ms)) {
            oldest = place;
        }
    }
    return oldest;
}

static void begin(struct relay *relay, int fd, uint64_t now_ms)
{
    struct relay_conn *conn = calloc(1, sizeof *conn);
    struct relay_conn **place = find_place(relay);
    int on = 1;

    if (conn == NULL || tls_server_session(relay->tls, fd, NULL, &conn->ssl) != QH_OK) {
        free(conn);
        (void)close(fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    conn->fd = fd;
    conn->plain = -1;
    conn->began_ms = now_ms;
    if (place == NULL) {
        log_stranger(relay, "all places are taken", now_ms);
        drop(&conn);
        return;
    }
    drop(place);
    *place = conn;
}

static void accept_some(struct relay *relay, uint64_t now_ms)
{
    for (unsigned i = 0; i < ACCEPT_MAX; i++) {
        int fd = accept4(relay->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            begin(relay, fd, now_ms);
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            relay->paused_until_ms = now_ms + PAUSE_MS;
            return;
        } else if (errno == EAGAIN) {
            return;
        }
    }
}

/* ---- The handshake. */

/* Connect the client with the server. */
static bool open_plain(const struct relay *relay, struct relay_conn *conn,
                       const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) {
        return false;
    }
    conn->plain = pair[0];
    conn->may =
        relay->hooks.may(relay->hooks.data, SSL_get0_peer_certificate(conn->ssl), fingerprint);
    relay->hooks.open(relay->hooks.data, pair[1], fingerprint);
    return true;
}

/* Returns false if the connection must be closed. */
static bool shake_hands(struct relay *relay, struct relay_conn *conn, uint64_t now_ms)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];
    char why[TLS_TEXT_ROOM];
    int result, error;

    ERR_clear_error();
    result = SSL_do_handshake(conn->ssl);
    if (result == 1) {
        conn->wants_write = false;
        if (tls_server_client(conn->ssl, fingerprint) != QH_OK) {
            log_stranger(relay, "its certificate is not a client's", now_ms);
            return false;
        }
        return open_plain(relay, conn, fingerprint);
    }
    error = SSL_get_error(conn->ssl, result);
    conn->wants_write = error == SSL_ERROR_WANT_WRITE;
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        return now_ms - conn->began_ms < RELAY_HANDSHAKE_MS;
    }
    if (error == SSL_ERROR_SSL) {
        tls_error_text(conn->ssl, why, sizeof why);
        log_stranger(relay, why, now_ms);
    }
    return false;
}

/* ---- Copying. Each of the four steps returns whether it made progress. */

static bool read_client(struct relay_conn *conn)
{
    int size;

    if (conn->client_ended || conn->server_ended || conn->request.begin < conn->request.end) {
        return false;
    }
    ERR_clear_error();
    size = SSL_read(conn->ssl, conn->request_base, sizeof conn->request_base);
    if (size > 0) {
        conn->request = (struct span){0, (size_t)size};
        return true;
    }
    size = SSL_get_error(conn->ssl, size);
    if (size == SSL_ERROR_WANT_READ || size == SSL_ERROR_WANT_WRITE) {
        return false;
    }
    conn->client_ended = true;
    (void)shutdown(conn->plain, SHUT_WR);
    return true;
}

static bool write_server(struct relay_conn *conn)
{
    struct span *request = &conn->request;
    ssize_t size;

    if (request->begin == request->end) {
        return false;
    }
    size = send(conn->plain, conn->request_base + request->begin, request->end - request->begin,
                MSG_NOSIGNAL);
    if (size < 0 && errno != EAGAIN && errno != EINTR) {
        request->begin = request->end; /* the server has closed; an answer may be left */
        return true;
    }
    request->begin += size > 0 ? (size_t)size : 0;
    return size > 0;
}

static bool read_server(struct relay_conn *conn, uint64_t now_ms)
{
    ssize_t size;

    if (conn->server_ended || conn->answer.begin < conn->answer.end) {
        return false;
    }
    size = recv(conn->plain, conn->answer_base, sizeof conn->answer_base, 0);
    if (size > 0) {
        conn->answer = (struct span){0, (size_t)size};
        conn->answer_ms = conn->answer_ms != 0 ? conn->answer_ms : now_ms;
        return true;
    }
    conn->answer_ms = 0; /* the client has taken all of it */
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    conn->server_ended = true;
    return true;
}

static bool write_client(struct relay_conn *conn)
{
    struct span *answer = &conn->answer;
    int size;

    if (answer->begin == answer->end) {
        return false;
    }
    ERR_clear_error();
    size =
        SSL_write(conn->ssl, conn->answer_base + answer->begin, (int)(answer->end - answer->begin));
    if (size > 0) {
        answer->begin += (size_t)size;
        conn->wants_write = false;
        return true;
    }
    size = SSL_get_error(conn->ssl, size);
    if (size == SSL_ERROR_WANT_READ || size == SSL_ERROR_WANT_WRITE) {
        conn->wants_write = size == SSL_ERROR_WANT_WRITE;
        return false;
    }
    answer->begin = answer->end;
    conn->server_ended = true; /* the client is gone */
    return true;
}

/* Returns false if the connection must be closed. The loop ends soon however much a client sends,
 * because the socket pair has a small buffer and the server runs on this thread. */
static bool pump(struct relay_conn *conn, uint64_t now_ms)
{
    bool moved = true;

    while (moved) {
        moved = read_client(conn);
        moved = write_server(conn) || moved;
        moved = read_server(conn, now_ms) || moved;
        moved = write_client(conn) || moved;
    }
    if (conn->server_ended && conn->answer.begin == conn->answer.end) {
        ERR_clear_error();
        (void)SSL_shutdown(conn->ssl);
        return false;
    }
    return conn->answer_ms == 0 || now_ms - conn->answer_ms < RELAY_ANSWER_MS;
}

/* ---- The public functions. */

unsigned relay_polls(struct relay *relay, struct pollfd polls[RELAY_POLLS_MAX])
{
    unsigned count = 0;

    if (clock_monotonic_ms() >= relay->paused_until_ms) {
        polls[count++] = (struct pollfd){.fd = relay->listener, .events = POLLIN};
    }
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        const struct relay_conn *conn = relay->conns[i];
        bool reads, sends;

        if (conn == NULL) {
            continue;
        }
        sends = conn->request.begin < conn->request.end;
        reads = !conn->client_ended && !conn->server_ended && !sends;
        if (reads || conn->wants_write) {
            polls[count++] = (struct pollfd){
                .fd = conn->fd,
                .events = (short)((reads ? POLLIN : 0) | (conn->wants_write ? POLLOUT : 0))};
        }
        if (conn->plain >= 0 && (sends || conn->answer.begin == conn->answer.end)) {
            polls[count++] = (struct pollfd){
                .fd = conn->plain,
                .events = (short)((sends ? POLLOUT : 0) |
                                  (conn->answer.begin == conn->answer.end ? POLLIN : 0))};
        }
    }
    return count;
}

void relay_run(struct relay *relay, uint64_t now_ms)
{
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        struct relay_conn *conn = relay->conns[i];

        if (conn == NULL) {
            continue;
        }
        if ((conn->plain < 0 && !shake_hands(relay, conn, now_ms)) ||
            (conn->plain >= 0 && !pump(conn, now_ms))) {
            drop(&relay->conns[i]);
        }
    }
    if (now_ms >= relay->paused_until_ms) {
        accept_some(relay, now_ms);
    }
}

QH_RESULT relay_new(const struct tls_server_files *files, int listener, struct relay_hooks hooks,
                    struct relay **ret_relay)
{
    static const struct tls_server_hooks no_joins;
    struct relay *relay = calloc(1, sizeof *relay);
    enum qh_err err;

    if (relay == NULL) {
        return QH_ENOMEM;
    }
    err = tls_server_new(files, &no_joins, &relay->tls);
    if (err != QH_OK) {
        free(relay);
        return err;
    }
    SSL_CTX_set_alpn_select_cb(relay->tls, select_http, NULL);
    relay->listener = listener;
    relay->hooks = hooks;
    *ret_relay = relay;
    return QH_OK;
}

void relay_free(struct relay *relay)
{
    if (relay == NULL) {
        return;
    }
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        drop(&relay->conns[i]);
    }
    SSL_CTX_free(relay->tls);
    (void)close(relay->listener);
    free(relay);
}
