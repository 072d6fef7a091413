/* The driver of a call, for the files that implement it. It has the connections and the clock, and
 * makes no decisions: policy/failover.h says what to do, and the driver reports what has happened.
 *
 * Thread: the caller's. Unless a comment says otherwise, a function is called with the handle's
 * lock, and releases it while it uses a connection. */
#ifndef QH_CLIENT_CALL_CALL_PRIVATE_H
#define QH_CLIENT_CALL_CALL_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "client/cluster/endpoints.h"
#include "client/net/shared_channel.h"
#include "client/policy/failover.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* The resources of one attempt. */
struct call_link {
    struct endpoint *endpoint;     /* holds a reference; NULL: the slot is free */
    struct shared_channel *shared; /* NULL until it has a channel */
    struct exchange exchange;
};

struct call {
    struct quadhsm *handle;
    Quadhsm__Request *request;
    Quadhsm__Level level; /* of the call; a single attempt may ask for less */
    struct failover policy;
    struct strikes *strikes; /* where the caller wants those of the policy, or NULL */
    struct call_link links[FAILOVER_ATTEMPTS_MAX]; /* by the slots of the attempts */
    Quadhsm__Response *response;                   /* the final answer, or NULL */
    double round_trip_ms;                          /* to its node, without any queue */

    /* The fields of the request that the call replaces, as the caller has set them. */
    ProtobufCBinaryData given_id;
    Quadhsm__Level given_level;
    uint8_t id[ONCE_ID_SIZE]; /* the request id, if the caller has given none */
    /* The certificate that the first attempt presented; NULL before. All attempts of a request that
     * is executed once must present it, because nodes recognize a repetition by it. Holds a
     * reference. */
    X509 *certificate;

    uint64_t traced_ns;     /* when the call began; 0 without a trace */
    uint64_t away_since_ms; /* when client_call_ahead() returned */
    uint64_t refund_ms;     /* what the call has got back for lookups that blocked */
    uint64_t probed_ms;     /* when long work last gave the probes a turn */
};

/* The outcome of a call, before its mark is read. */
struct call_result {
    enum qh_err err;
    Quadhsm__Response *response; /* owned; NULL after an error */
    bool answered;               /* @err is the final answer of a node */
    Quadhsm__Basis basis;
    Quadhsm__Level level; /* that the call has asked for */
    uint64_t expiry_ms;
};

/* These fields of struct failover_options usually come from the handle and the thread. */
struct call_limits {
    unsigned timeout_ms;
    bool timeout_given;
    unsigned deadline_ms;
    struct call_options thread;
    struct strikes *strikes; /* as for client_call_carry() */
};

/* ---- call.c ---- */

/* Begin a call. @only is as in struct failover_options.
 * Thread: without the lock. It returns with it. */
void call_open(struct call *call, struct quadhsm *handle, const char *only,
               Quadhsm__Request *request, struct call_limits limits);
/* Carry out the actions that need no waiting. Returns the first other one. */
struct failover_action call_advance(struct call *call);
/* Run the call to its end, or end it now. Both return without the lock. */
struct call_result call_complete(struct call *call);
void call_cancel(struct call *call);

/* ---- call.c and latest.c. Thread: without the lock. ---- */

/* Get one node's final answer. @node is as for client_call_node(). */
struct call_result call_once(struct quadhsm *handle, const char *node, Quadhsm__Request *request);
/* call_once() and latest_judge(), in this thread's mode. */
struct call_result latest_call(struct quadhsm *handle, const char *node, Quadhsm__Request *request);
/* Read the mark, and replace @result as latest.h says. A withheld item of a UseMany has the error
 * QH_ENOQUORUM and the basis "unconfirmed". */
void latest_judge(struct quadhsm *handle, const char *node, const Quadhsm__Request *request,
                  struct call_result *result);

/* ---- send.c ---- */

/* Carry out FAILOVER_SEND. */
void call_send(struct call *call, size_t slot);

/* ---- receive.c ---- */

/* Carry out FAILOVER_WAIT, and report the state of each attempt. */
void call_wait(struct call *call, uint64_t until_ms);
/* List the exchanges of the open attempts, and return their number. This needs no lock. */
size_t call_exchanges(struct call *call, struct exchange **ret_exchanges);
/* Report the state of each attempt. Thread: without the lock. It returns with it. */
void call_report(struct call *call);
/* Carry out FAILOVER_ABANDON. */
void call_abandon(struct call *call, size_t slot);
/* Report that the attempt's channel has failed, or that there is none.
 * Thread: both without the lock. They return with it. */
void call_take_broken(struct call *call, size_t slot);
void call_take_failure(struct call *call, size_t slot, struct failover_failure failure);
/* Release the channel and the node of an attempt that has ended. */
void call_release(struct call *call, size_t slot);

/* ---- explain.c ---- */

/* Set this thread's error detail for the result of the call, and log the result.
 * Thread: without the lock. */
void call_explain(const struct call *call);

/* ---- confirm.c ---- */

/* Note that quadhsm_last_node() has made the change of @request at @revision. If the change
 * restricts something, wait for the nodes, but not beyond @deadline_ms (clock_monotonic_ms()).
 * Thread: without the lock. */
void confirm_change(struct quadhsm *handle, const Quadhsm__Request *request, uint64_t revision,
                    uint64_t deadline_ms);

#endif
