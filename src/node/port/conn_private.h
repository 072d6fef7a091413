/* Shared by the files that implement a connection: conn.c has its beginning, its end and its time
 * limits, conn_read.c reads frames, and conn_write.c writes answers. */
#ifndef QH_NODE_CONN_PRIVATE_H
#define QH_NODE_CONN_PRIVATE_H

#include "node/port/conn.h"
#include "wire/buffer.h"

#define CONN_ADDRESS_ROOM 64u
#define CONN_QUOTA_TEXT "its certificate has limits.connections_per_client connections to this node"

enum conn_state { CONN_HANDSHAKE, CONN_OPEN, CONN_ENDING, CONN_CLOSED };

struct conn {
    struct caller caller; /* first, for conn_of() */
    struct service *service;
    enum conn_state state;
    LIST_ENTRY(conn) in_conns;
    TAILQ_ENTRY(conn) stranger;
    int fd;
    uv_poll_t poll;
    int events; /* the events that @poll waits for */
    SSL *ssl;
    char address[CONN_ADDRESS_ROOM];

    struct successor *successor; /* while the records lack its certificate; else NULL */

    bool join; /* the client is a node that wants to join */
    bool counted_join;
    bool counted_quota;
    bool refused; /* its certificate has too many connections: only the first request is
                     answered */
    bool paused;  /* too many requests are in progress */
    bool wants_write;
    bool shut; /* ENDING: the last output was written */
    bool handle_closed;

    unsigned in_flight;
    size_t in_flight_size;
    struct wire_buffer in, out;
    uint64_t records;   /* read and written since the last change of keys */
    uint64_t since_ms;  /* start of this state; ENDING: when it was shut */
    uint64_t active_ms; /* last request */
    uint64_t input_ms;  /* last input; 0: none since the handshake */
    bool busy;          /* it keeps its buffers between two requests */
    bool buffered;      /* OpenSSL may have a buffer for reading */
    uint64_t wrote_ms;  /* last progress in writing, or last time with nothing to write */

    bool dirty, resuming;
    LIST_ENTRY(conn) in_dirty;
    TAILQ_ENTRY(conn) in_resume;
};

static inline struct conn *conn_of(const struct request *request)
{
    return (struct conn *)request->caller;
}

/* conn.c */

/* Call this when the handle is closed and the last request was answered. */
void conn_free(struct conn *conn);
/* Remove the connection from all lists. Its memory is freed later, so the caller can still use
 * it. */
void conn_shut_down(struct conn *conn);
/* The same, with a line in the log. */
void conn_fail(struct conn *conn, enum qh_err err, const char *detail);
void conn_log_end(struct conn *conn, enum qh_err err, const char *detail);
/* Write the last output, then wait only for the peer to close. */
void conn_end(struct conn *conn);
/* There is output to write: conn_flush_all() will do it. */
void conn_mark_dirty(struct conn *conn);
/* Reading can continue with data that was already received: conn_resume_all() will do it. */
void conn_mark_resume(struct conn *conn);
/* Set the events that the loop waits for. */
void conn_watch(struct conn *conn);

/* conn_read.c: read the data that is there, up to a limit. */
void conn_read(struct conn *conn);

/* conn_post.c: the functions resume() and deliver() of the connection's caller. Thread: any. */
bool conn_post(struct request *request);
void conn_deliver(struct request *request);

/* conn_write.c */

/* Clear this thread's OpenSSL errors, which would otherwise be attributed to this connection. */
void conn_forget_errors(void);
/* Close the connection after an error @result of OpenSSL: the peer has gone, or violates TLS. */
void conn_lost(struct conn *conn, int result);
/* Are too many of its requests in progress? */
bool conn_full(const struct conn *conn);
/* Tell the client that the queue of Argon2id moves, if it does and a request waits in it. */
void conn_put_progress(struct conn *conn);
/* Answer with an error. This needs no memory except for the frame. */
void conn_put_error(struct conn *conn, uint64_t id, enum qh_err err, const char *detail);

#endif
