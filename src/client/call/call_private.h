/* The state of a call, for the files that implement it (call*.c).
 *
 * An attempt is the request at one node. A round is one attempt at each node, beginning with the
 * best one. The next attempt begins when the one before it has failed. It also begins when an
 * attempt is overdue (overdue.c). Then both continue, and the first answer wins (hedging). If a
 * round brings no answer, the call pauses and begins another round, until the deadline.
 *
 *                 a node is asked, or may still answer
 *    --> TRYING ---------------------------------------> WAITING
 *        ^ |  ^                                            |
 *        | |  +--------------------------------------------+
 *        | |      an attempt has failed; one more node or a new round is due
 *        | |
 *        | +--- no node is left --> EXHAUSTED --- another round may help --> PAUSED
 *        | |                                                                 ^  |
 *        | +--- and a new round is planned already --------------------------+  |
 *        +----------------------------------------------------------------------+
 *                                                        the new round is due
 *    any --> ENDED, with a result
 *
 * Work that is known to be slow (kind_work_ms()) gets additional time after the deadline. This only
 * applies while a live node works on it, that is, the connection is open and the node answers
 * pings. During this time no other node is asked to do the same work. If the node then refuses or
 * fails, the time-out begins again, so that another node can do the work.
 *
 * A request that needs Argon2id may have to queue. While its node reports that the queue moves, the
 * time does not count, and no other node is asked (queue.c). */
#ifndef QH_CLIENT_CALL_CALL_PRIVATE_H
#define QH_CLIENT_CALL_CALL_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "client/cluster/endpoints.h"
#include "client/net/shared_channel.h"
#include "client/policy/hedge.h"
#include "client/policy/refusal.h"
#include "client/policy/report.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define ATTEMPT_WATCH_MS 1000u /* between two pings of a node with slow work */
#define ATTEMPT_HUNG_MS 5000u  /* a node that answers no ping for this long is hung */
#define ATTEMPT_MUTE_MS 1000u  /* replaces it if calls found the node silent, and time is left */

#define CALL_ATTEMPTS_MAX 6u /* at the same time */
#define CALL_NEVER UINT64_MAX
#define CALL_ANSWER_MARGIN_MS 100u /* besides the way back; see call.margin_ms */
#define CALL_RENEWALS_MAX 2u /* of the time-out; at most two of five nodes are in a minority */
/* For each millisecond to the farthest node, the default time-out of a change grows by this much.
 */
#define CALL_FAR_ROUND_TRIPS 25u
/* An interactive call waits so long for a node to listen, which covers a quick restart. */
#define CALL_ABSENT_MS 1000u
#define CALL_QUEUE_MS 600000u      /* the longest wait in queues for Argon2id */
#define CALL_QUEUE_SILENT_MS 2000u /* without a report of progress, which comes every 500 ms */
#define CALL_QUEUE_LOOK_MS 100u    /* how often a queued call wakes up after its deadline */
/* So long, besides round trips, a call waits for a revision that no node offers. This covers an
 * ordinary election, after which the followers have the last change of the old leader. */
#define CALL_BEHIND_MS 3000u
#define CALL_QUIET_MS 1500u      /* besides a round trip; a node that runs answers a probe sooner */
#define CALL_STRANDED_MS 10000u  /* a node without a leader for so long is not about to catch up */
#define CALL_BEHIND_LOOK_MS 100u /* how often a waiting call looks at the nodes' revisions */

struct attempt {
    struct endpoint *endpoint; /* holds a reference */
    struct shared_channel *shared;
    struct exchange *exchange; /* its request on the channel; part of the call */
    uint64_t begun_ns;
    uint64_t late_at_ms;
    bool strayed;          /* as in struct health, when the attempt began */
    uint64_t min_revision; /* the call's, when the attempt began */
    uint64_t unsent_ms;    /* when it began, or was last seen waiting for its channel to open */
    size_t size;           /* of its request, and of the largest response seen on its channel */
    struct hedge_delays delays;
    uint64_t next_by_ms; /* for the deadline, a farther node must be asked by then; 0: no such */
    bool far;            /* the round trip is at least HEDGE_FAR_MS */
    bool aged;           /* a firewall may have forgotten the channel */
    bool backup;         /* another attempt was open when it began */
    bool redial;         /* it replaces an attempt at the same node whose channel was silent */
    bool stuck;          /* the answer is overdue, although the channel is alive */
    bool missed;         /* the node had the whole deadline, and did not answer */
    bool reused;         /* the channel existed before this attempt */
    bool told;           /* the node is known not to catch up at once */
    bool provisional;    /* if the node is behind, it is asked again in this round */
    bool lowered;        /* the node may answer with older data than the call wants */
    bool follows;        /* the node was ready and had a leader */
    bool ahead;          /* the node has the data that the request needs */
    bool unattended;     /* it was sent ahead, so the time of its answer is not known */
    bool fresh;          /* the channel was used a moment ago */
};

enum call_state {
    CALL_TRYING,
    CALL_WAITING,   /* for the answer of at least one attempt */
    CALL_EXHAUSTED, /* all nodes were tried in this round, and no answer can come any more */
    CALL_PAUSED,    /* until retry_at_ms */
    CALL_ENDED,
};

/* The current round. */
struct call_round {
    struct endpoint *tried[ENDPOINTS_MAX]; /* only for comparisons; the pointers may dangle */
    size_t tried_count;
    bool reused_failed; /* a connection that existed before this call broke */
    bool hopeful;       /* the call may succeed if it waits */
    bool uncertain; /* a node has failed, but is neither absent nor has it called the PIN wrong */
};

struct call {
    /* The request. It never changes during the call. */
    struct quadhsm *handle;
    Quadhsm__Request *request;
    const char *only; /* the name of the only node to ask, or NULL */
    /* The fields of the request that the call replaces, as the caller has set them. */
    ProtobufCBinaryData given_id;
    Quadhsm__Level given_level;
    uint8_t id[ONCE_ID_SIZE]; /* the request id, if the caller has given none */
    enum hedge_kind kind;
    bool once;    /* nodes execute it once for each request id (kind_is_once()) */
    bool changes; /* kind_changes() */
    Quadhsm__Level level;
    uint64_t seen_revision;   /* the handle's, when the call began */
    uint64_t wanted_revision; /* the node should have it */
    bool may_go_back;         /* see behind.c */
    unsigned limit_ms;        /* the time in which the application wants the answer */
    bool urgent;              /* it fails at the application's deadline, before the timeout */
    /* The certificate that the first attempt presented; NULL before. All attempts of a request that
     * is executed once must present it, because nodes recognize a repetition by it. Holds a
     * reference. */
    X509 *certificate;
    bool follows_distance; /* it needs a leader, and has the default time-out */
    unsigned work_ms;      /* additional time while a node works on it; 0 if it is not slow */

    /* The progress. */
    uint64_t min_revision; /* the node must have it */
    uint64_t begun_ms;
    uint64_t traced_ns;     /* the same; 0 without a trace */
    uint64_t away_since_ms; /* when client_call_ahead() returned */
    uint64_t deadline_ms;
    unsigned transfer_ms; /* the part of the deadline that was added for moving much data far */
    unsigned distance_ms; /* the part that was added because the nodes are far away */
    uint64_t refund_ms;   /* the part that was added for lookups that blocked */
    bool held;            /* the call has waited for a node that works on it */
    unsigned renewals;
    unsigned margin_ms; /* the node must answer this long before the deadline */
    enum call_state state;
    struct attempt attempts[CALL_ATTEMPTS_MAX];   /* the oldest first */
    struct exchange exchanges[CALL_ATTEMPTS_MAX]; /* of the attempts; free if it has no channel */
    size_t attempt_count;
    struct call_round round;
    uint64_t hedge_at_ms;  /* in WAITING: when one more node is asked, or CALL_NEVER */
    unsigned queue_ms;     /* what is left of CALL_QUEUE_MS; 0 if the request needs no Argon2id */
    uint64_t queued_ms;    /* the last report of progress that has moved the deadline */
    uint64_t look_at_ms;   /* in WAITING: when the newest attempt is checked, or CALL_NEVER */
    uint64_t retry_at_ms;  /* when the next round begins, or CALL_NEVER */
    uint64_t behind_at_ms; /* when call_look_behind() is due, or CALL_NEVER */

    /* The result. */
    struct report report;
    struct refusal refusal;  /* of the ticket that came with the request */
    bool accepted;           /* something has listened at the address of a node */
    bool pin_wrong;          /* a node without a majority has said so, and the handle believes it */
    bool credential_unknown; /* a node without a leader does not know the program's credential */
    bool maybe_done;         /* a node got the request but did not answer */
    enum qh_err result;      /* in ENDED */
    Quadhsm__Response *response; /* in ENDED, with QH_OK */
};

/* ---- call.c ---- */

/* Asserts that the drawing above has this transition. */
void call_move(struct call *call, enum call_state state);
void call_end(struct call *call, enum qh_err result);

/* ---- begin.c ---- */

/* Ask the next node. Returns false if every node was tried in this round or is being tried.
 * Otherwise an attempt has begun, or the call has ended. */
bool call_begin_next(struct call *call);

/* Ask the node of the newest attempt again, on a young channel. This may end the call. */
void call_redial(struct call *call);

/* ---- behind.c ---- */

/* Set the level of a new call, and the revision that it needs. */
void call_require(struct call *call);
/* Lower call->min_revision if no node offers it, and the call or the handle has waited long enough.
 * Thread: with the handle's lock. */
void call_go_back(struct call *call, uint64_t now_ms);
/* The same when behind_at_ms has come. This repeats the attempts that wait for too new data. */
void call_look_behind(struct call *call, uint64_t now_ms);

/* ---- give_up.c ---- */

/* Returns true if a node without a lost history serves, or has done so in CALL_STRANDED_MS.
 * Thread: with the handle's lock. */
bool call_can_spare_strayed(const struct call *call);
/* The node of @attempt is too far behind to tell whether something exists. Returns true if no other
 * node can know more, and no election is likely to change that. */
bool call_is_stranded(const struct call *call, const struct attempt *attempt);
/* Returns true if the thread is impatient (haste.h), and no node is left that could answer. */
bool call_is_refused_by_all(const struct call *call);

/* ---- revision.c ---- */

/* Note the revision of an answer, and log if the handle went back.
 * Thread: with the handle's lock. */
void call_take_revision(struct call *call, const struct attempt *attempt,
                        const Quadhsm__Response *response, bool final, uint64_t now_ms);
/* Returns true if a node with newer records has ended the login, and the node of @attempt does not
 * follow a leader, so that it may lack the reason. A change that was committed stands. */
bool call_is_overruled(const struct call *call, const struct attempt *attempt,
                       const Quadhsm__Response *response);

/* ---- confirm.c ---- */

/* Note that quadhsm_last_node() has made the change of @request at @revision. If the change
 * restricts something, wait for the nodes, but not beyond @deadline_ms (clock_monotonic_ms()). */
void confirm_change(struct quadhsm *handle, const Quadhsm__Request *request, uint64_t revision,
                    uint64_t deadline_ms);

/* ---- overdue.c ---- */

enum call_finding {
    CALL_ON_TIME,
    CALL_OVERDUE,  /* ask another node too */
    CALL_FORGOTTEN /* the same, and the node may answer on another channel */
};

/* Compute the delays of @attempt from the distance as it is known now.
 * Thread: with the handle's lock. */
void call_time(struct call *call, struct attempt *attempt, bool connecting);
/* Set the timers for @attempt, which has just begun. */
void call_plan(struct call *call, struct attempt *attempt);
/* Check the newest attempt when look_at_ms has come. */
enum call_finding call_look(struct call *call, uint64_t now_ms);
/* A node has answered on a new channel while its old one was silent. A firewall has probably
 * forgotten the idle channels to the other nodes also.
 * Thread: without the handle's lock. */
void call_distrust_idle(struct call *call, uint64_t now_ms);

/* ---- wait.c ---- */

/* Wait for an answer, a failure or the next timer. Only in WAITING and PAUSED. */
void call_wait(struct call *call, uint64_t now_ms);

/* ---- queue.c ---- */

/* Move the deadline by the time that the request has spent in a moving queue. */
void call_follow_queue(struct call *call);
/* Returns true if the request waits in a queue that moves, and may go on waiting. */
bool call_is_queued(const struct call *call, uint64_t now_ms);

/* ---- outcome.c ---- */

/* Returns true if nodes answer the request without waiting for other nodes. */
bool call_is_quick(const struct call *call);

/* Handle the answer to the attempt at @index, or its failure. This ends the attempt. */
void call_take_answer(struct call *call, size_t index);
void call_take_failure(struct call *call, size_t index);

/* Stop waiting for the attempt at @index. If its node is @late, or should have answered by now, it
 * is probed before other calls prefer it. */
void call_abandon(struct call *call, size_t index, bool late);

/* Release the channel and the node of @attempt, which is not in the call's list of attempts. */
void call_let_go(struct call *call, struct attempt *attempt);

/* Remember for the report that @endpoint has failed. @text may be empty. */
void call_note(struct call *call, const struct endpoint *endpoint, enum qh_err err,
               const char *text);

#endif
