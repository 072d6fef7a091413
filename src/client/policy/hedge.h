/* Decides when a request is also sent to a second node (hedging). The delay is learnt from the time
 * that such requests usually take. Pure functions.
 *
 * The learnt time excludes the round trip, so that it applies to near and far nodes. A budget of
 * tokens limits hedging, because it could otherwise double the load of a cluster that is merely
 * slow. Without a token, a request waits for the longest delay of its kind.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_POLICY_HEDGE_H
#define QH_CLIENT_POLICY_HEDGE_H

#include <stdbool.h>
#include <stdint.h>

#define HEDGE_BUDGET_MAX 64.0   /* tokens */
#define HEDGE_BUDGET_EARNED 0.1 /* for each answered request */

enum hedge_kind {
    HEDGE_READ, /* also all other quick requests */
    HEDGE_USE,  /* of a symmetric or elliptic curve key */
    HEDGE_USE_RSA,
    HEDGE_USE_SLH_DSA, /* a signature takes up to a second */
    HEDGE_USE_STREAM,  /* sends up to 1 MiB */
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

struct hedge {
    struct hedge_learnt kinds[HEDGE_KINDS];
    double budget;
};

void hedge_init(struct hedge *hedge);
/* Learn from an answer that came @latency_ms after its request was sent, from a node with this
 * round trip time. */
void hedge_learn(struct hedge *hedge, enum hedge_kind kind, double latency_ms,
                 double round_trip_ms);
/* How long to wait for the answer of a node with this round trip time and deviation. @connecting
 * means that a connection has to be made first. */
unsigned hedge_delay_ms(const struct hedge *hedge, enum hedge_kind kind, double round_trip_ms,
                        double jitter_ms, bool connecting);
/* The longest delay of the kind. */
unsigned hedge_longest_ms(enum hedge_kind kind);
/* Take a token; false if there is none. */
bool hedge_spend(struct hedge *hedge);

#endif
