/* Drives many uses of keys on one thread. The policy and the connections are those of call.h, but
 * the caller does the waiting, for all its calls at once:
 *
 *   stepwise_begin() --> stepwise_step() --> stepwise_end()
 *                          ^        |
 *                          +--------+
 *                     shared_channel_poll()
 *
 * The caller also confirms a "no", with the steps of latest.h.
 * Thread: the same for all functions of a call, without the handle's lock. */
#ifndef QH_CLIENT_CALL_STEPWISE_H
#define QH_CLIENT_CALL_STEPWISE_H

#include "base/err.h"
#include "client/net/shared_channel.h"
#include "client/policy/failover.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

struct call;

/* These replace the timeout and the deadline of the handle. */
struct stepwise_limits {
    uint64_t end_ms;         /* by clock_monotonic_ms() */
    unsigned deadline_ms;    /* Further nodes are asked early enough for this time; 0: as usual. */
    struct strikes *strikes; /* as for client_call_carry() */
};

/* Prepare a call, which the first step sends. The request keeps its own reference. This waits only
 * if the handle has not measured any node yet (probe_prepare()).
 * Errors: QH_ENOMEM. Owns: *ret_call borrows @request until stepwise_end(). The caller may remove
 * items of a UseMany while the call has no exchange. */
QH_RESULT stepwise_begin(struct quadhsm *handle, Quadhsm__Request *request,
                         struct stepwise_limits limits, struct call **ret_call);
/* Do what is due at @now_ms. Returns true if the call has its result. The caller must then end the
 * call before it turns to another one, because the thread has only one error detail. */
bool stepwise_step(struct call *call, uint64_t now_ms);

/* The next step is due at this time, or when one of the exchanges has ended. */
uint64_t stepwise_due_ms(const struct call *call);
/* Returns their number. @ret_exchanges needs room for FAILOVER_ATTEMPTS_MAX. */
size_t stepwise_exchanges(struct call *call, struct exchange **ret_exchanges);

/* Returns true if the node of an open attempt may have the request. */
bool stepwise_is_sent(struct call *call);

/* Returns the error that sums up the call's failed attempts, or QH_ETIMEOUT if none has failed. */
enum qh_err stepwise_obstacle(const struct call *call);

/* Returns true if the call has asked all nodes, and none of them answers. */
bool stepwise_finds_no_node(const struct call *call);

/* Returns the error that the call would have if its time were over now. Appends the errors of the
 * nodes to this thread's detail. */
enum qh_err stepwise_explain_delay(const struct call *call);

struct stepwise_result {
    enum qh_err err;             /* with this thread's detail, as after client_call() */
    Quadhsm__Response *response; /* NULL after an error; release it with wire_message_free() */
    bool answered;               /* @err is the final answer of a node */
    Quadhsm__Basis basis;        /* of that answer */
    double round_trip_ms;        /* to that node, without any queue */
};

/* Both release the call. A node may do a canceled request nevertheless. */
struct stepwise_result stepwise_end(struct call *call);
void stepwise_cancel(struct call *call);

#endif
