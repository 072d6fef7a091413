/* Computes how long an answer may take before another node is asked. attempt.h applies the delays.
 *
 * A delay has two parts. The node's part is learnt from the time that such requests usually take,
 * without the round trip, and has bounds. The network's part follows the measured round trip, and
 * has no bound. A node that is silent is left early. A node that shows signs of life gets more
 * time, because hedging would otherwise double the load of a cluster that is merely slow.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_POLICY_HEDGE_H
#define QH_CLIENT_POLICY_HEDGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* From this round trip on, a lost packet is no fault, and the delays let TCP send it again. */
#define HEDGE_FAR_MS 50.0
/* The bytes that TCP moves in one round trip on a path that loses 2 % of the packets. */
#define HEDGE_WINDOW_SIZE 8192u

enum hedge_kind {
    HEDGE_READ, /* also all other quick requests */
    HEDGE_USE,  /* of a symmetric or elliptic curve key */
    HEDGE_USE_RSA,
    HEDGE_USE_SLH_DSA, /* a signature takes up to a second */
    HEDGE_USE_STREAM,  /* sends up to 1 MiB */
    HEDGE_USE_MANY,    /* as many as portion.h allows */
    HEDGE_CHANGE,      /* waits for a majority */
    HEDGE_LOGIN,       /* Argon2id */
    HEDGE_GENERATE,    /* searches primes */
    HEDGE_KINDS
};

struct hedge_learnt {
    bool measured;
    double service_ms;
    double deviation_ms;
};

/* It begins with all zeros. */
struct hedge {
    struct hedge_learnt kinds[HEDGE_KINDS];
};

/* One request on its way to one node. */
struct hedge_route {
    double round_trip_ms, jitter_ms;
    bool connecting;   /* the connection is not open yet */
    size_t size;       /* of the request and its answer, in bytes, as far as it is known */
    unsigned limit_ms; /* the time in which the application wants the answer */
};

/* All delays include @transfer_ms. */
struct hedge_delays {
    unsigned silent_ms;   /* the connection may be silent for this long */
    unsigned stale_ms;    /* the same for an old connection, until its first sign of life */
    unsigned slow_ms;     /* the answer may take this long, even if the connection is alive */
    unsigned lost_ms;     /* after such a silence the answer is no longer expected */
    unsigned transfer_ms; /* for moving the data */
    bool pings; /* a ping after half of @silent_ms can be answered in time; else silence proves
                   nothing */
};

/* Learn from an answer that came @latency_ms after its request was sent, from a node with this
 * round trip time. */
void hedge_learn(struct hedge *hedge, enum hedge_kind kind, double latency_ms,
                 double round_trip_ms);
/* The longest time that nodes have lately needed for such requests of this handle, with a margin.
 * It includes their queues. */
double hedge_node_ms(const struct hedge *hedge, enum hedge_kind kind);
/* The time in which an idle node answers over @route, if no packet is lost. */
unsigned hedge_sound_ms(enum hedge_kind kind, const struct hedge_route *route);
/* A short limit shortens the delays, so that other nodes can answer within it. They always remain
 * longer than the time that a healthy node takes. */
struct hedge_delays hedge_delays(const struct hedge *hedge, enum hedge_kind kind,
                                 const struct hedge_route *route);

#endif
