/* Accepts TCP connections, with or without TLS, and limits their number and their time. A protocol
 * reads and writes them without blocking.
 *
 * At the limit, a new connection replaces one that has no request in progress. It is the connection
 * that was quiet for longest among those of the caller that has the most. While strangers have more
 * than a quarter of the connections, it is one of theirs. A stranger has not logged in on this
 * connection, and counts by its IPv4 address or its IPv6 /64.
 *
 *      +--------------------------------+
 *      v                                |
 *   READING ----> HANDLING ----> ANSWERING ----> LINGERING
 *                  |    ^
 *                  v    |
 *               READING_REST
 *
 * The protocol moves a connection through these phases. It can end in each except HANDLING.
 *
 * Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_PORT_H
#define QH_GATEWAY_CORE_PORT_H

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/queue.h>

#include "gateway/core/gateway.h"
#include "gateway/core/refusal.h"

#define PORT_ACCEPTS_MAX \
    8u /* in one turn of the loop, so that handshakes leave time for requests */

#define PORT_GONE "the batch was ended, because the caller has closed its side of the connection"

struct port;

enum port_phase { PORT_READING, PORT_HANDLING, PORT_READING_REST, PORT_ANSWERING, PORT_LINGERING };

/* The first member of a protocol's own struct for a connection. */
struct port_link {
    enum port_phase phase;
    struct share *counted; /* the share in which the request counts, or NULL */
    bool idle;             /* the protocol sets it if the deadline is nobody's fault */
    uint64_t source;       /* the caller's number for the peer's address */
    SSL *tls;              /* NULL without TLS */
    char address[INET6_ADDRSTRLEN];
    _Atomic bool gone; /* the peer has closed the connection; a worker may read this */
    struct gateway *gateway;
    void *data; /* of the port's hooks */
    /* The rest is private. */
    struct port *port;
    uint64_t counted_for;        /* the caller for whom the request counts */
    uint64_t memory, memory_for; /* the bytes that the request holds, and for which caller */
    size_t written;              /* of the answer */
    uint64_t deadline_ms;        /* of uv_now() */
    TAILQ_ENTRY(port_link) in_port;
    uv_poll_t poll;
    int fd, events;
    uint64_t caller;
    bool known, shut;
};

struct port_hooks {
    const char *protocol; /* for logs and metrics */
    size_t link_size;     /* of the protocol's struct, which begins with zeros */
    unsigned greeting_ms; /* the first deadline */
    unsigned idle_ms;     /* between two requests */
    unsigned message_ms;  /* for the rest of a request, and for its answer */
    uint64_t memory_max;
    void *data;
    void (*ready)(struct port_link *link);  /* its event has come; never in PORT_HANDLING */
    void (*closed)(struct port_link *link); /* release what the protocol's struct owns */
    const char *plain_answer;               /* for HTTP that comes in place of a handshake */
    bool needs_certificate;                 /* the handshake fails if the client sends none */
    bool needs_tls_1_3;
};

/* The port has TLS if @config has a certificate.
 * Errors: QH_ENOMEM; QH_ETLS and QH_ESYSTEM, logged. Owns: the port lives as long as the process,
 * and so must @config. */
QH_RESULT port_open(struct gateway *gateway, const struct gateway_config_port *config,
                    const struct port_hooks *hooks, void **ret_state);
bool port_is_stopping(const struct port_link *link);

/* A struct gateway_protocol whose state is a port. It uses the next four functions. */
#define PORT_PROTOCOL(word, section, begin)                                                 \
    {                                                                                       \
        .name = (word), .port = offsetof(struct gateway_config, section), .start = (begin), \
        .reload = port_reload, .tick = port_tick, .stop = port_stop,                        \
        .connections = port_connections                                                     \
    }
unsigned port_connections(const void *state);
/* Close the links whose deadline has passed, and notice new certificates. */
void port_tick(void *state, uint64_t now_ms);
void port_reload(void *state);
/* Stop listening. Idle links end a moment later, because a request may be on its way. */
void port_stop(void *state);

/* Log that the link's caller was refused (refusal.h). */
void port_refuse(const struct port_link *link, const struct refusal *refusal);

/* Enter a phase, which has its own deadline. PORT_LINGERING ends the output. Later reads give
 * undecrypted bytes, which are only good for discarding. */
void port_move(struct port_link *link, enum port_phase next);
/* Move the deadline to @time_ms from now. */
void port_allow(struct port_link *link, unsigned time_ms);
/* Count the request until its answer begins: as one of the link's stranger, or as one of @caller,
 * who has logged in and now owns the link. Errors: those of share_take(). */
QH_RESULT port_admit_stranger(struct port_link *link);
QH_RESULT port_admit(struct port_link *link, uint64_t caller);
/* Let the request hold @size bytes in all, until its answer has been sent. Errors: the same. */
QH_RESULT port_hold(struct port_link *link, uint64_t size);

/* These return the number of bytes, 0 if the link now waits for its next event, or -1 if the
 * connection has ended. After 0, the next write must offer the same bytes. */
ptrdiff_t port_read(struct port_link *link, void *base, size_t room);
ptrdiff_t port_write(struct port_link *link, const void *base, size_t size);
/* Write the rest of the answer @output, and move on to PORT_READING. After the @last answer, or at
 * a stop, the link lingers instead. Returns false if the link now waits, or was closed. */
bool port_flush(struct port_link *link, struct bytes output, bool last);
/* Wait for input. With @more, or if TLS has buffered input, the link is ready in the next turn. */
void port_await(struct port_link *link, bool more);
/* The link must not be in PORT_HANDLING. @reason is a static word for the metrics, or NULL for a
 * normal end. The memory goes in the next turn of the loop. */
void port_close(struct port_link *link, const char *reason);

#endif
