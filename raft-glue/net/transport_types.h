/* Types and limits that the transport (transport.h) shares with the modules below it:
 * connections, send queues, hellos and TLS. */
#ifndef QH_GLUE_NET_TRANSPORT_TYPES_H
#define QH_GLUE_NET_TRANSPORT_TYPES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"

enum transport_channel { TRANSPORT_RAFT = 0, TRANSPORT_RPC = 1, TRANSPORT_CHANNELS = 2 };

/* Limits, checked before memory is spent. */
#define TRANSPORT_RAFT_FRAME_MAX (2147483648ull - 65536ull) /* a whole snapshot */
#define TRANSPORT_RPC_FRAME_MAX (STORE_TXN_SIZE_MAX + 1024u)
#define TRANSPORT_QUEUE_SIZE_MAX (32u << 20) /* bytes waiting for one connection */
#define TRANSPORT_QUEUE_FRAMES_MAX 65536u

/* What a node tells its peer when they connect. */
struct transport_hello {
    uint8_t cluster[16];
    uint64_t generation;  /* each recovery raises it */
    uint64_t id;          /* Raft server id, never 0 */
    uint64_t start_count; /* number of starts of this id; stored on its disk */
    uint64_t nonce;       /* random, new for each start */
    uint64_t term;        /* persisted Raft term */
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool reads_doubts; /* the frames of doubt_frame.h; a dialler says so in the TLS handshake */
    /* Not encoded: */
    unsigned format;               /* from the TLS handshake: see tls_session_format() */
    uint8_t pin[FINGERPRINT_SIZE]; /* of the key with which the peer made the handshake */
    bool reads_reports;
    bool reads_parts;
    bool reads_offers;
    bool dialled;      /* by this node */
    uint64_t began_ms; /* loop time when the connection began, which is before the hello */
};

struct transport_tls {
    const char *ca_file;      /* PEM; the only trusted authority */
    const char *cert_file;    /* PEM chain; the subject's CN is the node's name */
    const struct secret *key; /* PKCS#8 DER; the caller may free it when the transport exists */
    const char *key_file;     /* PEM; read only if @key is NULL */
    unsigned format;          /* the newest format version that this node supports; 0 means 1 */
};

/* Called once for each frame when it was sent or has failed; see transport_send(). */
typedef void (*transport_sent)(void *data, enum qh_err status);

struct transport_counters {
    uint64_t dialled, accepted, refused, frames_sent, frames_received, frames_dropped, bytes_sent;
};

#endif
