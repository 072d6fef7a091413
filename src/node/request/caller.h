/* A caller is the node's end of one connection: it says who sends the requests, and takes their
 * answers. The code that answers requests knows no socket and no protocol.
 *
 * A front end reads requests from one kind of connection. There are the client port
 * (port/conn_read.c), the control socket (life/socket.c, the shortest one) and the node
 * itself (own_request.c). A front end embeds a struct caller in each connection, fills it in once
 * the other side is authenticated, and calls request_new() and request_submit() for each message.
 *
 * Owns:   the front end. A caller lives until @deliver was called for its last request.
 * Thread: the caller's thread is the one on which @resume runs requests, and it must have called
 *         view_thread_begin(). Other threads may read all fields except @cache. */
#ifndef QH_NODE_REQUEST_CALLER_H
#define QH_NODE_REQUEST_CALLER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "hsm/ticket.h"

struct node;
struct request;

/* How a caller was authenticated. The table in wire/operation.c says what each origin may request.
 * The numbers are part of the stored ids of changes. */
enum request_origin {
    REQUEST_FROM_CLIENT, /* a client's certificate, by mutual TLS */
    REQUEST_FROM_JOINER, /* TLS without a certificate; the handler checks a token or a signature */
    REQUEST_FROM_CONTROL /* access to the node's control socket, or the node itself */
};

/* The identity of a caller. */
struct principal {
    enum request_origin origin;
    /* Of a client's certificate, or see hsm/ticket.h. Tickets are bound to it. */
    uint8_t fingerprint[FINGERPRINT_SIZE];
    uint8_t client[CLIENT_ID_SIZE]; /* REQUEST_FROM_CONTROL: in place of an enrolled client's id */
    uint8_t exporter[32];           /* REQUEST_FROM_JOINER: TLS exporter "EXPORTER-quadhsm-join" */
};

/* What authorization remembers between requests, so that a ticket is not decrypted for each of
 * them. All zero at first. */
struct caller_cache {
    bool enrolled; /* at the last request */
    bool identified;
    uint8_t client[CLIENT_ID_SIZE]; /* if @identified: the id that its certificate has had */
    /* The ticket that was opened last, and the directory that it was checked against. @revision is
     * needed too, because a new directory can have the same address. */
    const struct directory *directory;
    uint64_t revision;
    size_t sealed_size; /* 0: none */
    uint8_t sealed[TICKET_SIZE_MAX];
    struct ticket ticket;
    /* clock_monotonic_ms() when a client of the first release was last sent to another node,
     * because its ticket has expired by this node's clock. */
    uint64_t sent_away_ms;
};

struct caller {
    struct node *node;
    struct principal principal;
    const char *address; /* of the other side, as IP:PORT or [IP]:PORT; NULL: it has none */

    /* Queue the request for the caller's thread, which calls request->run later. Returns false if
     * the queue is full. Thread: any. */
    bool (*resume)(struct request *request);
    /* Send request->response, which is NULL if memory ran out, and call request_free(). This is
     * called once for each request. Thread: the one that answered; see request_return(). */
    void (*deliver)(struct request *request);
    /* Send a line of progress. NULL: the caller wants none. Thread: control. */
    void (*progress)(struct request *request, const char *what);

    /* The requests with work_ms that wait for the slow worker (workers.h). */
    atomic_uint slow_requests;
    atomic_bool gone; /* the connection is closed, so no answer can be delivered */

    struct caller_cache cache;
};

#endif
