/* The state of the transport (transport.h) that its parts share. Tests lower limits here.
 *
 *   transport.c           opening, closing and sending
 *   transport_peers.c     the table of peers
 *   transport_handler.c   the events of connections, and proofs
 *   transport_query.c     questions about peers
 *   transport_explain.c   log lines about connections that have ended
 *   dial.c, redial.c      connections that this node makes
 *   inbound.c             connections from peers */
#ifndef QH_GLUE_NET_TRANSPORT_PRIVATE_H
#define QH_GLUE_NET_TRANSPORT_PRIVATE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/resolver.h"
#include "raft-glue/net/conn.h"
#include "raft-glue/net/listener.h"
#include "raft-glue/net/transport.h"

#define TRANSPORT_HOST_ROOM 256u
#define TRANSPORT_NOTES_MAX (4u * NODES_MAX)
#define TRANSPORT_BUCKETS NODES_MAX /* of the tables by id; ids are random */

/*    WAITING --> RESOLVING --> DIALLING --> UP
 *     ^  ^           |          |   ^ |      |
 *     |  +-----------+----------+   +-+      |   the next address
 *     +--------------------------------------+
 *    RESOLVING lasts only while a name has no address yet.
 *    UP --> DIALLING: a spare takes the place of the connection (redial.c)
 *    any --> STOPPED: the peer was removed, or everything is closed */
enum dial_state { DIAL_WAITING, DIAL_RESOLVING, DIAL_DIALLING, DIAL_UP, DIAL_STOPPED };

enum spare_purpose { SPARE_RESCUE, SPARE_TRIAL, SPARE_FOLLOW };

/* The connection that this node keeps to a peer on one channel. */
struct dial {
    struct peer *peer;
    enum transport_channel channel;
    enum dial_state state;
    uv_timer_t timer;              /* until the next attempt, look at the resolver, or tick */
    struct resolver_answer answer; /* the addresses of this attempt */
    unsigned address_next;
    bool patient;      /* an attempt has failed, so the named addresses get their whole time */
    struct conn *conn; /* in DIALLING and UP */
    uint64_t up_ms;    /* loop time when it came up */
    uint64_t ticked_ms;
    uint64_t nonce;   /* of the peer's process at that time */
    bool fell_silent; /* the last attempt was a connection that ended without acknowledgements */
    uint64_t replaced_ms; /* when such a connection was replaced at the first try; 0: never */

    unsigned segment_size; /* of the next attempt, unless that is a trial */
    struct conn *spare;    /* only in UP; NULL: none */
    enum spare_purpose purpose;
    uint64_t spare_due_ms; /* the earliest time for the next spare */
    struct conn *retired;  /* the connection that a spare has replaced, until it is closed */
};

struct peer {
    struct transport *transport;
    struct peer *next, *bucket_next;
    uint64_t id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    char host[TRANSPORT_HOST_ROOM];
    uint16_t port;
    char source[CONN_ADDRESS_ROOM]; /* from which it last connected, without the port; "": none */
    bool deferred;                  /* see transport_peer_defer() */
    bool refuses;                   /* It has answered the last attempt with QH_EPEER. */
    unsigned round_trip_us;         /* of its last connection that has ended; 0: none */
    uint64_t forgotten_ms;          /* see transport_forgotten_ms() */
    unsigned references;            /* held by timers and connections */
    unsigned blocked_trials;        /* in a row */
    uint64_t blocked_ms;            /* when the last of them ended */
    uint64_t trial_due_ms;
    uint64_t congested_ms; /* the last sign of congestion */
    uint64_t backoff_ms;   /* how long that sign counts; 0: there was none */
    struct dial dials[TRANSPORT_CHANNELS];
};

/* Remembers what was logged, so that a retry does not log it again. */
struct transport_note {
    char who[NODE_NAME_LENGTH_MAX + 1];
    bool dialled, told;
    enum qh_err status;
};

struct transport {
    struct conn_env env;
    uv_loop_t *loop;
    struct transport_callbacks callbacks;
    unsigned retry_ms, inbound_max;
    char listen_host[TRANSPORT_HOST_ROOM];
    uint16_t port;
    struct listener listener;
    uv_idle_t idle;   /* keeps the loop from sleeping while callbacks are due */
    uv_check_t check; /* calls them */
    struct peer *peers;
    unsigned peer_count;
    struct conn *inbound; /* newest first */
    unsigned inbound_count;
    struct peer *peer_buckets[TRANSPORT_BUCKETS];
    struct conn *inbound_buckets[TRANSPORT_BUCKETS]; /* those that have been up, newest first */
    bool flush_due;                                  /* Frames for deferred peers wait. */
    uint8_t pin[FINGERPRINT_SIZE];                   /* of this node */
    uint8_t verifier[PINS_VERIFIER_SIZE];            /* no proof holds while it is zeroes */
    const struct secret *signer;                     /* NULL: this node makes no proofs */
    bool paused;
    unsigned references; /* held by everything that must end before the memory is freed */
    bool closing;
    void (*closed)(void *data);
    void *closed_data;
    uint64_t resumed_ms;     /* when the loop last ran again after a pause */
    uint64_t doubt_until_ms; /* see transport_met_other_generation() */
    struct transport_note notes[TRANSPORT_NOTES_MAX]; /* a ring */
    unsigned note_next;
};

void transport_hold(struct transport *transport);
void transport_release(struct transport *transport);

/* Log why @conn, to or from the node @who, has ended, and the remedy. Each reason is logged once
 * for each peer, until transport_forget(). */
void transport_explain(struct transport *transport, const struct conn *conn, const char *who);
void transport_forget(struct transport *transport, const char *who, bool dialled);

/* transport_handler.c */
extern const struct conn_handler transport_handler;

/* transport_peers.c */
struct peer *transport_peers_find(const struct transport *transport, uint64_t id); /* or NULL */

/* dial.c */
void dial_start(struct dial *dial, struct peer *peer, enum transport_channel channel);
void dial_restart(struct dial *dial); /* the address changed */
void dial_greeted(struct peer *peer, const struct conn *inbound);
void dial_stop(struct dial *dial, bool ending);
enum qh_err dial_check(const struct conn *conn);
void dial_up(struct conn *conn);
void dial_closed(struct conn *conn);
bool dial_is_up(const struct dial *dial);
struct dial *dial_other(const struct dial *dial); /* to the same peer, on the other channel */
void dial_begin_spare(struct dial *dial, enum spare_purpose purpose);
void dial_cancel_spare(struct dial *dial);

/* redial.c */
#define REDIAL_BACKLOG_SIZE 32768u   /* More unacknowledged bytes than these postpone a trial. */
void redial_tick(struct dial *dial); /* only while the dial is up */
bool redial_has_backlog(struct conn *conn);
void redial_note_wide(struct peer *peer);
void redial_note_congested(struct peer *peer);
uint64_t redial_unacked_since_ms(const struct peer *peer);
bool redial_is_narrow(const struct peer *peer);

/* inbound.c */
void inbound_init(struct transport *transport);
unsigned inbound_limit(const struct transport *transport);
void inbound_up(struct conn *conn);
void inbound_closed(struct conn *conn);
void inbound_close_peer(struct transport *transport, uint64_t peer);
void inbound_stop(struct transport *transport);

#endif
