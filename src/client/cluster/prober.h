/* The probes of a handle, and whether a thread or a call works on them. This is only the state. The
 * functions that probe are in probe.h.
 *
 * One thread at a time owns the probes. The fields @running and @busy, which the handle's lock
 * protects, tell which one. */
#ifndef QH_CLIENT_CLUSTER_PROBER_H
#define QH_CLIENT_CLUSTER_PROBER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/os/thread.h"
#include "client/cluster/endpoints.h"
#include "client/net/probe_channel.h"
#include "client/policy/focus.h"

/* Decides how a new handle behaves if it starts in a crowd of clients, whose TLS handshakes keep
 * the nodes busy.
 *
 * A handle normally makes two connections to each node, one for probes and one for calls, and a
 * call that waits too long makes further ones. In a crowd, each of these would delay all other
 * clients, which would then do the same. So the first call waits for the probes' connections while
 * these are in line. If the first answer comes later than any distance explains, the handle makes
 * do with these connections for a while, and does not ping.
 *
 * Pure. Thread: one at a time. */
#define CROWD_SLOW_MS 1500u /* TCP, TLS and a ping take less, even 400 ms away */
#define CROWD_FACTOR 8u     /* the handle holds back for this many times the first answer's time */
#define CROWD_MAX_MS 30000u /* but not for longer */
#define CROWD_HANDSHAKE_MS 15000u /* a handshake in line is not repeated sooner */

/* All zero at the start. */
struct crowd {
    bool answered;    /* some node has answered */
    bool in_line;     /* none has, but one has accepted a connection */
    uint64_t calm_ms; /* the handle holds back until then */
};

/* A node has answered a probe that began at @begun_ms. */
void crowd_answered(struct crowd *crowd, uint64_t begun_ms, uint64_t now_ms);
/* There are now @accepted probes whose node has accepted the connection and owes an answer. */
void crowd_count(struct crowd *crowd, size_t accepted);
/* Returns true if the handle should make no connection that it can do without. */
bool crowd_holds_back(const struct crowd *crowd, uint64_t now_ms);

#define PROBE_WARM_NODES 3u /* channels are kept open to this many of the best nodes */
#define PROBE_WARM_MAX 8u   /* channels kept open to each of them */
#define PROBES_MAX (ENDPOINTS_MAX + PROBE_WARM_NODES * PROBE_WARM_MAX)

enum probe_stage {
    PROBE_REST,    /* nothing is under way, whether connected or not */
    PROBE_CONNECT, /* connecting; a ping follows */
    PROBE_PING,
    PROBE_LIST,        /* asked for the list of nodes */
    PROBE_RENEW,       /* sent a ticket to be renewed */
    PROBE_CERTIFICATE, /* asked for a new certificate */
    PROBE_WARM         /* a channel that calls will use */
};

struct probe {
    enum probe_stage stage;
    bool warm;
    struct endpoint *endpoint; /* holds a reference */
    struct probe_channel *channel;
    unsigned addresses_tried; /* in vain, since the endpoint last answered or failed */
    uint64_t begun_ms;
    uint64_t sent_ns;
    uint64_t deadline_ms;
    uint64_t generation; /* of the Pong that led to the request for the list */
    uint64_t login;      /* the login whose ticket is renewed */
    uint64_t gap_ms;     /* since when a segment of its connection is missing; 0: none is */
};

struct prober {
    struct condition changed; /* a probe has ended, or no thread owns the probes any more */
    struct thread thread;
    bool running; /* the thread exists */
    bool stop;
    bool busy;          /* a call works on the probes */
    int wakeup;         /* of the thread, or WAKEUP_NONE */
    bool slots_wanted;  /* a call waits for pings to bring the partitions (greeting.h) */
    struct crowd crowd; /* protected by the handle's lock */
    struct focus_pace pace;
    unsigned measuring; /* threads in probe_measure(); protected by the handle's lock */
    uint64_t first_ms;  /* of the first call of this process; protected by the handle's lock */
    uint64_t left_ns;   /* when the last turn ended; 0: there was none */
    uint64_t away_ns;   /* from the end of the last turn to the start of this one */
    struct probe probes[PROBES_MAX];
    size_t count;
};

void prober_init(struct prober *prober);
/* Reset the state in a child after fork(), where the parent's thread and probes do not exist. This
 * needs no lock. */
void prober_forget(struct prober *prober);
/* Clear the thread's wakeup. Make one if there is none, or if the application has closed it.
 * Returns false if that fails. Thread: both with the handle's lock. */
bool prober_reset_wakeup(struct prober *prober);
void prober_close_wakeup(struct prober *prober);
/* A probe is due now.
 * Thread: with the handle's lock. */
void prober_wake(struct prober *prober);

#endif
