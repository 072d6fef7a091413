/* The health of one node: its round trip time, whether it answers, and when to probe it again. Pure
 * functions: the caller passes the time and random numbers.
 *
 *              answered               late
 *   NEW --------------------> UP ----------------> SUSPECT
 *    |                        ^ |                    |  |
 *    | failed        answered | | failed    answered |  | failed
 *    v                        | v                    v  v
 *   DOWN ---------------------+ DOWN                UP  DOWN
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_POLICY_HEALTH_H
#define QH_CLIENT_POLICY_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#include "client/quadhsm.h"

#define HEALTH_PROBE_MS 1000u       /* between two pings of a node that answers */
#define HEALTH_PROBE_IDLE_MS 5000u  /* the same while no calls are made */
#define HEALTH_BACKOFF_MIN_MS 100u  /* after the first failure; each further failure doubles it */
#define HEALTH_BACKOFF_MAX_MS 5000u /* the maximum */
#define HEALTH_UNMEASURED_MS 1000.0 /* assumed for a node that was never measured */
#define HEALTH_NO_SAMPLE (-1.0)     /* a round trip that could not be measured */
#define HEALTH_QUEUED_COST_MS 1.0   /* for each request that waits for a worker */
#define HEALTH_PING_MIN_MS 250u     /* how long an answer to a ping may take */
#define HEALTH_PING_MAX_MS 5000u
#define HEALTH_CONNECT_MS 2000u    /* for TCP and TLS, besides the round trips */
#define HEALTH_FIRST_MS 3000u      /* replaces both limits while the distance is unknown */
#define HEALTH_HANDSHAKE_MS 5000u  /* a handshake is not repeated sooner, as nodes wait for it */
#define HEALTH_ELECTION_MS 2000u   /* a node that has no leader for longer is cut off */
#define HEALTH_LAG_MS 2000u        /* a node lags if it lacks a change for this long */
#define HEALTH_LAG_REVISIONS 1000u /* or if it lacks more than this many changes */
#define HEALTH_STUCK_MIN_MS 2000u  /* how long a stuck node is avoided; each relapse doubles it */
#define HEALTH_STUCK_MAX_MS 32000u

enum health_state { HEALTH_NEW, HEALTH_UP, HEALTH_SUSPECT, HEALTH_DOWN };

/* A node is stuck if it answers pings but not calls. Pings therefore cannot show its recovery. */
struct health_stuck {
    uint64_t since_ms, until_ms; /* it is avoided in this time */
};

struct health {
    enum health_state state;
    enum quadhsm_readiness readiness; /* as last reported; undefined before the first report */
    bool measured;
    double round_trip_ms; /* smoothed as TCP does (RFC 6298) */
    double jitter_ms;     /* mean deviation */
    bool outdated;        /* the next Pong replaces both, because the last one is old */
    bool connected;       /* @connect_ms is known; only in a large cluster */
    double connect_ms;    /* the round trip that TCP has last measured */
    double queue_ms;      /* expected wait for a worker */
    bool has_leader;      /* false: it cannot commit changes now */
    uint64_t revision;    /* of its store; the highest since it started */
    bool strayed;         /* it has a history that the cluster has lost, so @revision stays 0 */
    uint64_t generation;
    uint64_t start;    /* identifies its process */
    unsigned failures; /* in a row */
    uint64_t next_probe_ms;
    uint64_t ready_ms;      /* the last Pong until which it was ready; 0: none */
    uint64_t pong_ms;       /* when the last Pong came */
    uint64_t leaderless_ms; /* for how long it had been without a leader then */
    uint64_t owed_revision; /* another node had this revision at @owed_ms */
    uint64_t owed_ms;
    bool owing;                   /* it has lacked @owed_revision at a later Pong */
    bool lagging;                 /* it is far behind another node */
    uint64_t served_ms;           /* when it last answered a call */
    uint64_t silent_ms;           /* when a call last found it silent */
    struct health_stuck stuck[2]; /* for other calls, and for changes */
    uint64_t calls, failed_calls;
};

/* The fields of a Pong that matter here. */
struct health_pong {
    enum quadhsm_readiness readiness;
    uint32_t queued, workers;
    bool has_leader;
    uint64_t leader_age_ms; /* since it last had a leader */
    uint64_t revision, generation, start;
};

void health_init(struct health *health, uint64_t now_ms);
/* @random is any number. It spreads the probes of many clients over time. @round_trip_ms may be
 * HEALTH_NO_SAMPLE. */
void health_pong(struct health *health, uint64_t now_ms, double round_trip_ms,
                 const struct health_pong *pong, unsigned interval_ms, uint32_t random);
/* Connecting failed, the connection broke, or a ping was not answered in time. */
void health_failed(struct health *health, uint64_t now_ms, uint32_t random);
/* Another node answered a call before this one did. Calls avoid this node until it was probed. */
void health_late(struct health *health, uint64_t now_ms);
/* A call has heard nothing from the node for @quiet_ms. Unless other calls have had answers lately,
 * the node is late, and all calls that wait for it move on. */
void health_silent(struct health *health, uint64_t now_ms, uint64_t quiet_ms);
/* The node answered pings, but another node answered the call. @change is the kind of the call. */
void health_stuck(struct health *health, bool change, uint64_t now_ms);
/* After a Pong, compare the node's revision with the @newest that other nodes had before. */
void health_compare(struct health *health, uint64_t newest);
/* The node refused a call because of its @readiness. This counts until the next Pong. */
void health_refused(struct health *health, enum quadhsm_readiness readiness, uint64_t now_ms);
/* The node said that its store is at @revision. After a restart this may be lower than before. */
void health_behind(struct health *health, uint64_t revision);
/* The node answered a call, so it is alive. If it was down, its next probe is due soon. */
void health_answered(struct health *health, uint64_t revision, uint64_t now_ms);
/* Probe as soon as possible. */
void health_hurry(struct health *health, uint64_t now_ms);

/* Round trip and queue, or HEALTH_UNMEASURED_MS if nothing is known about the distance. */
double health_expected_ms(const struct health *health);
/* How long to wait for the answer to a ping. */
unsigned health_ping_ms(const struct health *health);
/* How long to wait for a new connection, and for other requests of a probe. */
unsigned health_connect_ms(const struct health *health);
/* When the node last answered a call or a ping, or 0. */
uint64_t health_heard_ms(const struct health *health);
/* Returns true if the node has been without a leader for longer than an election takes. */
bool health_is_cut_off(const struct health *health);
/* Returns true if calls should prefer @other, because the node is cut off and @other is not. */
bool health_is_outdone(const struct health *health, const struct health *other);
/* Returns true if the node is known to have a generation before the @newest. */
bool health_is_superseded(const struct health *health, uint64_t newest);
/* QUADHSM_UNREACHABLE if the node does not answer. */
enum quadhsm_readiness health_readiness(const struct health *health);

#endif
