/* Judges one attempt, which is the request of a call at one node. It tells a busy node from a dead
 * one, and leaves the consequences to failover.h.
 *
 * Two timers run, each with a delay of hedge.h:
 *
 *   silence    It begins again whenever anything arrives on the attempt's connection.
 *   progress   It begins again whenever the node reports that its queue moves.
 *
 * Before either runs out, the attempt asks for a ping on its own connection. The answer is a sign
 * of life, and has the node's load. The state follows from the two timers at each check, so an
 * overdue attempt can recover.
 *
 * Thread: the balancer's. */
#ifndef QH_CLIENT_POLICY_ATTEMPT_H
#define QH_CLIENT_POLICY_ATTEMPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/policy/balancer.h"
#include "client/policy/classify.h"

#define ATTEMPT_NEVER UINT64_MAX
#define ATTEMPT_PING_MIN_MS 12u   /* before the first ping */
#define ATTEMPT_PING_MAX_MS 1000u /* between two pings */
/* A node with a queue may be silent for as long as that queue, but at most for this time. */
#define ATTEMPT_QUEUE_SILENT_MS 1000u
/* A node serves its connections in turns, so a request can wait longer than the queue is. If it has
 * waited this many times as long, it waits for something else. */
#define ATTEMPT_QUEUE_FACTOR 16.0
/* A node keeps long work while it is silent for this long, or for the second time if it is suspect
 * and another node could still do the work. */
#define ATTEMPT_WORK_SILENT_MS 5000u
#define ATTEMPT_WORK_SUSPECT_MS 1000u
/* A node reports every 500 ms that its queue for Argon2id moves. A report counts for this time. */
#define ATTEMPT_LOGIN_SILENT_MS 2000u
#define ATTEMPT_CONNECT_MS 1000u /* for a connection, besides the delay for its silence */

enum attempt_state {
    ATTEMPT_ON_TIME,
    ATTEMPT_QUEUED,  /* The node has a queue that moves. */
    ATTEMPT_WORKING, /* The node does work that is long by its nature, and is not on the clock. */
    /* In the other states the attempt is overdue. */
    ATTEMPT_SLOW,    /* The node finishes other requests, but not this one. */
    ATTEMPT_STALLED, /* The node answers pings, but finishes nothing. */
    ATTEMPT_SILENT,  /* Nothing arrives on the connection. */
};

/* Why the attempt was made. */
enum attempt_cause {
    ATTEMPT_FIRST,
    ATTEMPT_FAILOVER, /* The earlier attempts have failed, or are stalled or silent. */
    ATTEMPT_HEDGE,    /* An earlier attempt is slow. */
    ATTEMPT_RETRY,    /* It follows a backoff, or a node that was overloaded. */
    ATTEMPT_FALLBACK, /* A farther node has had its time. */
    ATTEMPT_REDIAL,   /* The same node is silent on an aged connection. It needs a young one. */
};

enum attempt_connection {
    ATTEMPT_NEW,
    ATTEMPT_REUSED,
    ATTEMPT_AGED, /* reused, and old enough for a firewall to have forgotten it */
};

enum attempt_freshness {
    ATTEMPT_FRESH,         /* The node waits for the revision that the call wants. */
    ATTEMPT_CATCH_UP,      /* The same, but only for a short time. */
    ATTEMPT_STALE_ALLOWED, /* The node may answer with older data. */
};

enum attempt_need {
    ATTEMPT_NEEDS_NOTHING,
    ATTEMPT_NEEDS_PING,
    ATTEMPT_NEEDS_REDIAL,
    ATTEMPT_NEEDS_END
};

/* What has happened on the connection of an attempt. */
struct attempt_signs {
    bool sent;               /* The node may have the request. */
    bool handshake;          /* TCP is connected, and TLS is not yet. */
    bool heard;              /* Something has come since the attempt began. */
    bool unread;             /* Data waits in the socket. */
    uint64_t heard_ms;       /* when something last came; 0: never */
    uint64_t pinged_ms;      /* when the connection was pinged after that; 0: not yet */
    uint64_t progress_ms;    /* when the node last reported that its logins move; 0: never */
    struct health_load load; /* of the last Pong */
    size_t size;             /* of the request, and of any response that is arriving */
};

/* What all attempts of a call have in common. */
struct attempt_terms {
    struct balancer *balancer;
    struct kind_traits traits;
    unsigned limit_ms;  /* the time in which the application wants the answer */
    bool has_deadline;  /* The call fails at the application's deadline, before the time-out. */
    uint64_t expiry_ms; /* when the call fails */
    unsigned login_queue_ms; /* how much longer it may wait in queues for Argon2id */
};

struct attempt {
    /* The call sets these fields. */
    struct health *node;
    enum attempt_cause cause;
    enum attempt_connection connection;
    enum attempt_freshness freshness;
    uint64_t min_revision;    /* of the request */
    uint64_t needed_revision; /* the call's, when the attempt began */
    bool concurrent;          /* Another attempt was open when it began. */
    unsigned report_ms;       /* The call must know the node's load after this time; 0: no hurry. */
    size_t size;              /* the largest of its signs */
    /* These are explained in failover_repeat.c. */
    bool check;     /* The driver sends a Ping in place of the request. */
    bool verdict;   /* That Ping follows the second strike. */
    bool repeated;  /* The request is suspected, and has the turn at this node. */
    bool unchecked; /* It had no time for a check before that. */
    uint64_t start; /* of the node's process when the attempt began */

    /* The result of the last check. */
    enum attempt_state state;
    enum attempt_need need; /* The call resets it. */
    uint64_t check_ms;      /* when the next check is due */

    struct attempt_signs signs;
    struct hedge_delays delays;
    uint64_t begun_ms;
    uint64_t since_ms;     /* when the timers began: @begun_ms, or the end of a pause */
    uint64_t sent_ms;      /* @since_ms, or when it was last seen waiting for its connection */
    uint64_t progress_ms;  /* when the timer of progress last began */
    uint64_t pinged_ms;    /* when it last asked for a ping; 0: never */
    uint64_t silent_ms;    /* when it was last found to have fallen silent; 0: never */
    double queue_ms;       /* the longest queue that the node has reported meanwhile */
    uint64_t allowance_ms; /* how long the node may be silent because of its queue */
};

/* Start the timers. */
void attempt_start(struct attempt *attempt, const struct attempt_terms *terms, uint64_t now_ms);
/* Start them again, because this process has stood still. */
void attempt_resume(struct attempt *attempt, uint64_t now_ms);
/* Bring the state up to date. This tells the node's health about its load and about silence. */
void attempt_check(struct attempt *attempt, const struct attempt_terms *terms,
                   const struct attempt_signs *signs, uint64_t now_ms);

bool attempt_is_overdue(const struct attempt *attempt);
/* Returns true if the connection has been silent for so long that no answer is expected. */
bool attempt_is_lost(const struct attempt *attempt, uint64_t now_ms);
/* When something last came on the connection, or the timers began. */
uint64_t attempt_heard_ms(const struct attempt *attempt);

#endif
