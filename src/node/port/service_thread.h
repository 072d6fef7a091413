/* A service thread's state. service.c runs the threads, conn.c their connections.
 *
 * A struct service belongs to its thread, except that other threads post to its inbox. */
#ifndef QH_NODE_SERVICE_THREAD_H
#define QH_NODE_SERVICE_THREAD_H

#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/os/thread.h"
#include "node/port/busy_poll.h"
#include "node/request/inbox.h"
#include "node/request/node.h"
#include "node/request/request.h"

#define SERVICE_LOG_LINES_MAX 20u /* about connections, per tick */
#define SERVICE_PLAIN_SIZE 16384u /* bytes: one TLS record */

struct conn;
struct connection_quota; /* port/connection_quota.h */

struct service {
    struct services *services;
    struct node *node;
    struct thread thread;
    uv_loop_t loop;
    int listener;
    uv_poll_t listening;
    bool listening_paused; /* there are no more file descriptors: until the next tick */
    struct inbox inbox;
    uv_timer_t tick;
    uv_idle_t again;
    uv_check_t read; /* runs after all available data was read */
    struct busy_poll busy_poll;
    struct backlog *backlog; /* for request/service_queue.h */

    LIST_HEAD(, conn) conns;      /* all that are not closed */
    TAILQ_HEAD(, conn) strangers; /* those in their handshake, oldest first */
    LIST_HEAD(, conn) dirty;      /* those with output to write */
    TAILQ_HEAD(, conn) resume;    /* those that can continue with data that was received */
    unsigned conn_count;          /* those whose descriptors are not closed yet */
    unsigned in_flight;           /* requests in progress, also of closed connections */
    unsigned log_lines;           /* written in this tick */
    uint64_t stop_ms;             /* 0: not stopping */

    uint8_t plain[SERVICE_PLAIN_SIZE]; /* the last result of SSL_read(); wiped after use */
};

struct services {
    struct node *node;
    SSL_CTX *tls;
    unsigned connections_max;
    struct connection_quota *quota; /* of the connections that are served */
    uint16_t port;
    _Atomic unsigned connections, joins, refused;
    _Atomic bool stopping;
    unsigned count, started;
    struct service threads[];
};

/* The service of the calling thread; NULL elsewhere. */
extern _Thread_local struct service *service_thread_mine;

/* May a line about a connection be logged? This prevents unknown clients from filling the disk. */
static inline bool service_thread_may_log(struct service *service)
{
    return service->log_lines++ < SERVICE_LOG_LINES_MAX;
}

#endif
