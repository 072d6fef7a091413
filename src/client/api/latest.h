/* Lets a majority confirm that something does not exist. A node that is behind may not know an
 * object that another client has just made or changed.
 *
 * Without a majority, an application gets the answer of such a node, because it must be able to
 * start. A gateway gets QH_ENOQUORUM, because its callers make a key that they do not find.
 * Thread: any. */
#ifndef QH_CLIENT_API_LATEST_H
#define QH_CLIENT_API_LATEST_H

#include "base/err.h"
#include "client/core/call_options.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define LATEST_WAIT_MS 2000u /* the least time that a gateway waits for a majority */
/* For LATEST_OUTAGE_MS after a wait has failed, only so many threads wait at once. */
#define LATEST_WAITERS_MAX 8u
#define LATEST_OUTAGE_MS 10000u

/* From now on, this process takes only a majority's word that something does not exist. It waits
 * for @wait_ms, but at least LATEST_WAIT_MS, unless the thread's options have an end.
 * Thread: before the first call of the library. */
void latest_insist(unsigned wait_ms);
/* The end of such a wait that begins now, for struct call_options. */
uint64_t latest_end_ms(void);

/* How this thread's searches and quadhsm_read() ask. It is for the gateway, whose threads share a
 * handle and so its level. */
enum latest_mode {
    LATEST_USUAL,   /* after latest_insist(), a majority confirms an empty result */
    LATEST_NEAREST, /* one node answers, and the caller concludes nothing from an empty result */
    LATEST_MAJORITY /* a majority answers if there is one, and otherwise one node */
};
void latest_for_thread(enum latest_mode mode);
/* Returns QUADHSM_ENOQUORUM, with a detail, if the process insists, and a read has had no majority
 * since this thread last chose LATEST_MAJORITY. */
int latest_check(void);

/* These are like token_call(). The first is for searches, and obeys latest_for_thread(). The
 * second asks the majority only after latest_is_absent(), or for a search in LATEST_MAJORITY. */
QH_RESULT latest_call(struct quadhsm_token *token, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response);
QH_RESULT latest_call_if_absent(struct quadhsm_token *token, Quadhsm__Request *request,
                                Quadhsm__Response **ret_response);
/* Is the outcome QH_ENOTFOUND, or an empty list of objects? */
bool latest_is_absent(enum qh_err err, const Quadhsm__Response *response);

/* For other requests that ask a majority. Run @ask in the time for such a wait.
 * Errors: QH_ENOQUORUM if no majority has answered, and the other errors of @ask. */
QH_RESULT latest_ask(enum qh_err (*ask)(void *data), void *data);
/* The error for an absence that no majority has confirmed: QH_ENOQUORUM with a detail if the
 * process insists, and otherwise @err. */
QH_RESULT latest_doubt(enum qh_err err);

#endif
