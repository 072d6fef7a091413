/* Makes each answer rest on records that are new enough, by the rule of wire/basis.h. Handlers know
 * nothing of it. A request waits for at most one barrier here, by its column in wire/operation.h:
 *
 *   FIRST    revision --> barrier --> run --> answer
 *   IF_NO    revision --> run --> "yes"
 *                          +----> "no" --> barrier --> run --> answer
 *   NEVER    run --> answer
 *
 * If the barrier does not come in time, the request runs without it, and the answer is marked as
 * unconfirmed. A node that knows that it is alone does not wait, and marks all answers. A
 * linearizable request needs its barrier first, and fails without it. The level local needs none.
 *
 * A "no" is held back before the usage log and the metrics see it, so they count a request once. A
 * request that has begun a change never runs again; change/change.c confirms its refusals. */
#ifndef QH_NODE_CONFIRMATION_H
#define QH_NODE_CONFIRMATION_H

#include "node/request/request.h"
#include "wire/operation.h"

/* The longest wait for a client that names none. Older clients take a node for stuck after 250 ms,
 * or after a quarter of their deadline. */
#define CONFIRMATION_DEFAULT_MS 200u

/* Call @run when the request may run, or answer it with an error. Thread: the caller's. */
void confirmation_begin(struct request *request, const struct operation *operation,
                        void (*run)(struct request *request));

/* Returns true if the answer @err is dropped, and @run will be called on the caller's thread.
 * Thread: any that owns the request. */
bool confirmation_hold_back(struct request *request, enum qh_err err,
                            void (*run)(struct request *request));

#endif
