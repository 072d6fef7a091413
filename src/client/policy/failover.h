/* The state machine of one call. It decides whether to send, hedge, wait, accept or fail.
 * doc/internals/client.md explains the policy.
 *
 * It does no I/O, reads no clock and never blocks, so one thread can drive any number of calls. The
 * driver calls failover_step(), does what the action says, and reports what has happened. The
 * library's driver is call/call.c, and the simulator has another one.
 *
 * An attempt is the request at one node (attempt.h). A round gives each node at most one attempt,
 * in the order of rank.h. The next node is asked when all attempts have failed or are overdue. An
 * overdue attempt stays open, and the first final answer wins.
 *
 *                          no node is left in this round
 *    NEW ------> ACTIVE ---------------------------------> BACKOFF
 *                 |   ^                                     |   |
 *                 |   +-------------------------------------+   |
 *                 |     a round is due, or an attempt has ended |
 *                 v                                             |
 *              CLOSING <----------------------------------------+
 *                 |       a final answer, the time is over, or no round can help
 *                 v
 *                DONE     all attempts are closed
 *
 * These invariants hold:
 *
 *   - An attempt that is on time, queued or working is not duplicated. The only exception is a node
 *     whose distance does not let it wait (failover_next.c).
 *   - An attempt on a live connection is not abandoned for being late.
 *   - A hedge, and a new round after overload, need the budget. Leaving a node that is down, silent
 *     or stalled does not.
 *   - A request that crashes nodes is not sent to a third one (failover_repeat.c).
 *   - Time in which the process stood still counts neither against the call nor against a node.
 *
 * Thread: all functions need the lock of the balancer. Times must not go backwards. */
#ifndef QH_CLIENT_POLICY_FAILOVER_H
#define QH_CLIENT_POLICY_FAILOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "client/core/call_options.h"
#include "client/policy/attempt.h"
#include "client/policy/balancer.h"
#include "client/policy/refusal.h"
#include "client/policy/report.h"
#include "client/policy/strike.h"
#include "proto/quadhsm.pb-c.h"

#define FAILOVER_ATTEMPTS_MAX 6u /* at the same time */
/* A use asks a nearer node this long after a sound line would have brought the answer. */
#define FAILOVER_FALLBACK_MS 240u
/* A driver that comes later than it was asked to by more than this time has been paused. */
#define FAILOVER_PAUSE_MS 200u
/* A call that no node can serve in time gets one more round after this time at most. The nodes may
 * have misjudged a burst, and without a pause a caller in a loop would flood them. */
#define FAILOVER_OVERLOAD_MS 1000u
/* So long, besides round trips, a call waits for a revision that no node offers. This covers an
 * ordinary election, after which the followers have the last change of the old leader. */
#define FAILOVER_REVISION_MS 3000u
#define FAILOVER_NO_QUORUM_MS 60000u    /* see failover_options.fail_fast_without_quorum */
#define FAILOVER_ABSENT_MS 1000u        /* see failover_options.interactive */
#define FAILOVER_LOGIN_QUEUE_MS 600000u /* the longest wait in queues for Argon2id */
/* After a strike, calls are repeated apart from each other for this time at most. */
#define FAILOVER_APART_MS 1500u
/* So long at most, two nodes that have fallen silent over a request may be dying of it. */
#define FAILOVER_HOLD_MS 2000u
/* So long at most, two nodes that refuse connections after a request may turn out to be alive. */
#define FAILOVER_DOUBT_MS 5000u

/* All settings that influence a call, besides its request. */
struct failover_options {
    unsigned timeout_ms;
    bool timeout_given;         /* by the user; otherwise it may follow the distance */
    unsigned deadline_ms;       /* the handle's; 0: none */
    struct call_options thread; /* the calling thread's */
    const char *only;           /* the name of the only node to ask, or NULL */
    uint32_t random;            /* any number; it spreads the retries of many calls over time */
    bool first;                 /* No node has answered a call of this process yet. */
    bool interactive;        /* A person waits, so nodes get only FAILOVER_ABSENT_MS to listen. */
    bool shares_threads;     /* The thread serves many callers, and must not wait in vain. */
    bool believes_wrong_pin; /* Nodes without a majority may end a login. */
    /* The call does not wait for a majority that all nodes have lacked for FAILOVER_NO_QUORUM_MS.
     */
    bool fail_fast_without_quorum;
    const struct strikes *strikes; /* of earlier calls for the same work, or NULL */
    bool splits; /* The caller can send the items of a UseMany one by one; see strikes.split. */
};

enum failover_state {
    FAILOVER_NEW,
    FAILOVER_ACTIVE,
    FAILOVER_BACKOFF, /* Overdue attempts may still be open. */
    FAILOVER_CLOSING,
    FAILOVER_DONE,
};

struct failover_round {
    const struct health *tried[BALANCER_NODES_MAX]; /* only for comparisons, as they may dangle */
    size_t tried_count;
    const struct health *behind; /* It did not catch up in time, and may be asked for old data. */
    unsigned retry_after_ms;     /* the shortest that an overloaded node has named; 0: none */
    bool congested;              /* The leader has no room for the change, so no node has. */
    bool retryable;              /* A node's error may pass. */
    bool restarted;              /* A connection that existed before this call has broken. */
    bool ambiguous; /* A node has failed, but is neither absent nor has it refused the login. */
};

struct failover {
    const Quadhsm__Request *request;
    struct failover_options options;
    struct attempt_terms terms;
    enum failover_state state;
    struct attempt attempts[FAILOVER_ATTEMPTS_MAX]; /* A slot without a node is free. */
    size_t open;                                    /* slots in use */
    struct failover_round round;
    uint64_t retry_ms;    /* in BACKOFF: when the next round begins */
    uint64_t fallback_ms; /* when a nearer node is asked, or ATTEMPT_NEVER */
    bool throttled;       /* The call has had to wait for the budget. */

    /* failover_time.c */
    struct {
        uint64_t begun_ms;
        uint64_t seen_ms;     /* when the driver last called */
        uint64_t wake_ms;     /* when it should call again */
        uint64_t login_ms;    /* the last report of a queue for Argon2id that has added time */
        unsigned distance_ms; /* the time that was added because the nodes are far away */
        unsigned transfer_ms; /* the time that was added for moving much data far */
        unsigned margin_ms;   /* A node must answer this long before the expiry. */
        unsigned renewals;
        bool follows_distance;
        bool held; /* A node has been working on the request since the last renewal. */
    } time;

    /* failover_freshness.c */
    struct {
        Quadhsm__Level level;
        uint64_t seen;     /* the watermark when the call began */
        uint64_t wanted;   /* the revision that a node should have */
        uint64_t needed;   /* the revision that a node must have */
        uint64_t check_ms; /* when @needed may fall next, or ATTEMPT_NEVER */
    } freshness;

    /* failover_repeat.c and failover_strike.c */
    struct strikes strikes;
    const struct health *checked; /* It has just answered a check; only for comparisons. */
    uint64_t checked_start;
    uint64_t held_ms;  /* It asks no further node before this time. */
    uint64_t doubt_ms; /* until when it waits for its verdict; 0: not both nodes refuse */
    bool blamed;       /* The call has ended because of its strikes. */

    /* failover_outcome.c: what the nodes have said. */
    struct report report;
    struct refusal refusal;  /* of the ticket that came with the request */
    unsigned retry_after_ms; /* of the last round that has met overload */
    bool reached;            /* Something has listened at the address of a node. */
    bool pin_wrong;          /* A node without a majority has said so, and the call believes it. */
    bool credential_unknown; /* A node without a leader does not know the program's credential. */
    bool maybe_done;         /* A node got a deduplicated request, but gave no result. */
    bool answered;           /* The result is one node's final answer. */
    enum qh_err result;      /* in DONE */
};

enum failover_verb {
    /* Get a connection to the node of the attempt, call failover_prepare(), and send the request,
     * or a Ping if the attempt is a check. */
    FAILOVER_SEND,
    /* Ping on the connection of the attempt, unless a ping is outstanding there. */
    FAILOVER_PING,
    /* Stop waiting for the attempt, and call failover_abandoned(). */
    FAILOVER_ABANDON,
    /* Wait until @until_ms, or until an attempt ends. Then call failover_answered(),
     * failover_failed() or failover_observe() for each open attempt. */
    FAILOVER_WAIT,
    /* The call has its result. */
    FAILOVER_RETURN,
};

struct failover_action {
    enum failover_verb verb;
    size_t slot; /* of the attempt */
    uint64_t until_ms;
};

/* @request must have its level, and for a use the revision of its key and login.
 * Owns: @balancer, @request and options->only must outlive the call. The driver may change only the
 *   request's id, and what failover_prepare() fills in. */
void failover_begin(struct failover *call, struct balancer *balancer,
                    const Quadhsm__Request *request, const struct failover_options *options,
                    uint64_t now_ms);
struct failover_action failover_step(struct failover *call, uint64_t now_ms);
/* End the call with @result, for a reason of the driver's. Further steps close the attempts. */
void failover_cancel(struct failover *call, enum qh_err result);
/* The result of a call that has ended with @err and without a final answer. */
enum qh_err failover_give_up_result(const struct failover *call, enum qh_err err);

/* Returns true if the call has asked all nodes, and none of them answers. */
bool failover_finds_no_node(const struct failover *call);

/* Start the attempt on a @connection, and fill the fields of @request that differ between attempts.
 * The driver calls this again if it has to take another connection. */
void failover_prepare(struct failover *call, size_t slot, enum attempt_connection connection,
                      Quadhsm__Request *request, uint64_t now_ms);
/* The driver has been busy with something else on purpose. The call gets @refund_ms back. */
void failover_resume(struct failover *call, uint64_t refund_ms, uint64_t now_ms);
/* Returns for how long a driver has been paused that ran at @seen_ms and was due at @wake_ms. */
uint64_t failover_pause_ms(uint64_t seen_ms, uint64_t wake_ms, uint64_t now_ms);
void failover_observe(struct failover *call, size_t slot, const struct attempt_signs *signs,
                      uint64_t now_ms);

/* ---- The end of an attempt. Each function frees the slot. @node names the node for people. ----
 */

/* What an answer has shown, for the driver's log. */
struct failover_news {
    enum qh_err err;        /* what the answer means for this call */
    bool went_back;         /* For the first time, a call has accepted data below the watermark. */
    uint64_t lost_revision; /* The watermark has fallen from this revision for good; 0: no. */
};

/* If call->answered is true afterwards, @response is the result. */
struct failover_news failover_answered(struct failover *call, size_t slot, const char *node,
                                       Quadhsm__Response *response, uint64_t now_ms);

struct failover_failure {
    enum qh_err err;
    const char *text; /* may be "" */
    bool sent;        /* The node may have the request. */
    bool accepted;    /* Something has listened at the address. */
    bool explained;   /* TCP has given up, or the node has closed the connection in good order. */
    bool resolving;   /* A lookup may still bring an address. */
};

/* The connection could not be made, or has broken. The driver also calls health_failed(). */
void failover_failed(struct failover *call, size_t slot, const char *node,
                     const struct failover_failure *failure, uint64_t now_ms);
/* Returns true if no call should use the connection again. */
bool failover_abandoned(struct failover *call, size_t slot, const char *node, bool sent,
                        uint64_t now_ms);

#endif
