/* A connection of the client port, from accept to close.
 *
 *   HANDSHAKE --> OPEN --> ENDING --> CLOSED
 *       |           |        |          ^
 *       +-----------+--------+----------+
 *
 * OPEN: frames are read, and answered in any order. The connection is paused, which means that it
 * is not read, while too many of its requests are in progress or too much output waits to be
 * written.
 *
 * ENDING: no more requests are accepted. The last output is written. Then input is discarded until
 * the peer closes too, because closing a socket with unread input can destroy output that the peer
 * has not read yet.
 *
 * CLOSED: the connection is in no list. Its memory is freed when its handle is closed and its last
 * request was answered.
 *
 * Thread: that of its service. */
#ifndef QH_NODE_CONN_H
#define QH_NODE_CONN_H

#include <stdbool.h>
#include <stdint.h>

#include "node/port/service_thread.h"
#include "node/port/tls_server.h"

#define CONN_JOINS_MAX 8u     /* connections of joining nodes, in all threads */
#define CONN_REFUSED_MAX 64u  /* refused connections that wait for a request, in all threads */
#define CONN_REFUSED_MS 2000u /* how long a refused connection waits for a request */
/* A client on a busy host can be slow, and would have to queue again behind all others. Slow
 * handshakes keep no client out, because the oldest makes room when all connections are in use. One
 * that asks to join holds one of the CONN_JOINS_MAX places meanwhile. */
#define CONN_HANDSHAKE_MS 15000u
#define CONN_IN_FLIGHT_MAX 128u            /* requests in progress; then it is paused */
#define CONN_IN_FLIGHT_SIZE_MAX (8u << 20) /* bytes of requests in progress; then it is paused */
#define CONN_OUT_PAUSE_SIZE (1u << 20)     /* bytes not written; then it is paused */
#define CONN_OUT_SIZE_MAX (64u << 20)      /* bytes not written; then it is closed */
#define CONN_FRAME_SIZE_UNKNOWN 65536u     /* maximum bytes of a frame before the client is known */
#define CONN_IDLE_MS 900000u               /* without any request */
#define CONN_BUSY_MS 100u                  /* maximum time between requests that makes it busy */
#define CONN_REST_MS 1000u                 /* without a request; then it is no longer busy */
#define CONN_STALL_MS 30000u               /* without any progress in writing */
#define CONN_JOIN_MS 60000u                /* a join, from beginning to end */
#define CONN_LINGER_MS 1000u               /* ENDING, after everything was written */

/* Maximum of records under one key (RFC 8446, 5.5). A test builds conn_write.c with a lower
 * number. */
#ifndef CONN_KEY_RECORDS
#define CONN_KEY_RECORDS (1u << 22)
#endif

struct conn;

extern const struct tls_server_hooks conn_hooks;

/* Begin a connection on @fd. The caller has already added it to services->connections. @address is
 * for the log. Owns: takes @fd. */
void conn_begin(struct service *service, int fd, const char *address);

/* Make room for another connection: close this thread's oldest connection that is still in its
 * handshake. Returns false if there is none. */
bool conn_make_room(struct service *service);

/* The function for node->gather. With true, hold back the requests that the calling thread posts.
 * With false, post them all, which wakes each service thread only once. */
void conn_gather(bool on);

/* Append the answer of a request to the connection's output, and free the request. */
void conn_answered(struct request *request);

/* Write the output of all connections in service->dirty. Call this at the end of each callback. */
void conn_flush_all(struct service *service);

/* Keep the loop from sleeping if requests wait in this thread's queue. */
void conn_stay_awake(struct service *service);

/* Continue to read the connections in service->resume. */
void conn_resume_all(struct service *service);

/* Check the time limits of all connections, and report progress to those that wait for Argon2id. */
void conn_tick_all(struct service *service, uint64_t now_ms);

/* Accept no more requests on any connection. conn_drain_all() closes each connection after its last
 * answer, conn_close_all() at once. */
void conn_drain_all(struct service *service);
void conn_close_all(struct service *service);

#endif
