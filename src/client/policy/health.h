/* Records what a handle has observed of one node: its distance, its load, how current it is, and
 * whether it answers. This file has only facts, and rank.h draws the conclusions from them.
 *
 * The state is that of a failure detector:
 *
 *              answered               silent
 *   NEW --------------------> UP ----------------> SUSPECT
 *    |                        ^ |                    |  |
 *    | failed        answered | | failed    answered |  | failed
 *    v                        | v                    v  v
 *   DOWN ---------------------+ DOWN                UP  DOWN
 *
 * The caller passes the time and random numbers. Thread: the owner's lock. */
#ifndef QH_CLIENT_POLICY_HEALTH_H
#define QH_CLIENT_POLICY_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define HEALTH_PROBE_MS 1000u       /* between two pings of a node that answers */
#define HEALTH_PROBE_IDLE_MS 5000u  /* the same while no calls are made */
#define HEALTH_BACKOFF_MIN_MS 100u  /* after the first failure; each further failure doubles it */
#define HEALTH_BACKOFF_MAX_MS 5000u /* the maximum */
#define HEALTH_UNMEASURED_MS 1000.0 /* assumed for a node that was never measured */
#define HEALTH_NO_SAMPLE (-1.0)     /* a round trip that could not be measured */
#define HEALTH_BASE_SAMPLES 32u     /* the base round trip covers one to two times so many pings */
#define HEALTH_QUEUED_COST_MS 1.0   /* assumed for each request in the queue of an older node */
#define HEALTH_PING_MIN_MS 250u     /* how long an answer to a ping may take */
#define HEALTH_PING_MAX_MS 5000u
#define HEALTH_CONNECT_MS 2000u      /* for TCP and TLS, besides the round trips */
#define HEALTH_FIRST_MS 3000u        /* replaces both limits while the distance is unknown */
#define HEALTH_HANDSHAKE_MS 5000u    /* a handshake is not repeated sooner, as nodes wait for it */
#define HEALTH_ELECTION_MS 2000u     /* a node that has no leader for longer is cut off */
#define HEALTH_OUTAGE_MS 10000u      /* a fault that lasts so long is no restart and no election */
#define HEALTH_LAG_MS 2000u          /* a node lags if it lacks a change for this long */
#define HEALTH_LAG_REVISIONS 1000u   /* or if it lacks more than this many changes */
#define HEALTH_REFUSAL_MS 2000u      /* how long a refusal counts against a node, at most */
#define HEALTH_EJECTION_MIN_MS 2000u /* each relapse doubles it */
#define HEALTH_EJECTION_MAX_MS 32000u

enum health_state { HEALTH_NEW, HEALTH_UP, HEALTH_SUSPECT, HEALTH_DOWN };

/* The node's place in the handle's list of nodes. The owner of the list keeps this up to date. */
struct health_listing {
    const char *name; /* "": not known yet */
    bool excluded;    /* a second address of a node, or a node of another generation */
    bool remote;      /* outside the configured region */
    bool unwatched;   /* not pinged regularly, because the cluster is large */
    bool connected;   /* a connection for calls is open */
};

/* A node's report about the queue of its workers. */
struct health_load {
    uint64_t received_ms; /* 0: there is no report */
    uint32_t pending;
    uint32_t stalled_ms;
    double wait_ms;
    bool changes_held; /* Its changes wait in the leader's queue, which moves. */
};

/* Pings cannot show the recovery of a node that answers pings but not calls. Such a node is
 * therefore avoided for a fixed time (outlier ejection). */
struct health_ejection {
    uint64_t since_ms, until_ms;
};

struct health {
    struct health_listing listing;

    /* Whether it answers. */
    enum health_state state;
    enum quadhsm_readiness readiness; /* as last reported; undefined before the first report */
    unsigned failures;                /* in a row */
    uint64_t next_probe_ms;
    uint64_t pong_ms;                   /* when the last Pong of a probe came */
    uint64_t ready_ms;                  /* the last Pong until which it was ready; 0: none */
    uint64_t served_ms;                 /* when it last answered a call */
    uint64_t silent_ms;                 /* when a call last found it silent */
    uint64_t declined_ms;               /* when it last refused a call for which it had the data */
    uint64_t ticket_refused_until_ms;   /* its refusal of a ticket counts until then */
    struct health_ejection ejection[2]; /* for other calls, and for changes */

    /* Its distance. */
    bool measured;
    double round_trip_ms; /* smoothed as TCP does (RFC 6298) */
    double jitter_ms;     /* mean deviation */
    double least_ms[2];   /* the shortest sample of this window, and of the one before */
    unsigned samples;     /* in this window */
    bool outdated;        /* the next sample replaces the others, because they are old */
    bool connected;       /* @connect_ms is known; only in a large cluster */
    double connect_ms;    /* the round trip that TCP has last measured */

    /* Its load. */
    struct health_load load;
    double cost_ms;          /* by how much one request lengthens its queue */
    uint64_t progress_ms;    /* when its queue was last known to move */
    uint64_t full_until_ms;  /* its refusal for overload counts until then */
    uint64_t full_flow;      /* and only for the flow of the refused request (classify.h) */
    unsigned in_flight;      /* the handle's attempts at this node */
    unsigned load_in_flight; /* their number when @load came */
    unsigned suspected;      /* those that repeat a request which may crash nodes */

    /* How current it is. */
    uint64_t generation;
    uint64_t start;           /* identifies its process */
    uint64_t revision;        /* of its store; the highest since it started */
    bool diverged;            /* it has a history that the cluster has lost; @revision stays 0 */
    bool has_leader;          /* false: it cannot commit changes now */
    uint64_t leaderless_ms;   /* for how long it had been without a leader at @pong_ms */
    uint64_t target_revision; /* another node had this revision at @target_ms */
    uint64_t target_ms;
    bool target_missed;      /* it has lacked @target_revision at a later Pong */
    bool lagging;            /* it is far behind another node */
    uint64_t stale_until_ms; /* its answer QH_ESTALE counts until then */

    uint64_t calls, failed_calls;
};

/* The fields of a Pong that matter here, besides the load. */
struct health_pong {
    enum quadhsm_readiness readiness;
    bool has_leader;
    uint64_t leader_age_ms; /* since it last had a leader */
    uint64_t revision, generation, start;
};

void health_init(struct health *health, uint64_t now_ms);
/* Forget all observations, because another node has the address now. Attempts may be in flight. */
void health_reset(struct health *health, uint64_t now_ms);

/* ---- observations ---- */

/* @random is any number. It spreads the probes of many clients over time. @round_trip_ms may be
 * HEALTH_NO_SAMPLE. */
void health_pong(struct health *health, uint64_t now_ms, double round_trip_ms,
                 const struct health_pong *pong, unsigned interval_ms, uint32_t random);
/* Something other than a probe has shown that the round trip is at most this long. A handle without
 * a thread seldom has the time to measure a far node. */
void health_bound_base(struct health *health, double round_trip_ms);
/* After a Pong, compare the node's revision with the @newest that other nodes had before. */
void health_compare(struct health *health, uint64_t newest);
struct health_load health_load_of(const Quadhsm__Pong *pong, uint64_t now_ms);
/* Keep @load unless a report that is as new has come, for example on another connection. */
void health_take_load(struct health *health, const struct health_load *load);
/* The node answered a call, so it is alive. If it was down, its next probe is due soon. */
void health_answered(struct health *health, uint64_t revision, uint64_t now_ms);
/* Note what the error of an answer says about the node. */
void health_refused(struct health *health, const Quadhsm__Response *response, uint64_t now_ms);
/* The node had no room for a request of @flow. */
void health_full(struct health *health, uint64_t flow, unsigned retry_after_ms, uint64_t now_ms);
/* Connecting failed, the connection broke, or a ping was not answered in time. */
void health_failed(struct health *health, uint64_t now_ms, uint32_t random);
/* The node owes an answer. It is suspect until it answers a call or the probe that is now due. */
void health_suspect(struct health *health, uint64_t now_ms);
/* A call has heard nothing from the node for @quiet_ms. Unless other calls have had answers lately,
 * the node is suspect, and all calls that wait for it move on. */
void health_silent(struct health *health, uint64_t now_ms, uint64_t quiet_ms);
/* The node answered pings, but another node answered the call. @change is the kind of the call. */
void health_eject(struct health *health, bool change, uint64_t now_ms);
/* Probe the node at @time_ms at the latest. */
void health_probe_by(struct health *health, uint64_t time_ms);

/* ---- questions ---- */

/* The round trip, or HEALTH_UNMEASURED_MS if nothing is known about the distance. */
double health_distance_ms(const struct health *health);
/* The round trip of a sound line: the shortest of the recent samples. Pings that a bad line has
 * held up do not inflate it. */
double health_base_ms(const struct health *health);
/* The expected wait for a worker: the last report, corrected by the handle's own calls since. */
double health_queue_ms(const struct health *health);
bool health_is_full(const struct health *health, uint64_t flow, uint64_t now_ms);
/* How long to wait for the answer to a ping. */
unsigned health_ping_ms(const struct health *health);
/* How long to wait for a new connection, and for other requests of a probe. */
unsigned health_connect_ms(const struct health *health);
/* When the node last answered a call or a ping, or 0. */
uint64_t health_heard_ms(const struct health *health);
/* Returns true if the node has answered a call a moment ago. */
bool health_is_serving(const struct health *health, uint64_t now_ms);
/* Returns true if the node has been without a leader for longer than an election takes. */
bool health_is_cut_off(const struct health *health);
/* Returns true if the node is cut off while @other has a leader. */
bool health_is_in_minority(const struct health *health, const struct health *other);
/* Returns true if the node is known to have a generation before the @newest. */
bool health_is_superseded(const struct health *health, uint64_t newest);
/* QUADHSM_UNREACHABLE if the node does not answer. */
enum quadhsm_readiness health_readiness(const struct health *health);

#endif
