/* Reads the mark that says whether a majority has confirmed an answer (wire/basis.h). Each call of
 * the library passes through here.
 *
 * A node confirms a "no" by itself, but waits only briefly, and an older node does not do it. The
 * request is then repeated as linearizable, unless no node has a leader. If that fails as well:
 *
 *                     a "no"                                     a list or a result
 *   an application    passes with a log line, so that it starts  passes
 *   latest_insist()   becomes QH_ENOQUORUM                       passes; see latest_has_doubts()
 *
 * Thread: any. */
#ifndef QH_CLIENT_CALL_LATEST_H
#define QH_CLIENT_CALL_LATEST_H

#include "base/err.h"
#include "client/core/call_options.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define LATEST_WAIT_MS 2000u      /* for a majority, besides the round trips to far nodes */
#define LATEST_HELD_WAIT_MS 6000u /* instead, while a node says that the line is full but moves */
/* For LATEST_OUTAGE_MS after a wait has failed, only so many threads wait at once. */
#define LATEST_WAITERS_MAX 8u
#define LATEST_OUTAGE_MS 10000u

/* From now on, this process takes a "no" only from a majority, and each empty search counts as one.
 * It waits for @wait_ms, but at least LATEST_WAIT_MS, unless the thread's options have an end.
 * Thread: before the first call of the library. */
void latest_insist(unsigned wait_ms);
/* Even so, take one node's word that a key is disabled or does not fit. The callers of a gateway
 * would retry such a use for as long as an outage lasts. Thread: as above. */
void latest_keep_key_refusals(void);
/* The end of such a wait that begins now, for struct call_options. Without a @handle, a full line
 * does not lengthen it. */
uint64_t latest_end_ms(struct quadhsm *handle);

/* How this thread reads. Only LATEST_NOTHING also concerns uses, logins and changes. */
enum latest_mode {
    LATEST_USUAL,
    LATEST_NEAREST, /* One node answers, and the caller concludes nothing from a "no". */
    LATEST_NOTHING, /* The same for all requests. The caller asks for its own barrier. */
    /* A majority answers searches if there is one, and otherwise one node. This is for a caller
     * that derives a refusal or the target of a change from what it finds. */
    LATEST_MAJORITY
};
void latest_for_thread(enum latest_mode mode);
/* Returns QUADHSM_ENOQUORUM, with a detail, if the process insists, and a search has had no
 * majority since this thread last chose LATEST_MAJORITY. */
int latest_check(void);

/* Has any thread of this process been given an unconfirmed list or result? */
bool latest_has_doubts(void);
/* Has this thread had an unconfirmed answer since it last asked? */
bool latest_take_doubt(void);

/* Run @ask, which waits for a majority, unless too many threads do so in vain.
 * Errors: QH_ENOQUORUM if no majority has answered, and the other errors of @ask. */
QH_RESULT latest_ask(enum qh_err (*ask)(void *data), void *data);
/* The error for an absence that no majority has confirmed: QH_ENOQUORUM with a detail if the
 * process insists, and otherwise @err. */
QH_RESULT latest_doubt(enum qh_err err);

/* ---- The steps of the rule, for a caller that cannot wait in a function. ---- */

/* Returns true if @err is a "no" to @use that no majority has confirmed. */
bool latest_doubts_use(Quadhsm__Use *use, enum qh_err err, Quadhsm__Basis basis);
/* Returns until when a call that expires at @expiry_ms may wait for a majority, or 0 if that would
 * be in vain. */
uint64_t latest_repeat_end_ms(struct quadhsm *handle, uint64_t expiry_ms);
/* Log that the unconfirmed "no" of @node goes to the application. */
void latest_warn(const char *operation, const char *node, enum qh_err err);

#endif
