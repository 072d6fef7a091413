/* The parts of the state machine of failover.h, for the files that implement it. Each file answers
 * one question for failover.c. */
#ifndef QH_CLIENT_POLICY_FAILOVER_PRIVATE_H
#define QH_CLIENT_POLICY_FAILOVER_PRIVATE_H

#include "client/policy/failover.h"

/* ---- failover.c ---- */

/* Returns true if an open attempt is in @state. */
bool failover_has(const struct failover *call, enum attempt_state state);
/* Free the slot, and return its attempt. */
struct attempt failover_close_attempt(struct failover *call, size_t slot, uint64_t now_ms);

/* ---- failover_next.c: Which node is asked now? ---- */

struct failover_next {
    struct health *node; /* NULL: none now */
    enum attempt_cause cause;
    bool has_fallback; /* A nearer node could stand in for @node. */
    bool pays;         /* It needs a token of the budget. */
    bool exhausted;    /* The call needs another node, and this round has none. */
    uint64_t due_ms;   /* when a node is due, or ATTEMPT_NEVER */
    bool check, verdict, repeated, unchecked; /* as in struct attempt */
};

/* A hedge that this returns has been paid for. */
struct failover_next failover_next(struct failover *call, uint64_t now_ms);
/* Take a token from the budget. Returns false if the call must wait for one. */
bool failover_next_pay(struct failover *call, uint64_t now_ms);
/* Keep call->fallback_ms up to date after @attempt has begun, or was checked. */
void failover_next_plan(struct failover *call, const struct attempt *attempt);

/* ---- failover_repeat.c: When may a request go on that may crash nodes? ---- */

/* Returns true if next->node may be asked now, and says in @next how. Otherwise the call has ended,
 * or next->due_ms is set. */
bool failover_repeat_admit(struct failover *call, struct failover_next *next, uint64_t now_ms);
/* Begin the pause and the turns of a request that has just become suspected. */
void failover_repeat_plan(struct failover *call, uint64_t now_ms);

/* ---- failover_strike.c: Does the request crash nodes? ---- */

/* The connection of @attempt has broken after the request was sent. */
void failover_strike_add(struct failover *call, const struct attempt *attempt, const char *node,
                         uint64_t now_ms);
/* A call with a strike takes over both strikes of a similar request that was blamed. Returns true
 * if it has done so. */
bool failover_strike_adopt(struct failover *call, uint64_t now_ms);
/* This replaces failover_next() while the call has STRIKES_MAX strikes. It may end the call. */
struct failover_next failover_strike_judge(struct failover *call, uint64_t now_ms);

/* The time of the call is over. This ends it if the verdict has gone against it so far. */
void failover_strike_expire(struct failover *call, uint64_t now_ms);

enum failover_check {
    FAILOVER_CHECK_ANSWERED,
    FAILOVER_CHECK_REFUSED, /* A new connection has failed. */
    FAILOVER_CHECK_BROKEN,  /* An old one has, which says nothing about the node now. */
    FAILOVER_CHECK_SILENT,
};
/* A check has ended. @start is that of its Pong, or 0. */
void failover_strike_checked(struct failover *call, const struct attempt *attempt,
                             enum failover_check outcome, uint64_t start);

/* ---- failover_time.c: How long may the call take? ---- */

void failover_time_begin(struct failover *call, uint64_t now_ms);
/* Each entry from the driver begins with this, which gives a pause back to the call. */
void failover_time_enter(struct failover *call, uint64_t now_ms);
/* Add the time that @attempt earns, after it has begun or was checked. */
void failover_time_extend(struct failover *call, const struct attempt *attempt, uint64_t now_ms);
/* Returns when the call fails as things stand. This may begin the time-out again. */
uint64_t failover_time_end_ms(struct failover *call, uint64_t now_ms);
uint64_t failover_time_left_ms(const struct failover *call, uint64_t now_ms);
/* The time that a node gets for an attempt that begins now. */
uint32_t failover_time_for_node_ms(const struct failover *call, uint64_t now_ms);
/* The time for which that node may wait for a majority to confirm its answer. */
uint32_t failover_time_confirm_ms(const struct failover *call, const struct attempt *attempt);

/* ---- failover_freshness.c: How old may the answer be? ---- */

void failover_freshness_begin(struct failover *call);
/* Returns true if the call has just fallen back to older data. */
bool failover_freshness_relax(struct failover *call, uint64_t now_ms);
/* Decide what @attempt demands, and write that into @request, which has its time-out. */
void failover_freshness_demand(struct failover *call, struct attempt *attempt,
                               Quadhsm__Request *request, uint64_t now_ms);
/* Returns the error of @response, or QH_ESTALE if the node's data was too old to tell. */
enum qh_err failover_freshness_read(const struct failover *call, const struct attempt *attempt,
                                    Quadhsm__Response *response);
/* Move the watermark by an answer. */
void failover_freshness_learn(struct failover *call, const struct attempt *attempt,
                              const Quadhsm__Response *response, struct failover_news *news);

/* ---- failover_give_up.c: Can waiting still help? ---- */

/* These return the error with which the call ends early, or QH_OK if it goes on. They apply after
 * an answer that is not final, at each step, and when a round has failed at all nodes. */
enum qh_err failover_give_up_at_answer(const struct failover *call, const struct attempt *attempt,
                                       enum qh_err err, uint64_t now_ms);
enum qh_err failover_give_up_waiting(const struct failover *call, uint64_t now_ms);
enum qh_err failover_give_up_at_round(const struct failover *call, uint64_t now_ms);
/* Returns true if the call is not to wait for a majority. */
bool failover_give_up_on_quorum(const struct failover *call);

#endif
