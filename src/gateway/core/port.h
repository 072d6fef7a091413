/* Accepts TCP connections, with or without TLS, and limits their number and their time. A protocol
 * reads and writes them without blocking.
 *
 * At the limit, a new connection replaces one that has no request in progress. It is the connection
 * that was quiet for longest among those of the caller that has the most. While strangers have more
 * than a quarter of the connections, it is one of theirs. A stranger has not logged in on this
 * connection, and counts by its IPv4 address or its IPv6 /64.
 *
 * Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_PORT_H
#define QH_GATEWAY_CORE_PORT_H

#include <openssl/ssl.h>
#include <sys/queue.h>

#include "gateway/core/gateway.h"

#define PORT_ACCEPTS_MAX \
    8u /* in one turn of the loop, so that handshakes leave time for requests */

struct port;

/* The first member of a protocol's own struct for a connection. */
struct port_link {
    uint64_t deadline_ms; /* of uv_now(); the protocol sets it; 0: none */
    bool busy;            /* the protocol sets it while a request is in progress */
    bool idle;            /* the protocol sets it if the deadline is nobody's fault */
    uint64_t source;      /* the caller's number for the peer's address */
    SSL *tls;             /* NULL without TLS */
    struct port *port;
    /* The rest is private. */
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
    void *data;
    void (*ready)(struct port_link *link);  /* the event that the link waits for has come */
    void (*closed)(struct port_link *link); /* release what the protocol's struct owns */
    const char *plain_answer;               /* for HTTP that comes in place of a handshake */
    bool needs_certificate;                 /* the handshake fails if the client sends none */
    bool needs_tls_1_3;
};

/* The port has TLS if @config has a certificate.
 * Errors: QH_ENOMEM; QH_ETLS and QH_ESYSTEM, logged. Owns: the port lives as long as the process,
 * and so must @config. */
QH_RESULT port_open(struct gateway *gateway, const struct gateway_config_port *config,
                    const struct port_hooks *hooks, struct port **ret_port);
void *port_data(const struct port *port);
unsigned port_connections(const struct port *port);
unsigned port_connections_max(const struct port *port);
/* Close the links whose deadline has passed, and notice new certificates. */
void port_tick(struct port *port, uint64_t now_ms);
void port_reload(struct port *port);
/* Stop listening. Idle links end after @grace_ms, because a request may be on its way. */
void port_stop(struct port *port, uint64_t grace_ms);

/* These return the number of bytes, 0 if the link now waits for its next event, or -1 if the
 * connection has ended. After 0, the next write must offer the same bytes. */
ptrdiff_t port_read(struct port_link *link, void *base, size_t room);
ptrdiff_t port_write(struct port_link *link, const void *base, size_t size);
/* Wait for input. With @more, or if TLS has buffered input, the link is ready in the next turn. */
void port_await(struct port_link *link, bool more);
/* Wait for nothing. */
void port_pause(struct port_link *link);
/* End the output. Later reads give undecrypted bytes, which are only good for discarding. */
void port_shut(struct port_link *link);
/* The link now belongs to this caller, who has logged in. */
void port_assign(struct port_link *link, uint64_t caller);
/* The link must not be busy. @reason is a static word for the metrics, or NULL for a normal end.
 * The memory goes in the next turn of the loop. */
void port_close(struct port_link *link, const char *reason);

#endif
