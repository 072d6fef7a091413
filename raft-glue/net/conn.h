/* One TLS connection between two nodes: handshake, greeting, frames in one direction,
 * back-pressure, time limits and the end. It does not know peers, addresses or retries
 * (transport.h). A handler learns what happens.
 *
 *    dialled:   CONNECTING --> TLS --> HELLO --------------> UP
 *    accepted:                 TLS --> HELLO --> VERDICT --> UP
 *                               |        |          |        |
 *                               +--------+----------+--------+--> DRAINING
 *    any --> CLOSING
 *
 * HELLO: the dialler has sent its hello and waits for the answer. The acceptor waits for the
 * dialler's hello. VERDICT: the acceptor has answered, and waits to hear whether the dialler
 * accepts it too (hello.h). DRAINING: the last data (an alert or a refusal) and the end of the
 * stream are sent, and the connection waits for the peer's end of the stream.
 *
 * A close_notify means that the peer closes this connection but continues to run. An end of the
 * stream without it means that the peer's process has ended.
 *
 * Thread: the loop's. */
#ifndef QH_GLUE_NET_CONN_H
#define QH_GLUE_NET_CONN_H

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/err.h"
#include "crypto/pki/tls_error.h"
#include "raft-glue/net/bio.h"
#include "raft-glue/net/flight.h"
#include "raft-glue/net/frame.h"
#include "raft-glue/net/proof.h"
#include "raft-glue/net/sendq.h"
#include "raft-glue/net/tls.h"
#include "raft-glue/net/transport_types.h"

#define CONN_INPUT_SIZE 131072u /* bytes of one read */
#define CONN_BATCH_SIZE 131072u /* bytes that are encrypted before they are written */
#define CONN_LINGER_MS 1000u    /* the longest time in DRAINING */
/* The least time limit while only keep-alive probes are sent. It outlasts the loss of one probe. */
#define CONN_KEEPALIVE_MS 2500u
#define CONN_ADDRESS_ROOM 64u

/* AES-GCM is safe for about 2^24.5 records with one key (RFC 8446, 5.5). Small frames would reach
 * this within an hour, and OpenSSL 3.0 does not change the key by itself. */
#define CONN_KEY_RECORDS (1u << 22)

enum conn_state {
    CONN_CONNECTING,
    CONN_TLS,
    CONN_HELLO,
    CONN_VERDICT,
    CONN_UP,
    CONN_DRAINING,
    CONN_CLOSING,
};

struct conn;

/* The packet sizes of a dialled connection. */
struct conn_path {
    unsigned segment_size; /* see base/segment.h */
    bool probes;           /* The handshake begins with segments of that whole size. */
};

/* The handler's functions. None of them is called from inside conn_send() or conn_close(). */
struct conn_handler {
    void (*hello)(struct conn *conn, struct transport_hello *ret_hello);
    /* Accept or refuse the peer, which conn->name and conn->hello describe. An error refuses it. */
    enum qh_err (*check)(struct conn *conn);
    void (*up)(struct conn *conn);
    enum qh_err (*frame)(struct conn *conn, struct bytes body);
    /* Called once, as the last function. status, told, gone and detail give the reason. @conn is
     * freed afterwards. */
    void (*closed)(struct conn *conn);
};

/* The data that all connections of a transport share. */
struct conn_env {
    uv_loop_t *loop;
    SSL_CTX *tls;
    BIO_METHOD *bio_method;
    const struct conn_handler *handler;
    void (*done_due)(struct conn_env *env); /* @done is no longer empty */
    void *data;                             /* the handler's */
    struct sendq_done done;
    struct transport_counters counters;
    unsigned handshake_ms, idle_ms, user_timeout_ms; /* the last two may be 0: no limit */
    struct sockaddr_storage source; /* of dialled connections; ss_family 0: the kernel chooses */
    uint64_t key_records;           /* records that are encrypted before the key changes */
    uint8_t input[CONN_INPUT_SIZE];
    uint8_t plain[SENDQ_CHUNK_SIZE];
    uint8_t chunk[SENDQ_CHUNK_SIZE];
};

struct conn {
    struct conn_env *env;
    struct conn *next, *bucket_next; /* in the handler's lists */
    void *owner;                     /* for the handler */
    enum conn_state state;
    bool dialled;
    enum transport_channel channel; /* for accepted connections, known from HELLO on */
    bool paused;
    bool was_up;
    bool window_closed;                  /* dialled: the peer has stopped reading; see on_watch() */
    unsigned round_trip_us;              /* when the time limit was last set */
    unsigned user_timeout_ms;            /* as the socket has it */
    char address[CONN_ADDRESS_ROOM];     /* of the other side, for messages */
    char host[INET6_ADDRSTRLEN];         /* the same without the port */
    char name[NODE_NAME_LENGTH_MAX + 1]; /* from the certificate; "" before HELLO */
    const char *expected;                /* dialled: no other name gets a hello; NULL: any */
    struct transport_hello hello;        /* the peer's hello; id 0 before it arrived */
    uint8_t proof[PROOF_SIZE];           /* accepted: the peer's last one, or zeroes */
    bool proved;                         /* @proof was checked, and holds */

    /* Only for dialled connections. */
    struct conn_path path;
    struct flight flight; /* as of the last conn_measure() */
    size_t padded_size;   /* the least size of the next record */
    uint64_t padded_ms, pinged_ms;

    /* The reason for the end. */
    enum qh_err status;
    bool refused;   /* this node refused the peer with @status */
    bool told;      /* the peer refused this node with @status */
    bool gone;      /* the stream ended because the peer's process did */
    bool timed_out; /* the kernel gave up, because the peer acknowledged nothing */
    char detail[TLS_TEXT_ROOM];
    bool displaced; /* closed because too many connections are open */

    uv_tcp_t tcp;
    uv_timer_t timer; /* for the handshake, for idle time or on_watch(), or for DRAINING */
    uv_connect_t connect;
    uv_write_t write;
    uv_shutdown_t shutdown;
    bool flying, shut, tls_broken;
    unsigned handles; /* libuv handles that are not closed yet */
    SSL *ssl;
    struct pipe pipe;
    uint64_t written; /* encrypted bytes passed to the kernel so far */
    uint64_t records; /* encrypted with the current key */
    unsigned key_updates;
    struct sendq queue;
    struct frame_reader reader;
    uint64_t began_ms;   /* loop time of conn_dial() or conn_accept() */
    uint64_t connect_ms; /* dialled: how long the TCP handshake took */
    uint64_t read_ms;    /* loop time of the last read */
};

/* Begin to connect. closed() reports all later errors.
 * Errors: QH_ENOMEM. */
QH_RESULT conn_dial(struct conn_env *env, enum transport_channel channel,
                    const struct sockaddr *address, struct conn_path path, void *owner,
                    struct conn **ret_conn);

/* Begin with an accepted connection.
 * Errors: QH_ENOMEM.
 * Owns: takes over @fd, also after an error. */
QH_RESULT conn_accept(struct conn_env *env, int fd, void *owner, struct conn **ret_conn);

/* See transport_send(). */
QH_RESULT conn_send(struct conn *conn, struct bytes head, const struct bytes *pieces,
                    unsigned piece_count, transport_sent cb, void *data);
/* The two halves of conn_send(). */
QH_RESULT conn_queue(struct conn *conn, struct bytes head, const struct bytes *pieces,
                     unsigned piece_count, transport_sent cb, void *data);
void conn_flush(struct conn *conn);

/* Stop or continue reading. One read that was already done may still be delivered. While reading is
 * stopped, the idle limit does not count, and the end of the peer is not noticed. */
void conn_pause(struct conn *conn, bool paused);

/* Close the connection. Queued frames fail with @status. @ending means that the whole process
 * stops; then no close_notify is sent. Idempotent. */
void conn_close(struct conn *conn, enum qh_err status, bool ending);

/* Stop sending on a connection that is up, and wait CONN_LINGER_MS for the peer to close it. Queued
 * frames fail. In closed(), timed_out tells that the peer has stayed silent. */
void conn_retire(struct conn *conn);

/* Update conn->flight. */
void conn_measure(struct conn *conn);
/* Send a few bytes for the peer's kernel to acknowledge, unless data is already in flight. */
void conn_ping(struct conn *conn);
/* Let the next TLS record fill a whole segment. */
void conn_pad_next(struct conn *conn);

/* The smoothed round trip time to the peer, in microseconds; 0 if unknown. */
unsigned conn_round_trip_us(const struct conn *conn);

/* Returns true if the peer has not even acknowledged a keep-alive probe for CONN_KEEPALIVE_MS. */
bool conn_is_silent(const struct conn *conn);

size_t conn_frame_max(enum transport_channel channel);

#endif
